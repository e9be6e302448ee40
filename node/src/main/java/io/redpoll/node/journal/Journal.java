package io.redpoll.node.journal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.process.MemoryCeiling;
import java.lang.foreign.Arena;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// The ordered log of a shard's writes, in memory: appended to by event loops, read by the append-only file's writer
/// and by replicas' feeds.
///
/// A position is an offset in bytes since the journal began, and the replication offset. If a thread holds a slot's
/// lock while it changes the slot and appends the record, the slot's records are in the order of its changes.
///
/// ## How appending works
///
/// The journal is a list of chunks. An append adds its size to the tail of the last chunk, which reserves space and
/// determines the order of records; then it copies the record, and publishes it by writing the frame's length. No lock,
/// no allocation, no system call, no wake-up of a reader that is busy. Only the thread whose frame no longer fits takes
/// the lock, and adds the next chunk. Readers go from frame to frame and stop at the first length that is still 0. So a
/// frame that is reserved but not yet published delays readers, but never another appender; with a mutex it would be
/// the other way round.
///
/// A reader that finds nothing may sleep ([Reader#awaitAppend(long)]). It first sets a field, then checks the tail
/// once more; appenders reserve first, then read that field. So either the reader sees the new record, or the appender
/// wakes the reader.
///
/// Chunks are freed when every reader has passed them and the chunks after them have `repl-backlog-size` bytes. The
/// reader that frees a chunk clears it for reuse. If memory is short, [BacklogLimits] apply as well.
///
/// Thread-safe, unless a method says who may call it. Appending, reading and freeing are in one class, because each is
/// right only together with the order in which the others use the chunks and the lock.
public final class Journal implements AutoCloseable {
    /// The size of a chunk; a larger record gets a chunk of its own.
    static final int CHUNK_BYTES = 1 << 20;

    private static final int SPARE_CHUNKS_MAX = 4;
    private static final long SPARE_CHUNK_IDLE_NS_MAX = TimeUnit.SECONDS.toNanos(2);
    private static final int FRAME_GROUP_BYTES_MAX = 64 << 10;
    private static final VarHandle SLEEPING_READER_COUNT_HANDLE;

    static {
        try {
            SLEEPING_READER_COUNT_HANDLE = MethodHandles.lookup()
                    .findVarHandle(Journal.class, "sleepers", int.class)
                    .withInvokeExactBehavior();
        } catch (ReflectiveOperationException impossible) {
            throw new ExceptionInInitializerError(impossible);
        }
    }

    private final int chunkBytes;
    private final BacklogLimits backlogLimits;
    private final ChunkMemory chunkMemory = new ChunkMemory();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition currentChunkChanged = lock.newCondition();
    private final FileProgress fileProgress;

    private volatile Chunk currentChunk;
    private volatile boolean isRecording;
    private volatile boolean isReplicatingFromMaster;
    private volatile JournalConfig config;
    private volatile EpochTable epochHistory = EpochTable.EMPTY;
    private volatile Reader[] readers = {};

    @SuppressWarnings("unused") // set by SLEEPERS
    private volatile int sleepers;

    @GuardedBy("lock")
    private Chunk oldestChunk;

    @GuardedBy("lock")
    private Chunk publishedEndChunk;

    @GuardedBy("lock")
    private long publishedBytesInChunk;

    @GuardedBy("lock")
    private final ArrayDeque<Chunk> spareChunks = new ArrayDeque<>();

    /// The start position of the last chunk at the previous [#trimMemory(long)].
    @GuardedBy("lock")
    private long chunkStartAtLastTrim;

    /// The time at which that position last changed.
    @GuardedBy("lock")
    private long chunkUnchangedSinceNs;

    @GuardedBy("lock")
    private boolean isClosed;

    /// An empty journal at position 0, inactive.
    public Journal(JournalConfig config) {
        this(config, CHUNK_BYTES);
    }

    Journal(JournalConfig config, int chunkBytes) {
        this(config, chunkBytes, MemoryCeiling.PROCESS);
    }

    Journal(JournalConfig config, int chunkBytes, MemoryCeiling ceiling) {
        this.backlogLimits = new BacklogLimits(ceiling);
        this.fileProgress = new FileProgress(this::end, backlogLimits);
        this.config = config;
        this.chunkBytes = chunkBytes;
        oldestChunk = newChunk(chunkBytes);
        oldestChunk.resetForUse(0, 0);
        currentChunk = oldestChunk;
        publishedEndChunk = oldestChunk;
    }

