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
    private static final int BATCH_BYTES = 128 << 10;

    /// Under a memory limit, pieces are so large that the C library gives their memory back at once.
    private static final int PIECE_BYTES = MemoryCeiling.LIMIT_BYTES == 0 ? 64 << 10 : 1 << 20;

    private static final int LARGE_BYTES = 1 << 20;
    private static final long SLEEP_NS = TimeUnit.SECONDS.toNanos(1);
    private static final int POSITIONS_MAX = 4096;

    /// The heap of a command that waits for the thread.
    private static final int QUEUED_COMMAND_BYTES = 200;

    private static final byte[] GETACK =
            "*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n".getBytes(StandardCharsets.US_ASCII);

    private final String id;
    private final Reader reader;
    private final LongSupplier backlogBytes;
    private final BacklogLimits limits = new BacklogLimits(MemoryCeiling.PROCESS);
    private final MonotonicClock clock;
    private final MemoryThrottle throttle;
    private final RecordText text = new RecordText();
    private final RecordText.Sink sink = new RecordText.Sink() {
        @Override
        public void put(byte[] bytes) {
            append(bytes);
        }

        @Override
        public void put(long address, int length) {
            append(address, length);
        }
    };
    private final Thread thread;

    /// Commands that are not in the journal, until the thread adds them to the stream.
    private final Queue<ByteBuf> queuedCommands = new ConcurrentLinkedQueue<>();

    private final HeapAccount queuedHeap = HeapBudget.CLIENTS.openAccount(HeapBudget.CLIENTS.bytesMax() / 5);

    // Written under the monitor.
    private volatile boolean isUnused = true;
    private volatile boolean ended;

    // Guarded by the monitor.
    private final List<PsyncReplica> replicas = new ArrayList<>();
    private final List<Joining> joining = new ArrayList<>();
    private final long[] offsets = new long[POSITIONS_MAX];
    private final long[] positions = new long[POSITIONS_MAX];
    private long positionCount;
    private Piece first;
    private Piece last;
    private long end;
    private long position;
    private long largeBytes;
    private long largeEnd;
    private long acknowledgementsWantedAt;

    private record Joining(PsyncReplica replica, long position) {}

    /// Some bytes of the stream. Only the last piece grows.
    private static final class Piece {
        final long start;
        final ByteBuf bytes = GrowingBuffers.allocate(ByteBufAllocator.DEFAULT, PIECE_BYTES);

        @Nullable
        Piece next;

        Piece(long start) {
            this.start = start;
        }

        long end() {
            return start + bytes.writerIndex();
        }
    }

    /// A replica's position in the stream. Guarded by the stream's monitor.
    static final class Cursor {
        private Piece piece;
        private int at;

        private Cursor(Piece piece, int at) {
            this.piece = piece;
            this.at = at;
        }

        long offset() {
            return piece.start + at;
        }
    }

    /// @param reader a reader of the journal, at the position where the stream begins; closed when the stream ends
    /// @param backlogBytes `repl-backlog-size`
    CommandStream(String id, Reader reader, LongSupplier backlogBytes, MonotonicClock clock) {
        this.id = id;
        this.reader = reader;
        this.backlogBytes = backlogBytes;
        this.clock = clock;
        this.throttle = new MemoryThrottle(MemoryCeiling.PROCESS, clock);
        this.position = reader.endPosition();
        this.end = position;
        this.first = new Piece(end);
        this.last = first;
        recordPosition();
        this.thread = Thread.ofPlatform().name("replica-stream").daemon().unstarted(this);
    }

    void start() {
        thread.start();
    }

    String id() {
        return id;
    }

    boolean isOver() {
        return ended;
    }

    /// Sends the stream to a replica, from a position of the journal that the stream has not reached yet. The
    /// replica gets the offset when the stream reaches it.
    ///
    /// @return false if the stream has ended
    synchronized boolean join(PsyncReplica replica, long from) {
        if (ended) {
            return false;
        }
        leave(replica);
        joining.add(new Joining(replica, from));
        isUnused = false;
        startJoiningReplicas(position);
        return true;
    }

    /// Resumes the stream of a replica after an offset.
    ///
    /// @return false if the bytes after it are not in memory any more, or do not exist yet
    synchronized boolean resume(PsyncReplica replica, String replicationId, long offset) {
        if (ended || !id.equals(replicationId) || offset < first.start || offset > end) {
            return false;
        }
        var piece = first;
        for (var next = piece.next; next != null && offset > piece.end(); next = piece.next) {
            piece = next;
        }
        replicas.add(replica);
        isUnused = false;
        replica.begin(new Cursor(piece, (int) (offset - piece.start)));
        return true;
    }

    synchronized void leave(PsyncReplica replica) {
        replicas.remove(replica);
        joining.removeIf(each -> each.replica == replica);
        isUnused = replicas.isEmpty() && joining.isEmpty();
        freeSentPieces(0);
    }

    boolean isUnused() {
        return isUnused;
    }

    /// Returns up to `bytesMax` bytes from a replica's position, and advances that position; null if there are no new
    /// bytes. The caller must release the buffer.
    synchronized @Nullable ByteBuf take(Cursor cursor, int bytesMax) {
        var piece = cursor.piece;
        var next = piece.next;
        if (cursor.at == piece.bytes.writerIndex() && next != null) {
            piece = next;
            cursor.piece = piece;
            cursor.at = 0;
        }
        int length = Math.min(bytesMax, piece.bytes.writerIndex() - cursor.at);
        if (length == 0 || ended) {
            return null;
        }
        var taken = piece.bytes.retainedSlice(cursor.at, length);
        cursor.at += length;
        return taken;
    }

    /// How many bytes a replica's position is behind the end of the stream. The largest record is not counted, so that
    /// a single value larger than `client-output-buffer-limit` does not make a replica count as slow.
    synchronized long behind(Cursor cursor) {
        long behind = unsentBytes(cursor);
        return cursor.offset() < largeEnd ? Math.max(0, behind - largeBytes) : behind;
    }

    synchronized long end() {
        return end;
    }

    /// Bytes in memory.
    synchronized long heldBytes() {
        return end - first.start;
    }

    /// The journal position that corresponds to an offset in the stream; 0 if it is no longer known.
    synchronized long positionAt(long offset) {
        for (long i = positionCount - 1; i >= Math.max(0, positionCount - POSITIONS_MAX); i--) {
            int index = (int) (i % POSITIONS_MAX);
            if (offsets[index] <= offset) {
                return positions[index];
            }
        }
        return 0;
    }

    /// Adds a command that is not in the journal. Returns at once; the stream's thread writes the command soon.
    ///
    /// @param command the encoded command; the stream releases it, and drops it if too many are waiting
    void add(ByteBuf command) {
        if (queuedHeap.usedBytes() >= queuedHeap.bytesMax()) {
            command.release();
            return;
        }
        queuedHeap.charge(QUEUED_COMMAND_BYTES);
        queuedCommands.add(command);
        if (ended) {
            dropQueued();
        } else {
            reader.wake();
        }
    }

    /// Like [#add(ByteBuf)].
    void add(byte[] command) {
        add(Unpooled.directBuffer(command.length).writeBytes(command));
    }

    private @Nullable ByteBuf pollQueued() {
        var command = queuedCommands.poll();
        if (command != null) {
            queuedHeap.release(QUEUED_COMMAND_BYTES);
        }
        return command;
    }

    private void dropQueued() {
        for (var command = pollQueued(); command != null; command = pollQueued()) {
            command.release();
        }
    }

    private synchronized boolean appendQueuedCommands() {
        boolean hasAppended = false;
        long endMax = end + LARGE_BYTES;
        for (var command = pollQueued(); command != null; command = pollQueued()) {
            if (!isUnused) {
                append(command.memoryAddress() + command.readerIndex(), command.readableBytes());
                hasAppended = true;
            }
            command.release();
            if (end >= endMax) {
                break;
            }
        }
        if (hasAppended) {
            recordPosition();
        }
        return hasAppended;
    }

    /// Asks all replicas for their offset, once everything up to a position of the journal was sent to them.
    void askForAcknowledgements(long upTo) {
        boolean now;
        synchronized (this) {
            now = upTo <= position;
            if (!now) {
                acknowledgementsWantedAt = Math.max(acknowledgementsWantedAt, upTo);
            }
        }
        if (now) {
            add(GETACK);
        }
    }

    @Override
    public void run() {
        try {
            while (!isOver()) {
                boolean hasAppended = readJournal();
                hasAppended |= appendQueuedCommands();
                freeMemory();
                if (hasAppended) {
                    sendPending();
                } else if (reader.isLost()) {
                    end("the journal was reset, or the replica is too slow");
                } else {
                    reader.awaitAppend(SLEEP_NS, () -> !queuedCommands.isEmpty());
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
        boolean found = reader.poll(BATCH_BYTES);
        if (reader.polledBytes() < LARGE_BYTES) {
            copyRecords();
            return found;
        }
        freeSentPieces(reader.polledBytes());
        throttle.await(reader.polledBytes());
        try (var room = new MemoryReservation(MemoryCeiling.PROCESS)) {
            if (room.tryReserveNextStep(reader.polledBytes())) {
                copyRecords();
            } else {
                end("there is no memory to send a write of %d bytes".formatted(reader.polledBytes()));
            }
        }
        return found;
    }

    private synchronized void copyRecords() {
        long from = reader.position();
        long address = reader.polledAddress();
        for (int at = 0; at < reader.polledBytes() && !ended; at += Frame.size(address + at)) {
            startJoiningReplicas(from + at);
            text.write(address + at, sink);
            noteLarge(Frame.payloadLength(address + at));
        }
        position = reader.endPosition();
        startJoiningReplicas(position);
        if (reader.polledBytes() > 0) {
            recordPosition();
        }
        if (acknowledgementsWantedAt > 0 && acknowledgementsWantedAt <= position) {
            acknowledgementsWantedAt = 0;
            append(GETACK);
            recordPosition();
        }
    }

    /// Frees the pieces that are not needed any more. If memory is short, disconnects slow replicas.
    private void freeMemory() {
        freeSentPieces(0);
        boolean isGraceOver = limits.isGraceOver(clock.nowNs());
        long lagMax = limits.lagBytesMax();
        if (lagMax == Long.MAX_VALUE) {
            return;
        }
        for (var replica : all()) {
            var cursor = replica.cursor();
            if (cursor != null && (isGraceOver ? unsentBytes(cursor) : behind(cursor)) > lagMax) {
                replica.end("it is too far behind for the memory that is left");
            }
        }
    }

    private synchronized long unsentBytes(Cursor cursor) {
        return end - cursor.offset();
    }

    private void noteLarge(int bytes) {
        if (bytes >= LARGE_BYTES && (bytes >= largeBytes || first.start >= largeEnd)) {
            largeBytes = bytes;
            largeEnd = end;
        }
    }

    /// Starts to send the stream to the replicas that were waiting for this position. The next record repeats SELECT,
    /// because these replicas do not know which database is selected.
    private void startJoiningReplicas(long at) {
        for (var each : List.copyOf(joining)) {
            if (each.position <= at) {
                joining.remove(each);
                replicas.add(each.replica);
                text.begin();
                each.replica.begin(new Cursor(last, last.bytes.writerIndex()));
            }
        }
    }

    private void append(byte[] bytes) {
        for (int done = 0; done < bytes.length; ) {
            var piece = writablePiece();
            int length = Math.min(bytes.length - done, piece.bytes.writableBytes());
            piece.bytes.writeBytes(bytes, done, length);
            done += length;
            end += length;
        }
    }

    private void append(long address, int bytes) {
        for (int done = 0; done < bytes; ) {
            var piece = writablePiece();
            int length = Math.min(bytes - done, piece.bytes.writableBytes());
            int to = piece.bytes.writerIndex();
            Memory.copy(address + done, piece.bytes.memoryAddress() + to, length);
            piece.bytes.writerIndex(to + length);
            done += length;
            end += length;
        }
    }

    private Piece writablePiece() {
        var piece = last;
        if (!piece.bytes.isWritable()) {
            piece = new Piece(end);
            last.next = piece;
            last = piece;
        }
        return piece;
    }

    /// Records which journal position corresponds to the current end of the stream.
    private void recordPosition() {
        int index = (int) (positionCount % POSITIONS_MAX);
        offsets[index] = end;
        positions[index] = position;
        positionCount++;
    }

    /// @param neededBytes memory that is about to be filled
    private synchronized void freeSentPieces(long neededBytes) {
        if (ended || first.next == null) {
            return;
        }
        long backlogFrom = end - Math.min(backlogBytes.getAsLong(), limits.backlogBytesMax(heldBytes() - neededBytes));
        for (var next = first.next; next != null && first.end() <= backlogFrom && !isNeeded(first); next = first.next) {
            first.bytes.release();
            first = next;
        }
    }

    private boolean isNeeded(Piece piece) {
        for (var replica : replicas) {
            var cursor = replica.cursor();
            if (cursor != null && cursor.piece == piece) {
                return true;
            }
        }
        return false;
    }

    private void sendPending() {
        for (var replica : all()) {
            replica.sendPending();
        }
    }

    synchronized List<PsyncReplica> all() {
        return List.copyOf(replicas);
    }

    /// Ends the stream and disconnects all replicas, because the data from now on has another history.
    void end(String reason) {
        List<PsyncReplica> left;
        synchronized (this) {
            if (ended) {
                return;
            }
            ended = true;
            left = new ArrayList<>(replicas);
            joining.forEach(each -> left.add(each.replica));
        }
        left.forEach(replica -> replica.end(reason));
        reader.wake();
    }

    private synchronized void close() {
        reader.close();
        dropQueued();
        for (@Nullable Piece piece = first; piece != null; piece = piece.next) {
            piece.bytes.release();
        }
        replicas.clear();
        joining.clear();
        Arrays.fill(offsets, 0);
    }

    /// Returns when the stream does not read the journal any more.
    void awaitEnd() throws InterruptedException {
        thread.join();
    }
}
