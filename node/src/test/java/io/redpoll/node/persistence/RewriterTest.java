package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestDispatch;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.ConfigFileException;
import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.JournalConfigs;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.NodeDirectives;
import io.redpoll.node.config.SnapshotConfig;
import io.redpoll.node.family.StringCommands;
import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.journal.MemoryDisk;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.replay.StoredLibraries;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Await;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// The append-only file on a disk that fails at times.
class RewriterTest {
    private static final long MINUTE_NS = TimeUnit.MINUTES.toNanos(1);

    private long nowMs = 1_800_000_000_000L;
    private long elapsedNs;
    private Runnable beforeNewKeyspace = () -> {};
    private final List<IOException> fatalErrors = new CopyOnWriteArrayList<>();
    private final MemoryDisk disk = new MemoryDisk();
    private final Slab slab = new Slab(1L << 34);
    private final Config directives = NodeDirectives.read(List.of());
    private final Keyspace keyspace = newKeyspace();
    private final Journal journal = new Journal(config());
    private final TestDispatch dispatch =
            new TestDispatch(new ServingState(false, "0".repeat(40)), keyspace, journal, slab, () -> nowMs);

    RewriterTest() throws ConfigFileException {
        dispatch.commands(CommandTable.of(new StringCommands(() -> 512L << 20)));
    }

    /// The file is due for a rewrite as soon as anything is in it.
    private static JournalConfig config() {
        return JournalConfigs.in("/data")
                .appendOnly()
                .fsync(JournalConfig.Fsync.NO)
                .rewriteAt(1, 0)
                .build();
    }

    private Keyspace newKeyspace() {
        beforeNewKeyspace.run();
        return new Keyspace(new KeyspaceConfig(), slab, () -> nowMs);
    }

    private Recovery recovery() {
        return new Recovery(
                () -> "",
                config(),
                () -> SnapshotConfig.of(directives),
                disk,
                dispatch.state(),
                keyspace,
                journal,
                () -> nowMs,
                dispatch.appliers(),
                StoredLibraries.NONE,
                this::newKeyspace,
                fatalErrors::add);
    }

    private Rewriter rewriter(Recovery recovery) {
        return new Rewriter(
                () -> SnapshotConfig.of(directives),
                () -> EvictionPolicy.NOEVICTION,
                "7.2.4",
                recovery,
                keyspace,
                new SnapshotStarter(keyspace, journal.file()),
                () -> nowMs,
                () -> elapsedNs);
    }

    private void reload(Recovery recovery, SnapshotStarter snapshots) throws IOException {
        try (var rewriter = rewriter(recovery)) {
            new Reload(
                            dispatch.state(),
                            keyspace,
                            dispatch.appliers(),
                            recovery,
                            rewriter,
                            snapshots,
                            config()::dataDirectory)
                    .reloadViaAppendOnlyFile();
        }
    }

    @AfterEach
    void close() {
        journal.close();
        keyspace.close();
    }

    /// A former master undoes writes that its successor never received.
    @Test
    void aofIsStillWrittenIfARollbackCannotSaveTheTail() throws Exception {
        try (var recovery = recovery()) {
            recovery.recoverAtStartup((_, _) -> {});
            long cut = write();
            write();
            disk.failFiles("cut-");
            assertThrows(IOException.class, () -> recovery.reloader().rollBackTo(cut));
            disk.failFiles("");
            write();
        }
    }

    @Test
    void failedRollbackReplayEmptiesTheReplicaButKeepsItsFiles() throws Exception {
        long cut;
        try (var recovery = recovery();
                var rewriter = rewriter(recovery)) {
            recovery.recoverAtStartup((_, _) -> {
                throw new IllegalStateException("clients hold the heap");
            });
            cut = write();
            write();

            assertThrows(IllegalStateException.class, () -> recovery.reloader().rollBackTo(cut));

            assertEquals(List.of(), fatalErrors);
            assertTrue(recovery.missingWrites().areWritesMissing());
            assertThrows(IOException.class, recovery.missingWrites()::requireFitToBecomeMaster);
            assertTrue(recovery.appendOnlyFile().isEnabled(), "the next full resynchronization writes a file");
            assertTrue(new ShutdownRewrite(recovery, rewriter).awaitAofWithWholeDataset(false));
        }
        try (var restarted = recovery()) {
            assertEquals(
                    cut,
                    Objects.requireNonNull(restarted.recoverAtStartup((_, _) -> {}))
                            .endPosition());
        }
    }

