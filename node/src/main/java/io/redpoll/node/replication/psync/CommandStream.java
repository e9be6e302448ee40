package io.redpoll.node.replication.psync;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.redpoll.node.journal.BacklogLimits;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.journal.Reader;
import io.redpoll.node.journal.RecordText;
import io.redpoll.node.replication.stream.MemoryThrottle;
import io.redpoll.platform.bytes.GrowingBuffers;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.process.MemoryReservation;
import io.redpoll.platform.time.MonotonicClock;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The replication stream for replicas that are Redis servers: one sequence of commands for all of them, with one
/// replication id and offsets in bytes.
///
/// The stream begins where the snapshot for the first replica ends. A dedicated thread copies records from the journal
/// to the stream, and adds SELECT, MULTI and EXEC around them. The stream also has commands that are not in the
/// journal: PING, the request for acknowledgements, pub/sub messages. So a stream offset is not a journal position; the
/// mapping between the two is kept for recent offsets.
///
/// The bytes are in pieces outside the heap. A piece is freed when `repl-backlog-size` bytes follow it and every
/// replica has passed it, so that a replica that lost its connection can continue where it was. [PsyncReplicas]
/// decides how far replicas may be behind. If memory is short, [BacklogLimits] apply as well.
///
/// Guarded by this object's monitor. The thread holds the monitor while it copies a record, which is slow if a value is
/// large. So event loops do not take the monitor, but put their messages into a queue.
final class CommandStream implements Runnable {
    private static final Logger LOG = Logger.getLogger(CommandStream.class.getName());
    private static final int JOURNAL_READ_BATCH_BYTES = 128 << 10;

    /// Under a memory limit, pieces are so large that the C library gives their memory back at once.
    private static final int BACKLOG_CHUNK_BYTES = MemoryCeiling.MEMORY_LIMIT_BYTES == 0 ? 64 << 10 : 1 << 20;

    private static final int LARGE_RECORD_BYTES = 1 << 20;
    private static final long IDLE_WAIT_NS = TimeUnit.SECONDS.toNanos(1);
    private static final int OFFSET_MAPPINGS_MAX = 4096;

    /// The heap of a command that waits for the thread.
    private static final int QUEUED_COMMAND_HEAP_BYTES = 200;

    private static final byte[] GETACK_COMMAND =
            "*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n".getBytes(StandardCharsets.US_ASCII);

    private final String replicationId;
    private final Reader journalReader;
    private final LongSupplier backlogBytes;
    private final BacklogLimits backlogLimits = new BacklogLimits(MemoryCeiling.PROCESS);
    private final MonotonicClock clock;
    private final MemoryThrottle memoryThrottle;
    private final RecordText.Sink backlogSink = new RecordText.Sink() {
        @Override
        public void put(byte[] bytes) {
            append(bytes);
        }

        @Override
        public void put(long address, int length) {
            append(address, length);
        }
    };
    private final CommandTranslator translator = new CommandTranslator(backlogSink);
    private final Thread journalReaderThread;

    /// Commands that are not in the journal, until the thread adds them to the stream.
    private final Queue<ByteBuf> queuedCommands = new ConcurrentLinkedQueue<>();

    private final HeapAccount queueHeapAccount = HeapBudget.CLIENTS.openAccount(HeapBudget.CLIENTS.bytesMax() / 5);

    // Written under the monitor.
    private volatile boolean hasNoReplicas = true;
    private volatile boolean isEnded;

    // Guarded by the monitor.
    private final List<PsyncReplica> replicas = new ArrayList<>();
    private final List<Joining> joiningReplicas = new ArrayList<>();
    private final long[] mappedStreamOffsets = new long[OFFSET_MAPPINGS_MAX];
    private final long[] mappedJournalPositions = new long[OFFSET_MAPPINGS_MAX];
    private long offsetMappingCount;
    private Piece oldestBacklogChunk;
    private Piece newestBacklogChunk;
    private long endOffset;
    private long convertedJournalPosition;
    private long largestRecordBytes;
    private long largestRecordEndOffset;
    private long pendingGetAckJournalPosition;

