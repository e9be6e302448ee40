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
    private final AddressSpace space;

    /// The lengths of the free ranges, by their first address. Adjacent ranges are always merged.
    private final TreeMap<Long, Long> lengths = new TreeMap<>();

    /// The first addresses of the same ranges, by the largest size class that they can hold.
    private final TreeMap<Integer, TreeSet<Long>> addressesOfClass = new TreeMap<>();

    private final AtomicLong reservedBytes = new AtomicLong();

    LargePieces(AddressSpace space) {
        this.space = space;
    }

    /// Takes no lock.
    long reservedBytes() {
        return reservedBytes.get();
    }

    /// Allocates a zeroed piece of this size class.
    long take(int sizeClass) {
        long bytes = pieceBytes(sizeClass);
        boolean needsSwap = Swap.PROCESS.isNeeded(bytes);
        long address = takeAddress(sizeClass);
        if (needsSwap || (ResidentPages.needsCheck(bytes) && !ResidentPages.tryPopulate(address, bytes))) {
            Swap.PROCESS.add(address, bytes);
        }
        return address;
    }

    private synchronized long takeAddress(int sizeClass) {
        long bytes = pieceBytes(sizeClass);
        reservedBytes.addAndGet(bytes);
        long highest = 0;
        for (var addresses : addressesOfClass.tailMap(sizeClass).values()) {
            highest = Math.max(highest, addresses.last());
        }
        if (highest == 0) {
            return space.allocatePiece(bytes);
        }
        long restBytes = remove(highest) - bytes;
        if (restBytes > 0) {
            add(highest, restBytes);
        }
        return highest + restBytes;
    }

    synchronized void giveBack(long address, int sizeClass) {
        long bytes = pieceBytes(sizeClass);
        space.discard(address, bytes);
        reservedBytes.addAndGet(-bytes);
        long from = address;
        long to = address + bytes;
        var before = lengths.lowerEntry(address);
        if (before != null && before.getKey() + before.getValue() == address) {
            from -= remove(before.getKey());
        }
        if (lengths.containsKey(to)) {
            to += remove(to);
        }
        if (!space.takeBack(from, to - from)) {
            add(from, to - from);
        }
    }

    private void add(long address, long bytes) {
        lengths.put(address, bytes);
        addressesOfClass
                .computeIfAbsent(largestClassIn(bytes), _ -> new TreeSet<>())
                .add(address);
    }

    /// Returns the length of the range.
    private long remove(long address) {
        long bytes = Objects.requireNonNull(lengths.remove(address));
        addressesOfClass.computeIfPresent(largestClassIn(bytes), (_, addresses) -> {
            addresses.remove(address);
            return addresses.isEmpty() ? null : addresses;
        });
        return bytes;
    }

    static long pieceBytes(int sizeClass) {
        return AddressSpace.roundUpToPages(SizeClass.bytes(sizeClass));
    }

    private static int largestClassIn(long bytes) {
        return SizeClass.of(bytes + 1) - 1;
    }
}
