package io.redpoll.node.persistence;

import io.redpoll.node.journal.Disk;
import io.redpoll.node.replay.Applier;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The commands of a snapshot in a temporary file, until all of them have arrived. Used by one thread.
public final class ReceivedCommands implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(ReceivedCommands.class.getName());
    private static final int APPLY_CHUNK_BYTES = 4 << 20;

    private final Disk disk;
    private final Path path;
    private final Disk.DiskFile file;

    ReceivedCommands(Disk disk, Path path) throws IOException {
        this.disk = disk;
        this.path = path;
        disk.delete(path);
        this.file = disk.openForAppend(path);
    }

    /// Selects database 0 for the commands that follow.
    public void appendSelectOfDatabaseZero() throws IOException {
        file.writeAll("*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n");
    }

    public void append(ByteBuffer bytes) throws IOException {
        file.writeAll(bytes);
    }

    /// Applies all commands.
    public void applyTo(Applier applier) throws IOException {
        try (var arena = Arena.ofConfined()) {
            var mappedFile = disk.map(path, arena);
            long endAddress = mappedFile.address() + mappedFile.byteSize();
            applier.begin();
            long windowBytes = APPLY_CHUNK_BYTES;
            for (long address = mappedFile.address(); address < endAddress; ) {
                int offeredBytes = (int) Math.min(windowBytes, endAddress - address);
                int appliedBytes = applier.applyCompleteCommands(address, offeredBytes);
                if (appliedBytes == 0 && (offeredBytes == endAddress - address || offeredBytes == Integer.MAX_VALUE)) {
                    throw new IOException("the snapshot ends in the middle of a command");
                }
                windowBytes = appliedBytes == 0 ? Math.min(2 * windowBytes, Integer.MAX_VALUE) : APPLY_CHUNK_BYTES;
                address += appliedBytes;
            }
        }
    }

    /// Deletes the file.
    @Override
    public void close() {
        try (file) {
            disk.delete(path);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "Cannot delete temporary file " + path, e);
        }
    }
}
