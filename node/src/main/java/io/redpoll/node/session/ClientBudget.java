package io.redpoll.node.session;

import com.sun.management.OperatingSystemMXBean;
import io.netty.util.internal.PlatformDependent;
import io.redpoll.node.config.ProcessMemoryLimit;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.SwappedBuffer;
import io.redpoll.platform.net.SocketEviction;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MeasuredHeap;
import io.redpoll.platform.process.MemoryCeiling;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToLongFunction;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Limits the memory that this process uses for all clients together. At the limit, a command of the client that uses
/// most is refused, or its connection is closed if another client needs the memory. Safe for any thread.
///
/// There are two kinds of memory. The heap is small, and the process ends when it is full, so each place that keeps
/// something there for a client (a subscription, a watched key, a key waited for) counts it with
/// [Session#chargeHeap(long)], and each [Mailbox] counts its messages. Buffers (requests, queues of MULTI, replies)
/// are counted by Netty in one sum. The share of each client is computed only if that sum is too large. Commands that
/// keep nothing and have short replies cost nothing.
public final class ClientBudget {
    private static final Logger LOG = Logger.getLogger(ClientBudget.class.getName());

    /// The approximate heap memory that an idle connection needs.
    public static final int BASE_HEAP_BYTES_PER_SESSION = 2048;

    /// The rest of the clients' share is for those that are being closed, and still hold their memory.
    private static final long CLIENT_HEAP_BYTES_MAX = HeapBudget.CLIENTS.bytesMax() / 5 * 4;

    /// How many connections fit into the heap, if a tenth is left for what they keep.
    public static final int CONNECTIONS_MAX = (int) (CLIENT_HEAP_BYTES_MAX / 10 * 9 / BASE_HEAP_BYTES_PER_SESSION);

    /// A busy connection keeps a few KB of heap without a charge. The heap's reserve has room for this many.
    private static final int HEAP_CHECK_CONNECTION_THRESHOLD = 1_000;

    /// The approximate heap memory of a buffer in a queue, however small the buffer is.
    private static final int HEAP_BYTES_PER_BUFFER = 256;

    /// How much the buffers of all clients may grow between two checks.
    private static final int GROWTH_BETWEEN_CHECKS_BYTES_MAX = 1 << 20;

    /// The kernel's objects for this many connections fit into the margin above the ceiling.
    private static final int CONNECTIONS_AT_LOW_MEMORY_MAX = 1_000;

    /// Such a reply is checked only if it stays in the buffers: see [#onBuffersGrown(Session, long)].
    private static final int SHORT_REPLY_BYTES_MAX = 16 << 10;

    /// So far above the ceiling, there is no time to wait until other event loops have closed their clients.
    static final int BYTES_OVER_MEMORY_CEILING_MAX = 4 << 20;

    /// The margin above the ceiling has room for the partly used pages of this many clients' buffers.
    private static final int BUFFER_HOLDERS_AT_LOW_MEMORY_MAX = 128;

    /// Memory that a replica may use without being counted, in addition to its output, which has its own
    /// limits. It is enough for one read, and that of all replicas fits into the margin of the ceiling.
    private static final int UNCOUNTED_REPLICA_BYTES_MAX = 96 << 10;

    /// More than replication puts into a connection. Further output is replies from before PSYNC.
    private static final int REPLICATION_OUTPUT_BYTES_MAX = 2 << 20;

    /// The memory of the machine or the container.
    private static final long MACHINE_MEMORY_BYTES =
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();

    private static final long BUFFER_LIMIT_BYTES_MIN = 256L << 20;
    private static final ProcessMemoryLimit PROCESS_MEMORY_LIMIT = ProcessMemoryLimit.ofProcess();

    /// The limits for the memory of all clients together; read at each use.
    public interface Limits {
        /// `maxmemory-clients`, which does not apply to clients with CLIENT NO-EVICT; 0 for no limit.
        default long maxmemoryClientsBytes() {
            return 0;
        }

        /// The limit for heap memory, in bytes.
        default long clientHeapBytesMax() {
            return CLIENT_HEAP_BYTES_MAX;
        }