    /// Whether anybody needs the records. If not, changes need not be appended.
    public boolean isRecording() {
        return isRecording;
    }

    /// From now on, every change must be appended. Earlier changes are in no journal, so the caller locks a slot
    /// before it relies on the slot's records.
    public void startRecording() {
        isRecording = true;
    }

    /// Applies the settings that may change while the process runs: the limits of memory, and `appendfsync`.
    public void configure(JournalConfig config) {
        this.config = config;
        fileProgress.notifyDurableListeners(); // with the new `appendfsync`, there may be nothing to wait for
    }

    /// `appendfsync`
    public JournalConfig.Fsync fsyncPolicy() {
        return config.fsyncPolicy();
    }

    /// Appends one record and returns its end position. The bytes are copied before this returns.
    ///
    /// The record is durable only when [FileProgress#durable()] reaches that position.
    ///
    /// @param slot 0–16383 or [Frame#NO_SLOT]; records keep their order if the callers order their appends
    /// @param flags the flags defined in [Frame]
    /// @param payloadBytes the length of the payload, at least 1
    /// @return the position in bytes since the journal began; never 0
    public long append(int db, int slot, int flags, long payloadAddress, int payloadBytes) {
        assert payloadBytes > 0;
        int frameBytes = Frame.frameBytesForPayload(payloadBytes);
        var chunk = currentChunk;
        long offsetInChunk = chunk.reserveAndGetOffset(frameBytes);
        if (offsetInChunk + frameBytes > chunk.capacityBytes) {
            return appendToNextChunk(chunk, offsetInChunk, db, slot, flags, payloadAddress, payloadBytes);
        }
        return writeFrame(chunk, offsetInChunk, db, slot, flags, payloadAddress, payloadBytes);
    }

    private long appendToNextChunk(
            Chunk fullChunk, long reservedOffset, int db, int slot, int flags, long address, int length) {
        int frameBytes = Frame.frameBytesForPayload(length);
        var chunk = fullChunk;
        long offsetInChunk = reservedOffset;
        while (offsetInChunk + frameBytes > chunk.capacityBytes) {
            if (offsetInChunk <= chunk.capacityBytes) {
                chunk = sealAndAddChunk(chunk, offsetInChunk, frameBytes);
                offsetInChunk = 0;
            } else {
                chunk = awaitNextChunk(chunk);
                offsetInChunk = chunk.reserveAndGetOffset(frameBytes);
            }
        }
        return writeFrame(chunk, offsetInChunk, db, slot, flags, address, length);
    }

    private long writeFrame(
            Chunk chunk, long offsetInChunk, int db, int slot, int flags, long payloadAddress, int payloadBytes) {
        long frameAddress = chunk.address + offsetInChunk;
        long endPosition = chunk.startPosition + offsetInChunk + Frame.frameBytesForPayload(payloadBytes);
        Frame.writeHeader(frameAddress, db, slot, flags);
        Memory.copy(payloadAddress, Frame.payloadAddress(frameAddress), payloadBytes);
        Frame.publishToReaders(frameAddress, payloadBytes);
        if (sleepers != 0) {
            wakeAllReaders();
        }
        return endPosition;
    }

    Chunk currentChunk() {
        return currentChunk;
    }

    /// Called by the one thread whose reservation exceeded the chunk: adds a new chunk, whose first
    /// `reservedBytes` bytes belong to the caller.
    Chunk sealAndAddChunk(Chunk fullChunk, long usedBytes, int reservedBytes) {
        var next = addChunk(fullChunk, usedBytes, reservedBytes);
        if (reservedBytes > chunkBytes) {
            ChunkMemory.prefaultPages(next.address, reservedBytes);
        }
        return next;
    }

    private Chunk addChunk(Chunk fullChunk, long usedBytes, int reservedBytes) {
        lock.lock();
        try {
            var spare = reservedBytes <= chunkBytes ? spareChunks.poll() : null;
            var next = spare != null ? spare : newChunk(Math.max(reservedBytes, chunkBytes));
            next.resetForUse(fullChunk.startPosition + usedBytes, reservedBytes);
            fullChunk.usedBytesWhenSealed = usedBytes;
            fullChunk.next = next;
            currentChunk = next;
            currentChunkChanged.signalAll();
            dropLaggingReaders(next.startPosition);
            if (readers.length == 0 || isShortOfMemory(reservedBytes)) {
                recycleChunks(dropConsumedChunks(reservedBytes));
            }
            fileProgress.onChunkAdded(next.startPosition);
            return next;
        } finally {
            lock.unlock();
        }
    }

