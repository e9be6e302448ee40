package io.redpoll.node.store.listpack;

import io.redpoll.platform.bytes.Slice;
import java.util.BitSet;

/// Finds fields or members in the listpack of one value. Used by one thread.
///
/// A search for a missing name reads the whole listpack, so adding many names would take quadratic time. After a few
/// such searches, a Bloom filter of the names answers most of the others.
public final class ListpackSearch {
    /// Building the filter hashes all names, so a command with fewer misses does without it.
    private static final int MISSES_BEFORE_FILTER = 4;

    /// A shorter listpack is always searched directly.
    private static final int NAMES_FOR_FILTER_MIN = 16;

    private static final int HASH_BITS = 16;

    private final int entriesPerName;
    private final ListpackText nameDecoder = new ListpackText();
    private final BitSet nameHashFilter = new BitSet();
    private int missCount;
    private boolean hasFilter;

    /// @param entriesPerName the number of entries for each name: 2 if a value or a score follows it, otherwise 1
    public ListpackSearch(int entriesPerName) {
        this.entriesPerName = entriesPerName;
    }

    /// Must be called before another value is searched, or one that another command may have changed.
    public void reset() {
        missCount = 0;
        hasFilter = false;
    }

    /// Must be called for each name that is inserted.
    public void onNameAdded(Slice name) {
        if (hasFilter) {
            nameHashFilter.set(filterBitOf(name));
        }
    }

    /// The entry of a name, or 0.
    public long find(long listpack, Slice name) {
        if (hasFilter && !nameHashFilter.get(filterBitOf(name))) {
            return 0;
        }
        long entryAddress = Listpack.find(Listpack.first(listpack), name, entriesPerName);
        if (entryAddress == 0
                && !hasFilter
                && ++missCount >= MISSES_BEFORE_FILTER
                && Listpack.count(listpack) >= NAMES_FOR_FILTER_MIN * entriesPerName) {
            buildFilter(listpack);
        }
        return entryAddress;
    }

    private void buildFilter(long listpack) {
        nameHashFilter.clear();
        int index = 0;
        for (long entryAddress = Listpack.first(listpack);
                entryAddress != 0;
                entryAddress = Listpack.next(entryAddress)) {
            if (index++ % entriesPerName == 0) {
                nameHashFilter.set(filterBitOf(nameDecoder.ofEntry(entryAddress)));
            }
        }
        hasFilter = true;
    }

    private static int filterBitOf(Slice name) {
        return name.hashCode() >>> (Integer.SIZE - HASH_BITS);
    }
}
