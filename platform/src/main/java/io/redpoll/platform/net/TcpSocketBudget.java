package io.redpoll.platform.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.process.TcpSocketCounts;
import io.redpoll.platform.time.MonotonicClock;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// Limits the kernel's memory for accepted TCP sockets, which counts towards a container's memory limit. Does nothing
/// without such a limit. Safe for any thread.
///
/// An open socket is charged to the [MemoryCeiling]. A closed one stays in the kernel as an orphan, with its unsent
/// bytes, until the other side has acknowledged them. A client can delay that for minutes. So while sockets take too
/// much memory, all of them close with a reset. They are marked in advance, because Netty closes some by itself.
/// [SocketEviction] limits the buffers of open sockets.
public final class TcpSocketBudget {
    public static final TcpSocketBudget PROCESS = new TcpSocketBudget();

    /// Without its buffers. On Linux 7.3, an orphan takes 2.5 KB, and an open socket about 1.5 KB more.
    private static final int SOCKET_OVERHEAD_BYTES = 4 << 10;

    /// They fit into the hundredth of the limit that the ceiling leaves free.
    private static final long ORPHAN_SOCKETS_MAX = MemoryCeiling.MEMORY_LIMIT_BYTES / 64 / SOCKET_OVERHEAD_BYTES;

    private static final long TOTAL_BUFFER_BYTES_MAX = MemoryCeiling.MEMORY_LIMIT_BYTES / 8;

    /// The orphans are counted once for this many sockets that are accepted or closed.
    private static final int CALLS_BETWEEN_ORPHAN_CHECKS = 32;

    /// Each change takes a system call for every open socket.
    private static final long RESET_MODE_DURATION_NS_MIN = TimeUnit.SECONDS.toNanos(1);

    private static final int NO_LINGER = -1;

    @GuardedBy("this")
    private final TcpSocketCounts socketCounts = new TcpSocketCounts();

    @GuardedBy("this")
    private final Set<Channel> openSockets = new HashSet<>();

    @GuardedBy("this")
    private int callsUntilOrphanCheck;

    @GuardedBy("this")
    private boolean resetsSocketsOnClose;

    @GuardedBy("this")
    private long resetOnCloseUntilNs;

    private TcpSocketBudget() {}

    /// Charges a new socket until it is closed.
    public void trackUntilClosed(Channel socket) {
        if (MemoryCeiling.MEMORY_LIMIT_BYTES > 0) {
            add(socket);
            socket.closeFuture().addListener(_ -> remove(socket));
        }
    }

    /// Closes a new socket that has no event loop yet.
    public void closeRefusedSocket(Channel socket) {
        if (MemoryCeiling.MEMORY_LIMIT_BYTES > 0 && updateResetOnClose()) {
            enableResetOnClose(socket);
        }
        socket.unsafe().closeForcibly();
    }

    /// Makes the kernel drop the socket and its unsent bytes when it is closed.
    static void enableResetOnClose(Channel socket) {
        setLinger(socket, 0);
    }

    private synchronized void add(Channel socket) {
        openSockets.add(socket);
        MemoryCeiling.addKernelBytes(SOCKET_OVERHEAD_BYTES);
        if (updateResetOnClose()) {
            enableResetOnClose(socket);
        }
    }

    private synchronized void remove(Channel socket) {
        openSockets.remove(socket);
        MemoryCeiling.addKernelBytes(-SOCKET_OVERHEAD_BYTES);
        updateResetOnClose();
    }

    /// Marks or unmarks the open sockets if necessary, and returns whether they close with a reset.
    private synchronized boolean updateResetOnClose() {
        long nowNs = MonotonicClock.SYSTEM.nowNs();
        if (resetsSocketsOnClose && nowNs - resetOnCloseUntilNs < 0) {
            return true;
        }
        boolean mustReset = MemoryCeiling.isFilledBySockets()
                || MemoryCeiling.socketBufferBytes() > TOTAL_BUFFER_BYTES_MAX
                || hasTooManyOrphanSockets();
        resetOnCloseUntilNs = nowNs + RESET_MODE_DURATION_NS_MIN;
        if (mustReset != resetsSocketsOnClose) {
            resetsSocketsOnClose = mustReset;
            openSockets.forEach(
                    socket -> setLinger(socket, mustReset || SocketEviction.isEvicted(socket) ? 0 : NO_LINGER));
        }
        return mustReset;
    }

    /// Linux does not count orphans by process. Both counters are upper bounds for ours.
    @GuardedBy("this")
    private boolean hasTooManyOrphanSockets() {
        if (!resetsSocketsOnClose && --callsUntilOrphanCheck >= 0) {
            return false;
        }
        callsUntilOrphanCheck = CALLS_BETWEEN_ORPHAN_CHECKS;
        return Math.min(socketCounts.orphanCount(), socketCounts.inUseCount() - openSockets.size())
                > ORPHAN_SOCKETS_MAX;
    }

    private static void setLinger(Channel socket, int seconds) {
        try {
            if (socket.isOpen()) {
                socket.config().setOption(ChannelOption.SO_LINGER, seconds);
            }
        } catch (ChannelException closed) {
            // Another thread has closed it meanwhile.
        }
    }
}
