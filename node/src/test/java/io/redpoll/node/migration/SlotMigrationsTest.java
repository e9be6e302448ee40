package io.redpoll.node.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.util.internal.PlatformDependent;
import io.redpoll.node.TestServers;
import io.redpoll.node.command.BackgroundWork;
import io.redpoll.node.config.EffectOf;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.TransferSlots.Step;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// CLUSTER MIGRATESLOTS between two masters.
class SlotMigrationsTest {
    /// The slot of `{k}`.
    private static final int SLOT = 7629;

    /// More than the reused buffers take after a transfer.
    private static final int LARGE_BYTES = 64 << 20;

    private static final String IN_DOUBT = "-CLUSTERDOWN The sentinels have not confirmed who owns a migrating slot";

    private final TwoMasterCluster cluster = new TwoMasterCluster();

    SlotMigrationsTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    private void migrate(String options) throws IOException {
        assertEquals(
                "+OK",
                cluster.atSource.ask("CLUSTER MIGRATESLOTS SLOTSRANGE " + SLOT + " " + SLOT + " NODE "
                        + cluster.targetId + options));
    }

    private void migrateUntil(String outcome) throws IOException {
        migrate("");
        awaitState(outcome);
    }

    private void awaitState(String outcome) {
        Await.until(
                outcome, () -> cluster.atSource.ask("CLUSTER GETSLOTMIGRATIONS").contains(outcome));
        cluster.awaitMap();
    }

    @Test
    void targetHasTheKeysAfterTheMigration() throws IOException {
        cluster.atSource.ask("MSET {k}1 one {k}2 two");
        migrateUntil("success");
        assertEquals("[$one, $two]", cluster.atTarget.ask("MGET {k}1 {k}2"));
    }

    @Test
    void evictingTargetReceivesMoreThanItsMemoryInBatches() throws IOException {
        cluster.atTarget.ask("CONFIG SET maxmemory 20mb maxmemory-policy allkeys-lru");
        for (int i = 0; i < 400; i++) {
            cluster.atSource.ask("SETRANGE " + i + " 100000 x");
        }

        cluster.atSource.ask("CLUSTER MIGRATESLOTS SLOTSRANGE 0 16383 NODE " + cluster.targetId);

        awaitState("success");
    }

    /// redis-py fails if ASK names a node that it does not know yet.
    @Test
    void clientsAreRedirectedWithMoved() throws IOException {
        migrateUntil("success");
        assertEquals("-MOVED " + SLOT + " 127.0.0.1:" + cluster.target.port(), cluster.atSource.ask("GET {k}"));
    }

    /// Clients cannot reach keys that an unfinished migration left at the target, but the target has their only copy.
    @Test
    void keysLeftAtTheTargetByAnEarlierMigrationAreKept() throws IOException {
        cluster.atSource.ask("MSET {k}1 one {k}2 two");
        cluster.beginToMove(SLOT);
        assertEquals("+OK", cluster.atSource.ask("MIGRATE 127.0.0.1 " + cluster.target.port() + " {k}1 0 10000"));
        cluster.endMoves();
        migrateUntil("the target has keys in slots 7629 that exist nowhere else");
        assertEquals(":1", cluster.atTarget.ask("DBSIZE"));
        cluster.beginToMove(SLOT);
        assertEquals("+OK", cluster.atTarget.ask("ASKING"));
        assertEquals("$one", cluster.atTarget.ask("GET {k}1"));
    }

    /// The other server may be the new owner of the slot, so its copy must stay.
    @Test
    void migrateFailsAndDeletesNothingIfItsSlotMovesMeanwhile() throws IOException {
        cluster.atSource.ask("SET {k} v");
        try (var other = TestServers.start();
                var atOther = new RespClient(other.port());
                var migrating = new RespClient(cluster.source.port())) {
            assertEquals("+OK", atOther.ask("CLIENT PAUSE 600000 WRITE"));
            migrating.send("MIGRATE 127.0.0.1 " + other.port() + " {k} 0 600000");
            Await.until("the key is sent", () -> atOther.ask("INFO clients").contains("blocked_clients:1"));
            migrateUntil("success");
            Await.until(
                    "the old copy is deleted",
                    () -> cluster.atSource.ask("DBSIZE").equals(":0"));

            assertEquals("+OK", atOther.ask("CLIENT UNPAUSE"));

            var reply = migrating.read();
            assertTrue(reply.startsWith("-"), reply);
            assertEquals("$v", atOther.ask("GET {k}"));
            assertEquals("$v", cluster.atTarget.ask("GET {k}"));
        }
    }

    /// The target of a migration would refuse that command. The reply is that of Redis 8.6.
    @Test
    void scriptMayNotUseTwoSlotsInOneCommand() throws IOException {
        var reply = cluster.atSource.ask("EVAL \"return redis.call('MSET', 'a', 1, 'b', 2)\" 0");

        assertTrue(reply.startsWith("-ERR Command 'mset' in script attempted to access keys that don't hash"), reply);
        assertEquals(":0", cluster.atSource.ask("DBSIZE"));
        assertEquals("+OK", cluster.atSource.ask("EVAL \"redis.call('GET', 'a') return redis.call('SET', 'b', 2)\" 0"));
    }

