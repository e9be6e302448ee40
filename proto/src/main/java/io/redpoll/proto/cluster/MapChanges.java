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
    public static Optional<MapChange> computeDiff(ClusterMap before, ClusterMap after) {
        var addedEntries = ClusterMap.newBuilder().setVersion(after.getVersion());
        if (!after.getUsers().equals(before.getUsers())) {
            addedEntries.setUsers(after.getUsers());
        }
        var change = MapChange.newBuilder()
                .setAfter(before.getVersion())
                .addAllNodes(computeSplices(before.getNodesList(), after.getNodesList(), addedEntries::addNodes))
                .addAllShards(computeSplices(before.getShardsList(), after.getShardsList(), addedEntries::addShards))
                .addAllSentinels(
                        computeSplices(before.getSentinelsList(), after.getSentinelsList(), addedEntries::addSentinels))
                .addAllMoves(computeSplices(before.getMovesList(), after.getMovesList(), addedEntries::addMoves))
                .addAllTransfers(
                        computeSplices(before.getTransfersList(), after.getTransfersList(), addedEntries::addTransfers))
                .setAdded(addedEntries)
                .build();
        return apply(before, change).equals(after) ? Optional.of(change) : Optional.empty();
    }

    /// Lists of the same size get a splice for each entry that differs. Other lists get one splice for all between
    /// their common beginning and their common end.
    private static <T> List<Splice> computeSplices(List<T> before, List<T> after, Consumer<T> onAddedEntry) {
        var splices = new ArrayList<Splice>();
        int shorterSize = Math.min(before.size(), after.size());
        if (before.size() == after.size()) {
            for (int i = 0; i < shorterSize; i++) {
                if (!before.get(i).equals(after.get(i))) {
                    splices.add(newSplice(i, 1, 1));
                    onAddedEntry.accept(after.get(i));
                }
            }
            return List.copyOf(splices);
        }
        int commonPrefixLength = 0;
        while (commonPrefixLength < shorterSize
                && before.get(commonPrefixLength).equals(after.get(commonPrefixLength))) {
            commonPrefixLength++;
        }
        int commonSuffixLength = 0;
        while (commonPrefixLength + commonSuffixLength < shorterSize
                && before.get(before.size() - 1 - commonSuffixLength)
                        .equals(after.get(after.size() - 1 - commonSuffixLength))) {
            commonSuffixLength++;
        }
        after.subList(commonPrefixLength, after.size() - commonSuffixLength).forEach(onAddedEntry);
        return List.of(newSplice(
                commonPrefixLength,
                before.size() - commonPrefixLength - commonSuffixLength,
                after.size() - commonPrefixLength - commonSuffixLength));
    }

    private static Splice newSplice(int index, int removedCount, int addedCount) {
        return Splice.newBuilder()
                .setIndex(index)
                .setRemoved(removedCount)
                .setAdded(addedCount)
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
        var addedEntries = change.getAdded();
        var newMap = ClusterMap.newBuilder()
                .setVersion(addedEntries.getVersion())
                .addAllNodes(applySplices(before.getNodesList(), change.getNodesList(), addedEntries.getNodesList()))
                .addAllShards(
                        applySplices(before.getShardsList(), change.getShardsList(), addedEntries.getShardsList()))
                .addAllSentinels(applySplices(
                        before.getSentinelsList(), change.getSentinelsList(), addedEntries.getSentinelsList()))
                .addAllMoves(applySplices(before.getMovesList(), change.getMovesList(), addedEntries.getMovesList()))
                .addAllTransfers(applySplices(
                        before.getTransfersList(), change.getTransfersList(), addedEntries.getTransfersList()));
        if (addedEntries.hasUsers() || before.hasUsers()) {
            newMap.setUsers(addedEntries.hasUsers() ? addedEntries.getUsers() : before.getUsers());
        }
        return newMap.build();
    }

    private static <T> List<T> applySplices(List<T> before, List<Splice> splices, List<T> addedEntries) {
        if (splices.isEmpty()) {
            return before;
        }
        var after = new ArrayList<T>(before.size() + addedEntries.size());
        int nextOldIndex = 0;
        int nextAddedIndex = 0;
        for (var splice : splices) {
            if (splice.getIndex() < nextOldIndex
                    || splice.getRemoved() < 0
                    || splice.getRemoved() > before.size() - splice.getIndex()
                    || splice.getAdded() < 0
                    || splice.getAdded() > addedEntries.size() - nextAddedIndex) {
                throw new IllegalArgumentException("it names entries that do not exist");
            }
            after.addAll(before.subList(nextOldIndex, splice.getIndex()));
            after.addAll(addedEntries.subList(nextAddedIndex, nextAddedIndex + splice.getAdded()));
            nextOldIndex = splice.getIndex() + splice.getRemoved();
            nextAddedIndex += splice.getAdded();
        }
        after.addAll(before.subList(nextOldIndex, before.size()));
        return after;
    }

    /// Tells apart maps with the same version, such as those of two clusters.
    public static int checksum(ClusterMap map) {
        var checksum = new CRC32C();
        checksum.update(map.toByteArray());
        return (int) checksum.getValue();
    }
}
