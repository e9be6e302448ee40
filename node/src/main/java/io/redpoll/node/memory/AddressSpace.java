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
/// contiguous, [#isSafeToRead(long)] needs only two comparisons. A reservation uses no memory.
///
/// Safe for use by any thread; [#isSafeToRead(long)] takes no lock.
final class AddressSpace {
    static final long REGION_BYTES = 2 << 20;

    private static final long ACCESSIBLE_GROWTH_BYTES = 64 << 20;
    private static final long OVERREAD_MARGIN_BYTES = 64;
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
    private static final MethodHandle MPROTECT = bindLibcFunction("mprotect", rangeSyscallSignature());
    private static final MethodHandle MADVISE = bindLibcFunction("madvise", rangeSyscallSignature());

    /// 4 KiB on most systems. Some kernels for AArch64 have 16 or 64 KiB.
    static final long PAGE_BYTES = pageBytes();

    private final long startAddress;
    private final long endAddress;
    private long nextRegionAddress;
    private long accessibleRegionsEnd;
    private long lowestLargeBlockAddress;

    /// @param bytes how much to reserve; less is taken if the system grants less
    AddressSpace(long bytes) {
        long reservedBytes = bytes;
        long address = reserveAddresses(reservedBytes);
        while (address < 0 && reservedBytes > RESERVED_BYTES_MIN) {
            reservedBytes >>>= 1;
            address = reserveAddresses(reservedBytes);
        }
        if (address < 0) {
            throw new OutOfMemoryError("the system does not let this process reserve " + reservedBytes + " bytes of "
                    + "addresses: see ulimit -v");
        }
        startAddress = (address + REGION_BYTES - 1) & -REGION_BYTES;
        endAddress = (address + reservedBytes) & -REGION_BYTES;
        nextRegionAddress = startAddress;
        accessibleRegionsEnd = startAddress;
        lowestLargeBlockAddress = endAddress;
    }

    /// Whether the 64 bytes at the address can be read without a fault. May be false for memory that another thread has
    /// just allocated.
    boolean isSafeToRead(long address) {
        return address >= startAddress
                && (address <= accessibleRegionsEnd - OVERREAD_MARGIN_BYTES || address >= lowestLargeBlockAddress)
                && address <= endAddress - OVERREAD_MARGIN_BYTES;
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
            long growthBytes =
                    Math.min(ACCESSIBLE_GROWTH_BYTES, lowestLargeBlockAddress - accessibleRegionsEnd) & -REGION_BYTES;
            if (growthBytes <= 0) {
                OutOfMemoryExit.endProcess(REGION_BYTES);
            }
            makeAccessible(accessibleRegionsEnd, growthBytes);
            // The result does not matter: without huge pages everything works, but slower.
            madvise(accessibleRegionsEnd, growthBytes, MADV_HUGEPAGE);
            accessibleRegionsEnd += growthBytes;
        }
        long regionAddress = nextRegionAddress;
        nextRegionAddress += REGION_BYTES;
        return regionAddress;
    }

    /// Sets whether the first access to a region may make all of it resident.
    void setHugePageAllowed(long regionAddress, boolean isAllowed) {
        madvise(
                regionAddress,
                REGION_BYTES,
                isAllowed && !Swap.PROCESS.isBackedBySwapFile(regionAddress) ? MADV_HUGEPAGE : MADV_NOHUGEPAGE);
    }

    /// Allocates a zeroed piece of whole pages.
    synchronized long allocateLargeBlock(long bytes) {
        long address = (lowestLargeBlockAddress - bytes) & -PAGE_BYTES;
        if (address < accessibleRegionsEnd) {
            OutOfMemoryExit.endProcess(bytes);
        }
        makeAccessible(address, lowestLargeBlockAddress - address);
        lowestLargeBlockAddress = address;
        return address;
    }

    /// Makes the addresses of a large piece available for regions again. This works only for the lowest large piece.
    /// Its pages must have been [discarded][#returnPagesToOs(long, long)].
    ///
    /// @return whether the addresses were taken back
    synchronized boolean tryReclaimLowestLargeBlock(long address, long bytes) {
        if (address != lowestLargeBlockAddress) {
            return false;
        }
        lowestLargeBlockAddress += bytes;
        return true;
    }

    /// Returns the pages of a region or a piece to the system; later reads find zeros.
    void returnPagesToOs(long address, long bytes) {
        discardOrUnmapSwapPages(address, bytes);
    }

    /// Like [#returnPagesToOs(long, long)], for the whole pages between two addresses of a region that is not
    /// swapped.
    static void discardPagesBetween(long startAddress, long endAddress) {
        long start = roundUpToPages(startAddress);
        long bytes = (endAddress & -PAGE_BYTES) - start;
        if (bytes > 0) {
            madvise(start, bytes, MADV_DONTNEED);
        }
    }

    static long roundUpToPages(long bytes) {
        return (bytes + PAGE_BYTES - 1) & -PAGE_BYTES;
    }

    private static void discardOrUnmapSwapPages(long address, long bytes) {
        if (!Swap.PROCESS.unregisterSwapFile(address, bytes)) {
            madvise(address, bytes, MADV_DONTNEED);
        } else if (mmap(address, bytes, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS_NORESERVE | MAP_FIXED, -1) < 0) {
            OutOfMemoryExit.endProcess(bytes);
        }
    }

    /// Maps zeroed small pages outside any address space.
    static long mapPagesOutsideSlab(long bytes) {
        long address = reserveAddresses(bytes);
        if (address < 0) {
            OutOfMemoryExit.endProcess(bytes);
        }
        makeAccessible(address, bytes);
        madvise(address, bytes, MADV_NOHUGEPAGE);
        return address;
    }

    /// Like [#returnPagesToOs(long, long)], for the result of [#mapPagesOutsideSlab(long)].
    static void discardPagesOutsideSlab(long address, long bytes) {
        discardOrUnmapSwapPages(address, bytes);
        madvise(address, bytes, MADV_NOHUGEPAGE); // pages that replace a file have the default again
    }

    /// See [SwapFile#createAndMapFile]. The pages are small, because the kernel reads and writes each one as a
    /// whole.
    static long mapFile(int descriptor, long address, long bytes) {
        long mappedAddress =
                mmap(address, bytes, PROT_READ_WRITE, address == 0 ? MAP_SHARED : MAP_SHARED | MAP_FIXED, descriptor);
        if (mappedAddress >= 0) {
            madvise(mappedAddress, bytes, MADV_RANDOM);
        }
        return mappedAddress;
    }

    private static long reserveAddresses(long bytes) {
        return mmap(0, bytes, PROT_NONE, MAP_PRIVATE_ANONYMOUS_NORESERVE, -1);
    }

    private static long mmap(long address, long bytes, int protection, int flags, int descriptor) {
        try {
            return (long) MMAP.invokeExact(address, bytes, protection, flags, descriptor, 0L);
        } catch (Throwable e) {
            throw new AssertionError("mmap", e);
        }
    }

    private static void makeAccessible(long address, long bytes) {
        try {
            int resultCode = (int) MPROTECT.invokeExact(address, bytes, PROT_READ_WRITE);
            if (resultCode != 0) {
                OutOfMemoryExit.endProcess(bytes);
            }
        } catch (Throwable e) {
            throw new AssertionError("mprotect", e);
        }
    }

    private static void madvise(long address, long bytes, int advice) {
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

    private static FunctionDescriptor rangeSyscallSignature() {
        return FunctionDescriptor.of(
                ValueLayout.JAVA_INT, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_INT);
    }
}
