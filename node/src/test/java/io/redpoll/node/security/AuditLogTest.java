package io.redpoll.node.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonParser;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.TestServers;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.RecentEntries;
import io.redpoll.node.server.LogWatch;
import io.redpoll.node.session.DiscardingConnection;
import io.redpoll.node.session.Session;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditLogTest {
    private final Session session =
            new Session(1, new DiscardingConnection("here"), new RespWriter(UnpooledByteBufAllocator.DEFAULT), 0);

    @Test
    void logHasLoginsRefusalsAndAdministrativeCommandsWithoutSecrets(@TempDir Path directory) throws IOException {
        var file = directory.resolve("audit.json");
        try (var node = TestServers.start("--audit-log", file.toString());
                var peer = new RespClient(node.port())) {
            peer.ask("ACL SETUSER alice on >hidden +get ~a");
            peer.ask("CONFIG SET requirepass hidden");
            peer.ask("GET a");
            peer.ask("AUTH alice wrong");
            peer.ask("AUTH alice hidden");
            peer.ask("GET b");
            peer.ask("SET a 1");
        }
        var lines = Files.readAllLines(file);
        var told = lines.stream()
                .map(line -> JsonParser.parseString(line).getAsJsonObject())
                .map(entry -> {
                    entry.remove("time");
                    entry.remove("client");
                    entry.remove("client-id");
                    return entry.toString();
                })
                .toList();
        assertEquals("""
                {"event":"command","user":"default","command":["ACL","SETUSER","alice","(redacted)","(redacted)",\
                "(redacted)","(redacted)"]}
                {"event":"command","user":"default","command":["CONFIG","SET","requirepass","(redacted)"]}
                {"event":"login-refused","user":"alice"}
                {"event":"login","user":"alice"}
                {"event":"refusal","user":"alice","reason":"key","object":"b"}
                {"event":"refusal","user":"alice","reason":"command","object":"set"}""", String.join("\n", told));
        assertFalse(String.join("\n", lines).contains("hidden"));
    }

    @Test
    void queueIsLimitedAndClosesAfterAWriteError(@TempDir Path directory) throws Exception {
        var pipe = pipe(directory);
        AuditLog log;
        try (var _ = new RandomAccessFile(pipe.toFile(), "rw")) { // never reads
            log = new AuditLog(pipe, Clock.SYSTEM);
            long before = HeapBudget.LOGS.usedBytes();
            for (int i = 0; i < 20_000; i++) {
                log.logLogin(session, "u".repeat(500), /* isSuccessful= */ true);
            }
            assertTrue(HeapBudget.LOGS.usedBytes() - before < 2 * RecentEntries.HEAP_BYTES_MAX);
        }
        assertTimeoutPreemptively(Duration.ofSeconds(10), log::close);
    }

    @Test
    void auditingContinuesAfterAWriteError(@TempDir Path directory) throws Exception {
        var pipe = pipe(directory);
        AuditLog log;
        try (var _ = new RandomAccessFile(pipe.toFile(), "rw")) {
            log = new AuditLog(pipe, Clock.SYSTEM);
        }
        try (var errors = new LogWatch()) {
            log.logLogin(session, "first", /* isSuccessful= */ true);
            Await.until("the write fails", () -> errors.text().contains("Cannot write the audit log"));
        }
        try (var reader = Files.newInputStream(pipe)) {
            log.logLogin(session, "second", /* isSuccessful= */ true);
            log.close();

            assertLinesMatch(
                    List.of("{\"event\":\"lost\",\"lines\":1}", ".*second.*"),
                    new String(reader.readAllBytes(), StandardCharsets.UTF_8)
                            .lines()
                            .toList());
        }
    }

    private static Path pipe(Path directory) throws Exception {
        var pipe = directory.resolve("pipe");
        assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
        return pipe;
    }

    @Test
    void floodOfRefusedLoginsIsCountedInsteadOfWritten(@TempDir Path directory) throws IOException {
        var file = directory.resolve("audit.json");
        try (var log = new AuditLog(file, Clock.SYSTEM)) {
            for (int i = 0; i < 2_000; i++) {
                log.logLogin(session, "u".repeat(500), /* isSuccessful= */ false);
            }
        }

        long attempts = Files.readAllLines(file).stream()
                .map(line -> JsonParser.parseString(line).getAsJsonObject())
                .mapToLong(entry -> entry.has("lines") ? entry.get("lines").getAsLong() : 1)
                .sum();
        assertEquals(2_000, attempts);
        assertTrue(Files.size(file) < 2 * AuditLog.DENIAL_CHARS_PER_MINUTE_MAX);
    }

    @Test
    void offloadedCommandLogsNoSecret(@TempDir Path directory) throws IOException {
        var file = directory.resolve("audit.json");
        try (var node = TestServers.start("--audit-log", file.toString());
                var peer = new RespClient(node.port())) {
            assertEquals("+OK", peer.ask("CONFIG SET appendonly no masterauth hidden"));
        }

        assertTrue(Files.readString(file).contains("masterauth"));
        assertFalse(Files.readString(file).contains("hidden"));
    }
}
