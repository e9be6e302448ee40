package io.redpoll.node.session;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.redpoll.platform.bytes.GrowingBuffers;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.proto.resp.Arguments;
import io.redpoll.proto.resp.RespWriter;
import org.jspecify.annotations.Nullable;

/// What MULTI queued and what WATCH watches, for one session. Owned by its event loop, except for
/// [#markWatchedKeyTouched()].
public final class Transaction {
    /// How much heap EXEC needs to run the queue, for each command and each argument.
    private static final int HEAP_BYTES_PER_COMMAND = 32;

    private static final int HEAP_BYTES_PER_ARGUMENT = 16;

    private final Session session;

    /// The transaction of which this is a copy; null if it is not a copy.
    private final @Nullable Transaction originalTransaction;

    private @Nullable ByteBuf queuedRequests;
    private int commandCount;
    private int databaseAfterQueuedCommands;
    private int queueBytes;
    private int queueCapacityBytes;
    private long queueHeapBytes;
    private boolean isInMulti;
    private boolean hasQueueingError;
    private boolean hasWrites;
    private boolean isDeniedOnOom;
    private boolean isDeniedOnStaleReplica;
    private boolean isDeniedWhileLoading;
    private boolean needsClientConnection;
    private boolean changesCluster;
    private boolean hasNonTopologyCommands;
    private volatile boolean isWatchedKeyTouched;
    private volatile int watchedKeyCount;
    private long earliestWatchedKeyExpiryMs = Long.MAX_VALUE;
    private long clusterMapVersionAtWatch;

    public Transaction(Session session) {
        this.session = session;
        this.originalTransaction = null;
    }

    private Transaction(Transaction originalTransaction) {
        this.session = originalTransaction.session;
        this.originalTransaction = originalTransaction;
        this.queuedRequests =
                originalTransaction.queuedRequests == null ? null : originalTransaction.queuedRequests.retain();
        this.commandCount = originalTransaction.commandCount;
        this.queueHeapBytes = originalTransaction.queueHeapBytes;
        this.isInMulti = originalTransaction.isInMulti;
        this.hasWrites = originalTransaction.hasWrites;
        this.isDeniedOnOom = originalTransaction.isDeniedOnOom;
        this.isDeniedOnStaleReplica = originalTransaction.isDeniedOnStaleReplica;
        this.isDeniedWhileLoading = originalTransaction.isDeniedWhileLoading;
        this.needsClientConnection = originalTransaction.needsClientConnection;
        this.earliestWatchedKeyExpiryMs = originalTransaction.earliestWatchedKeyExpiryMs;
    }

    /// A copy with the same commands, for another thread that runs and releases them. The original still watches the
    /// keys. If the original is released first, the copy is aborted as if a watched key had changed.
    public Transaction copy() {
        return new Transaction(this);
    }

    /// The transaction that watches the keys: this one, unless it is a copy.
    public Transaction watchingTransaction() {
        return originalTransaction == null ? this : originalTransaction;
    }

    /// The session that sent the commands.
    public Session session() {
        return session;
    }

    /// Whether MULTI was sent.
    public boolean isInMulti() {
        return isInMulti;
    }

    public void beginMulti() {
        isInMulti = true;
        databaseAfterQueuedCommands = session.db();
    }

    /// The database in which the next queued command will run.
    public int databaseAfterQueuedCommands() {
        return databaseAfterQueuedCommands;
    }

    /// Notes a queued SELECT.
    public void noteQueuedSelect(int databaseIndex) {
        databaseAfterQueuedCommands = databaseIndex;
    }

    /// Notes what a queued command needs.
    ///
    /// @param mayWrite whether the command may change keys, directly or through a script, or may write to the
    ///     journal
    public void noteQueuedCommand(QueuedCommand command, boolean mayWrite) {
        hasWrites |= mayWrite;
        isDeniedOnOom |= command.isDeniedOnOom();
        isDeniedOnStaleReplica |= command.isDeniedOnStaleReplica();
        isDeniedWhileLoading |= command.isDeniedWhileLoading();
        needsClientConnection |= command.needsClientConnection();
        changesCluster |= command.changesCluster();
        hasNonTopologyCommands |= !command.isTopologyCommand();
    }

    /// Whether a command may be queued together with the earlier ones. A transaction that changes the cluster may
    /// contain only commands that are [about the topology][QueuedCommand#isTopologyCommand()].
    public boolean mayQueue(QueuedCommand command) {
        return command.isTopologyCommand() ? !(hasNonTopologyCommands && command.changesCluster()) : !changesCluster;
    }

    /// Copies a request's bytes (RESP) after those queued before.
    ///
    /// @throws CommandException if the client holds too much
    public void queueRequest(ByteBufAllocator allocator, long address, int length, int argumentCount) {
        long heapBytes = HEAP_BYTES_PER_COMMAND + (long) HEAP_BYTES_PER_ARGUMENT * argumentCount;
        session.chargeHeap(heapBytes);
        queueHeapBytes += heapBytes;
        var queueBuffer = queuedRequests;
        if (queueBuffer == null) {
            queueBuffer = GrowingBuffers.allocate(allocator, Math.max(256, length));
        }
        queueBuffer = GrowingBuffers.ensureWritable(queueBuffer, length);
        queuedRequests = queueBuffer;
        int queueEndIndex = queueBuffer.writerIndex();
        Memory.copy(address, queueBuffer.memoryAddress() + queueEndIndex, length);
        queueBuffer.writerIndex(queueEndIndex + length);
        queueBytes = queueEndIndex + length;
        queueCapacityBytes = queueBuffer.capacity();
        commandCount++;
    }

