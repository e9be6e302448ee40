package io.redpoll.sentinel.failover;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.sentinel.state.Directives;
import io.redpoll.sentinel.state.Shard;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class ElectionsTest {
    @Test
    void electionEndsIfItIsSupersededOrMostNodesAreGone() {
        assertFalse(Elections.isElectionObsolete(shard(1, 3), List.of(shard(2, 3)), 2, shard(2, 2)));
        assertTrue(Elections.isElectionObsolete(shard(1, 3), List.of(shard(2, 3)), 2, shard(3, 3)));
        assertTrue(Elections.isElectionObsolete(shard(1, 100), List.of(), 2, shard(2, 1)));
        assertTrue(Elections.isElectionObsolete(shard(1, 1), List.of(shard(2, 100)), 2, shard(2, 1)));
    }

    private static Shard shard(long epoch, int nodes) {
        return new Shard(
                true,
                ShardEntry.newBuilder().setEpoch(epoch).build(),
                Collections.nCopies(nodes, NodeEntry.getDefaultInstance()),
                new Directives(1, 1, 1, 1, "", "", true));
    }
}
