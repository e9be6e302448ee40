package io.redpoll.sentinel.state;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.net.FileDescriptors;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MeasuredHeap;
import io.redpoll.proto.cluster.MapCheck;
import io.redpoll.proto.peer.ParsedSize;
import io.redpoll.proto.rpc.AgreeRequest;
import io.redpoll.proto.rpc.ChangeUsers;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ClusterUsers;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.Monitored;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.SetSlot;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.proto.rpc.SlotTransfer;
import io.redpoll.proto.rpc.TransferSlots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/// Limits the growth of the state. The leader checks an entry before it enters the log. Applying an entry refuses
/// nothing for its size, so sentinels with other versions or heaps still get the same state. A state that exceeds
/// a limit may change as long as it does not grow.
///
/// @param heapBudgetBytes the heap for monitoring nodes, from which the other limits are derived
public record StateLimits(long heapBudgetBytes) {
    /// The commands of a sentinel need little of their share.
    public static final StateLimits PROCESS_WIDE = new StateLimits(HeapBudget.COMMANDS.bytesMax());

    /// For names, hosts and ids.
    public static final int TEXT_LENGTH_MAX = 512;

    public static final int PASSWORD_LENGTH_MAX = 4 << 10;
    public static final int SENTINELS_MAX = 64;

    public static final int PORT_MAX = 65_535;

    /// The connections to a node of the cluster. Other nodes have more connections, and count twice.
    private static final int HEAP_BYTES_PER_NODE = 48 << 10;

    /// Two for a master and for each of two replicas, and a share for clients and files.
    private static final int FILE_DESCRIPTORS_PER_MASTER = 8;

    /// The connections keep the first entry of their node, even if the state has a smaller one by now.
    private static final int NODE_ENTRY_BYTES_MAX = 8 << 10;

    /// The request that promotes a node has the ids of its shard twice: as voters and in the terms of its lease.
    private static final int NODE_ID_BYTES_PER_SHARD_MAX = ParsedSize.RETAINED_MESSAGE_BYTES_MAX / 16 * 7;

    /// The leader holds a request for each member, with entries or with a copy of the state.
    private static final int HEAP_BYTES_PER_RAFT_MEMBER = 4 << 20;

    /// Five sentinels can always replace five others.
    private static final int RAFT_MEMBER_LIMIT_MIN = 10;

    /// The state must fit into one gRPC message.
    private static final int SERIALIZED_BYTES_MAX = 3 << 20;

    /// The most heap that one byte of a message takes after parsing.
    private static final int PARSE_EXPANSION_FACTOR_MAX = 64;

    /// The settings of later versions. Each new state copies them, for each shard.
    private static final int UNKNOWN_SETTINGS_BYTES_MAX = 1 << 10;

    private static final String TOO_MANY_SETTINGS_ERROR = "too many settings are unknown to this sentinel";

    /// Smaller messages are parsed even if the heap is nearly full, so that failovers go on.
    private static final int HEAP_CHECK_THRESHOLD_BYTES = 256 << 10;

    public int nodesMax() {
        return (int) (heapBudgetBytes / HEAP_BYTES_PER_NODE);
    }

    /// The most members of the Raft group. During a change, both the former and the new ones count.
    public int raftMembersMax() {
        return Math.clamp(heapBudgetBytes / HEAP_BYTES_PER_RAFT_MEMBER, RAFT_MEMBER_LIMIT_MIN, 2 * SENTINELS_MAX);
    }

    /// Leaves half of the room to replicas.
    int mastersMax() {
        return nodesMax() / 4;
    }

    /// The size of the largest message that is safe to parse.
    public int messageBytesMax() {
        return (int) Math.min(SERIALIZED_BYTES_MAX, heapBudgetBytes / PARSE_EXPANSION_FACTOR_MAX);
    }

    /// The size of the largest state in a message.
    public int stateBytesMax() {
        return (int) Math.min(SERIALIZED_BYTES_MAX, heapBudgetBytes / 8);
    }

