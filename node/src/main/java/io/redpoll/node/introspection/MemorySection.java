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
    public void write(InfoLines to) {
        var now = memoryFacts.currentUsage();
        to.bytesAndHumanLines("used_memory", now.usedBytes())
                .bytesAndHumanLines("used_memory_rss", now.residentBytes())
                .bytesAndHumanLines("used_memory_peak", now.peakBytes())
                .percentLine("used_memory_peak_perc", now.usedBytes(), now.peakBytes())
                .line("used_memory_overhead", now.overheadBytes())
                .line("used_memory_startup", now.startupBytes())
                .line("used_memory_dataset", now.datasetBytes())
                .percentLine("used_memory_dataset_perc", now.datasetBytes(), now.usedSinceStartupBytes())
                .bytesAndHumanLines("used_memory_heap", now.heapBytes())
                .line("used_memory_journal", now.journalBytes())
                .line("used_memory_buffers", now.nettyDirectBytes())
                .line("used_memory_jvm", now.jvmOverheadBytes())
                .line("allocator_allocated", now.usedBytes())
                .line("allocator_active", now.allocatorReservedBytes())
                .line("allocator_resident", now.allocatorReservedBytes() - Swap.PROCESS.swappedBytes())
                .line("allocator_swapped", Swap.PROCESS.swappedBytes())
                .bytesAndHumanLines("total_system_memory", MemoryFacts.totalSystemBytes());
        to.line("mem_ceiling", MemoryCeiling.PROCESS.bytes());
        for (var owner : HeapBudget.values()) {
            to.line("mem_heap_" + Ascii.toLowerCase(owner.name()), owner.usedBytes());
        }
        writeScriptFields(to);
        to.bytesAndHumanLines("maxmemory", config.maxmemoryBytes())
                .line(
                        "maxmemory_policy",
                        Ascii.toLowerCase(config.policy().name()).replace('_', '-'));
        writeFragmentationFields(now, to);
        to.line("mem_not_counted_for_evict", 0)
                .line("mem_replication_backlog", now.backlogBytes())
                .line("mem_total_replication_buffers", now.backlogBytes())
                .line("mem_clients_slaves", 0)
                .line("mem_clients_normal", now.clientBufferBytes())
                .line("mem_cluster_links", 0)
                .line("mem_aof_buffer", now.aofPendingBytes())
                .line("mem_allocator", "redpoll-slab")
                .line("active_defrag_running", defragmenter.statistics().cpuPercent())
                .line("lazyfree_pending_objects", keyspace.lazyFreePendingCount())
                .line("lazyfreed_objects", keyspace.lazyFreedCount());
    }

    private void writeScriptFields(InfoLines to) {
        long functionBytes = functions.totalSourceBytes();
        to.line("used_memory_lua", 0)
                .line("used_memory_vm_eval", 0)
                .line("used_memory_lua_human", "0B")
                .line("used_memory_scripts_eval", scripts.heapBytes())
                .line("number_of_cached_scripts", scripts.count())
                .line("number_of_functions", functions.functionCount())
                .line("number_of_libraries", functions.libraryCount())
                .line("used_memory_vm_functions", 0)
                .bytesAndHumanLines("used_memory_vm_total", 0)
                .line("used_memory_functions", functionBytes)
                .bytesAndHumanLines("used_memory_scripts", scripts.heapBytes() + functionBytes);
    }

    /// The fragmentation fields leave out the JVM's own memory, because monitoring tools warn if these values are high.
    private static void writeFragmentationFields(MemoryFacts.Now now, InfoLines to) {
        to.line("allocator_frag_ratio", ratio(now.allocatorReservedBytes(), now.usedBytes()), 2)
                .line("allocator_frag_bytes", now.allocatorReservedBytes() - now.usedBytes())
                .line("allocator_rss_ratio", 1, 2)
                .line("allocator_rss_bytes", 0)
                .line("rss_overhead_ratio", ratio(now.residentBytes(), now.allocatorReservedBytes()), 2)
                .line("rss_overhead_bytes", now.residentBytes() - now.allocatorReservedBytes())
                .line("mem_fragmentation_ratio", ratio(now.allocatorReservedBytes(), now.usedBytes()), 2)
                .line("mem_fragmentation_bytes", now.allocatorReservedBytes() - now.usedBytes());
    }

    static double ratio(long part, long whole) {
        return whole == 0 ? 0 : part / (double) whole;
    }
}
