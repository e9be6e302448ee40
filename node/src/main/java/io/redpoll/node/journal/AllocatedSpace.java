package io.redpoll.node.journal;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The blocks of an open file that has no name. Nothing is written to them, and a crash leaves nothing behind.
///
/// Java cannot allocate blocks without writing them, so this class calls the C library. If the system or the file
/// system cannot allocate blocks, that is logged once, and every size is accepted.
final class AllocatedSpace implements Disk.Space {
    private static final Logger LOG = Logger.getLogger(AllocatedSpace.class.getName());
    private static final int NO_DESCRIPTOR = -1;
    private static final int OWNER_ONLY_MODE = 0600;

    // The error numbers of Linux.
    private static final int EINTR = 4;
    private static final int ENOSPC = 28;
    private static final int EDQUOT = 122;

    private final Path directory;
    private int fileDescriptor = NO_DESCRIPTOR;
    private long allocatedBytes;
    private boolean isAllocationUnsupported;

    AllocatedSpace(Path directory) {
        this.directory = directory;
    }

    @Override
    public long fileSystemTotalBytes() {
        long bytes = directory.toFile().getTotalSpace();
        return bytes > 0 ? bytes : Long.MAX_VALUE; // some file systems do not know their size
    }

    @Override
    public long freeBytes() {
        return fileSystemTotalBytes() == Long.MAX_VALUE
                ? Long.MAX_VALUE
                : directory.toFile().getUsableSpace();
    }

    @Override
    public boolean tryResizeReservation(long targetBytes) {
        if (isAllocationUnsupported || targetBytes == allocatedBytes) {
            return true;
        }
        try {
            if (targetBytes < allocatedBytes) {
                callLibc("ftruncate", fileDescriptor, targetBytes);
            } else if (!tryGrowTo(targetBytes)) {
                return false;
            }
            allocatedBytes = targetBytes;
        } catch (IOException e) {
            if (DiskFullException.indicatesFullDisk(e)) {
                return false;
            }
            isAllocationUnsupported = true;
            close();
            LOG.log(
                    Level.WARNING,
                    "Cannot reserve disk space in {0}: {1}. If the disk fills up, the last writes wait in memory",
                    new Object[] {directory, e.getMessage()});
        }
        return true;
    }

    private boolean tryGrowTo(long targetBytes) throws IOException {
        if (fileDescriptor == NO_DESCRIPTOR) {
            fileDescriptor = createUnlinkedFile();
        }
        int errno;
        do {
            errno = callLibc("posix_fallocate", fileDescriptor, allocatedBytes, targetBytes - allocatedBytes);
        } while (errno == EINTR);
        if (errno == ENOSPC || errno == EDQUOT) {
            callLibc("ftruncate", fileDescriptor, allocatedBytes); // a part may have been allocated
            return false;
        }
        if (errno != 0) {
            throw new IOException("posix_fallocate fails with error " + errno);
        }
        return true;
    }

    private int createUnlinkedFile() throws IOException {
        var path = Files.createTempFile(directory, Manifest.TEMPORARY_PREFIX, ".reserve");
        try (var arena = Arena.ofConfined()) {
            int descriptor =
                    callLibc("creat", arena.allocateFrom(path.toString()).address(), OWNER_ONLY_MODE);
            if (descriptor < 0) {
                throw new IOException("cannot open " + path);
            }
            return descriptor;
        } finally {
            Files.deleteIfExists(path);
        }
    }

    /// Calls a function that returns an `int`. Calls are rare, and the linker caches what is expensive.
    ///
    /// @param arguments each an [Integer] or a [Long]
    private static int callLibc(String functionName, Object... arguments) throws IOException {
        var layouts = new MemoryLayout[arguments.length];
        for (int i = 0; i < layouts.length; i++) {
            layouts[i] = arguments[i] instanceof Long ? JAVA_LONG : JAVA_INT;
        }
        var linker = Linker.nativeLinker();
        var function = linker.defaultLookup()
                .find(functionName)
                .orElseThrow(() -> new IOException("there is no " + functionName));
        try {
            return (int) linker.downcallHandle(function, FunctionDescriptor.of(JAVA_INT, layouts))
                    .invokeWithArguments(arguments);
        } catch (Throwable failed) {
            throw new IOException(functionName + " cannot be called", failed);
        }
    }

    @Override
    public void close() {
        try {
            if (fileDescriptor != NO_DESCRIPTOR) {
                callLibc("close", fileDescriptor);
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "Cannot free reserved disk space: {0}", e.getMessage());
        }
        fileDescriptor = NO_DESCRIPTOR;
        allocatedBytes = 0;
    }
}