    /// The most heap that one message may take after parsing.
    public long parsedHeapBytesMax() {
        return heapBudgetBytes / 3;
    }

    /// Estimates the heap that a message takes, or would take after parsing.
    ///
    /// @return [Long#MAX_VALUE] if the message is malformed
    public static long estimateParsedBytes(Descriptor type, ByteBuffer message) {
        try {
            return ParsedSize.of(type, CodedInputStream.newInstance(message));
        } catch (IOException malformed) {
            return Long.MAX_VALUE;
        }
    }

    /// Whether the heap has room now to parse a message and to check its content, for which nobody is charged.
    ///
    /// @param parsedBytes see [#estimateParsedBytes(Descriptor, ByteBuffer)]; at most [#parsedHeapBytesMax()]
    public static boolean heapAllowsParsing(long parsedBytes) {
        return parsedBytes <= HEAP_CHECK_THRESHOLD_BYTES || MeasuredHeap.hasRoomForTemporaryBytes(2 * parsedBytes);
    }

    /// Whether an entry brings data into the state, or may split ranges of slots.
    public static boolean mayGrowState(ControlEntry entry) {
        var proposal = entry.getProposal();
        return switch (entry.getChangeCase()) {
            case MONITOR, CONFIGURE, LEARN, MERGE, LOCATE, JOIN, ADMIT, IDENTIFY -> true;
            case PROPOSAL ->
                proposal.hasCreate()
                        || proposal.hasMeet()
                        || proposal.hasAdopt()
                        || proposal.hasUsers()
                        || proposal.hasAssign()
                        || proposal.getSetSlot().getAction() != SetSlot.Action.STABLE
                        || proposal.getTransfer().getStep() == TransferSlots.Step.BEGIN;
            case APPOINT, MARK, UNMONITOR, UNLEARN, PART, INSTALLED, STRICT, KEEP, CANCEL_REMOVAL -> false;
            case CHANGE_NOT_SET -> false;
        };
    }

    /// Why an entry that [adds data][#mayGrowState] must not enter the log; empty if it may.
    public Optional<String> leaderRefusalReason(ControlState state, ControlEntry entry) {
        // A sentinel that joins has a vote already, so it must fit into a state that clients have filled.
        var limits = entry.hasJoin() ? new StateLimits(heapBudgetBytes + heapBudgetBytes / 16) : this;
        int serializedBytesMax = entry.hasJoin() ? SERIALIZED_BYTES_MAX : SERIALIZED_BYTES_MAX / 16 * 15;
        return describeInvalidField(entry).or(() -> entryLimitViolation(entry)).or(() -> {
            var before = state.snapshot();
            var after = state.apply(entry).state().snapshot();
            return limits.limitViolation(before, after, entry, serializedBytesMax)
                    .or(() -> shardLimitViolation(new Growth(before, after)))
                    .or(() -> reasonNodesWouldRefuseMap(after)
                            .filter(_ -> reasonNodesWouldRefuseMap(before).isEmpty()));
        });
    }

    private Optional<String> entryLimitViolation(ControlEntry entry) {
        if (countNodeEntries(entry) > nodesMax()) {
            return heapTooSmallReason("more nodes");
        }
        var addedState = ControlSnapshot.newBuilder()
                .setMap(entry.getProposal().getAdopt().getMap())
                .addAllMonitored(entry.getMerge().getMonitoredList())
                .addAllSettings(entry.getMerge().getSettingsList());
        return limitViolation(ControlSnapshot.getDefaultInstance(), addedState.build(), entry, SERIALIZED_BYTES_MAX);
    }

    private static long countNodeEntries(Object value) {
        return switch (value) {
            case NodeEntry _ -> 1;
            case Message message ->
                message.getAllFields().values().stream()
                        .flatMap(field -> fieldValues(field).stream())
                        .mapToLong(StateLimits::countNodeEntries)
                        .sum();
            default -> 0;
        };
    }