    @Test
    void aofDisabledDuringAReloadStaysDisabled() throws Exception {
        try (var recovery = recovery()) {
            recovery.recoverAtStartup((_, _) -> {});
            write();
            beforeNewKeyspace = () -> assertDoesNotThrow(() -> recovery.appendOnlyFile()
                    .configure(JournalConfigs.in("/data").build()));

            reload(recovery, new SnapshotStarter(keyspace, journal.file()));

            assertFalse(recovery.appendOnlyFile().isEnabled());
        }
    }

    @Test
    void reloadIsRefusedDuringTheFirstLoad() throws Exception {
        dispatch.state().addRestrictions(ServingState.LOADING);
        try (var recovery = recovery()) {
            assertThrows(IOException.class, () -> reload(recovery, new SnapshotStarter(keyspace, journal.file())));

            assertFalse(recovery.appendOnlyFile().isEnabled());
        }
    }

    @Test
    void promotionWaitsForAReload() throws Exception {
        var snapshots = new SnapshotStarter(keyspace, journal.file());
        var promotion = Thread.ofPlatform()
                .unstarted(() -> snapshots.runExcludingSnapshotStart(() -> journal.beginEpoch(2, "sentinel")));
        try (var recovery = recovery()) {
            recovery.recoverAtStartup((_, _) -> {});
            write();
            beforeNewKeyspace = () -> {
                promotion.start();
                Await.until("it waits or has ended", () -> promotion.getState() != Thread.State.RUNNABLE);
            };

            reload(recovery, snapshots);
            promotion.join();

            assertEquals(List.of(), fatalErrors);
            assertEquals(2, journal.epochHistory().epoch());
        }
    }

    @Test
    void incompleteFileIsNotRolledBack() throws Exception {
        try (var recovery = recovery()) {
            recovery.recoverAtStartup((_, _) -> {});
            journal.resetTo(1024, journal.epochHistory());

            assertFalse(recovery.reloader().rollBackTo(512));
        }
    }

    @Test
    void afterThreeFailuresTheNextAttemptWaits() throws Exception {
        try (var recovery = recovery();
                var rewriter = rewriter(recovery)) {
            recovery.recoverAtStartup((_, _) -> {});
            disk.failFiles("base");
            for (int failures = 1; failures <= 3; failures++) {
                attempt(rewriter, recovery);
                awaitIncrements(1 + failures);
            }
            attempt(rewriter, recovery);
            assertEquals(4, increments(), "held back");
            elapsedNs += MINUTE_NS;
            attempt(rewriter, recovery);
            awaitIncrements(5);
            elapsedNs += MINUTE_NS;
            attempt(rewriter, recovery);
            assertEquals(5, increments(), "held back for twice as long");
            assertTrue(rewriter.hasLastRewriteFailed());
            assertEquals(4, rewriter.consecutiveFailures());
            elapsedNs += MINUTE_NS;
            disk.failFiles("");
            attempt(rewriter, recovery);
            assertEquals(1, increments());
            assertFalse(rewriter.hasLastRewriteFailed());
            assertEquals(0, rewriter.consecutiveFailures());
        }
    }

    @Test
    void earlierFailuresDoNotDelayTheFirstRewriteOfANewFile() throws Exception {
        try (var recovery = recovery();
                var rewriter = rewriter(recovery)) {
            recovery.recoverAtStartup((_, _) -> {});
            disk.failFiles("base");
            for (int failures = 1; failures <= 3; failures++) {
                attempt(rewriter, recovery);
            }
            disk.failFiles("");

            recovery.appendOnlyFile().configure(JournalConfigs.in("/data").build());
            recovery.appendOnlyFile().configure(config());
            rewriter.requestRewriteIfDue();

            Await.until("the file is valid", recovery.appendOnlyFile()::isOffOrHasWholeDataset);
        }
    }

