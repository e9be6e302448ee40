package io.redpoll.node.memory;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/// One contiguous range of addresses, reserved from the system at once and made usable from both ends as it is
/// needed: regions of huge pages from the bottom, large pieces from the top.
///
/// Nothing is ever unmapped, so that reading from an address after it was freed is harmless. Memory that is not needed
/// is discarded instead, which returns the pages to the system but keeps the addresses. Because the range is
/// contiguous, [#contains(long)] needs only two comparisons. A reservation uses no memory.
///
/// Safe for use by any thread; [#contains(long)] takes no lock.
final class AddressSpace {
    static final long REGION_BYTES = 2 << 20;

    private static final long ACCESSIBLE_GROWTH_BYTES = 64 << 20;
    private static final long SAFE_READ_BYTES = 64;
    private static final long RESERVED_BYTES_MIN = 1L << 30;

    // Linux's values (asm-generic/mman-common.h), the same on x86-64 and AArch64.
    private static final int PROT_NONE = 0;
    private static final int PROT_READ_WRITE = 3;
    private static final int MAP_PRIVATE_ANONYMOUS_NORESERVE = 0x4022;
    private static final int MAP_SHARED = 1;
    private static final int MAP_FIXED = 0x10;
    private static final int MADV_RANDOM = 1;
    private static final int MADV_DONTNEED = 4;
    private static final int MADV_HUGEPAGE = 14;
    private static final int MADV_NOHUGEPAGE = 15;

    private static final Linker LINKER = Linker.nativeLinker();
    private static final MethodHandle MMAP = bindLibcFunction(
            "mmap",
            FunctionDescriptor.of(
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_LONG));
    private static final MethodHandle MPROTECT = bindLibcFunction("mprotect", addressRangeDescriptor());
    private static final MethodHandle MADVISE = bindLibcFunction("madvise", addressRangeDescriptor());

    /// 4 KiB on most systems. Some kernels for AArch64 have 16 or 64 KiB.
    static final long PAGE_BYTES = pageBytes();

    private final long startAddress;
    private final long endAddress;
    private long nextRegionAddress;
    private long accessibleRegionsEnd;
    private long lowestPieceAddress;

    /// @param bytes how much to reserve; less is taken if the system grants less
    AddressSpace(long bytes) {
        long reserved = bytes;
        long address = reserveAddresses(reserved);
        while (address < 0 && reserved > RESERVED_BYTES_MIN) {
            reserved >>>= 1;
            address = reserveAddresses(reserved);
        }
        if (address < 0) {
            throw new OutOfMemoryError("the system does not let this process reserve " + reserved + " bytes of "
                    + "addresses: see ulimit -v");
        }
        startAddress = (address + REGION_BYTES - 1) & -REGION_BYTES;
        endAddress = (address + reserved) & -REGION_BYTES;
        nextRegionAddress = startAddress;
        accessibleRegionsEnd = startAddress;
        lowestPieceAddress = endAddress;
    }

    /// Whether the 64 bytes at the address can be read without a fault. May be false for memory that another thread has
    /// just allocated.
    boolean contains(long address) {
        return address >= startAddress
                && (address <= accessibleRegionsEnd - SAFE_READ_BYTES || address >= lowestPieceAddress)
                && address <= endAddress - SAFE_READ_BYTES;
    }

    /// The number of the region that an address lies in, from 0.
    int regionIndexOf(long address) {
        return (int) ((address - startAddress) / REGION_BYTES);
    }

    long regionAddress(int index) {
        return startAddress + index * REGION_BYTES;
    }

    /// Allocates a zeroed region, aligned to its size.
    synchronized long allocateRegion() {
        if (nextRegionAddress == accessibleRegionsEnd) {
            long growth = Math.min(ACCESSIBLE_GROWTH_BYTES, lowestPieceAddress - accessibleRegionsEnd) & -REGION_BYTES;
            if (growth <= 0) {
                OutOfMemoryExit.endProcess(REGION_BYTES);
            }
            makeAccessible(accessibleRegionsEnd, growth);
            // The result does not matter: without huge pages everything works, but slower.
            advise(accessibleRegionsEnd, growth, MADV_HUGEPAGE);
            accessibleRegionsEnd += growth;
        }
        long region = nextRegionAddress;
        nextRegionAddress += REGION_BYTES;
        return region;
    }

    /// Sets whether the first access to a region may make all of it resident.
    void setHugePageAllowed(long region, boolean isAllowed) {
        advise(region, REGION_BYTES, isAllowed && !Swap.PROCESS.hasFileAt(region) ? MADV_HUGEPAGE : MADV_NOHUGEPAGE);
    }

