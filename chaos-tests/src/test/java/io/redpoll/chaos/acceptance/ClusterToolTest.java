package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static io.redpoll.testing.Need.REAL_SERVER;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.chaos.cluster.Topology;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RedisServer;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// Every command of `redis-cli --cluster`, on nodes without sentinel processes. After each step, `check` finds nothing,
/// and every key is on the node that serves it. `-Dcluster.tool=valkey-cli` runs the test with another program.
@ExtendWith(ServersOfATest.class)
@Needs({CLUSTER, REAL_SERVER})
@Rotates
class ClusterToolTest {
    private static final String TOOL = System.getProperty("cluster.tool", "redis-cli");
    private static final Duration STEP = Duration.ofMinutes(4);

    /// The keys of the slot that the test breaks.
    private static final List<String> KEYS = List.of("{foo}1", "{foo}2", "{foo}3");

    private static final int FOO = 12182;

    private final LocalServers servers;
    private final ClusterServer first;
    private final ClusterServer second;
    private final ClusterServer third;
    private final ClusterServer newMaster;
    private final ClusterServer newReplica;
    private final List<ClusterServer> masters;
    private long keyCount;

    ClusterToolTest(LocalServers servers) throws IOException {
        this.servers = servers;
        first = node();
        second = node();
        third = node();
        newMaster = node();
        newReplica = node();
        masters = List.of(first, second, third);
    }

    /// A node with a configuration file, because `set-timeout` rewrites it.
    private ClusterServer node() throws IOException {
        var node = servers.member(ClusterServer.Kind.NODE);
        var home = servers.home(node);
        var lines =
                List.of("port " + node.port(), "bind " + node.host(), "dir \"" + home + "\"", "cluster-enabled yes");
        servers.add(
                node,
                List.of(
                        Programs.node(),
                        Files.write(home.resolve("redis.conf"), lines).toString()));
        return node;
    }

    @Test
    void everyCommandWorks() throws Exception {
        servers.start();
        create();
        try (var counters = new CountingClients(first);
                var libraries = new DefaultClients(first)) {
            grow();
            libraries.start(); // redis-py cannot follow ASK to a node that had no slots when it connected
            reshard();
            shrink(libraries);
            libraries.stop();
            counters.stop();
            keyCount += CountingClients.ALL_KEYS + libraries.keys();
        }
        awaitKeyCount();
        fix();
        callAndSetTimeout();
        importAndBackUp();
        resetAndCreateAgain();
    }

    private void create() throws IOException {
        step("create", first.address(), second.address(), third.address());
        for (var node : masters) {
            Await.until(node + " accepts writes", STEP, () -> "OK".equals(Wire.ask(node, "FLUSHALL")));
        }
        for (var key : KEYS) {
            assertEquals("OK", Wire.ask(third, "SET", key, key));
        }
        keyCount = KEYS.size();
        assertTrue(succeed("info", first.address()).contains("[OK] 3 keys in 3 "));
    }

    private void grow() throws IOException {
        var id = id(newMaster);
        step("add-node", newMaster.address(), first.address());
        addReplica(newMaster);
        // With this weight, the new master should get 1/501 of the slots.
        rebalance("--cluster-use-empty-masters", "--cluster-weight", id + "=0.006");
        assertEquals(32, Topology.of(first).slotsOf(newMaster).cardinality(), 3);
    }

    private void reshard() throws IOException {
        var id = id(newMaster);
        int before = Topology.of(first).slotsOf(newMaster).cardinality();
        step("reshard", first.address(), "--cluster-from", id(second), "--cluster-to", id, "--cluster-slots", "20");
        assertEquals(before + 20, Topology.of(first).slotsOf(newMaster).cardinality());
    }

    private void addReplica(ClusterServer master) throws IOException {
        step("add-node", newReplica.address(), first.address(), "--cluster-slave", "--cluster-master-id", id(master));
        Await.until(
                "the replica is connected",
                STEP,
                () -> Wire.ask(newReplica, "ROLE") instanceof List<?> role
                        && role.contains((long) master.port())
                        && role.contains("connected"));
    }

    /// valkey-cli moves whole slots at once here, and key by key in `reshard`.
    private void rebalance(String... options) {
        var words = new ArrayList<>(List.of("rebalance", first.address()));
        words.addAll(List.of(options));
        if (Programs.run(STEP, TOOL, "--version").output().startsWith("valkey-cli")) {
            words.add("--cluster-use-atomic-slot-migration");
        }
        step(words.toArray(String[]::new));
    }

    private void shrink(DefaultClients libraries) throws IOException {
        rebalance("--cluster-weight", id(newMaster) + "=0");
        assertEquals(0, Topology.of(first).slotsOf(newMaster).cardinality());
        libraries.awaitNoCommandsTo(newMaster);
        for (var removed : List.of(newReplica, newMaster)) {
            step("del-node", first.address(), id(removed));
            assertEquals(1, Topology.of(removed).entries().size(), "it is like a new node");
            assertEquals(0L, Wire.ask(removed, "DBSIZE"));
        }
        assertEquals(3, Topology.of(first).entries().size());
    }

    /// The tool gives the slot to the node that has most of its keys, so both directions are tried.
    private void fix() throws IOException {
        int keysInSlot = keysInSlot(owner()).size();
        for (int moved : new int[] {0, 1, keysInSlot - 1, keysInSlot}) {
            beginMove(moved);
            repair();
        }
        cancel(beginMove(keysInSlot - 1));
        repair("--cluster-search-multiple-owners");
        for (int moved : new int[] {0, 1}) {
            var owner = owner();
            cancel(beginMove(moved));
            ok(owner, "CLUSTER", "DELSLOTS", "" + FOO);
            for (var node : masters) {
                Await.until(
                        "the slot has no owner",
                        STEP,
                        () -> !Topology.of(node).servedSlots().get(FOO));
            }
            repair();
        }
    }

