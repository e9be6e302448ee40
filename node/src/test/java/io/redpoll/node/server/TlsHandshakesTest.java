package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsHandshakesTest {
    @Test
    void withoutRoomTheOldestAndTheNewestHandshakesStay(@TempDir Path directory) throws Exception {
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
        var full = new MemoryCeiling(1 << 20, () -> 1 << 20, MonotonicClock.SYSTEM);
        try (var context = new TlsContext()) {
            context.configure(TlsConfig.read(ConfigLines.of(directives), directory));
            var handshakes =
                    new TlsHandshakes(context, ServerLimits.DEFAULT, new Sessions(), full, (channel, user) -> {});
            var channels = Stream.generate(EmbeddedChannel::new).limit(100).toList();
            channels.forEach(handshakes::accept);
            int half = TlsHandshakes.COUNT_MIN / 2;
            assertEquals(
                    Stream.concat(
                                    channels.stream().limit(half),
                                    channels.stream().skip(100 - half))
                            .toList(),
                    channels.stream().filter(Channel::isOpen).toList());
            channels.forEach(Channel::close);
        }
    }
}
