package io.redpoll.node.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RenameCommandTest {
    private static final String LONG = "b840fc02d524045429941cc15f59e41cb7be6c52";

    @Test
    void theOldNameIsUnknownAndTheNewOneWorks() throws IOException {
        try (var node = TestServers.start(
                        "--rename-command",
                        "CONFIG",
                        LONG,
                        "--rename-command",
                        "FLUSHALL",
                        "",
                        "--rename-command",
                        "GET",
                        "Fetch");
                var peer = new RespClient(node.port())) {
            assertEquals(
                    "-ERR unknown command 'CONFIG', with args beginning with: 'GET' 'port' ",
                    peer.ask("CONFIG GET port"));
            assertEquals("[$port, $" + node.port() + "]", peer.ask(LONG + " GET port"));
            assertEquals("-ERR unknown command 'FLUSHALL', with args beginning with: ", peer.ask("FLUSHALL"));
            assertEquals("$nil", peer.ask("fetch a"));
            assertEquals("+OK", peer.ask("MULTI"));
            assertEquals("+QUEUED", peer.ask("FETCH a"));
            assertEquals("[$nil]", peer.ask("EXEC"));
            assertEquals("[$nil]", peer.ask("COMMAND INFO flushall"));
        }
    }

    /// The process that reads the journal may have renamed other commands, or none.
    @Test
    void theJournalKeepsTheOldName(@TempDir Path directory) throws IOException {
        try (var node = TestServers.start(
                        "--rename-command", "SET", "PUT", "--appendonly", "yes", "--dir", directory.toString());
                var peer = new RespClient(node.port())) {
            assertEquals("+OK", peer.ask("PUT a 1"));
            assertEquals("+OK", peer.ask("MULTI"));
            assertEquals("+QUEUED", peer.ask("PUT b 2"));
            assertEquals("[+OK]", peer.ask("EXEC"));
        }
        try (var node = TestServers.start("--appendonly", "yes", "--dir", directory.toString());
                var peer = new RespClient(node.port())) {
            assertEquals("[$1, $2]", peer.ask("MGET a b"));
        }
    }

    @Test
    void unknownOrDuplicateNameIsRefused() {
        var unknown =
                assertThrows(RuntimeException.class, () -> TestServers.start("--rename-command", "NONSENSE", "x"));
        assertTrue(String.valueOf(unknown.getMessage()).contains("No such command in rename-command"));
        var taken = assertThrows(RuntimeException.class, () -> TestServers.start("--rename-command", "GET", "SET"));
        assertTrue(String.valueOf(taken.getMessage()).contains("Target command name already exists"));
    }
}