    @Test
    void buffersOfATransferAreFreed() throws IOException {
        cluster.atSource.ask("SETRANGE {k} " + (LARGE_BYTES - 1) + " x");
        long before = PlatformDependent.usedDirectMemory();
        migrateUntil("success");
        Await.until("the buffers are freed", () -> PlatformDependent.usedDirectMemory() - before < LARGE_BYTES);
    }

    /// Commands on the slots may be held back during this wait.
    @Test
    void sourceStopsWaitingForATargetThatWasReplaced() throws IOException {
        migrateUntil("success"); // with its first slot, the target gets the functions
        cluster.atSource.ask("SET foo v");
        assertEquals("+OK", cluster.atTarget.ask("CLIENT PAUSE 600000 WRITE"));
        assertEquals(
                "+OK", cluster.atSource.ask("CLUSTER MIGRATESLOTS SLOTSRANGE 12182 12182 NODE " + cluster.targetId));
        Await.until("the transfer has begun", cluster::hasTransfer);
        cluster.replaceTarget();
        Await.until(
                "the attempt has failed",
                () -> cluster.atSource.ask("CLUSTER MIGRATION STATUS ALL").matches(".*retries, :[1-9].*"));
        assertEquals("$v", cluster.atSource.ask("GET foo"));
        assertEquals("+OK", cluster.atTarget.ask("CLIENT UNPAUSE"));
    }

    @Test
    void slotsAreServedWhileTheSentinelsHaveNoMajority() throws IOException {
        cluster.holdProposals(proposal -> proposal.getTransfer().getStep() != Step.BEGIN);
        migrate("");
        cluster.awaitHeldProposal();
        assertEquals("+OK", cluster.atSource.ask("SET {k} served"));
        cluster.releaseProposals();
        awaitState("success");
        assertEquals("$served", cluster.atTarget.ask("GET {k}"));
    }

    @Test
    void otherSlotsAreServedWhileTheMigrationWaitsForASlowCommand() throws IOException {
        cluster.holdProposals(Proposal::hasAssign);
        cluster.atSource.ask("CLUSTER MIGRATESLOTS SLOTSRANGE 0 " + SLOT + " NODE " + cluster.targetId);
        cluster.awaitHeldProposal();
        try (var slow = new RespClient(cluster.source.port())) {
            var script = "EVAL \"while ARGV[1] == 'long' do end return 1\" 1 {k} ";
            assertEquals(":1", slow.ask(script + "short")); // a first run locks all slots
            cluster.atSource.ask("CONFIG SET busy-reply-threshold 1");
            slow.send(script + "long");
            Await.until("the script runs", () -> cluster.atSource.ask("GET {k}").startsWith("-BUSY"));
            cluster.releaseProposals();
            Await.until(
                    "the migration has noticed it",
                    () -> cluster.atSource.ask("CLUSTER GETSLOTMIGRATIONS").contains("slow command"));

            assertEquals("+OK", cluster.atSource.ask("SET b served"));

            assertEquals("+OK", cluster.atSource.ask("SCRIPT KILL"));
            awaitState("success");
        }
        assertEquals("$served", cluster.atTarget.ask("GET b"));
    }

    @Test
    void cancelledMigrationDoesNotCommitWhenSentinelsReturn() throws IOException {
        cluster.holdProposals(proposal -> proposal.getTransfer().getStep() != Step.BEGIN);
        migrate("");
        cluster.awaitHeldProposal();
        assertEquals("+OK", cluster.atSource.ask("CLUSTER CANCELSLOTMIGRATIONS"));
        cluster.releaseProposals();
        Await.until("the transfer has ended", () -> !cluster.hasTransfer());
        cluster.awaitMap();
        assertEquals("+OK", cluster.atSource.ask("SET {k} stays"));
    }

    @Test
    void clientsGetAnErrorWhileTheOwnerIsUnknown() throws IOException {
        cluster.holdProposals(proposal -> proposal.getTransfer().getStep() == Step.COMMIT);
        migrate("");
        cluster.awaitHeldProposal();
        try (var waiting = new RespClient(cluster.source.port())) {
            waiting.send("GET {k}");
            assertEquals("+OK", cluster.atSource.ask("CONFIG SET cluster-slot-migration-write-pause-timeout 1"));
            assertEquals(IN_DOUBT, waiting.read());
        }
        for (var command : List.of("SET {k} v", "FLUSHALL", "EVAL \"return redis.call('SET','{k}',1)\" 0")) {
            assertEquals(IN_DOUBT, cluster.atSource.ask(command), command);
        }
        assertEquals("+OK", cluster.atSource.ask("SET other v"));
        var reply = cluster.atSource.ask("CLUSTER CANCELSLOTMIGRATIONS");
        assertTrue(reply.startsWith("-ERR Slots 7629 may already belong to the target"), reply);

        cluster.releaseProposals();
        awaitState("success");
        assertTrue(cluster.atSource.ask("GET {k}").startsWith("-MOVED "));
    }

