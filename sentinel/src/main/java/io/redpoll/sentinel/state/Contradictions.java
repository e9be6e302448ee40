package io.redpoll.sentinel.state;

import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.LeavingVoter;
import io.redpoll.proto.rpc.Monitored;
import io.redpoll.proto.rpc.NamedSettings;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.HashSet;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Finds the items that only a forged state has. The code that reads a state compares its lists with each other, and is
/// only fast if they have no repetitions.
final class Contradictions {
    private Contradictions() {}

    static long count(ControlSnapshot state) {
        var map = state.getMap();
        var monitoredShards =
                state.getMonitoredList().stream().map(Monitored::getShard).toList();
        return countDuplicates(map.getShardsList().stream().flatMap(Contradictions::memberIds))
                + countDuplicates(map.getShardsList().stream().map(ShardEntry::getName))
                + countInvalidTransfers(map)
                + countDuplicates(state.getSettingsList().stream().map(NamedSettings::getName))
                + countDuplicates(monitoredShards.stream().map(ShardEntry::getName))
                + Stream.concat(monitoredShards.stream(), map.getShardsList().stream())
                        .mapToLong(Contradictions::count)
                        .sum();
    }

    private static long count(ShardEntry shard) {
        var leavingVoterIds =
                shard.getLeavingList().stream().map(LeavingVoter::getNodeId).toList();
        return countDuplicates(memberIds(shard))
                + countInvalidVoterMarks(shard, shard.getJoiningList())
                + countInvalidVoterMarks(shard, leavingVoterIds);
    }

    /// Each shard may be the source of one transfer.
    private static long countInvalidTransfers(ClusterMap map) {
        var shardIdsWithoutTransfer =
                map.getShardsList().stream().map(ShardEntry::getId).collect(Collectors.toCollection(HashSet::new));
        return map.getTransfersList().stream()
                .filter(transfer -> !shardIdsWithoutTransfer.remove(transfer.getSource()))
                .count();
    }

    private static Stream<String> memberIds(ShardEntry shard) {
        return Stream.concat(Stream.of(shard.getMaster()), shard.getReplicasList().stream());
    }

    private static long countDuplicates(Stream<String> ids) {
        var seen = new HashSet<String>();
        return ids.filter(id -> !seen.add(id)).count();
    }

    /// A list may name each replica once.
    private static long countInvalidVoterMarks(ShardEntry shard, List<String> markedNodeIds) {
        var unmarkedReplicaIds = new HashSet<>(shard.getReplicasList());
        return markedNodeIds.stream()
                .filter(id -> !unmarkedReplicaIds.remove(id))
                .count();
    }
}
