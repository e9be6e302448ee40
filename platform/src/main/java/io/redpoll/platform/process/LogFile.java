package io.redpoll.platform.process;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A log file that is opened again if logrotate or an operator has moved it.
///
/// Each write first checks that the path still refers to the open file, and otherwise opens a new one. Redis gets the
/// same effect by opening its log for each line. If no new file can be created, lines are still written to the old one.
public final class LogFile extends OutputStream {
    private final Path path;
    private OutputStream output;
    private @Nullable Object currentFileKey;

    /// @throws IOException if the file can neither be opened nor created
    public LogFile(Path path) throws IOException {
        this.path = path;
        this.output = open(path);
        this.currentFileKey = fileKeyOf(path);
    }

    private static OutputStream open(Path path) throws IOException {
        return Files.newOutputStream(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    /// Device and inode if the system has them; null if there is no file.
    private static @Nullable Object fileKeyOf(Path path) {
        try {
            return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        } catch (IOException missing) {
            return null;
        }
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int length) throws IOException {
        if (!Objects.equals(currentFileKey, fileKeyOf(path))) {
            reopen();
        }
        output.write(bytes, offset, length);
    }

    private void reopen() throws IOException {
        OutputStream newOutput;
        try {
            newOutput = open(path);
        } catch (IOException notNow) {
            return;
        }
        output.close();
        output = newOutput;
        currentFileKey = fileKeyOf(path);
    }

    @Override
    public synchronized void close() throws IOException {
        output.close();
    }
}