    /// Waits until another thread has sealed `fullChunk`.
    private Chunk awaitNextChunk(Chunk fullChunk) {
        lock.lock();
        try {
            // The second condition is needed because `fullChunk` may have been reused meanwhile, and be the current
            // chunk
            // again.
            while (currentChunk == fullChunk && fullChunk.tail() > fullChunk.capacityBytes) {
                currentChunkChanged.awaitUninterruptibly();
            }
            return currentChunk;
        } finally {
            lock.unlock();
        }
    }

    private void wakeSleepingReaders() {
        if (sleepers != 0) {
            wakeAllReaders();
        }
    }

    private void wakeAllReaders() {
        for (var reader : readers) {
            reader.wakeIfAwaitingAppend();
        }
    }

    void addToSleepingReaderCount(int delta) {
        int ignored = (int) SLEEPING_READER_COUNT_HANDLE.getAndAdd(this, delta);
    }

    /// Appends frames at the positions they have in the master's journal. Only one thread may append.
    ///
    /// @param expectedEndPosition the position of the first frame; must be [#end()]
    /// @param length the total length of the frames, which must be complete
    /// @return the position after the last frame
    /// @throws IllegalArgumentException if `expectedEndPosition` is not the journal's end, or if the bytes are not
    ///     whole frames; nothing was appended
    public long appendFrames(long expectedEndPosition, long address, long length) {
        requireEndsAt(expectedEndPosition);
        Frame.requireWholeFrames(address, length);
        if (!isReplicatingFromMaster) {
            isReplicatingFromMaster = true;
        }
        long appendedBytes = 0;
        while (appendedBytes < length) {
            long groupBytes = Frame.totalBytes(address + appendedBytes);
            while (appendedBytes + groupBytes < length) {
                long bytesWithNextFrame = groupBytes + Frame.totalBytes(address + appendedBytes + groupBytes);
                if (bytesWithNextFrame > FRAME_GROUP_BYTES_MAX) {
                    break;
                }
                groupBytes = bytesWithNextFrame;
            }
            appendFrameGroup(address + appendedBytes, (int) groupBytes);
            appendedBytes += groupBytes;
        }
        return expectedEndPosition + length;
    }

    /// Checks that frames for this position can be appended.
    ///
    /// @throws IllegalArgumentException if it is not the journal's end
    public void requireEndsAt(long expectedEndPosition) {
        if (expectedEndPosition != end()) {
            throw new IllegalArgumentException(
                    "frames for position %d, the journal ends at %d".formatted(expectedEndPosition, end()));
        }
    }

    /// Whether the latest records have come from a master, and not from clients of this node.
    boolean isReplicatingFromMaster() {
        return isReplicatingFromMaster;
    }

    private void appendFrameGroup(long address, int groupBytes) {
        var chunk = currentChunk;
        long offsetInChunk = chunk.reserveAndGetOffset(groupBytes);
        while (offsetInChunk + groupBytes > chunk.capacityBytes) {
            if (offsetInChunk <= chunk.capacityBytes) {
                chunk = sealAndAddChunk(chunk, offsetInChunk, groupBytes);
                offsetInChunk = 0;
            } else {
                chunk = awaitNextChunk(chunk);
                offsetInChunk = chunk.reserveAndGetOffset(groupBytes);
            }
        }
        for (int at = 0; at < groupBytes; at += Frame.totalBytes(address + at)) {
            addEpochIfFrameStartsOne(address + at, chunk.startPosition + offsetInChunk + at);
        }
        // Readers reach the later frames only after the first one, whose length is written last.
        long frameAddress = chunk.address + offsetInChunk;
        Memory.copy(address + 4, frameAddress + 4, groupBytes - 4);
        Frame.publishToReaders(frameAddress, Frame.payloadLength(address));
        wakeSleepingReaders();
    }

    private void addEpochIfFrameStartsOne(long frameAddress, long position) {
        if ((Frame.flags(frameAddress) & Frame.FLAG_EPOCH_START) != 0) {
            var start = Frame.parseEpochStart(frameAddress, position);
            if (epochHistory.canAppendEpoch(start.epoch(), start.coordinator())) {
                epochHistory = epochHistory.withEpoch(start.epoch(), start.offset(), start.coordinator());
            }
        }
    }

