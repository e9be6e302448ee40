package io.redpoll.node.persistence;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.rdb.RdbFile;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// RDB data that a node has no use for: metadata is skipped, and keys are named.
class ModuleDataTest {
    /// The id of the type `vectorset`, then an unsigned number, a string, and the end.
    private static final String MODULE_DATA = "\u0081\u00bd\u00e7-\u00a2\u00bb\036\u00b4\0" + "\2\2\5\1x\0";

    private static final String MODULE_RECORD = "\u00f7" + MODULE_DATA;

    /// One class with the name `BAAA` and an unsigned number.
    private static final String KEY_METADATA = "\u00f3\1" + "\0\0\0\4" + "\2\7\0";

    private static final String EXPIRES_IN_2100 = "\u00fc\0\u00d8\u00c3,\u00bb\3\0\0";
    private static final String NO_CHECKSUM = "\0".repeat(Long.BYTES);

    @TempDir
    Path directory;

    private void writeFile(String content) throws IOException {
        Files.writeString(directory.resolve("dump.rdb"), content + "\u00ff" + NO_CHECKSUM, ISO_8859_1);
    }

    private Node start() throws IOException {
        return TestServers.start(Disk.system(), directory, _ -> {}, "--bind", "127.0.0.1", "--save", "");
    }

    @Test
    void metadataOfModulesIsSkippedWhereverItStands() throws IOException {
        writeFile("REDIS0014" + MODULE_RECORD + KEY_METADATA + "\0\1a\1x" + MODULE_RECORD + EXPIRES_IN_2100
                + KEY_METADATA + "\0\1b\1y" + MODULE_RECORD);

        try (var node = start();
                var client = new RespClient(node.port())) {
            assertEquals("[$x, $y]", client.ask("MGET a b"));
            assertEquals(":4102444800000", client.ask("PEXPIRETIME b"));
        }
        assertEquals(
                List.of(
                        "a",
                        "b",
                        "Skipped data that the module 'vectorset' keeps outside keys, such as its settings or indexes",
                        "Skipped the metadata 'BAAA' that a module has attached to keys"),
                readKeysAndWarnings());
    }

    @Test
    void slotMigrationOfValkeyIsSkipped() throws IOException {
        writeFile("VALKEY080" + "\u00f3\4name\2\0\5\7\7" + "\0\1a\1x");

        try (var node = start();
                var client = new RespClient(node.port())) {
            assertEquals("$x", client.ask("GET a"));
        }
        assertTrue(readKeysAndWarnings().getLast().contains("unfinished slot migration"));
    }

    @Test
    void restoreSkipsTheMetadataOfAKey() throws IOException {
        try (var client = RespClient.latin1(TestServers.nodePort(), 0)) {
            var payload = KEY_METADATA + "\0\1x" + "\16\0" + NO_CHECKSUM;
            assertEquals(
                    "OK",
                    client.askReply("RESTORE", "with-metadata", "0", payload).text());
            assertEquals("$x", client.ask("GETDEL with-metadata"));
        }
    }

    @Test
    void allKeysOfModulesAreCountedAndTheFirstAreNamed() throws IOException {
        var content = new StringBuilder("REDIS0014" + "\0\1a\1x" + "\u00fe\2");
        for (int key = 1; key <= 7; key++) {
            content.append("\7\2v")
                    .append(key)
                    .append(MODULE_DATA)
                    .append("\0\2s")
                    .append(key)
                    .append("\1x");
        }
        writeFile(content.toString());

        for (var error : List.of(
                assertThrows(IOException.class, this::start),
                assertThrows(IOException.class, this::readKeysAndWarnings))) {
            var message = String.valueOf(error.getMessage());
            assertTrue(
                    message.contains("7 of the module type 'vectorset' in version 0 ('v1' in database 2, "), message);
            assertTrue(message.contains("'v5' in database 2, ...)"), message);
        }
    }

    private List<String> readKeysAndWarnings() throws IOException {
        var found = new ArrayList<String>();
        try (var file = new RdbFile(directory.resolve("dump.rdb"))) {
            file.read(new RdbFile.Visitor() {
                @Override
                public void onFunctionLibrary(byte[] librarySource) {}

                @Override
                public void onEntry(RdbFile.Entry entry) {
                    found.add(new String(entry.key(), ISO_8859_1));
                }

                @Override
                public void onWarning(String warning) {
                    found.add(warning);
                }
            });
        }
        return found;
    }
}
