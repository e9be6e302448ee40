package io.redpoll.node.metrics;

import com.google.common.base.Ascii;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Events that took longer than `latency-monitor-threshold`. Each kind of event keeps its last 160 samples; a sample is
/// the longest event within one second. Safe for any thread.
public final class LatencyEvents {
    private static final int SAMPLES_PER_EVENT_MAX = 160;

    private final Clock clock;
    private final Map<String, Series> seriesByEvent = new LinkedHashMap<>();
    private volatile long thresholdMs;

    public LatencyEvents(Clock clock) {
        this.clock = clock;
    }

    /// Sets the threshold: events that take at least this long are recorded; 0 for none.
    public void setThresholdMs(long milliseconds) {
        thresholdMs = milliseconds;
    }

    public long thresholdMs() {
        return thresholdMs;
    }

    /// Records an event if it took long enough.
    ///
    /// @param event the event's name as in Redis: `command`, `expire-cycle`…
    public void recordIfSlow(String event, long durationNs) {
        long currentThresholdMs = thresholdMs;
        if (currentThresholdMs > 0 && durationNs >= currentThresholdMs * 1_000_000) {
            addSample(event, durationNs / 1_000_000);
        }
    }

    private synchronized void addSample(String event, long durationMs) {
        seriesByEvent.computeIfAbsent(event, Series::new).add(clock.nowMs() / 1000, durationMs);
    }

    /// All kinds of events so far, with copies of their samples.
    public synchronized List<Series> allSeries() {
        return seriesByEvent.values().stream().map(Series::copy).toList();
    }

    /// Finds one kind of event by its name, ignoring case; null if no such event was recorded.
    public synchronized @Nullable Series findSeries(String event) {
        for (var series : seriesByEvent.values()) {
            if (series.eventName.equalsIgnoreCase(event)) {
                return series.copy();
            }
        }
        return null;
    }

    /// Removes the events of all kinds.
    ///
    /// @return the number of kinds
    public synchronized int clearAllSeries() {
        int count = seriesByEvent.size();
        seriesByEvent.clear();
        return count;
    }

    /// Removes the events of one kind; the case of the name is ignored.
    ///
    /// @return the number of kinds that were removed
    public synchronized int clearSeries(String event) {
        return seriesByEvent.keySet().removeIf(name -> name.equals(Ascii.toLowerCase(event))) ? 1 : 0;
    }

    /// The time of an event in seconds since 1970, and its duration.
    public record Sample(long timestampSeconds, long durationMs) {}

    /// The samples of one kind of event, the oldest first.
    public static final class Series {
        private final String eventName;
        private final List<Sample> samples = new ArrayList<>();
        private long allTimeMaxMs;

        Series(String eventName) {
            this.eventName = eventName;
        }

        private void add(long timestampSeconds, long durationMs) {
            allTimeMaxMs = Math.max(allTimeMaxMs, durationMs);
            if (!samples.isEmpty() && samples.getLast().timestampSeconds == timestampSeconds) {
                samples.set(
                        samples.size() - 1,
                        new Sample(timestampSeconds, Math.max(durationMs, samples.getLast().durationMs)));
                return;
            }
            if (samples.size() == SAMPLES_PER_EVENT_MAX) {
                samples.removeFirst();
            }
            samples.add(new Sample(timestampSeconds, durationMs));
        }

        private Series copy() {
            var copy = new Series(eventName);
            copy.samples.addAll(samples);
            copy.allTimeMaxMs = allTimeMaxMs;
            return copy;
        }

        public String eventName() {
            return eventName;
        }

        public List<Sample> samples() {
            return samples;
        }

        public Sample latestSample() {
            return samples.getLast();
        }

        /// The longest duration since this kind was last reset, even if its sample was removed.
        public long allTimeMaxMs() {
            return allTimeMaxMs;
        }
    }
}