    /// The end of the last reservation: where the next record will begin.
    public long end() {
        while (true) {
            var chunk = currentChunk;
            long chunkStartPosition = chunk.startPosition;
            long reservedEndOffset = chunk.tail();
            // The tail is beyond the capacity: another thread is about to seal the chunk, and only that thread knows
            // its end.
            if (reservedEndOffset <= chunk.capacityBytes
                    && chunk == currentChunk
                    && chunkStartPosition == chunk.startPosition) {
                return chunkStartPosition + reservedEndOffset;
            }
            Thread.onSpinWait();
        }
    }

    /// The position up to which every record has been published. Equal to [#end()] while no append is in progress, for
    /// instance under all slot locks.
    public long publishedEndPosition() {
        lock.lock();
        try {
            advancePublishedEnd();
            return publishedEndChunk.startPosition + publishedBytesInChunk;
        } finally {
            lock.unlock();
        }
    }

    /// Advances to the first frame that is not published yet.
    @GuardedBy("lock")
    private void advancePublishedEnd() {
        while (true) {
            var chunk = publishedEndChunk;
            while (publishedBytesInChunk < chunk.capacityBytes) {
                int payloadBytes = Frame.payloadLength(chunk.address + publishedBytesInChunk);
                if (payloadBytes == 0) {
                    break;
                }
                publishedBytesInChunk += Frame.frameBytesForPayload(payloadBytes);
            }
            var next = chunk.next;
            if (next == null || publishedBytesInChunk < chunk.usedBytesWhenSealed) {
                return;
            }
            publishedEndChunk = next;
            publishedBytesInChunk = 0;
        }
    }

    /// How much of this journal is in the append-only file.
    public FileProgress file() {
        return fileProgress;
    }

    /// Bytes of memory in use.
    public long memoryBytes() {
        return chunkMemory.allocatedBytes();
    }

    /// Position of the oldest byte that a new reader can get.
    public long backlogStartPosition() {
        lock.lock();
        try {
            return oldestChunk.startPosition;
        } finally {
            lock.unlock();
        }
    }

    public EpochTable epochHistory() {
        return epochHistory;
    }

    /// Begins an epoch by appending its EPOCH record, which is this master's first record. Does not activate the
    /// journal.
    ///
    /// @param epoch newer than all in [#epochHistory()], or equal to the last one if the coordinator differs
    /// @param coordinator the id of the epoch's creator, at most 128 bytes
    /// @return the position after the record
    public long beginEpoch(long epoch, String coordinator) {
        var coordinatorName = coordinator.getBytes(StandardCharsets.UTF_8);
        if (coordinatorName.length > EpochTable.COORDINATOR_NAME_BYTES_MAX) {
            throw new IllegalArgumentException("a coordinator's name of %d bytes".formatted(coordinatorName.length));
        }
        if (!epochHistory.canAppendEpoch(epoch, coordinator)) {
            throw new IllegalArgumentException("epoch %d is not newer than %d".formatted(epoch, epochHistory.epoch()));
        }
        isReplicatingFromMaster = false;
        int payloadBytes = Long.BYTES + coordinatorName.length;
        try (var arena = Arena.ofConfined()) {
            long payloadAddress = arena.allocate(payloadBytes, 8).address();
            Memory.putLong(payloadAddress, epoch);
            Memory.copy(coordinatorName, 0, payloadAddress + Long.BYTES, coordinatorName.length);
            long endPosition = append(0, Frame.NO_SLOT, Frame.FLAG_EPOCH_START, payloadAddress, payloadBytes);
            epochHistory =
                    epochHistory.withEpoch(epoch, endPosition - Frame.frameBytesForPayload(payloadBytes), coordinator);
            return endPosition;
        }
    }

    /// Empties the journal and moves it to another position, after loading and after a full resynchronization. All
    /// readers are [lost][Reader#hasLostPosition()]. No thread may append meanwhile, so once the node serves
    /// clients, call it under all slot locks.
    public void resetTo(long position, EpochTable epochs) {
        var chunksToRecycle = new ArrayList<Chunk>();
        lock.lock();
        try {
            for (var reader : readers) {
                reader.markPositionLost();
            }
            var last = currentChunk;
            last.usedBytesWhenSealed = Math.min(last.stopReservations(), last.capacityBytes);
            var emptyChunk = newChunk(chunkBytes);
            emptyChunk.resetForUse(position, 0);
            for (@Nullable Chunk chunk = oldestChunk; chunk != null; chunk = chunk.next) {
                dropChunk(chunk, chunksToRecycle);
            }
            oldestChunk = emptyChunk;
            publishedEndChunk = emptyChunk;
            publishedBytesInChunk = 0;
            currentChunk = emptyChunk;
            this.epochHistory = epochs;
            fileProgress.onJournalReset(position);
            currentChunkChanged.signalAll();
            recycleChunks(chunksToRecycle);
        } finally {
            lock.unlock();
        }
        wakeAllReaders();
        fileProgress.notifyDurableListeners(); // nobody needs to wait for the old history
    }

