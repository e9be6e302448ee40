package io.redpoll.node.migration;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.cluster.HostAndPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.junit.jupiter.api.Test;

class MigrationTargetTest {
    @Test
    void carriageReturnsCountTowardsTheLengthOfAReply() throws IOException {
        try (var timer = new ScheduledThreadPoolExecutor(1);
                var tls = new TlsContext();
                var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                var target = MigrationTarget.connect(
                        new HostAndPort("127.0.0.1", server.getLocalPort()), tls, 30_000, timer);
                var accepted = server.accept()) {
            accepted.getOutputStream().write(("\r".repeat(5_000) + "+OK\r\n").getBytes(US_ASCII));

            var failure = assertThrows(IOException.class, target::readReply);
            assertEquals("the reply is too long for a single line", failure.getMessage());
        }
    }
}