        /// See [MeasuredHeap#pollExhaustion()].
        default boolean pollHeapExhaustion() {
            return MeasuredHeap.pollExhaustion();
        }

        /// The limit for buffer memory, in bytes.
        default long clientBufferBytesMax() {
            return bufferLimitForDataSize(0);
        }

        /// The limit for buffer memory: half of the machine's memory that is not used for data, and at most the
        /// [MemoryCeiling]. In a container with a memory limit, it is all memory that is set aside for buffers.
        ///
        /// @param dataBytes `maxmemory`; 0 if it is not limited
        static long bufferLimitForDataSize(long dataBytes) {
            if (PROCESS_MEMORY_LIMIT.limitBytes() > 0) {
                return PROCESS_MEMORY_LIMIT.bufferBudgetBytes();
            }
            long machineShareBytes = Math.max(BUFFER_LIMIT_BYTES_MIN, (MACHINE_MEMORY_BYTES - dataBytes) / 2);
            long ceilingBytes = MemoryCeiling.PROCESS.bytes();
            return ceilingBytes == 0 ? machineShareBytes : Math.min(machineShareBytes, ceilingBytes);
        }
    }

    private record Holder(Session session, long heldBytes) {}

    private static final Comparator<Holder> BY_HELD_BYTES = Comparator.comparingLong(Holder::heldBytes);

    private final Limits limits;

    /// The connected clients by id. The budget removes those that it closes.
    private final Map<Long, Session> sessionsById;

    private final LongAdder evictionCount = new LongAdder();

    /// Clients whose connections are being closed to make room. Their memory has not been freed yet.
    /// Each has the heap that it [held][Session#chargedHeapBytes()] at that time.
    private final Map<Session, Long> heldBytesByClosingSession = new HashMap<>();

    /// The sum of these values, which each message needs while the heap is short.
    private long bytesHeldByClosingSessions;

    /// Connections, what they hold, and the messages in their mailboxes.
    private final HeapAccount heapAccount = HeapBudget.CLIENTS.openAccount();

    private final AtomicLong bufferGrowthSinceCheckBytes = new AtomicLong();

    ClientBudget(Limits limits, Map<Long, Session> sessionsById) {
        this.limits = limits;
        this.sessionsById = sessionsById;
    }

    /// The approximate bytes that a client holds, in the heap and in buffers. May be slightly out of date.
    public static long bytesHeldBy(Session session) {
        return bytesWithoutOutput(session)
                + session.reply().capacity()
                + session.connection().outputCapacity();
    }

    private static long bytesWithoutOutput(Session session) {
        var connection = session.connection();
        var transaction = session.transaction();
        var currentWait = session.currentWait();
        return BASE_HEAP_BYTES_PER_SESSION
                + session.chargedHeapBytes()
                + connection.inputBytes()
                + connection.inputBytesFree()
                + (transaction == null ? 0 : transaction.queueCapacityBytes())
                + (currentWait == null ? 0 : currentWait.retainedBytes());
    }

    /// The bytes of a client that count towards the limits. As in Redis, replicas do not count, unless they send more
    /// than a replica normally does.
    private static long bytesCountedTowardsLimits(Session session) {
        if (!session.isReplica()) {
            return bytesHeldBy(session);
        }
        long countedBytes = bytesWithoutOutput(session)
                + Math.max(0, session.connection().outputCapacity() - REPLICATION_OUTPUT_BYTES_MAX);
        return countedBytes > UNCOUNTED_REPLICA_BYTES_MAX ? countedBytes : 0;
    }

    /// Adds heap memory to a session's count.
    ///
    /// @param bytes negative for freed memory
    /// @return the session's new total of heap memory
    /// @throws CommandException if there is no room and no other client holds more; nothing is counted then
    synchronized long chargeSessionHeap(Session session, long bytes) {
        if (bytes > 0) {
            long heapBytesMax = limits.clientHeapBytesMax();
            long excessBytes = heapAccount.usedBytes() + bytes - heapBytesMax;
            if (!tryEvictLargerClients(session, bytes, excessBytes, ClientBudget::heapBytes)
                    || heapAccount.usedBytes() + bytes > heapBytesMax + heapBytesMax / 4
                    || !MeasuredHeap.allowsGrowth(heapAccount.usedBytes() + bytes, bytes)) {
                throw CommandException.CLIENT_HOLDS_TOO_MUCH_MEMORY;
            }
        }
        heapAccount.forceCharge(bytes);
        return session.chargedHeapBytes() + bytes;
    }

