package io.redpoll.proto.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MemoryCeiling;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Bounds the memory of all connections of a [PeerServer], or of all [PeerChannels]. Safe for use by any thread.
///
/// A hostile peer cannot be told from a sentinel, so refusing new connections would let it keep sentinels out. Instead,
/// room is made by closing a connection: one of a user that is not trusted, or else the one that holds most. If all
/// hold little, the one of median age is closed. So the older half survives a flood, and a new one is not the next to
/// go.
final class PeerMemory {
    /// The heap of a connection without calls.
    static final int HEAP_BYTES_PER_CONNECTION = 10 << 10;

    /// The heap of a call with a small message.
    static final int HEAP_BYTES_PER_CALL = 4 << 10;

    /// The heap of the peer's table for header compression, if it is full.
    static final int HPACK_TABLE_BYTES_MAX = 14 << 10;

    private static final int USUAL_CONNECTION_BYTES_MAX =
            HEAP_BYTES_PER_CONNECTION + HPACK_TABLE_BYTES_MAX + 8 * HEAP_BYTES_PER_CALL;

    /// Netty's queues and tables never shrink. So one in this many bytes of a connection's peak stays charged.
    private static final int PEAK_BYTES_PER_RETAINED_BYTE = 16;

    /// The native memory that needs no room under the ceiling.
    private static final int ALWAYS_ALLOWED_NATIVE_BYTES = 4 << 20;

    private final HeapAccount connectionsAccount;
    private final HeapAccount messagesAccount;

    /// The closed connections that running calls keep in the heap.
    private final HeapAccount closedConnectionsAccount = HeapBudget.PEERS.openAccount();

    private final AtomicLong totalNativeBytes = new AtomicLong();

    /// The native memory of evicted connections that their event loops have not closed yet.
    private final AtomicLong closingConnectionsNativeBytes = new AtomicLong();

    /// Oldest first.
    @GuardedBy("this")
    private final List<Usage> connectionUsages = new ArrayList<>();

    /// @param bytesMax the limit for the heap; that for native memory is twice as high
    PeerMemory(long bytesMax) {
        connectionsAccount = HeapBudget.PEERS.openAccount(bytesMax / 5 * 4);
        messagesAccount = HeapBudget.PEERS.openAccount(bytesMax);
    }

    long bytesMax() {
        return messagesAccount.bytesMax();
    }

    /// The heap of closed connections whose calls still run. Closing further connections does not free it.
    long closedConnectionBytes() {
        return closedConnectionsAccount.usedBytes();
    }

    /// @param disconnect closes the connection to make room; called on any thread
    synchronized Usage registerConnection(boolean isTrusted, Runnable disconnect) {
        var usage = new Usage(isTrusted, disconnect);
        connectionUsages.add(usage);
        return usage;
    }

    private void evictConnectionsIfFull() {
        while (isHeapFull() || isNativeMemoryFull()) {
            var victim = takeConnectionToEvict();
            if (victim == null) {
                return;
            }
            victim.disconnectTask.run();
        }
    }

    private boolean isHeapFull() {
        return connectionsAccount.usedBytes() > connectionsAccount.bytesMax();
    }

    private boolean isNativeMemoryFull() {
        long bytes = totalNativeBytes.get();
        return bytes > ALWAYS_ALLOWED_NATIVE_BYTES && (bytes > 2 * bytesMax() || !MemoryCeiling.PROCESS.hasRoom(0));
    }

    private synchronized @Nullable Usage takeConnectionToEvict() {
        Usage victim = null;
        if (isNativeMemoryFull()) {
            victim = findLargestUsage(Usage::nativeBytes);
        } else if (isHeapFull()) {
            victim = findLargestUsage(usage -> usage.isTrusted ? usage.heapBytes() : Long.MAX_VALUE);
            if (victim != null && victim.isTrusted && victim.heapBytes() <= USUAL_CONNECTION_BYTES_MAX) {
                victim = connectionUsages.get(connectionUsages.size() / 2);
            }
        }
        if (victim != null) {
            victim.beginClosing();
        }
        return victim;
    }

    private synchronized @Nullable Usage findLargestUsage(ToLongFunction<Usage> bytesOfUsage) {
        return connectionUsages.stream()
                .max(Comparator.comparingLong(bytesOfUsage))
                .orElse(null);
    }

    private synchronized void remove(Usage usage) {
        connectionUsages.remove(usage);
    }

    /// The memory of one connection.
    final class Usage {
        private final boolean isTrusted;
        private final Runnable disconnectTask;
        private final AtomicLong chargedMessageBytes = new AtomicLong();
        private volatile boolean isClosed;

        @GuardedBy("this")
        private long ownHeapBytes;

        @GuardedBy("this")
        private long ownNativeBytes;

        /// The part of [#ownHeapBytes] that stays charged for the peak.
        @GuardedBy("this")
        private long bytesRetainedAfterPeak;

        @GuardedBy("this")
        private int runningCallCount;

        @GuardedBy("this")
        private long heapBytesHeldAfterClose;

        /// This connection's part of [#closingConnectionsNativeBytes].
        @GuardedBy("this")
        private long ownClosingNativeBytes;

        /// The largest copy of frames that gRPC has made. Charged for each running call.
        @GuardedBy("this")
        private long largestFrameCopyBytes;

