package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.redpoll.node.command.Sessions;
import io.redpoll.node.config.ConfigLines;
import io.redpoll.node.config.TlsConfig;
import io.redpoll.node.tls.TlsContext;
import io.redpoll.proto.process.MemoryCeiling;
import io.redpoll.proto.time.MonotonicClock;
import io.redpoll.testing.TestAuthority;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsHandshakesTest {
    private static final int FULL_BYTES = 1 << 20;

    /// The start of a handshake record that announces more bytes.
    private static final byte[] PARTIAL_RECORD = {22, 3, 3, 1, 0, 1};

    private final MemoryCeiling ceiling = new MemoryCeiling(0, () -> FULL_BYTES, MonotonicClock.SYSTEM);
    private final TlsContext context = new TlsContext();
    private final TlsHandshakes handshakes =
            new TlsHandshakes(context, ServerLimits.DEFAULT, new Sessions(), ceiling, (channel, user) -> {});
    private final List<EmbeddedChannel> channels =
            Stream.generate(EmbeddedChannel::new).limit(100).toList();

    @BeforeEach
    void configure(@TempDir Path directory) throws Exception {
        var own = new TestAuthority(directory, "authority").issue("server");
        var directives = List.of(
                "--tls-port",
                "1",
                "--tls-auth-clients",
                "no",
                "--tls-cert-file",
                own.certificate().toString(),
                "--tls-key-file",
                own.key().toString());
        context.configure(TlsConfig.read(ConfigLines.of(directives), directory));
    }

    @AfterEach
    void close() {
        channels.forEach(Channel::close);
        context.close();
    }

    @Test
    void withoutRoomTheOldestAndTheNewestHandshakesStay() {
        ceiling.limitTo(() -> FULL_BYTES);

        channels.forEach(handshakes::accept);

        int half = TlsHandshakes.COUNT_MIN / 2;
        assertEquals(
                Stream.concat(channels.stream().limit(half), channels.stream().skip(100 - half))
                        .toList(),
                channels.stream().filter(Channel::isOpen).toList());
    }

    @Test
    void handshakeThatGrowsWithoutRoomIsClosed() {
        channels.forEach(handshakes::accept);
        channels.getFirst().writeInbound(Unpooled.wrappedBuffer(PARTIAL_RECORD));

        ceiling.limitTo(() -> FULL_BYTES);
        channels.getLast().writeInbound(Unpooled.wrappedBuffer(PARTIAL_RECORD));

        assertTrue(channels.getFirst().isOpen());
        assertFalse(channels.getLast().isOpen());
    }
}
