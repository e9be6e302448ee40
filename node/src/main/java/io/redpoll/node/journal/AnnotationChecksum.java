package io.redpoll.node.journal;

import io.redpoll.platform.bytes.Memory;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/// The checksum of one annotation: a CRC-32C over the previous checksum (as eight digits), the line up to `crc=`, and
/// the bytes that the line describes.
///
/// The previous checksum is the one *written* in the previous annotation, not one recomputed from the previous bytes.
/// So an edit is detected only in its own batch, and not in every later batch. Batches that were removed, inserted or
/// swapped are detected, too.
///
/// Not thread-safe.
final class AnnotationChecksum {
    private final CRC32C crc = new CRC32C();

    /// Starts a new checksum that is chained to the previous one.
    ///
    /// @param previousCrc the previous checksum; 0 at the start of a file
    AnnotationChecksum resetChainedTo(int previousCrc) {
        crc.reset();
        crc.update(toHex(previousCrc).getBytes(StandardCharsets.ISO_8859_1));
        return this;
    }

    AnnotationChecksum add(String text) {
        crc.update(text.getBytes(StandardCharsets.ISO_8859_1));
        return this;
    }

    AnnotationChecksum add(ByteBuffer bytes) {
        crc.update(bytes);
        return this;
    }

    AnnotationChecksum add(long address, long length) {
        long processedBytes = 0;
        while (processedBytes < length) {
            long chunkBytes = Math.min(length - processedBytes, 1 << 30);
            crc.update(Memory.segment(address + processedBytes, chunkBytes).asByteBuffer());
            processedBytes += chunkBytes;
        }
        return this;
    }

    int value() {
        return (int) crc.getValue();
    }

    static String toHex(int value) {
        return HexFormat.of().toHexDigits(value);
    }
}