    private static Optional<String> shardLimitViolation(Growth growth) {
        return growth.growsBeyond(NODE_ID_BYTES_PER_SHARD_MAX, StateLimits::nodeIdBytesOfLargestShard)
                ? Optional.of("the master has too many replicas, or their ids are too long")
                : Optional.empty();
    }

    private static long nodeIdBytesOfLargestShard(ControlSnapshot state) {
        var monitored = state.getMonitoredList().stream().map(Monitored::getShard);
        return Stream.concat(state.getMap().getShardsList().stream(), monitored)
                .map(shard ->
                        AgreeRequest.newBuilder().addNodes(shard.getMaster()).addAllNodes(shard.getReplicasList()))
                .mapToLong(ids -> ParsedSize.of(ids.build()))
                .max()
                .orElse(0);
    }

    private static Optional<String> reasonNodesWouldRefuseMap(ControlSnapshot state) {
        try {
            MapCheck.checkEntries(state.getMap());
            return Optional.empty();
        } catch (IllegalArgumentException invalid) {
            return Optional.of("the nodes would refuse the map: " + invalid.getMessage());
        }
    }

    /// Why a follower cannot take a state from its leader; empty if it can. The leader may have a somewhat larger
    /// heap, and entries that it does not check may have added some bytes since its check.
    public Optional<String> followerRefusalReason(ControlSnapshot before, ControlSnapshot after) {
        return followerLimits()
                .limitViolation(before, after, ControlEntry.getDefaultInstance(), SERIALIZED_BYTES_MAX / 8 * 9);
    }

    /// Why a follower cannot even apply an entry, which can take time that is quadratic in its size; empty if it can.
    public Optional<String> followerRefusalReason(ControlEntry entry) {
        return mayGrowState(entry) ? followerLimits().entryLimitViolation(entry) : Optional.empty();
    }

    private StateLimits followerLimits() {
        return new StateLimits(heapBudgetBytes * 3 / 2);
    }

    /// Describes a text, node or master that is too large, or a port that is out of range; empty if there is none.
    public static Optional<String> describeInvalidField(Message message) {
        if (message instanceof ChangeUsers || message instanceof ClusterUsers) {
            return Optional.empty(); // the rules of a user may be long
        }
        boolean isNodeOrSentinel = message instanceof NodeEntry || message instanceof SentinelEntry;
        if (isNodeOrSentinel && ParsedSize.of(message) > NODE_ENTRY_BYTES_MAX) {
            return Optional.of("the entry of a node is too large");
        }
        if (message instanceof Settings settings && hasOversizedUnknownFields(settings)) {
            return Optional.of(TOO_MANY_SETTINGS_ERROR);
        }
        if (message instanceof SlotRange && message.getUnknownFields().getSerializedSize() > 0) {
            return Optional.of("a range of slots is invalid"); // nodes would refuse the map
        }
        if (message instanceof Monitored master
                && ParsedSize.of(master.getShard()) > NODE_ENTRY_BYTES_MAX * (1L + master.getNodesCount())) {
            return Optional.of("the entry of a master is too large");
        }
        for (var field : message.getAllFields().entrySet()) {
            for (var value : fieldValues(field.getValue())) {
                var reason = describeInvalidValue(field.getKey().getName(), value);
                if (reason.isPresent()) {
                    return reason;
                }
            }
        }
        return Optional.empty();
    }

    private static boolean hasOversizedUnknownFields(Settings settings) {
        return settings.getUnknownFields().getSerializedSize() > UNKNOWN_SETTINGS_BYTES_MAX;
    }

    private static long countOversizedSettings(ControlSnapshot state) {
        return state.getSettingsList().stream()
                .filter(named ->
                        hasOversizedUnknownFields(named.getCurrent()) || hasOversizedUnknownFields(named.getSeed()))
                .count();
    }

    private static List<?> fieldValues(Object valueOrList) {
        return valueOrList instanceof List<?> all ? all : List.of(valueOrList);
    }

