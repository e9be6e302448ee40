package io.redpoll.sentinel;

import static io.redpoll.sentinel.Deployment.ask;
import static io.redpoll.sentinel.Deployment.await;
import static io.redpoll.sentinel.Deployment.monitoring;
import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.Rotation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A master, its replica and their sentinel start again, from every combination of files. Only the files of one node
/// have the last write.
@Tag("slow")
@Needs(TIME)
class ShardRestartTest {
    private static final String EDIT = "*2\r\n$3\r\nDEL\r\n$1\r\nx\r\n";

    enum Mode {
        MONITORED,
        CLUSTER
    }

    /// What a node starts from.
    enum Source {
        LOG,
        EDITED_LOG,
        /// `appendonly` was switched off, and is on again after the restart.
        OUTDATED_LOG,
        RDB,
        /// A version that has no expiry times of fields.
        OLD_RDB,
        /// `appendonly` is on only after the restart.
        RDB_AS_BASE,
        /// No write was saved.
        NOTHING;

        boolean beginsWithLog() {
            return this == LOG || this == EDITED_LOG || this == OUTDATED_LOG;
        }

        boolean restartsWithLog() {
            return beginsWithLog() || this == RDB_AS_BASE;
        }

        boolean getsEveryWrite() {
            return this == LOG || this == EDITED_LOG;
        }
    }

    /// The node whose files have the last write.
    enum Newest {
        MASTER,
        REPLICA,
        /// The replica, after a failover.
        SUCCESSOR
    }

    record Restart(Mode mode, Newest newest, Source master, Source replica) {
        boolean isPossible() {
            return (newest == Newest.MASTER ? master : replica) != Source.NOTHING
                    && !(newest == Newest.REPLICA && master.getsEveryWrite());
        }

        @Override
        public String toString() {
            return mode + " newest=" + newest + " master=" + master + " replica=" + replica;
        }
    }

    private Deployment all;
    private int sentinel;
    private String sentinelOptions = "";
    private int master;
    private int replica;

    static List<Restart> restarts() {
        var restarts = new ArrayList<Restart>();
        for (var mode : Mode.values()) {
            for (var newest : Newest.values()) {
                for (var master : Source.values()) {
                    for (var replica : Source.values()) {
                        restarts.add(new Restart(mode, newest, master, replica));
                    }
                }
            }
        }
        return Rotation.sample(restarts.stream().filter(Restart::isPossible).toList(), 4);
    }

    @BeforeEach
    void create(@TempDir Path directory) {
        all = new Deployment(directory);
        sentinel = Ports.take();
    }

    @AfterEach
    void stop() {
        all.close();
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("restarts")
    void bothNodesHaveTheLastWriteAfterARestart(Restart restart) throws Exception {
        startShard(restart);
        writeAndStop(restart);

        startAgain(master, restart.master());
        startAgain(replica, restart.replica());
        all.sentinel(sentinel, "only", sentinelOptions);

        await(master, "DBSIZE", ":2");
        await(replica, "DBSIZE", ":2");
        Await.until(
                "one node is the master",
                () -> ask(master, "SET third 3").equals("+OK")
                        || ask(replica, "SET third 3").equals("+OK"));
        await(master, "DBSIZE", ":3");
        await(replica, "DBSIZE", ":3");
    }

    private void startShard(Restart restart) throws Exception {
        var ofMaster = " --appendonly " + yesOrNo(restart.master().beginsWithLog());
        var ofReplica = " --appendonly " + yesOrNo(restart.replica().beginsWithLog());
        if (restart.mode() == Mode.MONITORED) {
            startMonitored(ofMaster, ofReplica);
        } else {
            startCluster(ofMaster, ofReplica);
        }
        await(master, "SET first 1", "+OK");
        await(replica, "DBSIZE", ":1");
        if (restart.replica().beginsWithLog()) {
            all.awaitFirstRewrite(replica);
        }
    }

    private void startMonitored(String ofMaster, String ofReplica) throws Exception {
        master = all.node(ofMaster);
        replica = all.replicaOf(master, ofReplica);
        sentinelOptions = monitoring(master, 1) + " --sentinel down-after-milliseconds mymaster 2000";
        all.sentinel(sentinel, "only", sentinelOptions);
        all.awaitEach("SENTINEL REPLICAS mymaster", "master-link-status, $ok");
        all.awaitKnownSentinel(master);
        all.awaitKnownSentinel(replica);
    }

    private void startCluster(String ofMaster, String ofReplica) throws Exception {
        all.sentinel(sentinel, "only", sentinelOptions);
        var options = " --cluster-enabled yes --cluster-node-timeout 2000 --cluster-sentinels 127.0.0.1:" + sentinel;
        master = all.node(options + ofMaster);
        replica = all.node(options + ofReplica);
        assertEquals("+OK", ask(master, "CLUSTER ADDSLOTSRANGE 0 16383"));
        assertEquals("+OK", ask(replica, "CLUSTER MEET 127.0.0.1 " + master));
        await(replica, "CLUSTER REPLICATE " + ask(master, "CLUSTER MYID").substring(1), "+OK");
    }

    private void writeAndStop(Restart restart) throws IOException {
        switch (restart.newest()) {
            case MASTER -> {
                finishFiles(replica, restart.replica());
                all.stopNode(replica);
                await(master, "SET second 2", "+OK");
                finishFiles(master, restart.master());
                all.stop(List.of(sentinel));
                all.stopNode(master);
            }
            case REPLICA -> {
                finishFiles(master, restart.master());
                await(master, "SET second 2", "+OK");
                await(replica, "DBSIZE", ":2");
                finishFiles(replica, restart.replica());
                all.stop(List.of(sentinel));
                all.stopNode(master);
                all.stopNode(replica);
            }
            case SUCCESSOR -> {
                finishFiles(master, restart.master());
                all.stopNode(master);
                await(replica, "SET second 2", "+OK");
                finishFiles(replica, restart.replica());
                all.stop(List.of(sentinel));
                all.stopNode(replica);
            }
        }
    }

    /// Gives the files of a node all writes so far. Only a log that stays on gets later ones.
    private static void finishFiles(int node, Source source) throws IOException {
        switch (source) {
            case OUTDATED_LOG -> assertEquals("+OK", ask(node, "CONFIG SET appendonly no"));
            case RDB, RDB_AS_BASE -> assertEquals("+OK", ask(node, "SAVE"));
            case OLD_RDB -> {
                assertEquals("+OK", ask(node, "CONFIG SET rdb-version 10"));
                assertEquals("+OK", ask(node, "SAVE"));
            }
            case LOG, EDITED_LOG, NOTHING -> {}
        }
    }

    private void startAgain(int node, Source source) throws Exception {
        if (source == Source.EDITED_LOG) {
            try (var files = Files.list(all.directoryOf(node).resolve("appendonlydir"))) {
                var last = files.filter(file -> file.toString().endsWith(".incr.aof"))
                        .max(Comparator.naturalOrder());
                Files.writeString(last.orElseThrow(), EDIT, StandardOpenOption.APPEND);
            }
        }
        all.startNode(node, "--appendonly", yesOrNo(source.restartsWithLog()));
    }

    private static String yesOrNo(boolean is) {
        return is ? "yes" : "no";
    }
}
