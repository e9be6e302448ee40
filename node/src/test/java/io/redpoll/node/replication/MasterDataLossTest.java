package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.server.LogWatch;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// A master without sentinels restarts with less data than its replica has.
class MasterDataLossTest {
    @TempDir
    Path directory;

    @RegisterExtension
    final TestNodes nodes = new TestNodes(() -> directory);

    private final int masterPort = Ports.take();

    enum Restart {
        EMPTY,
        IN_NEW_DIRECTORY,
        FROM_OLDER_FILE
    }

    private TestNode startReplica(String... directives) {
        return nodes.start("replica", Ports.take(), directives);
    }

    /// Gives the replica the price 10, and returns the restarted master, which has the price 20.
    private TestNode loseData(TestNode replica, Restart restart) {
        var master = nodes.start("master", masterPort);
        replica.replicaOf(master);
        master.call("SET price 5");
        if (restart == Restart.FROM_OLDER_FILE) {
            master.call("SAVE");
        }
        master.call("MSET price 10 lost 1");
        replica.awaitSync(master);
        TestNode.await(
                "the first sync to end", () -> !replica.masterLink().master().mayReplaceReplicaData());
        nodes.stop(master);
        var again = nodes.start(restart == Restart.IN_NEW_DIRECTORY ? "new" : "master", masterPort);
        again.call("SET price 20");
        return again;
    }

    private List<Path> savedFiles() throws IOException {
        try (var files = Files.list(directory.resolve("replica"))) {
            return files.filter(file -> file.toString().contains("/before-resync-"))
                    .toList();
        }
    }

    @ParameterizedTest
    @EnumSource(Restart.class)
    void replicaSavesItsDataBeforeItResyncs(Restart restart) throws IOException {
        try (var log = new LogWatch()) {
            var replica = startReplica();
            replica.awaitSync(loseData(replica, restart));
            assertEquals("[20, nil]", replica.call("MGET price lost"));

            assertEquals(1, savedFiles().size());
            var file = savedFiles().getFirst();
            assertTrue(log.text().contains("Saved the 2 keys of this replica in " + file), log.text());
            var restored = Files.createDirectory(directory.resolve("restored"));
            Files.copy(file, restored.resolve("dump.rdb"));
            assertEquals("[10, 1]", nodes.start("restored", Ports.take()).call("MGET price lost"));
        }
    }

    @Test
    void replicaConfiguredToRefuseDataLossServesNoReads() throws IOException {
        var replica = startReplica("--replica-on-master-data-loss", "refuse");
        var master = loseData(replica, Restart.EMPTY);
        TestNode.await("MASTERDOWN", () -> replica.call("GET price").startsWith("MASTERDOWN"));
        replica.member.updateServingRestrictions();
        assertTrue(replica.call("GET price").startsWith("MASTERDOWN"));
        assertEquals(2, replica.keyspace.keyCount(0));
        assertEquals(List.of(), savedFiles());

        replica.replicaOf(master);
        nodes.stop(master);
        TestNode.await("the link to break", () -> !replica.status().getLinkUp());
        replica.member.updateServingRestrictions();
        assertEquals("20", replica.call("GET price"), "an ordinary loss of the link does not stop reads");
    }

    @Test
    void replicaThatCannotSaveKeepsItsDataAndServesNoReads() throws IOException {
        var replica = startReplica();
        var temporary = "temp-before-resync-" + ProcessHandle.current().pid() + ".rdb";
        Files.createDirectories(directory.resolve("replica").resolve(temporary).resolve("obstacle"));
        loseData(replica, Restart.EMPTY);
        TestNode.await("MASTERDOWN", () -> replica.call("GET price").startsWith("MASTERDOWN"));
        assertEquals("OK", replica.call("REPLICAOF NO ONE"));
        assertEquals("10", replica.call("GET price"));
    }
}
