package io.redpoll.node.introspection;

import io.netty.util.internal.PlatformDependent;
import io.redpoll.node.journal.Journal;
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
/// `used` is what `maxmemory` limits: what the allocator handed out for keys and tables. The program itself, its heap
/// and its buffers are not part of it; `resident` includes everything.
public final class MemoryFacts {
    private static final Path STATUS = Path.of("/proc/self/status");
    private static final Pattern RESIDENT = Pattern.compile("(?m)^VmRSS:\\s*(\\d+) kB$");

    private final Keyspace keyspace;
    private final Sessions sessions;
    private final Journal journal;
    private final AtomicLong peak = new AtomicLong();
    private final long atStart;

    public MemoryFacts(Keyspace keyspace, Sessions sessions, Journal journal) {
        this.keyspace = keyspace;
        this.sessions = sessions;
        this.journal = journal;
        this.atStart = keyspace.usedMemory();
    }

    /// Updates the peak of used memory. Called periodically.
    public void sample() {
        peak.accumulateAndGet(keyspace.usedMemory(), Math::max);
    }

    /// The current values in bytes, and what Redis derives from them (object.c, getMemoryOverheadData).
    ///
    /// @param reserved the memory that the allocator got from the system
    /// @param journal all memory of the journal, including its spare chunks
    /// @param buffers the buffers of all connections and snapshots
    /// @param backlog the part of the journal that is in memory
    /// @param unwritten the part of the journal that is not in the append-only file yet
    /// @param clients requests that have not run, and replies that clients have not read
    /// @param tables the hash tables of all databases, without the records of their keys
    record Now(
            long used,
            long peak,
            long atStart,
            long reserved,
            long resident,
            long heap,
            long journal,
            long buffers,
            long backlog,
            long unwritten,
            long clients,
            long keys,
            long tables) {
        /// The resident memory that no other field explains: the JVM's code, classes, threads and free heap.
        long jvm() {
            return Math.max(0, resident - reserved - journal - buffers - heap);
        }

        /// Memory that contains no data.
        long overhead() {
            return Math.min(used, atStart + tables);
        }

        long dataset() {
            return used - overhead();
        }

        long net() {
            return Math.max(1, used - atStart);
        }
    }

    Now now() {
        long used = keyspace.usedMemory();
        long clients = 0;
        for (var session : sessions.all()) {
            clients += session.connection().inputBytes() + session.connection().outputBytes();
        }
        long keys = 0;
        long tables = 0;
        for (int db = 0; db < keyspace.databaseCount(); db++) {
            keys += keyspace.size(db);
            tables += keyspace.tableBytes(db);
        }
        return new Now(
                used,
                peak.accumulateAndGet(used, Math::max),
                atStart,
                Math.max(used, keyspace.reservedMemory()),
                resident(),
                ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed(),
                journal.memoryBytes(),
                Math.max(0, PlatformDependent.usedDirectMemory()),
                journal.isActive() ? journal.end() - journal.backlogStart() : 0,
                journal.isActive() && journal.file().hasFile() ? journal.file().lagBytes() : 0,
                clients,
                keys,
                tables);
    }

    /// Resident memory of the process; 0 if the system does not provide it.
    private static long resident() {
        try {
            var found = RESIDENT.matcher(Files.readString(STATUS));
            return found.find() ? Long.parseLong(found.group(1)) * 1024 : 0;
        } catch (IOException e) {
            return 0;
        }
    }

    static long systemBytes() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof com.sun.management.OperatingSystemMXBean system
                ? system.getTotalMemorySize()
                : 0;
    }
}
