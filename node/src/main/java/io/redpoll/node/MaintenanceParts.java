package io.redpoll.node;

import io.redpoll.node.config.KeyspaceDirectives;
import io.redpoll.node.dispatch.Expirer;
import io.redpoll.node.store.Defragmenter;
import io.redpoll.platform.time.MonotonicClock;

/// The parts that free memory in the background: active expiry and defragmentation.
final class MaintenanceParts {
    final Expirer expirer;
    final Defragmenter defragmenter;

    /// @param releaseCachedBlocks frees the memory that the event loops keep for reuse
    MaintenanceParts(
            Core core,
            StorageParts storage,
            ObserverParts observers,
            DispatchParts dispatch,
            Runnable releaseCachedBlocks) {
        expirer = new Expirer(
                core.state(),
                core.keyspace(),
                core.journal(),
                core.clock(),
                core.counters(),
                dispatch.commandLogs.latencyEvents,
                observers.keyspaceObservers,
                dispatch.evictions,
                MonotonicClock.SYSTEM);
        core.config().subscribe(KeyspaceDirectives::maxmemoryBytes, next -> expirer.wake());
        defragmenter = new Defragmenter(
                core.keyspace(),
                storage.slab,
                storage.keyspaceConfig,
                releaseCachedBlocks,
                observers.tracking::defragment);
        core.counters().addResetListener(defragmenter::resetStatistics);
        core.counters().addResetListener(core.keyspace()::resetLazyFreedCount);
    }
}
