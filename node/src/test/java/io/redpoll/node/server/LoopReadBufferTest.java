package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.redpoll.platform.bytes.GrowingBuffers;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LoopReadBufferTest {
    private static final int SENT_BYTES = 180_000;

    /// The connection is accepted only when all bytes and the FIN have been sent.
    @Test
    void closedConnectionIsReadToItsEndOverSeveralLoopTurns() throws Exception {
        assumeTrue(Epoll.isAvailable(), "epoll needs Linux");
        var loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        var events = new BytesOfEachEvent();
        try (var socket = new Socket()) {
            var listener = new ServerBootstrap()
                    .group(loop)
                    .channel(EpollServerSocketChannel.class)
                    .option(ChannelOption.AUTO_READ, false)
                    .option(ChannelOption.SO_RCVBUF, 4 * SENT_BYTES)
                    .childOption(ChannelOption.RECVBUF_ALLOCATOR, new LoopReadBuffer())
                    .childHandler(events)
                    .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                    .sync()
                    .channel();
            socket.connect(listener.localAddress());
            socket.getOutputStream().write(new byte[SENT_BYTES]);
            socket.shutdownOutput();

            listener.config().setAutoRead(true);

            var sizes = events.all.get(30, TimeUnit.SECONDS);
            assertEquals(SENT_BYTES, sizes.stream().mapToInt(Integer::intValue).sum());
            assertTrue(sizes.stream().allMatch(bytes -> bytes <= LoopReadBuffer.BUFFER_BYTES), sizes::toString);
        } finally {
            loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();
        }
    }

    @Test
    void bufferIsFreedWhenItsLoopEnds() throws Exception {
        var allocator = new UnpooledByteBufAllocator(true);
        var loop = new MultiThreadIoEventLoopGroup(1, Thread.ofPlatform().factory(), NioIoHandler.newFactory());
        loop.submit(() -> new ReusedBuffer(100, 100).lendEmptyBuffer(allocator).release())
                .sync();
        assertEquals(100, allocator.metric().usedDirectMemory());

        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).sync();

        assertEquals(0, allocator.metric().usedDirectMemory());
    }

    @Test
    void reusedBufferDoesNotKeepTheMemoryOfALargeReply() {
        var allocator = new UnpooledByteBufAllocator(true);
        var lent = new ReusedBuffer(100, 1_000).lendEmptyBuffer(allocator).writeInt(7);

        var grown = GrowingBuffers.ensureWritable(lent, 500_000);

        assertEquals(7, grown.readInt());
        grown.release();
        assertEquals(100, allocator.metric().usedDirectMemory());
    }

    private static final class BytesOfEachEvent extends SimpleChannelInboundHandler<ByteBuf> {
        final CompletableFuture<List<Integer>> all = new CompletableFuture<>();
        private final List<Integer> sizes = new ArrayList<>();
        private int bytes;

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf received) {
            bytes += received.readableBytes();
        }

        @Override
        public void channelReadComplete(ChannelHandlerContext context) {
            sizes.add(bytes);
            bytes = 0;
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            all.complete(sizes);
        }
    }
}
