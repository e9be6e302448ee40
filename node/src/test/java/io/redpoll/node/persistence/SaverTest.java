package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestDispatch;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.ConfigFileException;
import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.node.config.JournalConfigs;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.NodeDirectives;
import io.redpoll.node.config.SnapshotConfig;
import io.redpoll.node.family.StringCommands;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.journal.MemoryDisk;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Await;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests the automatic snapshots of `save` when the machine's clock is set back.
class SaverTest {
    private long nowMs = 1_800_000_000_000L;
    private long elapsedNs;
    private final MemoryDisk disk = new MemoryDisk();
    private final Slab slab = new Slab(1L << 34);
    private final Config directives = NodeDirectives.read(List.of("--save", "60 1"));
    private final Keyspace keyspace = new Keyspace(new KeyspaceConfig(), slab, () -> nowMs);
    private final Journal journal = new Journal(JournalConfigs.in("/data").build());
    private final ServingState state = new ServingState(false, "0".repeat(40));
    private final TestDispatch dispatch = new TestDispatch(state, keyspace, journal, slab, () -> nowMs);
    private final Saver saver = new Saver(
            () -> SnapshotConfig.of(directives),
            () -> EvictionPolicy.NOEVICTION,
            Optional::empty,
            List::of,
            "7.2.4",
            disk,
            keyspace,
            new SnapshotStarter(keyspace, journal.file()),
            () -> nowMs,
            () -> elapsedNs,
            state,
            () -> false);

    SaverTest() throws ConfigFileException {
        dispatch.commands(CommandTable.of(new StringCommands(() -> 512L << 20)));
    }

    @AfterEach
    void close() {
        saver.close();
        journal.close();
        keyspace.close();
    }

    @Test
    void dataIsSavedAlthoughTheClockWasSetBack() {
        write();
        nowMs -= TimeUnit.HOURS.toMillis(1);
        saveIfDue();
        assertEquals(0, saver.successfulSaveCount(), "not due yet");
        elapsedNs += TimeUnit.SECONDS.toNanos(61);
        saveIfDue();
        assertEquals(1, saver.successfulSaveCount());
    }

    @Test
    void writesAreAcceptedSoonAfterAFailureAlthoughTheClockWasSetBack() {
        write();
        disk.failFiles("rdb");
        elapsedNs += TimeUnit.SECONDS.toNanos(61);
        saveIfDue();
        assertTrue(state.hasRestriction(ServingState.SAVE_FAILED));
        disk.failFiles("");
        nowMs -= TimeUnit.HOURS.toMillis(1);
        elapsedNs += TimeUnit.SECONDS.toNanos(6);
        saveIfDue();
        assertFalse(state.hasRestriction(ServingState.SAVE_FAILED));
    }

    private void write() {
        try (var applier = dispatch.appliers().forJournal(keyspace)) {
            var record = Slice.of("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n");
            applier.applyRecord(0, record.address(), record.length());
        }
    }

    private void saveIfDue() {
        saver.startBackgroundSaveIfDue();
        Await.until("it has ended", () -> !saver.isRunning());
    }
}
