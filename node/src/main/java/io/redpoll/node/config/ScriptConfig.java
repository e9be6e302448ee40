package io.redpoll.node.config;

/// Settings of scripts and functions.
///
/// @param busyReplyThresholdMs `busy-reply-threshold`: after a script has run for this many milliseconds, other
///     clients get BUSY
/// @param memoryBytesMax `script-memory-limit`: how much memory a script may use, at most an eighth of the heap,
///     because several scripts run at once
public record ScriptConfig(long busyReplyThresholdMs, long memoryBytesMax) {
    private static final long EIGHTH_OF_HEAP_BYTES =
            Math.max(1L << 20, Runtime.getRuntime().maxMemory() / 8);

    static final Settings ALL = new Settings();
    static final Setting<Long> BUSY_REPLY_THRESHOLD =
            ALL.longNumber("busy-reply-threshold", 5_000, 0, Long.MAX_VALUE).withAliases("lua-time-limit");
    static final Setting<Long> SCRIPT_MEMORY_LIMIT = ALL.byteSize(
            "script-memory-limit", Math.min(64L << 20, EIGHTH_OF_HEAP_BYTES), 1L << 20, EIGHTH_OF_HEAP_BYTES);

    /// The settings as they are now.
    public static ScriptConfig of(Config config) {
        return new ScriptConfig(config.get(BUSY_REPLY_THRESHOLD), config.get(SCRIPT_MEMORY_LIMIT));
    }
}