    private static Optional<String> describeInvalidValue(String fieldName, Object value) {
        int lengthMax = switch (fieldName) {
            case "auth_pass" -> PASSWORD_LENGTH_MAX;
            case "seed" -> TEXT_LENGTH_MAX + ":65535".length();
            default -> TEXT_LENGTH_MAX;
        };
        if (value instanceof String text && text.length() > lengthMax) {
            return Optional.of("the " + fieldName + " is longer than " + lengthMax + " characters");
        }
        // The bus port is only shown to clients, and may be the port plus 10,000.
        boolean isPort = fieldName.equals("port") || fieldName.equals("peer_port");
        if (isPort && value instanceof Integer port && (port < 0 || port > PORT_MAX)) {
            return Optional.of("Invalid port number");
        }
        return value instanceof Message inner ? describeInvalidField(inner) : Optional.empty();
    }

    private Optional<String> limitViolation(
            ControlSnapshot before, ControlSnapshot after, ControlEntry entry, int serializedBytesMax) {
        var growth = new Growth(before, after);
        if (growth.growsBeyond(SENTINELS_MAX, state -> state.getMap().getSentinelsCount())) {
            return Optional.of("a group has at most " + SENTINELS_MAX + " sentinels");
        }
        if (growth.growsBeyond(HashSlot.COUNT, state -> ownedSlotCount(state.getMap()))
                || growth.growsBeyond(HashSlot.COUNT, state -> movingSlotCount(state.getMap()))) {
            return Optional.of("the map has more than " + HashSlot.COUNT + " slots");
        }
        boolean isMonitorCommand = entry.hasMonitor() && !entry.getMonitor().getFromFile();
        if (isMonitorCommand && growth.growsBeyond(mastersMax(), ControlSnapshot::getMonitoredCount)) {
            return heapTooSmallReason("more than " + mastersMax() + " masters");
        }
        long connectableMastersMax = FileDescriptors.OPEN_FILES_MAX / FILE_DESCRIPTORS_PER_MASTER;
        if (isMonitorCommand && growth.growsBeyond(connectableMastersMax, ControlSnapshot::getMonitoredCount)) {
            return Optional.of("the sentinels have too few file descriptors for more masters: raise ulimit -n");
        }
        if (growth.growsBeyond(nodesMax(), StateLimits::weightedNodeCount)) {
            return heapTooSmallReason("more nodes"); // before the checks that need heap for each node
        }
        if (growth.growsBeyond(0, StateLimits::countOversizedSettings)) {
            return Optional.of(TOO_MANY_SETTINGS_ERROR);
        }
        if (growth.growsBeyond(0, Contradictions::count)) {
            return Optional.of("the state would contradict itself");
        }
        if (growth.growsBeyond(serializedBytesMax, withRoomForVoterMarks(ControlSnapshot::getSerializedSize))) {
            return Optional.of("the state of the sentinels would exceed " + serializedBytesMax + " bytes");
        }
        // A sentinel describes its group in one message, which has all masters and the members.
        long mastersBytesMax = Math.min(serializedBytesMax, heapBudgetBytes / PARSE_EXPANSION_FACTOR_MAX) / 4 * 3;
        boolean isTooLarge = growth.growsBeyond(heapBudgetBytes / 6, withRoomForVoterMarks(StateLimits::heapBytesOf))
                || growth.growsBeyond(mastersBytesMax, withRoomForVoterMarks(StateLimits::monitoredMastersBytes))
                || growth.growsBeyond(heapBudgetBytes / 5, withRoomForVoterMarks(StateLimits::mapBytesOnNodes));
        return isTooLarge ? heapTooSmallReason("more data") : Optional.empty();
    }

    /// Leaves room for the marks of [VoterChange] on all replicas, because entries that add them are never refused.
    private static ToLongFunction<ControlSnapshot> withRoomForVoterMarks(ToLongFunction<ControlSnapshot> sizeFunction) {
        return state ->
                Math.max(sizeFunction.applyAsLong(state), sizeFunction.applyAsLong(withAllReplicasLeaving(state)));
    }

