package io.redpoll.node.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ManifestTest {
    @Test
    void aManifestIsReadAsRedisWritesIt() throws IOException {
        var manifest = Manifest.parse(
                Path.of("m"),
                "file \"with space.1.base.aof\" seq 1 type b\n"
                        + "file x.1.incr.aof seq 1 type h\n"
                        + "file x.2.incr.aof seq 2 type i\n");
        assertEquals(manifest, Manifest.parse(Path.of("m"), manifest.toFileText()));
        assertThrows(JournalException.class, () -> Manifest.parse(Path.of("m"), "file ../x seq 1 type i\n"));
        assertThrows(JournalException.class, () -> Manifest.parse(Path.of("m"), "nonsense\n"));
    }

    @Test
    void aHugeManifestIsRefusedWithoutReadingIt() throws IOException {
        var disk = new MemoryDisk();
        var directory = AofNode.CONFIG.aofDirectoryPath();
        disk.createDirectories(directory);
        disk.put(directory.resolve(Manifest.fileNameFor("x")), new byte[Manifest.FILE_BYTES_MAX + 1]);

        var refusal = assertThrows(JournalException.class, () -> Manifest.read(disk, directory, "x"));

        assertTrue(String.valueOf(refusal.getMessage()).contains("is larger than"), refusal.getMessage());
    }
}