    private static long heapBytes(Session session) {
        return session.chargedHeapBytes() + session.mailboxBytes();
    }

    boolean isHeapHalfFull() {
        return heapAccount.usedBytes() > limits.clientHeapBytesMax() / 2;
    }

    /// Whether the process and its heap really have room for another connection.
    public boolean hasRoomForConnection() {
        return (sessionsById.size() < CONNECTIONS_AT_LOW_MEMORY_MAX || !MemoryCeiling.PROCESS.isExhausted())
                && MeasuredHeap.allowsGrowth(
                        heapAccount.usedBytes() + BASE_HEAP_BYTES_PER_SESSION, BASE_HEAP_BYTES_PER_SESSION);
    }

    /// Counts heap memory that cannot be refused: a connection, or messages in a [Mailbox]. Above the limit, the
    /// clients that hold most are closed, and lose their messages.
    ///
    /// @param bytes negative for freed memory
    public void chargeHeapOrEvict(long bytes) {
        heapAccount.forceCharge(bytes);
        if (bytes <= 0) {
            return;
        }
        long usedBytes = heapAccount.usedBytes();
        if (usedBytes > limits.clientHeapBytesMax()) {
            makeRoomInHeap(limits.clientHeapBytesMax());
        } else if (!MeasuredHeap.allowsGrowth(usedBytes, bytes)) {
            makeRoomInHeap(usedBytes - bytes);
        }
    }

    private synchronized void makeRoomInHeap(long bytesMax) {
        while (heapAccount.usedBytes() > bytesMax + bytesHeldByClosingSessions) {
            var largest = largestMemoryHolder(ClientBudget::heapBytes);
            if (largest == null) {
                return;
            }
            evict(largest);
        }
    }

    /// The client has disconnected.
    synchronized void releaseSession(Session session) {
        heapAccount.release(session.chargedHeapBytes());
        bytesHeldByClosingSessions -= Objects.requireNonNullElse(heldBytesByClosingSession.remove(session), 0L);
    }

    /// Whether a client's reply may grow to the given size. May close other clients to make room. Safe for any thread.
    ///
    /// @param replyBytes the new size of the reply
    public boolean tryMakeRoomForReply(Session session, long replyBytes) {
        long bufferBytesWithReply = processBufferBytes() + replyBytes;

        long clientMemoryBytesMax = session.options().isNoEvict() ? 0 : limits.maxmemoryClientsBytes();
        boolean exceedsMaxmemoryClients = clientMemoryBytesMax > 0 && bufferBytesWithReply > clientMemoryBytesMax;
        if ((replyBytes <= SHORT_REPLY_BYTES_MAX || hasRoomForBuffers(replyBytes)) && !exceedsMaxmemoryClients) {
            return true;
        }
        synchronized (this) {
            // Snapshots and replicas use buffers, too. No client is closed because of that memory.
            long clientBytes = Math.min(bufferBytesWithReply - replyBytes, totalBytesTowardsLimits());
            return (replyBytes <= SHORT_REPLY_BYTES_MAX
                            || MemoryCeiling.PROCESS.hasRoom(replyBytes - BYTES_OVER_MEMORY_CEILING_MAX))
                    && tryEvictLargerClients(
                            session,
                            replyBytes,
                            clientBytes + replyBytes - effectiveBufferBytesMax(clientBytes),
                            ClientBudget::bytesCountedTowardsLimits)
                    && (!exceedsMaxmemoryClients
                            || tryEvictLargerClients(
                                    session,
                                    replyBytes,
                                    totalBytesTowardsLimits() + replyBytes - clientMemoryBytesMax,
                                    ClientBudget::evictableBytes));
        }
    }

