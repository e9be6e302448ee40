package io.redpoll.node.dispatch;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.Unpooled;
import io.redpoll.node.TestDispatch;
import io.redpoll.node.command.AwaitedKeys;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.config.ArrayConfig;
import io.redpoll.node.config.BloomConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.NodeDirectives;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.family.ArrayCommands;
import io.redpoll.node.family.ArrayInsertCommands;
import io.redpoll.node.family.ArraySearchCommands;
import io.redpoll.node.family.BlockingListCommands;
import io.redpoll.node.family.BloomFilterCommands;
import io.redpoll.node.family.ConfigCommands;
import io.redpoll.node.family.HashCommands;
import io.redpoll.node.family.HashExpiryCommands;
import io.redpoll.node.family.HyperLogLogCommands;
import io.redpoll.node.family.ListCommands;
import io.redpoll.node.family.ScanCommands;
import io.redpoll.node.family.SortCommands;
import io.redpoll.node.family.StreamCommands;
import io.redpoll.node.family.StreamGroupCommands;
import io.redpoll.node.family.StreamInfoCommands;
import io.redpoll.node.family.StreamPendingCommands;
import io.redpoll.node.family.StreamReadCommands;
import io.redpoll.node.family.StringCommands;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.persistence.DumpCommands;
import io.redpoll.node.store.ElementIterator;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Snapshot;
import io.redpoll.node.store.SnapshotSink;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespCommands;
import io.redpoll.testing.Rotates;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Event loops do not wait for the locks of a transaction, a replicated record or a snapshot that turns out to be
/// slow.
class UnderestimatedWorkTest {
    private final Slab slab = new Slab(1L << 34);
    private final Keyspace keyspace = new Keyspace(new KeyspaceConfig(), slab, Clock.SYSTEM);
    private final TestDispatch dispatch = TestDispatch.standalone(keyspace, slab);
    private final ManualLoop loop = new ManualLoop();

    /// For each call of SLOW and each value of a snapshot, whether other threads knew at its end that they must not
    /// wait.
    private final List<Boolean> wasKnown = new ArrayList<>();

    private final Set<Thread> copyingThreads = ConcurrentHashMap.newKeySet();

    @BeforeEach
    void declareCommands() {
        dispatch.commands(CommandTable.of(
                new StringCommands(() -> 512 << 20),
                new HashCommands(),
                new HashExpiryCommands(),
                new HyperLogLogCommands(),
                new ArrayCommands(() -> ArrayConfig.DEFAULTS),
                new ArrayInsertCommands(() -> ArrayConfig.DEFAULTS),
                new ArraySearchCommands(),
                new BloomFilterCommands(() -> BloomConfig.DEFAULTS),
                new ListCommands(),
                new BlockingListCommands(),
                new ScanCommands(),
                new SortCommands(() -> false),
                new StreamCommands(),
                new StreamInfoCommands(),
                new StreamReadCommands(),
                new StreamGroupCommands(),
                new StreamPendingCommands(),
                new TransactionCommands(),
                new DumpCommands(() -> RdbVersion.AUTO),
                new ConfigCommands(NodeDirectives.defaults(), () -> {}),
                new Slow()));
    }

    @AfterEach
    void close() {
        dispatch.close();
        keyspace.close();
    }

    @Test
    void slowTransactionHandsItsEventLoopToAnotherThread() {
        var client = loop.client(dispatch);
        client.allowHandoff();

        List.of("MULTI", "SLOW k 0", "SLOW k 0", "EXEC").forEach(client::ask);

        assertTrue(wasKnown.getLast());
        assertFalse(dispatch.longCommands().isAnyRunning());
    }

    @Test
    void loopDoesNotWaitUntilTheAppendOnlyFileIsSwitchedOn() {
        var client = loop.client(dispatch);
        client.allowWorkers();

        assertEquals("", client.ask("CONFIG SET appendonly yes"));
        assertEquals("+OK", client.awaitReply());
    }

