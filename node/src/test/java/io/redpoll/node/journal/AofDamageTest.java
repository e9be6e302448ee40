package io.redpoll.node.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// A log with a base, two increments and a manifest, damaged at many positions. Either it is refused with a clear
/// error, or its torn end is cut off, or the damage does not matter; always in little time and with little memory.
@Tag("slow")
class AofDamageTest {
    private static final Path LOG = AofNode.CONFIG.aofDirectoryPath();
    private static final Path MANIFEST = LOG.resolve("appendonly.aof.manifest");
    private static final int FLIPS = 8_500;
    private static final int CUTS = 3_000;
    private static final long LOAD_NS_MAX = TimeUnit.SECONDS.toNanos(5);

    /// The memory that loading may use regardless of the size of the files.
    private static final long FIXED_BYTES = 256 << 10;

    private final MemoryDisk disk = new MemoryDisk();
    private Content whole = new Content();
    private List<Path> files = List.of();

    /// A checksum of the loaded data.
    private static final class Content implements CommandSink {
        private long sum;

        @Override
        public void onCommand(int db, Slice[] arguments, int count) {
            sum = sum * 31 + db;
            for (int i = 0; i < count; i++) {
                sum = sum * 31 + arguments[i].length();
                for (int at = 0; at < arguments[i].length(); at++) {
                    sum = sum * 31 + Memory.getByte(arguments[i].address() + at);
                }
            }
        }

        @Override
        public void onTransactionStart(int db) {
            sum = sum * 31 + 7;
        }
    }

    @BeforeEach
    void write() throws IOException {
        try (var node = AofNode.on(disk)) {
            node.journal.beginEpoch(4, "sentinel one");
            write(node, 40);
            node.rewrite();
            write(node, 40);
            node.beginRewrite().abort();
            node.step();
            write(node, 40);
        }
        whole = new Content();
        assertEquals(List.of(), load(disk, whole).warnings());
        files = disk.list(LOG).stream().map(LOG::resolve).toList();
        assertEquals(4, files.size(), files::toString);
    }

