package io.redpoll.node.migration;

import static io.redpoll.proto.cluster.SlotRanges.range;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.bus.FakeControl;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.DeleteCopiesRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.SlotData;
import io.redpoll.proto.rpc.SlotReceiverGrpc;
import io.redpoll.proto.rpc.SlotTransfer;
import io.redpoll.proto.rpc.SlotsReceived;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// A master has old copies of the keys of a slot that has just moved to another shard. The test takes the role of the
/// sentinels and of the other nodes.
class FormerSlotsTest {
    private static final String OWN_SHARD = "1".repeat(40);
    private static final String OTHER_SHARD = "2".repeat(40);
    private static final String OTHER = "b".repeat(40);
    private static final String REPLICA = "c".repeat(40);

    /// The slot of `{k}`.
    private static final int SLOT = 7629;

    /// Enough keys that the background deletion does not finish before the test continues.
    private static final int KEYS = 20_000;

    private static final String NO_REPLICA =
            "the shard that gets the slot has no connected replica, or its replicas or its disk are too"
                    + " slow. CLUSTER FORGET removes a replica that will not come back";

    private final FakeControl control;
    private final Node node;
    private final RespClient client;
    private final ManagedChannel channel;
    private final String self;

    FormerSlotsTest() throws IOException {
        int sentinel = Ports.take(1);
        control = new FakeControl(sentinel);
        node = TestServers.start("--cluster-enabled", "yes", "--cluster-sentinels", "127.0.0.1:" + sentinel);
        client = new RespClient(node.port());
        channel = PeerChannels.anonymous().builderFor("127.0.0.1", node.port()).build();
        self = client.ask("CLUSTER MYID").substring(1);
    }

    @BeforeEach
    void fillSlotAndGiveItAway() throws IOException {
        ShardCalls.promote(
                channel, map(1, shard(OWN_SHARD, self).addSlots(range(0, 16_383)), shard(OTHER_SHARD, OTHER)));
        assertEquals(
                ":1",
                client.ask("EVAL \"for i = 1, " + KEYS + " do redis.call('SET', '{k}' .. i, i) end return 1\" 1 {k}"));
        assertEquals("+OK", client.ask("RENAME {k}777 {k}" + "long".repeat(25_000)));
        control.onProposal(proposal -> ProposalReply.newBuilder()
                .setReason("proposed with " + keys() + " keys")
                .build());
    }

    @AfterEach
    void close() throws IOException {
        channel.shutdownNow();
        client.close();
        node.close();
        control.close();
    }

