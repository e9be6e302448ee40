package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.JournalConfig.Fsync;
import io.redpoll.node.metrics.Clock;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The thread that writes the journal to the append-only file, which consists of the files of an [AofDirectory].
///
/// ## When it writes
///
/// While there are new records, the thread alternates between writing them and sleeping for a millisecond; no append
/// has to wake it. After a tenth of a second without records it sleeps until an append wakes it. With `appendfsync
/// always` it does not sleep in between: it writes and flushes everything that was appended during the last flush, so
/// that one flush serves every waiting session (*group commit*).
///
/// With `everysec`, another thread flushes the file, so that a slow disk does not delay the writes: a record is passed
/// to the operating system about a millisecond after its reply. From then on it survives a crash of the process. No
/// event loop waits for the disk; if the file falls too far behind, writes pause ([FileProgress#isCongested()]).
///
/// If the disk is full and the [DiskReserve] is used up, the thread waits for room, and then continues in the middle of
/// its batch. Any other I/O error is fatal.
///
/// The writer's thread owns `current`, `batch` and `reader`. This object's monitor guards the rewrites. The class is
/// long because writing, flushing and the switch to the next increment share that thread and its position.
public final class AofWriter implements AutoCloseable {
    private static final int BATCHES_AT_ONCE = 64;

    /// Each failed rewrite leaves an increment. Beyond this number, a rewrite uses the current one if it has no
    /// records, so that attempts on a full disk do not use up its reserve.
    private static final int INCREMENTS_MAX = 8;

    private static final long NAP_NS = TimeUnit.MILLISECONDS.toNanos(1);

    /// No client has got a reply from a replica, so its file may be further behind.
    private static final long REPLICA_NAP_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private static final int NAPS_MAX = 100;
    private static final long SLEEP_NS = TimeUnit.MILLISECONDS.toNanos(200);

    /// The longest sleep once everything is written and flushed.
    private static final long IDLE_SLEEP_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long FULL_DISK_RETRY_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private static final long SECOND_NS = TimeUnit.SECONDS.toNanos(1);

    private final Journal journal;
    private final Disk disk;
    private final Clock clock;
    private final Consumer<IOException> fatal;
    private final Thread thread;
    private final AofDirectory files;

    private volatile JournalConfig config;
    private volatile Reader reader;
    private volatile @Nullable IOException failure;
    private volatile boolean closing;
    private volatile long closingAt;
    private volatile boolean isSwitchedOff;

    /// Whether the thread is in the middle of a batch for which the disk has no room.
    private volatile boolean isWaitingForRoom;

    // Used only by the writer's thread.
    private final AofBatch batch;
    private EpochTable epochs;
    private long generation;
    private long position;

    /// The position at which `current` begins; -1 if it was reopened.
    private long incrementBeganAt = -1;

    private CompletableFuture<?> forcing = CompletableFuture.completedFuture(null);
    private long syncedAtNs = System.nanoTime();
    private int naps;

    private volatile @Nullable IncrementalAofFile current;

    /// The position up to which the files are on disk. Written by the thread that flushes them.
    private volatile long synced;

    private volatile long baselineBytes;

    /// The latest rewrite, and the rewrite whose start position (its cut) the writer's thread has not reached yet.
    /// Written with this object's monitor held.
    private volatile @Nullable BaseRewrite rewrite;

    private volatile @Nullable BaseRewrite pending;

    /// Starts a writer that appends to the loaded files, or creates the first files. Also activates the journal, which
    /// must be at [AofLoadResult#end()], or ahead of it by records that are still in memory.
    ///
    /// @param fatal called once if writing or flushing fails. Nothing is written after that, so the process must
    ///     stop
    public static AofWriter start(
            Journal journal,
            JournalConfig config,
            Disk disk,
            Clock clock,
            AofLoadResult loaded,
            Consumer<IOException> fatal)
            throws IOException {
        var writer = unstarted(journal, config, disk, clock, loaded, fatal);
        writer.thread.start();
        return writer;
    }