    private static void write(AofNode node, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            node.set(i % 3, "key" + i, i % 20 == 19 ? "x".repeat(2000) : "value" + i);
            if (i % 7 == 0) {
                node.setBoth(1, "left" + i, 2, "right" + i, "both");
            }
            if (i % 5 == 0) {
                node.step();
            }
        }
        node.append(0, Frame.FLAG_NOOP, "12345");
        node.step();
    }

    private static AofLoadResult load(Disk from, CommandSink into) throws IOException {
        return new AofLoader(AofNode.CONFIG, from).load(into);
    }

    /// Returns the error or the warnings for a damaged log; an empty text if the damage does not matter.
    private String told(MemoryDisk damaged, long bytes, String where) throws IOException {
        var bean = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        var content = new Content();
        String told;
        long began = bean.getCurrentThreadCpuTime();
        long allocatedBefore = bean.getCurrentThreadAllocatedBytes();
        try {
            var loaded = load(damaged, content);
            assertFalse(loaded.wasExternallyEdited(), () -> loaded.warnings() + ": " + where);
            told = String.join(" ", loaded.warnings());
            if (told.isEmpty()) {
                assertEquals(whole.sum, content.sum, () -> "other data, and not a word: " + where);
            }
        } catch (JournalException e) {
            told = String.valueOf(e.getMessage());
        }
        long allocated = bean.getCurrentThreadAllocatedBytes() - allocatedBefore;
        assertTrue(bean.getCurrentThreadCpuTime() - began < LOAD_NS_MAX, () -> "too long: " + where);
        assertTrue(allocated <= 4 * bytes + FIXED_BYTES, () -> allocated + " bytes of memory: " + where);
        return told;
    }

    private long bytesInAll() throws IOException {
        long bytes = 0;
        for (var file : files) {
            bytes += disk.size(file);
        }
        return bytes;
    }

    @Test
    @Rotates
    void everyFlippedBitIsReportedOrHarmless() throws IOException {
        var random = new SplittableRandom(1);
        long bytes = bytesInAll();
        int silent = 0;
        for (int flip = 0; flip < FLIPS; flip++) {
            var file = files.get(flip % files.size());
            var damaged = disk.copy();
            var content = disk.bytes(file);
            int bit = random.nextInt(content.length * 8);
            content[bit / 8] ^= (byte) (1 << bit % 8);
            damaged.put(file, content);
            silent += told(damaged, bytes, "bit %d of byte %d of %s".formatted(bit % 8, bit / 8, file))
                            .isEmpty()
                    ? 1
                    : 0;
        }
        assertTrue(silent < FLIPS / 10, silent + " made no difference");
    }

    @Test
    void everyFlippedBitOfTheManifestIsDetected() throws IOException {
        var manifest = disk.bytes(MANIFEST);
        for (int bit = 0; bit < manifest.length * 8; bit++) {
            var damaged = disk.copy();
            var content = manifest.clone();
            content[bit / 8] ^= (byte) (1 << bit % 8);
            damaged.put(MANIFEST, content);
            var before = damaged.list(LOG);
            told(damaged, bytesInAll(), "bit " + bit);
            assertEquals(before, damaged.list(LOG), "nothing is removed");
        }
        for (int length = 0; length < manifest.length; length++) {
            var damaged = disk.copy();
            damaged.put(MANIFEST, Arrays.copyOf(manifest, length));
            assertFalse(told(damaged, bytesInAll(), "cut to " + length).isEmpty(), "cut to " + length);
        }
    }

    @Test
    void damageInSeveralPlacesIsReported() throws IOException {
        var random = new Random(2);
        for (int cut = 0; cut < CUTS; cut++) {
            var file = files.get(cut % files.size());
            var damaged = disk.copy();
            var content = disk.bytes(file);
            int from = random.nextInt(content.length);
            int length = 1 + random.nextInt(Math.min(64, content.length - from));
            switch (cut / files.size() % 3) {
                case 0 -> random.nextBytes(content);
                case 1 -> Arrays.fill(content, from, from + length, (byte) random.nextInt(256));
                default -> {
                    var shorter = new ArrayList<Byte>();
                    for (int i = 0; i < content.length; i++) {
                        if (i < from || i >= from + length) {
                            shorter.add(content[i]);
                        }
                    }
                    content = new byte[shorter.size()];
                    for (int i = 0; i < content.length; i++) {
                        content[i] = shorter.get(i);
                    }
                }
            }
            damaged.put(file, content);
            told(damaged, bytesInAll(), "damage %d of %s".formatted(cut, file));
        }
    }

    /// Simulates an interrupted write to the last increment.
    @Test
    @Rotates
    void truncatedFileLoadsTheRecordsBeforeTheCut() throws IOException {
        var last = LOG.resolve("appendonly.aof.3.incr.aof");
        var content = disk.bytes(last);
        var ends = new ArrayList<Long>();
        for (int length = Math.max(0, content.length - 4000); length <= content.length; length++) {
            var cut = disk.copy();
            cut.put(last, Arrays.copyOf(content, length));
            var loaded = load(cut, new Content());
            assertFalse(loaded.wasExternallyEdited(), "cut to " + length);
            if (ends.isEmpty() || ends.getLast() != loaded.endPosition()) {
                assertTrue(ends.isEmpty() || ends.getLast() < loaded.endPosition(), "cut to " + length);
                ends.add(loaded.endPosition());
            }
            assertEquals(loaded.endPosition(), load(cut, new Content()).endPosition(), "once it was cut it is whole");
        }
        assertTrue(ends.size() > 4, ends::toString);
    }

    @Test
    void tornWriteOfAValueThatMimicsAnAnnotationIsTruncated() throws IOException {
        var other = new MemoryDisk();
        try (var node = AofNode.on(other)) {
            node.set(0, "first", "value");
            node.set(0, "second", Annotation.truncationLineWithoutCrc(0, 0) + "crc=00000000\r\n and more");
            node.step();
        }
        var last = LOG.resolve("appendonly.aof.1.incr.aof");
        var content = other.bytes(last);
        other.put(last, Arrays.copyOf(content, content.length - 5));

        var loaded = load(other, new Content());

        assertFalse(loaded.wasExternallyEdited());
        assertTrue(loaded.truncatedBytes() > 0);
    }
}