        private Usage(boolean isTrusted, Runnable disconnectTask) {
            this.isTrusted = isTrusted;
            this.disconnectTask = disconnectTask;
        }

        /// Charges memory that ends with the connection, or releases it if negative. May close any connection.
        void chargeAndEvictIfFull(long moreHeapBytes, long moreNativeBytes) {
            addCharges(moreHeapBytes, moreNativeBytes);
            if (moreHeapBytes > 0 || moreNativeBytes > 0) {
                evictConnectionsIfFull();
            }
        }

        private synchronized void addCharges(long moreHeapBytes, long moreNativeBytes) {
            if (!isClosed) {
                long excessBytes = ownHeapBytes + moreHeapBytes - bytesRetainedAfterPeak - USUAL_CONNECTION_BYTES_MAX;
                long moreRetainedBytes =
                        Math.max(0, excessBytes / PEAK_BYTES_PER_RETAINED_BYTE - bytesRetainedAfterPeak);
                bytesRetainedAfterPeak += moreRetainedBytes;
                ownHeapBytes += moreHeapBytes + moreRetainedBytes;
                ownNativeBytes += moreNativeBytes;
                connectionsAccount.forceCharge(moreHeapBytes + moreRetainedBytes);
                totalNativeBytes.addAndGet(moreNativeBytes);
            }
        }

        private synchronized long heapBytes() {
            return ownHeapBytes + runningCallCount * largestFrameCopyBytes;
        }

        private synchronized long nativeBytes() {
            return ownNativeBytes;
        }

        /// Charges a parsed message. It stays charged until it is released, because a service may outlive the
        /// connection.
        boolean tryChargeMessage(long bytes) {
            boolean fits = messagesAccount.tryCharge(bytes);
            chargedMessageBytes.addAndGet(fits ? bytes : 0);
            return fits;
        }

        void releaseMessage(long bytes) {
            messagesAccount.release(bytes);
            chargedMessageBytes.addAndGet(-bytes);
        }

        /// If messages take much memory, closes the connection that holds most of it, so that a retry finds room.
        void evictLargestMessageHolder() {
            var victim = findLargestUsage(usage -> usage.chargedMessageBytes.get());
            if (victim != null
                    && victim.chargedMessageBytes.get() > 0
                    && messagesAccount.usedBytes() > bytesMax() / 8) {
                victim.evict();
            }
        }

        /// Notes that gRPC has merged frames into a copy. A request that ends inside such a copy keeps all of it, also
        /// after its call is cancelled and the frames are released. May close any connection.
        void recordFrameCopy(long bytes) {
            synchronized (this) {
                if (bytes <= largestFrameCopyBytes) {
                    return;
                }
                chargeFrameCopies(runningCallCount * (bytes - largestFrameCopyBytes));
                largestFrameCopyBytes = bytes;
            }
            evictConnectionsIfFull();
        }

        private synchronized void chargeFrameCopies(long bytes) {
            (isClosed ? closedConnectionsAccount : connectionsAccount).forceCharge(bytes);
        }

        /// Keeps the connection charged until [#endCall()], even if it is closed meanwhile. May close any connection.
        void beginCall() {
            synchronized (this) {
                if (runningCallCount++ == 0) {
                    closedConnectionsAccount.forceCharge(heapBytesHeldAfterClose);
                }
                chargeFrameCopies(largestFrameCopyBytes);
            }
            evictConnectionsIfFull();
        }

        synchronized void endCall() {
            chargeFrameCopies(-largestFrameCopyBytes);
            if (--runningCallCount == 0) {
                closedConnectionsAccount.release(heapBytesHeldAfterClose);
            }
        }

        /// Whether new replies must wait, because the room that was made for them is not free yet.
        boolean mustAwaitClosingConnections() {
            return !isClosed && closingConnectionsNativeBytes.get() > ALWAYS_ALLOWED_NATIVE_BYTES;
        }

        /// Whether so much is not free yet that even a reply that is ready must be dropped.
        boolean mustDropReplies() {
            return closingConnectionsNativeBytes.get() > ALWAYS_ALLOWED_NATIVE_BYTES + bytesMax();
        }

        void evict() {
            beginClosing();
            disconnectTask.run();
        }

        boolean isClosed() {
            return isClosed;
        }

        /// Called when the socket is closed.
        void close() {
            beginClosing();
            synchronized (this) {
                closingConnectionsNativeBytes.addAndGet(-ownClosingNativeBytes);
                ownClosingNativeBytes = 0;
            }
        }

        private void beginClosing() {
            synchronized (this) {
                if (!isClosed) {
                    ownClosingNativeBytes = ownNativeBytes;
                    closingConnectionsNativeBytes.addAndGet(ownClosingNativeBytes);
                    heapBytesHeldAfterClose = Math.min(
                            ownHeapBytes, HEAP_BYTES_PER_CONNECTION + HPACK_TABLE_BYTES_MAX + bytesRetainedAfterPeak);
                    closedConnectionsAccount.forceCharge(runningCallCount > 0 ? heapBytesHeldAfterClose : 0);
                    connectionsAccount.release(runningCallCount * largestFrameCopyBytes);
                    closedConnectionsAccount.forceCharge(runningCallCount * largestFrameCopyBytes);
                }
                addCharges(-ownHeapBytes, -ownNativeBytes);
                isClosed = true;
            }
            remove(this);
        }
    }
}
