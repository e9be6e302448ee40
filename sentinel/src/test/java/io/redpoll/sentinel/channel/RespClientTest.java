package io.redpoll.sentinel.channel;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.tls.TlsContext;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class RespClientTest {
    @Test
    void interruptEndsTheReadingAlthoughThereIsData() throws IOException {
        try (var tls = new TlsContext();
                var server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
                var client = new RespClient("127.0.0.1", server.getLocalPort(), tls, 30_000);
                var connection = server.accept()) {
            connection.getOutputStream().write(RespClient.encoded("x".repeat(20_000)));
            Thread.currentThread().interrupt();
            try {
                assertThrows(InterruptedIOException.class, client::next);
            } finally {
                assertTrue(Thread.interrupted());
            }
        }
    }
}
