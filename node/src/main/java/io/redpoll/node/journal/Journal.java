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
    private final ChunkMemory memory = new ChunkMemory();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition currentChunkChanged = lock.newCondition();
    private final FileProgress fileProgress;

    private volatile Chunk currentChunk;
    private volatile boolean isRecording;
    private volatile boolean isReplicatingFromMaster;
    private volatile JournalConfig config;
    private volatile EpochTable epochs = EpochTable.EMPTY;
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
        oldestChunk.open(0, 0);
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
        return config.fsync();
    }

    /// Appends one record and returns its end position. The bytes are copied before this returns.
    ///
    /// The record is durable only when [FileProgress#durable()] reaches that position.
    ///
    /// @param slot 0–16383 or [Frame#NO_SLOT]; records keep their order if the callers order their appends
    /// @param flags the flags defined in [Frame]
    /// @param length the length of the payload, at least 1
    /// @return the position in bytes since the journal began; never 0
    public long append(int db, int slot, int flags, long address, int length) {
        assert length > 0;
        int size = Frame.sizeForPayload(length);
        var chunk = currentChunk;
        long start = chunk.reserve(size);
        if (start + size > chunk.capacity) {
            return appendToNextChunk(chunk, start, db, slot, flags, address, length);
        }
        return writeFrame(chunk, start, db, slot, flags, address, length);
    }

    private long appendToNextChunk(
            Chunk full, long reservedOffset, int db, int slot, int flags, long address, int length) {
        int size = Frame.sizeForPayload(length);
        var chunk = full;
        long start = reservedOffset;
        while (start + size > chunk.capacity) {
            if (start <= chunk.capacity) {
                chunk = sealAndAddChunk(chunk, start, size);
                start = 0;
            } else {
                chunk = awaitSealed(chunk);
                start = chunk.reserve(size);
            }
        }
        return writeFrame(chunk, start, db, slot, flags, address, length);
    }

    private long writeFrame(Chunk chunk, long start, int db, int slot, int flags, long address, int length) {
        long frame = chunk.address + start;
        long end = chunk.startPosition + start + Frame.sizeForPayload(length);
        Frame.writeHeader(frame, db, slot, flags);
        Memory.copy(address, Frame.payloadAddress(frame), length);
        Frame.publishToReaders(frame, length);
        if (sleepers != 0) {
            wakeAllReaders();
        }
        return end;
    }

    Chunk currentChunk() {
        return currentChunk;
    }

    /// Called by the one thread whose reservation exceeded the chunk: adds a new chunk, whose first `size` bytes belong
    /// to the caller.
    Chunk sealAndAddChunk(Chunk full, long limit, int size) {
        var next = addChunk(full, limit, size);
        if (size > chunkBytes) {
            ChunkMemory.prefaultPages(next.address, size);
        }
        return next;
    }

    private Chunk addChunk(Chunk full, long limit, int size) {
        lock.lock();
        try {
            var spare = size <= chunkBytes ? spareChunks.poll() : null;
            var next = spare != null ? spare : newChunk(Math.max(size, chunkBytes));
            next.open(full.startPosition + limit, size);
            full.sealedBytes = limit;
            full.next = next;
            currentChunk = next;
            currentChunkChanged.signalAll();
            dropLaggingReaders(next.startPosition);
            if (readers.length == 0 || isShortOfMemory(size)) {
                recycleChunks(dropConsumedChunks(size));
            }
            fileProgress.onChunkAdded(next.startPosition);
            return next;
        } finally {
            lock.unlock();
        }
    }

    /// Waits until another thread has sealed `full`.
    private Chunk awaitSealed(Chunk full) {
        lock.lock();
        try {
            // The second condition is needed because `full` may have been reused meanwhile, and be the current chunk
            // again.
            while (currentChunk == full && full.tail() > full.capacity) {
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
            reader.wake();
        }
    }

    void addToSleepingReaderCount(int change) {
        int ignored = (int) SLEEPING_READER_COUNT_HANDLE.getAndAdd(this, change);
    }

    /// Appends frames at the positions they have in the master's journal. Only one thread may append.
    ///
    /// @param offset the position of the first frame; must be [#end()]
    /// @param length the total length of the frames, which must be complete
    /// @return the position after the last frame
    /// @throws IllegalArgumentException if `offset` is not the journal's end, or if the bytes are not whole frames;
    ///     nothing was appended
    public long appendFrames(long offset, long address, long length) {
        requireEndsAt(offset);
        Frame.requireWholeFrames(address, length);
        if (!isReplicatingFromMaster) {
            isReplicatingFromMaster = true;
        }
        long done = 0;
        while (done < length) {
            long groupBytes = Frame.totalBytes(address + done);
            while (done + groupBytes < length) {
                long longer = groupBytes + Frame.totalBytes(address + done + groupBytes);
                if (longer > FRAME_GROUP_BYTES_MAX) {
                    break;
                }
                groupBytes = longer;
            }
            appendFrameGroup(address + done, (int) groupBytes);
            done += groupBytes;
        }
        return offset + length;
    }

    /// Checks that frames for this position can be appended.
    ///
    /// @throws IllegalArgumentException if it is not the journal's end
    public void requireEndsAt(long offset) {
        if (offset != end()) {
            throw new IllegalArgumentException(
                    "frames for position %d, the journal ends at %d".formatted(offset, end()));
        }
    }

    /// Whether the latest records have come from a master, and not from clients of this node.
    boolean isReplicatingFromMaster() {
        return isReplicatingFromMaster;
    }

    private void appendFrameGroup(long address, int groupBytes) {
        var chunk = currentChunk;
        long start = chunk.reserve(groupBytes);
        while (start + groupBytes > chunk.capacity) {
            if (start <= chunk.capacity) {
                chunk = sealAndAddChunk(chunk, start, groupBytes);
                start = 0;
            } else {
                chunk = awaitSealed(chunk);
                start = chunk.reserve(groupBytes);
            }
        }
        for (int at = 0; at < groupBytes; at += Frame.totalBytes(address + at)) {
            addEpochOf(address + at, chunk.startPosition + start + at);
        }
        // Readers reach the later frames only after the first one, whose length is written last.
        long frame = chunk.address + start;
        Memory.copy(address + 4, frame + 4, groupBytes - 4);
        Frame.publishToReaders(frame, Frame.payloadLength(address));
        wakeSleepingReaders();
    }

    private void addEpochOf(long frame, long position) {
        if ((Frame.flags(frame) & Frame.FLAG_EPOCH) != 0) {
            var start = Frame.parseEpochStart(frame, position);
            if (epochs.canAppendEpoch(start.epoch(), start.coordinator())) {
                epochs = epochs.withEpoch(start.epoch(), start.offset(), start.coordinator());
            }
        }
    }

    /// The end of the last reservation: where the next record will begin.
    public long end() {
        while (true) {
            var chunk = currentChunk;
            long base = chunk.startPosition;
            long tail = chunk.tail();
            // The tail is beyond the capacity: another thread is about to seal the chunk, and only that thread knows
            // its end.
            if (tail <= chunk.capacity && chunk == currentChunk && base == chunk.startPosition) {
                return base + tail;
            }
            Thread.onSpinWait();
        }
    }

    /// The position up to which every record has been published. Equal to [#end()] while no append is in progress, for
    /// instance under all slot locks.
    public long publishedEnd() {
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
            while (publishedBytesInChunk < chunk.capacity) {
                int length = Frame.payloadLength(chunk.address + publishedBytesInChunk);
                if (length == 0) {
                    break;
                }
                publishedBytesInChunk += Frame.sizeForPayload(length);
            }
            var next = chunk.next;
            if (next == null || publishedBytesInChunk < chunk.sealedBytes) {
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
        return memory.allocatedBytes();
    }

    /// Position of the oldest byte that a new reader can get.
    public long backlogStart() {
        lock.lock();
        try {
            return oldestChunk.startPosition;
        } finally {
            lock.unlock();
        }
    }

    public EpochTable epochs() {
        return epochs;
    }

    /// Begins an epoch by appending its EPOCH record, which is this master's first record. Does not activate the
    /// journal.
    ///
    /// @param epoch newer than all in [#epochs()], or equal to the last one if the coordinator differs
    /// @param coordinator the id of the epoch's creator, at most 128 bytes
    /// @return the position after the record
    public long beginEpoch(long epoch, String coordinator) {
        var name = coordinator.getBytes(StandardCharsets.UTF_8);
        if (name.length > EpochTable.COORDINATOR_BYTES_MAX) {
            throw new IllegalArgumentException("a coordinator's name of %d bytes".formatted(name.length));
        }
        if (!epochs.canAppendEpoch(epoch, coordinator)) {
            throw new IllegalArgumentException("epoch %d is not newer than %d".formatted(epoch, epochs.epoch()));
        }
        isReplicatingFromMaster = false;
        int length = Long.BYTES + name.length;
        try (var arena = Arena.ofConfined()) {
            long payload = arena.allocate(length, 8).address();
            Memory.putLong(payload, epoch);
            Memory.copy(name, 0, payload + Long.BYTES, name.length);
            long end = append(0, Frame.NO_SLOT, Frame.FLAG_EPOCH, payload, length);
            epochs = epochs.withEpoch(epoch, end - Frame.sizeForPayload(length), coordinator);
            return end;
        }
    }

    /// Empties the journal and moves it to another position, after loading and after a full resynchronization. All
    /// readers are [lost][Reader#hasLostPosition()]. No thread may append meanwhile, so once the node serves
    /// clients, call it under all slot locks.
    public void resetTo(long offset, EpochTable epochs) {
        var dropped = new ArrayList<Chunk>();
        lock.lock();
        try {
            for (var reader : readers) {
                reader.markPositionLost();
            }
            var last = currentChunk;
            last.sealedBytes = Math.min(last.stopReservations(), last.capacity);
            var fresh = newChunk(chunkBytes);
            fresh.open(offset, 0);
            for (@Nullable Chunk chunk = oldestChunk; chunk != null; chunk = chunk.next) {
                dropChunk(chunk, dropped);
            }
            oldestChunk = fresh;
            publishedEndChunk = fresh;
            publishedBytesInChunk = 0;
            currentChunk = fresh;
            this.epochs = epochs;
            fileProgress.onJournalReset(offset);
            currentChunkChanged.signalAll();
            recycleChunks(dropped);
        } finally {
            lock.unlock();
        }
        wakeAllReaders();
        fileProgress.notifyDurableListeners(); // nobody needs to wait for the old history
    }

    /// Creates a reader for a replica. `from` must be the start of a frame that is still in memory, or the
    /// journal's end.
    ///
    /// @return null if the position is not available
    public @Nullable Reader openReader(long from) {
        return openReader(from, true);
    }

    /// @param isDroppable whether the reader is dropped if it is too far behind
    @Nullable
    Reader openReader(long from, boolean isDroppable) {
        lock.lock();
        try {
            if (from < oldestChunk.startPosition) {
                return null;
            }
            var chunk = oldestChunk;
            while (chunk.isSealed() && from > chunk.endPosition() && chunk.next != null) {
                chunk = chunk.next;
            }
            long offset = 0;
            while (chunk.startPosition + offset < from) {
                int length = offset < chunk.capacity ? Frame.payloadLength(chunk.address + offset) : 0;
                if (length == 0) {
                    return null;
                }
                offset += Frame.sizeForPayload(length);
            }
            if (chunk.startPosition + offset != from) {
                return null;
            }
            var reader = new Reader(this, chunk, offset, isDroppable);
            chunk.readerCount++;
            var more = Arrays.copyOf(readers, readers.length + 1);
            more[readers.length] = reader;
            readers = more;
            return reader;
        } finally {
            lock.unlock();
        }
    }

    /// Moves a reader that has read all of its chunk to the next one. Frees what is no longer needed.
    @Nullable
    Chunk advanceReader(Reader reader, Chunk passed) {
        List<Chunk> dropped;
        Chunk next;
        lock.lock();
        try {
            next = passed.next;
            if (next == null || reader.hasLostPosition()) {
                return null;
            }
            if (passed == publishedEndChunk) {
                // The reader has passed every frame of this chunk, so all of them are published.
                publishedEndChunk = next;
                publishedBytesInChunk = 0;
            }
            next.readerCount++;
            reader.setChunk(next);
            dropped = new ArrayList<>(dropConsumedChunks(0));
            unpinChunk(passed, dropped);
        } finally {
            lock.unlock();
        }
        recycleChunks(dropped);
        return next;
    }

    void closeReader(Reader reader, Chunk readerChunk) {
        List<Chunk> dropped;
        lock.lock();
        try {
            readers = Arrays.stream(readers).filter(each -> each != reader).toArray(Reader[]::new);
            dropped = new ArrayList<>();
            unpinChunk(readerChunk, dropped);
            dropped.addAll(dropConsumedChunks(0));
        } finally {
            lock.unlock();
        }
        recycleChunks(dropped);
    }

    private void unpinChunk(Chunk chunk, List<Chunk> dropped) {
        chunk.readerCount--;
        if (chunk.isDropped && chunk.readerCount == 0) {
            dropped.add(chunk);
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
        long held = memory.allocatedBytes();
        return backlogLimits.backlogBytesMax(held - neededBytes) < held;
    }

    /// Adds an empty chunk after a large record, because the last chunk cannot be freed.
    @GuardedBy("lock")
    private void sealLargeChunk() {
        var last = currentChunk;
        // The record fills its chunk, so the first further reservation finds the tail at the capacity.
        if (last.capacity > chunkBytes && last.reserve(Frame.HEADER_BYTES) == last.capacity) {
            sealAndAddChunk(last, last.capacity, 0);
        }
    }

    private void dropLaggingReaders(long end) {
        long configured = config.replicaLagBytesMax();
        long lagMax = Math.min(configured > 0 ? configured : Long.MAX_VALUE, backlogLimits.lagBytesMax());
        if (lagMax < Long.MAX_VALUE) {
            for (var reader : readers) {
                reader.markLostIfLagging(lagMax, end);
            }
        }
    }

    /// Removes the oldest chunks that no reader needs from the list, and returns those that can be reused.
    ///
    /// @param neededBytes memory that is about to be filled
    @GuardedBy("lock")
    private List<Chunk> dropConsumedChunks(long neededBytes) {
        long keptFrom = currentChunk.startPosition
                - backlogLimits.backlogBytesMax(currentChunk.startPosition - oldestChunk.startPosition - neededBytes);
        List<Chunk> dropped = List.of();
        while (true) {
            var oldest = oldestChunk;
            var next = oldest.next;
            if (next == null
                    || (oldest.startPosition >= keptFrom
                            && currentChunk.startPosition - oldest.endPosition() < config.backlogBytes())
                    || hasActiveReader(oldest)) {
                return dropped;
            }
            advancePublishedEnd();
            if (publishedEndChunk == oldest) {
                return dropped; // an append to it is still in progress
            }
            if (dropped.isEmpty()) {
                dropped = new ArrayList<>();
            }
            oldestChunk = next;
            dropChunk(oldest, dropped);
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

    private static void dropChunk(Chunk chunk, List<Chunk> dropped) {
        chunk.isDropped = true;
        if (chunk.readerCount == 0) {
            dropped.add(chunk);
        }
    }

    private void recycleChunks(List<Chunk> dropped) {
        for (var chunk : dropped) {
            if (chunk.capacity != chunkBytes || spareChunkCount() >= SPARE_CHUNKS_MAX) {
                memory.free(chunk.address, chunk.capacity);
                continue;
            }
            Memory.fill(chunk.address, chunk.sealedBytes, (byte) 0);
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
            memory.free(chunk.address, chunk.capacity);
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
        return new Chunk(memory.allocate(bytes), bytes);
    }

    /// Frees the memory. No thread may append any more, and all readers must already be closed.
    @Override
    public void close() {
        lock.lock();
        try {
            assert readers.length == 0 : "readers are still open";
            isClosed = true;
            for (@Nullable Chunk chunk = oldestChunk; chunk != null; chunk = chunk.next) {
                memory.free(chunk.address, chunk.capacity);
            }
            freeSpareChunks();
        } finally {
            lock.unlock();
        }
    }
}
