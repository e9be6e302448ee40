package io.redpoll.node.memory;

import io.redpoll.platform.bytes.ResidentPages;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;

/// Pieces too large to share a span. The pages of a freed piece are returned to the system at once. Its addresses are
/// merged with adjacent free ones and can be used for pieces of any size.
///
/// Pieces grow down from the top of the address space, and each takes the highest free range that is long enough
/// (*first fit*). No order of requests then needs more than about log2(largest piece in pages) times the most bytes
/// that were ever in use. With best fit, the factor would be linear in the size of the largest piece (Robson,
/// *Worst case fragmentation of first fit and best fit storage allocation strategies*, 1977).
///
/// Guarded by its own monitor.
final class LargePieces {
    private final AddressSpace addressSpace;

    /// The lengths of the free ranges, by their first address. Adjacent ranges are always merged.
    private final TreeMap<Long, Long> freeLengthByAddress = new TreeMap<>();

    /// The first addresses of the same ranges, by the largest size class that they can hold.
    private final TreeMap<Integer, TreeSet<Long>> freeAddressesBySizeClass = new TreeMap<>();

    private final AtomicLong reservedBytes = new AtomicLong();

    LargePieces(AddressSpace addressSpace) {
        this.addressSpace = addressSpace;
    }

    /// Takes no lock.
    long reservedBytes() {
        return reservedBytes.get();
    }

    /// Allocates a zeroed piece of this size class.
    long allocate(int sizeClass) {
        long bytes = pageAlignedBlockBytes(sizeClass);
        boolean needsSwap = Swap.PROCESS.isSwapNeededFor(bytes);
        long address = allocateRange(sizeClass);
        if (needsSwap || (ResidentPages.needsLimitCheck(bytes) && !ResidentPages.tryPopulate(address, bytes))) {
            Swap.PROCESS.tryBackWithFile(address, bytes);
        }
        return address;
    }

    private synchronized long allocateRange(int sizeClass) {
        long bytes = pageAlignedBlockBytes(sizeClass);
        reservedBytes.addAndGet(bytes);
        long highestFreeAddress = 0;
        for (var addresses : freeAddressesBySizeClass.tailMap(sizeClass).values()) {
            highestFreeAddress = Math.max(highestFreeAddress, addresses.last());
        }
        if (highestFreeAddress == 0) {
            return addressSpace.allocateLargeBlock(bytes);
        }
        long restBytes = removeFreeRange(highestFreeAddress) - bytes;
        if (restBytes > 0) {
            addFreeRange(highestFreeAddress, restBytes);
        }
        return highestFreeAddress + restBytes;
    }

    synchronized void free(long address, int sizeClass) {
        long bytes = pageAlignedBlockBytes(sizeClass);
        addressSpace.returnPagesToOs(address, bytes);
        reservedBytes.addAndGet(-bytes);
        long mergedStartAddress = address;
        long mergedEndAddress = address + bytes;
        var precedingFreeRange = freeLengthByAddress.lowerEntry(address);
        if (precedingFreeRange != null && precedingFreeRange.getKey() + precedingFreeRange.getValue() == address) {
            mergedStartAddress -= removeFreeRange(precedingFreeRange.getKey());
        }
        if (freeLengthByAddress.containsKey(mergedEndAddress)) {
            mergedEndAddress += removeFreeRange(mergedEndAddress);
        }
        if (!addressSpace.tryReclaimLowestLargeBlock(mergedStartAddress, mergedEndAddress - mergedStartAddress)) {
            addFreeRange(mergedStartAddress, mergedEndAddress - mergedStartAddress);
        }
    }

    private void addFreeRange(long address, long bytes) {
        freeLengthByAddress.put(address, bytes);
        freeAddressesBySizeClass
                .computeIfAbsent(largestSizeClassFitting(bytes), _ -> new TreeSet<>())
                .add(address);
    }

    /// Returns the length of the range.
    private long removeFreeRange(long address) {
        long bytes = Objects.requireNonNull(freeLengthByAddress.remove(address));
        freeAddressesBySizeClass.computeIfPresent(largestSizeClassFitting(bytes), (_, addresses) -> {
            addresses.remove(address);
            return addresses.isEmpty() ? null : addresses;
        });
        return bytes;
    }

    static long pageAlignedBlockBytes(int sizeClass) {
        return AddressSpace.roundUpToPages(SizeClass.blockBytes(sizeClass));
    }

    private static int largestSizeClassFitting(long bytes) {
        return SizeClass.forBytes(bytes + 1) - 1;
    }
}
