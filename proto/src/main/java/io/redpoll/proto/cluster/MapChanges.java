package io.redpoll.proto.cluster;

import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.MapChange;
import io.redpoll.proto.rpc.Splice;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/// The difference between two cluster maps, so that a node need not get the whole map after each change.
public final class MapChanges {
    private MapChanges() {}

    /// The change that turns one map into another; empty if they differ in a way that only a whole map can express.
    public static Optional<MapChange> between(ClusterMap before, ClusterMap after) {
        var added = ClusterMap.newBuilder().setVersion(after.getVersion());
        if (!after.getUsers().equals(before.getUsers())) {
            added.setUsers(after.getUsers());
        }
        var change = MapChange.newBuilder()
                .setAfter(before.getVersion())
                .addAllNodes(computeSplices(before.getNodesList(), after.getNodesList(), added::addNodes))
                .addAllShards(computeSplices(before.getShardsList(), after.getShardsList(), added::addShards))
                .addAllSentinels(
                        computeSplices(before.getSentinelsList(), after.getSentinelsList(), added::addSentinels))
                .addAllMoves(computeSplices(before.getMovesList(), after.getMovesList(), added::addMoves))
                .addAllTransfers(
                        computeSplices(before.getTransfersList(), after.getTransfersList(), added::addTransfers))
                .setAdded(added)
                .build();
        return apply(before, change).equals(after) ? Optional.of(change) : Optional.empty();
    }

    /// Lists of the same size get a splice for each entry that differs. Other lists get one splice for all between
    /// their common beginning and their common end.
    private static <T> List<Splice> computeSplices(List<T> before, List<T> after, Consumer<T> onAddedEntry) {
        var splices = new ArrayList<Splice>();
        int common = Math.min(before.size(), after.size());
        if (before.size() == after.size()) {
            for (int i = 0; i < common; i++) {
                if (!before.get(i).equals(after.get(i))) {
                    splices.add(splice(i, 1, 1));
                    onAddedEntry.accept(after.get(i));
                }
            }
            return List.copyOf(splices);
        }
        int head = 0;
        while (head < common && before.get(head).equals(after.get(head))) {
            head++;
        }
        int tail = 0;
        while (head + tail < common
                && before.get(before.size() - 1 - tail).equals(after.get(after.size() - 1 - tail))) {
            tail++;
        }
        after.subList(head, after.size() - tail).forEach(onAddedEntry);
        return List.of(splice(head, before.size() - head - tail, after.size() - head - tail));
    }

    private static Splice splice(int index, int removed, int added) {
        return Splice.newBuilder()
                .setIndex(index)
                .setRemoved(removed)
                .setAdded(added)
                .build();
    }

    /// The map after a change. It shares all unchanged entries with the former map.
    ///
    /// @throws IllegalArgumentException if the change was made for another map
    public static ClusterMap apply(ClusterMap before, MapChange change) {
        if (change.getAfter() != before.getVersion()) {
            throw new IllegalArgumentException(
                    "it follows version " + change.getAfter() + ", not version " + before.getVersion());
        }
        var added = change.getAdded();
        var map = ClusterMap.newBuilder()
                .setVersion(added.getVersion())
                .addAllNodes(applySplices(before.getNodesList(), change.getNodesList(), added.getNodesList()))
                .addAllShards(applySplices(before.getShardsList(), change.getShardsList(), added.getShardsList()))
                .addAllSentinels(
                        applySplices(before.getSentinelsList(), change.getSentinelsList(), added.getSentinelsList()))
                .addAllMoves(applySplices(before.getMovesList(), change.getMovesList(), added.getMovesList()))
                .addAllTransfers(
                        applySplices(before.getTransfersList(), change.getTransfersList(), added.getTransfersList()));
        if (added.hasUsers() || before.hasUsers()) {
            map.setUsers(added.hasUsers() ? added.getUsers() : before.getUsers());
        }
        return map.build();
    }

    private static <T> List<T> applySplices(List<T> before, List<Splice> splices, List<T> added) {
        if (splices.isEmpty()) {
            return before;
        }
        var after = new ArrayList<T>(before.size() + added.size());
        int read = 0;
        int taken = 0;
        for (var splice : splices) {
            if (splice.getIndex() < read
                    || splice.getRemoved() < 0
                    || splice.getRemoved() > before.size() - splice.getIndex()
                    || splice.getAdded() < 0
                    || splice.getAdded() > added.size() - taken) {
                throw new IllegalArgumentException("it names entries that do not exist");
            }
            after.addAll(before.subList(read, splice.getIndex()));
            after.addAll(added.subList(taken, taken + splice.getAdded()));
            read = splice.getIndex() + splice.getRemoved();
            taken += splice.getAdded();
        }
        after.addAll(before.subList(read, before.size()));
        return after;
    }

    /// Tells apart maps with the same version, such as those of two clusters.
    public static int checksum(ClusterMap map) {
        var checksum = new CRC32C();
        checksum.update(map.toByteArray());
        return (int) checksum.getValue();
    }
}
