package io.redpoll.cli.importing;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/// A queue of bytes on disk, between one thread that writes and one that reads.
///
/// A master closes the connection of a replica that reads too slowly. So its commands are received at once and stored
/// here, in files of 64 MB that are removed after they were read.
final class StreamSpool implements AutoCloseable {
    static final int DEFAULT_BYTES_PER_FILE = 64 << 20;

    private final Path directory;
    private final int bytesPerFile;
    private final Object changeMonitor = new Object();
    private volatile long writtenBytes;
    private volatile long consumedBytes;
    private volatile boolean isClosed;
    private @Nullable FileChannel writeChannel;
    private @Nullable FileChannel readChannel;

    StreamSpool(Path directory) {
        this(directory, DEFAULT_BYTES_PER_FILE);
    }

    StreamSpool(Path directory, int bytesPerFile) {
        this.directory = directory;
        this.bytesPerFile = bytesPerFile;
    }

    /// Number of bytes that were written so far.
    long writtenBytes() {
        return writtenBytes;
    }

    void write(byte[] bytes, int length) throws IOException {
        for (int at = 0; at < length; ) {
            int place = (int) (writtenBytes % bytesPerFile);
            var file = writeChannel;
            if (place == 0 || file == null) {
                close(file);
                file = FileChannel.open(fileAt(writtenBytes), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
                writeChannel = file;
            }
            int part = Math.min(length - at, bytesPerFile - place);
            for (var rest = ByteBuffer.wrap(bytes, at, part); rest.hasRemaining(); ) {
                file.write(rest);
            }
            at += part;
            long end = writtenBytes + part;
            writtenBytes = end;
            synchronized (changeMonitor) {
                changeMonitor.notifyAll();
            }
        }
    }

    /// Reads the available bytes. If there are none, waits for at most `timeoutMs`; 0 means no waiting.
    ///
    /// @return number of bytes; 0 if there are none yet
    int read(ByteBuffer into, long timeoutMs) throws IOException {
        awaitBytes(timeoutMs);
        int place = (int) (consumedBytes % bytesPerFile);
        long length = Math.min(Math.min(writtenBytes - consumedBytes, into.remaining()), bytesPerFile - place);
        if (length == 0) {
            return 0;
        }
        var file = readChannel;
        if (place == 0 || file == null) {
            file = FileChannel.open(fileAt(consumedBytes), StandardOpenOption.READ);
            readChannel = file;
        }
        int count = file.read(into.slice(into.position(), (int) length), place);
        into.position(into.position() + count);
        if (place + count == bytesPerFile) {
            close(file);
            readChannel = null;
            Files.delete(fileAt(consumedBytes));
        }
        long end = consumedBytes + count;
        consumedBytes = end;
        return count;
    }

    /// Returns when there are bytes to read, or after the timeout.
    private void awaitBytes(long timeoutMs) throws IOException {
        long beganNs = System.nanoTime();
        synchronized (changeMonitor) {
            try {
                long leftMs = timeoutMs;
                while (writtenBytes == consumedBytes && !isClosed && leftMs > 0) {
                    changeMonitor.wait(leftMs);
                    leftMs = timeoutMs - (System.nanoTime() - beganNs) / 1_000_000;
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted", e);
            }
        }
    }

    private Path fileAt(long position) {
        return directory.resolve("commands-" + position / bytesPerFile);
    }

    private static void close(@Nullable FileChannel file) throws IOException {
        if (file != null) {
            file.close();
        }
    }

    /// Does not delete the files, because the caller deletes the directory.
    @Override
    public void close() throws IOException {
        isClosed = true;
        synchronized (changeMonitor) {
            changeMonitor.notifyAll();
        }
        close(writeChannel);
        close(readChannel);
    }
}
