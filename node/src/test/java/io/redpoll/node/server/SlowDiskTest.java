package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A node whose disk writes the append-only file more slowly than clients send writes.
class SlowDiskTest {
    private final StallingDisk stalling = new StallingDisk();

    @TempDir
    Path directory;

    @Test
    void slowFsyncDoesNotDelayWritesToTheFile() throws Exception {
        try (var node = stalling.node(directory, "--appendfsync", "everysec");
                var peer = new RespClient(node.port());
                stalling) {
            stalling.stall("sync");
            assertEquals("+OK", peer.ask("SET first 1"));
            stalling.awaitStalled();
            assertEquals("+OK", peer.ask("SET second 2"));
            Await.until("the second write in the file", () -> log().contains("second"));
        }
    }

    private String log() throws IOException {
        try (var files = Files.walk(directory)) {
            var increment =
                    files.filter(file -> file.toString().contains(".incr.")).findFirst();
            return Files.readString(increment.orElseThrow());
        }
    }

    @Test
    void writesWaitWhileTheDiskIsFarBehind() throws Exception {
        try (var node = stalling.node(directory, "--appendfsync", "everysec");
                var writer = new RespClient(node.port());
                var reader = new RespClient(node.port());
                stalling) {
            assertEquals("+OK", reader.ask("SET small 1"));
            stalling.stall("write");
            var acknowledged = new AtomicInteger();
            var set = ("*3\r\n$3\r\nSET\r\n$5\r\nlarge\r\n$1048576\r\n" + "x".repeat(1 << 20) + "\r\n")
                    .getBytes(StandardCharsets.ISO_8859_1);
            var writing = CompletableFuture.runAsync(() -> {
                while (acknowledged.get() < 100 && ask(writer, set).equals("+OK")) {
                    acknowledged.incrementAndGet();
                }
            });
            Await.infoContains(reader, "clients", "blocked_clients:1");
            assertEquals("$1", reader.ask("GET small"));
            assertTrue(acknowledged.get() < 100);
            stalling.stall();
            writing.join();
            assertEquals(100, acknowledged.get());
        }
    }

    private static String ask(RespClient peer, byte[] request) {
        try {
            peer.sendRaw(request);
            return peer.read();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