    private record Joining(PsyncReplica replica, long startJournalPosition) {}

    /// Some bytes of the stream. Only the last piece grows.
    private static final class Piece {
        final long startOffset;
        final ByteBuf bytes = GrowingBuffers.allocate(ByteBufAllocator.DEFAULT, BACKLOG_CHUNK_BYTES);

        @Nullable
        Piece next;

        Piece(long startOffset) {
            this.startOffset = startOffset;
        }

        long endOffset() {
            return startOffset + bytes.writerIndex();
        }
    }

    /// A replica's position in the stream. Guarded by the stream's monitor.
    static final class Cursor {
        private Piece piece;
        private int offsetInChunk;

        private Cursor(Piece piece, int offsetInChunk) {
            this.piece = piece;
            this.offsetInChunk = offsetInChunk;
        }

        long offset() {
            return piece.startOffset + offsetInChunk;
        }
    }

    /// @param journalReader a reader of the journal, at the position where the stream begins; closed when the
    ///     stream ends
    /// @param backlogBytes `repl-backlog-size`
    CommandStream(String replicationId, Reader journalReader, LongSupplier backlogBytes, MonotonicClock clock) {
        this.replicationId = replicationId;
        this.journalReader = journalReader;
        this.backlogBytes = backlogBytes;
        this.clock = clock;
        this.memoryThrottle = new MemoryThrottle(MemoryCeiling.PROCESS, clock);
        this.convertedJournalPosition = journalReader.endPosition();
        this.endOffset = convertedJournalPosition;
        this.oldestBacklogChunk = new Piece(endOffset);
        this.newestBacklogChunk = oldestBacklogChunk;
        recordOffsetMapping();
        this.journalReaderThread =
                Thread.ofPlatform().name("replica-stream").daemon().unstarted(this);
    }

    void start() {
        journalReaderThread.start();
    }

    String replicationId() {
        return replicationId;
    }

    boolean isEnded() {
        return isEnded;
    }

    /// Sends the stream to a replica, from a position of the journal that the stream has not reached yet. The
    /// replica gets the offset when the stream reaches it.
    ///
    /// @return false if the stream has ended
    synchronized boolean addReplica(PsyncReplica replica, long startJournalPosition) {
        if (isEnded) {
            return false;
        }
        removeReplica(replica);
        translator.includeReplica(replica.version());
        joiningReplicas.add(new Joining(replica, startJournalPosition));
        hasNoReplicas = false;
        startJoiningReplicas(convertedJournalPosition);
        return true;
    }

    /// Resumes the stream of a replica after an offset.
    ///
    /// @return false if the bytes after it are not in memory any more, or do not exist yet
    synchronized boolean tryResumeReplica(PsyncReplica replica, String requestedId, long offset) {
        if (isEnded
                || !replicationId.equals(requestedId)
                || offset < oldestBacklogChunk.startOffset
                || offset > endOffset) {
            return false;
        }
        var piece = oldestBacklogChunk;
        for (var next = piece.next; next != null && offset > piece.endOffset(); next = piece.next) {
            piece = next;
        }
        translator.includeReplica(replica.version());
        replicas.add(replica);
        hasNoReplicas = false;
        replica.startStreamingAt(new Cursor(piece, (int) (offset - piece.startOffset)));
        return true;
    }

    synchronized void removeReplica(PsyncReplica replica) {
        replicas.remove(replica);
        joiningReplicas.removeIf(each -> each.replica == replica);
        hasNoReplicas = replicas.isEmpty() && joiningReplicas.isEmpty();
        trimBacklog(0);
    }

    boolean hasNoReplicas() {
        return hasNoReplicas;
    }

