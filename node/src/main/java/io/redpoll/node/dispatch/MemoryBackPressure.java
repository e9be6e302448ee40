package io.redpoll.node.dispatch;

import io.redpoll.node.memory.ShortageTimer;
import io.redpoll.node.store.EvictionLimit;
import io.redpoll.platform.process.MemoryCeiling;

/// Makes writes wait while the process is near its [MemoryCeiling], or the rest is reserved. That is usually over soon,
/// when memory has been defragmented, a client was closed, or a command has ended. If it is not, they are refused. Each
/// dispatcher has one instance.
final class MemoryBackPressure {
    private static final long WAIT_MS_MAX = 5_000;

    /// The clients of a cache expect no error, and a round of defragmentation visits every key.
    private static final long WAIT_WITH_EVICTION_MS_MAX = 60_000;

    /// Shared, so that the wait of a command does not begin again when it moves to a worker thread or back.
    private static final ShortageTimer SHORTAGE_TIMER = new ShortageTimer();

    private final EvictionLimit evictionLimit;
    private boolean isMemoryShort;
    private long shortageDurationMs;

    MemoryBackPressure(EvictionLimit evictionLimit) {
        this.evictionLimit = evictionLimit;
    }

    /// Called before each batch of commands.
    void updateShortageState(long nowMs) {
        if (MemoryCeiling.PROCESS.bytes() == 0) {
            isMemoryShort = false;
        } else {
            evictionLimit.adaptToMemoryCeiling(nowMs);
            isMemoryShort = MemoryCeiling.PROCESS.isNearCeiling()
                    || MemoryCeiling.PROCESS.unreservedRoomBytes() < 0
                    || evictionLimit.isFarExceeded();
        }
        shortageDurationMs = SHORTAGE_TIMER.updateAndGetShortageMs(isMemoryShort, nowMs);
    }

    boolean isMemoryShort() {
        return isMemoryShort;
    }

    /// Makes the current command start again soon, unless memory has been short for too long.
    void deferCommandUnlessTimedOut() {
        if (shortageDurationMs < (evictionLimit.mayEvictAnyKey() ? WAIT_WITH_EVICTION_MS_MAX : WAIT_MS_MAX)) {
            throw Route.MEMORY_IS_SHORT;
        }
    }
}