    @Test
    @EffectOf("cluster-slot-migration-write-pause-timeout")
    void sourceServesTheSlotsAgainIfTheTargetHangsAtTheEnd() throws IOException {
        cluster.holdProposals(Proposal::hasAssign);
        migrate("");
        cluster.awaitHeldProposal();
        assertEquals("+OK", cluster.atTarget.ask("CLIENT PAUSE 600000 WRITE"));
        assertEquals("+OK", cluster.atSource.ask("CONFIG SET cluster-slot-migration-write-pause-timeout 1"));
        assertEquals("+OK", cluster.atSource.ask("SET {k} last"));
        cluster.releaseProposals();
        Await.until(
                "the attempt has failed",
                () -> cluster.atSource.ask("CLUSTER MIGRATION STATUS ALL").contains("write-pause-timeout"));
        assertEquals("$last", cluster.atSource.ask("GET {k}"));
        assertEquals("+OK", cluster.atTarget.ask("CLIENT UNPAUSE"));
    }

    /// The keys of a slot may be larger than all free memory.
    @Test
    void migrationBuffersAreBounded() throws IOException {
        for (int i = 0; i < 64; i++) {
            cluster.atSource.ask("SETRANGE {k}" + i + " " + ((1 << 20) - 1) + " x");
        }
        long before = PlatformDependent.usedDirectMemory();
        migrate(" MAXRATE 1");
        Await.until(
                "the first keys arrive", () -> !cluster.atTarget.ask("DBSIZE").equals(":0"));
        long more = PlatformDependent.usedDirectMemory() - before;
        assertTrue(more < 16 << 20, more + " bytes");
        assertEquals("+OK", cluster.atSource.ask("CLUSTER CANCELSLOTMIGRATIONS"));
    }

    /// One value is sent as several commands.
    @Test
    void largeValuesArriveComplete() throws IOException {
        cluster.atSource.ask("EVAL \"for i = 1, 100 do redis.call('RPUSH', KEYS[1], i .. string.rep('x', 20000)) end"
                + " for i = 1, 1500 do redis.call('SET', KEYS[1] .. i, string.rep(i, 2000)) end\" 1 {k}");
        var keys =
                "EVAL \"local all = {} for i = 1, 1500 do all[i] = redis.sha1hex(redis.call('GET', KEYS[1] .. i)) end"
                        + " all[0] = table.concat(redis.call('LRANGE', KEYS[1], 0, -1))"
                        + " return redis.sha1hex(all[0] .. table.concat(all))\" 1 {k}";
        var before = cluster.atSource.ask(keys);
        migrateUntil("success");
        assertEquals(before, cluster.atTarget.ask(keys));
    }

    /// The stream remembers the producer's message, although it has deleted it.
    @Test
    void targetAcceptsServerOnlyCommands() throws IOException {
        cluster.atSource.ask("XADD {k} IDMP producer message MAXLEN 0 * field value");

        migrateUntil("success");

        assertEquals(":1", cluster.atTarget.ask("EXISTS {k}"));
    }

    @Test
    void cancellationIsNotRefusedByTheBackgroundWorkLimit() throws IOException {
        cluster.holdProposals(proposal -> proposal.getTransfer().getStep() == Step.COMMIT);
        migrate("");
        cluster.awaitHeldProposal();
        var work = BackgroundWork.chargeHeapOrRefuse(HeapBudget.COMMANDS.bytesMax() / 8);
        try {
            var reply = cluster.atSource.ask("CLUSTER CANCELSLOTMIGRATIONS");
            assertTrue(reply.startsWith("-ERR Some slots may still move"), reply);
        } finally {
            work.release();
        }
    }

    @Test
    void unfinishedMigrationsAreLimited() throws IOException {
        var command = new StringBuilder("CLUSTER MIGRATESLOTS");
        for (int slot = 0; slot <= 1000; slot++) {
            command.append(" SLOTSRANGE %d %d NODE %s".formatted(slot, slot, cluster.targetId));
        }
        var reply = cluster.atSource.ask(command.toString());
        assertTrue(reply.startsWith("-ERR At most"), reply);
    }

    @Test
    void unfinishedImportsAreLimited() throws IOException {
        cluster.holdProposals(proposal -> true);
        for (int slot = 0; slot < 32; slot++) {
            cluster.atTarget.ask("CLUSTER MIGRATION IMPORT " + slot + " " + slot);
        }
        assertEquals(
                "-ERR too many imports are in progress, try again later",
                cluster.atTarget.ask("CLUSTER MIGRATION IMPORT 32 32"));
    }
}
