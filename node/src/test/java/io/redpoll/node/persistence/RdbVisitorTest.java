package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.rdb.RdbFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The data that tools get from an RDB file.
class RdbVisitorTest {
    private static final int[] MODULE = {0x81, 0, 0, 0, 0, 0, 0, 0, 1};

    @TempDir
    Path directory;

    private static byte[] file(int[]... entries) {
        var out = new ByteArrayOutputStream();
        out.writeBytes("REDIS0013".getBytes(StandardCharsets.US_ASCII));
        for (var entry : entries) {
            for (int each : entry) {
                out.write(each);
            }
        }
        out.write(0xff);
        out.writeBytes(new byte[8]);
        return out.toByteArray();
    }

    private Map<String, Long> digests(List<String> modules, byte[] bytes) throws IOException {
        var digests = new HashMap<String, Long>();
        var path = directory.resolve("dump.rdb");
        Files.write(path, bytes);
        try (var file = new RdbFile(path)) {
            file.read(new RdbFile.Visitor() {
                @Override
                public void onFunctionLibrary(byte[] text) {}

                @Override
                public void onEntry(RdbFile.Entry entry) {
                    try {
                        digests.put(new String(entry.key(), StandardCharsets.US_ASCII), entry.valueDigest());
                    } catch (IOException e) {
                        throw new AssertionError(e);
                    }
                }

                @Override
                public boolean maySkipModuleKey(String type) {
                    return modules.add(type);
                }
            });
        }
        return digests;
    }

    @Test
    void equalValuesHaveTheSameDigestInEveryEncoding() throws IOException {
        var digests = digests(
                new ArrayList<>(),
                file(
                        new int[] {4, 1, 'a', 2, 1, 'f', 1, 'v', 1, 'g', 1, '7'},
                        new int[] {4, 1, 'b', 2, 1, 'g', 0xc0, 7, 1, 'f', 1, 'v'},
                        new int[] {9, 1, 'c', 12, 2, 1, 'f', 1, 0, 'v', 1, 'g', 1, 0, '7', 0xff},
                        new int[] {4, 1, 'd', 2, 1, 'f', 1, '7', 1, 'g', 1, 'v'},
                        new int[] {1, 1, 'e', 2, 1, 'x', 1, 'y'},
                        new int[] {1, 1, 'f', 2, 1, 'y', 1, 'x'},
                        new int[] {2, 1, 'g', 2, 1, 'x', 1, 'y'},
                        new int[] {2, 1, 'h', 2, 1, 'y', 1, 'x'}));
        assertEquals(digests.get("a"), digests.get("b"));
        assertEquals(digests.get("a"), digests.get("c"));
        assertNotEquals(digests.get("a"), digests.get("d"));
        assertNotEquals(digests.get("e"), digests.get("f"), "lists have an order");
        assertEquals(digests.get("g"), digests.get("h"), "sets have none");
        assertNotEquals(digests.get("e"), digests.get("g"));
    }

    @Test
    void moduleDataIsSkipped() throws IOException {
        var modules = new ArrayList<String>();
        var bytes = file(
                with(new int[] {0xf7}, MODULE, new int[] {2, 1, 5, 3, 'a', 'b', 'c', 0}),
                with(new int[] {7, 1, 'm'}, MODULE, new int[] {1, 9, 3, 0, 0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, 0, 0}),
                new int[] {0, 1, 'k', 1, 'v'});
        assertEquals(1, digests(modules, bytes).size());
        assertEquals(List.of("AAAAAAAAA"), modules);
    }

    @Test
    void damagedModuleDataIsAnError() {
        var bytes = file(with(new int[] {7, 1, 'm'}, MODULE, new int[] {6, 0}));
        var error = assertThrows(IOException.class, () -> digests(new ArrayList<>(), bytes));
        assertTrue(String.valueOf(error.getMessage()).contains("data of a module is damaged"), error.getMessage());
    }

    private static int[] with(int[]... parts) {
        return List.of(parts).stream().flatMapToInt(Arrays::stream).toArray();
    }
}
