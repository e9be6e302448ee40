package io.redpoll.node.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonParser;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.TestServers;
import io.redpoll.node.command.DiscardingConnection;
import io.redpoll.node.command.Session;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.RecentEntries;
import io.redpoll.proto.process.HeapBudget;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditLogTest {
    @Test
    void itHasLoginsRefusalsAndAdministrativeCommandsWithoutSecrets(@TempDir Path directory) throws IOException {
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
    void queueIsLimitedAndClosesAfterAWriteError() throws IOException {
        var log = new AuditLog(Path.of("/dev/full"), Clock.SYSTEM);
        var session =
                new Session(1, new DiscardingConnection("here"), new RespWriter(UnpooledByteBufAllocator.DEFAULT), 0);
        long before = HeapBudget.LOGS.usedBytes();
        for (int i = 0; i < 20_000; i++) {
            log.login(session, "u".repeat(500), /* isAdmitted= */ false);
        }
        assertTrue(HeapBudget.LOGS.usedBytes() - before < 2 * RecentEntries.BYTES_MAX);
        assertTimeoutPreemptively(Duration.ofSeconds(10), log::close);
    }

    @Test
    void commandThatMovesToAWorkerShowsNoSecret(@TempDir Path directory) throws IOException {
        var file = directory.resolve("audit.json");
        try (var node = TestServers.start("--audit-log", file.toString());
                var peer = new RespClient(node.port())) {
            assertEquals("+OK", peer.ask("CONFIG SET appendonly no masterauth hidden"));
        }

        assertTrue(Files.readString(file).contains("masterauth"));
        assertFalse(Files.readString(file).contains("hidden"));
    }
}
