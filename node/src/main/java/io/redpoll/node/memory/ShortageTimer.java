package io.redpoll.node.memory;

/// Measures how long memory has been short without a break. Safe for any thread; takes no lock while there is enough.
public final class ShortageTimer {
    /// After this time without an update, an earlier shortage says nothing about the present one.
    static final long GAP_MS_MAX = 1_000;

    private volatile boolean isShort;
    private long sinceMs;
    private long lastMs;

    /// Notes the present state.
    ///
    /// @param nowMs the time of a clock that may jump in both directions
    /// @return the milliseconds since the shortage began; 0 if there is none
    public long update(boolean isShortNow, long nowMs) {
        return isShort || isShortNow ? measure(isShortNow, nowMs) : 0;
    }

    private synchronized long measure(boolean isShortNow, long nowMs) {
        boolean continues = isShort && isShortNow && Math.abs(nowMs - lastMs) < GAP_MS_MAX;
        sinceMs = continues ? Math.min(sinceMs, nowMs) : nowMs;
        lastMs = nowMs;
        isShort = isShortNow;
        return nowMs - sinceMs;
    }

    /// The state at the last update.
    public boolean isShort() {
        return isShort;
    }
}
