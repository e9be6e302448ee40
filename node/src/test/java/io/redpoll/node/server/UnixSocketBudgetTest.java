package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.UnixChannel;
import io.redpoll.platform.net.EventLoops;
import io.redpoll.testing.Await;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class UnixSocketBudgetTest {
    private static final Path DESCRIPTORS = Path.of("/proc/self/fd");

    private final EventLoopGroup loop =
            EventLoops.createGroup(1, Thread.ofPlatform().factory());
    private final BlockingQueue<UnixChannel> accepted = new LinkedBlockingQueue<>();
    private final List<SocketChannel> clients = new ArrayList<>();
    private final UnixSocketBudget budget = new UnixSocketBudget(UnixSocketBudget.BYTES_PER_CONNECTION, Long.MAX_VALUE);

    @TempDir
    private Path directory;

    @BeforeEach
    void listen() {
        new ServerBootstrap()
                .group(loop)
                .channel(EpollServerDomainSocketChannel.class)
                .childHandler(new ChannelInitializer<UnixChannel>() {
                    @Override
                    protected void initChannel(UnixChannel channel) {
                        accepted.add(channel);
                    }
                })
                .bind(new DomainSocketAddress(directory.resolve("s").toString()))
                .syncUninterruptibly();
    }

    @AfterEach
    void close() throws IOException {
        for (var client : clients) {
            client.close();
        }
        loop.shutdownGracefully();
    }

    @Test
    void closedConnectionCountsUntilItsClientHasReadAllReplies() throws Exception {
        floodAndClose(connect());
        assertFalse(budget.tryAdmit(connect()));

        int bytes = Channels.newInputStream(clients.getFirst()).readAllBytes().length;

        assertTrue(bytes > 0 && bytes < UnixSocketBudget.BYTES_PER_CONNECTION, bytes + " bytes");
        assertTrue(budget.tryAdmit(connect()));
    }

    @Test
    void closedConnectionCountsUntilItsClientLeaves() throws Exception {
        floodAndClose(connect());
        assertFalse(budget.tryAdmit(connect()));

        clients.getFirst().close();

        assertTrue(budget.tryAdmit(connect()));
    }

    @Test
    void descriptorOfAClosedConnectionIsFreedWithoutANewClient() throws Exception {
        var channel = connect();
        var socket =
                Files.readSymbolicLink(DESCRIPTORS.resolve("" + channel.fd().intValue()));
        floodAndClose(channel);
        assertTrue(isOpen(socket));

        clients.getFirst().close();

        Await.until("the socket is closed", () -> !isOpen(socket));
    }

    private static boolean isOpen(Path socket) throws IOException {
        try (var descriptors = Files.newDirectoryStream(DESCRIPTORS)) {
            for (var descriptor : descriptors) {
                try {
                    if (Files.readSymbolicLink(descriptor).equals(socket)) {
                        return true;
                    }
                } catch (NoSuchFileException closedMeanwhile) {
                    // It is not open any more.
                }
            }
        }
        return false;
    }

    @Test
    void clientSeesEndOfStreamAfterClose() throws Exception {
        var channel = connect();
        assertTrue(budget.tryAdmit(channel));

        channel.close();

        assertEquals(-1, Channels.newInputStream(clients.getFirst()).read());
    }

    private UnixChannel connect() throws IOException, InterruptedException {
        clients.add(SocketChannel.open(UnixDomainSocketAddress.of(directory.resolve("s"))));
        return accepted.take();
    }

    private void floodAndClose(UnixChannel channel) {
        assertTrue(budget.tryAdmit(channel));
        channel.writeAndFlush(Unpooled.wrappedBuffer(new byte[1 << 20]));
        channel.close().syncUninterruptibly();
    }
}
