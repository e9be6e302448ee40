package io.redpoll.proto.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ClusterUsers;
import io.redpoll.proto.rpc.MapChange;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotMove;
import io.redpoll.proto.rpc.SlotTransfer;
import io.redpoll.proto.rpc.Splice;
import io.redpoll.testing.Seed;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MapChangesTest {
    private final Random random = new Random(Seed.get());

    @Test
    void changeTurnsAnyMapIntoAnyOther() {
        var before = ClusterMap.getDefaultInstance();
        for (int version = 1; version <= 500; version++) {
            var after = randomMap(version);
            assertEquals(
                    after,
                    MapChanges.apply(
                            before, MapChanges.computeDiff(before, after).orElseThrow()));
            before = after;
        }
    }

    private ClusterMap randomMap(int version) {
        var map = ClusterMap.newBuilder()
                .setVersion(version)
                .setUsers(ClusterUsers.newBuilder().setVersion(1 + random.nextInt(2)));
        fewNumbers().forEach(n -> map.addNodes(NodeEntry.newBuilder().setPort(n)));
        fewNumbers().forEach(n -> map.addShards(ShardEntry.newBuilder().setEpoch(n)));
        fewNumbers().forEach(n -> map.addSentinels(SentinelEntry.newBuilder().setPort(n)));
        fewNumbers().forEach(n -> map.addMoves(SlotMove.newBuilder().setSlot(n)));
        fewNumbers().forEach(n -> map.addTransfers(SlotTransfer.newBuilder().setBegan(n)));
        return map.build();
    }

    private IntStream fewNumbers() {
        return random.ints(random.nextInt(5), 0, 3);
    }

    @Test
    void changeOfALargeMapIsSmall() {
        var map = ClusterMap.newBuilder().setVersion(1);
        for (int i = 0; i < 1_000; i++) {
            map.addNodes(NodeEntry.newBuilder().setId("node " + i))
                    .addShards(ShardEntry.newBuilder().setMaster("node " + i));
        }
        var before = map.build();
        map.setVersion(2).removeNodes(500).getShardsBuilder(1).setEpoch(2);
        map.getShardsBuilder(998).setEpoch(2);
        int bytes = MapChanges.computeDiff(before, map.build()).orElseThrow().getSerializedSize();
        assertTrue(bytes < 100, bytes + " bytes");
    }

    @Test
    void removalOfUsersRequiresAFullMap() {
        assertEquals(Optional.empty(), MapChanges.computeDiff(randomMap(1), ClusterMap.getDefaultInstance()));
    }

    @ParameterizedTest
    @CsvSource({"2, 0, 0, 0", "1, 2, 0, 0", "1, -1, 0, 0", "1, 0, 2, 0", "1, 0, -1, 0", "1, 0, 0, 1", "1, 0, 0, -1"})
    void changeForAnotherMapIsRefused(int after, int index, int removed, int added) {
        var map = ClusterMap.newBuilder()
                .setVersion(1)
                .addNodes(NodeEntry.getDefaultInstance())
                .build();
        var change = MapChange.newBuilder()
                .setAfter(after)
                .addNodes(
                        Splice.newBuilder().setIndex(index).setRemoved(removed).setAdded(added))
                .build();
        assertThrows(IllegalArgumentException.class, () -> MapChanges.apply(map, change));
    }
}
