package io.redpoll.node.persistence;

import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.config.SnapshotConfig;
import io.redpoll.node.journal.AofWriter;
import io.redpoll.node.journal.Rewrite;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.rdb.RdbFileWriter;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Snapshot;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Rewrites the append-only file in the background, one rewrite at a time: on request (BGREWRITEAOF), because the file
/// has grown, or because a full resynchronization has replaced the data.
///
/// Safe for any thread.
public final class Rewriter implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(Rewriter.class.getName());
    private static final long PERMIT_WAIT_MS_MAX = TimeUnit.HOURS.toMillis(1);

    // After this many failures in a row, retries are delayed. Each attempt creates another incremental file, so many
    // failed attempts would fill the disk. Redis does the same (aof.c, aofRewriteLimited).
    private static final int FAILURES_MAX = 3;
    private static final long DELAY_NS = TimeUnit.MINUTES.toNanos(1);
    private static final long DELAY_NS_MAX = TimeUnit.HOURS.toNanos(1);

    /// So many rewrites in a row may fail or be cancelled before [#mustPause()].
    private static final int UNFINISHED_MAX = 100;

    private final Supplier<SnapshotConfig> snapshotConfig;
    private final Supplier<EvictionPolicy> policy;
    private final String redisVersion;
    private final Recovery recovery;
    private final Keyspace keyspace;
    private final SnapshotStarter snapshots;
    private final Clock clock;
    private final MonotonicClock time;
    private final ExecutorService background = Executors.newThreadPerTaskExecutor(
            Thread.ofPlatform().name("rewrite").daemon().factory());

    private volatile boolean running;
    private volatile boolean requested;

    /// Whether [#requestNew()] was called after the last rewrite began.
    private volatile boolean isNewWanted;

    /// Whether the last rewrite is one that [#requestNew()] has asked for.
    private volatile boolean isNewRunning;

    private volatile boolean cancelled;
    private volatile boolean isClosed;
    private volatile @Nullable Snapshot currentSnapshot;
    private volatile boolean lastFailed;

    /// The writer at the last call of [#requestIfDue()].
    private volatile WeakReference<@Nullable AofWriter> checkedWriter = new WeakReference<>(null);

    /// Consecutive failures; cancelled rewrites do not count.
    private final AtomicInteger failures = new AtomicInteger();

    /// Like `failures`, with the cancelled rewrites.
    private final AtomicInteger unfinished = new AtomicInteger();

    private volatile long lastFailedNs;
    private volatile long beganNs;
    private volatile long lastSeconds = -1;
    private volatile long lastEndedMs;
    private final LongAdder count = new LongAdder();

    /// @param redisVersion the server version that is written into files
    public Rewriter(
            Supplier<SnapshotConfig> snapshotConfig,
            Supplier<EvictionPolicy> policy,
            String redisVersion,
            Recovery recovery,
            Keyspace keyspace,
            SnapshotStarter snapshots,
            Clock clock,
            MonotonicClock time) {
        this.snapshotConfig = snapshotConfig;
        this.policy = policy;
        this.redisVersion = redisVersion;
        this.recovery = recovery;
        this.keyspace = keyspace;
        this.snapshots = snapshots;
        this.clock = clock;
        this.time = time;
        this.lastEndedMs = clock.nowMs();
        this.beganNs = time.nowNs();
    }

    /// Begins a rewrite if the file has grown enough, or if it is not valid without one. After three failures, the next
    /// attempt waits for a minute; after each further failure twice as long, up to an hour. Failures from before
    /// `appendonly` was switched on do not count.
    public void requestIfDue() {
        var writer = recovery.file().writer();
        if (writer == null || isRunning()) {
            return;
        }
        if (checkedWriter.get() != writer) {
            checkedWriter = new WeakReference<>(writer);
            failures.set(0);
        }
        if (isBackingOff() || mustPause()) {
            return;
        }
        // A refused attempt would count as a failure, and so delay the first one that can succeed.
        if ((isNewWanted || writer.isRewriteDue()) && recovery.rewriteObjection() == null) {
            LOG.log(
                    Level.INFO,
                    "Starting automatic rewriting of AOF: {0} bytes, {1} when it was last rewritten",
                    new Object[] {Long.toString(writer.totalBytes()), Long.toString(writer.baselineBytes())});
            request();
        }
    }

    private boolean isBackingOff() {
        int extraFailures = failures.get() - FAILURES_MAX;
        return extraFailures >= 0
                && time.nowNs() - lastFailedNs < Math.min(DELAY_NS_MAX, DELAY_NS << Math.min(extraFailures, Byte.SIZE));
    }

    /// Whether no rewrite should begin now, not even for BGREWRITEAOF. Each unfinished one leaves a file, so a long
    /// series of them would use up the disk's inodes. The pause grows by a second with each of them.
    public boolean mustPause() {
        var writer = recovery.file().writer();
        int leftoverFiles = writer == null ? 0 : writer.incrementCount() - 1; // also those from before a restart
        int extraFailures = Math.max(unfinished.get(), leftoverFiles) - UNFINISHED_MAX;
        return extraFailures > 0 && time.nowNs() - beganNs < TimeUnit.SECONDS.toNanos(extraFailures);
    }

    /// Begins a rewrite.
    ///
    /// @return false if one is in progress or scheduled
    public synchronized boolean request() {
        if (running || requested) {
            return false;
        }
        requested = true;
        try {
            background.execute(this::rewrite);
        } catch (RuntimeException | Error e) {
            requested = false;
            throw e;
        }
        return true;
    }

    /// Like [#request()], but a rewrite in progress does not count: [#requestIfDue()] begins another one after it,
    /// and after each one that fails or is cancelled.
    public void requestNew() {
        isNewWanted = true;
        if (!mustPause()) {
            request();
        }
    }

    private void rewrite() {
        try {
            if (!snapshots.tryAcquire(PERMIT_WAIT_MS_MAX)) {
                requested = false;
                return;
            }
        } catch (InterruptedException e) {
            requested = false;
            return;
        }
        begin();
        complete(() -> {
            var writer = recovery.writerForRewrite();
            var begun = new Rewrite[1];
            boolean asRdb = snapshotConfig.get().usesRdbPreamble();
            var content = asRdb ? newRdb() : recovery.newRespEncoder();
            var snapshot = snapshots.begin(content, () -> {
                begun[0] = writer.begin(asRdb);
                begin(content, begun[0]);
            });
            finish(begun[0], content, snapshot);
        });
    }

    /// Completes a rewrite that began when a full resynchronization replaced the data. Call this method after
    /// [SnapshotStarter#tryAcquire(long)], before anything else is applied. It calls [SnapshotStarter#release()]
    /// when the rewrite has ended.
    public void completeAfterReplacement(Rewrite begun) {
        begin();
        try {
            var content = begun.isRdb() ? newRdb() : recovery.newRespEncoder();
            var snapshot = snapshots.begin(content, () -> begin(content, begun));
            background.execute(() -> complete(() -> finish(begun, content, snapshot)));
        } catch (RuntimeException e) {
            complete(() -> {
                begun.abort();
                throw e;
            });
        }
    }

    private interface Work {
        void run() throws IOException;
    }

    /// Runs the rest of a rewrite that has begun, and releases the permit.
    private void complete(Work remainingWork) {
        boolean failed = false;
        try {
            try {
                remainingWork.run();
            } finally {
                recovery.file().endTransitory();
            }
        } catch (IOException | RuntimeException | Error e) {
            failed = true;
            LOG.log(Level.WARNING, "The append-only file was not rewritten: {0}", ErrorText.of(e));
        } finally {
            end(failed);
        }
    }

    /// Begins a rewrite of the append-only file at the moment when a full resynchronization replaces the data.
    /// The caller holds all slot locks, and calls [#completeAfterReplacement(Rewrite)] afterwards.
    public Rewrite beginAtReplacement(AofWriter writer) {
        return writer.begin(snapshotConfig.get().usesRdbPreamble());
    }

    private RdbSnapshotEncoder newRdb() {
        var now = snapshotConfig.get();
        return new RdbSnapshotEncoder(
                keyspace, policy.get(), now.compresses(), RdbVersion.AUTO, now.directory(), MemoryCeiling.PROCESS);
    }

    private void begin(SnapshotEncoder content, Rewrite begun) {
        switch (content) {
            case RdbSnapshotEncoder rdb ->
                rdb.begin(
                        redisVersion,
                        clock.nowMs(),
                        begun,
                        "",
                        recovery.libraries().texts());
            case RespSnapshotEncoder text -> text.libraries(recovery.libraries().texts());
        }
    }

    private void begin() {
        isNewRunning = isNewWanted;
        isNewWanted = false;
        running = true;
        requested = false;
        cancelled = isClosed;
        beganNs = time.nowNs();
    }

    private void finish(Rewrite begun, SnapshotEncoder content, Snapshot snapshot) throws IOException {
        currentSnapshot = snapshot;
        if (cancelled) {
            snapshot.cancel();
        }
        var sum =
                new RdbFileWriter.Checksum(begun.isRdb() && snapshotConfig.get().usesChecksums());
        try {
            boolean isComplete =
                    snapshots.write(snapshot, content, piece -> sum.write(piece, begun.baseChannel()), true);
            if (!isComplete) {
                var reason = cancelled ? "something else needs the disk" : "the keyspace was emptied meanwhile";
                if (!recovery.file().isFileComplete()) {
                    cancelled = true; // no write is on disk until a rewrite succeeds, so the next one must not wait
                }
                throw new IllegalStateException(reason);
            }
            if (begun.isRdb()) {
                sum.writeChecksum(begun.baseChannel());
            }
            begun.commit();
            LOG.info(String.format(
                    Locale.ROOT,
                    "Append-only file rewritten: %,d keys as of position %d, in %.3f seconds",
                    content.records(),
                    begun.journalPosition(),
                    (time.nowNs() - beganNs) / 1e9));
        } catch (IOException | RuntimeException | Error e) {
            begun.abort();
            throw e;
        } finally {
            currentSnapshot = null;
            content.close();
        }
    }

    /// Publishes the result and releases the permit in one step. So a client that sees the result can begin the
    /// next snapshot at once.
    private synchronized void end(boolean failed) {
        lastSeconds = (time.nowNs() - beganNs) / 1_000_000_000;
        lastFailed = failed;
        if (failed && isNewRunning) {
            isNewWanted = true;
        }
        unfinished.set(failed ? unfinished.get() + 1 : 0);
        if (!failed) {
            failures.set(0);
            lastEndedMs = clock.nowMs();
            count.increment();
        } else if (!cancelled) {
            failures.incrementAndGet();
            lastFailedNs = time.nowNs();
        }
        running = false;
        snapshots.release();
    }

    /// Cancels a rewrite in progress, so that other snapshots can begin soon.
    public void cancel() {
        cancelled = true;
        var current = currentSnapshot;
        if (current != null) {
            current.cancel();
        }
    }

    /// Whether a rewrite is in progress or scheduled.
    public synchronized boolean isRunning() {
        return requested || running; // in this order, because begin() changes them in the opposite one
    }

    public boolean isRequested() {
        return requested;
    }

    public boolean lastFailed() {
        return lastFailed;
    }

    /// The number of rewrites that failed in a row. Cancelled rewrites do not count.
    public int consecutiveFailures() {
        return failures.get();
    }

    /// Duration of the last rewrite; −1 before the first.
    public long lastSeconds() {
        return lastSeconds;
    }

    /// How long the current rewrite has taken so far; −1 if there is none.
    public long currentSeconds() {
        return running ? (time.nowNs() - beganNs) / 1_000_000_000 : -1;
    }

    /// When the file was last rewritten, or the node started.
    public long lastEndedMs() {
        return lastEndedMs;
    }

    /// Number of completed rewrites.
    public long count() {
        return count.sum();
    }

    @Override
    public void close() {
        isClosed = true;
        cancel();
        background.close();
    }
}
