package io.redpoll.node.rdb;

import io.netty.buffer.ByteBuf;
import io.redpoll.node.journal.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;

/// Writes an RDB file under a temporary name, and renames it once all of it is on disk.
///
/// Used by one thread. If it is closed before [#syncAndRename()], the file is deleted.
public final class RdbFileWriter implements AutoCloseable {
    /// As in Redis: data is flushed in portions, so that the last sync is short (REDIS_AUTOSYNC_BYTES).
    private static final int FSYNC_INTERVAL_BYTES = 32 << 20;

    private final Disk disk;
    private final Path temporaryPath;
    private final Path finalPath;
    private final Disk.DiskFile temporaryFile;
    private final Checksum checksum;
    private long unsyncedBytes;
    private boolean isComplete;

    /// @param finalPath the name of the complete file
    public RdbFileWriter(Disk disk, Path temporaryPath, Path finalPath, boolean writesChecksum) throws IOException {
        this.disk = disk;
        this.temporaryPath = temporaryPath;
        this.finalPath = finalPath;
        this.checksum = new Checksum(writesChecksum);
        this.temporaryFile = disk.createForBackup(temporaryPath, finalPath);
    }

    /// The running checksum of the pieces that are written; stays 0 if checksums are disabled.
    public static final class Checksum {
        private final boolean isEnabled;
        private long crc;

        public Checksum(boolean isEnabled) {
            this.isEnabled = isEnabled;
        }

        /// Writes a piece to the file, and adds it to the checksum.
        public void updateAndWrite(ByteBuf rdbChunk, WritableByteChannel channel) throws IOException {
            if (isEnabled) {
                crc = Crc64.update(crc, rdbChunk.memoryAddress() + rdbChunk.readerIndex(), rdbChunk.readableBytes());
            }
            writeAll(rdbChunk.nioBuffer(), channel);
        }

        /// Writes the checksum itself.
        public void writeChecksum(WritableByteChannel channel) throws IOException {
            var bytes = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
            writeAll(bytes.putLong(crc).flip(), channel);
        }

        private static void writeAll(ByteBuffer bytes, WritableByteChannel channel) throws IOException {
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
        }
    }

    public void write(ByteBuf rdbChunk) throws IOException {
        checksum.updateAndWrite(rdbChunk, temporaryFile);
        unsyncedBytes += rdbChunk.readableBytes();
        if (unsyncedBytes >= FSYNC_INTERVAL_BYTES) {
            temporaryFile.sync();
            unsyncedBytes = 0;
        }
    }

    /// Completes the file and renames it, replacing any older file; durable when this returns.
    public void syncAndRename() throws IOException {
        checksum.writeChecksum(temporaryFile);
        temporaryFile.sync();
        temporaryFile.close();
        disk.rename(temporaryPath, finalPath);
        isComplete = true;
        var directory = finalPath.toAbsolutePath().getParent();
        if (directory != null) {
            disk.syncDirectory(directory);
        }
    }

    @Override
    public void close() throws IOException {
        if (!isComplete) {
            temporaryFile.close();
            disk.delete(temporaryPath);
        }
    }
}