    /// Like [#start], but without a thread: the caller calls [#work()] instead.
    public static AofWriter unstarted(
            Journal journal,
            JournalConfig config,
            Disk disk,
            Clock clock,
            AofLoadResult loaded,
            Consumer<IOException> fatal)
            throws IOException {
        var writer = new AofWriter(journal, config, disk, clock, loaded.end(), loaded.epochs(), fatal);
        try {
            writer.resume(loaded);
        } catch (IOException e) {
            writer.release();
            throw e;
        }
        return writer;
    }

    /// Starts a writer when `appendonly` is switched on at runtime. It writes nothing before the first
    /// [#begin(boolean)]. The files are valid once that rewrite is committed; [FileProgress#durable()] stays 0
    /// until then.
    public static AofWriter startEmpty(
            Journal journal, JournalConfig config, Disk disk, Clock clock, Consumer<IOException> fatal)
            throws IOException {
        var writer = new AofWriter(journal, config, disk, clock, journal.publishedEnd(), journal.epochs(), fatal);
        try {
            writer.files.open(Manifest.read(disk, config.path(), config.appendFile()));
        } catch (IOException e) {
            writer.release();
            throw e;
        }
        writer.thread.start();
        return writer;
    }

    private AofWriter(
            Journal journal,
            JournalConfig config,
            Disk disk,
            Clock clock,
            long position,
            EpochTable epochs,
            Consumer<IOException> fatal)
            throws IOException {
        this.journal = journal;
        this.config = config;
        this.disk = disk;
        this.clock = clock;
        this.files = new AofDirectory(disk, config.path(), config.appendFile());
        this.fatal = fatal;
        this.position = position;
        this.epochs = epochs;
        this.generation = journal.file().generation();
        disk.createDirectories(config.path());
        var opened = journal.reader(position, false);
        if (opened == null) {
            throw new IllegalStateException("the journal ends at %d, not at %d".formatted(journal.end(), position));
        }
        this.reader = opened;
        this.batch = new AofBatch(epochs.epoch());
        this.thread = Thread.ofPlatform().name("aof").daemon(true).unstarted(this::run);
        journal.activate();
        journal.file().writtenTo(position, generation);
    }

    private void resume(AofLoadResult loaded) throws IOException {
        files.openComplete(loaded.files().manifest());
        synced = position;
        if (loaded.files().mayAppend()) {
            current = files.reopenLast(loaded.files().crc());
            batch.beginFile(position, epochs.epoch());
        } else {
            updateTimestamp();
            current = addIncrement();
        }
        baselineBytes = bytes();
        journal.file().durableTo(position, generation);
    }

    /// Begins a rewrite at the journal's end. Called under all slot locks, so that the keyspace contains exactly the
    /// changes before that position. Does no I/O.
    ///
    /// After [Journal#resetTo(long, EpochTable)], call it before releasing the locks. No record of the new history
    /// is written before this call. Until the rewrite is committed, the files of the old history are kept and
    /// [FileProgress#durable()] stays 0.
    ///
    /// @param asRdb whether to write the base as an RDB file
    /// @throws IllegalStateException while another rewrite is in progress
    public synchronized Rewrite begin(boolean asRdb) {
        long now = journal.file().generation();
        var running = rewrite;
        if (running != null && !running.isOver()) {
            if (running.generation() == now) {
                throw new IllegalStateException("a rewrite is already under way");
            }
            running.supersede();
        }
        long offset = journal.publishedEnd();
        boolean lost = reader.isLost() && !closing;
        var begun = new BaseRewrite(
                this,
                disk,
                files.temporaryBase(offset),
                asRdb,
                offset,
                journal.epochs().before(offset),
                now,
                lost ? journal.reader(offset, false) : null);
        if (lost || closing) {
            closePendingReader();
        }
        rewrite = begun;
        pending = begun;
        reader.wake();
        return begun;
    }

    /// Closes the reader that was opened after a reset, unless the writer's thread has taken it over.
    private synchronized void closePendingReader() {
        var cut = pending;
        if (cut != null && cut.reader() != null && cut.reader() != reader) {
            cut.reader().close();
        }
    }

    public boolean isRewriting() {
        var last = rewrite;
        return last != null && !last.isOver();
    }

