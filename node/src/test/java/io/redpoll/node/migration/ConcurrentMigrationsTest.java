package io.redpoll.node.migration;

import static io.redpoll.proto.cluster.SlotRanges.range;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.FakePeer;
import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.bus.FakeControl;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.MigrationProgress;
import io.redpoll.proto.rpc.MigrationRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotBalanceGrpc;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.proto.rpc.SlotTransfer;
import io.redpoll.proto.rpc.TransferSlots;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Several commands move the same slots. The test takes the role of the sentinels, which refuse every change, and
/// changes the map itself. The other masters say that they are moving slots whenever they are asked.
class ConcurrentMigrationsTest {
    private static final String OTHER = "b".repeat(40);
    private static final String THIRD = "c".repeat(40);

    private final FakeControl control;
    private final int otherPort = Ports.take();
    private final FakePeer otherMasters;
    private final Node node;
    private final RespClient client;
    private final ManagedChannel channel;
    private final String self;
    private int version;

    ConcurrentMigrationsTest() throws IOException {
        int sentinel = Ports.take(1);
        control = new FakeControl(sentinel);
        control.onProposal(
                proposal -> ProposalReply.newBuilder().setReason("busy").build());
        otherMasters = new FakePeer(otherPort, new SlotBalanceGrpc.SlotBalanceImplBase() {
            @Override
            public void progress(MigrationRequest request, StreamObserver<MigrationProgress> reply) {
                reply.onNext(MigrationProgress.newBuilder()
                        .setState(MigrationProgress.State.ACTIVE)
                        .build());
                reply.onCompleted();
            }
        });
        node = TestServers.start("--cluster-enabled", "yes", "--cluster-sentinels", "127.0.0.1:" + sentinel);
        client = new RespClient(node.port());
        channel = PeerChannels.anonymous().builderFor("127.0.0.1", node.port()).build();
        self = client.ask("CLUSTER MYID").substring(1);
    }

    @BeforeEach
    void promoteToMaster() {
        ShardCalls.promote(channel, map(range(0, 99), range(100, 199), range(200, 299)));
    }

    @AfterEach
    void close() throws IOException {
        channel.shutdownNow();
        client.close();
        node.close();
        control.close();
        otherMasters.close();
    }

    /// The next map.
    private ClusterMap map(SlotRange own, SlotRange others, SlotRange thirds) {
        return ClusterMap.newBuilder()
                .setVersion(++version)
                .addNodes(entry(self, node.port(), node.port()))
                .addNodes(entry(OTHER, 1, otherPort))
                .addNodes(entry(THIRD, 2, otherPort))
                .addShards(shard(1, self, own))
                .addShards(shard(2, OTHER, others))
                .addShards(shard(3, THIRD, thirds))
                .build();
    }

    private static ShardEntry.Builder shard(int number, String master, SlotRange slots) {
        return ShardEntry.newBuilder()
                .setId(Integer.toString(number).repeat(40))
                .setName("shard-" + number)
                .setEpoch(1)
                .setMaster(master)
                .addSlots(slots);
    }

    private static NodeEntry.Builder entry(String id, int port, int peerPort) {
        return NodeEntry.newBuilder()
                .setId(id)
                .setHost("127.0.0.1")
                .setPort(port)
                .setPeerPort(peerPort);
    }

    private void use(ClusterMap map) {
        ShardCalls.use(channel, map);
    }

    private String migrate(int first, int last, String target) throws IOException {
        return client.ask("CLUSTER MIGRATESLOTS SLOTSRANGE " + first + " " + last + " NODE " + target);
    }

    private void awaitMigration(String text) {
        Await.until(text, () -> client.ask("CLUSTER GETSLOTMIGRATIONS").contains(text));
    }

    @Test
    void slotIsInOneMigrationAtATime() throws IOException {
        assertEquals("+OK", migrate(0, 9, OTHER));
        assertEquals("-ERR I am already migrating slot 9", migrate(9, 12, THIRD));
        assertEquals("+OK", migrate(10, 12, THIRD));
        assertEquals("+OK", client.ask("CLUSTER CANCELSLOTMIGRATIONS"));
        assertEquals("+OK", migrate(9, 12, THIRD));
    }

    @Test
    void migrationIsCompleteIfAnotherCommandHasMovedTheSlots() throws IOException {
        assertEquals("+OK", migrate(90, 99, OTHER));
        use(map(range(0, 89), range(90, 199), range(200, 299)));
        awaitMigration("success");
    }

    @Test
    void migrationReportsSlotsThatAnotherShardOwns() throws IOException {
        assertEquals("+OK", migrate(0, 9, OTHER));
        use(map(range(10, 99), range(100, 199), range(0, 9)));
        awaitMigration("Slots are not served by this node any more: 0-9");
    }

    private void awaitImport(String state) {
        Await.until(state, () -> client.ask("CLUSTER MIGRATION STATUS ALL").contains(state));
    }

    @Test
    void importDoesNotReclaimSlotsThatMigratedAgain() throws IOException {
        client.ask("CLUSTER MIGRATION IMPORT 100 109");
        use(map(range(0, 104), range(105, 199), range(200, 299)));
        use(map(range(0, 99), range(105, 199), range(100, 104)));
        use(map(range(105, 109), range(110, 199), range(100, 104)));
        awaitImport("completed");
    }

    @Test
    void importDoesNotTakeBackSlotsThatHaveReturned() throws IOException {
        client.ask("CLUSTER MIGRATION IMPORT 100 109");
        use(map(range(0, 109), range(110, 199), range(200, 299)));
        use(map(range(0, 99), range(100, 199), range(200, 299)));
        awaitImport("completed");
    }

    @Test
    void importDoesNotTakeSlotsThatHaveMovedElsewhere() throws IOException {
        client.ask("CLUSTER MIGRATION IMPORT 100 109");
        use(map(range(0, 99), range(110, 199), range(100, 109)));
        awaitImport("the source does not have these slots any more: 100-109");
    }

    /// A master that has joined by `cluster-shard` has no functions.
    @Test
    void newMasterGetsTheFunctionsWithItsFirstSlots() throws IOException {
        client.ask("FUNCTION LOAD \"#!lua name=one\nredis.register_function('one', function() return 1 end)\"");
        try (var added = TestServers.start("--cluster-enabled", "yes");
                var its = new RespClient(added.port())) {
            var id = its.ask("CLUSTER MYID").substring(1);

            var map = map(range(0, 99), range(100, 199), range(200, 299)).toBuilder()
                    .addNodes(entry(id, added.port(), added.port()))
                    .addShards(shard(4, id, range(0, 0)).clearSlots())
                    .build();
            var itsChannel = PeerChannels.anonymous()
                    .builderFor("127.0.0.1", added.port())
                    .build();
            ShardCalls.promote(itsChannel, map);
            itsChannel.shutdownNow();
            use(map);
            control.onProposal(proposal -> proposal.getTransfer().getStep() == TransferSlots.Step.BEGIN
                    ? ProposalReply.newBuilder()
                            .setAccepted(true)
                            .setMap(map.toBuilder()
                                    .setVersion(++version)
                                    .addTransfers(SlotTransfer.newBuilder()
                                            .setSource("1".repeat(40))
                                            .setTarget("4".repeat(40))
                                            .addSlots(range(0, 9))
                                            .setBegan(version)))
                            .build()
                    : ProposalReply.newBuilder().setAccepted(true).build());
            assertEquals("+OK", migrate(0, 9, id));
            awaitMigration("success");
            assertEquals(":1", its.ask("FCALL one 0"));
        }
    }
}
