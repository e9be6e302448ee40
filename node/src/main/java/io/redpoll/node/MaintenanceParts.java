package io.redpoll.node;

import io.redpoll.node.config.KeyspaceDirectives;
import io.redpoll.node.dispatch.Expirer;
import io.redpoll.node.store.Defragmenter;
import io.redpoll.platform.time.MonotonicClock;

/// The parts that free memory in the background: active expiry and defragmentation.
final class MaintenanceParts {
    final Expirer keyExpirer;
    final Defragmenter defragmenter;

    /// @param releaseCachedBlocks frees the memory that the event loops keep for reuse
    MaintenanceParts(
            Core core,
            StorageParts storageParts,
            ObserverParts observerParts,
            DispatchParts dispatchParts,
            Runnable releaseCachedBlocks) {
        keyExpirer = new Expirer(
                core.servingState(),
                core.keyspace(),
                core.journal(),
                core.clock(),
                core.counters(),
                dispatchParts.commandLogs.latencyEvents,
                observerParts.keyspaceObservers,
                dispatchParts.evictions,
                MonotonicClock.SYSTEM);
        core.config().subscribe(KeyspaceDirectives::maxmemoryBytes, next -> keyExpirer.wake());
        defragmenter = new Defragmenter(
                core.keyspace(),
                storageParts.slabAllocator,
                storageParts.keyspaceConfig,
                releaseCachedBlocks,
                observerParts.clientCacheTracking::defragment);
        core.counters().addResetListener(defragmenter::resetStatistics);
        core.counters().addResetListener(core.keyspace()::resetLazyFreedCount);
    }
}
