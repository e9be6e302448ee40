package io.redpoll.sentinel.channel;

import static io.redpoll.sentinel.channel.HandshakeBackoff.BACKOFF_NS_MAX;
import static io.redpoll.sentinel.channel.HandshakeBackoff.BACKOFF_NS_PER_FAILURE;
import static io.redpoll.sentinel.channel.HandshakeBackoff.FAILURES_WITHOUT_DELAY_MAX;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Arrays;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;

class HandshakeBackoffTest {
    private long nowNs;
    private final HandshakeBackoff backoff = new HandshakeBackoff(() -> nowNs);

    @Test
    void failingServersShareOneRateLimitEqually() {
        var handshakes = new int[400];
        int intervals = 4_000;
        for (int i = 0; i < intervals; i++) {
            nowNs += BACKOFF_NS_PER_FAILURE;
            for (int port = 0; port < handshakes.length; port++) {
                handshakes[port] += tryAndFail(port) ? 1 : 0;
            }
        }

        var counts = Arrays.stream(handshakes).summaryStatistics();
        assertTrue(counts.getSum() <= intervals + FAILURES_WITHOUT_DELAY_MAX + handshakes.length, counts.toString());
        assertTrue(counts.getMin() >= intervals / handshakes.length, counts.toString());
    }

    @Test
    void serverThatHasNotFailedDoesNotWait() {
        failWithServers(2 * FAILURES_WITHOUT_DELAY_MAX);

        assertTrue(tryAndFail(2 * FAILURES_WITHOUT_DELAY_MAX));
        assertFalse(tryAndFail(2 * FAILURES_WITHOUT_DELAY_MAX));
    }

    @Test
    void backoffDelayIsCapped() {
        failWithServers(20_000);
        assertFalse(tryAndFail(19_999));

        nowNs += BACKOFF_NS_MAX;

        assertTrue(tryAndFail(19_999));
    }

    @Test
    void handlerClosesConnectionsAfterTheBurst() throws Exception {
        int connected = 0;
        for (int i = 0; i < 2 * FAILURES_WITHOUT_DELAY_MAX; i++) {
            var engine = SSLContext.getDefault().createSSLEngine();
            engine.setUseClientMode(true);
            var channel = new EmbeddedChannel(backoff.newHandler(), new SslHandler(engine));
            boolean isConnected = channel.connect(server(1)).isSuccess();
            assertEquals(isConnected, channel.isOpen());
            connected += isConnected ? 1 : 0;
            channel.finishAndReleaseAll();
        }

        assertEquals(FAILURES_WITHOUT_DELAY_MAX + 1, connected);
    }

    private void failWithServers(int count) {
        for (int port = 0; port < count; port++) {
            assertTrue(tryAndFail(port));
        }
    }

    /// Returns whether the handshake was admitted.
    private boolean tryAndFail(int port) {
        try {
            backoff.throwIfBackingOff(server(port));
            backoff.recordFailure(server(port));
            return true;
        } catch (IOException waits) {
            return false;
        }
    }

    private static SocketAddress server(int port) {
        return InetSocketAddress.createUnresolved("server", port);
    }
}
