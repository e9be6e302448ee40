package io.redpoll.node.server;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.netty.channel.ChannelOption;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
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
/// replies remain after the channel is closed. It does not show those that a client has spliced into a pipe.
final class UnixSocketBudget {
    /// The charge for connections in the first half of the budget. The others get small buffers, which are slower.
    static final int LARGE_BYTES = 256 << 10;

    static final int SMALL_BYTES = 12 << 10;

    /// Linux doubles SO_SNDBUF, and the last write may exceed that by half. The rest is for the socket itself.
    private static final int CHARGE_PER_BUFFER_BYTE = 4;

    /// How many closed connections are checked for each new one.
    private static final int CHECKS_MAX = 8;

    private static final Linker LINKER = Linker.nativeLinker();
    private static final MethodHandle DUP =
            LINKER.downcallHandle(LINKER.defaultLookup().findOrThrow("dup"), FunctionDescriptor.of(JAVA_INT, JAVA_INT));

    private record Charge(Socket duplicate, int bytes) {}

    private final long bytesMax;

    @GuardedBy("this")
    private long usedBytes;

    /// Closed connections whose clients have unread replies.
    @GuardedBy("this")
    private final Queue<Charge> closed = new ArrayDeque<>();

    UnixSocketBudget(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /// Charges a new connection until it has ended and its replies are gone.
    ///
    /// @return false if there is no memory or no descriptor for it
    synchronized boolean tryAdmit(UnixChannel channel) {
        for (int left = Math.min(CHECKS_MAX, closed.size()); left > 0; left--) {
            releaseOrKeep(closed.remove());
        }
        int bytes = usedBytes + LARGE_BYTES <= bytesMax / 2 ? LARGE_BYTES : SMALL_BYTES;
        if (usedBytes + bytes > bytesMax) {
            return false;
        }
        channel.config().setOption(ChannelOption.SO_SNDBUF, bytes / CHARGE_PER_BUFFER_BYTE);
        int descriptor = duplicate(channel.fd().intValue());
        if (descriptor < 0) {
            return false;
        }
        add(bytes);
        var charge = new Charge(new Socket(descriptor), bytes);
        channel.closeFuture().addListener(_ -> end(charge));
        return true;
    }

    private static int duplicate(int descriptor) {
        try {
            return (int) DUP.invokeExact(descriptor);
        } catch (Throwable failed) {
            throw new IllegalStateException("dup cannot be called", failed);
        }
    }

    private synchronized void end(Charge charge) {
        try {
            charge.duplicate().shutdown(); // the client would not notice the end otherwise
        } catch (IOException alreadyClosed) {
            // The client has left.
        }
        releaseOrKeep(charge);
    }

    @GuardedBy("this")
    private void releaseOrKeep(Charge charge) {
        if (SocketBuffers.unreadByPeer(charge.duplicate()) > 0) {
            closed.add(charge);
            return;
        }
        add(-charge.bytes());
        try {
            charge.duplicate().close();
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