    private static ControlSnapshot withAllReplicasLeaving(ControlSnapshot state) {
        var markedState = state.toBuilder();
        markedState.getMapBuilder().getShardsBuilderList().forEach(StateLimits::markAllReplicasLeaving);
        markedState.getMonitoredBuilderList().forEach(master -> markAllReplicasLeaving(master.getShardBuilder()));
        return markedState.build();
    }

    private static void markAllReplicasLeaving(ShardEntry.Builder shard) {
        shard.clearJoining().clearLeaving();
        shard.getReplicasList()
                .forEach(id -> shard.addLeavingBuilder().setNodeId(id).setNextShardId(shard.getId()));
    }

    private static long monitoredMastersBytes(ControlSnapshot state) {
        return state.getMonitoredList().stream()
                .mapToLong(Monitored::getSerializedSize)
                .sum();
    }

    private static long ownedSlotCount(ClusterMap map) {
        return countSlots(map.getShardsList().stream().map(ShardEntry::getSlotsList));
    }

    private static long movingSlotCount(ClusterMap map) {
        return map.getMovesCount() + countSlots(map.getTransfersList().stream().map(SlotTransfer::getSlotsList));
    }

    /// A slot counts each time that it occurs.
    private static long countSlots(Stream<List<SlotRange>> ranges) {
        return ranges.flatMap(List::stream)
                .mapToLong(range -> 1 + Math.abs((long) range.getLast() - range.getFirst()))
                .sum();
    }

    /// The size of the map as nodes measure it, once its transfers have ended. A node with the same heap accepts a
    /// quarter of `heapBudgetBytes`. The end of a transfer is never refused, and can turn each of its ranges into
    /// three.
    private static long mapBytesOnNodes(ControlSnapshot state) {
        var transfers = ClusterMap.newBuilder().addAllTransfers(state.getMap().getTransfersList());
        return serializedPlusParsedBytes(state.getMap()) + 2 * serializedPlusParsedBytes(transfers.build());
    }

    private static long serializedPlusParsedBytes(ClusterMap map) {
        return map.getSerializedSize() + ParsedSize.of(map);
    }

    private static Optional<String> heapTooSmallReason(String whatDoesNotFit) {
        return Optional.of("the heap of the sentinels is too small for " + whatDoesNotFit);
    }

    private record Growth(ControlSnapshot before, ControlSnapshot after) {
        boolean growsBeyond(long limit, ToLongFunction<ControlSnapshot> measure) {
            long size = measure.applyAsLong(after);
            return size > limit && size > measure.applyAsLong(before);
        }
    }

    /// Roughly the heap for a state and for monitoring its nodes.
    public static long estimateHeapBytes(ControlSnapshot state) {
        return weightedNodeCount(state) * HEAP_BYTES_PER_NODE + 4L * state.getSerializedSize();
    }

    private static long weightedNodeCount(ControlSnapshot state) {
        long shardMemberCount = state.getMap().getShardsList().stream()
                .mapToLong(shard -> 1L + shard.getReplicasCount())
                .sum();
        // Nodes of a cluster also connect to the sentinel, and its share for peers has room for fewer of them.
        long weightedCount = Math.max(shardMemberCount, state.getMap().getNodesCount()) * 3 / 2;
        for (var master : state.getMonitoredList()) {
            weightedCount +=
                    2L * Math.max(master.getNodesCount(), 1 + master.getShard().getReplicasCount());
        }
        return weightedCount;
    }

    /// Estimates the heap that a message or one of its values takes.
    private static long heapBytesOf(Object value) {
        if (!(value instanceof Message message)) {
            return value instanceof String text ? 48 + 2L * text.length() : 0;
        }
        long estimatedBytes =
                24 + 8L * message.getDescriptorForType().getFields().size();
        estimatedBytes +=
                (long) PARSE_EXPANSION_FACTOR_MAX * message.getUnknownFields().getSerializedSize();
        for (var field : message.getAllFields().values()) {
            estimatedBytes += fieldValues(field).stream()
                    .mapToLong(StateLimits::heapBytesOf)
                    .sum();
        }
        return estimatedBytes;
    }
}
