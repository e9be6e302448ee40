package io.redpoll.chaos.cluster;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// A cluster according to one node: the parsed reply of CLUSTER NODES.
///
/// @param entries all nodes that this node knows, in the order of the reply
public record Topology(List<Entry> entries) {
    /// One node of the cluster.
    ///
    /// @param masterId empty for a master
    public record Entry(String id, String address, List<String> flags, String masterId, List<String> slots) {
        public boolean isMaster() {
            return flags.contains("master");
        }

        public boolean isFailing() {
            return flags.contains("fail");
        }
    }

    /// Asks a node.
    public static Topology of(ClusterServer node) throws IOException {
        return parse(String.valueOf(Wire.ask(node, "CLUSTER", "NODES")));
    }

    public static Topology parse(String nodes) {
        var entries = new ArrayList<Entry>();
        for (var line : nodes.lines().toList()) {
            var words = line.split(" ", -1);
            if (words.length < 8) {
                throw new IllegalArgumentException("not a line of CLUSTER NODES: " + line);
            }
            entries.add(new Entry(
                    words[0],
                    words[1].substring(0, words[1].indexOf('@')),
                    List.of(words[2].split(",", -1)),
                    words[3].equals("-") ? "" : words[3],
                    Arrays.stream(words).skip(8).toList()));
        }
        return new Topology(entries);
    }

    public List<Entry> masters() {
        return entries.stream()
                .filter(entry -> entry.isMaster() && !entry.slots().isEmpty())
                .toList();
    }

    public List<Entry> replicasOf(Entry master) {
        return entries.stream()
                .filter(entry -> entry.masterId().equals(master.id()))
                .toList();
    }

    /// The slots that have a master.
    public BitSet servedSlots() {
        var served = new BitSet();
        for (var master : masters()) {
            for (var range : master.slots()) {
                var ends = range.split("-", -1);
                served.set(Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]) + 1);
            }
        }
        return served;
    }

    /// The slots of a master.
    public BitSet slotsOf(ClusterServer master) {
        return new Topology(entries.stream()
                        .filter(entry -> entry.address().equals(master.address()))
                        .toList())
                .servedSlots();
    }

    /// The address of the master for each range of slots, in order. Equal for two nodes if they agree.
    public Map<String, String> owners() {
        var owners = new TreeMap<String, String>();
        for (var master : masters()) {
            for (var range : master.slots()) {
                owners.put(range, master.address());
            }
        }
        return owners;
    }
}