    /// Creates a reader for a replica. `startPosition` must be the start of a frame that is still in memory, or
    /// the journal's end.
    ///
    /// @return null if the position is not available
    public @Nullable Reader openReader(long startPosition) {
        return openReader(startPosition, true);
    }

    /// @param isDroppedIfLagging whether the reader is dropped if it is too far behind
    @Nullable
    Reader openReader(long startPosition, boolean isDroppedIfLagging) {
        lock.lock();
        try {
            if (startPosition < oldestChunk.startPosition) {
                return null;
            }
            var chunk = oldestChunk;
            while (chunk.isSealed() && startPosition > chunk.endPosition() && chunk.next != null) {
                chunk = chunk.next;
            }
            long offset = 0;
            while (chunk.startPosition + offset < startPosition) {
                int payloadBytes = offset < chunk.capacityBytes ? Frame.payloadLength(chunk.address + offset) : 0;
                if (payloadBytes == 0) {
                    return null;
                }
                offset += Frame.frameBytesForPayload(payloadBytes);
            }
            if (chunk.startPosition + offset != startPosition) {
                return null;
            }
            var reader = new Reader(this, chunk, offset, isDroppedIfLagging);
            chunk.readerCount++;
            var extendedReaders = Arrays.copyOf(readers, readers.length + 1);
            extendedReaders[readers.length] = reader;
            readers = extendedReaders;
            return reader;
        } finally {
            lock.unlock();
        }
    }

    /// Moves a reader that has read all of its chunk to the next one. Frees what is no longer needed.
    @Nullable
    Chunk advanceReader(Reader reader, Chunk finishedChunk) {
        List<Chunk> chunksToRecycle;
        Chunk next;
        lock.lock();
        try {
            next = finishedChunk.next;
            if (next == null || reader.hasLostPosition()) {
                return null;
            }
            if (finishedChunk == publishedEndChunk) {
                // The reader has passed every frame of this chunk, so all of them are published.
                publishedEndChunk = next;
                publishedBytesInChunk = 0;
            }
            next.readerCount++;
            reader.setChunk(next);
            chunksToRecycle = new ArrayList<>(dropConsumedChunks(0));
            unpinChunk(finishedChunk, chunksToRecycle);
        } finally {
            lock.unlock();
        }
        recycleChunks(chunksToRecycle);
        return next;
    }

    void closeReader(Reader reader, Chunk readerChunk) {
        List<Chunk> chunksToRecycle;
        lock.lock();
        try {
            readers = Arrays.stream(readers).filter(each -> each != reader).toArray(Reader[]::new);
            chunksToRecycle = new ArrayList<>();
            unpinChunk(readerChunk, chunksToRecycle);
            chunksToRecycle.addAll(dropConsumedChunks(0));
        } finally {
            lock.unlock();
        }
        recycleChunks(chunksToRecycle);
    }

    private void unpinChunk(Chunk chunk, List<Chunk> chunksToRecycle) {
        chunk.readerCount--;
        if (chunk.isRemovedFromBacklog && chunk.readerCount == 0) {
            chunksToRecycle.add(chunk);
        }
    }

    /// Frees unused spare chunks, and further memory if the process is short of it. Called periodically.
    public void trimMemory(long nowNs) {
        lock.lock();
        try {
            if (chunkStartAtLastTrim != currentChunk.startPosition) {
                chunkStartAtLastTrim = currentChunk.startPosition;
                chunkUnchangedSinceNs = nowNs;
            } else if (nowNs - chunkUnchangedSinceNs > SPARE_CHUNK_IDLE_NS_MAX) {
                freeSpareChunks();
            }
            boolean isGraceOver = backlogLimits.isLargeRecordGraceOver(nowNs);
            if (isClosed || !isShortOfMemory(0)) {
                return;
            }
            sealLargeChunk();
            dropLaggingReaders(currentChunk.startPosition);
            if (isGraceOver) {
                for (var reader : readers) {
                    reader.markLostIfBefore(currentChunk.startPosition - backlogLimits.lagBytesMax());
                }
            }
            recycleChunks(dropConsumedChunks(0));
        } finally {
            lock.unlock();
        }
        wakeAllReaders(); // so that readers leave the sealed chunk
    }

