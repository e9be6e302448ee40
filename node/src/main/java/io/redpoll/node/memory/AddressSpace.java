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

    private static final long GROWTH_BYTES = 64 << 20;
    private static final long HARMLESS_BYTES = 64;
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
    private static final MethodHandle MMAP = bind(
            "mmap",
            FunctionDescriptor.of(
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_LONG));
    private static final MethodHandle MPROTECT = bind("mprotect", threeArguments());
    private static final MethodHandle MADVISE = bind("madvise", threeArguments());

    /// 4 KiB on most systems. Some kernels for AArch64 have 16 or 64 KiB.
    static final long PAGE_BYTES = pageBytes();

    private final long base;
    private final long end;
    private long bottom;
    private long usable;
    private long top;

    /// @param bytes how much to reserve; less is taken if the system grants less
    AddressSpace(long bytes) {
        long reserved = bytes;
        long address = reserve(reserved);
        while (address < 0 && reserved > RESERVED_BYTES_MIN) {
            reserved >>>= 1;
            address = reserve(reserved);
        }
        if (address < 0) {
            throw new OutOfMemoryError("the system does not let this process reserve " + reserved + " bytes of "
                    + "addresses: see ulimit -v");
        }
        base = (address + REGION_BYTES - 1) & -REGION_BYTES;
        end = (address + reserved) & -REGION_BYTES;
        bottom = base;
        usable = base;
        top = end;
    }

    /// Whether the 64 bytes at the address can be read without a fault. May be false for memory that another thread has
    /// just allocated.
    boolean contains(long address) {
        return address >= base
                && (address <= usable - HARMLESS_BYTES || address >= top)
                && address <= end - HARMLESS_BYTES;
    }

    /// The number of the region that an address lies in, from 0.
    int regionOf(long address) {
        return (int) ((address - base) / REGION_BYTES);
    }

    long regionAt(int index) {
        return base + index * REGION_BYTES;
    }

    /// Allocates a zeroed region, aligned to its size.
    synchronized long region() {
        if (bottom == usable) {
            long growth = Math.min(GROWTH_BYTES, top - usable) & -REGION_BYTES;
            if (growth <= 0) {
                OutOfMemoryExit.endProcess(REGION_BYTES);
            }
            open(usable, growth);
            // The result does not matter: without huge pages everything works, but slower.
            advise(usable, growth, MADV_HUGEPAGE);
            usable += growth;
        }
        long region = bottom;
        bottom += REGION_BYTES;
        return region;
    }

    /// Sets whether the first access to a region may make all of it resident.
    void allowHugePage(long region, boolean isAllowed) {
        advise(region, REGION_BYTES, isAllowed && !Swap.PROCESS.contains(region) ? MADV_HUGEPAGE : MADV_NOHUGEPAGE);
    }

    /// Allocates a zeroed piece of whole pages.
    synchronized long allocatePiece(long bytes) {
        long address = (top - bytes) & -PAGE_BYTES;
        if (address < usable) {
            OutOfMemoryExit.endProcess(bytes);
        }
        open(address, top - address);
        top = address;
        return address;
    }

    /// Makes the addresses of a large piece available for regions again. This works only for the lowest large piece.
    /// Its pages must have been [discarded][#discard(long, long)].
    ///
    /// @return whether the addresses were taken back
    synchronized boolean takeBack(long address, long bytes) {
        if (address != top) {
            return false;
        }
        top += bytes;
        return true;
    }

    /// Returns the pages of a region or a piece to the system; later reads find zeros.
    void discard(long address, long bytes) {
        release(address, bytes);
    }

    /// Like [#discard(long, long)], for the whole pages between two addresses of a region that is not swapped.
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

    private static void release(long address, long bytes) {
        if (!Swap.PROCESS.remove(address, bytes)) {
            advise(address, bytes, MADV_DONTNEED);
        } else if (map(address, bytes, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS_NORESERVE | MAP_FIXED, -1) < 0) {
            OutOfMemoryExit.endProcess(bytes);
        }
    }

    /// Maps zeroed small pages outside any address space.
    static long mapSeparately(long bytes) {
        long address = reserve(bytes);
        if (address < 0) {
            OutOfMemoryExit.endProcess(bytes);
        }
        open(address, bytes);
        advise(address, bytes, MADV_NOHUGEPAGE);
        return address;
    }

    /// Like [#discard(long, long)], for the result of [#mapSeparately(long)].
    static void discardSeparate(long address, long bytes) {
        release(address, bytes);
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

    private static long reserve(long bytes) {
        return map(0, bytes, PROT_NONE, MAP_PRIVATE_ANONYMOUS_NORESERVE, -1);
    }

    private static long map(long address, long bytes, int protection, int flags, int descriptor) {
        try {
            return (long) MMAP.invokeExact(address, bytes, protection, flags, descriptor, 0L);
        } catch (Throwable e) {
            throw new AssertionError("mmap", e);
        }
    }

    private static void open(long address, long bytes) {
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
            return (int) bind("getpagesize", FunctionDescriptor.of(ValueLayout.JAVA_INT))
                    .invokeExact();
        } catch (Throwable e) {
            throw new AssertionError("getpagesize", e);
        }
    }

    static MethodHandle bind(String name, FunctionDescriptor descriptor) {
        MemorySegment function = LINKER.defaultLookup().findOrThrow(name);
        return LINKER.downcallHandle(function, descriptor);
    }

    private static FunctionDescriptor threeArguments() {
        return FunctionDescriptor.of(
                ValueLayout.JAVA_INT, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_INT);
    }
}
