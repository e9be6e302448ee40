package io.redpoll.node.family;

import io.redpoll.node.store.Streams;
import io.redpoll.node.store.stream.PendingEntries;
import io.redpoll.node.store.stream.StreamGroup;
import io.redpoll.node.store.stream.StreamGroups;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.process.HeapBudget;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/// Pending entries that were delivered long ago or were released, for XREADGROUP with CLAIM.
final class IdleEntries {
    /// The approximate heap memory of an entry.
    private static final int HEAP_BYTES_PER_ENTRY = 72;

    /// The most entries that one call claims from a group. It limits the heap that the call needs.
    static final int CLAIMED_ENTRIES_MAX =
            (int) Math.min(100_000, HeapBudget.COMMANDS.bytesMax() / 16 / HEAP_BYTES_PER_ENTRY);

    /// A pending entry before it is claimed.
    ///
    /// @param releaseOrder see [PendingEntries#releaseOrder()]
    /// @param deliveryCount how often it was delivered
    record Idle(StreamId id, long deliveredMs, long releaseOrder, long deliveryCount) {}

    private static final Comparator<Idle> OLDEST_FIRST = Comparator.comparingLong(Idle::deliveredMs)
            .thenComparingLong(Idle::releaseOrder)
            .thenComparing(Idle::id);

    /// How soon to check again if no entry is pending. Usually the next entry is delivered to a client that also checks
    /// for idle entries, but XCLAIM can make an old entry pending.
    private static final long RECHECK_IF_NONE_PENDING_MS = 1000;

    private final PriorityQueue<Idle> foundEntries = new PriorityQueue<>(OLDEST_FIRST.reversed());
    private final long timeUntilNextIdleMs;

    /// Finds the pending entries that were delivered at least `minIdleMs` ago, and still exist.
    ///
    /// @param entriesMax the maximum number of entries; 0 for no limit
    IdleEntries(Streams stream, StreamGroup group, long minIdleMs, long entriesMax) {
        int entryCountMax = (int) (entriesMax == 0 ? CLAIMED_ENTRIES_MAX : Math.min(entriesMax, CLAIMED_ENTRIES_MAX));
        long nowMs = stream.nowMs();
        boolean hasAnyIdleEntry = hasIdleEntry(stream, group, minIdleMs);
        long earliestDeliveryMs = group.earliestDeliveryMs();
        timeUntilNextIdleMs = earliestDeliveryMs == Long.MAX_VALUE
                ? Math.max(minIdleMs, RECHECK_IF_NONE_PENDING_MS)
                : earliestDeliveryMs + minIdleMs - nowMs;
        if (!hasAnyIdleEntry) {
            return;
        }
        for (var pending = untrimmedPendingEntries(stream, group); pending.next(); ) {
            if (nowMs - pending.deliveredAtMs() < minIdleMs) {
                continue;
            }
            var newestKeptEntry = foundEntries.size() < entryCountMax ? null : foundEntries.peek();
            if (newestKeptEntry != null
                    && pending.deliveredAtMs() >= newestKeptEntry.deliveredMs
                    && pending.releaseOrder() >= newestKeptEntry.releaseOrder) {
                continue;
            }
            var id = pending.id();
            if (stream.hasEntry(id)) {
                foundEntries.add(
                        new Idle(id, pending.deliveredAtMs(), pending.releaseOrder(), pending.deliveryCount()));
                if (foundEntries.size() > entryCountMax) {
                    foundEntries.poll();
                }
            }
        }
    }

    /// Whether any existing entry has been idle for `minIdleMs`. If not, the group caches the oldest delivery time of
    /// its more recent pending entries, so that the next calls need not scan all of them.
    static boolean hasIdleEntry(Streams stream, StreamGroup group, long minIdleMs) {
        long nowMs = stream.nowMs();
        if (nowMs - group.earliestDeliveryMs() < minIdleMs) {
            return false;
        }
        long earliestDeliveryMs = Long.MAX_VALUE;
        for (var pending = untrimmedPendingEntries(stream, group); pending.next(); ) {
            if (nowMs - pending.deliveredAtMs() < minIdleMs) {
                earliestDeliveryMs = Math.min(earliestDeliveryMs, pending.deliveredAtMs());
            } else if (stream.hasEntry(pending.id())) {
                return true;
            }
        }
        StreamGroups.setEarliestDeliveryMs(group, earliestDeliveryMs);
        return false;
    }

    /// The pending entries from the stream's first entry on. This skips the pending entries that were trimmed from the
    /// stream, of which there may be very many.
    private static PendingEntries untrimmedPendingEntries(Streams stream, StreamGroup group) {
        var content = stream.content();
        return stream.groups().pendingFrom(group, content.length() == 0 ? StreamId.MAX : content.firstId());
    }

    boolean isEmpty() {
        return foundEntries.isEmpty();
    }

    /// The entries, beginning with the one that was delivered longest ago.
    List<Idle> oldestFirst() {
        var sorted = new ArrayList<>(foundEntries);
        sorted.sort(OLDEST_FIRST);
        return sorted;
    }

    /// If no idle entry was found: the milliseconds until there can be one.
    long timeUntilNextIdleMs() {
        return timeUntilNextIdleMs;
    }
}
