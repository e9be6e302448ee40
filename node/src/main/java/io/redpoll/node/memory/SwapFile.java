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
    static long createAndMapFile(Path directory, long address, long bytes) {
        try (var arena = Arena.ofConfined()) {
            var pathTemplate =
                    arena.allocateFrom(directory.resolve("temp-swap-XXXXXX").toString());
            int descriptor = (int) MKSTEMP.invokeExact(pathTemplate);
            if (descriptor < 0) {
                return MAP_FAILED;
            }
            UNLINK.invokeExact(pathTemplate);
            int errno = (int) FALLOCATE.invokeExact(descriptor, 0L, bytes);
            long mappedAddress = errno == 0 ? AddressSpace.mapFile(descriptor, address, bytes) : MAP_FAILED;
            CLOSE.invokeExact(descriptor);
            return mappedAddress;
        } catch (Throwable e) {
            throw new AssertionError("swap file", e);
        }
    }

    /// Copies pages into a mapped file, and moves that mapping to their address. It takes one region at a time, so
    /// that the copy needs little memory.
    static void movePagesToFile(long address, long fileMappingAddress, long bytes) {
        for (long offset = 0; offset < bytes; offset += AddressSpace.REGION_BYTES) {
            long stepBytes = Math.min(AddressSpace.REGION_BYTES, bytes - offset);
            MemorySegment.ofAddress(fileMappingAddress + offset)
                    .reinterpret(stepBytes)
                    .copyFrom(MemorySegment.ofAddress(address + offset).reinterpret(stepBytes));
            if (remap(fileMappingAddress + offset, address + offset, stepBytes) == MAP_FAILED) {
                OutOfMemoryExit.endProcess(stepBytes);
            }
        }
    }

    private static long remap(long oldAddress, long newAddress, long bytes) {
        try {
            return (long) MREMAP.invokeExact(oldAddress, bytes, bytes, MREMAP_MAYMOVE_FIXED, newAddress);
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
