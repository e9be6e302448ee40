package io.redpoll.node.introspection;

import io.netty.util.internal.PlatformDependent;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.session.Sessions;
import io.redpoll.node.store.Keyspace;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/// How memory is used: the data of INFO memory and MEMORY STATS. Safe for any thread.
///
/// `usedBytes` is what `maxmemory` limits: what the allocator handed out for keys and tables. The program
/// itself, its heap and its buffers are not part of it; `residentBytes` includes everything.
public final class MemoryFacts {
    private static final Path PROC_STATUS_PATH = Path.of("/proc/self/status");
    private static final Pattern RSS_PATTERN = Pattern.compile("(?m)^VmRSS:\\s*(\\d+) kB$");

    private final Keyspace keyspace;
    private final Sessions sessions;
    private final Journal journal;
    private final AtomicLong peakUsedBytes = new AtomicLong();
    private final long usedBytesAtStartup;
    private final Clock clock;
    private volatile long peakAtMs;

    public MemoryFacts(Keyspace keyspace, Sessions sessions, Journal journal, Clock clock) {
        this.clock = clock;
        this.peakAtMs = clock.nowMs();
        this.keyspace = keyspace;
        this.sessions = sessions;
        this.journal = journal;
        this.usedBytesAtStartup = keyspace.usedMemory();
    }

    /// Updates the peak of used memory. Called periodically.
    public void updatePeak() {
        raisePeakTo(keyspace.usedMemory());
    }

    /// @return the new peak
    private long raisePeakTo(long usedBytes) {
        long before = peakUsedBytes.getAndAccumulate(usedBytes, Math::max);
        if (usedBytes > before) {
            peakAtMs = clock.nowMs();
        }
        return Math.max(before, usedBytes);
    }

    /// When the peak was reached, in milliseconds since 1970.
    long peakAtMs() {
        return peakAtMs;
    }

    /// The current values in bytes, and what Redis derives from them (object.c, getMemoryOverheadData).
    ///
    /// @param allocatorReservedBytes the memory that the allocator got from the system
    /// @param journalBytes all memory of the journal, including its spare chunks
    /// @param nettyDirectBytes the buffers of all connections and snapshots
    /// @param backlogBytes the part of the journal that is in memory
    /// @param aofPendingBytes the part of the journal that is not in the append-only file yet
    /// @param clientBufferBytes requests that have not run, and replies that clients have not read
    /// @param hashTableBytes the hash tables of all databases, without the records of their keys
    record Now(
            long usedBytes,
            long peakBytes,
            long startupBytes,
            long allocatorReservedBytes,
            long residentBytes,
            long heapBytes,
            long journalBytes,
            long nettyDirectBytes,
            long backlogBytes,
            long aofPendingBytes,
            long clientBufferBytes,
            long keyCount,
            long hashTableBytes) {
        /// The resident memory that no other field explains: the JVM's code, classes, threads and free heap.
        long jvmOverheadBytes() {
            return Math.max(0, residentBytes - allocatorReservedBytes - journalBytes - nettyDirectBytes - heapBytes);
        }

        /// Memory that contains no data.
        long overheadBytes() {
            return Math.min(usedBytes, startupBytes + hashTableBytes);
        }

        long datasetBytes() {
            return usedBytes - overheadBytes();
        }

        long bytesAboveStartupUsage() {
            return Math.max(1, usedBytes - startupBytes);
        }
    }

    Now currentUsage() {
        long usedBytes = keyspace.usedMemory();
        long clientBufferBytes = 0;
        for (var session : sessions.all()) {
            clientBufferBytes +=
                    session.connection().inputBytes() + session.connection().outputBytes();
        }
        long keyCount = 0;
        long hashTableBytes = 0;
        for (int db = 0; db < keyspace.databaseCount(); db++) {
            keyCount += keyspace.keyCount(db);
            hashTableBytes += keyspace.tableBytes(db);
        }
        return new Now(
                usedBytes,
                raisePeakTo(usedBytes),
                usedBytesAtStartup,
                Math.max(usedBytes, keyspace.reservedMemory()),
                readResidentBytes(),
                ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed(),
                journal.memoryBytes(),
                Math.max(0, PlatformDependent.usedDirectMemory()),
                journal.isRecording() ? journal.end() - journal.backlogStartPosition() : 0,
                journal.isRecording() && journal.file().hasFile()
                        ? journal.file().lagBytes()
                        : 0,
                clientBufferBytes,
                keyCount,
                hashTableBytes);
    }

    /// Resident memory of the process; 0 if the system does not provide it.
    private static long readResidentBytes() {
        try {
            var rssMatcher = RSS_PATTERN.matcher(Files.readString(PROC_STATUS_PATH));
            return rssMatcher.find() ? Long.parseLong(rssMatcher.group(1)) * 1024 : 0;
        } catch (IOException e) {
            return 0;
        }
    }

    static long totalSystemBytes() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof com.sun.management.OperatingSystemMXBean system
                ? system.getTotalMemorySize()
                : 0;
    }
}
