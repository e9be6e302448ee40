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
    private final Object dataAvailableMonitor = new Object();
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
        for (int sourceOffset = 0; sourceOffset < length; ) {
            int offsetInFile = (int) (writtenBytes % bytesPerFile);
            var file = writeChannel;
            if (offsetInFile == 0 || file == null) {
                close(file);
                file = FileChannel.open(
                        fileContaining(writtenBytes), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
                writeChannel = file;
            }
            int chunkBytes = Math.min(length - sourceOffset, bytesPerFile - offsetInFile);
            for (var unwrittenBytes = ByteBuffer.wrap(bytes, sourceOffset, chunkBytes);
                    unwrittenBytes.hasRemaining(); ) {
                file.write(unwrittenBytes);
            }
            sourceOffset += chunkBytes;
            long newWrittenBytes = writtenBytes + chunkBytes;
            writtenBytes = newWrittenBytes;
            synchronized (dataAvailableMonitor) {
                dataAvailableMonitor.notifyAll();
            }
        }
    }

    /// Reads the available bytes. If there are none, waits for at most `timeoutMs`; 0 means no waiting.
    ///
    /// @return number of bytes; 0 if there are none yet
    int read(ByteBuffer destination, long timeoutMs) throws IOException {
        awaitBytes(timeoutMs);
        int offsetInFile = (int) (consumedBytes % bytesPerFile);
        long readableBytes =
                Math.min(Math.min(writtenBytes - consumedBytes, destination.remaining()), bytesPerFile - offsetInFile);
        if (readableBytes == 0) {
            return 0;
        }
        var file = readChannel;
        if (offsetInFile == 0 || file == null) {
            file = FileChannel.open(fileContaining(consumedBytes), StandardOpenOption.READ);
            readChannel = file;
        }
        int bytesRead = file.read(destination.slice(destination.position(), (int) readableBytes), offsetInFile);
        destination.position(destination.position() + bytesRead);
        if (offsetInFile + bytesRead == bytesPerFile) {
            close(file);
            readChannel = null;
            Files.delete(fileContaining(consumedBytes));
        }
        long newConsumedBytes = consumedBytes + bytesRead;
        consumedBytes = newConsumedBytes;
        return bytesRead;
    }

    /// Returns when there are bytes to read, or after the timeout.
    private void awaitBytes(long timeoutMs) throws IOException {
        long startNs = System.nanoTime();
        synchronized (dataAvailableMonitor) {
            try {
                long remainingMs = timeoutMs;
                while (writtenBytes == consumedBytes && !isClosed && remainingMs > 0) {
                    dataAvailableMonitor.wait(remainingMs);
                    remainingMs = timeoutMs - (System.nanoTime() - startNs) / 1_000_000;
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted", e);
            }
        }
    }

    private Path fileContaining(long streamOffset) {
        return directory.resolve("commands-" + streamOffset / bytesPerFile);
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
        synchronized (dataAvailableMonitor) {
            dataAvailableMonitor.notifyAll();
        }
        close(writeChannel);
        close(readChannel);
    }
}
