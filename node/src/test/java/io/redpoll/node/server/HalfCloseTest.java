package io.redpoll.node.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Clients that close their half of the connection after the last request, as `nc -N` does.
class HalfCloseTest {
    private static final int COUNT = 5_000;

    /// Takes many turns of the event loop. The first run of the script moves to a worker thread.
    private static final String PIPELINE = "INCR n\r\n".repeat(COUNT) + "EVAL \"return 7\" 0\r\nINCR n\r\n";

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"no", "always"})
    void allRequestsAreAnswered(String appendfsync) throws IOException {
        try (var node = TestServers.start("--appendonly", "yes", "--appendfsync", appendfsync)) {
            var replies = sendAndClose(node.port(), PIPELINE).lines().toList();

            assertEquals(COUNT + 2, replies.size());
            assertEquals(":" + (COUNT + 1), replies.getLast());
        }
    }

    @Test
    void repliesMayBeLargerThanTheSocketsBuffers() throws IOException {
        try (var node = TestServers.start();
                var other = new RespClient(node.port());
                var socket = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
            other.ask("SETRANGE k 9999 x");
            socket.getOutputStream().write(("GET k\r\n".repeat(COUNT) + "INCR n\r\n").getBytes(US_ASCII));
            socket.shutdownOutput();
            Await.until(
                    "replies wait in the node", () -> other.ask("CLIENT LIST").matches("(?s).*omem=\\d{7}.*"));

            var replies = new String(socket.getInputStream().readAllBytes(), US_ASCII)
                    .lines()
                    .toList();

            assertEquals(2 * COUNT + 1, replies.size());
            assertEquals(":1", replies.getLast());
        }
    }

    /// The node does not read while MIGRATE waits for a silent server, and then must read again.
    @Test
    void requestsAfterAWaitingCommandAreRead() throws IOException {
        try (var node = TestServers.start();
                var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var wait = "SET k v\r\nMIGRATE 127.0.0.1 " + silent.getLocalPort() + " k 0 200\r\n";

            var replies = sendAndClose(node.port(), wait + "INCR n\r\n".repeat(4 * COUNT));

            assertEquals(":" + 4 * COUNT, replies.lines().toList().getLast());
        }
    }

    /// With `tls-ciphersuites`, the JDK does the cryptography.
    @ParameterizedTest
    @ValueSource(strings = {"", "TLS_AES_256_GCM_SHA384"})
    void requestsSentBeforeTlsCloseNotifyAreRun(String suites) throws IOException {
        try (var server = new TlsServer(directory, "--tls-ciphersuites", suites);
                var operator = server.operator();
                var socket = server.socket(server.client())) {
            socket.getOutputStream().write(PIPELINE.getBytes(US_ASCII));
            socket.shutdownOutput();

            Await.until("all have run", () -> operator.ask("GET n").equals("$" + (COUNT + 1)));
            Await.until("it is closed", () -> operator.infoNumber("connected_clients") == 1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"BLPOP list 0", "WAIT 1 0", "CLIENT PAUSE 600000 WRITE"})
    void blockedOrPausedClientCountsAsDisconnected(String command) throws IOException {
        try (var node = TestServers.start();
                var other = new RespClient(node.port())) {
            sendAndClose(node.port(), command + "\r\nSET late 1\r\n");

            other.ask("CLIENT UNPAUSE");
            assertEquals("$nil", other.ask("GET late"));
        }
    }

    /// The node does not read the rest of the pipeline while the client is blocked.
    @Test
    void blockedClientWithUnreadRequestsPopsNoElement() throws IOException {
        try (var node = TestServers.start();
                var other = new RespClient(node.port())) {
            try (var socket = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
                socket.getOutputStream().write("BLPOP list 0\r\n".getBytes(US_ASCII));
                Await.infoContains(other, "clients", "blocked_clients:1");
                socket.getOutputStream().write("PING\r\n".repeat(100).getBytes(US_ASCII));
            }

            Await.infoContains(other, "clients", "blocked_clients:0");
            assertEquals(":1", other.ask("RPUSH list element"));
            assertEquals(":1", other.ask("LLEN list"));
        }
    }

    @Test
    void incompleteRequestIsDropped() throws IOException {
        assertEquals("+PONG\r\n", sendAndClose(TestServers.nodePort(), "PING\r\n*1\r\n$4\r\nPI"));
    }

    /// Returns all replies, when the server has closed the connection.
    private static String sendAndClose(int port, String requests) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream().write(requests.getBytes(US_ASCII));
            socket.shutdownOutput();
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        }
    }
}
