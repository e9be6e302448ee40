package io.redpoll.node.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.ChannelOption;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import io.redpoll.platform.net.FileDescriptors;
import io.redpoll.platform.net.SocketBuffers;
import io.redpoll.platform.net.SocketDuplicate;
import io.redpoll.platform.process.MemoryCeiling;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Limits the replies that the kernel keeps for clients of the Unix socket. Safe for any thread.
///
/// They count towards the memory limit of this process until the client reads them or closes its end, and nothing can
/// take them back. So each connection is charged its whole send buffer in advance. A second descriptor shows whether
/// replies remain after the channel is closed.
final class UnixSocketBudget {
    /// Linux splits writes into packets of at most this size. From about 3,700 bytes on, a packet has pages of its own,
    /// and a client could keep these by splicing one byte into a pipe. No counter of the socket would show that.
    private static final int SEND_BUFFER_BYTES = 3 << 10;

    /// Linux doubles SO_SNDBUF, and the last write may exceed that by half. The rest is for the socket itself.
    static final int BYTES_PER_CONNECTION = 4 * SEND_BUFFER_BYTES;

    /// How many closed connections are checked for each new one.
    private static final int CHECKS_PER_ADMISSION_MAX = 8;

    /// Connections, also closed ones, may have this fraction of the descriptors as their second ones.
    private static final int DESCRIPTOR_SHARE_DIVISOR = 3;

    /// The buffers may take this fraction of a memory limit.
    private static final int MEMORY_SHARE_DIVISOR = 16;

    /// Closed connections outlast their server, which a sentinel replaces when it leaves a cluster.
    static final UnixSocketBudget PROCESS_WIDE = new UnixSocketBudget(
            MemoryCeiling.MEMORY_LIMIT_BYTES / MEMORY_SHARE_DIVISOR,
            AcceptedSockets.descriptorLimit(FileDescriptors.OPEN_FILES_MAX));

    private final long bytesMax;
    private final long descriptorLimit;

    @GuardedBy("this")
    private long usedBytes;

    /// The second descriptors of closed connections whose clients have unread replies.
    @GuardedBy("this")
    private final Queue<Socket> closedWithUnreadReplies = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean isCheckScheduled;

    /// @param descriptorLimit see [AcceptedSockets#descriptorLimit(long)]
    UnixSocketBudget(long bytesMax, long descriptorLimit) {
        long connectionsMax = Math.min(bytesMax / BYTES_PER_CONNECTION, descriptorLimit / DESCRIPTOR_SHARE_DIVISOR);
        this.bytesMax = connectionsMax * BYTES_PER_CONNECTION;
        this.descriptorLimit = descriptorLimit;
    }

    /// Charges a new connection until it has ended and its replies are gone.
    ///
    /// @return false if there is no memory or no descriptor for it
    synchronized boolean tryAdmit(UnixChannel channel) {
        releaseDrainedSockets(CHECKS_PER_ADMISSION_MAX);
        if (usedBytes + BYTES_PER_CONNECTION > bytesMax) {
            return false;
        }
        channel.config().setOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES);
        var duplicate = SocketDuplicate.of(channel);
        if (duplicate == null) {
            return false;
        }
        addUsedBytes(BYTES_PER_CONNECTION);
        if (duplicate.intValue() >= descriptorLimit) {
            release(duplicate);
            return false;
        }
        channel.closeFuture().addListener(_ -> onClosed(duplicate));
        return true;
    }

    private synchronized void onClosed(Socket duplicate) {
        try {
            duplicate.shutdown(); // the client would not notice the end otherwise
        } catch (IOException alreadyClosed) {
            // The client has left.
        }
        releaseIfDrained(duplicate);
    }

    /// The closed connections may have the descriptors that a new one would need.
    private synchronized void checkClosedSockets() {
        isCheckScheduled = false;
        releaseDrainedSockets(closedWithUnreadReplies.size());
    }

    @GuardedBy("this")
    private void releaseDrainedSockets(int countMax) {
        for (int left = Math.min(countMax, closedWithUnreadReplies.size()); left > 0; left--) {
            releaseIfDrained(closedWithUnreadReplies.remove());
        }
    }

    @GuardedBy("this")
    private void releaseIfDrained(Socket duplicate) {
        if (SocketBuffers.bytesUnreadByPeer(duplicate) > 0) {
            closedWithUnreadReplies.add(duplicate);
            if (!isCheckScheduled) {
                isCheckScheduled = true;
                CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Thread::startVirtualThread)
                        .execute(this::checkClosedSockets);
            }
        } else {
            release(duplicate);
        }
    }

    @GuardedBy("this")
    private void release(Socket duplicate) {
        addUsedBytes(-BYTES_PER_CONNECTION);
        SocketDuplicate.close(duplicate);
    }

    @GuardedBy("this")
    private void addUsedBytes(long bytes) {
        usedBytes += bytes;
        MemoryCeiling.addKernelBytes(bytes);
    }
}
