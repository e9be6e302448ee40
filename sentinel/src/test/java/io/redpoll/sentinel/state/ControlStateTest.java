package io.redpoll.sentinel.state;

import static io.redpoll.proto.cluster.SlotRanges.range;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.UnknownFieldSet;
import io.redpoll.proto.rpc.AddNode;
import io.redpoll.proto.rpc.AdoptMap;
import io.redpoll.proto.rpc.Appoint;
import io.redpoll.proto.rpc.AssignSlots;
import io.redpoll.proto.rpc.ChangeUsers;
import io.redpoll.proto.rpc.Configure;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.CreateCluster;
import io.redpoll.proto.rpc.ForgetNode;
import io.redpoll.proto.rpc.IdentifyShard;
import io.redpoll.proto.rpc.Learn;
import io.redpoll.proto.rpc.Locate;
import io.redpoll.proto.rpc.MarkNode;
import io.redpoll.proto.rpc.Monitor;
import io.redpoll.proto.rpc.NewShard;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.Replicate;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.SetSlot;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.proto.rpc.SlotRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ControlStateTest {
    private final List<ControlEntry> accepted = new ArrayList<>();
    private ControlState state = ControlState.empty();

    @Test
    void sameEntriesMakeTheSameState() throws Exception {
        create();
        accept(appoint("shard-1", 1, 1, 0));
        accept(appoint("shard-1", 2, 3, 1));
        accept(ControlEntry.newBuilder().setMonitor(monitor("mymaster", 6379)));
        accept(learn("mymaster", 7, 6379));
        accept(learn("mymaster", 8, 6380));
        var again = ControlState.empty();
        for (var entry : accepted) {
            again = again.apply(entry).state();
        }
        assertEquals(state.snapshot(), again.snapshot());
        assertEquals(state.snapshot().toByteString(), again.snapshot().toByteString());
        var restored =
                new ControlState(ControlSnapshot.parseFrom(state.snapshot().toByteArray()));
        assertEquals(state.shards(), restored.shards());
    }

    @Test
    void onlyMapChangesIncrementTheMapVersion() {
        accept(ControlEntry.newBuilder()
                .setJoin(SentinelEntry.newBuilder().setId("s").setHost("h").setPort(1)));
        assertEquals(0, state.map().getVersion());
        create();
        assertEquals(1, state.map().getVersion());
        accept(appoint("shard-1", 1, 1, 0));
        assertEquals(2, state.map().getVersion());
        accept(ControlEntry.newBuilder().setMonitor(monitor("mymaster", 6379)));
        accept(ControlEntry.newBuilder().setMark(MarkNode.newBuilder().setNodeId(id(1))));
        assertEquals(2, state.map().getVersion());
        accept(ControlEntry.newBuilder()
                .setMark(MarkNode.newBuilder().setNodeId(id(1)).setFailing(true)));
        assertEquals(3, state.map().getVersion());
    }

    @Test
    void newShardDoesNotGetTheNameOfAMonitoredMaster() {
        accept(ControlEntry.newBuilder().setMonitor(monitor("shard-1", 6379)));

        create();

        assertEquals("shard-2", state.map().getShards(0).getName());
    }

    /// Only a forged snapshot has such shards.
    @Test
    void shardsWithTheSameNameDoNotGrowWithEachEntry() {
        var forged = ControlSnapshot.newBuilder();
        forged.addMonitoredBuilder().getShardBuilder().setName("m");
        forged.addMonitoredBuilder()
                .getShardBuilder()
                .setName("m")
                .setStrictReplicas(1)
                .addReplicas(id(1));
        var noChange = ControlEntry.newBuilder().setPart("").build();

        var once = new ControlState(forged.build()).apply(noChange).state();

        assertEquals(once.snapshot(), once.apply(noChange).state().snapshot());
    }

    @Test
    void oneEntryMarksSeveralNodesAsFailing() {
        create();
        accept(ControlEntry.newBuilder()
                .setMark(MarkNode.newBuilder()
                        .setNodeId(id(1))
                        .addMoreNodeIds(id(3))
                        .setFailing(true)));
        assertEquals(
                List.of(id(1), id(3)),
                state.map().getNodesList().stream()
                        .filter(NodeEntry::getFailing)
                        .map(NodeEntry::getId)
                        .sorted()
                        .toList());
    }

    @Test
    void unknownChangesOfANewerVersionAreNotIgnored() {
        var newer = UnknownFieldSet.newBuilder()
                .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                .build();
        for (var entry : List.of(
                ControlEntry.newBuilder().setUnknownFields(newer),
                ControlEntry.newBuilder().setProposal(proposal().setUnknownFields(newer)),
                ControlEntry.newBuilder().setAppoint(Appoint.newBuilder().setUnknownFields(newer)),
                ControlEntry.newBuilder()
                        .setProposal(proposal().setSetSlot(SetSlot.newBuilder().setActionValue(99))))) {
            assertThrows(UnknownChangeException.class, () -> state.apply(entry.build()), entry::toString);
        }
    }

    @Test
    void unknownFieldsOfANodeAreKept() throws Exception {
        create();
        var newer = UnknownFieldSet.newBuilder()
                .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                .build();
        accept(ControlEntry.newBuilder()
                .setLocate(Locate.newBuilder().setNode(node(1, 7000).toBuilder().setUnknownFields(newer))));
        accept(ControlEntry.newBuilder()
                .setMark(MarkNode.newBuilder().setNodeId(id(1)).setFailing(true)));
        var restored =
                new ControlState(ControlSnapshot.parseFrom(state.snapshot().toByteArray()));
        assertEquals(newer, restored.map().getNodes(0).getUnknownFields());
    }

    @Test
    void secondClusterIsRefused() {
        create();
        refuse("there is a cluster of 4 nodes already", proposal().setCreate(twoShards()));
    }

    @Test
    void oneOfTwoConcurrentUserChangesIsRefused() {
        var change = ChangeUsers.newBuilder().addUsers("default on nopass ~* &* +@all");
        refuse("there is no cluster yet", proposal().setUsers(change));
        create();
        accept(proposal().setUsers(change));
        assertEquals(1, state.map().getUsers().getVersion());
        refuse("the users have changed, try again", proposal().setUsers(change));
        accept(proposal().setUsers(change.setAfter(1)));
        assertEquals(2, state.map().getUsers().getVersion());
        refuse("the users have changed, try again", proposal().setUsers(change.clearUsers()));
        accept(proposal().setUsers(change.setAfter(2)));
        assertEquals(2, state.map().getUsers().getVersion(), "a change without users only checks the version");
    }

    @Test
    void overlappingSlotsAreRefused() {
        var overlapping = twoShards();
        overlapping.getShardsBuilder(1).addSlots(range(8191, 8191));
        refuse("Slot 8191 specified multiple times", proposal().setCreate(overlapping));
    }

    @Test
    void slotsOutOfRangeAreRefused() {
        var beyond = twoShards();
        beyond.getShardsBuilder(1).addSlots(range(16_000, 16_384));
        refuse("Invalid or out of range slot", proposal().setCreate(beyond));
    }

    /// The announcement of a node that does not know its own address yet must not remove the address in the map.
    @Test
    void addressChangeWithoutAHostIsRefused() {
        create();
        var known = state.map().getNodes(0);
        refuse(
                "node " + known.getId() + " has no address",
                ControlEntry.newBuilder()
                        .setLocate(Locate.newBuilder().setNode(known.toBuilder().setHost(""))));
        accept(ControlEntry.newBuilder()
                .setLocate(Locate.newBuilder().setNode(known.toBuilder().setHost("elsewhere"))));
        assertEquals("elsewhere", state.map().getNodes(0).getHost());
    }

    @Test
    void oneOfTwoConcurrentCoordinatorsIsRefused() {
        create();
        accept(appoint("shard-1", 1, 1, 0));
        accept(appoint("shard-1", 2, 3, 1));
        refuse("epoch 2 has begun meanwhile; the election started in epoch 1", appoint("shard-1", 2, 1, 1));
        refuse("epoch 2 is not newer than epoch 2", appoint("shard-1", 2, 1, 2));
        assertEquals(id(3), state.map().getShards(0).getMaster());
        assertEquals(List.of(id(1)), state.map().getShards(0).getReplicasList());
    }

    @Test
    void nodeOutsideTheShardIsNotAppointed() {
        create();
        refuse("node " + id(2) + " is not of shard-1", appoint("shard-1", 1, 2, 0));
    }

    @Test
    void nodesMeetTakeSlotsReplicateAndAreForgotten() {
        accept(proposal().setMeet(AddNode.newBuilder().setNode(node(1, 7000))));
        accept(proposal().setMeet(AddNode.newBuilder().setNode(node(2, 7001))));
        accept(assign(1, false, range(0, 16_383)));
        refuse("Slot 5 is already busy", assign(2, false, range(5, 6)));
        accept(assign(1, true, range(5, 6)));
        refuse("Slot 5 is already unassigned", assign(1, true, range(4, 6)));
        assertEquals(
                List.of(range(0, 4), range(7, 16_383)), state.map().getShards(0).getSlotsList());
        accept(proposal().setReplicate(Replicate.newBuilder().setNodeId(id(2)).setMasterId(id(1))));
        assertEquals(1, state.map().getShardsCount());
        assertEquals(List.of(id(2)), state.map().getShards(0).getReplicasList());
        refuse(
                "Can't forget a master that has slots or replicas",
                proposal().setForget(ForgetNode.newBuilder().setNodeId(id(1))));
        accept(proposal().setForget(ForgetNode.newBuilder().setNodeId(id(2))));
        assertEquals(1, state.map().getNodesCount());
    }

    @Test
    void newNodeReplacesADownNodeAtTheSameAddress() {
        create();
        refuse("node " + id(9) + " does not belong to this cluster", admit(9, 7002));
        accept(mark(3));
        accept(admit(9, 7002));
        assertEquals(List.of(id(9)), state.map().getShards(0).getReplicasList());
        assertEquals(4, state.map().getNodesCount());

        accept(mark(1));
        accept(admit(8, 7000));
        assertEquals(id(1), state.map().getShards(0).getMaster(), "an empty node is no master");
        assertEquals(List.of(id(9), id(8)), state.map().getShards(0).getReplicasList());
        accept(appoint("shard-1", 1, 9, 0));
        assertEquals(List.of(id(8)), state.map().getShards(0).getReplicasList());
        assertEquals(4, state.map().getNodesCount());
    }

    @Test
    void newNodeJoinsTheShardThatItNames() {
        accept(proposal()
                .setCreate(CreateCluster.newBuilder()
                        .addShards(NewShard.newBuilder()
                                .setMaster(node(1, 7000).toBuilder().setShard(0))
                                .addSlots(range(0, 16_383)))));
        accept(admitTo(0, 2, 7001));
        assertEquals(List.of(id(2)), state.map().getShards(0).getReplicasList());
        accept(admitTo(1, 3, 7002));
        assertEquals(id(3), state.map().getShards(1).getMaster(), "the first node of a new shard");
        assertEquals(0, state.map().getShards(1).getSlotsCount());
        accept(admitTo(1, 4, 7003));
        assertEquals(List.of(id(4)), state.map().getShards(1).getReplicasList());
    }

    @Test
    void replacedNodeReturnsAsAReplicaUnlessItWasForgotten() {
        create();
        accept(mark(3));
        accept(admit(9, 7002));
        accept(admit(3, 7007));
        assertEquals(List.of(id(9), id(3)), state.map().getShards(0).getReplicasList());
        accept(proposal().setForget(ForgetNode.newBuilder().setNodeId(id(3))));
        refuse("node " + id(3) + " does not belong to this cluster", admit(3, 7007));
    }

    @Test
    void masterThatIsDownIsForgottenIfAnotherNodeOfItsShardIsUp() {
        create();
        var forget = proposal().setForget(ForgetNode.newBuilder().setNodeId(id(1)));
        refuse("Can't forget a master that has slots or replicas", forget);
        accept(mark(1));
        accept(mark(3));
        refuse("Can't forget a master that has slots or replicas", forget);
        accept(ControlEntry.newBuilder()
                .setMark(MarkNode.newBuilder().setNodeId(id(3)).setFailing(false)));
        accept(forget);
        assertEquals(id(3), state.map().getShards(0).getMaster());
        assertEquals(List.of(), state.map().getShards(0).getReplicasList());
    }

    @Test
    void emptyGroupAdoptsAMap() {
        create();
        accept(appoint("shard-1", 4, 3, 0));
        var kept = state.map();
        var adopt = proposal().setAdopt(AdoptMap.newBuilder().setMap(kept));
        refuse("there is a cluster of 4 nodes already", adopt);
        state = ControlState.empty();
        accept(ControlEntry.newBuilder()
                .setJoin(SentinelEntry.newBuilder().setId("s").setHost("h").setPort(1)));
        accept(adopt);
        assertEquals(kept.getShardsList(), state.map().getShardsList());
        assertEquals(1, state.map().getSentinelsCount());
        assertTrue(state.map().getVersion() > kept.getVersion());

        state = ControlState.empty();
        var broken = kept.toBuilder().removeNodes(0).build();
        refuse(
                "the map's shards do not consist of its nodes",
                proposal().setAdopt(AdoptMap.newBuilder().setMap(broken)));
    }

    @Test
    void unchangedFileDoesNotUndoLaterSettings() {
        accept(configure(true, 1_000));
        accept(configure(false, 700));
        accept(configure(true, 1_000));
        assertEquals(700, settings().getDownAfterMs());
        accept(configure(true, 2_000));
        assertEquals(2_000, settings().getDownAfterMs());
    }

    @Test
    void masterNodeTimeoutAppliesUnlessSentinelsOverrideIt() {
        create();
        assertEquals(2_000, downAfterMs("shard-1"));
        var master = state.shard("shard-1").orElseThrow().master();
        accept(ControlEntry.newBuilder()
                .setLocate(Locate.newBuilder().setNode(master.toBuilder().setNodeTimeoutMs(15_000))));
        assertEquals(15_000, downAfterMs("shard-1"));
        assertEquals(2_000, downAfterMs("shard-2"));
        accept(ControlEntry.newBuilder()
                .setConfigure(Configure.newBuilder()
                        .setName(ControlState.ALL_SHARDS_NAME)
                        .setSettings(Settings.newBuilder().setDownAfterMs(700))));
        assertEquals(700, downAfterMs("shard-1"));
    }

    private int downAfterMs(String shard) {
        return state.shard(shard).orElseThrow().directives().downAfterMs();
    }

    @Test
    void globalCrashDetectionAppliesUnlessAMasterOverridesIt() {
        accept(ControlEntry.newBuilder().setMonitor(monitor("mymaster", 6379)));
        assertTrue(shard().directives().isCrashDetectionEnabled());
        accept(crashDetection(ControlState.ALL_SHARDS_NAME, Settings.Choice.NO));
        assertFalse(shard().directives().isCrashDetectionEnabled());
        accept(crashDetection("mymaster", Settings.Choice.YES));
        assertTrue(shard().directives().isCrashDetectionEnabled());
    }

    private static ControlEntry.Builder crashDetection(String name, Settings.Choice choice) {
        return ControlEntry.newBuilder()
                .setConfigure(Configure.newBuilder()
                        .setName(name)
                        .setSettings(Settings.newBuilder().setCrashDetection(choice))
                        .setFromFile(true));
    }

    @Test
    void standaloneMasterIsKnownByAddressUntilItHasAnswered() {
        accept(ControlEntry.newBuilder().setMonitor(monitor("mymaster", 6379)));
        assertEquals("", shard().master().getId());
        accept(learn("mymaster", 7, 6379));
        accept(learn("mymaster", 8, 6380));
        assertEquals(id(7), shard().master().getId());
        assertEquals(
                List.of(id(8)),
                shard().replicas().stream().map(NodeEntry::getId).toList());
        refuse("Duplicate master name", ControlEntry.newBuilder().setMonitor(monitor("mymaster", 6379)));
        accept(appoint("mymaster", 3, 8, 0));
        accept(ControlEntry.newBuilder().setMonitor(monitor("mymaster", 6379).setFromFile(true)));
        assertEquals(id(8), shard().master().getId());
    }

    @Test
    void newNodeAtTheAddressOfAReplicaReplacesIt() {
        accept(ControlEntry.newBuilder().setMonitor(monitor("mymaster", 6379)));
        accept(learn("mymaster", 7, 6379));
        accept(learn("mymaster", 8, 6380));
        accept(learn("mymaster", 9, 6380));
        assertEquals(
                List.of(id(9)),
                shard().replicas().stream().map(NodeEntry::getId).toList());
        assertEquals(2, shard().nodes().size());
    }

    @Test
    void nameWithMoreKnownReplicasIsTheAliasTarget() {
        monitorNode("alias", 7, 6379);
        monitorNode("mymaster", 7, 6379);
        accept(learn("mymaster", 8, 6380));

        assertEquals(Optional.of(shard()), state.shard("alias").flatMap(state::aliasedShard));
        assertEquals(Optional.of(shard()), state.shardOfNode(id(7)));
    }

    @Test
    void formerAddressOfAMasterDoesNotCreateAnAlias() {
        monitorNode("former", 7, 6379);
        accept(learn("former", 8, 6380));
        monitorNode("mymaster", 8, 6381);

        assertEquals(Optional.empty(), state.aliasedShard(shard()));
        assertEquals(Optional.of(shard()), state.shardOfNode(id(8)));
    }

    @Test
    void formerShardOfAMasterDoesNotCreateAnAlias() {
        monitorNode("former", 7, 6379);
        accept(learn("former", 8, 6380));
        monitorNode("mymaster", 8, 6380);
        accept(ControlEntry.newBuilder()
                .setIdentify(IdentifyShard.newBuilder().setShard("mymaster").setId(id(9))));

        assertEquals(Optional.empty(), state.aliasedShard(shard()));
    }

    private void monitorNode(String name, int node, int port) {
        accept(ControlEntry.newBuilder().setMonitor(monitor(name, port)));
        accept(learn(name, node, port));
    }

    private Shard shard() {
        return state.shard("mymaster").orElseThrow();
    }

    private Settings settings() {
        return state.snapshot().getSettings(0).getCurrent();
    }

    private void create() {
        accept(proposal().setCreate(twoShards()));
    }

    private void accept(ControlEntry.Builder entry) {
        var applied = state.apply(entry.build());
        assertTrue(applied.outcome().getAccepted(), applied.outcome().getReason());
        accepted.add(entry.build());
        state = applied.state();
    }

    private void accept(Proposal.Builder proposal) {
        accept(ControlEntry.newBuilder().setProposal(proposal));
    }

    private void refuse(String reason, ControlEntry.Builder entry) {
        var applied = state.apply(entry.build());
        assertEquals(reason, applied.outcome().getReason());
        assertSame(state, applied.state());
    }

    private void refuse(String reason, Proposal.Builder proposal) {
        refuse(reason, ControlEntry.newBuilder().setProposal(proposal));
    }

    private static ControlEntry.Builder admit(int node, int port) {
        return ControlEntry.newBuilder().setAdmit(node(node, port));
    }

    private static ControlEntry.Builder admitTo(int shard, int node, int port) {
        return ControlEntry.newBuilder().setAdmit(node(node, port).toBuilder().setShard(shard));
    }

    private static ControlEntry.Builder mark(int node) {
        return ControlEntry.newBuilder()
                .setMark(MarkNode.newBuilder().setNodeId(id(node)).setFailing(true));
    }

    private static Proposal.Builder proposal() {
        return Proposal.newBuilder();
    }

    private static CreateCluster.Builder twoShards() {
        return CreateCluster.newBuilder()
                .addShards(NewShard.newBuilder()
                        .setMaster(node(1, 7000))
                        .addReplicas(node(3, 7002))
                        .addSlots(range(0, 8191)))
                .addShards(NewShard.newBuilder()
                        .setMaster(node(2, 7001))
                        .addReplicas(node(4, 7003))
                        .addSlots(range(8192, 16_383)));
    }

    private static ControlEntry.Builder appoint(String shard, long epoch, int node, long after) {
        return ControlEntry.newBuilder()
                .setAppoint(Appoint.newBuilder()
                        .setShard(shard)
                        .setEpoch(epoch)
                        .setMaster(id(node))
                        .setAfter(after));
    }

    private static Proposal.Builder assign(int node, boolean remove, SlotRange range) {
        return proposal()
                .setAssign(AssignSlots.newBuilder()
                        .setNodeId(id(node))
                        .setRemove(remove)
                        .addSlots(range));
    }

    private static ControlEntry.Builder learn(String shard, int node, int port) {
        return ControlEntry.newBuilder()
                .setLearn(Learn.newBuilder().setShard(shard).setNode(node(node, port)));
    }

    private static Monitor.Builder monitor(String name, int port) {
        return Monitor.newBuilder().setName(name).setHost("127.0.0.1").setPort(port);
    }

    private static ControlEntry.Builder configure(boolean fromFile, int downAfterMs) {
        return ControlEntry.newBuilder()
                .setConfigure(Configure.newBuilder()
                        .setName("mymaster")
                        .setSettings(Settings.newBuilder().setDownAfterMs(downAfterMs))
                        .setFromFile(fromFile));
    }

    private static NodeEntry node(int number, int port) {
        return NodeEntry.newBuilder()
                .setId(id(number))
                .setHost("127.0.0.1")
                .setPort(port)
                .setPeerPort(port)
                .build();
    }

    private static String id(int number) {
        return String.format("%040x", number);
    }
}
