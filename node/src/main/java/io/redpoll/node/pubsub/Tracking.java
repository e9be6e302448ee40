package io.redpoll.node.pubsub;

import io.redpoll.node.error.CommandException;
import io.redpoll.node.memory.Evacuation;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.session.KeyTracking;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Sessions;
import io.redpoll.platform.process.MemoryCeiling;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Client-side caching: which clients track keys, and which keys they may have cached. Safe for any thread.
///
/// If no client uses tracking, [#hasTrackingClients()] is a single load and the table is empty. Keys are added and
/// removed under their slot's lock, so that no change can happen between a read and the entry for it.
public final class Tracking {
    private static final int INLINE_EVICTIONS_MAX = 1000;

    /// The table counts towards `maxmemory`, and may take an eighth of it.
    private static final int MEMORY_LIMIT_TO_TABLE_RATIO = 8;

    /// So much of the table stays even near the memory ceiling.
    private static final int TABLE_BUDGET_BYTES_MIN = 1 << 20;

    /// The limit for all clients together, because each changed key is compared with all prefixes.
    static final int PREFIXES_MAX = 2048;

    /// The approximate heap memory of one prefix, without its bytes.
    private static final int PREFIX_HEAP_BYTES = 500;

    private final Sessions sessions;
    private final LongSupplier trackedKeysMax;
    private final LongSupplier maxmemoryBytes;
    private final TrackingTable table;
    private final AtomicBoolean isEvictingInBackground = new AtomicBoolean();
    private final Set<Session> trackingSessions = ConcurrentHashMap.newKeySet();
    private final Set<Session> sessionsWithDisconnectHook = ConcurrentHashMap.newKeySet();
    private volatile boolean hasTrackingClients;
    private volatile Prefixes broadcastPrefixes = Prefixes.NONE;

    /// @param trackedKeysMax `tracking-table-max-keys`; 0 for no limit
    /// @param maxmemoryBytes in bytes; 0 for no limit
    public Tracking(Sessions sessions, Slab slab, LongSupplier trackedKeysMax, LongSupplier maxmemoryBytes) {
        this.maxmemoryBytes = maxmemoryBytes;
        this.sessions = sessions;
        this.trackedKeysMax = trackedKeysMax;
        this.table = new TrackingTable(slab, id -> sessions.find(id) != null);
    }

    /// Whether any client uses tracking.
    public boolean hasTrackingClients() {
        return hasTrackingClients;
    }

    /// Switches tracking on for a session, or changes its mode. Called on the session's event loop.
    ///
    /// @throws CommandException if the clients use too much memory and this client uses the most, or if there are
    ///     too many prefixes
    synchronized void enableFor(Session session, KeyTracking trackingMode) {
        if (prefixCount() + trackingMode.keyPrefixes().size() > PREFIXES_MAX) {
            throw tooManyPrefixesError();
        }
        session.chargeHeap(
                heapBytes(trackingMode) - heapBytes(session.subscriptions().tracking()));
        if (sessionsWithDisconnectHook.add(session)) {
            session.addDisconnectTask(this, () -> {
                disableFor(session);
                sessionsWithDisconnectHook.remove(session);
            });
        }
        trackingSessions.add(session);
        session.subscriptions().setTracking(trackingMode);
        for (var prefix : trackingMode.keyPrefixes()) {
            broadcastPrefixes = broadcastPrefixes.withSessionAdded(prefix, session);
        }
        hasTrackingClients = true;
    }

    static CommandException tooManyPrefixesError() {
        return CommandException.error("a client can have at most " + PREFIXES_MAX + " prefixes");
    }

    private static long heapBytes(@Nullable KeyTracking trackingMode) {
        return trackingMode == null
                ? 0
                : trackingMode.keyPrefixes().stream()
                        .mapToLong(prefix -> PREFIX_HEAP_BYTES + 2L * prefix.length)
                        .sum();
    }

    /// Switches tracking off for a session. Must be called on the session's event loop. Keys that the session may
    /// have cached stay in the table until they change, or until no client uses tracking any more.
    public synchronized void disableFor(Session session) {
        session.chargeHeap(-heapBytes(session.subscriptions().tracking()));
        session.subscriptions().setTracking(null);
        if (!trackingSessions.remove(session)) {
            return;
        }
        broadcastPrefixes = broadcastPrefixes.withSessionRemoved(session);
        if (trackingSessions.isEmpty()) {
            hasTrackingClients = false;
            clearTable();
        }
    }

    Prefixes broadcastPrefixes() {
        return broadcastPrefixes;
    }

    Set<Session> trackingSessions() {
        return trackingSessions;
    }

    TrackingTable table() {
        return table;
    }

    Sessions sessions() {
        return sessions;
    }

    void clearTable() {
        boolean isSmall = table.keyCount() <= INLINE_EVICTIONS_MAX;
        var freeMemoryTask = table.clearAndReturnFreeTask();
        if (isSmall) {
            freeMemoryTask.run(); // clients could start threads faster than these end
        } else {
            Thread.startVirtualThread(freeMemoryTask);
        }
    }

    /// Whether the table has too many keys, or takes too much memory.
    boolean isTableOverLimit() {
        long keyCountMax = trackedKeysMax.getAsLong();
        long bytesMax = maxmemoryBytes.getAsLong() / MEMORY_LIMIT_TO_TABLE_RATIO;
        return (keyCountMax > 0 && table.keyCount() > keyCountMax)
                || (bytesMax > 0 && table.memoryBytes() > bytesMax)
                || isTableOverMemoryBudget();
    }

    /// Reads fill the table, and they are not refused at the memory ceiling.
    private boolean isTableOverMemoryBudget() {
        var ceiling = MemoryCeiling.PROCESS;
        return ceiling.bytes() > 0
                && table.memoryBytes() > TABLE_BUDGET_BYTES_MIN
                && (table.memoryBytes() > ceiling.bytes() / MEMORY_LIMIT_TO_TABLE_RATIO
                        || ceiling.isNearCeiling()
                        || ceiling.availableBytes() == 0);
    }

    /// Moves the table out of the regions that are being emptied. Called by the evacuation's thread.
    public void defragment(Evacuation evacuation) {
        table.defragment(evacuation);
    }

    /// Evicts keys after `tracking-table-max-keys` was lowered. If there are many to evict, a background thread does
    /// the rest.
    public void evictToLimit() {
        new Invalidator(this).evictTrackedKeysIfOverLimit(INLINE_EVICTIONS_MAX);
        if (isTableOverLimit() && isEvictingInBackground.compareAndSet(false, true)) {
            Thread.startVirtualThread(() -> {
                try {
                    new Invalidator(this).evictTrackedKeysIfOverLimit(Integer.MAX_VALUE);
                } finally {
                    isEvictingInBackground.set(false);
                }
            });
        }
    }

    public long trackedKeyCount() {
        return table.keyCount();
    }

    /// Number of pairs of a key and a session that may have cached it.
    public long keySessionPairCount() {
        return table.keySessionPairCount();
    }

    public int prefixCount() {
        return broadcastPrefixes.all().size();
    }
}
