package io.redpoll.node.server;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.ChannelOption;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import io.redpoll.proto.net.SocketBuffers;
import io.redpoll.proto.process.MemoryCeiling;
import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.util.ArrayDeque;
import java.util.Queue;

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
    static final int CONNECTION_BYTES = 4 * SEND_BUFFER_BYTES;

    /// How many closed connections are checked for each new one.
    private static final int CHECKS_MAX = 8;

    private static final Linker LINKER = Linker.nativeLinker();
    private static final MethodHandle DUP =
            LINKER.downcallHandle(LINKER.defaultLookup().findOrThrow("dup"), FunctionDescriptor.of(JAVA_INT, JAVA_INT));

    /// Connections, also closed ones, may have this fraction of the descriptors as their second ones.
    private static final int DESCRIPTOR_SHARE = 3;

    private final long bytesMax;
    private final long descriptorLimit;

    @GuardedBy("this")
    private long usedBytes;

    /// The second descriptors of closed connections whose clients have unread replies.
    @GuardedBy("this")
    private final Queue<Socket> closed = new ArrayDeque<>();

    /// @param descriptorLimit see [AcceptedSockets#descriptorLimit()]
    UnixSocketBudget(long bytesMax, long descriptorLimit) {
        long connectionsMax = Math.min(bytesMax / CONNECTION_BYTES, descriptorLimit / DESCRIPTOR_SHARE);
        this.bytesMax = connectionsMax * CONNECTION_BYTES;
        this.descriptorLimit = descriptorLimit;
    }

    /// Charges a new connection until it has ended and its replies are gone.
    ///
    /// @return false if there is no memory or no descriptor for it
    synchronized boolean tryAdmit(UnixChannel channel) {
        for (int left = Math.min(CHECKS_MAX, closed.size()); left > 0; left--) {
            releaseOrKeep(closed.remove());
        }
        if (usedBytes + CONNECTION_BYTES > bytesMax) {
            return false;
        }
        channel.config().setOption(ChannelOption.SO_SNDBUF, SEND_BUFFER_BYTES);
        int descriptor = duplicate(channel.fd().intValue());
        if (descriptor < 0) {
            return false;
        }
        add(CONNECTION_BYTES);
        var duplicate = new Socket(descriptor);
        if (descriptor >= descriptorLimit) {
            release(duplicate);
            return false;
        }
        channel.closeFuture().addListener(_ -> end(duplicate));
        return true;
    }

    private static int duplicate(int descriptor) {
        try {
            return (int) DUP.invokeExact(descriptor);
        } catch (Throwable failed) {
            throw new IllegalStateException("dup cannot be called", failed);
        }
    }

    private synchronized void end(Socket duplicate) {
        try {
            duplicate.shutdown(); // the client would not notice the end otherwise
        } catch (IOException alreadyClosed) {
            // The client has left.
        }
        releaseOrKeep(duplicate);
    }

    @GuardedBy("this")
    private void releaseOrKeep(Socket duplicate) {
        if (SocketBuffers.unreadByPeer(duplicate) > 0) {
            closed.add(duplicate);
        } else {
            release(duplicate);
        }
    }

    @GuardedBy("this")
    private void release(Socket duplicate) {
        add(-CONNECTION_BYTES);
        try {
            duplicate.close();
        } catch (IOException failed) {
            // Linux frees the descriptor anyway.
        }
    }

    @GuardedBy("this")
    private void add(long bytes) {
        usedBytes += bytes;
        MemoryCeiling.addKernelBytes(bytes);
    }
}
