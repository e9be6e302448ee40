package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.netty.buffer.Unpooled;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannelConfig;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.redpoll.platform.net.RefusalLog;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PeerServerTest {
    /// On another thread, a socket option could meet a socket that is being closed, or the next one with its number.
    @Test
    void connectionIsConfiguredOnlyOnItsEventLoop() throws IOException {
        Set<String> otherThreads = ConcurrentHashMap.newKeySet();
        var loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try (var server = new PeerServer(1024);
                var listener =
                        ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                var client = new RespClient(listener.socket().getLocalPort())) {
            var channel = new NioSocketChannel(listener.accept()) {
                @Override
                public SocketChannelConfig config() {
                    if (isRegistered() && !eventLoop().inEventLoop()) {
                        otherThreads.add(Thread.currentThread().toString());
                    }
                    return super.config();
                }
            };
            loops.register(channel)
                    .addListener(registered -> server.acceptUpgradedConnection(channel, right -> null, true));

            assertEquals("+OK", client.read());
            assertEquals(Set.of(), otherThreads);
        } finally {
            loops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        }
    }

    @Test
    void peerThatSendsBeforeTheUpgradeReplyIsDisconnected() {
        var channel = new EmbeddedChannel() {
            @Override
            protected SocketAddress remoteAddress0() {
                return new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
            }
        };
        var _ = new PeerConnection(channel, right -> null, true, new PeerMemory(512 << 10), new RefusalLog());

        channel.writeInbound(Unpooled.wrappedBuffer(new byte[] {'P'}));

        assertFalse(channel.isOpen());
    }
}
