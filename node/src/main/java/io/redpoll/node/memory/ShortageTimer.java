package io.redpoll.node.memory;

/// Measures how long memory has been short without a break. Safe for any thread; takes no lock while there is enough.
public final class ShortageTimer {
    /// After this time without an update, an earlier shortage says nothing about the present one.
    static final long UPDATE_GAP_MS_MAX = 1_000;

    private volatile boolean isMemoryShort;
    private long shortageStartMs;
    private long lastUpdateMs;

    /// Notes the present state.
    ///
    /// @param nowMs the time of a clock that may jump in both directions
    /// @return the milliseconds since the shortage began; 0 if there is none
    public long updateAndGetShortageMs(boolean isShortNow, long nowMs) {
        return isMemoryShort || isShortNow ? measureShortageMs(isShortNow, nowMs) : 0;
    }

    private synchronized long measureShortageMs(boolean isShortNow, long nowMs) {
        boolean isShortageOngoing = isMemoryShort && isShortNow && Math.abs(nowMs - lastUpdateMs) < UPDATE_GAP_MS_MAX;
        shortageStartMs = isShortageOngoing ? Math.min(shortageStartMs, nowMs) : nowMs;
        lastUpdateMs = nowMs;
        isMemoryShort = isShortNow;
        return nowMs - shortageStartMs;
    }

    /// The state at the last update.
    public boolean isMemoryShort() {
        return isMemoryShort;
    }
}
