package io.redpoll.proto.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.redpoll.proto.process.MemoryCeiling;
import io.redpoll.proto.process.TcpSocketCounts;

/// Accounts for the kernel's objects of accepted TCP sockets, which count towards a container's memory limit. Does
/// nothing without such a limit. Safe for any thread.
///
/// An open socket is charged to the [MemoryCeiling]. A closed one stays in the kernel as an orphan until the other side
/// has acknowledged everything, which a client can delay for minutes. So sockets close with a reset while there are too
/// many orphans.
public final class TcpSocketBudget {
    public static final TcpSocketBudget PROCESS = new TcpSocketBudget();

    /// Measured on Linux 7.3. An orphan takes 2.5 KB of that.
    private static final int SOCKET_BYTES = 4 << 10;

    /// They fit into the hundredth of the limit that the ceiling leaves free.
    private static final long ORPHANS_MAX = MemoryCeiling.LIMIT_BYTES / 64 / SOCKET_BYTES;

    /// The kernel is asked once for this many sockets that are accepted or closed.
    private static final int CHECK_INTERVAL = 32;

    @GuardedBy("this")
    private final TcpSocketCounts counts = new TcpSocketCounts();

    @GuardedBy("this")
    private int openCount;

    @GuardedBy("this")
    private int callsUntilCheck;

    @GuardedBy("this")
    private boolean hasTooManyOrphans;

    private TcpSocketBudget() {}

    /// Charges a new socket until it is closed. Also calls [#limitOrphans(Channel)], because Netty closes some sockets
    /// by itself.
    public void admit(Channel socket) {
        if (MemoryCeiling.LIMIT_BYTES > 0) {
            add(1);
            socket.closeFuture().addListener(_ -> add(-1));
            limitOrphans(socket);
        }
    }

    /// Makes the socket close with a reset if there are too many orphans now.
    public void limitOrphans(Channel socket) {
        if (MemoryCeiling.LIMIT_BYTES > 0 && hasTooManyOrphans()) {
            resetOnClose(socket);
        }
    }

    /// Closes a socket, with a reset if the process has no room for another orphan or for its unsent bytes.
    public void close(Channel socket) {
        if (MemoryCeiling.isFilledBySockets()) {
            resetOnClose(socket);
        } else {
            limitOrphans(socket);
        }
        socket.close();
    }

    /// Makes the kernel drop the socket and its unsent bytes when it is closed.
    public static void resetOnClose(Channel socket) {
        try {
            if (socket.isOpen()) {
                socket.config().setOption(ChannelOption.SO_LINGER, 0);
            }
        } catch (ChannelException closed) {
            // Another thread has closed it meanwhile.
        }
    }

    private synchronized void add(int sockets) {
        openCount += sockets;
        MemoryCeiling.addKernelBytes((long) sockets * SOCKET_BYTES);
    }

    /// Linux does not count orphans by process. Both counters are upper bounds for ours.
    private synchronized boolean hasTooManyOrphans() {
        if (--callsUntilCheck < 0) {
            callsUntilCheck = CHECK_INTERVAL;
            hasTooManyOrphans = Math.min(counts.orphans(), counts.inUse() - openCount) > ORPHANS_MAX;
        }
        return hasTooManyOrphans;
    }
}
