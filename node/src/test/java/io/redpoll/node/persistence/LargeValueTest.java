package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A value that does not fit twice into the heap, which is small here so that the test is fast.
@Needs(PROCESS)
@Rotates
class LargeValueTest {
    private static final String HEAP = "-Xmx48m";
    private static final int BYTES = 32 << 20;

    @TempDir
    Path directory;

    private NodeProcess start(String name) throws Exception {
        var command = new ArrayList<>(NodeProgram.COMMAND);
        command.addAll(1, List.of(HEAP, "-XX:MaxDirectMemorySize=1t", "-XX:+ExitOnOutOfMemoryError"));
        var home = Files.createDirectory(directory.resolve(name));
        return new NodeProcess(home, home.resolve("node.log"), command, "--enable-debug-command", "yes");
    }

    /// In the journal of the target the value is one record.
    @Test
    void aLargeValueMovesToAMasterAndItsReplicas() throws Exception {
        try (var source = start("source");
                var master = start("master");
                var replica = start("replica");
                var here = new RespClient(source.port);
                var there = new RespClient(master.port);
                var copy = new RespClient(replica.port)) {
            copy.ask("REPLICAOF 127.0.0.1 " + master.port);
            assertEquals(":" + BYTES, here.ask("SETRANGE large " + (BYTES - 3) + " end"));
            here.send("MIGRATE 127.0.0.1 " + master.port + " large 0 60000");
            Await.until(
                    "the value at the replica", () -> copy.ask("STRLEN large").equals(":" + BYTES));
            assertEquals("+OK", here.read());
            assertEquals("$end", copy.ask("GETRANGE large -3 -1"));

            here.ask("REPLICAOF 127.0.0.1 " + master.port);
            Await.until(
                    "the value by a full synchronization",
                    () -> here.ask("STRLEN large").equals(":" + BYTES));
            assertEquals("$end", there.ask("GETRANGE large -3 -1"));
        }
    }

    @Test
    void digestWorksOnAValueLargerThanTheHeap() throws Exception {
        try (var node = start("node");
                var client = new RespClient(node.port)) {
            client.ask("SETRANGE large " + 2 * BYTES + " a");
            var before = client.ask("DEBUG DIGEST");
            assertTrue(before.matches("\\+[0-9a-f]{40}"), before);
            client.ask("SETRANGE large " + 2 * BYTES + " b");
            assertNotEquals(before, client.ask("DEBUG DIGEST"));
        }
    }
}
