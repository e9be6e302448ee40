package io.redpoll.node.metrics;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToLongFunction;

/// The counters of the node since its start, or since CONFIG RESETSTAT.
public final class Counters {
    /// Expired keys that were removed.
    public final LongAdder expiredKeys = new LongAdder();

    /// Expired fields of hashes that were removed.
    public final LongAdder expiredHashFields = new LongAdder();
    /// The part of [#expiredKeys] that was removed in the background.
    public final LongAdder activelyExpiredKeys = new LongAdder();
    /// The part of [#expiredHashFields] that was removed in the background.
    public final LongAdder activelyExpiredHashFields = new LongAdder();

    /// Nanoseconds spent on finding and removing expired keys and fields.
    public final LongAdder expiryCycleTotalNs = new LongAdder();

    /// Keys removed to stay below `maxmemory`.
    public final LongAdder evictedKeys = new LongAdder();

    /// Scripts from EVAL that were removed to make room for newer ones.
    public final LongAdder evictedScripts = new LongAdder();

    /// Scripts can invent error codes, so their number needs a limit; as in Redis and Valkey.
    private static final int ERROR_CODES_MAX = 128;

    /// Longer than any code of ours or of a sensible script.
    private static final int ERROR_CODE_LENGTH_MAX = 64;

    /// Once the limit is reached, errors with new codes are counted under this name, as in Valkey.
    private static final String OVERFLOW_ERROR_CODE = "ERRORSTATS_OVERFLOW";

    private final List<LoopCounters> loopCounters = new CopyOnWriteArrayList<>();
    private final Map<String, LongAdder> errorCountsByCode = new ConcurrentSkipListMap<>();

    /// The durations for which a thread has no histogram, by the command's id. Each histogram is its own lock.
    private final Map<Integer, LatencyHistogram> sharedHistogramsByCommandId = new ConcurrentHashMap<>();

    private final Map<Integer, SlowCalls> slowCallsByCommandId = new ConcurrentHashMap<>();
    private final List<Runnable> resetListeners = new CopyOnWriteArrayList<>();
    private final AtomicInteger statsResetCount = new AtomicInteger();
    private volatile boolean isSlotCountingEnabled;
    private volatile long slotCountingSinceNs = System.nanoTime();

    /// Creates the counters of one more thread.
    public LoopCounters newLoopCounters() {
        var newCounters = new LoopCounters(this);
        loopCounters.add(newCounters);
        return newCounters;
    }

    /// Counts an error reply.
    ///
    /// @param code its first word
    public void countErrorReply(String code) {
        var count = errorCountsByCode.get(code);
        if (count == null) {
            count = errorCounterFor(truncateErrorCode(code));
        }
        count.increment();
    }

    /// Keeps whole characters, because halves of surrogate pairs would give different metrics the same label.
    private static String truncateErrorCode(String code) {
        var firstCodePoints = code.codePoints().limit(ERROR_CODE_LENGTH_MAX).toArray();
        return new String(firstCodePoints, 0, firstCodePoints.length);
    }

    private synchronized LongAdder errorCounterFor(String code) {
        boolean isFull = errorCountsByCode.size() >= ERROR_CODES_MAX - 1 && !errorCountsByCode.containsKey(code);
        return errorCountsByCode.computeIfAbsent(isFull ? OVERFLOW_ERROR_CODE : code, newCode -> new LongAdder());
    }

    /// Error replies of any kind.
    public long totalErrorCount() {
        return errorCountsByCode.values().stream().mapToLong(LongAdder::sum).sum();
    }

    /// The number of error replies for each error code (the reply's first word), sorted by code.
    public Map<String, LongAdder> errorCountsByCode() {
        return Collections.unmodifiableMap(errorCountsByCode);
    }

    /// The sum of one counter over all threads.
    public long sumOverEventLoops(ToLongFunction<LoopCounters> counterGetter) {
        int generation = statsResetCount();
        return loopCounters.stream()
                .filter(loop -> loop.isCurrentForResetCount(generation))
                .mapToLong(counterGetter)
                .sum();
    }

