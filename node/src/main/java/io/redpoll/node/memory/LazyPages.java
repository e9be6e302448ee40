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
    private static final Queue<Long> FREE_ADDRESSES = new ConcurrentLinkedQueue<>();

    /// 0 before the first write.
    private volatile long address;

    private volatile boolean isCleared = true;

    /// Whether nothing was written since the creation or the last [#clear()].
    public boolean isUnused() {
        return isCleared;
    }

    public int getInt(long offset) {
        assert offset >= 0 && offset <= CAPACITY_BYTES - Integer.BYTES;
        long start = address;
        int value = start == 0 ? 0 : Memory.getInt(start + offset);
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
        long start = address;
        long value = start == 0 ? 0 : Memory.getLong(start + offset);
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
            var free = FREE_ADDRESSES.poll();
            long start = free == null ? AddressSpace.mapStandalonePages(CAPACITY_BYTES) : free;
            CLEANER.register(this, () -> {
                AddressSpace.discardStandalonePages(start, CAPACITY_BYTES);
                FREE_ADDRESSES.add(start);
            });
            address = start;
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
            AddressSpace.discardStandalonePages(address, CAPACITY_BYTES);
            isCleared = true;
        }
        Reference.reachabilityFence(this);
    }
}
