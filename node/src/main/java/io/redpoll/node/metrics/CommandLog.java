package io.redpoll.node.metrics;

import java.util.List;

/// A log of the last commands that exceeded a threshold: by their time (the slow log) or by their size. Safe for any
/// thread.
public final class CommandLog {
    /// One logged command.
    ///
    /// @param id increases over the life of the process
    /// @param timestampSeconds when the command ended, in seconds since 1970
    /// @param durationUsOrBytes its duration in microseconds, or its size in bytes
    /// @param arguments truncated as in SLOWLOG; must not be changed
    /// @param clientAddress the client's address
    /// @param clientName the name set by CLIENT SETNAME
    public record Entry(
            long id,
            long timestampSeconds,
            long durationUsOrBytes,
            List<byte[]> arguments,
            String clientAddress,
            String clientName) {}

    /// The heap memory of an argument, in addition to its bytes.
    private static final int ARGUMENT_OVERHEAD_BYTES = 24;

    private final RecentEntries<Entry> entries = new RecentEntries<>(CommandLog::entryHeapBytes);
    private long nextId;

    /// Adds a command at the front, and removes the oldest ones if there are more than `entriesMax`.
    public synchronized void add(
            long timestampSeconds,
            long durationUsOrBytes,
            List<byte[]> arguments,
            String clientAddress,
            String clientName,
            long entriesMax) {
        entries.add(
                new Entry(nextId++, timestampSeconds, durationUsOrBytes, arguments, clientAddress, clientName),
                entriesMax);
    }

    private static long entryHeapBytes(Entry entry) {
        long bytes = (long) entry.clientAddress.length() + entry.clientName.length();
        for (var argument : entry.arguments) {
            bytes += ARGUMENT_OVERHEAD_BYTES + argument.length;
        }
        return bytes;
    }

    /// The newest `entriesMax` entries at most, newest first.
    public synchronized List<Entry> latestEntries(long entriesMax) {
        return entries.latestEntries(entriesMax);
    }

    public synchronized int size() {
        return entries.size();
    }

    public synchronized void clear() {
        entries.clear();
    }
}