    /// Returns up to `bytesMax` bytes from a replica's position, and advances that position; null if there are no new
    /// bytes. The caller must release the buffer.
    synchronized @Nullable ByteBuf readBytesAndAdvance(Cursor cursor, int bytesMax) {
        var piece = cursor.piece;
        var next = piece.next;
        if (cursor.offsetInChunk == piece.bytes.writerIndex() && next != null) {
            piece = next;
            cursor.piece = piece;
            cursor.offsetInChunk = 0;
        }
        int length = Math.min(bytesMax, piece.bytes.writerIndex() - cursor.offsetInChunk);
        if (length == 0 || isEnded) {
            return null;
        }
        var slice = piece.bytes.retainedSlice(cursor.offsetInChunk, length);
        cursor.offsetInChunk += length;
        return slice;
    }

    /// How many bytes a replica's position is behind the end of the stream. The largest record is not counted, so that
    /// a single value larger than `client-output-buffer-limit` does not make a replica count as slow.
    synchronized long lagBytes(Cursor cursor) {
        long unsentBytes = unsentBytes(cursor);
        return cursor.offset() < largestRecordEndOffset ? Math.max(0, unsentBytes - largestRecordBytes) : unsentBytes;
    }

    synchronized long endOffset() {
        return endOffset;
    }

    /// Bytes in memory.
    synchronized long bufferedBytes() {
        return endOffset - oldestBacklogChunk.startOffset;
    }

    /// The journal position that corresponds to an offset in the stream; 0 if it is no longer known.
    synchronized long journalPositionAt(long offset) {
        for (long i = offsetMappingCount - 1; i >= Math.max(0, offsetMappingCount - OFFSET_MAPPINGS_MAX); i--) {
            int index = (int) (i % OFFSET_MAPPINGS_MAX);
            if (mappedStreamOffsets[index] <= offset) {
                return mappedJournalPositions[index];
            }
        }
        return 0;
    }

    /// Adds a command that is not in the journal. Returns at once; the stream's thread writes the command soon.
    ///
    /// @param command the encoded command; the stream releases it, and drops it if too many are waiting
    void enqueueCommand(ByteBuf command) {
        if (queueHeapAccount.usedBytes() >= queueHeapAccount.bytesMax()) {
            command.release();
            return;
        }
        queueHeapAccount.forceCharge(QUEUED_COMMAND_HEAP_BYTES);
        queuedCommands.add(command);
        if (isEnded) {
            dropQueuedCommands();
        } else {
            journalReader.wakeIfAwaitingAppend();
        }
    }

    /// Like [#enqueueCommand(ByteBuf)].
    void enqueueCommand(byte[] command) {
        enqueueCommand(Unpooled.directBuffer(command.length).writeBytes(command));
    }

    private @Nullable ByteBuf pollQueuedCommand() {
        var command = queuedCommands.poll();
        if (command != null) {
            queueHeapAccount.release(QUEUED_COMMAND_HEAP_BYTES);
        }
        return command;
    }

    private void dropQueuedCommands() {
        for (var command = pollQueuedCommand(); command != null; command = pollQueuedCommand()) {
            command.release();
        }
    }

    private synchronized boolean appendQueuedCommands() {
        boolean hasAppended = false;
        long endOffsetMax = endOffset + LARGE_RECORD_BYTES;
        for (var command = pollQueuedCommand(); command != null; command = pollQueuedCommand()) {
            if (!hasNoReplicas) {
                append(command.memoryAddress() + command.readerIndex(), command.readableBytes());
                hasAppended = true;
            }
            command.release();
            if (endOffset >= endOffsetMax) {
                break;
            }
        }
        if (hasAppended) {
            recordOffsetMapping();
        }
        return hasAppended;
    }

    /// Asks all replicas for their offset, once everything up to a position of the journal was sent to them.
    void askForAcknowledgements(long journalPositionToAck) {
        boolean isAlreadyInStream;
        synchronized (this) {
            isAlreadyInStream = journalPositionToAck <= convertedJournalPosition;
            if (!isAlreadyInStream) {
                pendingGetAckJournalPosition = Math.max(pendingGetAckJournalPosition, journalPositionToAck);
            }
        }
        if (isAlreadyInStream) {
            enqueueCommand(GETACK_COMMAND);
        }
    }