    @ParameterizedTest
    @CsvSource({"false, :1", "true, :0"})
    void keyOfAMigrationIsNotRestoredAfterItsConnectionIsClosed(boolean isClosed, String length) {
        var source = loop.client(dispatch);
        var payload = "\0\1v\11\0" + "\0".repeat(8);
        var request = Unpooled.directBuffer();
        request.writeCharSequence(
                "*4\r\n$14\r\nRESTORE-ASKING\r\n$1\r\nk\r\n$1\r\n0\r\n$13\r\n" + payload + "\r\n",
                StandardCharsets.ISO_8859_1);
        var queued = OffloadedSession.Client.of(source.session);
        if (isClosed) {
            source.close();
        }

        new OffloadedSession(dispatch.dispatcher())
                .runCommand(queued, null, request, 4)
                .release();

        request.release();
        assertEquals(length, loop.client(dispatch).ask("STRLEN k"));
    }

    @Test
    void eventLoopIsNotBlockedByAScriptAwaitingAnUndeclaredKey() throws Exception {
        var locks = keyspace.locks();
        int slot = Math.max(Slice.of("a").slot(), Slice.of("b").slot());
        locks.lock(slot);
        var script = Thread.ofPlatform().start(() -> {
            if (locks.tryLockOutOfOrder(slot, TimeUnit.MINUTES.toNanos(1))) {
                locks.unlock(slot);
            }
        });
        Await.until("the script waits", locks::hasOutOfOrderWaiters);
        var client = loop.client(dispatch);

        try {
            assertEquals("", assertTimeoutPreemptively(Duration.ofSeconds(30), () -> client.ask("MGET a b")));
        } finally {
            locks.unlock(slot);
            script.join();
        }
    }

    @Test
    void slowMigratedCommandDelaysOnlyReadersOfItsKeys() throws Exception {
        try (var client = dispatch.internalClients().open()) {
            client.commandBuffer().array(3);
            List.of("SLOW", "k", "1000000").forEach(client.commandBuffer()::bulk);
            client.runBufferedCommands(0);
        }

        assertEquals(List.of(true), wasKnown);
        assertFalse(dispatch.longCommands().isAnyRunning());
    }

