package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.PROCESS;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A process that gets no more memory from the system.
@Needs(PROCESS)
@Rotates
class OutOfMemoryExitTest {
    private static final int MEMBER_BYTES = 400 << 20;

    /// Enough for the JVM's own needs, but not for the journal's copy of the large SREM command.
    private static final int SPARE_BYTES = MEMBER_BYTES / 2;

    @TempDir
    Path directory;

    /// Otherwise the process would neither serve clients nor exit, and nothing would restart it.
    ///
    /// SREM stores nothing, and the request is in memory before the limit is set. So only the journal needs more.
    @Test
    void processEndsIfItsJournalCannotGrow() throws Exception {
        try (var node = new NodeProcess(directory, "--appendonly", "yes", "--appendfsync", "no");
                var writer = new RespClient(node.port);
                var observer = new RespClient(node.port)) {
            writer.ask("SADD key member");
            var head = "*4\r\n$4\r\nSREM\r\n$3\r\nkey\r\n$6\r\nmember\r\n$" + MEMBER_BYTES + "\r\n";
            writer.sendRaw(head.getBytes(US_ASCII));
            writer.sendRaw(new byte[MEMBER_BYTES]);
            var received = " qbuf=" + (head.length() + MEMBER_BYTES) + " ";
            Await.until("received", () -> observer.ask("CLIENT LIST").contains(received));

            limitAddressSpace(node);
            writer.sendRaw("\r\n".getBytes(US_ASCII));

            assertTrue(node.awaitEnd(20_000), "it ends");
            assertEquals(1, node.exitCode());
            assertTrue(node.log().contains("Out of memory"), node.log());
        }
    }

    private static void limitAddressSpace(NodeProcess node) throws IOException, InterruptedException {
        var usedKb = Files.readAllLines(Path.of("/proc/" + node.pid() + "/status")).stream()
                .filter(line -> line.startsWith("VmSize:"))
                .map(line -> line.replaceAll("\\D", ""))
                .findFirst()
                .orElseThrow();
        long limit = Long.parseLong(usedKb) * 1024 + SPARE_BYTES;
        var limiting = new ProcessBuilder("prlimit", "--pid=" + node.pid(), "--as=" + limit);
        assertEquals(0, limiting.start().waitFor());
    }
}
