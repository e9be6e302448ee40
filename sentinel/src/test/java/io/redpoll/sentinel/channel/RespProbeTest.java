package io.redpoll.sentinel.channel;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.resolver.AddressResolver;
import io.netty.resolver.AddressResolverGroup;
import io.netty.util.concurrent.EventExecutor;
import io.redpoll.node.config.ConfigSources;
import io.redpoll.node.config.TlsDirectives;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.resp.CommandEncoder;
import io.redpoll.sentinel.state.Directives;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.TestAuthority;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RespProbeTest {
    @Test
    void passwordThatBecomesKnownLaterIsUsed() throws Exception {
        var password = new AtomicReference<>("");
        var replies = new LinkedBlockingQueue<String>();
        try (var loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
                var tls = new TlsContext();
                var server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            Thread.ofVirtual().start(() -> serve(server));
            var probe = new RespProbe(
                    new Bootstrap().group(loops).channel(NioSocketChannel.class),
                    "127.0.0.1",
                    server.getLocalPort(),
                    tls,
                    () -> new Directives(1, 1_000, 1, 1_000, "", password.get(), true),
                    new Probe.Listener<>() {
                        @Override
                        public void onReply(String reply) {
                            replies.add(reply);
                        }

                        @Override
                        public void onDisconnect(boolean refused) {}
                    },
                    () -> CommandEncoder.encode("PING"),
                    () -> 100);
            probe.sendRequest();
            assertEquals("-NOAUTH", replies.poll(30, TimeUnit.SECONDS));
            password.set("hush");
            probe.sendRequest();
            assertEquals("+PONG", replies.poll(30, TimeUnit.SECONDS));
            probe.close();
        }
    }

    /// Each connection has to log in.
    private static void serve(ServerSocket server) {
        try {
            while (true) {
                var connection = server.accept();
                var in = new BufferedReader(new InputStreamReader(connection.getInputStream(), US_ASCII));
                boolean isLoggedIn = false;
                for (var word = in.readLine(); word != null; word = in.readLine()) {
                    isLoggedIn |= word.equals("hush");
                    if (word.equals("hush") || word.equals("PING")) {
                        var reply = word.equals("hush") ? "+OK" : isLoggedIn ? "+PONG" : "-NOAUTH";
                        connection.getOutputStream().write((reply + "\r\n").getBytes(US_ASCII));
                    }
                }
            }
        } catch (IOException closed) {
            // The test has ended.
        }
    }

    @Test
    @Rotates
    void endlessTlsMessagesBreakTheConnection(@TempDir Path directory) throws Exception {
        var authority = new TestAuthority(directory, "authority");
        var own = authority.issue("server");
        var directives = List.of(
                "--tls-replication", "yes",
                "--tls-cert-file", own.certificate().toString(),
                "--tls-key-file", own.key().toString(),
                "--tls-ca-cert-file", authority.certificate().toString());
        var outcome = new CompletableFuture<String>();
        try (var loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
                var tls = new TlsContext();
                var server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            tls.configure(TlsDirectives.read(ConfigSources.read(directives), directory));
            Thread.ofVirtual().start(() -> requestNewKeysAndReply(server, authority.clientContext(own)));
            new RespProbe(
                            new Bootstrap().group(loops).channel(NioSocketChannel.class),
                            "127.0.0.1",
                            server.getLocalPort(),
                            tls,
                            () -> new Directives(1, 1_000, 1, 1_000, "", "", true),
                            new Probe.Listener<>() {
                                @Override
                                public void onReply(String reply) {
                                    outcome.complete(reply);
                                }

                                @Override
                                public void onDisconnect(boolean refused) {
                                    outcome.complete("broken");
                                }
                            },
                            () -> CommandEncoder.encode("PING"),
                            () -> 100)
                    .sendRequest();
            assertEquals("broken", outcome.get(30, TimeUnit.SECONDS));
        }
    }

    /// Waits for each answer, so that the probe has no reason to close the connection for unsent ones.
    private static void requestNewKeysAndReply(ServerSocket server, SSLContext tls) {
        int answerBytes = 43;
        try (var plain = server.accept()) {
            var connection = (SSLSocket) tls.getSocketFactory().createSocket(plain, null, true);
            connection.startHandshake();
            for (int i = 0; i < 2_000; i++) {
                connection.startHandshake();
                plain.getInputStream().skipNBytes(answerBytes);
            }
            connection.getOutputStream().write("+PONG\r\n".getBytes(US_ASCII));
            plain.getInputStream().readAllBytes();
        } catch (IOException closed) {
            // The probe has closed the connection.
        }
    }

    /// A DNS lookup of a removed host can take seconds, while the event loop has to monitor all other nodes.
    @Test
    void anUnknownHostIsNotLookedUpOnTheEventLoop() throws Exception {
        var broken = new CompletableFuture<Boolean>();
        try (var loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
                var tls = new TlsContext()) {
            var bootstrap = new Bootstrap()
                    .group(loops)
                    .channel(NioSocketChannel.class)
                    .resolver(new AddressResolverGroup<InetSocketAddress>() {
                        @Override
                        protected AddressResolver<InetSocketAddress> newResolver(EventExecutor loop) {
                            broken.completeExceptionally(new AssertionError("looked up on " + loop));
                            throw new IllegalStateException();
                        }
                    });
            new RespProbe(
                            bootstrap,
                            "unknown.invalid",
                            1,
                            tls,
                            () -> new Directives(1, 1_000, 1, 1_000, "", "", true),
                            new Probe.Listener<>() {
                                @Override
                                public void onReply(String reply) {}

                                @Override
                                public void onDisconnect(boolean refused) {
                                    broken.complete(refused);
                                }
                            },
                            () -> CommandEncoder.encode("PING"),
                            () -> 100)
                    .sendRequest();
            assertFalse(broken.get(30, TimeUnit.SECONDS));
        }
    }
}
