package io.redpoll.node.metrics;

import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// The entries of a log that is kept in the heap, newest first. They take at most [#HEAP_BYTES_MAX] bytes, however
/// many entries the configuration allows. Not thread-safe.
///
/// @param <E> the type of an entry
public final class RecentEntries<E> {
    /// The limit of one log. The share is divided among three command logs, ACL LOG, the audit log and HOTKEYS.
    public static final long HEAP_BYTES_MAX = Math.min(8 << 20, HeapBudget.LOGS.bytesMax() / 6);

    /// The approximate heap memory of an entry, without its texts.
    private static final int ENTRY_OVERHEAD_BYTES = 200;

    private final ToLongFunction<E> textBytesOf;
    private final Deque<E> entries = new ArrayDeque<>();
    private final HeapAccount heapAccount = HeapBudget.LOGS.openAccount(HEAP_BYTES_MAX);

    /// @param textBytesOf estimates the heap memory of an entry's texts
    public RecentEntries(ToLongFunction<E> textBytesOf) {
        this.textBytesOf = textBytesOf;
    }

    /// Adds an entry at the front. Removes the oldest entries if there are more than `entriesMax`, or if they take
    /// too much memory.
    public void add(E entry, long entriesMax) {
        entries.addFirst(entry);
        heapAccount.forceCharge(bytesOf(entry));
        dropOldestAboveLimits(entriesMax);
    }

    private long bytesOf(E entry) {
        return ENTRY_OVERHEAD_BYTES + textBytesOf.applyAsLong(entry);
    }

    /// Forgets the oldest if there are more than `entriesMax`.
    private void dropOldestAboveLimits(long entriesMax) {
        while (entries.size() > entriesMax || heapAccount.usedBytes() > heapAccount.bytesMax()) {
            heapAccount.release(bytesOf(entries.removeLast()));
        }
    }

    /// Removes and returns the newest entry that matches; null if there is none.
    public @Nullable E removeNewestMatch(Predicate<E> matcher) {
        for (var iterator = entries.iterator(); iterator.hasNext(); ) {
            var entry = iterator.next();
            if (matcher.test(entry)) {
                iterator.remove();
                heapAccount.release(bytesOf(entry));
                return entry;
            }
        }
        return null;
    }

    /// The newest `entriesMax` entries at most, newest first.
    public List<E> latestEntries(long entriesMax) {
        return entries.stream().limit(entriesMax).toList();
    }

    public int size() {
        return entries.size();
    }

    public void clear() {
        entries.clear();
        heapAccount.release(heapAccount.usedBytes());
    }
}
