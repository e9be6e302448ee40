package io.redpoll.node.recovery;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.config.JournalConfigs;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.memory.Swap;
import io.redpoll.proto.bytes.GrowingBuffers;
import io.redpoll.proto.bytes.Memory;
import io.redpoll.proto.bytes.SwappedBuffer;
import io.redpoll.proto.process.MemoryCeiling;
import io.redpoll.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// A record that no limit has stopped does not take the process above its memory limit.
@Needs(PROCESS)
class SwappedRecordTest {
    private static final int LIMIT_BYTES = 192 << 20;

    @Test
    void recordAsLargeAsTheLimitReachesTheJournal() throws Exception {
        var command = new ArrayList<>(NodeProcess.javaCommand(SwappedRecordTest.class));
        command.add(1, "-Dredpoll.memory-limit=" + LIMIT_BYTES);
        var process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (var output = process.inputReader()) {
            var text = output.readAllAsString();
            assertEquals(0, process.waitFor(), text);
        }
    }

    /// Runs in its own process, because the limit is set at the start.
    static void main() throws IOException {
        Swap.PROCESS.enable(new Swap.Settings(() -> Path.of("target"), () -> 0, 0)); // /tmp may be a tmpfs
        var record = GrowingBuffers.allocate(ByteBufAllocator.DEFAULT, Long.BYTES);
        for (long at = 0; at < LIMIT_BYTES; at += Long.BYTES) {
            record = GrowingBuffers.makeRoom(record, Long.BYTES).writeLongLE(at);
        }
        try (var journal = new Journal(JournalConfigs.in("none").build());
                var reader = Objects.requireNonNull(journal.reader(0))) {
            journal.append(0, 0, 0, record.memoryAddress(), LIMIT_BYTES);

            assertTrue(reader.poll(1));
            for (long at = 0; at < LIMIT_BYTES; at += Long.BYTES) {
                assertEquals(at, Memory.getLong(Frame.payload(reader.address()) + at));
            }
            assertFalse(MemoryCeiling.isAboveLimitWith(0), "the process is above its limit");
        }
        record.release();
        assertEquals(0, SwappedBuffer.usedBytes());
        assertFalse(Files.readString(Path.of("/proc/self/maps")).contains("temp-swap"), "a file is left");
    }
}
