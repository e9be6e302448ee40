package io.redpoll.chaos.history;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;

/// Which node was seen as the master of which shard in which epoch. Safe for use by several threads.
public final class MastersByEpoch {
    /// A shard in one epoch, which must have at most one master.
    public record ShardEpoch(String shard, long epoch) {}

    private final Map<ShardEpoch, Set<String>> masters = new ConcurrentHashMap<>();

    public void add(String shard, long epoch, String master) {
        masters.computeIfAbsent(new ShardEpoch(shard, epoch), shardEpoch -> new ConcurrentSkipListSet<>())
                .add(master);
    }

    /// Number of pairs of shard and epoch that were seen.
    public int count() {
        return masters.size();
    }

    /// The pairs of shard and epoch that had more than one master (split brain), each with these masters.
    public Map<String, Set<String>> split() {
        var split = new TreeMap<String, Set<String>>();
        masters.forEach((shardEpoch, who) -> {
            if (who.size() > 1) {
                split.put(shardEpoch.toString(), new TreeSet<>(who));
            }
        });
        return split;
    }
}
