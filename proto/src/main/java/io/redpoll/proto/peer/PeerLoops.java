package io.redpoll.proto.peer;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.DefaultSelectStrategyFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.redpoll.platform.net.EventLoops;
import io.redpoll.platform.process.Cores;

/// The event loops of gRPC connections in this process. They run no commands, so a busy client delays no heartbeat.
final class PeerLoops extends MultiThreadIoEventLoopGroup {
    static final PeerLoops SHARED = new PeerLoops();

    private PeerLoops() {
        super(
                Cores.USABLE_CORE_COUNT,
                Thread.ofPlatform().name("peer-io-", 0).daemon().factory(),
                EventLoops.fastestTransport(DefaultSelectStrategyFactory.INSTANCE));
    }

    /// Does nothing for a connection that [PeerServer] has already registered.
    @Override
    public ChannelFuture register(Channel channel) {
        return channel.isRegistered() ? channel.newSucceededFuture() : super.register(channel);
    }
}
