package io.redpoll.proto.resp;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.testing.Seed;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SnapshotTransferTest {
    private static final String MARK = "0123456789abcdef0123456789abcdef01234567";

    @Test
    void fileWithAnnouncedLengthIsReadToThatLength() throws IOException {
        var in = new ByteArrayInputStream("\n\n$5\r\nREDISrest".getBytes(US_ASCII));
        var out = new ByteArrayOutputStream();
        SnapshotTransfer.copySnapshot(in, out);
        assertEquals("REDIS", out.toString(US_ASCII));
        assertEquals("rest", new String(in.readAllBytes(), US_ASCII));
    }

    /// For any size of the pieces in which the bytes arrive.
    @Test
    void fileWithAnEndMarkIsCopiedWithoutTheMark() throws IOException {
        long seed = Seed.get();
        var random = new Random(seed);
        for (int length : new int[] {0, 1, 39, 40, 41, 5000, 200_000}) {
            var file = new byte[length];
            random.nextBytes(file);
            var sent = new ByteArrayOutputStream();
            sent.writeBytes(("$EOF:" + MARK + "\r\n").getBytes(US_ASCII));
            sent.writeBytes(file);
            sent.writeBytes(MARK.getBytes(US_ASCII));
            var out = new ByteArrayOutputStream();
            SnapshotTransfer.copySnapshot(inParts(sent.toByteArray(), random), out);
            assertArrayEquals(file, out.toByteArray(), "seed " + seed);
        }
    }

    private static InputStream inParts(byte[] bytes, Random random) {
        return new FilterInputStream(new ByteArrayInputStream(bytes)) {
            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                return super.read(into, offset, Math.min(length, 1 + random.nextInt(7000)));
            }
        };
    }

    @Test
    void truncatedFilesAndUnexpectedRepliesAreErrors() {
        for (var sent : new String[] {"", "$5\r\nRED", "$EOF:" + MARK + "\r\nREDIS" + MARK.substring(1)}) {
            assertThrows(EOFException.class, () -> copy(sent), sent);
        }
        var endless = new char[2000];
        Arrays.fill(endless, 'x');
        for (var sent : new String[] {"-ERR no\r\n", "$-1\r\n", "$99999999999999999999\r\n", new String(endless)}) {
            assertThrows(IOException.class, () -> copy(sent), sent);
        }
    }

    private static void copy(String sent) throws IOException {
        SnapshotTransfer.copySnapshot(new ByteArrayInputStream(sent.getBytes(US_ASCII)), new ByteArrayOutputStream());
    }
}
