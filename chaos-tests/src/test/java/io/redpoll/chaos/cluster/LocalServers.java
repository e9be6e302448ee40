package io.redpoll.chaos.cluster;

import io.redpoll.chaos.cluster.ClusterServer.Kind;
import io.redpoll.testing.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// Servers as processes, by default on loopback with free ports. All data is in one of the [RunDirectories].
public final class LocalServers implements AutoCloseable {
    /// Enough for nine JVMs that start at the same time on a busy machine.
    public static final Duration START = Duration.ofMinutes(2);

    private static final Pattern JAVA = Pattern.compile(
            "^\\s+at \\w|[a-z]Exception\\b|\\b(java|io\\.grpc|org\\.apache)\\.[a-zA-Z]|[A-Z]\\w+[\\[{]\\w+=");

    private final Hosts hosts;
    private final Path directory;
    private final Map<ClusterServer, ServerProcess> servers = new LinkedHashMap<>();

    /// @param name the name of the directory for the data
    public LocalServers(String name) {
        this(name, Hosts.LOOPBACK);
    }

    /// @param hosts closed together with the servers
    LocalServers(String name, Hosts hosts) {
        this.hosts = hosts;
        directory = RunDirectories.create(name);
    }

    /// The address at which each server listens.
    String bind() {
        return hosts.bind();
    }

    public Path directory() {
        return directory;
    }

    /// Creates a member with a directory and a port, which can then be [added][#add(ClusterServer, List)].
    public ClusterServer member(Kind kind) {
        var member = hosts.add(kind);
        try {
            hosts.prepare(member, Files.createDirectories(home(member)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return member;
    }

    /// The data directory of a server.
    public Path home(ClusterServer member) {
        return directory.resolve(member.name());
    }

    /// Deletes everything except configuration files from the directory of a stopped server.
    public void loseData(ClusterServer member) throws IOException {
        if (server(member).isAlive()) {
            throw new IllegalStateException(member + " still runs");
        }
        var home = home(member);
        try (var paths = Files.walk(home)) {
            for (var path : paths.sorted(Comparator.reverseOrder()).toList()) {
                boolean isConfiguration =
                        home.equals(path.getParent()) && path.toString().endsWith(".conf"); // Raft has such files, too
                if (!path.equals(home) && !isConfiguration) {
                    Files.delete(path);
                }
            }
        }
    }

    public void add(ClusterServer member, List<String> command) {
        servers.put(member, new ServerProcess(member, directory, hosts.command(member, command)));
    }

    /// Adds a node with its port, address and directory, and with these options.
    public ClusterServer addNode(List<String> options) {
        var node = member(Kind.NODE);
        var command = new ArrayList<>(List.of(Programs.node(), "--port", "" + node.port(), "--bind", hosts.bind()));
        command.addAll(List.of("--dir", home(node).toString()));
        command.addAll(options);
        add(node, command);
        return node;
    }

    /// Adds a node, starts only this node, and waits until it answers.
    public ClusterServer startNode(String... options) throws IOException {
        var node = addNode(List.of(options));
        server(node).startAndAwait(START);
        return node;
    }

    public List<ClusterServer> members(Kind kind) {
        return servers.keySet().stream().filter(member -> member.kind() == kind).toList();
    }

    public ServerProcess server(ClusterServer member) {
        var server = servers.get(member);
        if (server == null) {
            throw new IllegalArgumentException(member + " is none of these servers");
        }
        return server;
    }

    /// Starts all servers and waits until each answers.
    public void start() throws IOException {
        for (var server : servers.values()) {
            server.start();
        }
        for (var server : servers.values()) {
            server.awaitAnswer(START);
        }
    }

    /// Waits until the nodes are a cluster in which every master has a replica.
    public void awaitHealthyCluster(Duration within) {
        Await.untilNothingMissing(within, () -> ClusterState.missingForHealth(members(Kind.NODE)));
    }

    /// The lines of all logs that are part of a stack trace, or show a name or an object of Java.
    public List<String> logLinesWithJava() throws IOException {
        var lines = new ArrayList<String>();
        for (var server : servers.values()) {
            server.log().lines().filter(JAVA.asPredicate()).forEach(lines::add);
        }
        return lines;
    }

    @Override
    public void close() {
        servers.values().forEach(ServerProcess::close);
        hosts.close();
        RunDirectories.release(directory);
    }
}
