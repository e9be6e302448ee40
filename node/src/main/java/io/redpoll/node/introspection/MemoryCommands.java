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
    private static final long SAMPLES_DEFAULT = 5;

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
        long samples = SAMPLES_DEFAULT;
        var options = call.optionsFrom(3);
        while (options.next()) {
            if (!options.is("SAMPLES") || !options.hasArgumentsLeft(1)) {
                throw SYNTAX;
            }
            samples = options.nextLong();
            if (samples < 0) {
                throw SYNTAX;
            }
        }
        call.expectWork(samples == 0 ? Long.MAX_VALUE : samples);
        long bytes = call.keys().memoryUsageBytes(call.at(2), samples == 0 ? Long.MAX_VALUE : samples);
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
        var now = memoryFacts.currentUsage();
        var statsBeforeDatabases = new LinkedHashMap<String, Number>();
        statsBeforeDatabases.put("peak.allocated", now.peakBytes());
        statsBeforeDatabases.put("total.allocated", now.usedBytes());
        statsBeforeDatabases.put("startup.allocated", now.startupBytes());
        statsBeforeDatabases.put("replication.backlog", now.backlogBytes());
        statsBeforeDatabases.put("clients.slaves", 0L);
        statsBeforeDatabases.put("clients.normal", now.clientBufferBytes());
        statsBeforeDatabases.put("cluster.links", 0L);
        statsBeforeDatabases.put("aof.buffer", now.aofPendingBytes());
        statsBeforeDatabases.put("lua.caches", 0L);
        statsBeforeDatabases.put("functions.caches", 0L);
        var statsAfterDatabases = totalStats(now);
        int replyStart = call.reply().size();
        replyStats(statsBeforeDatabases, call);
        int databases = 0; // counted as they are written, because other threads may empty them
        for (int db = 0; db < keyspace.databaseCount(); db++) {
            if (keyspace.keyCount(db) > 0) {
                databases++;
                call.reply().bulk("db." + db);
                call.reply().map(3);
                replyStats(Map.of("overhead.hashtable.main", keyspace.tableBytes(db)), call);
                replyStats(Map.of("overhead.hashtable.expires", 0L), call);
                replyStats(Map.of("overhead.hashtable.slot-to-keys", 0L), call);
            }
        }
        replyStats(statsAfterDatabases, call);
        call.reply().insertMapHeader(replyStart, statsBeforeDatabases.size() + databases + statsAfterDatabases.size());
    }

    private static Map<String, Number> totalStats(MemoryFacts.Now now) {
        var totals = new LinkedHashMap<String, Number>();
        totals.put("overhead.total", now.overheadBytes());
        totals.put("keys.count", now.keyCount());
        totals.put("keys.bytes-per-key", now.keyCount() == 0 ? 0 : now.usedSinceStartupBytes() / now.keyCount());
        totals.put("dataset.bytes", now.datasetBytes());
        totals.put("dataset.percentage", now.datasetBytes() * 100.0 / now.usedSinceStartupBytes());
        totals.put("peak.percentage", 100 * MemorySection.ratio(now.usedBytes(), now.peakBytes()));
        totals.put("allocator.allocated", now.usedBytes());
        totals.put("allocator.active", now.allocatorReservedBytes());
        totals.put("allocator.resident", now.allocatorReservedBytes());
        totals.put("allocator-fragmentation.ratio", MemorySection.ratio(now.allocatorReservedBytes(), now.usedBytes()));
        totals.put("allocator-fragmentation.bytes", now.allocatorReservedBytes() - now.usedBytes());
        totals.put("allocator-rss.ratio", 1.0);
        totals.put("allocator-rss.bytes", 0L);
        totals.put("rss-overhead.ratio", MemorySection.ratio(now.residentBytes(), now.allocatorReservedBytes()));
        totals.put("rss-overhead.bytes", now.residentBytes() - now.allocatorReservedBytes());
        totals.put("fragmentation", MemorySection.ratio(now.allocatorReservedBytes(), now.usedBytes()));
        totals.put("fragmentation.bytes", now.allocatorReservedBytes() - now.usedBytes());
        return totals;
    }

    private static void replyStats(Map<String, Number> facts, Call call) {
        facts.forEach((name, value) -> {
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
        var now = memoryFacts.currentUsage();
        var report = new StringBuilder();
        if (now.usedBytes() < 5 * MIB) {
            report.append("There is too little data to say anything about it.\n");
        } else {
            if (now.peakBytes() > now.usedBytes() * 1.5) {
                report.append(String.format(
                        Locale.ROOT,
                        "- Peak: at most %,d bytes were in use, now %,d are. Empty memory goes back to the system by"
                                + " regions.\n",
                        now.peakBytes(),
                        now.usedBytes()));
            }
            if (now.allocatorReservedBytes() > now.usedBytes() * 1.4
                    && now.allocatorReservedBytes() - now.usedBytes() > 10 * MIB) {
                report.append(String.format(
                        Locale.ROOT,
                        "- Fragmentation: the allocator holds %,d bytes for %,d in use.\n",
                        now.allocatorReservedBytes(),
                        now.usedBytes()));
            }
            if (now.clientBufferBytes() > now.usedBytes() / 10) {
                report.append(String.format(
                        Locale.ROOT,
                        "- Clients: %,d bytes wait in buffers; CLIENT LIST shows whose.\n",
                        now.clientBufferBytes()));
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
        var now = memoryFacts.currentUsage();
        call.reply()
                .verbatim(
                        "txt",
                        "Allocated: %d\nHeld from the system: %d\nHeap of the program: %d\n"
                                .formatted(now.usedBytes(), now.allocatorReservedBytes(), now.heapBytes()));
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
