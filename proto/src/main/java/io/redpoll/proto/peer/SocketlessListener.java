package io.redpoll.proto.peer;

import io.netty.channel.AbstractServerChannel;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelInboundHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.net.SocketAddress;

/// Stands in for the listening socket of a gRPC server whose connections are accepted elsewhere.
final class SocketlessListener extends AbstractServerChannel {
    static final InetSocketAddress PLACEHOLDER_ADDRESS = InetSocketAddress.createUnresolved("upgraded", 0);

    private final ChannelConfig config = new DefaultChannelConfig(this);
    private volatile boolean isOpen = true;

    /// Gives a registered connection to the server, unless it is closed by then. May be called on any thread, once the
    /// server has started.
    ///
    /// Netty's acceptor runs on the connection's event loop, so that the connection cannot close while the acceptor
    /// adds its handlers. The pipeline would run it on the loop of this listener.
    void accept(Channel connection) {
        var acceptorContext = pipeline().lastContext();
        connection.eventLoop().submit(() -> {
            if (connection.isActive()) {
                connection.config().setOption(ChannelOption.SO_KEEPALIVE, true);
                ((ChannelInboundHandler) acceptorContext.handler()).channelRead(acceptorContext, connection);
            }
            return null;
        });
    }

    @Override
    public ChannelConfig config() {
        return config;
    }

    @Override
    public boolean isOpen() {
        return isOpen;
    }

    @Override
    public boolean isActive() {
        return isOpen;
    }

    @Override
    protected boolean isCompatible(EventLoop loop) {
        return true;
    }

    @Override
    protected SocketAddress localAddress0() {
        return PLACEHOLDER_ADDRESS;
    }

    @Override
    protected void doBind(SocketAddress address) {}

    @Override
    protected void doBeginRead() {}

    @Override
    protected void doClose() {
        isOpen = false;
    }
}
