package io.redpoll.cli.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.node.rdb.RdbFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupDirectoryTest {
    private static final String FILE = "shard-1.rdb";

    /// An RDB file with a library, a key that expires at 2 ms, a key without expiry, and no checksum.
    private static final byte[] RDB = ("REDIS0010" + "\u00f5\u0003lib" + "\u00fe\0"
                    + "\u00fc\u0002\0\0\0\0\0\0\0" + "\0\u0001a\u0003one" + "\0\u0001b\u0003two" + "\u00ff"
                    + "\0\0\0\0\0\0\0\0")
            .getBytes(ISO_8859_1);

    /// The replies of Redis 7.0 to `SET a one` and `DUMP a`.
    private static final byte[] DUMP_OF_ONE = HexFormat.of().parseHex("00036f6e650a000653b7745cb8411e");

    @TempDir
    Path path;

    private BackupDirectory directory;

    @BeforeEach
    void createDirectory() {
        directory = new BackupDirectory(path.resolve("backup"));
        directory.create();
    }

    private void write() throws IOException {
        try (var file = directory.openTempFile(FILE)) {
            file.write(ByteBuffer.wrap(RDB));
            directory.commitTempFile(FILE, file);
        }
    }

    private BackupManifest.Shard shard(long keys, String copies) {
        return new BackupManifest.Shard(
                "s", "n", "0-16383", 1, 100, 2, FILE, RDB.length, directory.sha256OfFile(FILE), keys, 1, copies);
    }

    private static BackupManifest manifest(int format, BackupManifest.Shard... shards) {
        return new BackupManifest(format, "x", "2026-01-01T00:00:00Z", 3, 1.5, List.of(shards));
    }

    @Test
    void backupCanBeReadBack() throws IOException {
        write();
        var manifest = manifest(BackupManifest.FORMAT_VERSION, shard(2, ""));
        directory.writeManifest(manifest);
        assertEquals(manifest, directory.readManifest());
        directory.verifyShardFile(manifest.shards().getFirst());
        try (var files = Files.list(directory.filePath(""))) {
            assertEquals(2, files.count(), "nothing unfinished is left");
        }
    }

    @Test
    void aManifestOfAnEarlierVersionNamesNoCopies() throws IOException {
        write();
        var manifest = manifest(BackupManifest.FORMAT_VERSION, shard(2, ""));
        directory.writeManifest(manifest);
        assertFalse(Files.readString(directory.filePath("manifest.json")).contains("copies"));
        assertEquals(manifest, directory.readManifest());
    }

    /// Slot 15495, the slot of the key `a`, is moving to this shard or has moved away from it.
    @Test
    void copiesOfOtherShardsAreNotRestored() throws IOException {
        write();
        directory.writeManifest(manifest(BackupManifest.FORMAT_VERSION, shard(2, "7 15000-15500")));
        var shown = new ArrayList<String>();
        directory.readShard(directory.readManifest().shards().getFirst(), _ -> true, show(shown, new ArrayList<>()));
        assertEquals(List.of("lib", "b 0"), shown);
    }

    @Test
    void directoryWithoutAManifestIsRefused() throws IOException {
        write();
        var refused = assertThrows(OperatorException.class, directory::readManifest);
        assertTrue(String.valueOf(refused.getMessage()).contains("no complete backup"));
        for (var damaged : List.of("", "1", "{\"format\": 1}", "{\"format\": 1, \"shards\": [1, {}]}")) {
            Files.writeString(directory.filePath("manifest.json"), damaged);
            assertThrows(OperatorException.class, directory::readManifest, damaged);
        }
    }

    @Test
    void aManifestWithImpossibleSlotsIsDamaged() throws IOException {
        write();
        directory.writeManifest(manifest(BackupManifest.FORMAT_VERSION, shard(2, "7-8")));
        var text = Files.readString(directory.filePath("manifest.json"));
        for (var slots : List.of("8-7", "16384", "-1", "7-", "1-2-3", "7  8", "x")) {
            Files.writeString(directory.filePath("manifest.json"), text.replace("7-8", slots));
            assertThrows(OperatorException.class, directory::readManifest, slots);
        }
    }

    @Test
    void newerFormatVersionIsRefused() {
        directory.writeManifest(manifest(BackupManifest.FORMAT_VERSION + 1));
        assertThrows(OperatorException.class, directory::readManifest);
    }

    @Test
    void everyFlippedBitIsFound() throws IOException {
        write();
        var shard = shard(2, "");
        for (int i = 0; i < RDB.length; i++) {
            var damaged = RDB.clone();
            damaged[i] ^= 1;
            Files.write(directory.filePath(FILE), damaged);
            assertThrows(OperatorException.class, () -> directory.verifyShardFile(shard));
        }
    }

    @Test
    void aFileWithOtherKeysIsRefused() throws IOException {
        write();
        assertThrows(OperatorException.class, () -> directory.verifyShardFile(shard(3, "")));
    }

    @Test
    void truncatedFileIsReportedAsDamaged() throws IOException {
        for (int length = 0; length < RDB.length; length++) {
            Files.write(directory.filePath(FILE), Arrays.copyOf(RDB, length));
            assertThrows(OperatorException.class, () -> directory.countContents(FILE));
        }
    }

    @Test
    void nonEmptyDirectoryIsRefused() throws IOException {
        write();
        assertThrows(OperatorException.class, directory::create);
        directory.removeFiles();
        directory.create();
    }

    @Test
    void visitorGetsEntriesUnchanged() throws IOException {
        write();
        var shown = new ArrayList<String>();
        var payloads = new ArrayList<byte[]>();
        directory.readRdbFile(FILE, show(shown, payloads));
        assertEquals(List.of("lib", "a 2", "b 0"), shown);
        assertArrayEquals(DUMP_OF_ONE, payloads.getFirst());
    }

    private static RdbFile.Visitor show(List<String> shown, List<byte[]> payloads) {
        return new RdbFile.Visitor() {
            @Override
            public void onFunctionLibrary(byte[] text) {
                shown.add(new String(text, ISO_8859_1));
            }

            @Override
            public void onEntry(RdbFile.Entry entry) {
                shown.add(new String(entry.key(), ISO_8859_1) + " " + entry.expiresAtMs());
                var payload = new ByteArrayOutputStream();
                assertDoesNotThrow(() -> entry.writeDumpPayload(payload));
                assertEquals(payload.size(), entry.dumpPayloadBytes());
                payloads.add(payload.toByteArray());
            }
        };
    }
}
