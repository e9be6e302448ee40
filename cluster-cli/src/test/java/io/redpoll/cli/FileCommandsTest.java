package io.redpoll.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.cli.terminal.Terminal;
import io.redpoll.testing.RespCommands;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `rdb check` and `aof check` on the files of other servers.
class FileCommandsTest {
    private static final String KEY = "\0\1k\1v";
    private static final String END_WITHOUT_CHECKSUM = "\u00ff" + "\0".repeat(Long.BYTES);

    @TempDir
    Path directory;

    private static void assertPrints(int exitCode, String text, String... arguments) {
        var screen = new StringWriter();
        var writer = new PrintWriter(screen);
        int code = ClusterCli.run(new Terminal(writer, writer, new StringReader(""), false), arguments);
        assertEquals(exitCode, code, screen::toString);
        assertTrue(screen.toString().contains(text), screen::toString);
    }

    @Test
    void rdbCheckWarnsOfModuleRecords() throws IOException {
        var file = directory.resolve("dump.rdb");
        Files.writeString(file, "REDIS0014" + "\u00f7\1\0" + KEY + END_WITHOUT_CHECKSUM, ISO_8859_1);

        assertPrints(0, "[WARN] Skipped data that the module 'AAAAAAAAA' keeps", "rdb", "check", file.toString());
    }

    @Test
    void aofCheckReadsTheSingleFileOfRedis6() throws IOException {
        var file = directory.resolve("appendonly.aof");
        var command = RespCommands.encodeAsText(List.of("DEL", "k"));
        Files.writeString(file, "REDIS0009" + KEY + END_WITHOUT_CHECKSUM + command, ISO_8859_1);

        for (var path : List.of(file, directory)) {
            assertPrints(1, file + ": 1 keys in the base, 1 commands", "aof", "check", path.toString());
        }
    }
}
