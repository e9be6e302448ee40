package io.redpoll.node.store;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.TestServers;
import io.redpoll.node.config.JournalConfigs;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.memory.Swap;
import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.node.server.LogWatch;
import io.redpoll.platform.bytes.GrowingBuffers;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.SwappedBuffer;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Allocations that no other check has stopped do not take the process above its memory limit.
@Needs(PROCESS)
class SwapTest {
    private static final int LIMIT_BYTES = 256 << 20;
    private static final int REGION_BYTES = 2 << 20;

    @Test
    @Rotates
    void recordAsLargeAsTheMemoryLimitReachesTheJournal() throws Exception {
        runInProcess("record");
    }

    @Test
    void discardedPagesAreNotReusedAtTheMemoryLimit() throws Exception {
        runInProcess("blocks");
    }

    @ParameterizedTest
    @ValueSource(strings = {"small values", "large values"})
    @Rotates
    void residentDataIsSwappedOutWhenTheProcessGrows(String scenario) throws Exception {
        runInProcess(scenario);
    }

    @Test
    @Rotates
    void scriptReleasesItsSlotLocksAtTheMemoryLimit() throws Exception {
        runInProcess("script");
    }

    private static void runInProcess(String scenario) throws Exception {
        var command = new ArrayList<>(NodeProcess.javaCommand(SwapTest.class));
        command.add(1, "-Dredpoll.memory-limit=" + LIMIT_BYTES);
        command.add(scenario);
        var process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (var output = process.inputReader()) {
            var text = output.readAllAsString();
            assertEquals(0, process.waitFor(), text);
        }
    }

    /// Runs in its own process, because the limit is set at the start.
    static void main(String[] scenario) throws IOException {
        Swap.PROCESS.enable(new Swap.Settings(() -> Path.of("target"), () -> 0, 0)); // /tmp may be a tmpfs
        switch (scenario[0]) {
            case "record" -> appendRecord();
            case "script" -> growBesideScript();
            case "small values" -> growBesideValuesOf(2_000);
            case "large values" -> growBesideValuesOf(3 << 20);
            default -> refillSparseRegions();
        }
    }

    private static void growBesideScript() throws IOException {
        var directory = Files.createTempDirectory(Path.of("target"), "script").toString();
        try (var node = TestServers.start("--dir", directory, "--appendonly", "yes");
                var writer = new RespClient(node.port());
                var log = new LogWatch()) {
            writer.send("EVAL \"redis.call('SET', KEYS[1], 'v') redis.log(3, 'has written') while true do end\" 1 k");
            Await.until("the script has written", () -> log.text().contains("has written"));

            MemoryCeiling.PROCESS.addPromisedBytes(LIMIT_BYTES);

            assertEquals("-OOM the script was stopped because the server is at its memory limit", writer.read());
            assertTrue(writer.ask("EVAL \"return 1\" 1 k").startsWith("-OOM"), "the next script does not begin");
            MemoryCeiling.PROCESS.addPromisedBytes(-LIMIT_BYTES);
        }
        try (var restarted = TestServers.start("--dir", directory, "--appendonly", "yes");
                var reader = new RespClient(restarted.port())) {
            assertEquals("$v", reader.ask("GET k"));
        }
    }

    private static void growBesideValuesOf(int valueBytes) {
        try (var store = new TestStore(new Slab())) {
            var defragmenter = new Defragmenter(store.keyspace, store.slab, store.config, () -> {}, _ -> {});
            var value = "0123456".repeat(valueBytes / 7);
            int keys = 16 * REGION_BYTES / valueBytes;
            for (int i = 0; i < keys; i++) {
                store.set("key:" + i, value);
            }
            store.access.releaseCachedBlocks();
            defragmenter.runRound();
            assertEquals(0, Swap.PROCESS.swappedBytes());

            while (Swap.PROCESS.swappedBytes() < 12 * REGION_BYTES) {
                MemoryCeiling.PROCESS.addPromisedBytes(REGION_BYTES / 2);
                defragmenter.runRound();
                assertFalse(MemoryCeiling.isAboveLimitWith(0), "the process is above its limit");
            }

            for (int i = 0; i < keys; i++) {
                assertEquals(value, store.get("key:" + i));
            }
        }
    }

    private static void refillSparseRegions() {
        var slab = new Slab();
        var cache = slab.openThreadCache();
        allocateRegions(cache).forEach(Runnable::run);
        cache.releaseCachedBlocks();
        slab.returnFreePagesToOs();
        while (Swap.PROCESS.swappedBytes() == 0) {
            Memory.fill(cache.allocate(REGION_BYTES), REGION_BYTES, (byte) 1);
        }

        allocateRegions(cache);

        assertFalse(MemoryCeiling.isAboveLimitWith(0), "the process is above its limit");
    }

    /// Fills regions with small spans and with large ones. Returns tasks that free all but one block of each.
    private static List<Runnable> allocateRegions(SlabCache cache) {
        var deletions = new ArrayList<Runnable>();
        for (int region = 0; region < 24; region++) {
            int bytes = region < 12 ? 1024 : 16_384 << (region % 3);
            for (int i = 0; i < REGION_BYTES / bytes - 1; i++) {
                long block = cache.allocate(bytes);
                Memory.fill(block, bytes, (byte) 1);
                if (i > 0) {
                    deletions.add(() -> cache.free(block, bytes));
                }
            }
        }
        return deletions;
    }

    private static void appendRecord() throws IOException {
        var record = GrowingBuffers.allocate(ByteBufAllocator.DEFAULT, Long.BYTES);
        for (long at = 0; at < LIMIT_BYTES; at += Long.BYTES) {
            record = GrowingBuffers.ensureWritable(record, Long.BYTES).writeLongLE(at);
        }
        try (var journal = new Journal(JournalConfigs.in("none").build());
                var reader = Objects.requireNonNull(journal.openReader(0))) {
            journal.append(0, 0, 0, record.memoryAddress(), LIMIT_BYTES);

            assertTrue(reader.pollFrames(1));
            for (long at = 0; at < LIMIT_BYTES; at += Long.BYTES) {
                assertEquals(at, Memory.getLong(Frame.payloadAddress(reader.polledAddress()) + at));
            }
            assertFalse(MemoryCeiling.isAboveLimitWith(0), "the process is above its limit");
        }
        record.release();
        assertEquals(0, SwappedBuffer.totalCapacityBytes());
        assertFalse(Files.readString(Path.of("/proc/self/maps")).contains("temp-swap"), "a file is left");
    }
}
