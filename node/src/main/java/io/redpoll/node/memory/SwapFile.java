package io.redpoll.node.memory;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;

/// Maps temporary files for [Swap]. A file has no name, so the kernel deletes it when its mapping or the process ends.
final class SwapFile {
    static final long MAP_FAILED = -1;

    private static final MethodHandle MKSTEMP =
            AddressSpace.bindLibcFunction("mkstemp", FunctionDescriptor.of(JAVA_INT, ADDRESS));
    private static final MethodHandle UNLINK =
            AddressSpace.bindLibcFunction("unlink", FunctionDescriptor.ofVoid(ADDRESS));
    private static final MethodHandle FALLOCATE = AddressSpace.bindLibcFunction(
            "posix_fallocate", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG));
    private static final MethodHandle CLOSE =
            AddressSpace.bindLibcFunction("close", FunctionDescriptor.ofVoid(JAVA_INT));
    private static final MethodHandle MUNMAP =
            AddressSpace.bindLibcFunction("munmap", FunctionDescriptor.ofVoid(JAVA_LONG, JAVA_LONG));

    private static final MethodHandle MREMAP = AddressSpace.bindLibcFunction(
            "mremap", FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_LONG));

    private static final int MREMAP_MAYMOVE_FIXED = 3;

    private SwapFile() {}

    /// Maps a new file of zeros. Its blocks are allocated first, because a write to the mapping cannot report a full
    /// disk.
    ///
    /// @param address the pages to replace; 0 for new addresses
    /// @return the address, or [#MAP_FAILED]
    static long map(Path directory, long address, long bytes) {
        try (var arena = Arena.ofConfined()) {
            var name = arena.allocateFrom(directory.resolve("temp-swap-XXXXXX").toString());
            int descriptor = (int) MKSTEMP.invokeExact(name);
            if (descriptor < 0) {
                return MAP_FAILED;
            }
            UNLINK.invokeExact(name);
            int error = (int) FALLOCATE.invokeExact(descriptor, 0L, bytes);
            long mapped = error == 0 ? AddressSpace.mapFile(descriptor, address, bytes) : MAP_FAILED;
            CLOSE.invokeExact(descriptor);
            return mapped;
        } catch (Throwable e) {
            throw new AssertionError("swap file", e);
        }
    }

    /// Copies pages into a mapped file, and moves that mapping to their address. It takes one region at a time, so
    /// that the copy needs little memory.
    static void movePagesToFile(long address, long fileAddress, long bytes) {
        for (long at = 0; at < bytes; at += AddressSpace.REGION_BYTES) {
            long stepBytes = Math.min(AddressSpace.REGION_BYTES, bytes - at);
            MemorySegment.ofAddress(fileAddress + at)
                    .reinterpret(stepBytes)
                    .copyFrom(MemorySegment.ofAddress(address + at).reinterpret(stepBytes));
            if (remap(fileAddress + at, address + at, stepBytes) == MAP_FAILED) {
                OutOfMemoryExit.endProcess(stepBytes);
            }
        }
    }

    private static long remap(long from, long to, long bytes) {
        try {
            return (long) MREMAP.invokeExact(from, bytes, bytes, MREMAP_MAYMOVE_FIXED, to);
        } catch (Throwable e) {
            throw new AssertionError("mremap", e);
        }
    }

    static void unmap(long address, long bytes) {
        try {
            MUNMAP.invokeExact(address, bytes);
        } catch (Throwable e) {
            throw new AssertionError("munmap", e);
        }
    }
}
