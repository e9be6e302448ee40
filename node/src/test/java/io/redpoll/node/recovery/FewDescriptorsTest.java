package io.redpoll.node.recovery;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A process that can open only a few files and connections.
@Needs(PROCESS)
@Rotates
class FewDescriptorsTest {
    private static final int DESCRIPTORS = 1000;

    @TempDir
    private Path directory;

    @Test
    void clientsLeaveEnoughForFiles() throws IOException {
        var command = new ArrayList<>(List.of("sh", "-c", "ulimit -n " + DESCRIPTORS + "; exec \"$0\" \"$@\""));
        command.addAll(NodeProgram.COMMAND);
        var idle = new ArrayList<RespClient>();
        try (var node = new NodeProcess(directory, directory.resolve("node.log"), command, "--appendonly", "yes");
                var peer = new RespClient(node.port)) {
            assertEquals("[$maxclients, $600]", peer.ask("CONFIG GET maxclients"));
            assertEquals(
                    "-ERR CONFIG SET failed (possibly related to argument 'maxclients') - The operating system is not able"
                            + " to handle the specified number of clients, try with 600",
                    peer.ask("CONFIG SET maxclients 601"));
            for (int i = 0; i < DESCRIPTORS; i++) {
                var client = new RespClient(node.port);
                idle.add(client);
                client.ask("PING"); // returns when the node has admitted or rejected the client
            }
            assertEquals("+Background append only file rewriting started", peer.ask("BGREWRITEAOF"));
            Await.until(
                    "the file is rewritten", () -> peer.ask("INFO persistence").contains("aof_rewrites:1"));
        } finally {
            for (var client : idle) {
                client.close();
            }
        }
    }
}
