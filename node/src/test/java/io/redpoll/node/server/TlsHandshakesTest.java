package io.redpoll.node.server;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.ReferenceCounted;
import io.redpoll.node.config.ConfigSources;
import io.redpoll.node.config.TlsDirectives;
import io.redpoll.node.session.Sessions;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.TestAuthority;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

    @TempDir
    private Path directory;

    private void configure(String... more) throws Exception {
        var own = new TestAuthority(directory, "authority").issue("server");
        var directives = new ArrayList<>(List.of(
                "--tls-port",
                "1",
                "--tls-auth-clients",
                "no",
                "--tls-cert-file",
                own.certificate().toString(),
                "--tls-key-file",
                own.key().toString()));
        directives.addAll(List.of(more));
        context.configure(TlsDirectives.read(ConfigSources.read(directives), directory));
    }

    @AfterEach
    void close() {
        channels.forEach(Channel::close);
        context.close();
    }

    @Test
    void oldestAndNewestHandshakesSurviveAMemoryShortage() throws Exception {
        configure();
        ceiling.setLimit(() -> FULL_BYTES);

        channels.forEach(handshakes::startHandshake);

        int half = TlsHandshakes.CONNECTIONS_ALWAYS_ADMITTED / 2;
        assertEquals(
                Stream.concat(channels.stream().limit(half), channels.stream().skip(100 - half))
                        .toList(),
                channels.stream().filter(Channel::isOpen).toList());
    }

    @Test
    void growingHandshakeIsClosedIfMemoryIsShort() throws Exception {
        configure();
        channels.forEach(handshakes::startHandshake);
        channels.getFirst().writeInbound(Unpooled.wrappedBuffer(PARTIAL_RECORD));

        ceiling.setLimit(() -> FULL_BYTES);
        channels.getLast().writeInbound(Unpooled.wrappedBuffer(PARTIAL_RECORD));

        assertTrue(channels.getFirst().isOpen());
        assertFalse(channels.getLast().isOpen());
    }

    @Test
    void sessionTicketsAndAShortFirstReplyAreSentTogether() throws Exception {
        configure();
        var server = channels.getFirst();
        handshakes.startHandshake(server);
        connectTo(server);

        server.writeAndFlush(Unpooled.EMPTY_BUFFER); // as before an UPGRADE
        server.releaseOutbound();
        server.writeAndFlush(Unpooled.wrappedBuffer(new byte[1]));

        var sizes = server.outboundMessages().stream()
                .map(piece -> ((ByteBuf) piece).readableBytes())
                .filter(bytes -> bytes > 0)
                .toList();
        assertEquals(1, sizes.size());
        assertTrue(sizes.getFirst() > 200, "it has the tickets");
        server.releaseOutbound();
    }

    private List<EmbeddedChannel> connectMany() throws Exception {
        configure();
        var servers = Stream.generate(EmbeddedChannel::new)
                .limit(TlsHandshakes.TLS_SESSIONS_AT_LOW_MEMORY_MAX + 10)
                .toList();
        for (var server : servers) {
            handshakes.startHandshake(server);
            connectTo(server);
        }
        return servers;
    }

    @Test
    @Needs(TIME)
    void newestIdleSessionsAreClosedIfMemoryIsFarAboveTheCeiling() throws Exception {
        var servers = connectMany();
        ceiling.setLimit(() -> FULL_BYTES);
        handshakes.closeNewestIfOverMemoryCeiling();
        assertTrue(servers.stream().allMatch(Channel::isOpen));

        ceiling.addPromisedBytes(16 << 20);
        servers.forEach(_ -> handshakes.closeNewestIfOverMemoryCeiling());

        assertEquals(
                servers.subList(0, TlsHandshakes.CONNECTIONS_ALWAYS_ADMITTED),
                servers.stream().filter(Channel::isOpen).toList());
        servers.forEach(Channel::close);
    }

    @Test
    @Rotates
    void manySessionsCannotGrowFarAboveTheCeiling() throws Exception {
        var servers = connectMany();
        var harmless = channels.getFirst();
        handshakes.startHandshake(harmless);
        var client = connectTo(harmless);
        ceiling.setLimit(() -> FULL_BYTES);
        ceiling.addPromisedBytes(16 << 20);

        client.writeAndFlush(Unpooled.wrappedBuffer(new byte[20_000]));
        harmless.writeInbound(output(client));
        assertTrue(harmless.isOpen(), "complete records take no memory");
        harmless.finishAndReleaseAll();

        servers.forEach(server -> server.writeInbound(Unpooled.buffer()
                .writeByte(23)
                .writeShort(0x0303)
                .writeShort(16_000)
                .writeByte(0)));

        assertEquals(
                TlsHandshakes.TLS_SESSIONS_AT_LOW_MEMORY_MAX,
                servers.stream().filter(Channel::isOpen).count());
        servers.forEach(Channel::close);
    }

    @Test
    void connectionKeepsNoSessionCacheOfFormerSettings() throws Exception {
        configure();
        var handler = context.newServerSslHandler(channels.getFirst().alloc());
        channels.getFirst().pipeline().addLast(handler);
        var sessions = (OpenSslSessionContext) handler.engine().getSession().getSessionContext();
        assertTrue(sessions.isSessionCacheEnabled());

        context.close();

        assertFalse(sessions.isSessionCacheEnabled());
    }

    @Test
    void refusedHandshakeFreesItsSslEngineImmediately() throws Exception {
        configure();
        channels.forEach(handshakes::startHandshake);
        var channel = new EmbeddedChannel();
        handshakes.startHandshake(channel);
        var engine = (ReferenceCounted) channel.pipeline().get(SslHandler.class).engine();

        ceiling.setLimit(() -> FULL_BYTES);

        assertTrue(holdsAfterRead(channel, Unpooled.wrappedBuffer(PARTIAL_RECORD), () -> engine.refCnt() == 0));
        assertFalse(channel.isOpen());
    }

    /// Requests for new keys are the only handshake messages that the JDK's client sends in a session.
    @Test
    void sessionWithTooManyHandshakeBytesFreesItsSslEngine() throws Exception {
        configure("--tls-ciphersuites", "TLS_AES_128_GCM_SHA256");
        var server = new EmbeddedChannel();
        handshakes.startHandshake(server);
        var engine = new WeakReference<>(server.pipeline().get(SslHandler.class).engine());
        var client = connectTo(server);
        var encryption = client.pipeline().get(SslHandler.class);
        for (int i = 0; i < 200; i++) {
            encryption.engine().beginHandshake();
            client.writeAndFlush(Unpooled.wrappedBuffer(new byte[0]));
        }

        assertTrue(holdsAfterRead(server, output(client), () -> {
            System.gc();
            return engine.refersTo(null);
        }));
        assertFalse(server.isOpen());
        assertNull(server.readInbound(), "the remaining records are not passed on as data");
    }

    @ParameterizedTest
    @CsvSource({"'', false", "'', true", "TLS_AES_128_GCM_SHA256, false", "TLS_AES_128_GCM_SHA256, true"})
    void invalidRecordsKeepNoReadBuffer(String suites, boolean isAfterCloseNotify) throws Exception {
        configure("--tls-ciphersuites", suites);
        var server = new EmbeddedChannel();
        handshakes.startHandshake(server);
        var client = connectTo(server);
        if (isAfterCloseNotify) {
            client.pipeline().get(SslHandler.class).closeOutbound();
        }
        var received = Unpooled.directBuffer(64 << 10).writeBytes(output(client));
        for (int i = 0; i < 50; i++) {
            received.writeByte(23).writeShort(0x0303).writeShort(1000).writeZero(1000);
        }

        assertTrue(holdsAfterRead(server, received, () -> received.refCnt() == 0));
    }

    private static EmbeddedChannel connectTo(EmbeddedChannel server) throws SSLException {
        var client = new EmbeddedChannel(SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm("")
                .build()
                .newHandler(server.alloc()));
        server.writeInbound(output(client));
        client.writeInbound(output(server));
        server.writeInbound(output(client));
        return client;
    }

    /// Checks a condition before the tasks of the loop run, which is when a real loop reads from other connections.
    private static boolean holdsAfterRead(EmbeddedChannel channel, ByteBuf received, BooleanSupplier condition) {
        var holds = new AtomicBoolean();
        channel.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                context.fireChannelRead(message);
                holds.set(condition.getAsBoolean());
            }
        });
        channel.writeInbound(received);
        return holds.get();
    }

    private static ByteBuf output(EmbeddedChannel channel) {
        var all = Unpooled.buffer();
        for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
            all.writeBytes(part);
            part.release();
        }
        return all;
    }
}
