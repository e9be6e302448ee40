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
    private final ScriptCache scripts;
    private final Functions functions;
    private final Keyspace keyspace;
    private final Defragmenter defragmenter;

    public MemorySection(
            MemoryFacts memoryFacts,
            KeyspaceConfig config,
            ScriptCache scripts,
            Functions functions,
            Keyspace keyspace,
            Defragmenter defragmenter) {
        this.keyspace = keyspace;
        this.defragmenter = defragmenter;
        this.memoryFacts = memoryFacts;
        this.config = config;
        this.scripts = scripts;
        this.functions = functions;
    }

    @Override
    public String title() {
        return "Memory";
    }

    @Override
    public void writeFields(InfoLines to) {
        var now = memoryFacts.currentUsage();
        to.addBytesAndHumanFields("used_memory", now.usedBytes())
                .addBytesAndHumanFields("used_memory_rss", now.residentBytes())
                .addBytesAndHumanFields("used_memory_peak", now.peakBytes())
                .addPercentField("used_memory_peak_perc", now.usedBytes(), now.peakBytes())
                .addField("used_memory_overhead", now.overheadBytes())
                .addField("used_memory_startup", now.startupBytes())
                .addField("used_memory_dataset", now.datasetBytes())
                .addPercentField("used_memory_dataset_perc", now.datasetBytes(), now.usedSinceStartupBytes())
                .addBytesAndHumanFields("used_memory_heap", now.heapBytes())
                .addField("used_memory_journal", now.journalBytes())
                .addField("used_memory_buffers", now.nettyDirectBytes())
                .addField("used_memory_jvm", now.jvmOverheadBytes())
                .addField("allocator_allocated", now.usedBytes())
                .addField("allocator_active", now.allocatorReservedBytes())
                .addField("allocator_resident", now.allocatorReservedBytes() - Swap.PROCESS.swappedBytes())
                .addField("allocator_swapped", Swap.PROCESS.swappedBytes())
                .addBytesAndHumanFields("total_system_memory", MemoryFacts.totalSystemBytes());
        to.addField("mem_ceiling", MemoryCeiling.PROCESS.bytes());
        for (var owner : HeapBudget.values()) {
            to.addField("mem_heap_" + Ascii.toLowerCase(owner.name()), owner.usedBytes());
        }
        writeScriptFields(to);
        to.addBytesAndHumanFields("maxmemory", config.maxmemoryBytes())
                .addField(
                        "maxmemory_policy",
                        Ascii.toLowerCase(config.policy().name()).replace('_', '-'));
        writeFragmentationFields(now, to);
        to.addField("mem_not_counted_for_evict", 0)
                .addField("mem_replication_backlog", now.backlogBytes())
                .addField("mem_total_replication_buffers", now.backlogBytes())
                .addField("mem_clients_slaves", 0)
                .addField("mem_clients_normal", now.clientBufferBytes())
                .addField("mem_cluster_links", 0)
                .addField("mem_aof_buffer", now.aofPendingBytes())
                .addField("mem_allocator", "redpoll-slab")
                .addField("active_defrag_running", defragmenter.statistics().cpuPercent())
                .addField("lazyfree_pending_objects", keyspace.lazyFreePendingCount())
                .addField("lazyfreed_objects", keyspace.lazyFreedCount());
    }

    private void writeScriptFields(InfoLines to) {
        long functionBytes = functions.totalSourceBytes();
        to.addField("used_memory_lua", 0)
                .addField("used_memory_vm_eval", 0)
                .addField("used_memory_lua_human", "0B")
                .addField("used_memory_scripts_eval", scripts.heapBytes())
                .addField("number_of_cached_scripts", scripts.count())
                .addField("number_of_functions", functions.functionCount())
                .addField("number_of_libraries", functions.libraryCount())
                .addField("used_memory_vm_functions", 0)
                .addBytesAndHumanFields("used_memory_vm_total", 0)
                .addField("used_memory_functions", functionBytes)
                .addBytesAndHumanFields("used_memory_scripts", scripts.heapBytes() + functionBytes);
    }

    /// The fragmentation fields leave out the JVM's own memory, because monitoring tools warn if these values are high.
    private static void writeFragmentationFields(MemoryFacts.Now now, InfoLines to) {
        to.addField("allocator_frag_ratio", ratio(now.allocatorReservedBytes(), now.usedBytes()), 2)
                .addField("allocator_frag_bytes", now.allocatorReservedBytes() - now.usedBytes())
                .addField("allocator_rss_ratio", 1, 2)
                .addField("allocator_rss_bytes", 0)
                .addField("rss_overhead_ratio", ratio(now.residentBytes(), now.allocatorReservedBytes()), 2)
                .addField("rss_overhead_bytes", now.residentBytes() - now.allocatorReservedBytes())
                .addField("mem_fragmentation_ratio", ratio(now.allocatorReservedBytes(), now.usedBytes()), 2)
                .addField("mem_fragmentation_bytes", now.allocatorReservedBytes() - now.usedBytes());
    }

    static double ratio(long part, long whole) {
        return whole == 0 ? 0 : part / (double) whole;
    }
}
