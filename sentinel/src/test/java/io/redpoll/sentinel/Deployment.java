package io.redpoll.sentinel;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.InProcessNodes;
import io.redpoll.node.Node;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.GroupReply;
import io.redpoll.proto.rpc.GroupRequest;
import io.redpoll.proto.rpc.PeersGrpc;
import io.redpoll.sentinel.event.SentinelLog;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;

/// Real nodes and complete sentinels in this process. Sentinels are known by their ports.
final class Deployment implements AutoCloseable {
    /// Long enough for a second attempt to enter a group.
    private static final Duration WAIT_MAX = Duration.ofSeconds(30);

    /// All log lines of all sentinels.
    final Collection<String> log = new ConcurrentLinkedQueue<>();

    private final Path directory;
    private final Map<Integer, Node> nodes = new HashMap<>();
    private final Map<Integer, List<String>> nodeArguments = new HashMap<>();
    private final Map<Integer, Sentinel> sentinels = new LinkedHashMap<>();

    Deployment(Path directory) {
        this.directory = directory;
    }

    /// Starts a node, and returns its port.
    ///
    /// @param options as on the command line, each after a space
    int node(String options) throws Exception {
        int port = Ports.take();
        var own = Files.createDirectories(directoryOf(port));
        var all = "--port " + port + " --bind 127.0.0.1 --io-threads 1 --dir " + own + options;
        nodeArguments.put(port, List.of(all.split(" ", -1)));
        startNode(port);
        return port;
    }

    Path directoryOf(int node) {
        return directory.resolve("node-" + node);
    }

    /// @param further arguments that override those of the first start
    void startNode(int port, String... further) throws Exception {
        var arguments = new ArrayList<>(Objects.requireNonNull(nodeArguments.get(port)));
        arguments.addAll(List.of(further));
        nodes.put(port, InProcessNodes.start(arguments));
    }

    void restartNode(int port) throws Exception {
        stopNode(port);
        startNode(port);
    }

    /// Deletes the files of a stopped node, as the restart of a container without a volume does.
    void deleteFiles(int node) throws IOException {
        var own = directoryOf(node);
        Files.move(own, Files.createTempDirectory(directory, "deleted").resolve("files"));
        Files.createDirectory(own);
    }

    int replicaOf(int master, String options) throws Exception {
        return node(" --replicaof 127.0.0.1 " + master + options);
    }

    void stopNode(int port) {
        Objects.requireNonNull(nodes.remove(port)).close();
    }

    /// The option that makes a sentinel monitor a master under the name "mymaster".
    static String monitoring(int master, int quorum) {
        return " --sentinel monitor mymaster 127.0.0.1 " + master + " " + quorum;
    }

    /// Starts sentinels with new ports and directories, and returns the ports.
    List<Integer> sentinels(int count, String options) throws Exception {
        var ports = new ArrayList<Integer>();
        for (int i = 0; i < count; i++) {
            int port = Ports.take();
            ports.add(sentinel(port, "sentinel-" + port, options));
        }
        return ports;
    }

    int sentinel(int port, String dataDirectory, String options) throws Exception {
        var own = Files.createDirectories(directory.resolve(dataDirectory));
        var config = SentinelConfigs.of(
                "--port " + port + " --dir " + own + " --sentinel election-timeout 400 700" + options);
        var out = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8) {
            @Override
            public void print(String line) {
                log.add(line);
                System.out.print(port + " " + line);
            }
        };
        var lines = new SentinelLog(out, Clock.system(ZoneId.systemDefault()));
        lines.redirectLibraryLogs();
        sentinels.put(port, new Sentinel(config, lines));
        return port;
    }

    /// Stops sentinels in parallel, because Ratis needs up to a second to close its log.
    void stop(List<Integer> ports) {
        var stopping = ports.stream()
                .map(port -> Objects.requireNonNull(sentinels.remove(port)))
                .map(sentinel -> CompletableFuture.runAsync(
                        () -> assertDoesNotThrow(sentinel::close), Thread::startVirtualThread))
                .toList();
        stopping.forEach(CompletableFuture::join);
    }

    /// The ports of the running sentinels.
    List<Integer> running() {
        return List.copyOf(sentinels.keySet());
    }

    static String ask(int port, String command) throws IOException {
        try (var client = new RespClient(port)) {
            return client.ask(command);
        }
    }

    /// What a sentinel tells other sentinels about its group.
    static GroupReply group(int port) {
        var channel = PeerChannels.anonymous().builderFor("127.0.0.1", port).build();
        try {
            return PeersGrpc.newBlockingStub(channel).group(GroupRequest.getDefaultInstance());
        } finally {
            channel.shutdownNow();
        }
    }

    /// Sends a command to each running sentinel in turn.
    void sendToEach(String command, String reply) throws IOException {
        for (int port : running()) {
            assertEquals(reply, ask(port, command), command);
        }
    }

    /// Waits until the reply of each running sentinel contains a text.
    void awaitEach(String command, String text) {
        for (int port : running()) {
            await(port, command, text);
        }
    }

    static void await(int port, String command, String text) {
        Await.untilNothingMissing(WAIT_MAX, () -> {
            var reply = ask(port, command);
            return reply.contains(text) ? null : text + " from " + port + " in " + reply;
        });
    }

    /// Waits until the running sentinels are the members of one group, and list no others.
    void awaitOneGroup() {
        Await.untilNothingMissing(WAIT_MAX, () -> {
            var views = running().stream().map(Deployment::group).toList();
            var members = views.stream().map(GroupReply::getSelf).collect(Collectors.toSet());
            return views.stream()
                            .allMatch(view -> view.hasLeader()
                                    && Set.copyOf(view.getPeersList()).equals(members))
                    ? null
                    : "one group instead of "
                            + views.stream().map(GroupReply::getPeersList).toList();
        });
        awaitEach("INFO sentinel", ",sentinels=" + running().size() + "\\r");
    }

    /// Waits until a node has saved that a sentinel monitors it.
    void awaitKnownSentinel(int node) {
        var role = directoryOf(node).resolve("last-role");
        Await.until(
                "the node remembers the sentinel", () -> Files.readString(role).contains("sentinels true"));
    }

    /// Waits until the append-only file has been rewritten once, as a new replica does.
    void awaitFirstRewrite(int node) {
        await(node, "INFO persistence", "aof_rewrites:1");
        await(node, "INFO persistence", "aof_rewrite_in_progress:0");
    }

    void awaitMaster(int port) {
        awaitEach("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster", "$" + port + "]");
    }

    long countInLog(String text) {
        return log.stream().filter(line -> line.contains(text)).count();
    }

    @Override
    public void close() {
        stop(running());
        nodes.values().forEach(Node::close);
    }
}
