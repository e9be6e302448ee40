package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.TestAuthority;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A process listens only on its configured ports, and none of them answers a client on another machine without a
/// password.
@ExtendWith(ServersOfATest.class)
@Needs(PROCESS)
class ListeningPortsTest {
    /// A socket counts as silent if there is no answer within this time.
    private static final int SILENCE_MS = 1_000;

    private static final int LISTENING = 0x0a;
    private static final String TLS_ALERT = "\25\3";

    /// The first bytes of clients: RESP, HTTP, and gRPC.
    private static final List<String> GREETINGS = List.of(
            "PING\r\n",
            "GET /metrics HTTP/1.1\r\nHost: node\r\n\r\n",
            "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0");

    private static final List<String> REFUSALS = List.of(
            "-DENIED ",
            "-NOAUTH ",
            "-ERR unknown command",
            "-ERR wrong number of arguments",
            "HTTP/1.1 400 ",
            "HTTP/1.1 401 ",
            "HTTP/1.1 404 ");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "--cluster-enabled yes",
                "--requirepass hush --metrics-port PORT",
                "--requirepass hush --metrics-port PORT --metrics-bind * --metrics-password hush"
            })
    void nodeRefusesUnauthenticatedClients(String options, LocalServers servers) throws Exception {
        int metricsPort = Ports.take();
        var words = options.replace("PORT", "" + metricsPort);
        var command = new ArrayList<String>(words.isEmpty() ? List.of() : List.of(words.split(" ", -1)));
        command.addAll(List.of("--bind", "* -::*"));
        var node = servers.addNode(command);
        servers.server(node).start();
        awaitReady(servers, node);

        check(servers, node, options.contains("PORT") ? Set.of(node.port(), metricsPort) : Set.of(node.port()));
    }

    /// The tool has no certificate, and reaches the sentinel at both ports, although the node announces only one for
    /// it.
    @Test
    @Rotates
    void nodeWithASentinelRefusesUnauthenticatedClients(LocalServers servers) throws Exception {
        var authority = new TestAuthority(servers.directory(), "authority");
        var own = authority.issue("node");
        var trusted = authority.certificate().toString();
        int tlsPort = Ports.take();
        var options = new ArrayList<>(List.of("--cluster-enabled", "yes", "--requirepass", "hush"));
        options.addAll(List.of("--bind", "* -::*", "--tls-port", "" + tlsPort, "--tls-cluster", "yes"));
        options.addAll(List.of("--tls-auth-clients", "no", "--tls-ca-cert-file", trusted));
        options.addAll(List.of("--tls-cert-file", own.certificate().toString()));
        options.addAll(List.of("--tls-key-file", own.key().toString()));
        var node = servers.addNode(options);
        servers.server(node).start();
        awaitReady(servers, node);

        var encrypted = node.host() + ":" + tlsPort;
        var refused = Programs.cli(LocalServers.START, "info", encrypted);
        assertTrue(refused.output().contains("use --tls"), refused.output());
        var created = Programs.cli(
                LocalServers.START, "create", encrypted, "--yes", "-a", "hush", "--tls", "--cacert", trusted);
        assertEquals(0, created.code(), created.output());
        var checked = Programs.cli(LocalServers.START, "check", node.address(), "-a", "hush", "--wait", "30");
        assertTrue(checked.output().contains("[OK] the sentinels agree"), checked.output());

        check(servers, node, Set.of(node.port(), tlsPort));
    }

    @Test
    void sentinelRefusesUnauthenticatedClients(LocalServers servers) throws Exception {
        var sentinel = servers.member(ClusterServer.Kind.SENTINEL);
        int metricsPort = Ports.take();
        var file = Files.writeString(servers.home(sentinel).resolve("sentinel.conf"), """
                port %d
                metrics-port %d
                requirepass hush
                dir %s
                sentinel monitor mymaster 127.0.0.1 %d 1
                """.formatted(
                        sentinel.port(), metricsPort, servers.home(sentinel), Ports.take()));
        servers.add(sentinel, List.of(Programs.sentinel(), file.toString()));
        servers.server(sentinel).start();
        Await.until("the group accepts a change", LocalServers.START, () -> {
            try (var wire = new Wire(sentinel)) {
                wire.ask("AUTH", "hush");
                return "OK".equals(wire.ask("SENTINEL", "SET", "mymaster", "down-after-milliseconds", "5000"));
            }
        });

        check(servers, sentinel, Set.of(sentinel.port(), metricsPort));
    }

    /// Waits for the last line that a node logs when all its ports are open.
    private static void awaitReady(LocalServers servers, ClusterServer node) {
        Await.until(
                "the start of " + node,
                LocalServers.START,
                () -> servers.server(node).log().contains("Ready to accept connections"));
    }

    private static void check(LocalServers servers, ClusterServer server, Set<Integer> ports) throws IOException {
        assertEquals(ports, listeningPorts(servers.server(server).pid()));

        var outside = outsideAddress();
        var answers = new ArrayList<String>();
        for (int port : ports) {
            for (var greeting : GREETINGS) {
                var answer = answer(outside, port, greeting);
                if (!answer.isEmpty()
                        && !answer.startsWith(TLS_ALERT)
                        && REFUSALS.stream().noneMatch(answer::contains)) {
                    answers.add("port " + port + " to " + greeting.strip() + ": " + answer);
                }
            }
        }
        assertEquals(List.of(), answers);
    }

    /// An address of this machine that others can reach.
    private static InetAddress outsideAddress() throws SocketException {
        var address = NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(each -> each instanceof Inet4Address && !each.isLoopbackAddress())
                .findFirst();
        assumeTrue(address.isPresent(), "this machine is in no network");
        return address.orElseThrow();
    }

    /// Sends a greeting and returns the start of the answer. The result is empty if the server sends nothing, closes
    /// the connection or does not listen at this address.
    private static String answer(InetAddress address, int port, String greeting) {
        try (var socket = new Socket()) {
            socket.connect(new InetSocketAddress(address, port), SILENCE_MS);
            socket.setSoTimeout(SILENCE_MS);
            socket.getOutputStream().write(greeting.getBytes(StandardCharsets.ISO_8859_1));
            var bytes = new byte[256];
            int read = socket.getInputStream().read(bytes);
            return new String(bytes, 0, Math.max(0, read), StandardCharsets.ISO_8859_1);
        } catch (SocketTimeoutException silent) {
            return "";
        } catch (IOException closed) {
            return "";
        }
    }

    private static Set<Integer> listeningPorts(long pid) throws IOException {
        var process = Path.of("/proc/" + pid);
        var sockets = new HashSet<String>();
        try (var descriptors = Files.list(process.resolve("fd"))) {
            for (var descriptor : descriptors.toList()) {
                try {
                    sockets.add(Files.readSymbolicLink(descriptor).toString());
                } catch (NoSuchFileException closed) {
                    // The process has just closed a file or a connection.
                }
            }
        }
        var ports = new TreeSet<Integer>();
        for (var table : List.of("net/tcp", "net/tcp6")) {
            for (var line :
                    Files.readAllLines(process.resolve(table)).stream().skip(1).toList()) {
                var fields = line.strip().split("\\s+", -1);
                if (Integer.parseInt(fields[3], 16) == LISTENING && sockets.contains("socket:[" + fields[9] + "]")) {
                    ports.add(Integer.parseInt(fields[1].substring(fields[1].indexOf(':') + 1), 16));
                }
            }
        }
        return ports;
    }
}
