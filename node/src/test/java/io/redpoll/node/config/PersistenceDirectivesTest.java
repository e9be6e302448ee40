package io.redpoll.node.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.server.StallingDisk;
import io.redpoll.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The effects of CONFIG SET on the files of a node.
@Tag("slow")
class PersistenceDirectivesTest {
    @TempDir
    Path directory;

    private ProbedNode start(String directives) throws IOException {
        return new ProbedNode("--dir " + directory + " --enable-protected-configs yes " + directives);
    }

    /// The content of the parts of the append-only file whose names end like this.
    private String readAofParts(String suffix) throws IOException {
        var text = new StringBuilder();
        for (var file : aofParts(suffix)) {
            text.append(Files.readString(file, ISO_8859_1));
        }
        return text.toString();
    }

    private List<Path> aofParts(String suffix) throws IOException {
        try (var files = Files.list(directory.resolve("appendonlydir"))) {
            return files.filter(file -> file.toString().endsWith(suffix)).toList();
        }
    }

    @Test
    @EffectOf({"dir", "dbfilename", "rdb-version", "save"})
    void snapshotIsSavedAsConfigured(@TempDir Path other) throws IOException {
        try (var node = start("")) {
            node.ask("SET k v");
            node.set("dir " + other + " dbfilename other.rdb rdb-version 12 save \"1 1\"");
            Await.until(
                    "the file is saved",
                    () -> Files.readString(other.resolve("other.rdb"), ISO_8859_1)
                            .startsWith("REDIS0012"));
        }
    }

    @Test
    @EffectOf("rdbcompression")
    void snapshotIsNotCompressed() throws IOException {
        try (var node = start("")) {
            node.ask("SETRANGE k 10000 v");
            node.ask("SAVE");
            assertTrue(Files.size(directory.resolve("dump.rdb")) < 10_000);
            node.set("rdbcompression no");
            node.ask("SAVE");
            assertTrue(Files.size(directory.resolve("dump.rdb")) > 10_000);
        }
    }

    @Test
    @EffectOf("stop-writes-on-bgsave-error")
    void writesContinueAfterAFailedSnapshot() throws IOException {
        try (var node = start("")) {
            Files.createDirectories(directory.resolve("dump.rdb").resolve("obstacle"));
            node.ask("BGSAVE");
            node.awaitReplyHas("-MISCONF", "SET k v");
            node.set("stop-writes-on-bgsave-error no");
            assertEquals("+OK", node.ask("SET k v"));
        }
    }

    @Test
    @EffectOf({"appendonly", "aof-use-rdb-preamble", "aof-timestamp-enabled"})
    void appendOnlyFileIsWrittenAsConfigured() throws IOException {
        try (var node = start("")) {
            node.ask("SET first v");
            node.set("aof-use-rdb-preamble no");
            node.set("appendonly yes");
            Await.until("the base has commands", () -> readAofParts(".base.aof").contains("$5\r\nfirst\r\n"));

            assertFalse(readAofParts(".incr.aof").contains("#TS:"));
            node.set("aof-timestamp-enabled yes");
            Await.until(
                    "a time is written",
                    () -> node.ask("SET k v").equals("+OK")
                            && readAofParts(".incr.aof").contains("#TS:"));
        }
    }

    @ParameterizedTest
    @CsvSource({"auto-aof-rewrite-percentage, 0, 100", "auto-aof-rewrite-min-size, 1gb, 1"})
    @EffectOf({"auto-aof-rewrite-percentage", "auto-aof-rewrite-min-size"})
    void fileIsRewrittenAutomatically(String directive, String preventing, String allowing) throws IOException {
        try (var node = start("--appendonly yes --auto-aof-rewrite-min-size 1 --" + directive + " " + preventing)) {
            long rewrites = node.client.infoNumber("aof_rewrites");
            node.ask("SET k " + "x".repeat(100_000));
            node.ask("WAITAOF 1 0 0");
            assertEquals(rewrites, node.client.infoNumber("aof_rewrites"));

            node.set(directive + " " + allowing);
            Await.until("a rewrite begins", () -> node.client.infoNumber("aof_rewrites") > rewrites);
        }
    }

    @Test
    @EffectOf("appendfsync")
    void replyWaitsForTheDisk() throws IOException {
        var disk = new StallingDisk();
        try (var node = new ProbedNode(disk.node(directory));
                disk) {
            disk.stall("sync");
            assertEquals("+OK", node.ask("SET k 1"));
            disk.stall();
            node.set("appendfsync always");
            disk.stall("sync");
            node.client.send("SET k 2");
            assertTrue(node.client.isSilentFor(100));
            disk.stall();
            assertEquals("+OK", node.client.read());
        }
    }

    @Test
    @EffectOf("no-appendfsync-on-rewrite")
    void fileIsNotSyncedDuringARewrite() throws IOException, InterruptedException {
        var disk = new StallingDisk(name -> name.startsWith("temp-") && name.contains(".base."));
        try (var node = new ProbedNode(disk.node(directory));
                disk) {
            node.set("no-appendfsync-on-rewrite yes");
            disk.stall("sync");
            node.ask("BGREWRITEAOF");
            disk.awaitStalled();
            node.ask("SET k v");
            assertEquals("[:0, :0]", node.ask("WAITAOF 1 0 1300"));
            node.set("no-appendfsync-on-rewrite no");
            assertEquals("[:1, :0]", node.ask("WAITAOF 1 0 0"));
        }
    }

    /// These are used at a start, so their effect needs CONFIG REWRITE.
    @ParameterizedTest
    @CsvSource({"aof-load-truncated, no, *2", "aof-verify, strict, ''"})
    @EffectOf({"aof-load-truncated", "aof-verify"})
    void nextStartRefusesAFile(String directive, String value, String tail) throws Exception {
        var file = Files.writeString(directory.resolve("redis.conf"), "");
        try (var node = new ProbedNode(TestServers.start(file))) {
            node.set(directive + " " + value);
            assertEquals("+OK", node.ask("CONFIG REWRITE"));
        }
        var parts = Files.createDirectories(directory.resolve("appendonlydir"));
        Files.writeString(parts.resolve("appendonly.aof.manifest"), "file appendonly.aof.1.incr.aof seq 1 type i\n");
        Files.writeString(parts.resolve("appendonly.aof.1.incr.aof"), "*2\r\n$4\r\nINCR\r\n$1\r\nk\r\n" + tail);

        var refusal = assertThrows(IOException.class, () -> TestServers.start(file, "--appendonly", "yes"));
        assertTrue(String.valueOf(refusal.getMessage()).contains(directive), refusal::toString);
    }
}