    /// Whether a command may allocate this much off-heap memory, on top of what is in use, within the buffer limit.
    boolean hasRoomForBuffers(long bytes) {
        return processBufferBytes() + bytes <= limits.clientBufferBytesMax()
                && bytes <= MemoryCeiling.PROCESS.unreservedRoomBytes();
    }

    /// The limit for the clients' buffers, which is lower if the process is short of memory. Connections that hold
    /// nothing are not closed for that.
    private long effectiveBufferBytesMax(long usedBytes) {
        var ceiling = MemoryCeiling.PROCESS;
        long upperLimitBytes = limits.clientBufferBytesMax();
        long lowerLimitBytes = Math.min(
                upperLimitBytes, upperLimitBytes / 8 + (long) BASE_HEAP_BYTES_PER_SESSION * sessionsById.size());
        return Math.clamp(
                usedBytes + ceiling.unreservedRoomBytes() - ceiling.bytes() / 16, lowerLimitBytes, upperLimitBytes);
    }

    /// Notes that a connection keeps more bytes of requests or replies. May close any client, also this one.
    public void onBuffersGrown(Session session, long addedBytes) {
        if (bufferGrowthSinceCheckBytes.addAndGet(HEAP_BYTES_PER_BUFFER + addedBytes)
                > GROWTH_BETWEEN_CHECKS_BYTES_MAX) {
            bufferGrowthSinceCheckBytes.set(0);
            enforceBufferLimit();
        }
        if (!MemoryCeiling.PROCESS.hasRoom(-BYTES_OVER_MEMORY_CEILING_MAX)
                && bytesCountedTowardsLimits(session) > 8 * BASE_HEAP_BYTES_PER_SESSION) {
            evict(session);
        }
    }

    /// The buffers of the whole process.
    private static long processBufferBytes() {
        return PlatformDependent.usedDirectMemory() + SwappedBuffer.totalCapacityBytes();
    }

    private long totalBytesTowardsLimits() {
        return sessionsById.values().stream()
                .mapToLong(ClientBudget::bytesCountedTowardsLimits)
                .sum();
    }

    /// How much memory closing the client would free; 0 if `maxmemory-clients` does not apply to it.
    private static long evictableBytes(Session session) {
        return session.options().isNoEvict() ? 0 : bytesCountedTowardsLimits(session);
    }

    /// Closes the clients that use the most memory, until `excessBytes` bytes will be free.
    ///
    /// @param wantedBytes the additional bytes that the session asks for
    /// @return false if the session itself would use the most memory
    private boolean tryEvictLargerClients(
            Session session, long wantedBytes, long excessBytes, ToLongFunction<Session> bytesOfSession) {
        if (excessBytes <= 0) {
            return true;
        }
        if (heldBytesByClosingSession.containsKey(session)) {
            return false;
        }
        long bytesStillToFree = excessBytes
                - heldBytesByClosingSession.keySet().stream()
                        .mapToLong(bytesOfSession)
                        .sum();
        while (bytesStillToFree > 0) {
            var largest = largestMemoryHolder(bytesOfSession);
            if (largest == null || largest.heldBytes() <= bytesOfSession.applyAsLong(session) + wantedBytes) {
                return false;
            }
            evict(largest);
            bytesStillToFree -= largest.heldBytes();
        }
        return true;
    }

    private Stream<Holder> memoryHolders(ToLongFunction<Session> bytesOfSession) {
        return sessionsById.values().stream().map(session -> new Holder(session, bytesOfSession.applyAsLong(session)));
    }

    private @Nullable Holder largestMemoryHolder(ToLongFunction<Session> bytesOfSession) {
        Holder largest = null;
        for (var session : sessionsById.values()) {
            long bytes = bytesOfSession.applyAsLong(session);
            if (bytes > 0 && (largest == null || bytes > largest.heldBytes())) {
                largest = new Holder(session, bytes);
            }
        }
        return largest;
    }

    /// Closes the clients that hold most, until the total is below the limit. Called periodically.
    public void enforceLimits() {
        long clientMemoryBytesMax = limits.maxmemoryClientsBytes();
        if (clientMemoryBytesMax > 0) {
            evictLargestClients(clientMemoryBytesMax, false);
        }
        enforceBufferLimit();
    }

