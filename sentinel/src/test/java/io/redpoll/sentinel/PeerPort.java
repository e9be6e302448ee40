package io.redpoll.sentinel;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.LineBasedFrameDecoder;
import io.redpoll.platform.net.EventLoops;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerServer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/// A port for clients in front of a real [PeerServer]. It needs no login.
public final class PeerPort implements AutoCloseable {
    private static final int MESSAGE_BYTES_MAX = 4 << 20;
    private static final EventLoopGroup LOOPS =
            EventLoops.createGroup(1, Thread.ofPlatform().daemon().factory());

    private final PeerServer server = new PeerServer(MESSAGE_BYTES_MAX);
    private final ChannelGroup connections = new DefaultChannelGroup(LOOPS.next(), true);
    private final Channel listener;
    private final UnaryOperator<String> replies;

    /// Replies with OK to all commands.
    public PeerPort(HostAndPort address) {
        this(address, command -> "+OK\r\n");
    }

    /// @param replies returns the RESP for the name of each command except UPGRADE; empty to answer it later
    PeerPort(HostAndPort address, UnaryOperator<String> replies) {
        this.replies = replies;
        listener = new ServerBootstrap()
                .group(LOOPS)
                .channel(Epoll.isAvailable() ? EpollServerSocketChannel.class : NioServerSocketChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel client) {
                        connections.add(client);
                        client.pipeline().addLast(new LineBasedFrameDecoder(MESSAGE_BYTES_MAX), new Commands());
                    }
                })
                .bind(address.host(), address.port())
                .syncUninterruptibly()
                .channel();
    }

    public PeerServer server() {
        return server;
    }

    private final class Commands extends SimpleChannelInboundHandler<ByteBuf> {
        private final List<String> lines = new ArrayList<>();

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf line) {
            lines.add(line.toString(StandardCharsets.UTF_8));
            if (lines.size() <= 2 * Integer.parseInt(lines.getFirst().substring(1))) {
                return;
            }
            var command = lines.get(2);
            lines.clear();
            if (command.equals("UPGRADE")) {
                context.pipeline().remove(this).remove(LineBasedFrameDecoder.class);
                server.acceptUpgradedConnection(context.channel(), right -> null, false);
            } else {
                answer(context, command);
            }
        }

        private void answer(ChannelHandlerContext context, String command) {
            var reply = replies.apply(command);
            if (!reply.isEmpty()) {
                context.writeAndFlush(Unpooled.copiedBuffer(reply, StandardCharsets.UTF_8));
            } else if (context.channel().isActive()) {
                var ignored = context.executor().schedule(() -> answer(context, command), 10, TimeUnit.MILLISECONDS);
            }
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
            context.close();
        }
    }

    /// Closes the port and all its connections at once.
    @Override
    public void close() {
        listener.close().syncUninterruptibly();
        var closed = connections.close();
        server.close();
        closed.awaitUninterruptibly();
    }
}
