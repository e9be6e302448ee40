package io.redpoll.node.introspection;

import com.google.common.base.Ascii;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.memory.Swap;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.scripting.Functions;
import io.redpoll.node.scripting.ScriptCache;
import io.redpoll.node.store.Defragmenter;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MemoryCeiling;

/// INFO memory, from [MemoryFacts].
public final class MemorySection implements InfoSection {
    private final MemoryFacts memoryFacts;
    private final KeyspaceConfig config;
    private final ScriptCache scriptCache;
    private final Functions functions;
    private final Keyspace keyspace;
    private final Defragmenter defragmenter;

    public MemorySection(
            MemoryFacts memoryFacts,
            KeyspaceConfig config,
            ScriptCache scriptCache,
            Functions functions,
            Keyspace keyspace,
            Defragmenter defragmenter) {
        this.keyspace = keyspace;
        this.defragmenter = defragmenter;
        this.memoryFacts = memoryFacts;
        this.config = config;
        this.scriptCache = scriptCache;
        this.functions = functions;
    }

    @Override
    public String title() {
        return "Memory";
    }

    @Override
    public void writeFields(InfoLines to) {
        var usage = memoryFacts.currentUsage();
        to.addBytesAndHumanFields("used_memory", usage.usedBytes())
                .addBytesAndHumanFields("used_memory_rss", usage.residentBytes())
                .addBytesAndHumanFields("used_memory_peak", usage.peakBytes())
                .addField("used_memory_peak_time", memoryFacts.peakAtMs() / 1000)
                .addPercentField("used_memory_peak_perc", usage.usedBytes(), usage.peakBytes())
                .addField("used_memory_overhead", usage.overheadBytes())
                .addField("used_memory_startup", usage.startupBytes())
                .addField("used_memory_dataset", usage.datasetBytes())
                .addPercentField("used_memory_dataset_perc", usage.datasetBytes(), usage.bytesAboveStartupUsage())
                .addBytesAndHumanFields("used_memory_heap", usage.heapBytes())
                .addField("used_memory_journal", usage.journalBytes())
                .addField("used_memory_buffers", usage.nettyDirectBytes())
                .addField("used_memory_jvm", usage.jvmOverheadBytes())
                .addField("allocator_allocated", usage.usedBytes())
                .addField("allocator_active", usage.allocatorReservedBytes())
                .addField("allocator_resident", usage.allocatorReservedBytes() - Swap.PROCESS.swappedBytes())
                .addField("allocator_swapped", Swap.PROCESS.swappedBytes())
                .addBytesAndHumanFields("total_system_memory", MemoryFacts.totalSystemBytes());
        to.addField("mem_ceiling", MemoryCeiling.PROCESS.bytes());
        for (var budget : HeapBudget.values()) {
            to.addField("mem_heap_" + Ascii.toLowerCase(budget.name()), budget.usedBytes());
        }
        writeScriptFields(to);
        to.addBytesAndHumanFields("maxmemory", config.maxmemoryBytes())
                .addField(
                        "maxmemory_policy",
                        Ascii.toLowerCase(config.policy().name()).replace('_', '-'));
        writeFragmentationFields(usage, to);
        to.addField("mem_not_counted_for_evict", 0)
                .addField("mem_replication_backlog", usage.backlogBytes())
                .addField("mem_total_replication_buffers", usage.backlogBytes())
                .addField("mem_clients_slaves", 0)
                .addField("mem_clients_normal", usage.clientBufferBytes())
                .addField("mem_clients_normal_unshared", usage.clientBufferBytes())
                .addField("mem_cluster_links", 0)
                .addField("mem_aof_buffer", usage.aofPendingBytes())
                .addField("mem_allocator", "redpoll-slab")
                .addField("active_defrag_running", defragmenter.statistics().cpuPercent())
                .addField("lazyfree_pending_objects", keyspace.lazyFreePendingCount())
                .addField("lazyfreed_objects", keyspace.lazyFreedCount());
    }

    private void writeScriptFields(InfoLines to) {
        long functionSourceBytes = functions.totalSourceBytes();
        to.addField("used_memory_lua", 0)
                .addField("used_memory_vm_eval", 0)
                .addField("used_memory_lua_human", "0B")
                .addField("used_memory_scripts_eval", scriptCache.heapBytes())
                .addField("number_of_cached_scripts", scriptCache.count())
                .addField("number_of_functions", functions.functionCount())
                .addField("number_of_libraries", functions.libraryCount())
                .addField("used_memory_vm_functions", 0)
                .addBytesAndHumanFields("used_memory_vm_total", 0)
                .addField("used_memory_functions", functionSourceBytes)
                .addBytesAndHumanFields("used_memory_scripts", scriptCache.heapBytes() + functionSourceBytes);
    }

    /// The fragmentation fields leave out the JVM's own memory, because monitoring tools warn if these values are high.
    private static void writeFragmentationFields(MemoryFacts.Now usage, InfoLines to) {
        to.addField("allocator_frag_ratio", ratio(usage.allocatorReservedBytes(), usage.usedBytes()), 2)
                .addField("allocator_frag_bytes", usage.allocatorReservedBytes() - usage.usedBytes())
                .addField("allocator_rss_ratio", 1, 2)
                .addField("allocator_rss_bytes", 0)
                .addField("rss_overhead_ratio", ratio(usage.residentBytes(), usage.allocatorReservedBytes()), 2)
                .addField("rss_overhead_bytes", usage.residentBytes() - usage.allocatorReservedBytes())
                .addField("mem_fragmentation_ratio", ratio(usage.allocatorReservedBytes(), usage.usedBytes()), 2)
                .addField("mem_fragmentation_bytes", usage.allocatorReservedBytes() - usage.usedBytes());
    }

    static double ratio(long part, long whole) {
        return whole == 0 ? 0 : part / (double) whole;
    }
}