    /// The counters of one command, summed over all threads.
    ///
    /// @param commandId the command's id
    public CommandCounters.Sum sumForCommand(int commandId) {
        int generation = statsResetCount();
        var sum = CommandCounters.Sum.NONE;
        for (var loop : loopCounters) {
            if (loop.isCurrentForResetCount(generation)) {
                sum = sum.plus(loop.commandCounters, commandId);
            }
        }
        return sum;
    }

    void countSlowCall(int commandId, long tookNs) {
        slowCallsByCommandId.merge(commandId, new SlowCalls(1, tookNs, tookNs), SlowCalls::plus);
    }

    public SlowCalls slowCallsOf(int commandId) {
        return slowCallsByCommandId.getOrDefault(commandId, SlowCalls.NONE);
    }

    public SlowCalls slowCallsOfAllCommands() {
        return slowCallsByCommandId.values().stream().reduce(SlowCalls.NONE, SlowCalls::plus);
    }

    /// Starts or stops counting the cost of commands for each slot.
    public synchronized void setSlotCounting(boolean isEnabled) {
        if (isEnabled && !isSlotCountingEnabled) {
            slotCountingSinceNs = System.nanoTime();
        }
        isSlotCountingEnabled = isEnabled;
    }

    /// Whether the cost of commands is counted for each slot.
    public boolean isSlotCountingEnabled() {
        return isSlotCountingEnabled;
    }

    /// The microseconds since the counting for each slot was started.
    public long slotCountingElapsedUs() {
        return (System.nanoTime() - slotCountingSinceNs) / 1000;
    }

    /// The cost of commands for each slot, summed over all threads.
    public SlotCounters sumSlotCounters() {
        int generation = statsResetCount();
        var sum = new SlotCounters();
        loopCounters.stream()
                .filter(loop -> loop.isCurrentForResetCount(generation))
                .forEach(loop -> loop.addSlotCountersTo(sum));
        return sum;
    }

    void addSharedLatency(int commandId, long durationNs) {
        var histogram =
                sharedHistogramsByCommandId.computeIfAbsent(commandId, _ -> LatencyHistogram.tryAllocateOffHeap());
        if (histogram == null) {
            return;
        }
        synchronized (histogram) {
            histogram.add(durationNs, 1);
        }
    }

    /// Adds one command's latency histograms from all event loops to `mergedHistogram`.
    ///
    /// @param commandId the command's id
    public void collectLatencies(int commandId, LatencyHistogram mergedHistogram) {
        var shared = sharedHistogramsByCommandId.get(commandId);
        if (shared != null) {
            mergedHistogram.addAll(shared);
        }
        int generation = statsResetCount();
        for (var loop : loopCounters) {
            var loopHistogram =
                    loop.isCurrentForResetCount(generation) ? loop.commandCounters.histogramOf(commandId) : null;
            if (loopHistogram != null) {
                mergedHistogram.addAll(loopHistogram);
            }
        }
    }

    /// Adds a task that runs at each [#reset()], for counters that are elsewhere.
    public void addResetListener(Runnable task) {
        resetListeners.add(task);
    }

    /// Sets all counters to 0.
    public void reset() {
        statsResetCount.incrementAndGet();
        slotCountingSinceNs = System.nanoTime();
        expiredKeys.reset();
        expiredHashFields.reset();
        activelyExpiredKeys.reset();
        activelyExpiredHashFields.reset();
        slowCallsByCommandId.clear();
        expiryCycleTotalNs.reset();
        evictedKeys.reset();
        evictedScripts.reset();
        errorCountsByCode.clear();
        for (var histogram : sharedHistogramsByCommandId.values()) {
            synchronized (histogram) {
                histogram.clear();
            }
        }
        resetListeners.forEach(Runnable::run);
    }

    int statsResetCount() {
        return statsResetCount.get();
    }
}
