package io.redpoll.cli.importing;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.testing.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StreamSpoolTest {
    @Test
    void bytesComeOutInOrderAndFilesThatWereReadAreRemoved(@TempDir Path directory) throws IOException {
        long seed = Seed.get();
        var random = new Random(seed);
        var written = new byte[50_000];
        random.nextBytes(written);
        var read = ByteBuffer.allocate(written.length);
        try (var spool = new StreamSpool(directory, 1000)) {
            for (int at = 0; at < written.length; ) {
                int length = Math.min(random.nextInt(3000), written.length - at);
                spool.write(Arrays.copyOfRange(written, at, at + length), length);
                at += length;
                for (int reads = random.nextInt(4); reads > 0; reads--) {
                    spool.read(read, 0);
                }
            }
            while (read.hasRemaining()) {
                spool.read(read, 0);
            }
            assertEquals(0, spool.read(ByteBuffer.allocate(1), 1));
            assertEquals(written.length, spool.writtenBytes());
        }
        assertArrayEquals(written, read.array(), "seed " + seed);
        try (var files = Files.list(directory)) {
            assertEquals(0, files.count());
        }
    }
}