    /// Like [#queueRequest(ByteBufAllocator, long, int, int)], for a call that was not received as RESP.
    public void queueRequest(ByteBufAllocator allocator, Arguments call) {
        var encodedRequest = new RespWriter(allocator);
        encodedRequest.array(call.count());
        for (int i = 0; i < call.count(); i++) {
            encodedRequest.bulk(call.at(i));
        }
        try {
            queueRequest(allocator, encodedRequest.address(), encodedRequest.size(), call.count());
        } finally {
            encodedRequest.truncate(0);
            encodedRequest.takeBuffer();
        }
    }

    /// Size of the queue in bytes. From any thread; may be slightly out of date.
    public int queueBytes() {
        return queueBytes;
    }

    /// The memory of the queue, including its spare room. From any thread; may be slightly out of date.
    public int queueCapacityBytes() {
        return queueCapacityBytes;
    }

    /// The memory that adding a request of this length takes.
    public long queueGrowthBytesFor(int requestBytes) {
        return queuedRequests == null
                ? requestBytes
                : Math.max(requestBytes, GrowingBuffers.growthBytes(queuedRequests, requestBytes));
    }

    /// The heap memory that EXEC needs to run the queue.
    public long heapBytes() {
        return queueHeapBytes;
    }

    /// The number of arguments of all queued commands, including their names.
    public int argumentCount() {
        return (int) ((queueHeapBytes - (long) HEAP_BYTES_PER_COMMAND * commandCount) / HEAP_BYTES_PER_ARGUMENT);
    }

    public int commandCount() {
        return commandCount;
    }

    /// Whether a queued command may change keys, directly or through a script, or may write to the journal.
    public boolean hasWrites() {
        return hasWrites;
    }

    /// Whether a queued command may need memory.
    public boolean isDeniedOnOom() {
        return isDeniedOnOom;
    }

    /// Whether any queued command is not allowed on a replica that has lost its master.
    public boolean isDeniedOnStaleReplica() {
        return isDeniedOnStaleReplica;
    }

    /// Whether any queued command is not allowed while the data is loading.
    public boolean isDeniedWhileLoading() {
        return isDeniedWhileLoading;
    }

    /// Whether a queued command belongs to its connection, as SUBSCRIBE does, so that no other thread can run it.
    public boolean needsClientConnection() {
        return needsClientConnection;
    }

    /// Whether a queued command waits for the sentinels, so that an event loop cannot run it. False for a copy.
    public boolean changesCluster() {
        return changesCluster;
    }

    /// The queued requests' bytes; null if there are none.
    public @Nullable ByteBuf queuedRequests() {
        return queuedRequests;
    }

    /// Notes that a command could not be queued, so that EXEC fails.
    public void markQueueingError() {
        hasQueueingError = true;
    }

    public boolean hasQueueingError() {
        return hasQueueingError;
    }

    /// Notes that a watched key was changed, so that EXEC does nothing. From any thread, under the key's slot lock.
    public void markWatchedKeyTouched() {
        isWatchedKeyTouched = true;
    }

    public boolean isWatchedKeyTouched() {
        return isWatchedKeyTouched;
    }

    /// Notes how many keys it watches.
    public void setWatchedKeyCount(int keyCount) {
        watchedKeyCount = keyCount;
    }

    /// How many keys it watches. From any thread.
    public int watchedKeyCount() {
        return watchedKeyCount;
    }

    /// Notes the version of the cluster map when the last key was watched.
    public void setClusterMapVersionAtWatch(long version) {
        clusterMapVersionAtWatch = version;
    }

    public long clusterMapVersionAtWatch() {
        return clusterMapVersionAtWatch;
    }

    /// Notes the expiry time of a watched key. Expiry counts as a change, even if the key has not been deleted by the
    /// time of EXEC. Changes of the expiry time itself are reported to [#markWatchedKeyTouched()].
    public void noteWatchedKeyExpiry(long expiresAtMs) {
        earliestWatchedKeyExpiryMs = Math.min(earliestWatchedKeyExpiryMs, expiresAtMs);
    }

    /// Whether a watched key was changed or has expired.
    public boolean hasWatchedKeyChanged(long nowMs) {
        return isWatchedKeyTouched
                || earliestWatchedKeyExpiryMs <= nowMs
                || (originalTransaction != null && originalTransaction.isWatchedKeyTouched);
    }

    /// Frees the queue's memory. The watched keys must have been unregistered before.
    public void release() {
        isWatchedKeyTouched = true;
        var queueBuffer = queuedRequests;
        queuedRequests = null;
        if (queueBuffer != null) {
            queueBuffer.release();
        }
        if (originalTransaction == null) {
            session.chargeHeap(-queueHeapBytes);
        }
        queueHeapBytes = 0;
    }
}
