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
    private static final int DRAIN_CHECKS_PER_ADMISSION_MAX = 8;

    /// Connections, also closed ones, may have this fraction of the descriptors as their second ones.
    private static final int DESCRIPTOR_LIMIT_PER_CONNECTION = 3;

    /// The buffers may take this fraction of a memory limit.
    private static final int PROCESS_MEMORY_TO_BUDGET_RATIO = 16;

    /// Closed connections outlast their server, which a sentinel replaces when it leaves a cluster.
    static final UnixSocketBudget PROCESS_WIDE = new UnixSocketBudget(
            MemoryCeiling.MEMORY_LIMIT_BYTES / PROCESS_MEMORY_TO_BUDGET_RATIO,
            AcceptedSockets.descriptorLimit(FileDescriptors.OPEN_FILES_MAX));

    private final long kernelBufferBytesMax;
    private final long descriptorLimit;

    @GuardedBy("this")
    private long usedKernelBufferBytes;

    /// The second descriptors of closed connections whose clients have unread replies.
    @GuardedBy("this")
    private final Queue<Socket> closedWithUnreadReplies = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean isDrainCheckScheduled;

    /// @param descriptorLimit see [AcceptedSockets#descriptorLimit(long)]
    UnixSocketBudget(long kernelBufferBytesMax, long descriptorLimit) {
        long connectionsMax = Math.min(
                kernelBufferBytesMax / BYTES_PER_CONNECTION, descriptorLimit / DESCRIPTOR_LIMIT_PER_CONNECTION);
        this.kernelBufferBytesMax = connectionsMax * BYTES_PER_CONNECTION;
        this.descriptorLimit = descriptorLimit;
    }

    /// Charges a new connection until it has ended and its replies are gone.
    ///
    /// @return false if there is no memory or no descriptor for it
    synchronized boolean tryAdmit(UnixChannel channel) {
        releaseDrainedSockets(DRAIN_CHECKS_PER_ADMISSION_MAX);
        if (usedKernelBufferBytes + BYTES_PER_CONNECTION > kernelBufferBytesMax) {
            return false;
        }
        channel.config().setOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES);
        var duplicateSocket = SocketDuplicate.of(channel);
        if (duplicateSocket == null) {
            return false;
        }
        addUsedBytes(BYTES_PER_CONNECTION);
        if (duplicateSocket.intValue() >= descriptorLimit) {
            closeAndReleaseBudget(duplicateSocket);
            return false;
        }
        channel.closeFuture().addListener(_ -> onClosed(duplicateSocket));
        return true;
    }

    private synchronized void onClosed(Socket duplicateSocket) {
        try {
            duplicateSocket.shutdown(); // the client would not notice the end otherwise
        } catch (IOException alreadyClosed) {
            // The client has left.
        }
        releaseIfDrained(duplicateSocket);
    }

    /// The closed connections may have the descriptors that a new one would need.
    private synchronized void checkClosedSockets() {
        isDrainCheckScheduled = false;
        releaseDrainedSockets(closedWithUnreadReplies.size());
    }

    @GuardedBy("this")
    private void releaseDrainedSockets(int socketsToCheckMax) {
        for (int left = Math.min(socketsToCheckMax, closedWithUnreadReplies.size()); left > 0; left--) {
            releaseIfDrained(closedWithUnreadReplies.remove());
        }
    }

    @GuardedBy("this")
    private void releaseIfDrained(Socket duplicateSocket) {
        if (SocketBuffers.bytesUnreadByPeer(duplicateSocket) > 0) {
            closedWithUnreadReplies.add(duplicateSocket);
            if (!isDrainCheckScheduled) {
                isDrainCheckScheduled = true;
                CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Thread::startVirtualThread)
                        .execute(this::checkClosedSockets);
            }
        } else {
            closeAndReleaseBudget(duplicateSocket);
        }
    }

    @GuardedBy("this")
    private void closeAndReleaseBudget(Socket duplicateSocket) {
        addUsedBytes(-BYTES_PER_CONNECTION);
        SocketDuplicate.close(duplicateSocket);
    }

    @GuardedBy("this")
    private void addUsedBytes(long bytes) {
        usedKernelBufferBytes += bytes;
        MemoryCeiling.addKernelBytes(bytes);
    }
}