    private void enforceBufferLimit() {
        if (!hasRoomForBuffers(0) || MemoryCeiling.PROCESS.isNearCeiling()) {
            evictLargestClients(effectiveBufferBytesMax(totalBytesTowardsLimits()), true);
        }
        if (!MemoryCeiling.PROCESS.hasRoom(-BYTES_OVER_MEMORY_CEILING_MAX)) {
            evictBufferHoldersIfOverLimit();
        }
        SocketEviction.evictIfNeeded();
        if (sessionsById.size() > HEAP_CHECK_CONNECTION_THRESHOLD) {
            evictClientsIfHeapIsExhausted();
        }
    }

    /// Closes the eighth of the clients that hold most. Small buffers cost too little each to charge their
    /// objects.
    private synchronized void evictClientsIfHeapIsExhausted() {
        if (limits.pollHeapExhaustion()) {
            memoryHolders(ClientBudget::bytesCountedTowardsLimits)
                    .sorted(BY_HELD_BYTES.reversed())
                    .limit(sessionsById.size() / 8)
                    .forEach(this::evict);
        }
    }

    /// One small buffer keeps a whole page in memory, so the clients can cause far more than they
    /// hold. Which of them do is not known.
    private synchronized void evictBufferHoldersIfOverLimit() {
        var holders = memoryHolders(ClientBudget::bytesCountedTowardsLimits)
                .filter(holder -> holder.heldBytes()
                        > BASE_HEAP_BYTES_PER_SESSION + holder.session().chargedHeapBytes())
                .toList();
        boolean isExhausted = MemoryCeiling.PROCESS.isExhausted();
        // The data may have taken three quarters of the memory for buffers.
        long bytesMax = limits.clientBufferBytesMax() / (isExhausted ? 4 : 1);
        if (processBufferBytes() > bytesMax || (isExhausted && holders.size() > BUFFER_HOLDERS_AT_LOW_MEMORY_MAX)) {
            holders.forEach(this::evict);
        }
    }

    /// Closes the clients that use the most memory, until the total is within `bytesMax`. As in Redis, replicas
    /// normally do not count.
    private synchronized void evictLargestClients(long bytesMax, boolean includesNoEvictClients) {
        long totalBytes = 0;
        var candidates = new ArrayList<Holder>();
        for (var session : sessionsById.values()) {
            long bytes = bytesCountedTowardsLimits(session);
            totalBytes += bytes;
            if (bytes > 0 && (includesNoEvictClients || !session.options().isNoEvict())) {
                candidates.add(new Holder(session, bytes));
            }
        }
        if (totalBytes <= bytesMax) {
            return;
        }
        candidates.sort(BY_HELD_BYTES.reversed());
        for (var candidate : candidates) {
            if (totalBytes <= bytesMax) {
                return;
            }
            evict(candidate);
            totalBytes -= candidate.heldBytes();
        }
    }

    /// Closes a client for whose messages [#tryMakeRoomForReply(Session, long)] has found no room.
    synchronized void evict(Session session) {
        if (sessionsById.get(session.id()) == session) {
            evict(new Holder(session, bytesHeldBy(session)));
        }
        session.mailbox().discardMessages();
    }

    private void evict(Holder holder) {
        var session = holder.session();
        LOG.log(
                Level.WARNING,
                "Closing {0}: clients use too much memory (maxmemory-clients), and this one uses the most: {1} bytes",
                new Object[] {session.connection(), Long.toString(holder.heldBytes())});
        long heldBytes = session.chargedHeapBytes();
        if (heldBytesByClosingSession.putIfAbsent(session, heldBytes) == null) {
            bytesHeldByClosingSessions += heldBytes;
        }
        countEviction();
        sessionsById.remove(session.id());
        session.kill();
    }

    /// Counts a client that was closed because all clients together used too much memory.
    public void countEviction() {
        evictionCount.increment();
    }

    public long evictionCount() {
        return evictionCount.sum();
    }
}
