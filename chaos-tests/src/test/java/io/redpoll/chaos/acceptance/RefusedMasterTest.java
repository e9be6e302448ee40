package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.redpoll.chaos.cluster.LocalProcesses;
import io.redpoll.chaos.cluster.Wire;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A replica in a cluster has a key from an edited file, and refuses its empty master. The operator does what the log
/// advises.
@Needs(CLUSTER)
@Rotates
class RefusedMasterTest {
    private static final Duration WAIT_MAX = Duration.ofSeconds(60);

    private static void addKey(Path appendOnlyDirectory) throws IOException {
        var manifest = Files.readAllLines(appendOnlyDirectory.resolve("appendonly.aof.manifest"));
        var lastFile = appendOnlyDirectory.resolve(manifest.getLast().split(" ", -1)[1]);
        Files.writeString(lastFile, "*3\r\n$3\r\nSET\r\n$3\r\nfoo\r\n$3\r\nbar\r\n", StandardOpenOption.APPEND);
    }

    @Test
    void replicaRefusesEmptyMasterUntilItsDirectoryIsCleared() throws Exception {
        try (var cluster = new LocalProcesses("refused", 1)) {
            cluster.start();
            var master = cluster.masterOf(0);
            var replica = cluster.replicasOf(master).getFirst();
            var directory = assertInstanceOf(List.class, Wire.ask(replica, "CONFIG", "GET", "dir"));
            assertEquals(0, cluster.terminate(replica, WAIT_MAX));
            addKey(Path.of(String.valueOf(directory.getLast()), "appendonlydir"));
            cluster.restart(replica);

            Await.until(
                    "the log says what to do",
                    WAIT_MAX,
                    () -> cluster.log(replica).contains("start the node with an empty directory"));
            assertEquals(1L, Wire.ask(replica, "DBSIZE"));

            cluster.kill(replica);
            cluster.loseData(replica);
            cluster.restart(replica);
            cluster.awaitHealth(WAIT_MAX);

            assertEquals(List.of(replica), cluster.replicasOf(master));
        }
    }
}
