package io.redpoll.node.command;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.TestServers;
import io.redpoll.proto.process.HeapBudget;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackgroundWorkTest {
    @Test
    void commandsAreRefusedWhileTooMuchWorkIsInProgress() throws IOException {
        try (var node = TestServers.start("--cluster-enabled", "yes");
                var client = new RespClient(node.port())) {
            var work = BackgroundWork.begin(HeapBudget.COMMANDS.bytesMax() / 8);
            try {
                for (var command : List.of("SAVE", "CLUSTER ADDSLOTS 1", "CLUSTER MEET 127.0.0.1 1")) {
                    assertEquals(
                            "-ERR too many administrative commands are in progress, try again later",
                            client.ask(command));
                }
            } finally {
                work.end();
            }
            assertEquals("+OK", client.ask("CLUSTER ADDSLOTS 1"));
        }
    }
}