    @Override
    public void run() {
        try {
            while (!isEnded()) {
                boolean hasAppended = readJournal();
                hasAppended |= appendQueuedCommands();
                enforceBacklogLimits();
                if (hasAppended) {
                    sendPending();
                } else if (journalReader.hasLostPosition()) {
                    end("the journal was reset, or the replica is too slow");
                } else {
                    journalReader.awaitAppend(IDLE_WAIT_NS, () -> !queuedCommands.isEmpty());
                }
            }
        } catch (RuntimeException e) {
            LOG.log(Level.SEVERE, "Replication to Redis servers failed", e);
            end("an internal error of the master");
        } finally {
            close();
        }
    }

    private boolean readJournal() {
        boolean hasRecords = journalReader.pollFrames(JOURNAL_READ_BATCH_BYTES);
        if (journalReader.polledBytes() < LARGE_RECORD_BYTES) {
            appendJournalRecords();
            return hasRecords;
        }
        trimBacklog(journalReader.polledBytes());
        memoryThrottle.awaitRoom(journalReader.polledBytes());
        try (var memoryReservation = new MemoryReservation(MemoryCeiling.PROCESS)) {
            if (memoryReservation.releaseAndTryReserve(journalReader.polledBytes())) {
                appendJournalRecords();
            } else {
                end("there is no memory to send a write of %d bytes".formatted(journalReader.polledBytes()));
            }
        }
        return hasRecords;
    }

    private synchronized void appendJournalRecords() {
        long batchJournalPosition = journalReader.position();
        long address = journalReader.polledAddress();
        for (int frameOffset = 0;
                frameOffset < journalReader.polledBytes() && !isEnded;
                frameOffset += Frame.totalBytes(address + frameOffset)) {
            startJoiningReplicas(batchJournalPosition + frameOffset);
            translator.writeRecord(address + frameOffset);
            trackLargestRecord(Frame.payloadLength(address + frameOffset));
        }
        convertedJournalPosition = journalReader.endPosition();
        startJoiningReplicas(convertedJournalPosition);
        if (journalReader.polledBytes() > 0) {
            recordOffsetMapping();
        }
        if (pendingGetAckJournalPosition > 0 && pendingGetAckJournalPosition <= convertedJournalPosition) {
            pendingGetAckJournalPosition = 0;
            append(GETACK_COMMAND);
            recordOffsetMapping();
        }
    }

    /// Frees the pieces that are not needed any more. If memory is short, disconnects slow replicas.
    private void enforceBacklogLimits() {
        trimBacklog(0);
        boolean isLargeRecordGraceOver = backlogLimits.isLargeRecordGraceOver(clock.nowNs());
        long lagBytesMax = backlogLimits.lagBytesMax();
        if (lagBytesMax == Long.MAX_VALUE) {
            return;
        }
        for (var replica : replicas()) {
            var cursor = replica.cursor();
            if (cursor != null && (isLargeRecordGraceOver ? unsentBytes(cursor) : lagBytes(cursor)) > lagBytesMax) {
                replica.disconnect("it is too far behind for the memory that is left");
            }
        }
    }

    private synchronized long unsentBytes(Cursor cursor) {
        return endOffset - cursor.offset();
    }

    private void trackLargestRecord(int recordBytes) {
        if (recordBytes >= LARGE_RECORD_BYTES
                && (recordBytes >= largestRecordBytes || oldestBacklogChunk.startOffset >= largestRecordEndOffset)) {
            largestRecordBytes = recordBytes;
            largestRecordEndOffset = endOffset;
        }
    }

