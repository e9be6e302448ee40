package io.redpoll.node.memory;

import io.redpoll.platform.bytes.Memory;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/// [#CAPACITY_BYTES] zeroed bytes outside the heap, of which only the pages that were written take memory. They are
/// freed together with the object. Threads may access different offsets at the same time.
@SuppressWarnings("ReachabilityFenceUsage") // nothing throws between an access and its fence
public final class LazyPages {
    public static final int CAPACITY_BYTES = 128 << 10;

    private static final Cleaner CLEANER = Cleaner.create();
    private static final Queue<Long> RECYCLED_ADDRESSES = new ConcurrentLinkedQueue<>();

    /// 0 before the first write.
    private volatile long address;

    private volatile boolean isCleared = true;

    /// Whether nothing was written since the creation or the last [#clear()].
    public boolean isAllZero() {
        return isCleared;
    }

    public int getInt(long offset) {
        assert offset >= 0 && offset <= CAPACITY_BYTES - Integer.BYTES;
        long startAddress = address;
        int value = startAddress == 0 ? 0 : Memory.getInt(startAddress + offset);
        Reference.reachabilityFence(this);
        return value;
    }

    public void putInt(long offset, int value) {
        if (getInt(offset) != value) {
            Memory.putInt((isCleared ? prepareForWrite() : address) + offset, value);
        }
        Reference.reachabilityFence(this);
    }

    public long getLong(long offset) {
        assert offset >= 0 && offset <= CAPACITY_BYTES - Long.BYTES;
        long startAddress = address;
        long value = startAddress == 0 ? 0 : Memory.getLong(startAddress + offset);
        Reference.reachabilityFence(this);
        return value;
    }

    public void putLong(long offset, long value) {
        if (getLong(offset) != value) {
            Memory.putLong((isCleared ? prepareForWrite() : address) + offset, value);
        }
        Reference.reachabilityFence(this);
    }

    private synchronized long prepareForWrite() {
        if (address == 0) {
            var recycledAddress = RECYCLED_ADDRESSES.poll();
            long startAddress =
                    recycledAddress == null ? AddressSpace.mapPagesOutsideSlab(CAPACITY_BYTES) : recycledAddress;
            CLEANER.register(this, () -> {
                AddressSpace.discardPagesOutsideSlab(startAddress, CAPACITY_BYTES);
                RECYCLED_ADDRESSES.add(startAddress);
            });
            address = startAddress;
        }
        if (isCleared) {
            Swap.PROCESS.swapLazyPagesIfNeeded(address);
            isCleared = false;
        }
        return address;
    }

    /// Sets all bytes to 0, and returns the pages to the system. No other thread may write meanwhile.
    public void clear() {
        if (!isCleared) {
            AddressSpace.discardPagesOutsideSlab(address, CAPACITY_BYTES);
            isCleared = true;
        }
        Reference.reachabilityFence(this);
    }
}