    /// Whether the files contain all data. After `appendonly` was switched on, and after a full resynchronization, this
    /// is false until the first rewrite.
    public boolean isComplete() {
        return files.isComplete() && !reader.isLost();
    }

    /// Whether a rewrite should begin automatically: because the file has outgrown `auto-aof-rewrite-percentage` and
    /// `auto-aof-rewrite-min-size`, or because the files are incomplete until the next rewrite ([#isComplete()]).
    public boolean isRewriteDue() {
        if (isRewriting()) {
            return false;
        }
        if (!isComplete()) {
            return true;
        }
        var wanted = config;
        long bytes = bytes();
        long baseline = Math.max(1, baseBytes());
        return wanted.rewritePercentage() > 0
                && bytes >= wanted.rewriteMinBytes()
                && (bytes - baseline) / (double) baseline * 100 >= wanted.rewritePercentage();
    }

    /// `aof_current_size`: bytes of the base and all increments.
    public long bytes() {
        var increment = current;
        return files.closedBytes() + (increment == null ? 0 : increment.bytes());
    }

    /// `aof_base_size`: bytes after the last rewrite, or at the start.
    public long baseBytes() {
        return baselineBytes;
    }

    /// The number of increments in the manifest.
    public int incrementCount() {
        return files.incrementCount();
    }

    /// Applies the settings that may change while the process runs: `appendfsync` and the conditions of rewrites.
    public void configure(JournalConfig next) {
        config = next.withDirectory(config.directory());
        reader.wake();
    }

    /// The settings in use. The directory is the one in which this writer has started.
    public JournalConfig config() {
        return config;
    }

    /// Waits until the file has all records. Nothing may be appended meanwhile.
    ///
    /// @return false if the disk has no room for them, so that [#close()] would fail
    public boolean awaitWritten() {
        while (journal.file().lag() > 0 && thread.isAlive() && !reader.isLost() && !isWaitingForRoom) {
            LockSupport.parkNanos(NAP_NS);
        }
        return !isWaitingForRoom;
    }