    @Test
    void shutdownAfterAJournalResetNeedsACompletedRewrite() throws Exception {
        try (var recovery = recovery();
                var rewriter = rewriter(recovery)) {
            recovery.recoverAtStartup((_, _) -> {});
            write();
            journal.resetTo(1_000, EpochTable.EMPTY);
            var shutdown = new ShutdownRewrite(recovery, rewriter);
            disk.failFiles("base");
            assertFalse(shutdown.awaitAofWithWholeDataset(false));
            assertTrue(shutdown.awaitAofWithWholeDataset(true), "forced");
            disk.failFiles("");
            assertTrue(shutdown.awaitAofWithWholeDataset(false));
            assertTrue(recovery.appendOnlyFile().isOffOrHasWholeDataset());
            Await.until("the position is durable", () -> journal.file().durable() == 1_000);
        }
    }

    @Test
    void requestedRewriteRunsAfterTheOneInProgress() throws Exception {
        try (var recovery = recovery();
                var rewriter = rewriter(recovery)) {
            recovery.recoverAtStartup((_, _) -> {});
            synchronized (disk) { // the first rewrite cannot end meanwhile
                rewriter.requestRewrite();
                Await.until("the first rewrite has begun", () -> !rewriter.isRequested());
                rewriter.requestMandatoryRewrite();
            }
            Await.until("the first rewrite has ended", () -> !rewriter.isRunning());
            rewriter.requestRewriteIfDue();
            Await.until("the second rewrite has ended", () -> rewriter.successfulRewriteCount() == 2);
        }
    }

    @Test
    void requestedRewriteIsRetriedAfterAFailure() throws Exception {
        try (var recovery = recovery();
                var rewriter = rewriter(recovery)) {
            recovery.recoverAtStartup((_, _) -> {});
            disk.failFiles("base");
            rewriter.requestMandatoryRewrite();
            Await.until("it has failed", () -> rewriter.hasLastRewriteFailed() && !rewriter.isRunning());
            disk.failFiles("");

            rewriter.requestRewriteIfDue();

            Await.until("it has succeeded", () -> rewriter.successfulRewriteCount() == 1);
        }
    }

    @Test
    void backoffAfterUnfinishedRewritesSurvivesARestart() throws Exception {
        try (var recovery = recovery();
                var rewriter = rewriter(recovery)) {
            recovery.recoverAtStartup((_, _) -> {});
            disk.failFiles("base");
            for (int files = 2; files <= 110; files++) {
                elapsedNs += 60 * MINUTE_NS;
                attempt(rewriter, recovery);
                awaitIncrements(files);
            }
        }
        disk.failFiles("");

        try (var recovery = recovery();
                var rewriter = rewriter(recovery)) {
            recovery.recoverAtStartup((_, _) -> {});
            rewriter.requestMandatoryRewrite();
            assertTrue(rewriter.isRateLimited());
            assertEquals(0, rewriter.successfulRewriteCount());

            elapsedNs += MINUTE_NS;
            rewriter.requestRewriteIfDue();
            Await.until("the files are replaced", () -> rewriter.successfulRewriteCount() == 1);
            assertFalse(rewriter.isRateLimited());
        }
    }

    /// Appends a record, and returns its end when it is in the file.
    private long write() {
        var payload = Slice.of("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n");
        long end = journal.append(0, Frame.NO_SLOT, 0, payload.address(), payload.length());
        Await.until("the record is written", () -> journal.file().writtenPosition() >= end);
        return end;
    }

    private void attempt(Rewriter rewriter, Recovery recovery) {
        write();
        var writer = Objects.requireNonNull(recovery.appendOnlyFile().writer());
        Await.until("a rewrite is due", writer::isRewriteDue);
        rewriter.requestRewriteIfDue();
        Await.until("it has ended", () -> !rewriter.isRunning() && !writer.isRewriting());
    }

    /// Waits for the incremental files. A rewrite may fail before the writer's thread has reached the rewrite's journal
    /// position and created the file.
    private void awaitIncrements(int expected) {
        Await.until(expected + " increments", () -> increments() == expected);
    }

    private long increments() {
        return disk.list(config().aofDirectoryPath()).stream()
                .filter(name -> name.contains(".incr.") && !name.startsWith("temp-"))
                .count();
    }
}