    /// Allocates a zeroed piece of whole pages.
    synchronized long allocatePiece(long bytes) {
        long address = (lowestPieceAddress - bytes) & -PAGE_BYTES;
        if (address < accessibleRegionsEnd) {
            OutOfMemoryExit.endProcess(bytes);
        }
        makeAccessible(address, lowestPieceAddress - address);
        lowestPieceAddress = address;
        return address;
    }

    /// Makes the addresses of a large piece available for regions again. This works only for the lowest large piece.
    /// Its pages must have been [discarded][#discardPages(long, long)].
    ///
    /// @return whether the addresses were taken back
    synchronized boolean tryReclaimLowestPiece(long address, long bytes) {
        if (address != lowestPieceAddress) {
            return false;
        }
        lowestPieceAddress += bytes;
        return true;
    }

    /// Returns the pages of a region or a piece to the system; later reads find zeros.
    void discardPages(long address, long bytes) {
        discardOrUnmapSwapPages(address, bytes);
    }

    /// Like [#discardPages(long, long)], for the whole pages between two addresses of a region that is not
    /// swapped.
    static void discardPagesBetween(long from, long to) {
        long start = roundUpToPages(from);
        long bytes = (to & -PAGE_BYTES) - start;
        if (bytes > 0) {
            advise(start, bytes, MADV_DONTNEED);
        }
    }

    static long roundUpToPages(long bytes) {
        return (bytes + PAGE_BYTES - 1) & -PAGE_BYTES;
    }

    private static void discardOrUnmapSwapPages(long address, long bytes) {
        if (!Swap.PROCESS.unregisterSwapFile(address, bytes)) {
            advise(address, bytes, MADV_DONTNEED);
        } else if (map(address, bytes, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS_NORESERVE | MAP_FIXED, -1) < 0) {
            OutOfMemoryExit.endProcess(bytes);
        }
    }

    /// Maps zeroed small pages outside any address space.
    static long mapStandalonePages(long bytes) {
        long address = reserveAddresses(bytes);
        if (address < 0) {
            OutOfMemoryExit.endProcess(bytes);
        }
        makeAccessible(address, bytes);
        advise(address, bytes, MADV_NOHUGEPAGE);
        return address;
    }

    /// Like [#discardPages(long, long)], for the result of [#mapStandalonePages(long)].
    static void discardStandalonePages(long address, long bytes) {
        discardOrUnmapSwapPages(address, bytes);
        advise(address, bytes, MADV_NOHUGEPAGE); // pages that replace a file have the default again
    }

    /// See [SwapFile#map]. The pages are small, because the kernel reads and writes each one as a whole.
    static long mapFile(int descriptor, long address, long bytes) {
        long mapped =
                map(address, bytes, PROT_READ_WRITE, address == 0 ? MAP_SHARED : MAP_SHARED | MAP_FIXED, descriptor);
        if (mapped >= 0) {
            advise(mapped, bytes, MADV_RANDOM);
        }
        return mapped;
    }

    private static long reserveAddresses(long bytes) {
        return map(0, bytes, PROT_NONE, MAP_PRIVATE_ANONYMOUS_NORESERVE, -1);
    }

    private static long map(long address, long bytes, int protection, int flags, int descriptor) {
        try {
            return (long) MMAP.invokeExact(address, bytes, protection, flags, descriptor, 0L);
        } catch (Throwable e) {
            throw new AssertionError("mmap", e);
        }
    }

    private static void makeAccessible(long address, long bytes) {
        try {
            int failed = (int) MPROTECT.invokeExact(address, bytes, PROT_READ_WRITE);
            if (failed != 0) {
                OutOfMemoryExit.endProcess(bytes);
            }
        } catch (Throwable e) {
            throw new AssertionError("mprotect", e);
        }
    }

    private static void advise(long address, long bytes, int advice) {
        try {
            int ignored = (int) MADVISE.invokeExact(address, bytes, advice);
        } catch (Throwable e) {
            throw new AssertionError("madvise", e);
        }
    }

    private static long pageBytes() {
        try {
            return (int) bindLibcFunction("getpagesize", FunctionDescriptor.of(ValueLayout.JAVA_INT))
                    .invokeExact();
        } catch (Throwable e) {
            throw new AssertionError("getpagesize", e);
        }
    }

    static MethodHandle bindLibcFunction(String name, FunctionDescriptor descriptor) {
        MemorySegment function = LINKER.defaultLookup().findOrThrow(name);
        return LINKER.downcallHandle(function, descriptor);
    }

    private static FunctionDescriptor addressRangeDescriptor() {
        return FunctionDescriptor.of(
                ValueLayout.JAVA_INT, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_INT);
    }
}