    private String keys() {
        try (var other = new RespClient(node.port())) {
            return other.ask("DBSIZE").substring(1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static ShardEntry.Builder shard(String id, String master) {
        return ShardEntry.newBuilder()
                .setId(id)
                .setName("shard-" + id.charAt(0))
                .setEpoch(1)
                .setMaster(master);
    }

    private ClusterMap map(int version, ShardEntry.Builder... shards) {
        var map = ClusterMap.newBuilder()
                .setVersion(version)
                .addNodes(entry(self, node.port()))
                .addNodes(entry(OTHER, 1))
                .addNodes(entry(REPLICA, 2));
        for (var shard : shards) {
            map.addShards(shard);
        }
        return map.build();
    }

    /// The map after CLUSTER FORGET.
    private static ClusterMap withoutSelf(int version) {
        return ClusterMap.newBuilder()
                .setVersion(version)
                .addNodes(entry(OTHER, 1))
                .addShards(shard(OTHER_SHARD, OTHER).addSlots(range(0, 16_383)))
                .build();
    }

    private static NodeEntry.Builder entry(String id, int port) {
        return NodeEntry.newBuilder()
                .setId(id)
                .setHost("127.0.0.1")
                .setPort(port)
                .setPeerPort(port);
    }

    /// The node's shard after the slot has moved away.
    private ShardEntry.Builder without(int slot) {
        return shard(OWN_SHARD, self)
                .addSlots(range(0, slot - 1))
                .addSlots(range(slot + 1, 16_383))
                .addMovedAway(range(slot, slot));
    }

    private void use(ClusterMap map) {
        ShardCalls.use(channel, map);
    }

    @Test
    void slotIsEmptyBeforeItsKeysMoveBack() throws IOException {
        use(map(2, without(SLOT), shard(OTHER_SHARD, OTHER).addSlots(range(SLOT, SLOT))));
        assertEquals("-ERR proposed with 0 keys", client.ask("CLUSTER SETSLOT " + SLOT + " IMPORTING " + OTHER));
    }

    @Test
    void slotIsEmptyBeforeItIsAssignedAgain() throws IOException {
        use(map(2, without(SLOT), shard(OTHER_SHARD, OTHER)));
        assertEquals("-ERR proposed with 0 keys", client.ask("CLUSTER ADDSLOTS " + SLOT));
        assertEquals("-ERR proposed with 0 keys", client.ask("CLUSTER SETSLOT " + SLOT + " NODE " + self));
    }

    @Test
    void sourceCanRequestDeletionOfOldKeys() {
        use(map(2, without(SLOT), shard(OTHER_SHARD, OTHER).addSlots(range(SLOT, SLOT))));
        var request = DeleteCopiesRequest.newBuilder().setSlot(SLOT).build();
        assertEquals(
                "",
                SlotReceiverGrpc.newBlockingStub(channel).deleteCopies(request).getRefusal());
        assertEquals("0", keys());
    }

    @Test
    void keysOfOtherSlotsStay() throws IOException {
        use(map(2, without(SLOT + 1), shard(OTHER_SHARD, OTHER).addSlots(range(SLOT + 1, SLOT + 1))));
        assertEquals(
                "-ERR proposed with " + KEYS + " keys",
                client.ask("CLUSTER SETSLOT " + (SLOT + 1) + " IMPORTING " + OTHER));
    }

    @Test
    void masterIsEmptyBeforeItBecomesAReplica() throws IOException {
        use(map(
                2,
                shard(OWN_SHARD, self).addMovedAway(range(0, 16_383)),
                shard(OTHER_SHARD, OTHER).addSlots(range(0, 16_383))));
        assertEquals("-ERR proposed with 0 keys", client.ask("CLUSTER REPLICATE " + OTHER));
    }

    @Test
    void masterWithTheOnlyCopyOfKeysDoesNotBecomeAReplica() throws IOException {
        use(map(2, shard(OWN_SHARD, self), shard(OTHER_SHARD, OTHER)));
        assertEquals(
                "-ERR To set a master the node must be empty and without assigned slots.",
                client.ask("CLUSTER REPLICATE " + OTHER));
        assertEquals(Integer.toString(KEYS), keys());
    }

    @Test
    void masterWithKeysKeepsItsSlots() throws IOException {
        assertEquals("-ERR DB must be empty to perform CLUSTER FLUSHSLOTS.", client.ask("CLUSTER FLUSHSLOTS"));
        use(map(2, without(SLOT), shard(OTHER_SHARD, OTHER).addSlots(range(SLOT, SLOT))));
        assertEquals("-ERR proposed with 0 keys", client.ask("CLUSTER FLUSHSLOTS"));
    }

    /// A node can have keys of a slot that belongs to another shard, if SETSLOT STABLE ended a migration halfway.
    @Test
    void masterWithTheOnlyCopyOfKeysIsNotReset() throws IOException {
        use(map(2, shard(OWN_SHARD, self), shard(OTHER_SHARD, OTHER).addSlots(range(0, 16_383))));
        assertEquals(
                "-ERR CLUSTER RESET can't be called with master nodes containing keys", client.ask("CLUSTER RESET"));
        assertEquals(Integer.toString(KEYS), keys());
    }

    @Test
    void masterWithKeysIsNotResetDuringAnElection() throws IOException {
        var election = PromiseRequest.newBuilder()
                .setShardId(OWN_SHARD)
                .setEpoch(2)
                .setCoordinator(OTHER)
                .build();
        assertTrue(ShardGrpc.newBlockingStub(channel).promise(election).getGranted());

        assertEquals(
                "-ERR CLUSTER RESET can't be called with master nodes containing keys", client.ask("CLUSTER RESET"));
    }

    /// `redis-cli --cluster del-node` and `cluster-cli remove` both remove a node from the cluster before they reset
    /// it.
    @Test
    void removedMasterDeletesItsStaleKeysAndIsReset() throws IOException {
        use(map(
                2,
                shard(OWN_SHARD, self).addMovedAway(range(0, 16_383)),
                shard(OTHER_SHARD, OTHER).addSlots(range(0, 16_383))));
        use(withoutSelf(3));
        assertEquals("+OK", client.ask("CLUSTER RESET"));
        assertEquals("0", keys());
    }

    @Test
    void removedMasterDeletesItsStaleKeysInTheBackground() {
        use(map(
                2,
                shard(OWN_SHARD, self).addMovedAway(range(0, 16_383)),
                shard(OTHER_SHARD, OTHER).addSlots(range(0, 16_383))));
        use(withoutSelf(3));
        Await.until("the old copies are deleted", Duration.ofMinutes(1), () -> keys().equals("0"));
    }

    /// Operators move slots away to free memory on a full master, so the deletion must work when memory is full.
    @Test
    void masterDeletesItsStaleKeysEvenIfMemoryIsFull() throws IOException {
        client.ask("CONFIG SET maxmemory 1");
        use(map(2, without(SLOT), shard(OTHER_SHARD, OTHER).addSlots(range(SLOT, SLOT))));
        Await.until("the old copies are deleted", Duration.ofMinutes(1), () -> keys().equals("0"));
    }

    @Test
    void removedMasterWithTheOnlyCopyOfKeysIsNotReset() throws IOException {
        use(map(
                2,
                shard(OWN_SHARD, self).addMovedAway(range(0, SLOT - 1)),
                shard(OTHER_SHARD, OTHER).addSlots(range(0, 16_383))));
        use(withoutSelf(3));
        assertEquals(
                "-ERR CLUSTER RESET can't be called with master nodes containing keys", client.ask("CLUSTER RESET"));
        assertEquals(Integer.toString(KEYS), keys());
    }

    @Test
    void resetErrorExplainsWhyStaleKeysCannotBeDeleted() throws IOException {
        use(map(
                2,
                shard(OWN_SHARD, self).addMovedAway(range(0, 16_383)).addReplicas(REPLICA),
                shard(OTHER_SHARD, OTHER).addSlots(range(0, 16_383))));
        assertEquals("-ERR " + NO_REPLICA, client.ask("CLUSTER RESET"));
    }

    @Test
    void noSlotMigratesBackWhileTheReplicaIsDisconnected() throws IOException {
        use(map(2, without(SLOT).addReplicas(REPLICA), shard(OTHER_SHARD, OTHER).addSlots(range(SLOT, SLOT))));
        assertEquals("-ERR " + NO_REPLICA, client.ask("CLUSTER SETSLOT " + SLOT + " IMPORTING " + OTHER));
    }

    @Test
    void noSlotIsImportedWhileTheReplicaIsDisconnected() throws Exception {
        var map = map(
                        2,
                        without(SLOT).clearMovedAway().addReplicas(REPLICA),
                        shard(OTHER_SHARD, OTHER).addSlots(range(SLOT, SLOT)))
                .toBuilder()
                .addTransfers(SlotTransfer.newBuilder()
                        .setSource(OTHER_SHARD)
                        .setTarget(OWN_SHARD)
                        .addSlots(range(SLOT, SLOT))
                        .setBegan(2))
                .build();
        var answer = new CompletableFuture<SlotsReceived>();
        var source = SlotReceiverGrpc.newStub(channel).receive(new StreamObserver<>() {
            @Override
            public void onNext(SlotsReceived received) {
                answer.complete(received);
            }

            @Override
            public void onError(Throwable failure) {
                answer.completeExceptionally(failure);
            }

            @Override
            public void onCompleted() {}
        });
        source.onNext(SlotData.newBuilder().setMap(map).setBegan(2).build());
        source.onNext(SlotData.newBuilder().setConfirm(true).build());
        assertEquals(NO_REPLICA, answer.get(1, TimeUnit.MINUTES).getRefusal());
    }
}
