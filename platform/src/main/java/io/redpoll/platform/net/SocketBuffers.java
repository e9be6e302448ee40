package io.redpoll.platform.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.unix.RawUnixChannelOption;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// The buffers that the kernel keeps for a socket. With cgroup v2, they count towards a container's memory limit.
/// Safe for any thread.
public final class SocketBuffers {
    /// A fixed size for a buffer that carries only short messages. The kernel may otherwise enlarge it to megabytes.
    public static final int SMALL_BUFFER_BYTES = 16 << 10;

    /// The numbers are Linux's SOL_SOCKET and SO_MEMINFO. The value is an array of 32-bit counters: see sock_diag(7).
    private static final RawUnixChannelOption SO_MEMINFO =
            new RawUnixChannelOption("SO_MEMINFO", 1, 55, 6 * Integer.BYTES);

    private static final int MEMINFO_RECEIVED_OFFSET = 0;
    private static final int MEMINFO_IN_TRANSIT_OFFSET = 2 * Integer.BYTES;
    private static final int MEMINFO_UNSENT_OFFSET = 5 * Integer.BYTES;

    private SocketBuffers() {}

    /// Their size; 0 if it is not known. Needs a system call.
    static long kernelBufferBytes(Channel channel) {
        try {
            var memInfo = channel.isOpen() ? channel.config().getOption(SO_MEMINFO) : null;
            if (memInfo == null) {
                return 0;
            }
            memInfo.clear().order(ByteOrder.nativeOrder());
            return (long) memInfo.getInt(MEMINFO_RECEIVED_OFFSET) + memInfo.getInt(MEMINFO_UNSENT_OFFSET);
        } catch (ChannelException closed) {
            return 0;
        }
    }

    /// The size of the buffers with bytes that the peer of a Unix socket has not read; 0 if it is not known.
    public static int bytesUnreadByPeer(Socket unixSocket) {
        var memInfo = ByteBuffer.allocate(SO_MEMINFO.length()).order(ByteOrder.nativeOrder());
        try {
            unixSocket.getRawOpt(SO_MEMINFO.level(), SO_MEMINFO.optname(), memInfo);
            return memInfo.getInt(MEMINFO_IN_TRANSIT_OFFSET);
        } catch (IOException unsupported) {
            return 0;
        }
    }
}
