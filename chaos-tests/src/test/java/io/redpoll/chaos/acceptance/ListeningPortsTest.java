package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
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

/// No port of any program answers a client on another machine without a password. The test tries every listening socket
/// of each process.
@ExtendWith(ServersOfATest.class)
@Needs(PROCESS)
class ListeningPortsTest {
    /// A socket counts as silent if there is no answer within this time.
    private static final int SILENCE_MS = 1_000;

    private static final int LISTENING = 0x0a;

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
            "HTTP/1.1 404 ",
            "it asks for proof of the cluster secret");

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "--requirepass hush",
                "--cluster-enabled yes",
                "--cluster-enabled yes --requirepass hush",
                "--requirepass hush --metrics-port PORT",
                "--requirepass hush --metrics-port PORT --metrics-bind * --metrics-password hush"
            })
    void nodeAnswersNoStranger(String options, LocalServers servers) throws Exception {
        var words = options.replace("PORT", "" + Ports.take());
        var command = new ArrayList<String>(words.isEmpty() ? List.of() : List.of(words.split(" ", -1)));
        command.addAll(List.of("--bind", "* -::*"));
        var node = servers.addNode(command);
        servers.server(node).start();
        check(servers, node);
    }

    @Test
    void sentinelAnswersNoStranger(LocalServers servers) throws Exception {
        var sentinel = servers.member(ClusterServer.Kind.SENTINEL);
        var file = servers.home(sentinel).resolve("sentinel.conf");
        Files.writeString(
                file,
                "port " + sentinel.port() + "\nrequirepass hush\ndir " + servers.home(sentinel)
                        + "\nsentinel monitor mymaster 127.0.0.1 " + Ports.take() + " 1\n");
        servers.add(sentinel, List.of(Programs.sentinel(), file.toString()));
        servers.server(sentinel).start();
        check(servers, sentinel);
    }

    private static void check(LocalServers servers, ClusterServer server) throws IOException {
        var outside = outsideAddress();
        // The last line that a program logs when all its ports are open.
        var ready = server.kind() == ClusterServer.Kind.NODE ? "Ready to accept connections" : "Joined the group of";
        Await.until(
                "the start of " + server,
                LocalServers.START,
                () -> servers.server(server).log().contains(ready));
        var ports = listeningPorts(servers.server(server).pid());
        assertFalse(ports.isEmpty());
        var answers = new ArrayList<String>();
        for (int port : ports) {
            for (var greeting : GREETINGS) {
                var answer = answer(outside, port, greeting);
                if (!answer.isEmpty() && REFUSALS.stream().noneMatch(answer::contains)) {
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
                sockets.add(Files.readSymbolicLink(descriptor).toString());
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
