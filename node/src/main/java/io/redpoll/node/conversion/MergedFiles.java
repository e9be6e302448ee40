package io.redpoll.node.conversion;

import io.redpoll.proto.rpc.SlotRange;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/// What the `nodes.conf` files of several nodes say together. They differ if the cluster changed while some nodes were
/// already stopped.
///
/// A node knows its own role best. The other files count only if its own is missing, or is from before its promotion.
/// Safe for any thread.
final class MergedFiles {
    private static final Comparator<NodeLine> OLDEST_FIRST = Comparator.comparingLong(NodeLine::configEpoch)
            .thenComparing(NodeLine::isMasterWithSlots)
            .thenComparing(line -> !line.isMaster());

    private final Set<String> nodeIds = new TreeSet<>();
    private final Map<String, NodeLine> ownLines = new HashMap<>();

    /// The newest line about each node in the files of the other nodes.
    private final Map<String, NodeLine> reportedLines = new HashMap<>();

    private final Map<String, NodeAddress> addresses = new HashMap<>();

    /// The nodes that at least one file shows as working.
    private final Set<String> workingIds = new HashSet<>();

    /// Adds a file. Nodes beyond [NodesFile#NODES_MAX] are left out.
    synchronized void add(NodesFile file) {
        for (var line : file.lines()) {
            if (nodeIds.size() < NodesFile.NODES_MAX || nodeIds.contains(line.id())) {
                add(line);
            }
        }
    }

    private void add(NodeLine line) {
        nodeIds.add(line.id());
        (line.isMyself() ? ownLines : reportedLines).merge(line.id(), line, MergedFiles::newer);
        if (line.address().isKnown()) {
            addresses.putIfAbsent(line.id(), line.address());
        }
        if (!line.isFailed()) {
            workingIds.add(line.id());
        }
    }

    private static NodeLine newer(NodeLine one, NodeLine other) {
        int order = OLDEST_FIRST.compare(one, other);
        return order == 0 ? one.withMoreSlots(other.slots()) : order > 0 ? one : other;
    }

    /// The ids of all nodes, in ascending order.
    synchronized List<String> nodeIds() {
        return List.copyOf(nodeIds);
    }

    synchronized boolean contains(String id) {
        return nodeIds.contains(id);
    }

    synchronized boolean hasFileOf(String id) {
        return ownLines.containsKey(id);
    }

    /// The line that counts for a known node.
    synchronized NodeLine lineOf(String id) {
        var own = ownLines.get(id);
        var reported = reportedLines.get(id);
        if (own == null || reported == null) {
            return Objects.requireNonNullElse(own, reported);
        }
        boolean wasPromoted =
                !own.isMaster() && reported.isMasterWithSlots() && reported.configEpoch() > own.configEpoch();
        return wasPromoted ? reported : own;
    }

    /// The slots that other nodes have last seen with a node.
    synchronized List<SlotRange> reportedSlotsOf(String id) {
        var reported = reportedLines.get(id);
        return reported == null ? List.of() : reported.slots();
    }

    synchronized Optional<NodeAddress> addressOf(String id) {
        return Optional.ofNullable(addresses.get(id));
    }

    /// Whether all files that have the node show it as failed.
    synchronized boolean isFailed(String id) {
        return !workingIds.contains(id);
    }
}
