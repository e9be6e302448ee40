package io.redpoll.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.journal.Disk;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileModesTest {
    @TempDir
    Path directory;

    private String mode(String name) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve(name)));
    }

    private Node start(String... directives) throws IOException {
        return TestServers.start(Disk.system(), directory, error -> {}, directives);
    }

    @Test
    @Rotates
    void filesWithDataOrSecretsAreUnreadableByOtherUsers() throws IOException {
        try (var node = start("--appendonly", "yes", "--audit-log", "audit.json");
                var client = new RespClient(node.port())) {
            client.ask("SET k v");
            assertEquals("+OK", client.ask("SAVE"));
        }
        var shared = new TreeSet<String>();
        try (var files = Files.walk(directory)) {
            for (var name :
                    files.map(file -> directory.relativize(file).toString()).toList()) {
                if (!mode(name).endsWith("------")) {
                    shared.add(name);
                }
            }
        }
        shared.removeAll(List.of("node.lock", "dump.rdb"));
        assertEquals(List.of(), List.copyOf(shared));
        assertEquals("rwx------", mode("appendonlydir"));
        assertEquals("rw-------", mode("audit.json"));
        assertTrue(mode("dump.rdb").endsWith("-----"), mode("dump.rdb"));
    }

    /// A backup program under another user can read the RDB file through its group, or after a `chmod`.
    @Test
    void rdbFileIsReadableByItsGroupAndKeepsItsMode() throws IOException {
        Files.createFile(directory.resolve("by-umask"));
        try (var node = start();
                var client = new RespClient(node.port())) {
            client.ask("SAVE");
            assertEquals(mode("by-umask").substring(0, 4) + "-----", mode("dump.rdb"));

            Files.setPosixFilePermissions(
                    directory.resolve("dump.rdb"), PosixFilePermissions.fromString(mode("by-umask")));
            client.ask("SAVE");
            assertEquals(mode("by-umask"), mode("dump.rdb"));
        }
    }
}
