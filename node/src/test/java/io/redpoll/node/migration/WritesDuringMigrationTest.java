package io.redpoll.node.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Writes to a slot that CLUSTER MIGRATESLOTS has already copied.
///
/// The slots of `{b}` and `{c}` move together, in this order. Each test begins when `{b}` is copied and the migration
/// waits for a script that locks the slot of `{c}`.
@Tag("slow")
class WritesDuringMigrationTest {
    /// Locks the slot of its key until the channel of the same name has a subscriber, and then sets the key.
    private static final String SCRIPT = "EVAL \"while redis.call('PUBSUB', 'NUMSUB', KEYS[1])[2] == 0 do end"
            + " return redis.call('SET', KEYS[1], 'late')\" 1 ";

    private final TwoMasterCluster cluster = new TwoMasterCluster();
    private final List<RespClient> clients = new ArrayList<>();

    WritesDuringMigrationTest() throws IOException {}

    @BeforeEach
    void copyFirstSlot() throws IOException {
        assertEquals("+OK", cluster.atSource.ask("CONFIG SET busy-reply-threshold 600000"));
        endScript("warm-up");
        assertEquals("+OK", cluster.atSource.ask(SCRIPT + "warm-up"), "later runs lock only one slot");
        // A large value is sent at once, without waiting for the keys of the next slot.
        assertEquals(":1000000", cluster.atSource.ask("SETRANGE {b}copied 999999 x"));
        startScript("{c}");
        assertEquals(
                "+OK",
                cluster.atSource.ask("CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 7365 7365 NODE " + cluster.targetId));
        Await.until(
                "the first slot is copied", () -> cluster.atTarget.ask("DBSIZE").equals(":1"));
    }

    @AfterEach
    void close() throws IOException {
        endScript("{b}");
        endScript("{c}");
        for (var client : clients) {
            client.close();
        }
        cluster.close();
    }

    @Test
    void targetHasNewKeysAndLacksDeletedKeys() throws IOException {
        assertEquals(":1", cluster.atSource.ask("DEL {b}copied"));
        assertEquals("+OK", cluster.atSource.ask("SET {b}new 1"));
        endScript("{c}");
        awaitSuccess();
        assertEquals(":0", cluster.atTarget.ask("EXISTS {b}copied"));
        assertEquals("$1", cluster.atTarget.ask("GET {b}new"));
    }

    @Test
    void writeToALargeValueIsForwardedAsACommand() throws IOException {
        assertEquals(":1000001", cluster.atSource.ask("APPEND {b}copied y"));

        endScript("{c}");
        awaitSuccess();

        assertEquals("$xy", cluster.atTarget.ask("GETRANGE {b}copied -2 -1"));
        assertTrue(cluster.atTarget.ask("INFO commandstats").contains("cmdstat_append:calls=1,"));
    }

    /// The target gets PERSIST only after the time at which the key would have expired.
    @Test
    void keyDoesNotExpireAtTheTargetFirst() throws IOException {
        assertEquals("+OK", cluster.atSource.ask("MULTI"));
        cluster.atSource.ask("PEXPIRE {b}copied 1");
        cluster.atSource.ask("PERSIST {b}copied");
        cluster.atSource.ask("EXEC");

        endScript("{c}");
        awaitSuccess();

        assertEquals(":-1", cluster.atTarget.ask("TTL {b}copied"));
    }

    @Test
    void writeInProgressWhenSlotsFreezeReachesTheTarget() throws IOException {
        var writer = startScript("{b}");
        endScript("{c}");
        Await.until(
                "the first script has ended",
                () -> cluster.atTarget.ask("DBSIZE").equals(":2"));
        awaitHeldBack("{c}");
        endScript("{b}");
        assertEquals("+OK", writer.read());
        awaitSuccess();
        assertEquals("$late", cluster.atTarget.ask("GET {b}"));
    }

    /// Returns the script's client once the script holds its lock.
    private RespClient startScript(String key) throws IOException {
        var client = connect();
        client.send(SCRIPT + key);
        awaitHeldBack(key);
        return client;
    }

    private void endScript(String key) throws IOException {
        connect().ask("SUBSCRIBE " + key);
    }

    /// Reads a key until the source holds the command back, because its slot is locked or frozen.
    private void awaitHeldBack(String key) throws IOException {
        var reader = connect();
        var id = reader.ask("CLIENT ID").substring(1);
        reader.send("EXISTS " + key);
        Await.until("commands on " + key + " wait", () -> {
            if (reader.isSilentFor(1)) {
                return cluster.atSource.ask("CLIENT LIST ID " + id).contains("flags=b");
            }
            reader.read();
            reader.send("EXISTS " + key);
            return false;
        });
    }

    private void awaitSuccess() {
        Await.until(
                "the slots have moved",
                () -> cluster.atSource.ask("CLUSTER GETSLOTMIGRATIONS").contains("success"));
        cluster.awaitMap();
    }

    private RespClient connect() throws IOException {
        var client = new RespClient(cluster.source.port());
        clients.add(client);
        return client;
    }
}
