package io.redpoll.node.memory;

import io.redpoll.platform.bytes.ResidentPages;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/// Zeroed memory of a fixed size for temporary use, which goes to [Swap] if the process has no room for it. Safe for
/// any thread.
public final class SwappablePages {
    private SwappablePages() {}

    /// Returns the address of memory that is aligned to 8 bytes, and is freed when the arena is closed.
    public static long allocate(long bytes, Arena arena) {
        if (!ResidentPages.needsLimitCheck(bytes)) {
            return arena.allocate(bytes, Long.BYTES).address();
        }
        long address = reserveAddresses(bytes);
        prefaultOrBackWithFile(address, bytes);
        return MemorySegment.ofAddress(address)
                .reinterpret(bytes, arena, _ -> unmap(address, bytes))
                .address();
    }

    /// Returns addresses that take no memory yet. Call [#prefaultOrBackWithFile(long, long)] before the first
    /// write.
    public static long reserveAddresses(long bytes) {
        return AddressSpace.mapPagesOutsideSlab(bytes);
    }

    /// Takes about as long as filling the memory. Other threads may read it meanwhile.
    public static void prefaultOrBackWithFile(long address, long bytes) {
        if (!ResidentPages.tryPopulate(address, bytes)) {
            Swap.PROCESS.mapTemporaryFile(address, bytes);
        }
    }

    public static void unmap(long address, long bytes) {
        SwapFile.unmap(address, bytes);
    }
}
