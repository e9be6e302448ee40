package io.redpoll.sentinel.channel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.resp.CommandEncoder;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ThrottledClientTest {
    /// A server can stop within an array, on two connections for each node.
    @Test
    void elementsOfAnArrayShareOneLimit() throws IOException {
        try (var tls = new TlsContext();
                var server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
                var client = new ThrottledClient("127.0.0.1", server.getLocalPort(), tls, 30_000);
                var connection = server.accept()) {
            var text = "x".repeat(3_000);
            var reply = "*4\r\n$3000\r\n%s\r\n$3000\r\n%s\r\n+%s\r\n:1\r\n".formatted(text, text, text);
            connection.getOutputStream().write(reply.repeat(2).getBytes(StandardCharsets.US_ASCII));
            assertEquals(List.of(text, "", "", ":1"), client.readReply());
            assertEquals(List.of(text, "", "", ":1"), client.readReply());
        }
    }

    /// A limit for each connection would not keep hundreds of them from occupying all carrier threads.
    @Test
    void connectionsShareOneRateLimit() throws IOException {
        long beganNs = System.nanoTime();
        try (var tls = new TlsContext();
                var server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            for (int i = 0; i < 200; i++) {
                try (var client = new ThrottledClient("127.0.0.1", server.getLocalPort(), tls, 30_000);
                        var connection = server.accept()) {
                    connection.getOutputStream().write(CommandEncoder.encode("x".repeat(8_000)));
                    client.readReply();
                }
            }
        }

        long elapsedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs);
        assertTrue(elapsedMs >= 900, "1.6 MB were read in " + elapsedMs + " ms");
    }

    @Test
    void interruptStopsReadingEvenIfDataIsAvailable() throws IOException {
        try (var tls = new TlsContext();
                var server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
                var client = new ThrottledClient("127.0.0.1", server.getLocalPort(), tls, 30_000);
                var connection = server.accept()) {
            connection.getOutputStream().write(CommandEncoder.encode("x".repeat(20_000)));
            Thread.currentThread().interrupt();
            try {
                assertThrows(InterruptedIOException.class, client::readReply);
            } finally {
                assertTrue(Thread.interrupted());
            }
        }
    }
}
