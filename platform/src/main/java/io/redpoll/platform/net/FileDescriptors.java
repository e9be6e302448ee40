package io.redpoll.platform.net;

import com.sun.management.UnixOperatingSystemMXBean;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.UnixChannel;
import java.lang.management.ManagementFactory;

/// The limit on the open files of this process.
public final class FileDescriptors {
    /// `Long.MAX_VALUE` if the system does not tell.
    public static final long OPEN_FILES_MAX =
            ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                    ? unix.getMaxFileDescriptorCount()
                    : Long.MAX_VALUE;

    private static final int DESCRIPTORS_KEPT_FOR_FILES = 32;

    private FileDescriptors() {}

    /// Creates the socket for an outgoing connection. Like an [OutgoingSocket], it closes with a reset.
    ///
    /// @throws ChannelException if it would take one of the last descriptors, which data files need. The kernel
    ///     always assigns the lowest free one
    public static Channel newOutgoingSocket() {
        Channel socket = Epoll.isAvailable() ? new EpollSocketChannel() : new NioSocketChannel();
        if (socket instanceof UnixChannel unix
                && unix.fd().intValue() >= OPEN_FILES_MAX - Math.min(DESCRIPTORS_KEPT_FOR_FILES, OPEN_FILES_MAX / 8)) {
            socket.unsafe().closeForcibly(); // it has no event loop yet
            throw new ChannelException("Too many open files");
        }
        socket.config().setOption(ChannelOption.SO_LINGER, 0);
        SocketEviction.watchOutgoing(socket);
        SourceAddress.applyTo(socket);
        return socket;
    }
}