    @ParameterizedTest
    @ValueSource(strings = {"SLOW k 1000000", "SLOW k 0, SLOW k 0"})
    void replayedRecordDelaysOnlyReadersOfItsKeys(String commands) {
        apply(commands.split(", ", -1));

        assertTrue(wasKnown.getLast());
        assertFalse(dispatch.longCommands().isAnyRunning());
        assertEquals("$-1", loop.client(dispatch).ask("GET k"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "XDEL s MANY",
                "XDELEX s IDS 100 MANY",
                "XACKDEL s g IDS 100 MANY",
                "XNACK s g FAIL FORCE IDS 100 MANY",
                "XCLAIM s g c 0 MANY",
                "XREAD STREAMS KEYS MANY"
            })
    void lookupsAfterAWideStreamEntryHandOffTheLoop(String command) {
        var client = loop.client(dispatch);
        client.ask("XADD s 1-1" + " a b".repeat(5_000));
        client.ask("XSETID s 3-3");
        client.ask("XGROUP CREATE s g 0");
        client.allowHandoff();

        var lookups = command.replace(" KEYS", " s".repeat(100)).replaceAll(" MANY$", " 2-2".repeat(100));
        List.of("MULTI", lookups, "EXEC").forEach(client::ask);

        assertTrue(client.hasHandedOff());
    }

    @ParameterizedTest
    @ValueSource(strings = {"XREAD BLOCK 0", "XREADGROUP GROUP g c COUNT 1 BLOCK 0"})
    void blockedReadAfterAWideStreamEntryCountsAsSlow(String command) {
        apply("XADD s 1-1" + " a b".repeat(5_000), "XGROUP CREATE s g 1-1");
        var reader = loop.client(dispatch);
        reader.ask(command + " STREAMS" + " s".repeat(500) + (command.contains("GROUP") ? " >" : " 1-1").repeat(500));
        var writer = loop.client(dispatch);
        writer.allowHandoff();

        List.of("MULTI", "XADD s 2-1 a b", "EXEC").forEach(writer::ask);

        assertTrue(writer.hasHandedOff());
        assertTrue(reader.awaitReply().contains("2-1"));
    }

    @Test
    void claimOfDeletedEntriesBehindAWideEntryMovesToAWorker() {
        apply("XADD s 1-1" + " a b".repeat(5_000));
        apply("XGROUP CREATE s g 1-1");
        var client = loop.client(dispatch);
        for (int i = 2; i < 200; i++) {
            List.of("XADD s 1-" + i + " a b", "XREADGROUP GROUP g c STREAMS s >", "XDEL s 1-" + i)
                    .forEach(client::ask);
        }
        client.allowWorkers();

        assertEquals("", client.ask("XREADGROUP GROUP g c COUNT 1 CLAIM 0 STREAMS s >"));
        assertFalse(client.awaitReply().startsWith("-"));
    }

    @ParameterizedTest
    @CsvSource({"PFMERGE k, +OK", "PFADD k MANY, :0"})
    void searchInALongSparseHyperLogLogMovesToAWorker(String command, String reply) {
        var many = IntStream.range(0, 1200).mapToObj(Integer::toString).collect(Collectors.joining(" "));
        apply("PFADD k " + many);
        var client = loop.client(dispatch);
        client.allowWorkers();

        assertEquals("", client.ask(command.replace("MANY", many)));
        assertEquals(reply, client.awaitReply());
    }

    @Test
    void bloomFilterThatGrowsManyTimesMovesToAWorker() {
        apply("BF.RESERVE k 0.01 1 EXPANSION 1");
        var client = loop.client(dispatch);
        client.allowWorkers();
        var items = IntStream.range(0, 200).mapToObj(Integer::toString).collect(Collectors.joining(" "));

        assertEquals("", client.ask("BF.MADD k " + items));
        assertFalse(client.awaitReply().contains("ERR"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"SETRANGE k 20000000 x", "RPUSH k LARGE LARGE"})
    void snapshotOfALargeValueDelaysOnlyItsReaders(String write) {
        loop.client(dispatch).ask(write.replace("LARGE", "x".repeat(10_000_000)));

        assertTrue(beginSnapshot().saveRemainingRecords());

        assertEquals(List.of(true), wasKnown);
        assertFalse(dispatch.longCommands().isAnyRunning());
    }

    @Test
    void replayThatCopiesAValueForASnapshotDelaysOnlyItsReaders() {
        loop.client(dispatch).ask("SETRANGE k 20000000 x");
        var snapshot = beginSnapshot();

        apply("SET k v");

        assertEquals(List.of(true), wasKnown);
        assertFalse(dispatch.longCommands().isAnyRunning());
        assertTrue(snapshot.saveRemainingRecords());
    }

    @Test
    void readDoesNotCopyALargeExpiredValueForASnapshot() {
        apply("SET k v PXAT 1", "SETRANGE k 20000000 x");
        var snapshot = beginSnapshot();

        assertEquals("$-1", loop.client(dispatch).ask("GET k"));

        assertEquals(List.of(), wasKnown);
        assertTrue(snapshot.saveRemainingRecords());
    }

    @Test
    void costsOfCopyingSeveralValuesForASnapshotAddUp() {
        var client = loop.client(dispatch);
        List.of("a", "b", "c").forEach(key -> client.ask("RPUSH " + key + " x".repeat(5_000)));
        var snapshot = beginSnapshot();
        client.allowWorkers();

        assertEquals("", client.ask("MSET a 1 b 1 c 1"));
        assertEquals("+OK", client.awaitReply());
        assertTrue(snapshot.saveRemainingRecords());
    }

    @Test
    void blockingCommandWaitsAfterItHasMovedToAWorker() {
        var producer = loop.client(dispatch);
        producer.ask("RPUSH done" + " x".repeat(20_000));
        var snapshot = beginSnapshot();
        var consumer = loop.client(dispatch);
        consumer.allowWorkers();

        consumer.ask("BLMOVE jobs done LEFT LEFT 0");
        Await.until("the worker has finished", () -> {
            loop.runTasks();
            return !consumer.session.isWaiting() || consumer.session.currentWait() instanceof KeyWait;
        });
        assertEquals("", consumer.takeReplies());
        Await.until("its locks are free", () -> !dispatch.longCommands().isAnyRunning());

        producer.ask("RPUSH jobs job");
        assertEquals("$3\r\njob", consumer.awaitReply());
        assertTrue(snapshot.saveRemainingRecords());
    }

    @Test
    void blockedClientThatCopiesALargeValueIsServedByAWorker() {
        var producer = loop.client(dispatch);
        for (int i = 0; i < 10; i++) {
            producer.ask("RPUSH done" + " x".repeat(20_000));
        }
        var first = loop.client(dispatch);
        var second = loop.client(dispatch);
        first.ask("BLMOVE jobs done LEFT LEFT 0");
        second.ask("BLMOVE jobs other LEFT LEFT 0");
        var snapshot = beginSnapshot();

        assertEquals(":2", producer.ask("RPUSH jobs a b"));

        assertEquals("$1\r\na", first.awaitReply());
        assertEquals("$1\r\nb", second.awaitReply());
        assertFalse(copyingThreads.contains(Thread.currentThread()));
        assertTrue(snapshot.saveRemainingRecords());
    }

    /// Its other keys are not locked, so it must not even look at their size.
    @Test
    void blockedClientIsServedAtOnceIfOnlyItsOtherKeyIsLarge() {
        var producer = loop.client(dispatch);
        var consumer = loop.client(dispatch);
        consumer.ask("BLPOP jobs large 0");
        apply("SETRANGE large 80000000 x");
        var snapshot = beginSnapshot();

        producer.ask("RPUSH jobs a");

        assertEquals(":0", producer.ask("LLEN jobs"));
        assertEquals("*2\r\n$4\r\njobs\r\n$1\r\na", consumer.awaitReply());
        assertTrue(snapshot.saveRemainingRecords());
    }

    @Test
    void sortByLargeValuesMovesToAWorker() {
        apply("RPUSH list" + " 1".repeat(10), "SETRANGE weight1 4000000 x");
        var client = loop.client(dispatch);
        client.allowWorkers();

        assertEquals("", client.ask("SORT list BY weight* ALPHA LIMIT 0 1"));
        assertEquals("*1\r\n$1\r\n1", client.awaitReply());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "XCLAIM s g d 0 1-1 1-1 1-1 1-1",
                "XAUTOCLAIM s g d 0 0",
                "XREADGROUP GROUP g c COUNT 10 STREAMS s 0",
                "XREADGROUP GROUP other c COUNT 10 STREAMS s >"
            })
    void deliveryOfLargeStreamEntriesMovesToAWorker(String command) {
        var client = loop.client(dispatch);
        for (int i = 1; i <= 4; i++) {
            client.ask("XADD s 1-" + i + " f " + "x".repeat(600_000));
        }
        List.of("XGROUP CREATE s g 0", "XGROUP CREATE s other 0", "XREADGROUP GROUP g c STREAMS s >")
                .forEach(client::ask);
        client.allowWorkers();

        assertEquals("", client.ask(command));
        assertTrue(client.awaitReply().length() > 2_400_000);
    }

    @ParameterizedTest
    @CsvSource({
        "12000, SET k# v PXAT 1, SCAN 0",
        "12000, SET k# v PXAT 1, RANDOMKEY",
        "12000, XGROUP CREATE s g# 0 MKSTREAM, XINFO STREAM s FULL",
        "12000, XGROUP CREATE s g# 0 MKSTREAM, XSETID s 5-5",
        "1100, XADD s #-1 WIDE, XTRIM s MINID ~ 2000 LIMIT 1"
    })
    @Rotates
    void workOnElementsThatAreNotReturnedMovesToAWorker(int count, String write, String command) {
        for (int i = 1; i <= count; i++) {
            apply(write.replace("#", Integer.toString(i)).replace(" WIDE", " a b".repeat(i == 1 ? 5_000 : 1)));
        }
        var client = loop.client(dispatch);
        client.allowWorkers();

        assertEquals("", client.ask(command));
        assertFalse(client.awaitReply().startsWith("-"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"HGETALL h", "HKEYS h", "DUMP h"})
    @Needs(TIME)
    void hashWithManyExpiredFieldsMovesToAWorker(String command) {
        var client = loop.client(dispatch);
        var fields = IntStream.range(0, 60_000).mapToObj(Integer::toString).collect(Collectors.joining(" "));
        apply("HSET h left v " + fields.replace(" ", " v ") + " v", "HPEXPIREAT h 1 FIELDS 60000 " + fields);
        client.allowWorkers();

        assertEquals("", client.ask(command));
        assertTrue(client.awaitReply().contains("left"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ARDELRANGE a 1 99999",
                "ARRING a 2 v",
                "AROP a 0 99999 SUM",
                "ARGREP a - + RE x",
                "ARGREP a 0 0 RE (.?){255}{99}x"
            })
    void workOnManyElementsOfAnArrayMovesToAWorker(String command) {
        apply("ARINSERT a" + " 1234567".repeat(12_000));
        var client = loop.client(dispatch);
        client.allowWorkers();

        assertEquals("", client.ask(command));
        assertFalse(client.awaitReply().startsWith("-"));
    }

    @Test
    void sortThatStoresLargeValuesMovesToAWorker() {
        apply("RPUSH list" + " 1".repeat(10), "SETRANGE value1 4000000 x");
        var client = loop.client(dispatch);
        client.allowWorkers();

        assertEquals("", client.ask("SORT list GET value* STORE result"));
        assertEquals(":10", client.awaitReply());
    }

    @ParameterizedTest
    @ValueSource(strings = {"SCAN 0", "KEYS *", "RANDOMKEY"})
    void scanFreesItsWorkerThreadWhenAScriptIsOverdue(String command) {
        apply("SET k v");
        int slot = Slice.of("k").slot();
        var script = dispatch.longCommands().registerRunningCommand(false);
        keyspace.locks().forLongCommands().lock(slot);
        try {
            var client = loop.client(dispatch);
            client.allowWorkers();
            assertEquals("", client.ask(command));

            script.markOverdue();

            assertTrue(client.awaitReply().startsWith("-BUSY"));
        } finally {
            keyspace.locks().unlock(slot);
            script.end();
        }
    }

    @Test
    void workerServesTheRestOfManyBlockedClients() {
        var clients = Stream.generate(() -> loop.client(dispatch))
                .limit(BlockedClientWaker.CLIENTS_BEFORE_OFFLOAD_MIN + 1)
                .toList();
        clients.forEach(client -> client.ask("SLOWWAIT k"));

        loop.client(dispatch).ask("SET k v");

        assertEquals("$5\r\nwaker", clients.getLast().awaitReply());
        assertTrue(
                clients.getFirst().takeReplies().endsWith(Thread.currentThread().getName()));
    }

    @Test
    void expiryReleasesASlotBetweenTheCopiesForASnapshot() {
        for (int i = 0; i < 10; i++) {
            apply("SET {t}" + i + " v PXAT 1", "SETRANGE {t}" + i + " 8000000 x");
        }
        var snapshot = beginSnapshot();
        var access = keyspace.openAccess();

        keyspace.runExpireCycle(access, Clock.SYSTEM.nowMs(), () -> true);

        assertTrue(wasKnown.size() < 5, wasKnown.size() + " values were copied");
        assertTrue(keyspace.hasExpiryBacklog(access));
        assertTrue(snapshot.saveRemainingRecords());
    }

    @Test
    void shortLockIsNotMistakenForThatOfAnOverdueScript() {
        var script = dispatch.longCommands().registerRunningCommand(false);
        script.markOverdue();
        var client = loop.client(dispatch);
        int slot = Slice.of("k").slot();

        keyspace.locks().lock(slot);
        assertEquals("", client.ask("GET k"), "it tries again soon");
        client.session.endWaitAndResume();
        keyspace.locks().markHeldForLong(slot);
        assertTrue(client.ask("GET k").startsWith("-BUSY"));

        keyspace.locks().unlock(slot);
        script.end();
    }

    @Test
    void snapshotDrainsItsSinkWhileASlowCommandHoldsASlot() {
        apply("SET k v");
        var snapshot = beginSnapshot();
        int slot = Slice.of("k").slot();
        keyspace.locks().forLongCommands().lock(slot);

        assertTrue(snapshot.saveRemainingRecords(() -> {
            if (keyspace.locks().isHeldForLong(slot)) {
                keyspace.locks().unlock(slot);
            }
        }));
    }

    @Test
    void keysExpireWhileASlowCommandHoldsAnotherSlot() {
        apply("SET a v PXAT 1", "SET b v PXAT 1");
        int slot = Slice.of("b").slot();
        keyspace.locks().forLongCommands().lock(slot);

        keyspace.runExpireCycle(keyspace.openAccess(), Clock.SYSTEM.nowMs(), () -> true);

        keyspace.locks().unlock(slot);
        assertEquals(1, keyspace.keyCount(0));
    }

    private void apply(String... commands) {
        try (var applier = dispatch.appliers().forJournal(keyspace)) {
            var record = Slice.of(new String(RespCommands.encode(commands), StandardCharsets.US_ASCII));
            applier.applyRecord(0, record.address(), record.length());
        }
    }

    private Snapshot beginSnapshot() {
        var sink = new SnapshotSink() {
            @Override
            public void onString(int database, Slice key, Slice value, long expiresAtMs, int mark) {
                note(key);
            }

            @Override
            public void onCollection(int database, Slice key, ElementIterator value, long expiresAtMs, int mark) {
                note(key);
            }

            private void note(Slice key) {
                copyingThreads.add(Thread.currentThread());
                wasKnown.add(keyspace.locks().isHeldForLong(key.slot())
                        && dispatch.longCommands().isAnyRunning());
            }
        };
        return keyspace.beginSnapshot(sink, () -> {});
    }

    private final class Slow implements Family {
        @SuppressWarnings("UnusedVariable") // read by the command table
        final Command slow = writes("slow key steps:integer")
                .does("Announces some work, and takes longer than an event loop allows.")
                .since("1.0.0", "O(1)")
                .by(this::slow);

        @SuppressWarnings("UnusedVariable") // read by the command table
        final Command slowWait = reads("slowwait key")
                .does("Waits for a string, and replies with the name of the thread that serves it.")
                .since("1.0.0", "O(1)")
                .by(this::slowWait);

        void slowWait(Call call) {
            call.control().blockOnKeys(call, new AwaitedKeys(1, 1, Type.STRING, 0, false, null, (retry, _) -> {
                work(BlockedClientWaker.EVENT_LOOP_NS_MAX / BlockedClientWaker.CLIENTS_BEFORE_OFFLOAD_MIN);
                retry.reply().bulk(Thread.currentThread().getName());
                return true;
            }));
        }

        private static void work(long ns) {
            long beganNs = System.nanoTime();
            while (System.nanoTime() - beganNs <= ns) {
                Thread.onSpinWait();
            }
        }

        void slow(Call call) {
            call.expectWork(call.longAt(2));
            work(LoopLimits.TRANSACTION_NS_MAX);
            wasKnown.add(keyspace.locks().isHeldForLong(call.at(1).slot()));
            call.reply().ok();
        }
    }
}
