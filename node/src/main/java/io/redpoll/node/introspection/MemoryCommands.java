package io.redpoll.node.introspection;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.STALE;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.store.Defragmenter;
import io.redpoll.node.store.Keyspace;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/// MEMORY: how memory is used.
public final class MemoryCommands implements Family {
    private static final long MIB = 1 << 20;
    private static final long SAMPLED_ELEMENTS_DEFAULT = 5;

    private final MemoryFacts memoryFacts;
    private final Keyspace keyspace;
    private final Defragmenter defragmenter;

    public MemoryCommands(MemoryFacts memoryFacts, Keyspace keyspace, Defragmenter defragmenter) {
        this.defragmenter = defragmenter;
        this.memoryFacts = memoryFacts;
        this.keyspace = keyspace;
    }

    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command memory = declareContainer("memory")
            .does("Commands about memory.")
            .since("4.0.0", "Depends on the subcommand.")
            .asContainer();

    final Command memoryUsage = reads("memory|usage key [SAMPLES count:integer]")
            .does("Returns the memory of a key and its value, in bytes.")
            .since("4.0.0", "O(N) where N is the number of samples")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::memoryUsage);

    /// Replies with the allocated bytes, including those of the table's entry; nil if there is no key. For a
    /// collection, the size is estimated from five elements, or as many as SAMPLES says; 0 for all.
    void memoryUsage(Call call) {
        long sampledElementCount = SAMPLED_ELEMENTS_DEFAULT;
        var options = call.optionsFrom(3);
        while (options.next()) {
            if (!options.is("SAMPLES") || !options.hasArgumentsLeft(1)) {
                throw SYNTAX;
            }
            sampledElementCount = options.nextLong();
            if (sampledElementCount < 0) {
                throw SYNTAX;
            }
        }
        call.expectWork(sampledElementCount == 0 ? Long.MAX_VALUE : sampledElementCount);
        long bytes = call.keys()
                .memoryUsageBytes(call.at(2), sampledElementCount == 0 ? Long.MAX_VALUE : sampledElementCount);
        if (bytes < 0) {
            call.reply().nil();
        } else {
            call.reply().integer(bytes);
        }
    }

    final Command memoryStats = runs("memory|stats")
            .does("Returns statistics about the use of memory.")
            .since("4.0.0", "O(N) where N is the number of databases")
            .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special")
            .by(this::memoryStats);

    /// Replies with a map with Redis's names. Each database that has keys is an entry with a map of its own.
    void memoryStats(Call call) {
        var usage = memoryFacts.currentUsage();
        var leadingStats = new LinkedHashMap<String, Number>();
        leadingStats.put("peak.allocated", usage.peakBytes());
        leadingStats.put("total.allocated", usage.usedBytes());
        leadingStats.put("startup.allocated", usage.startupBytes());
        leadingStats.put("replication.backlog", usage.backlogBytes());
        leadingStats.put("clients.slaves", 0L);
        leadingStats.put("clients.normal", usage.clientBufferBytes());
        leadingStats.put("cluster.links", 0L);
        leadingStats.put("aof.buffer", usage.aofPendingBytes());
        leadingStats.put("lua.caches", 0L);
        leadingStats.put("functions.caches", 0L);
        var trailingStats = totalStats(usage);
        int replyStart = call.reply().size();
        replyStats(leadingStats, call);
        int nonEmptyDatabaseCount = 0; // counted as they are written, because other threads may empty them
        for (int db = 0; db < keyspace.databaseCount(); db++) {
            if (keyspace.keyCount(db) > 0) {
                nonEmptyDatabaseCount++;
                call.reply().bulk("db." + db);
                call.reply().map(3);
                replyStats(Map.of("overhead.hashtable.main", keyspace.tableBytes(db)), call);
                replyStats(Map.of("overhead.hashtable.expires", 0L), call);
                replyStats(Map.of("overhead.hashtable.slot-to-keys", 0L), call);
            }
        }
        replyStats(trailingStats, call);
        call.reply().insertMapHeader(replyStart, leadingStats.size() + nonEmptyDatabaseCount + trailingStats.size());
    }

    private static Map<String, Number> totalStats(MemoryFacts.Now usage) {
        var totals = new LinkedHashMap<String, Number>();
        totals.put("overhead.total", usage.overheadBytes());
        totals.put("keys.count", usage.keyCount());
        totals.put("keys.bytes-per-key", usage.keyCount() == 0 ? 0 : usage.bytesAboveStartupUsage() / usage.keyCount());
        totals.put("dataset.bytes", usage.datasetBytes());
        totals.put("dataset.percentage", usage.datasetBytes() * 100.0 / usage.bytesAboveStartupUsage());
        totals.put("peak.percentage", 100 * MemorySection.ratio(usage.usedBytes(), usage.peakBytes()));
        totals.put("allocator.allocated", usage.usedBytes());
        totals.put("allocator.active", usage.allocatorReservedBytes());
        totals.put("allocator.resident", usage.allocatorReservedBytes());
        totals.put(
                "allocator-fragmentation.ratio",
                MemorySection.ratio(usage.allocatorReservedBytes(), usage.usedBytes()));
        totals.put("allocator-fragmentation.bytes", usage.allocatorReservedBytes() - usage.usedBytes());
        totals.put("allocator-rss.ratio", 1.0);
        totals.put("allocator-rss.bytes", 0L);
        totals.put("rss-overhead.ratio", MemorySection.ratio(usage.residentBytes(), usage.allocatorReservedBytes()));
        totals.put("rss-overhead.bytes", usage.residentBytes() - usage.allocatorReservedBytes());
        totals.put("fragmentation", MemorySection.ratio(usage.allocatorReservedBytes(), usage.usedBytes()));
        totals.put("fragmentation.bytes", usage.allocatorReservedBytes() - usage.usedBytes());
        return totals;
    }

    private static void replyStats(Map<String, Number> statsByName, Call call) {
        statsByName.forEach((name, value) -> {
            call.reply().bulk(name);
            if (value instanceof Double real) {
                call.reply().real(real == Math.rint(real) ? Long.toString(real.longValue()) : Double.toString(real));
            } else {
                call.reply().integer(value.longValue());
            }
        });
    }

    final Command memoryDoctor = runs("memory|doctor")
            .does("Reports problems with the use of memory.")
            .since("4.0.0", "O(1)")
            .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special")
            .by(this::memoryDoctor);

    /// Replies with text.
    void memoryDoctor(Call call) {
        var usage = memoryFacts.currentUsage();
        var report = new StringBuilder();
        if (usage.usedBytes() < 5 * MIB) {
            report.append("There is too little data to say anything about it.\n");
        } else {
            if (usage.peakBytes() > usage.usedBytes() * 1.5) {
                report.append(String.format(
                        Locale.ROOT,
                        "- Peak: at most %,d bytes were in use, now %,d are. Empty memory goes back to the system by"
                                + " regions.\n",
                        usage.peakBytes(),
                        usage.usedBytes()));
            }
            if (usage.allocatorReservedBytes() > usage.usedBytes() * 1.4
                    && usage.allocatorReservedBytes() - usage.usedBytes() > 10 * MIB) {
                report.append(String.format(
                        Locale.ROOT,
                        "- Fragmentation: the allocator holds %,d bytes for %,d in use.\n",
                        usage.allocatorReservedBytes(),
                        usage.usedBytes()));
            }
            if (usage.clientBufferBytes() > usage.usedBytes() / 10) {
                report.append(String.format(
                        Locale.ROOT,
                        "- Clients: %,d bytes wait in buffers; CLIENT LIST shows whose.\n",
                        usage.clientBufferBytes()));
            }
            if (report.isEmpty()) {
                report.append("Nothing about the memory is remarkable.\n");
            }
        }
        call.reply().verbatim("txt", report.toString());
    }

    final Command memoryMallocStats = runs("memory|malloc-stats")
            .does("Returns the statistics of the allocator.")
            .since("4.0.0", "O(1)")
            .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special")
            .by(this::memoryMallocStats);

    /// Replies with text.
    void memoryMallocStats(Call call) {
        var usage = memoryFacts.currentUsage();
        call.reply()
                .verbatim(
                        "txt",
                        "Allocated: %d\nHeld from the system: %d\nHeap of the program: %d\n"
                                .formatted(usage.usedBytes(), usage.allocatorReservedBytes(), usage.heapBytes()));
    }

    final Command memoryPurge = runs("memory|purge")
            .does("Returns free memory to the operating system.")
            .since("4.0.0", "O(1)")
            .tips("request_policy:all_shards", "response_policy:all_succeeded")
            .by(this::memoryPurge);

    /// Replies with OK.
    void memoryPurge(Call call) {
        defragmenter.requestMemoryPurge();
        call.reply().ok();
    }

    final Command memoryHelp = runs("memory|help", LOADING, STALE)
            .does(CommandHelp.HELP_SUMMARY)
            .since("4.0.0", "O(1)")
            .by(CommandHelp::replyWithHelp);
}