    /// Begins to move the slot, and moves some of its keys.
    ///
    /// @return the target
    private ClusterServer beginMove(int keys) throws IOException {
        var source = owner();
        var target = source.equals(third) ? second : third;
        ok(target, "CLUSTER", "SETSLOT", "" + FOO, "IMPORTING", id(source));
        ok(source, "CLUSTER", "SETSLOT", "" + FOO, "MIGRATING", id(target));
        for (var key : keysInSlot(source).subList(0, keys)) {
            ok(source, "MIGRATE", target.host(), "" + target.port(), "" + key, "0", "60000");
        }
        return target;
    }

    private void cancel(ClusterServer target) {
        ok(target, "CLUSTER", "SETSLOT", "" + FOO, "STABLE");
        awaitCleanCheck();
    }

    private void repair(String... options) throws IOException {
        var output = succeed(Stream.concat(Stream.of("fix", first.address()), Stream.of(options))
                .toArray(String[]::new));
        assertTrue(output.contains(">>> Fixing"), output);
        awaitCleanCheck();
        awaitKeyCount();
        var owner = owner();
        for (var key : KEYS) {
            assertEquals(key, Wire.ask(owner, "GET", key), output);
        }
    }

    private void callAndSetTimeout() throws IOException {
        var output = succeed("call", first.address(), "ECHO", "hello");
        assertTrue(succeed("set-timeout", first.address(), "20000").contains("3 OK, 0 ERR"));
        for (var node : masters) {
            assertTrue(output.contains(node.address() + ": hello"), output);
            assertEquals(
                    List.of("cluster-node-timeout", "20000"), Wire.ask(node, "CONFIG", "GET", "cluster-node-timeout"));
        }
    }

    private void importAndBackUp() throws IOException {
        try (var redis = new RedisServer(
                        Files.createDirectory(servers.directory().resolve("redis")));
                var wire = new Wire("127.0.0.1", redis.port())) {
            for (int i = 0; i < 10; i++, keyCount++) {
                assertEquals("OK", wire.ask("SET", "imported:" + i, "value"));
            }
            step("import", first.address(), "--cluster-from", "127.0.0.1:" + redis.port());
        }
        awaitKeyCount();

        var backup = Files.createDirectory(servers.directory().resolve("backup"));
        step("backup", first.address(), backup.toString());
        var contents = new StringBuilder();
        try (var files = Files.newDirectoryStream(backup, "*.rdb")) {
            for (var file : files) {
                contents.append(Files.readString(file, ISO_8859_1));
            }
        }
        for (int i = 0; i < 10; i++) {
            assertTrue(contents.indexOf("imported:" + i) >= 0, "the backup has imported:" + i);
        }
    }

    /// The usual way to start again. The first node is reset before its replica.
    private void resetAndCreateAgain() throws IOException {
        addReplica(first);
        for (var node : List.of(first, second, third, newReplica)) {
            Await.until(node + " is emptied", STEP, () -> "OK".equals(Wire.ask(node, "FLUSHALL")));
            // The sentinels give up a hand-over if a node is slow to answer.
            Await.until(node + " is reset", STEP, () -> "OK\n".equals(ask(node, "CLUSTER", "RESET")));
        }
        create();
        awaitKeyCount();
    }

    private void step(String... words) {
        var output = succeed(words);
        assertFalse(output.contains("[ERR]"), output);
        awaitCleanCheck();
    }

    private static String succeed(String... words) {
        var outcome = run(words);
        assertEquals(0, outcome.code(), outcome::output);
        return outcome.output();
    }

    /// Answers every question with yes, also those of `fix`, which ignores `--cluster-yes`.
    private static Programs.Outcome run(String... words) {
        var tool = Stream.of("sh", "-c", "yes yes 2>/dev/null | \"$@\"", "sh", TOOL, "--cluster");
        return Programs.run(STEP, Stream.concat(tool, Stream.of(words)).toArray(String[]::new));
    }

    private static void ok(ClusterServer node, String... command) {
        assertEquals("OK\n", ask(node, command));
    }

    /// Runs a command that may take longer than [Wire] waits.
    private static String ask(ClusterServer node, String... command) {
        var words = Stream.concat(Stream.of(TOOL, "-p", "" + node.port()), Stream.of(command));
        return Programs.run(STEP, words.toArray(String[]::new)).output();
    }

    /// The nodes learn of a change a moment after the tool has ended.
    private void awaitCleanCheck() {
        Await.untilNothingMissing(STEP, () -> {
            var outcome = run("check", first.address());
            return outcome.code() == 0 && outcome.output().contains("[OK] All 16384 slots covered.")
                    ? null
                    : outcome.output();
        });
    }

    /// Former owners delete their copies in the background.
    private void awaitKeyCount() {
        Await.untilNothingMissing(STEP, () -> {
            long keys = 0;
            for (var master : masters) {
                keys += assertInstanceOf(Long.class, Wire.ask(master, "DBSIZE"));
            }
            return keys == keyCount ? null : keys + " keys instead of " + keyCount;
        });
    }

    private ClusterServer owner() throws IOException {
        var view = Topology.of(first);
        return masters.stream()
                .filter(node -> view.slotsOf(node).get(FOO))
                .findFirst()
                .orElseThrow();
    }

    private static List<?> keysInSlot(ClusterServer node) throws IOException {
        return assertInstanceOf(List.class, Wire.ask(node, "CLUSTER", "GETKEYSINSLOT", "" + FOO, "100"));
    }

    private static String id(ClusterServer node) throws IOException {
        return String.valueOf(Wire.ask(node, "CLUSTER", "MYID"));
    }
}
