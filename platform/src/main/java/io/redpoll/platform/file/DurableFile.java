package io.redpoll.platform.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/// Writes small files so that a power failure leaves the old content or the new one, never a part or an empty file.
public final class DurableFile {
    private static final String TEMP_FILE_SUFFIX = ".part";

    private DurableFile() {}

    /// Replaces the content of a file, or creates the file with mode 600. The content is on disk when this method
    /// returns. Two threads must not write the same file at once: one would publish the other's unfinished copy.
    public static void write(Path file, byte[] content) throws IOException {
        var tempFile = file.resolveSibling(file.getFileName() + TEMP_FILE_SUFFIX);
        try (var channel = PrivateFiles.createReplacement(tempFile, file, PrivateFiles.OWNER_ONLY)) {
            var bytes = ByteBuffer.wrap(content);
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
            channel.force(true);
        }
        Files.move(tempFile, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        fsyncDirectoryOf(file);
    }

    /// Syncs the file's directory, so that the creation, renaming or removal of a file in it survives a power failure.
    public static void fsyncDirectoryOf(Path file) throws IOException {
        var directory = file.toAbsolutePath().getParent();
        if (directory != null) {
            try (var channel = FileChannel.open(directory, StandardOpenOption.READ)) {
                channel.force(true);
            }
        }
    }
}
