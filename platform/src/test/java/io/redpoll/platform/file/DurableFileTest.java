package io.redpoll.platform.file;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableFileTest {
    @TempDir
    Path directory;

    @Test
    void contentIsReplacedEvenAfterAnInterruptedWrite() throws IOException {
        var file = directory.resolve("state");
        DurableFile.write(file, new byte[] {1, 2, 3});
        Files.write(directory.resolve("state.part"), new byte[100]);
        DurableFile.write(file, new byte[] {4});
        assertArrayEquals(new byte[] {4}, Files.readAllBytes(file));
        try (var files = Files.list(directory)) {
            assertEquals(1, files.count());
        }
    }

    @Test
    void newFileIsPrivateAndReplacedFileKeepsItsMode() throws IOException {
        var file = directory.resolve("state");
        DurableFile.write(file, new byte[1]);
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));

        var byUmask = Files.getPosixFilePermissions(Files.createFile(directory.resolve("other")));
        Files.setPosixFilePermissions(file, byUmask);
        DurableFile.write(file, new byte[2]);
        assertEquals(byUmask, Files.getPosixFilePermissions(file));
    }
}
