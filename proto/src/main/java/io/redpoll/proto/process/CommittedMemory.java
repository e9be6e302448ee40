package io.redpoll.proto.process;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.function.LongSupplier;

/// Measures the bytes that the kernel cannot take from this process, plus those by which the heap may soon grow. Only
/// for Linux. Used by one thread at a time.
final class CommittedMemory implements LongSupplier {
    private static final String FIELD = "RssAnon:";
    private static final long GROWTH_BYTES_MIN = 40L << 20;

    /// Stays open, because a measurement must not fail for lack of file descriptors.
    private final RandomAccessFile status;

    private final byte[] text = new byte[16 << 10];
    private final long heapBytesMax;

    /// How much running scripts can add to the heap at once. The rest of an unused heap is lent to buffers and to free
    /// space between the data, which shrink again while the heap grows.
    private final long growthBytesMax;
    private long residentHeapBytes;

    /// @param limitBytes the limit of the process. At most a quarter is set aside for the heap, as in bin/launch, so
    ///     that a larger `-Xmx` does not leave an empty node without room
    CommittedMemory(long limitBytes) {
        heapBytesMax = Math.min(Runtime.getRuntime().maxMemory(), limitBytes / 4);
        growthBytesMax = Math.max(GROWTH_BYTES_MIN, heapBytesMax / 8 * 3);
        try {
            status = new RandomAccessFile("/proc/self/status", "r");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public long getAsLong() {
        var heap = Runtime.getRuntime();
        long total = heap.totalMemory();
        residentHeapBytes = Math.min(total, Math.max(residentHeapBytes, total - heap.freeMemory()));
        return anonymousBytes() + Math.clamp(heapBytesMax - residentHeapBytes, 0, growthBytesMax);
    }

    private long anonymousBytes() {
        try {
            status.seek(0);
            var lines = new String(text, 0, status.read(text), StandardCharsets.ISO_8859_1);
            // Some sandboxes, such as gVisor, report only the sum with mapped files.
            int field = lines.contains(FIELD) ? lines.indexOf(FIELD) : lines.indexOf("VmRSS:");
            var kilobytes = lines.substring(lines.indexOf(':', field) + 1, lines.indexOf("kB", field));
            return Long.parseLong(kilobytes.strip()) << 10;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
