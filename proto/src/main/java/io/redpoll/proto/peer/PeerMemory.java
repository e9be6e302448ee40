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
    static final int CONNECTION_BYTES = 10 << 10;

    /// The heap of a call with a small message.
    static final int CALL_BYTES = 4 << 10;

    /// The heap of the peer's table for header compression, if it is full.
    static final int HEADER_TABLE_BYTES = 14 << 10;

    private static final int ORDINARY_BYTES_MAX = CONNECTION_BYTES + HEADER_TABLE_BYTES + 8 * CALL_BYTES;

    /// Netty's queues and tables never shrink. So one in this many bytes of a connection's peak stays charged.
    private static final int PEAK_DIVISOR = 16;

    /// The native memory that needs no room under the ceiling.
    private static final int NATIVE_BYTES_MIN = 4 << 20;

    private final HeapAccount heap;
    private final HeapAccount messages;

    /// The closed connections that running calls keep in the heap.
    private final HeapAccount closedConnections = HeapBudget.PEERS.openAccount();

    private final AtomicLong nativeBytes = new AtomicLong();

    /// The native memory of evicted connections that their event loops have not closed yet.
    private final AtomicLong closingBytes = new AtomicLong();

    /// Oldest first.
    @GuardedBy("this")
    private final List<Usage> usages = new ArrayList<>();

    /// @param bytesMax the limit for the heap; that for native memory is twice as high
    PeerMemory(long bytesMax) {
        heap = HeapBudget.PEERS.openAccount(bytesMax / 5 * 4);
        messages = HeapBudget.PEERS.openAccount(bytesMax);
    }

    long bytesMax() {
        return messages.bytesMax();
    }

    /// The heap of closed connections whose calls still run. Closing further connections does not free it.
    long closedBytes() {
        return closedConnections.usedBytes();
    }

    /// @param disconnect closes the connection to make room; called on any thread
    synchronized Usage open(boolean isTrusted, Runnable disconnect) {
        var usage = new Usage(isTrusted, disconnect);
        usages.add(usage);
        return usage;
    }

    private void makeRoom() {
        while (isHeapFull() || isNativeFull()) {
            var victim = takeVictim();
            if (victim == null) {
                return;
            }
            victim.disconnect.run();
        }
    }

    private boolean isHeapFull() {
        return heap.usedBytes() > heap.bytesMax();
    }

    private boolean isNativeFull() {
        long bytes = nativeBytes.get();
        return bytes > NATIVE_BYTES_MIN && (bytes > 2 * bytesMax() || !MemoryCeiling.PROCESS.hasRoom(0));
    }

    private synchronized @Nullable Usage takeVictim() {
        Usage victim = null;
        if (isNativeFull()) {
            victim = largest(Usage::nativeBytes);
        } else if (isHeapFull()) {
            victim = largest(usage -> usage.isTrusted ? usage.heapBytes() : Long.MAX_VALUE);
            if (victim != null && victim.isTrusted && victim.heapBytes() <= ORDINARY_BYTES_MAX) {
                victim = usages.get(usages.size() / 2);
            }
        }
        if (victim != null) {
            victim.beginClosing();
        }
        return victim;
    }

    private synchronized @Nullable Usage largest(ToLongFunction<Usage> bytes) {
        return usages.stream().max(Comparator.comparingLong(bytes)).orElse(null);
    }

    private synchronized void remove(Usage usage) {
        usages.remove(usage);
    }

    /// The memory of one connection.
    final class Usage {
        private final boolean isTrusted;
        private final Runnable disconnect;
        private final AtomicLong messageBytes = new AtomicLong();
        private volatile boolean isClosed;

        @GuardedBy("this")
        private long ownHeapBytes;

        @GuardedBy("this")
        private long ownNativeBytes;

        /// The part of [#ownHeapBytes] that stays charged for the peak.
        @GuardedBy("this")
        private long keptHeapBytes;

        @GuardedBy("this")
        private int runningCalls;

        @GuardedBy("this")
        private long ownClosedBytes;

        /// This connection's part of [#closingBytes].
        @GuardedBy("this")
        private long ownClosingBytes;

        /// The largest copy of frames that gRPC has made. Charged for each running call.
        @GuardedBy("this")
        private long copyBytesMax;

        private Usage(boolean isTrusted, Runnable disconnect) {
            this.isTrusted = isTrusted;
            this.disconnect = disconnect;
        }

        /// Charges memory that ends with the connection, or releases it if negative. May close any connection.
        void charge(long moreHeapBytes, long moreNativeBytes) {
            add(moreHeapBytes, moreNativeBytes);
            if (moreHeapBytes > 0 || moreNativeBytes > 0) {
                makeRoom();
            }
        }

        private synchronized void add(long moreHeapBytes, long moreNativeBytes) {
            if (!isClosed) {
                long excessBytes = ownHeapBytes + moreHeapBytes - keptHeapBytes - ORDINARY_BYTES_MAX;
                long moreKeptBytes = Math.max(0, excessBytes / PEAK_DIVISOR - keptHeapBytes);
                keptHeapBytes += moreKeptBytes;
                ownHeapBytes += moreHeapBytes + moreKeptBytes;
                ownNativeBytes += moreNativeBytes;
                heap.charge(moreHeapBytes + moreKeptBytes);
                nativeBytes.addAndGet(moreNativeBytes);
            }
        }

        private synchronized long heapBytes() {
            return ownHeapBytes + runningCalls * copyBytesMax;
        }

        private synchronized long nativeBytes() {
            return ownNativeBytes;
        }

        /// Charges a parsed message. It stays charged until it is released, because a service may outlive the
        /// connection.
        boolean tryChargeMessage(long bytes) {
            boolean fits = messages.tryCharge(bytes);
            messageBytes.addAndGet(fits ? bytes : 0);
            return fits;
        }

        void releaseMessage(long bytes) {
            messages.release(bytes);
            messageBytes.addAndGet(-bytes);
        }

        /// If messages take much memory, closes the connection that holds most of it, so that a retry finds room.
        void makeRoomForMessages() {
            var victim = largest(usage -> usage.messageBytes.get());
            if (victim != null && victim.messageBytes.get() > 0 && messages.usedBytes() > bytesMax() / 8) {
                victim.evict();
            }
        }

        /// Notes that gRPC has merged frames into a copy. A request that ends inside such a copy keeps all of it, also
        /// after its call is cancelled and the frames are released. May close any connection.
        void noteCopy(long bytes) {
            synchronized (this) {
                if (bytes <= copyBytesMax) {
                    return;
                }
                chargeCopies(runningCalls * (bytes - copyBytesMax));
                copyBytesMax = bytes;
            }
            makeRoom();
        }

        private synchronized void chargeCopies(long bytes) {
            (isClosed ? closedConnections : heap).charge(bytes);
        }

        /// Keeps the connection charged until [#endCall()], even if it is closed meanwhile. May close any connection.
        void beginCall() {
            synchronized (this) {
                if (runningCalls++ == 0) {
                    closedConnections.charge(ownClosedBytes);
                }
                chargeCopies(copyBytesMax);
            }
            makeRoom();
        }

        synchronized void endCall() {
            chargeCopies(-copyBytesMax);
            if (--runningCalls == 0) {
                closedConnections.release(ownClosedBytes);
            }
        }

        /// Whether new replies must wait, because the room that was made for them is not free yet.
        boolean mustWaitForRoom() {
            return !isClosed && closingBytes.get() > NATIVE_BYTES_MIN;
        }

        /// Whether so much is not free yet that even a reply that is ready must be dropped.
        boolean refusesReplies() {
            return closingBytes.get() > NATIVE_BYTES_MIN + bytesMax();
        }

        void evict() {
            beginClosing();
            disconnect.run();
        }

        boolean isClosed() {
            return isClosed;
        }

        /// Called when the socket is closed.
        void close() {
            beginClosing();
            synchronized (this) {
                closingBytes.addAndGet(-ownClosingBytes);
                ownClosingBytes = 0;
            }
        }

        private void beginClosing() {
            synchronized (this) {
                if (!isClosed) {
                    ownClosingBytes = ownNativeBytes;
                    closingBytes.addAndGet(ownClosingBytes);
                    ownClosedBytes = Math.min(ownHeapBytes, CONNECTION_BYTES + HEADER_TABLE_BYTES + keptHeapBytes);
                    closedConnections.charge(runningCalls > 0 ? ownClosedBytes : 0);
                    heap.release(runningCalls * copyBytesMax);
                    closedConnections.charge(runningCalls * copyBytesMax);
                }
                add(-ownHeapBytes, -ownNativeBytes);
                isClosed = true;
            }
            remove(this);
        }
    }
}