    private boolean isShortOfMemory(long neededBytes) {
        long allocatedBytes = chunkMemory.allocatedBytes();
        return backlogLimits.backlogBytesMax(allocatedBytes - neededBytes) < allocatedBytes;
    }

    /// Adds an empty chunk after a large record, because the last chunk cannot be freed.
    @GuardedBy("lock")
    private void sealLargeChunk() {
        var last = currentChunk;
        // The record fills its chunk, so the first further reservation finds the tail at the capacity.
        if (last.capacityBytes > chunkBytes && last.reserveAndGetOffset(Frame.HEADER_BYTES) == last.capacityBytes) {
            sealAndAddChunk(last, last.capacityBytes, 0);
        }
    }

    private void dropLaggingReaders(long endPosition) {
        long configuredLagBytesMax = config.replicaLagBytesMax();
        long lagMax = Math.min(
                configuredLagBytesMax > 0 ? configuredLagBytesMax : Long.MAX_VALUE, backlogLimits.lagBytesMax());
        if (lagMax < Long.MAX_VALUE) {
            for (var reader : readers) {
                reader.markLostIfLagging(lagMax, endPosition);
            }
        }
    }

    /// Removes the oldest chunks that no reader needs from the list, and returns those that can be reused.
    ///
    /// @param neededBytes memory that is about to be filled
    @GuardedBy("lock")
    private List<Chunk> dropConsumedChunks(long neededBytes) {
        long oldestKeptPosition = currentChunk.startPosition
                - backlogLimits.backlogBytesMax(currentChunk.startPosition - oldestChunk.startPosition - neededBytes);
        List<Chunk> chunksToRecycle = List.of();
        while (true) {
            var oldest = oldestChunk;
            var next = oldest.next;
            if (next == null
                    || (oldest.startPosition >= oldestKeptPosition
                            && currentChunk.startPosition - oldest.endPosition() < config.replicationBacklogBytes())
                    || hasActiveReader(oldest)) {
                return chunksToRecycle;
            }
            advancePublishedEnd();
            if (publishedEndChunk == oldest) {
                return chunksToRecycle; // an append to it is still in progress
            }
            if (chunksToRecycle.isEmpty()) {
                chunksToRecycle = new ArrayList<>();
            }
            oldestChunk = next;
            dropChunk(oldest, chunksToRecycle);
        }
    }

    private boolean hasActiveReader(Chunk chunk) {
        for (var reader : readers) {
            if (!reader.hasLostPosition() && reader.chunk() == chunk) {
                return true;
            }
        }
        return false;
    }

    private static void dropChunk(Chunk chunk, List<Chunk> chunksToRecycle) {
        chunk.isRemovedFromBacklog = true;
        if (chunk.readerCount == 0) {
            chunksToRecycle.add(chunk);
        }
    }

    private void recycleChunks(List<Chunk> chunksToRecycle) {
        for (var chunk : chunksToRecycle) {
            if (chunk.capacityBytes != chunkBytes || spareChunkCount() >= SPARE_CHUNKS_MAX) {
                chunkMemory.free(chunk.address, chunk.capacityBytes);
                continue;
            }
            Memory.fill(chunk.address, chunk.usedBytesWhenSealed, (byte) 0);
            lock.lock();
            try {
                spareChunks.add(chunk);
            } finally {
                lock.unlock();
            }
        }
    }

    @GuardedBy("lock")
    private void freeSpareChunks() {
        for (var chunk : spareChunks) {
            chunkMemory.free(chunk.address, chunk.capacityBytes);
        }
        spareChunks.clear();
    }

    private int spareChunkCount() {
        lock.lock();
        try {
            return spareChunks.size();
        } finally {
            lock.unlock();
        }
    }

    private Chunk newChunk(long bytes) {
        return new Chunk(chunkMemory.allocate(bytes), bytes);
    }

    /// Frees the memory. No thread may append any more, and all readers must already be closed.
    @Override
    public void close() {
        lock.lock();
        try {
            assert readers.length == 0 : "readers are still open";
            isClosed = true;
            for (@Nullable Chunk chunk = oldestChunk; chunk != null; chunk = chunk.next) {
                chunkMemory.free(chunk.address, chunk.capacityBytes);
            }
            freeSpareChunks();
        } finally {
            lock.unlock();
        }
    }
}
