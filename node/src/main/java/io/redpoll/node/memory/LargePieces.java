package io.redpoll.node.memory;

import java.util.TreeMap;
import java.util.TreeSet;

/// Pieces too large to share a span. The pages of a freed piece are returned to the system at once. Its addresses are
/// merged with adjacent free ones and can be used for pieces of any size, so that addresses do not run out. The
/// shortest free range that is long enough is used first.
///
/// Guarded by its own monitor.
final class LargePieces {
    private final AddressSpace space;

    /// The lengths of the free ranges, by their first address. Adjacent ranges are always merged.
    private final TreeMap<Long, Long> lengths = new TreeMap<>();

    /// The same ranges, the shortest first.
    private final TreeSet<Range> ranges = new TreeSet<>();

    private long reservedBytes;

    private record Range(long bytes, long address) implements Comparable<Range> {
        @Override
        public int compareTo(Range other) {
            int order = Long.compare(bytes, other.bytes);
            return order != 0 ? order : Long.compare(address, other.address);
        }
    }

    LargePieces(AddressSpace space) {
        this.space = space;
    }

    synchronized long reservedBytes() {
        return reservedBytes;
    }

    /// Allocates a zeroed piece of this size class.
    long take(int sizeClass) {
        long bytes = SizeClass.bytes(sizeClass);
        boolean needsSwap = Swap.PROCESS.isNeeded(bytes);
        long address = takeAddress(bytes);
        if (needsSwap) {
            Swap.PROCESS.add(address, bytes);
        }
        return address;
    }

    private synchronized long takeAddress(long bytes) {
        assert bytes % AddressSpace.PAGE_BYTES == 0 : "ranges are of whole pages";
        long address;
        var range = ranges.ceiling(new Range(bytes, 0));
        if (range == null) {
            address = space.piece(bytes);
        } else {
            remove(range);
            address = range.address;
            if (range.bytes > bytes) {
                add(new Range(range.bytes - bytes, address + bytes));
            }
        }
        reservedBytes += bytes;
        return address;
    }

    synchronized void giveBack(long address, int sizeClass) {
        long bytes = SizeClass.bytes(sizeClass);
        space.discard(address, bytes);
        reservedBytes -= bytes;
        long from = address;
        long to = address + bytes;
        var before = lengths.lowerEntry(address);
        if (before != null && before.getKey() + before.getValue() == address) {
            from = before.getKey();
            remove(new Range(before.getValue(), from));
        }
        Long behind = lengths.get(to);
        if (behind != null) {
            remove(new Range(behind, to));
            to += behind;
        }
        if (!space.takeBack(from, to - from)) {
            add(new Range(to - from, from));
        }
    }

    private void add(Range range) {
        lengths.put(range.address, range.bytes);
        ranges.add(range);
    }

    private void remove(Range range) {
        lengths.remove(range.address);
        ranges.remove(range);
    }
}
