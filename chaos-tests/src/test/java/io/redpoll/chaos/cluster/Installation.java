package io.redpoll.chaos.cluster;

import io.redpoll.chaos.cluster.ClusterServer.Kind;
import io.redpoll.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Hosts behind firewalls on which shell scripts start `redis-server` and `redis-sentinel`, and one more host for
/// clients. The same scripts run Redpoll or Redis, depending on the `PATH`. Needs root on Linux.
///
/// Hosts are numbered from 0. Each has a namespace in a [VirtualNetwork], the host name `redis-N`, and a directory in
/// which its scripts run. These directories are siblings. A script gets the following variables:
///
/// ```
/// INDEX    the number of its host
/// IPS      the addresses of all hosts, as an array
/// DOMAIN   the domain of the host names, as in a Kubernetes StatefulSet
/// ```
public final class Installation implements AutoCloseable {
    /// The programs behind the names `redis-server` and `redis-sentinel`.
    public enum Software {
        REDPOLL,
        /// The server in the environment variable `REDIS_8_SERVER`, or else the installed `redis-server`.
        REDIS
    }

    public static final int NODE_PORT = 6379;
    public static final int SENTINEL_PORT = 26379;
    public static final List<Integer> CLIENT_PORTS = List.of(NODE_PORT, SENTINEL_PORT);

    private static final String DOMAIN = "redis-headless.default.svc.cluster.local";
    private static final Duration WAIT_MAX = Duration.ofSeconds(90);
    /// Each check starts several processes, which must leave the servers enough processor time.
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(150);
    /// The exit codes of a daemon's parent, and after SIGKILL and SIGTERM.
    private static final Set<Integer> EXPECTED_EXIT_CODES = Set.of(0, 137, 143);

    private final VirtualNetwork network = new VirtualNetwork();
    private final Path directory;
    /// The last one is for clients.
    private final List<ClusterServer> hosts = new ArrayList<>();

    private final Map<Path, Process> processesByLog = new LinkedHashMap<>();
    private boolean isClosed;

    /// @param hostCount without the host for clients
    /// @param openPorts the only ports at which a host accepts connections from other hosts
    public Installation(String name, int hostCount, List<Integer> openPorts) throws IOException {
        directory = RunDirectories.create(name);
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
        var names = new ArrayList<>(List.of("127.0.0.1 localhost"));
        for (int index = 0; index <= hostCount; index++) {
            var hostName = index < hostCount ? "redis-" + index : "client";
            var host = new ClusterServer(hostName, Kind.NODE, hostName + "." + DOMAIN, NODE_PORT);
            hosts.add(host);
            network.add(host);
            network.openOnly(host, openPorts);
            Files.createDirectory(home(index));
            names.add(address(index) + " " + host.host() + " " + hostName);
        }
        Files.write(directory.resolve("hosts"), names);

        var redis8 = System.getenv("REDIS_8_SERVER");
        var redis = redis8 == null ? Programs.find("redis-server") : Path.of(redis8);
        install(Software.REDIS, redis, redis);
        install(Software.REDPOLL, Path.of(Programs.node()), Path.of(Programs.sentinel()));
    }

    private void install(Software software, Path server, Path sentinel) throws IOException {
        var programs = Files.createDirectory(programs(software));
        Files.createSymbolicLink(programs.resolve("redis-server"), server);
        Files.createSymbolicLink(programs.resolve("redis-sentinel"), sentinel);
    }

    private Path programs(Software software) {
        return directory.resolve("bin-" + software.name().toLowerCase(Locale.ROOT));
    }

    /// The IP address of a host.
    public String address(int host) {
        return network.address(hosts.get(host));
    }

    /// The directory in which the scripts of a host run.
    public Path home(int host) {
        return directory.resolve(hosts.get(host).name());
    }

    /// The number of the host for clients, which is also the number of the other hosts.
    public int clientHost() {
        return hosts.size() - 1;
    }

    /// Starts a Bash script on a host, and returns at once. If the script fails, the next [#await] fails.
    public void start(int host, Software software, String script) throws IOException {
        start(host, "PATH='" + programs(software) + "':$PATH\n" + script);
    }

    /// Like [#start(int, Software, String)], on the host for clients.
    public void startClient(String script) throws IOException {
        start(clientHost(), script);
    }

    private void start(int host, String script) throws IOException {
        var log = directory.resolve(processesByLog.size() + "-" + hosts.get(host) + ".log");
        processesByLog.put(log, Programs.start(log, command(host, script)));
    }

    /// Runs a Bash script on the host for clients, and waits for its end.
    public Programs.Outcome run(String script) {
        return Programs.run(WAIT_MAX, command(clientHost(), script));
    }

    /// Like [#run(String)], for a script that must succeed.
    ///
    /// @return its output, without the last line break
    public String require(String script) {
        var outcome = run(script);
        if (outcome.code() != 0) {
            throw new AssertionError(script + " failed: " + outcome.output());
        }
        return outcome.output().stripTrailing();
    }

    private String[] command(int host, String script) {
        var addresses = hosts.stream().map(network::address).toList();
        var preparation =
                """
                set -eu
                cd '%s'
                mount --bind ../hosts /etc/hosts
                hostname %s
                HOSTNAME=%s INDEX=%d IPS=(%s) DOMAIN=%s
                """.formatted(home(host), hosts.get(host), hosts.get(host), host, String.join(" ", addresses), DOMAIN);
        var words = new ArrayList<>(network.enter(hosts.get(host)));
        words.addAll(List.of("unshare", "--mount", "--uts", "bash", "-c", preparation + script));
        return words.toArray(String[]::new);
    }

    /// Waits until nothing is missing.
    ///
    /// @throws AssertionError after a timeout, or as soon as a started script has failed
    public void await(Await.Condition condition) {
        Await.untilNothingMissing(WAIT_MAX, () -> {
            for (var entry : processesByLog.entrySet()) {
                var process = entry.getValue();
                if (!process.isAlive() && !EXPECTED_EXIT_CODES.contains(process.exitValue())) {
                    throw new AssertionError("a script failed; "
                            + entry.getKey().getFileName() + " says:\n" + Files.readString(entry.getKey()));
                }
            }
            var missing = condition.describeMissing();
            if (missing != null) {
                LockSupport.parkNanos(PAUSE_NS);
            }
            return missing;
        });
    }

    @Override
    public synchronized void close() {
        if (isClosed) {
            return;
        }
        isClosed = true;
        boolean wasInterrupted = Thread.interrupted(); // by a timeout, which must not prevent the cleanup
        processesByLog.values().forEach(Process::destroyForcibly);
        hosts.forEach(network::killProcesses);
        processesByLog.values().forEach(process -> process.onExit().join());
        network.close();
        RunDirectories.release(directory);
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
