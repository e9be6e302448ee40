package io.redpoll.node.journal;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/// The file operations that the journal needs, as an interface, so that tests can simulate faults. Thread-safe.
public interface Disk {
    /// How many bytes [#copy] writes at a time.
    int COPY_CHUNK_BYTES = 1 << 20;

    /// The real file system.
    static Disk system() {
        return new SystemDisk();
    }

    boolean exists(Path path);

    long size(Path path) throws IOException;

    /// Names in a directory, sorted.
    List<String> list(Path directory) throws IOException;

    /// Creates the directory and its missing parents, durably.
    void createDirectories(Path directory) throws IOException;

    /// Opens for writing at the end; creates an empty file if there is none.
    DiskFile openForAppend(Path path) throws IOException;

    /// Creates an empty file that will be renamed to `fileToReplace`, and that backup programs may read: it has
    /// the mode of that file, or else 640. All other files are for their owner alone.
    default DiskFile createForBackup(Path path, Path fileToReplace) throws IOException {
        delete(path);
        return openForAppend(path);
    }

    /// Maps the whole file for reading, until the arena is closed.
    MemorySegment map(Path path, Arena arena) throws IOException;

    /// Reads a small file of UTF-8 text.
    default String readText(Path path) throws IOException {
        try (var arena = Arena.ofConfined()) {
            return new String(map(path, arena).toArray(ValueLayout.JAVA_BYTE), StandardCharsets.UTF_8);
        }
    }

    /// Replaces `to` atomically. Durable after [#syncDirectory(Path)].
    void rename(Path from, Path to) throws IOException;

    /// Creates a hard link. Durable after [#syncDirectory(Path)]. By default, the file system has none.
    default void link(Path existing, Path link) throws IOException {
        throw new IOException("hard links are not supported");
    }

    void delete(Path path) throws IOException;

    /// Replaces the content of a small file, or creates it: atomic, and durable when this returns.
    default void replaceAtomically(Path path, String text) throws IOException {
        var directory = path.resolveSibling("");
        var temporaryPath = path.resolveSibling("temp-" + path.getFileName());
        delete(temporaryPath);
        try (var file = openForAppend(temporaryPath)) {
            file.writeAll(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
            file.sync();
        }
        rename(temporaryPath, path);
        syncDirectory(directory);
    }

    /// Cuts the file to `keptBytes`, durably.
    void truncate(Path path, long keptBytes) throws IOException;

    /// Cuts the file to `keptBytes` and appends a line, durably.
    ///
    /// @param line empty for none
    default void truncateAndAppend(Path path, long keptBytes, String line) throws IOException {
        truncate(path, keptBytes);
        if (!line.isEmpty()) {
            try (var file = openForAppend(path)) {
                file.writeAll(line);
                syncOrTruncate(file, path, keptBytes);
            }
        }
    }

    /// Flushes a file. If that fails, tries to remove the bytes that were not flushed before.
    ///
    /// After a failed fsync, Linux keeps these bytes in the page cache, but never writes them, and the next fsync
    /// succeeds. A restarted process would read them and report them as durable.
    ///
    /// @param syncedBytes the length of the file at its last successful fsync
    default void syncOrTruncate(DiskFile file, Path path, long syncedBytes) throws IOException {
        try {
            file.sync();
        } catch (IOException e) {
            try {
                truncate(path, syncedBytes);
            } catch (IOException truncateFailure) {
                e.addSuppressed(truncateFailure);
            }
            throw e;
        }
    }

    /// Appends a part of a file to another file.
    ///
    /// @param bytes the maximum number of bytes to copy
    default void copy(Path from, long fromOffset, long bytes, DiskFile to) throws IOException {
        try (var arena = Arena.ofConfined()) {
            var source = map(from, arena);
            long endOffset = bytes < source.byteSize() - fromOffset ? fromOffset + bytes : source.byteSize();
            for (long offset = fromOffset; offset < endOffset; offset += COPY_CHUNK_BYTES) {
                to.writeAll(source.asSlice(offset, Math.min(endOffset - offset, COPY_CHUNK_BYTES))
                        .asByteBuffer());
            }
        }
    }

    /// Makes all created, renamed and removed files of a directory durable.
    void syncDirectory(Path directory) throws IOException;

    /// Opens an empty claim on space of the file system that has this directory. By default, the disk is endless.
    default Space openReservedSpace(Path directory) {
        return Space.UNLIMITED;
    }

    /// Space that no other file or program can take. It is freed when the process ends. Not thread-safe.
    interface Space extends AutoCloseable {
        Space UNLIMITED = new Space() {};

        /// The size of the file system.
        default long fileSystemTotalBytes() {
            return Long.MAX_VALUE;
        }

        /// How much this process may still write to the file system.
        default long freeBytes() {
            return Long.MAX_VALUE;
        }

        /// Takes more space, or frees some.
        ///
        /// @return false if there is no room: the size has not changed
        default boolean tryResizeReservation(long bytes) {
            return true;
        }

        @Override
        default void close() {}
    }

    /// A file that grows at its end. One thread writes; another may call [#sync()] meanwhile.
    interface DiskFile extends WritableByteChannel, Closeable {
        /// May write only some of the bytes, like any channel.
        @Override
        int write(ByteBuffer bytes) throws IOException;

        default void writeAll(ByteBuffer bytes) throws IOException {
            while (bytes.hasRemaining()) {
                write(bytes);
            }
        }

        /// Writes text of ISO 8859-1.
        default void writeAll(String text) throws IOException {
            writeAll(ByteBuffer.wrap(text.getBytes(StandardCharsets.ISO_8859_1)));
        }

        /// Returns when everything that was written is on disk.
        void sync() throws IOException;
    }
}