    /// Writes and flushes everything that was appended before the call, and ends the thread.
    ///
    /// @throws IOException if that failed
    @Override
    public void close() throws IOException {
        closingAt = journal.end();
        closing = true;
        reader.wake();
        LockSupport.unpark(thread);
        if (thread.getState() == Thread.State.NEW) {
            run();
        }
        boolean interrupted = false;
        while (true) {
            try {
                thread.join();
                break;
            } catch (InterruptedException e) {
                interrupted = true; // writing the data is more important
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        var last = rewrite;
        if (last != null) {
            // Waits for a commit in progress, which fails if this call or the next writer deletes its files.
            synchronized (files) {
                last.abort();
            }
        }
        var error = failure;
        if (error != null) {
            // Do not tell the journal that there is no file: replies that wait for durability must not be sent.
            throw error;
        }
        journal.file().withoutFile();
    }

    /// Like [#close()], for files that nobody relies on any more: records for which the disk has no room are dropped.
    public void switchOff() throws IOException {
        isSwitchedOff = true;
        close();
    }

    /// Stops without writing or flushing anything more. Only for a writer that has no thread.
    public void kill() {
        release();
    }

    private void run() {
        try {
            while (!isDone()) {
                pause(work());
            }
            if (failure == null) {
                sync();
                publish();
            }
        } catch (IOException e) {
            if (isSwitchedOff && e instanceof DiskFullException) {
                forcing.join(); // closing the file would make it fail
            } else {
                fail(e);
            }
        } catch (RuntimeException | Error e) {
            fail(new IOException("the append-only file's writer failed", e));
        } finally {
            release();
        }
    }

    private void fail(IOException error) {
        synchronized (fatal) {
            if (failure != null) {
                return;
            }
            failure = error;
        }
        fatal.accept(error);
    }

    private void release() {
        closePendingReader();
        reader.close();
        batch.release();
        var increment = current;
        if (increment != null) {
            try {
                increment.close();
            } catch (IOException e) {
                if (failure == null) {
                    failure = e;
                }
            }
        }
    }

    private boolean isDone() {
        return failure != null || (closing && (reader.isLost() || reader.end() >= closingAt));
    }

    /// Writes the pending records; returns whether there was anything to do.
    public boolean work() throws IOException {
        if (reader.isLost() && !followReset()) {
            return false;
        }
        updateTimestamp();
        boolean any = drain();
        syncIfDue();
        publish();
        return any;
    }

    /// Continues after a full resynchronization, when the journal starts at another position. The existing files
    /// stay valid until a new base is complete.
    private boolean followReset() throws IOException {
        BaseRewrite cut;
        synchronized (this) {
            cut = pending;
            if (cut == null
                    || cut.reader() == null
                    || cut.generation() != journal.file().generation()) {
                return false;
            }
            files.markIncomplete(); // before the reader changes, see isComplete()
            reader.close();
            reader = cut.reader();
        }
        sync();
        var old = current;
        if (old != null) {
            old.close();
        }
        files.deleteUnlisted();
        current = null;
        generation = cut.generation();
        position = cut.offset();
        epochs = cut.epochs();
        rotate(cut);
        return true;
    }

    private void updateTimestamp() {
        batch.runAt(config.timestamps() ? clock.nowMs() / 1000 : 0);
    }

    private boolean drain() throws IOException {
        boolean any = false;
        for (int batches = 0; batches < BATCHES_AT_ONCE; batches++) {
            if (!reader.poll(AofBatch.BYTES_MAX)) {
                var cut = pending;
                if (cut == null || cut.offset() != reader.end() || reader.isLost()) {
                    break;
                }
                rotate(cut);
                continue;
            }
            any = true;
            write(reader);
        }
        return any;
    }

    private void write(Reader from) throws IOException {
        long frame = from.address();
        long limit = frame + from.length();
        while (frame < limit) {
            // A rewrite sets `pending` before any record after its cut is appended, so this check cannot miss the cut.
            var cut = pending;
            if (cut != null && cut.offset() == position && cut.generation() == generation) {
                flush();
                rotate(cut);
            }
            int size = Frame.size(frame);
            if ((Frame.flags(frame) & Frame.EPOCH) != 0) {
                addEpoch(Frame.epochOf(frame, position));
            }
            if (current != null && !batch.add(frame, position)) {
                flush();
                boolean added = batch.add(frame, position);
                assert added;
            }
            position += size;
            frame += size;
        }
        flush();
        journal.file().writtenTo(position, generation);
    }

    private void addEpoch(EpochTable.Start start) {
        if (epochs.follows(start.epoch(), start.coordinator())) {
            epochs = epochs.with(start.epoch(), start.offset(), start.coordinator());
        }
    }

    private void flush() throws IOException {
        var increment = current;
        if (increment == null || batch.isEmpty()) {
            return;
        }
        increment.append(batch, this::awaitRoom);
        isWaitingForRoom = false;
    }

    private void awaitRoom(DiskFullException error) throws IOException {
        if (closing || !thread.equals(Thread.currentThread())) {
            throw error;
        }
        var increment = current;
        if (!isWaitingForRoom && increment != null && config.fsync() == Fsync.EVERYSEC) {
            forcing.join();
            increment.sync(); // the wait may last longer than a second
        }
        isWaitingForRoom = true;
        LockSupport.parkNanos(this, FULL_DISK_RETRY_NS);
    }

    /// Closes the current increment at the cut of a rewrite, and begins the next increment.
    private void rotate(BaseRewrite cut) throws IOException {
        sync();
        synchronized (files) {
            var old = current;
            if (old != null && position == incrementBeganAt && files.incrementCount() > INCREMENTS_MAX) {
                cut.rotatedTo(old.entry());
            } else {
                var entry = addIncrement().entry(); // may flush the old file while it waits for room
                if (old != null) {
                    old.close();
                    files.closed(old);
                }
                cut.rotatedTo(entry);
            }
        }
        synced = position;
        synchronized (this) {
            if (pending == cut) {
                pending = null;
            }
        }
    }

    /// Creates the increment that begins at `position`.
    private IncrementalAofFile addIncrement() throws IOException {
        var entry = files.nextIncrement();
        var fresh = files.temporaryPathOf(entry);
        disk.delete(fresh);
        var file = retryUntilThereIsRoom(() -> disk.append(fresh));
        var increment =
                IncrementalAofFile.create(file, entry, position, epochs.before(position), batch, this::awaitRoom);
        isWaitingForRoom = false;
        files.add(entry);
        if (files.isComplete()) {
            retryUntilThereIsRoom(files::saveManifest);
        }
        incrementBeganAt = position;
        current = increment;
        return increment;
    }

    private interface DiskOperation<T> {
        T run() throws IOException;
    }

    private <T> T retryUntilThereIsRoom(DiskOperation<T> operation) throws IOException {
        while (true) {
            try {
                var result = operation.run();
                isWaitingForRoom = false;
                return result;
            } catch (DiskFullException full) {
                awaitRoom(full);
            }
        }
    }

    /// Called by the thread that wrote the base, once the base is on disk.
    void commit(BaseRewrite done) throws IOException {
        awaitRotation(done);
        synchronized (files) {
            if (done.isOver() || done.generation() != journal.file().generation()) {
                throw new IOException("a full resynchronization has replaced the rewrite");
            }
            var manifest = files.prepare(done);
            try {
                files.install(done, manifest);
                baselineBytes = bytes();
            } catch (IOException e) {
                // Files may have been renamed without an update of the manifest. Only a restart can recover from that.
                fail(e);
                throw e;
            }
            done.finished();
        }
        reader.wake();
    }

    private void awaitRotation(BaseRewrite done) throws IOException {
        try {
            while (!done.rotated().await(20, TimeUnit.MILLISECONDS)) {
                if (isWaitingForRoom) {
                    throw new IOException("No space left on device"); // the increment needs the room of the new base
                }
                if (failure != null || !thread.isAlive() || done.isOver()) {
                    throw new IOException(
                            "the append-only file's writer has ended, or the rewrite was aborted", failure);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    private boolean isSecondOver() {
        return System.nanoTime() - syncedAtNs >= SECOND_NS;
    }

    private void syncIfDue() throws IOException {
        var wanted = config;
        if (wanted.fsync() == Fsync.ALWAYS) {
            sync();
        } else if (wanted.fsync() == Fsync.EVERYSEC
                && isSecondOver()
                && forcing.isDone()
                && !(wanted.fsyncPausedOnRewrite() && isRewriting())) {
            syncInBackground();
        }
    }

    private void syncInBackground() {
        var increment = current;
        long upTo = position;
        if (increment != null && synced < upTo) {
            forcing = CompletableFuture.runAsync(
                    () -> force(increment, upTo),
                    task -> Thread.ofPlatform().name("aof-sync").daemon().start(task));
        }
        syncedAtNs = System.nanoTime();
    }

    private void force(IncrementalAofFile increment, long upTo) {
        try {
            increment.sync();
            synced = upTo;
            LockSupport.unpark(thread); // this thread then publishes it
        } catch (IOException e) {
            fail(e);
        }
    }

    private void sync() throws IOException {
        forcing.join();
        var increment = current;
        if (increment != null && synced < position) {
            // With other settings, the new records were acknowledged, so the file keeps them after an error.
            if (files.isComplete() && config.fsync() == Fsync.ALWAYS) {
                increment.syncOrTruncate(disk, files.pathOf(increment.entry()));
            } else {
                increment.sync();
            }
            synced = position;
        }
        syncedAtNs = System.nanoTime();
    }

    private void publish() {
        if (files.isComplete() && current != null && journal.file().durable() < synced) {
            journal.file().durableTo(synced, generation);
        }
    }

    private void pause(boolean busy) {
        if (closing) {
            return;
        }
        boolean waitsForBegin = reader.isLost();
        if (waitsForBegin || (config.fsync() != Fsync.ALWAYS && (busy || naps < NAPS_MAX))) {
            naps = busy ? 0 : naps + 1;
            LockSupport.parkNanos(this, journal.isCopy() && !waitsForBegin ? REPLICA_NAP_NS : NAP_NS);
        } else if (!busy) {
            reader.await(synced < position ? SLEEP_NS : IDLE_SLEEP_NS);
        }
    }
}