    /// Starts to send the stream to the replicas that were waiting for this position. The next record repeats SELECT,
    /// because these replicas do not know which database is selected.
    private void startJoiningReplicas(long reachedJournalPosition) {
        for (var each : List.copyOf(joiningReplicas)) {
            if (each.startJournalPosition <= reachedJournalPosition) {
                joiningReplicas.remove(each);
                replicas.add(each.replica);
                translator.resetSelectedDb();
                each.replica.startStreamingAt(new Cursor(newestBacklogChunk, newestBacklogChunk.bytes.writerIndex()));
            }
        }
    }

    private void append(byte[] bytes) {
        for (int copiedBytes = 0; copiedBytes < bytes.length; ) {
            var piece = writableChunk();
            int length = Math.min(bytes.length - copiedBytes, piece.bytes.writableBytes());
            piece.bytes.writeBytes(bytes, copiedBytes, length);
            copiedBytes += length;
            endOffset += length;
        }
    }

    private void append(long address, int bytes) {
        for (int copiedBytes = 0; copiedBytes < bytes; ) {
            var piece = writableChunk();
            int length = Math.min(bytes - copiedBytes, piece.bytes.writableBytes());
            int writeIndex = piece.bytes.writerIndex();
            Memory.copy(address + copiedBytes, piece.bytes.memoryAddress() + writeIndex, length);
            piece.bytes.writerIndex(writeIndex + length);
            copiedBytes += length;
            endOffset += length;
        }
    }

    private Piece writableChunk() {
        var piece = newestBacklogChunk;
        if (!piece.bytes.isWritable()) {
            piece = new Piece(endOffset);
            newestBacklogChunk.next = piece;
            newestBacklogChunk = piece;
        }
        return piece;
    }

    /// Records which journal position corresponds to the current end of the stream.
    private void recordOffsetMapping() {
        int index = (int) (offsetMappingCount % OFFSET_MAPPINGS_MAX);
        mappedStreamOffsets[index] = endOffset;
        mappedJournalPositions[index] = convertedJournalPosition;
        offsetMappingCount++;
    }

    /// @param neededBytes memory that is about to be filled
    private synchronized void trimBacklog(long neededBytes) {
        if (isEnded || oldestBacklogChunk.next == null) {
            return;
        }
        long backlogStartOffset = endOffset
                - Math.min(backlogBytes.getAsLong(), backlogLimits.backlogBytesMax(bufferedBytes() - neededBytes));
        for (var next = oldestBacklogChunk.next;
                next != null
                        && oldestBacklogChunk.endOffset() <= backlogStartOffset
                        && !isChunkNeededByReplica(oldestBacklogChunk);
                next = oldestBacklogChunk.next) {
            oldestBacklogChunk.bytes.release();
            oldestBacklogChunk = next;
        }
    }

    private boolean isChunkNeededByReplica(Piece piece) {
        for (var replica : replicas) {
            var cursor = replica.cursor();
            if (cursor != null && cursor.piece == piece) {
                return true;
            }
        }
        return false;
    }

    private void sendPending() {
        for (var replica : replicas()) {
            replica.sendPending();
        }
    }

    synchronized List<PsyncReplica> replicas() {
        return List.copyOf(replicas);
    }

    /// Ends the stream and disconnects all replicas, because the data from now on has another history.
    void end(String reason) {
        List<PsyncReplica> replicasToDisconnect;
        synchronized (this) {
            if (isEnded) {
                return;
            }
            isEnded = true;
            replicasToDisconnect = new ArrayList<>(replicas);
            joiningReplicas.forEach(each -> replicasToDisconnect.add(each.replica));
        }
        replicasToDisconnect.forEach(replica -> replica.disconnect(reason));
        journalReader.wakeIfAwaitingAppend();
    }

    private synchronized void close() {
        journalReader.close();
        dropQueuedCommands();
        for (@Nullable Piece piece = oldestBacklogChunk; piece != null; piece = piece.next) {
            piece.bytes.release();
        }
        replicas.clear();
        joiningReplicas.clear();
        Arrays.fill(mappedStreamOffsets, 0);
    }

    /// Returns when the stream does not read the journal any more.
    void awaitEnd() throws InterruptedException {
        journalReaderThread.join();
    }
}
