package io.redpoll.platform.net;

import io.netty.channel.DefaultSelectStrategyFactory;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SelectStrategyFactory;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
import java.util.concurrent.ThreadFactory;

/// Creates event loops with the fastest transport that is available.
public final class EventLoops {
    private EventLoops() {}

    /// Creates a group of event loops. Their threads start only when there is work.
    ///
    /// @param loopCount the number of event loops; 0 for two per processor
    public static EventLoopGroup createGroup(int loopCount, ThreadFactory threadFactory) {
        return new MultiThreadIoEventLoopGroup(
                loopCount, threadFactory, fastestTransport(DefaultSelectStrategyFactory.INSTANCE));
    }

    /// The fastest transport, with a strategy that decides when an epoll event loop sleeps.
    public static IoHandlerFactory fastestTransport(SelectStrategyFactory selectStrategyFactory) {
        return Epoll.isAvailable()
                ? new ResumableEpoll(EpollIoHandler.newFactory(0, selectStrategyFactory))
                : NioIoHandler.newFactory();
    }
}
