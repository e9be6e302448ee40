package io.redpoll.node;

import io.redpoll.node.changes.KeyspaceObserver;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.ConfigFileException;
import io.redpoll.node.config.NodeDirectives;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.memory.Slab;
import io.redpoll.platform.net.LoopWatch;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.testing.Need;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RedisServer;
import io.redpoll.testing.SkippedTests;
import io.redpoll.testing.Tier;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The servers for tests: nodes in this process and a real redis-server. Shared ones are started
/// at their first use and run until the process ends.
public final class TestServers {
    /// The virtual address space that each node reserves. One test JVM creates hundreds of nodes, and never releases
    /// their address space.
    private static final long ADDRESS_BYTES = 1L << 34;

    private static @Nullable Node shared;
    private static @Nullable RedisServer redis;

    private TestServers() {}

    /// A node with default settings, shared by all tests.
    public static synchronized int nodePort() {
        if (shared == null) {
            shared = start("--io-threads", "2");
        }
        return shared.port();
    }

    /// Starts a separate node on loopback, which the caller must close.
    ///
    /// @param directives in the format of the command line
    public static Node start(String... directives) {
        return startEverywhere(Stream.concat(Stream.of("--bind", "127.0.0.1"), Stream.of(directives))
                .toArray(String[]::new));
    }

    /// Like [#start(String...)], but listens on every address.
    public static Node startEverywhere(String... directives) {
        try {
            return start(Disk.system(), directory(), TestServers::end, directives);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Like [#start(String...)], with a configuration file. The node's other files are in the same directory.
    public static Node start(Path file, String... directives) throws IOException, ConfigFileException {
        var port = Integer.toString(Ports.take());
        var words = new ArrayList<>(List.of(
                file.toString(), "--bind", "127.0.0.1", "--port", port, "--dir", String.valueOf(file.getParent())));
        words.addAll(List.of(directives));
        var config = NodeDirectives.read(words);
        var loops = new LoopWatch(MonotonicClock.SYSTEM);
        return started(new Node(config, Disk.system(), new Slab(ADDRESS_BYTES), loops, TestServers::end, List.of()));
    }

    private static void end(IOException error) {
        throw new UncheckedIOException(error);
    }

    /// Like [#start(String...)], with its files on another disk.
    ///
    /// @param directory the prefix of the files' names on that disk; the directory must also exist on this machine
    /// @param fatal called after an I/O error, which would end a real process
    /// @throws IOException if the node refuses to start
    public static Node start(Disk disk, Path directory, Consumer<IOException> fatal, String... directives)
            throws IOException {
        return start(disk, directory, new LoopWatch(MonotonicClock.SYSTEM), fatal, directives);
    }

    private static Node start(
            Disk disk, Path directory, LoopWatch loops, Consumer<IOException> fatal, String... directives)
            throws IOException {
        return started(new Node(config(directory, directives), disk, new Slab(ADDRESS_BYTES), loops, fatal, List.of()));
    }

    /// Like [#start(String...)], with event loops that `loops` monitors.
    static Node start(LoopWatch loops, String... directives) throws IOException {
        return start(Disk.system(), directory(), loops, TestServers::end, directives);
    }

    /// Like [#start(String...)], with its files in a directory, and with an observer of its keys.
    public static Node start(KeyspaceObserver observer, Path directory, String... directives) throws IOException {
        var config = config(
                directory,
                Stream.concat(Stream.of("--bind", "127.0.0.1"), Stream.of(directives))
                        .toArray(String[]::new));
        var loops = new LoopWatch(MonotonicClock.SYSTEM);
        return started(
                new Node(config, Disk.system(), new Slab(ADDRESS_BYTES), loops, TestServers::end, List.of(observer)));
    }

    private static Node started(Node node) throws IOException {
        try {
            node.start();
            return node;
        } catch (IOException | RuntimeException e) {
            node.close();
            throw e;
        }
    }

    private static Config config(Path directory, String... directives) {
        var all = new ArrayList<>(List.of("--port", Integer.toString(Ports.take()), "--dir", directory.toString()));
        all.addAll(List.of(directives));
        try {
            return NodeDirectives.read(all);
        } catch (ConfigFileException e) {
            throw new IllegalArgumentException(e.fullReport(), e);
        }
    }

    /// The ports of the shared servers that must give the same replies: a redis-server, if the tier has one, and a
    /// node.
    public static List<Integer> ports() {
        if (Tier.current().includes(Tier.CI)) {
            return List.of(redisPort(), nodePort());
        }
        SkippedTests.add("the second run of each Transcript, which checks its replies", "needs " + Need.REAL_SERVER);
        return List.of(nodePort());
    }

    /// The port of a redis-server with default settings, shared by all tests.
    public static synchronized int redisPort() {
        if (redis == null) {
            try {
                redis = new RedisServer(directory(), "--enable-debug-command", "no");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return redis.port();
    }

    private static Path directory() throws IOException {
        var directory = Files.createTempDirectory("redpoll-test");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(directory)));
        return directory;
    }

    /// Deletes a directory. Files that a server writes while it ends may stay.
    private static void delete(Path directory) {
        try (var tree = Files.walk(directory)) {
            tree.sorted(Comparator.reverseOrder()).forEach(path -> path.toFile().delete());
        } catch (IOException | UncheckedIOException e) {
            directory.toFile().deleteOnExit();
        }
    }
}
