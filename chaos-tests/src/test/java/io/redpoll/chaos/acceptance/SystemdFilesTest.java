package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.OTHER_PROGRAMS;
import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/// The units and configuration files in `deploy/systemd`.
@ExtendWith(ServersOfATest.class)
@Needs({PROCESS, OTHER_PROGRAMS})
class SystemdFilesTest {
    private static final Path SYSTEMD = Programs.home().resolve("deploy/systemd");

    @TempDir
    Path directory;

    @Test
    void systemdAcceptsTheUnits() throws IOException {
        for (var unit : List.of("redpoll-server", "redpoll-server@", "redpoll-sentinel")) {
            var text = Files.readString(SYSTEMD.resolve(unit + ".service"));
            // Point the unit at the programs in the source tree, because systemd-analyze checks that they exist.
            Files.writeString(
                    directory.resolve(unit + ".service"),
                    text.replace("/usr/bin/", Programs.home().resolve("bin") + "/"));
        }
        var outcome = Programs.run(
                Duration.ofMinutes(1),
                "systemd-analyze",
                "verify",
                "--man=no",
                directory.resolve("redpoll-server.service").toString(),
                directory.resolve("redpoll-server@second.service").toString(),
                directory.resolve("redpoll-sentinel.service").toString());
        assertEquals("", outcome.output());
        assertEquals(0, outcome.code());
    }

    @Test
    void theServersStartWithTheirConfigurationFiles(LocalServers servers) throws IOException {
        var node = servers.member(ClusterServer.Kind.NODE);
        start(servers, node, Programs.node(), text("redpoll.conf"), node.port());
        try (var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("SET k v"));
        }
        var sentinel = servers.member(ClusterServer.Kind.SENTINEL);
        start(servers, sentinel, Programs.sentinel(), text("sentinel.conf"), node.port());
        try (var client = new RespClient(sentinel.port())) {
            Await.until(
                    "it knows the master",
                    LocalServers.START,
                    () -> client.ask("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster")
                            .equals("[$127.0.0.1, $" + node.port() + "]"));
        }
    }

    /// Examples are directives in comments: `# maxmemory 4gb`. Other comments begin with a capital letter.
    @Test
    void theExamplesInTheConfigurationFilesWork(LocalServers servers) throws IOException {
        var node = servers.member(ClusterServer.Kind.NODE);
        start(servers, node, Programs.node(), uncommented("redpoll.conf"), node.port());
        try (var client = new RespClient(node.port())) {
            assertEquals("[$maxmemory, $4294967296]", client.ask("CONFIG GET maxmemory"));
            assertEquals("[$maxmemory-policy, $allkeys-lru]", client.ask("CONFIG GET maxmemory-policy"));
        }
        var sentinel = servers.member(ClusterServer.Kind.SENTINEL);
        start(servers, sentinel, Programs.sentinel(), uncommented("sentinel.conf"), node.port());
        try (var client = new RespClient(sentinel.port())) {
            Await.until(
                    "it reaches the master",
                    LocalServers.START,
                    () -> client.ask("SENTINEL CKQUORUM mymaster").startsWith("+OK"));
        }
    }

    /// The text of a configuration file with all examples uncommented, except passwords.
    private static String uncommented(String file) throws IOException {
        return text(file).replaceAll("(?m)^# (?=[a-z][^…]*$)", "");
    }

    private static String text(String file) throws IOException {
        return Files.readString(SYSTEMD.resolve("etc/redpoll").resolve(file));
    }

    /// Starts a server with these settings, but with other addresses and directories.
    private void start(LocalServers servers, ClusterServer server, String program, String text, int masterPort)
            throws IOException {
        var home = servers.home(server);
        var changed = text.replaceAll("(?m)^port .*", "port " + server.port())
                .replaceAll("(?m)^metrics-port .*", "metrics-port " + Ports.take())
                .replaceAll("sentinel-1:26379 .*", "127.0.0.1:" + server.port())
                .replace("127.0.0.1 6379 ", "127.0.0.1 " + masterPort + " ")
                .replaceAll("(?m)^dir .*", "dir " + home)
                .replaceAll("(?m)^logfile .*", "logfile " + home.resolve("server.log"))
                .replaceAll("(?m)^unixsocket .*", "unixsocket " + directory.resolve("redpoll.sock"));
        servers.add(
                server,
                List.of(
                        program,
                        Files.writeString(home.resolve("server.conf"), changed).toString()));
        servers.server(server).startAndAwait(LocalServers.START);
    }
}
