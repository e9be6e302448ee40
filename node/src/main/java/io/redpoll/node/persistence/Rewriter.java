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
    private static final long SNAPSHOT_PERMIT_TIMEOUT_MS = TimeUnit.HOURS.toMillis(1);

    // After this many failures in a row, retries are delayed. Each attempt creates another incremental file, so many
    // failed attempts would fill the disk. Redis does the same (aof.c, aofRewriteLimited).
    private static final int FAILURES_BEFORE_BACKOFF = 3;
    private static final long BACKOFF_NS_MIN = TimeUnit.MINUTES.toNanos(1);
    private static final long BACKOFF_NS_MAX = TimeUnit.HOURS.toNanos(1);

    /// So many rewrites in a row may fail or be cancelled before [#isRateLimited()].
    private static final int UNFINISHED_REWRITES_MAX = 100;

    private final Supplier<SnapshotConfig> snapshotConfig;
    private final Supplier<EvictionPolicy> evictionPolicy;
    private final String redisVersion;
    private final Recovery recovery;
    private final Keyspace keyspace;
    private final SnapshotStarter snapshotStarter;
    private final Clock clock;
    private final MonotonicClock monotonicClock;
    private final ExecutorService backgroundExecutor = Executors.newThreadPerTaskExecutor(
            Thread.ofPlatform().name("rewrite").daemon().factory());

    private volatile boolean isRunning;
    private volatile boolean isRequested;

    /// Whether [#requestMandatoryRewrite()] was called after the last rewrite began.
    private volatile boolean isMandatoryRewritePending;

    /// Whether the last rewrite is one that [#requestMandatoryRewrite()] has asked for.
    private volatile boolean isMandatoryRewriteRunning;

    private volatile boolean isCancelled;
    private volatile boolean isClosed;
    private volatile @Nullable Snapshot currentSnapshot;
    private volatile boolean hasLastRewriteFailed;

    /// The writer at the last call of [#requestRewriteIfDue()].
    private volatile WeakReference<@Nullable AofWriter> lastCheckedWriter = new WeakReference<>(null);

    /// Consecutive failures; cancelled rewrites do not count.
    private final AtomicInteger consecutiveFailures = new AtomicInteger();

    /// Like `consecutiveFailures`, with the cancelled rewrites.
    private final AtomicInteger consecutiveUnfinishedRewrites = new AtomicInteger();

    private volatile long lastFailedAtNs;
    private volatile long startedAtNs;
    private volatile long lastDurationSeconds = -1;
    private volatile long lastSucceededAtMs;
    private final LongAdder successfulRewriteCount = new LongAdder();

    /// @param redisVersion the server version that is written into files
    public Rewriter(
            Supplier<SnapshotConfig> snapshotConfig,
            Supplier<EvictionPolicy> evictionPolicy,
            String redisVersion,
            Recovery recovery,
            Keyspace keyspace,
            SnapshotStarter snapshotStarter,
            Clock clock,
            MonotonicClock monotonicClock) {
        this.snapshotConfig = snapshotConfig;
        this.evictionPolicy = evictionPolicy;
        this.redisVersion = redisVersion;
        this.recovery = recovery;
        this.keyspace = keyspace;
        this.snapshotStarter = snapshotStarter;
        this.clock = clock;
        this.monotonicClock = monotonicClock;
        this.lastSucceededAtMs = clock.nowMs();
        this.startedAtNs = monotonicClock.nowNs();
    }

    /// Begins a rewrite if the file has grown enough, or if it is not valid without one. After three failures, the next
    /// attempt waits for a minute; after each further failure twice as long, up to an hour. Failures from before
    /// `appendonly` was switched on do not count.
    public void requestRewriteIfDue() {
        var writer = recovery.appendOnlyFile().writer();
        if (writer == null || isRunning()) {
            return;
        }
        if (lastCheckedWriter.get() != writer) {
            lastCheckedWriter = new WeakReference<>(writer);
            consecutiveFailures.set(0);
        }
        if (isBackingOff() || isRateLimited()) {
            return;
        }
        // A refused attempt would count as a failure, and so delay the first one that can succeed.
        if ((isMandatoryRewritePending || writer.isRewriteDue()) && recovery.rewriteRefusalReason() == null) {
            LOG.log(
                    Level.INFO,
                    "Starting automatic rewriting of AOF: {0} bytes, {1} when it was last rewritten",
                    new Object[] {Long.toString(writer.totalFileBytes()), Long.toString(writer.bytesAfterLastRewrite())
                    });
            requestRewrite();
        }
    }

    private boolean isBackingOff() {
        int extraFailures = consecutiveFailures.get() - FAILURES_BEFORE_BACKOFF;
        return extraFailures >= 0
                && monotonicClock.nowNs() - lastFailedAtNs
                        < Math.min(BACKOFF_NS_MAX, BACKOFF_NS_MIN << Math.min(extraFailures, Byte.SIZE));
    }

    /// Whether no rewrite should begin now, not even for BGREWRITEAOF. Each unfinished one leaves a file, so a long
    /// series of them would use up the disk's inodes. The pause grows by a second with each of them.
    public boolean isRateLimited() {
        var writer = recovery.appendOnlyFile().writer();
        int leftoverFiles = writer == null ? 0 : writer.incrementalFileCount() - 1; // also those from before a restart
        int extraFailures = Math.max(consecutiveUnfinishedRewrites.get(), leftoverFiles) - UNFINISHED_REWRITES_MAX;
        return extraFailures > 0 && monotonicClock.nowNs() - startedAtNs < TimeUnit.SECONDS.toNanos(extraFailures);
    }

    /// Begins a rewrite.
    ///
    /// @return false if one is in progress or scheduled
    public synchronized boolean requestRewrite() {
        if (isRunning || isRequested) {
            return false;
        }
        isRequested = true;
        try {
            backgroundExecutor.execute(this::rewrite);
        } catch (RuntimeException | Error e) {
            isRequested = false;
            throw e;
        }
        return true;
    }

    /// Like [#requestRewrite()], but a rewrite in progress does not count: [#requestRewriteIfDue()] begins another
    /// one after it, and after each one that fails or is cancelled.
    public void requestMandatoryRewrite() {
        isMandatoryRewritePending = true;
        if (!isRateLimited()) {
            requestRewrite();
        }
    }

    private void rewrite() {
        try {
            if (!snapshotStarter.tryAcquirePermit(SNAPSHOT_PERMIT_TIMEOUT_MS)) {
                isRequested = false;
                return;
            }
        } catch (InterruptedException e) {
            isRequested = false;
            return;
        }
        markRunning();
        runToCompletion(() -> {
            var writer = recovery.writerForRewrite();
            var rewriteHolder = new Rewrite[1];
            boolean asRdb = snapshotConfig.get().usesRdbPreamble();
            var encoder = asRdb ? newRdbEncoder() : recovery.newRespEncoder();
            var snapshot = snapshotStarter.beginSnapshot(encoder, () -> {
                rewriteHolder[0] = writer.begin(asRdb);
                writeBaseHeader(encoder, rewriteHolder[0]);
            });
            writeAndCommitBase(rewriteHolder[0], encoder, snapshot);
        });
    }

    /// Completes a rewrite that began when a full resynchronization replaced the data. Call this method after
    /// [SnapshotStarter#tryAcquirePermit(long)], before anything else is applied. It calls
    /// [SnapshotStarter#releasePermit()] when the rewrite has ended.
    public void completeRewriteAfterFullSync(Rewrite rewrite) {
        markRunning();
        try {
            var encoder = rewrite.usesRdbFormat() ? newRdbEncoder() : recovery.newRespEncoder();
            var snapshot = snapshotStarter.beginSnapshot(encoder, () -> writeBaseHeader(encoder, rewrite));
            backgroundExecutor.execute(() -> runToCompletion(() -> writeAndCommitBase(rewrite, encoder, snapshot)));
        } catch (RuntimeException e) {
            runToCompletion(() -> {
                rewrite.abort();
                throw e;
            });
        }
    }

    private interface Work {
        void run() throws IOException;
    }

    /// Runs the rest of a rewrite that has begun, and releases the permit.
    private void runToCompletion(Work remainingWork) {
        boolean failed = false;
        try {
            try {
                remainingWork.run();
            } finally {
                recovery.appendOnlyFile().stopRewriteOnlyWriter();
            }
        } catch (IOException | RuntimeException | Error e) {
            failed = true;
            LOG.log(Level.WARNING, "The append-only file was not rewritten: {0}", ErrorText.of(e));
        } finally {
            publishResult(failed);
        }
    }

    /// Begins a rewrite of the append-only file at the moment when a full resynchronization replaces the data.
    /// The caller holds all slot locks, and calls [#completeRewriteAfterFullSync(Rewrite)] afterwards.
    public Rewrite beginRewriteForFullSync(AofWriter writer) {
        return writer.begin(snapshotConfig.get().usesRdbPreamble());
    }

    private RdbSnapshotEncoder newRdbEncoder() {
        var rdbConfig = snapshotConfig.get();
        return new RdbSnapshotEncoder(
                keyspace,
                evictionPolicy.get(),
                rdbConfig.usesCompression(),
                RdbVersion.AUTO,
                rdbConfig.directory(),
                MemoryCeiling.PROCESS);
    }

    private void writeBaseHeader(SnapshotEncoder encoder, Rewrite rewrite) {
        switch (encoder) {
            case RdbSnapshotEncoder rdb ->
                rdb.writeHeader(
                        redisVersion,
                        clock.nowMs(),
                        rewrite,
                        "",
                        recovery.functionLibraries().sources());
            case RespSnapshotEncoder respEncoder ->
                respEncoder.writeLibraries(recovery.functionLibraries().sources());
        }
    }

    private void markRunning() {
        isMandatoryRewriteRunning = isMandatoryRewritePending;
        isMandatoryRewritePending = false;
        isRunning = true;
        isRequested = false;
        isCancelled = isClosed;
        startedAtNs = monotonicClock.nowNs();
    }

    private void writeAndCommitBase(Rewrite rewrite, SnapshotEncoder encoder, Snapshot snapshot) throws IOException {
        currentSnapshot = snapshot;
        if (isCancelled) {
            snapshot.cancel();
        }
        var checksummingWriter = new RdbFileWriter.Checksum(
                rewrite.usesRdbFormat() && snapshotConfig.get().usesChecksums());
        boolean hasLocalWrites;
        try {
            boolean isComplete = snapshotStarter.writeSnapshot(
                    snapshot,
                    encoder,
                    piece -> checksummingWriter.updateAndWrite(piece, rewrite.baseFileChannel()),
                    true);
            if (!isComplete) {
                var reason = isCancelled ? "something else needs the disk" : "the keyspace was emptied meanwhile";
                if (!recovery.appendOnlyFile().isOffOrHasWholeDataset()) {
                    isCancelled = true; // no write is on disk until a rewrite succeeds, so the next one must not wait
                }
                throw new IllegalStateException(reason);
            }
            if (rewrite.usesRdbFormat()) {
                checksummingWriter.writeChecksum(rewrite.baseFileChannel());
            }
            hasLocalWrites = recovery.markAofIfDataHasLocalWrites();
            rewrite.commit();
            LOG.info(String.format(
                    Locale.ROOT,
                    "Append-only file rewritten: %,d keys as of position %d, in %.3f seconds",
                    encoder.recordCount(),
                    rewrite.journalPosition(),
                    (monotonicClock.nowNs() - startedAtNs) / 1e9));
        } catch (IOException | RuntimeException | Error e) {
            rewrite.abort();
            throw e;
        } finally {
            currentSnapshot = null;
            encoder.close();
        }
        if (!hasLocalWrites && !isMandatoryRewritePending) {
            recovery.deleteLocalWritesMark();
        }
    }

    /// Publishes the result and releases the permit in one step. So a client that sees the result can begin the
    /// next snapshot at once.
    private synchronized void publishResult(boolean failed) {
        lastDurationSeconds = (monotonicClock.nowNs() - startedAtNs) / 1_000_000_000;
        hasLastRewriteFailed = failed;
        if (failed && isMandatoryRewriteRunning) {
            isMandatoryRewritePending = true;
        }
        consecutiveUnfinishedRewrites.set(failed ? consecutiveUnfinishedRewrites.get() + 1 : 0);
        if (!failed) {
            consecutiveFailures.set(0);
            lastSucceededAtMs = clock.nowMs();
            successfulRewriteCount.increment();
        } else if (!isCancelled) {
            consecutiveFailures.incrementAndGet();
            lastFailedAtNs = monotonicClock.nowNs();
        }
        isRunning = false;
        snapshotStarter.releasePermit();
    }

    /// Cancels a rewrite in progress, so that other snapshots can begin soon.
    public void cancel() {
        isCancelled = true;
        var snapshot = currentSnapshot;
        if (snapshot != null) {
            snapshot.cancel();
        }
    }

    /// Whether a rewrite is in progress or scheduled.
    public synchronized boolean isRunning() {
        return isRequested || isRunning; // in this order, because begin() changes them in the opposite one
    }

    public boolean isRequested() {
        return isRequested;
    }

    public boolean hasLastRewriteFailed() {
        return hasLastRewriteFailed;
    }

    /// The number of rewrites that failed in a row. Cancelled rewrites do not count.
    public int consecutiveFailures() {
        return consecutiveFailures.get();
    }

    /// Duration of the last rewrite; −1 before the first.
    public long lastDurationSeconds() {
        return lastDurationSeconds;
    }

    /// How long the current rewrite has taken so far; −1 if there is none.
    public long currentDurationSeconds() {
        return isRunning ? (monotonicClock.nowNs() - startedAtNs) / 1_000_000_000 : -1;
    }

    /// When the file was last rewritten, or the node started.
    public long lastSucceededAtMs() {
        return lastSucceededAtMs;
    }

    /// Number of completed rewrites.
    public long successfulRewriteCount() {
        return successfulRewriteCount.sum();
    }

    @Override
    public void close() {
        isClosed = true;
        cancel();
        backgroundExecutor.close();
    }
}
