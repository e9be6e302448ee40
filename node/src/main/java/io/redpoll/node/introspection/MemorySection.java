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
    private final MemoryFacts facts;
    private final KeyspaceConfig config;
    private final ScriptCache scripts;
    private final Functions functions;
    private final Keyspace keyspace;
    private final Defragmenter defragmenter;

    public MemorySection(
            MemoryFacts facts,
            KeyspaceConfig config,
            ScriptCache scripts,
            Functions functions,
            Keyspace keyspace,
            Defragmenter defragmenter) {
        this.keyspace = keyspace;
        this.defragmenter = defragmenter;
        this.facts = facts;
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
        var now = facts.now();
        to.bytesWithHuman("used_memory", now.used())
                .bytesWithHuman("used_memory_rss", now.resident())
                .bytesWithHuman("used_memory_peak", now.peak())
                .percentLine("used_memory_peak_perc", now.used(), now.peak())
                .line("used_memory_overhead", now.overhead())
                .line("used_memory_startup", now.atStart())
                .line("used_memory_dataset", now.dataset())
                .percentLine("used_memory_dataset_perc", now.dataset(), now.net())
                .bytesWithHuman("used_memory_heap", now.heap())
                .line("used_memory_journal", now.journal())
                .line("used_memory_buffers", now.buffers())
                .line("used_memory_jvm", now.jvm())
                .line("allocator_allocated", now.used())
                .line("allocator_active", now.reserved())
                .line("allocator_resident", now.reserved() - Swap.PROCESS.swappedBytes())
                .line("allocator_swapped", Swap.PROCESS.swappedBytes())
                .bytesWithHuman("total_system_memory", MemoryFacts.systemBytes());
        to.line("mem_ceiling", MemoryCeiling.PROCESS.bytes());
        for (var owner : HeapBudget.values()) {
            to.line("mem_heap_" + Ascii.toLowerCase(owner.name()), owner.usedBytes());
        }
        writeScripts(to);
        to.bytesWithHuman("maxmemory", config.maxmemoryBytes())
                .line(
                        "maxmemory_policy",
                        Ascii.toLowerCase(config.policy().name()).replace('_', '-'));
        writeRatios(now, to);
        to.line("mem_not_counted_for_evict", 0)
                .line("mem_replication_backlog", now.backlog())
                .line("mem_total_replication_buffers", now.backlog())
                .line("mem_clients_slaves", 0)
                .line("mem_clients_normal", now.clients())
                .line("mem_cluster_links", 0)
                .line("mem_aof_buffer", now.unwritten())
                .line("mem_allocator", "redpoll-slab")
                .line("active_defrag_running", defragmenter.statistics().cpuPercent())
                .line("lazyfree_pending_objects", keyspace.lazyFreePendingCount())
                .line("lazyfreed_objects", keyspace.lazyFreedCount());
    }

    private void writeScripts(InfoLines to) {
        long ofFunctions = functions.textBytes();
        to.line("used_memory_lua", 0)
                .line("used_memory_vm_eval", 0)
                .line("used_memory_lua_human", "0B")
                .line("used_memory_scripts_eval", scripts.heapBytes())
                .line("number_of_cached_scripts", scripts.count())
                .line("number_of_functions", functions.functionCount())
                .line("number_of_libraries", functions.libraryCount())
                .line("used_memory_vm_functions", 0)
                .bytesWithHuman("used_memory_vm_total", 0)
                .line("used_memory_functions", ofFunctions)
                .bytesWithHuman("used_memory_scripts", scripts.heapBytes() + ofFunctions);
    }

    /// The fragmentation fields leave out the JVM's own memory, because monitoring tools warn if these values are high.
    private static void writeRatios(MemoryFacts.Now now, InfoLines to) {
        to.line("allocator_frag_ratio", ratio(now.reserved(), now.used()), 2)
                .line("allocator_frag_bytes", now.reserved() - now.used())
                .line("allocator_rss_ratio", 1, 2)
                .line("allocator_rss_bytes", 0)
                .line("rss_overhead_ratio", ratio(now.resident(), now.reserved()), 2)
                .line("rss_overhead_bytes", now.resident() - now.reserved())
                .line("mem_fragmentation_ratio", ratio(now.reserved(), now.used()), 2)
                .line("mem_fragmentation_bytes", now.reserved() - now.used());
    }

    static double ratio(long part, long whole) {
        return whole == 0 ? 0 : part / (double) whole;
    }
}
