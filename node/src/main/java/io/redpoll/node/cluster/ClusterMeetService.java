package io.redpoll.node.cluster;

import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.Ids;
import io.redpoll.proto.cluster.MapCheck;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.AddNode;
import io.redpoll.proto.rpc.AdmitRequest;
import io.redpoll.proto.rpc.AdoptMap;
import io.redpoll.proto.rpc.AssignSlots;
import io.redpoll.proto.rpc.BeginReply;
import io.redpoll.proto.rpc.BeginRequest;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.DissolveReply;
import io.redpoll.proto.rpc.DissolveRequest;
import io.redpoll.proto.rpc.HostRequest;
import io.redpoll.proto.rpc.JoinReply;
import io.redpoll.proto.rpc.JoinRequest;
import io.redpoll.proto.rpc.JoiningGrpc;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// CLUSTER MEET: how this node joins a cluster, and how it adds other nodes to its own cluster.
///
/// A node that is in no cluster keeps its slots (`CLUSTER ADDSLOTS`) in a draft: a map of version 0 that contains only
/// this node. It brings these slots along when it joins. When two nodes meet, the node without a cluster joins the
/// cluster of the other. If neither has a cluster, the node that CLUSTER MEET names starts a new one, and runs the
/// first sentinel itself if no sentinels are configured. If both have a cluster, an unused one is
/// [dissolved][ClusterDissolution], and its nodes join the other.
///
/// All calls may wait for other processes.
public final class ClusterMeetService extends JoiningGrpc.JoiningImplBase implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(ClusterMeetService.class.getName());

    /// Why a node refuses changes while it [is converting][ServingState#isConverting()].
    public static final String CONVERTING_ERROR =
            "this node is taking its cluster over from nodes.conf, and its log says"
                    + " what it waits for. To use it as a new node, move that file away and restart it";

    private static final int REPLY_TIMEOUT_SECONDS = 10;

    /// Enough time for the other node to start a sentinel, and to wait for its election.
    private static final int JOIN_TIMEOUT_SECONDS = 60;

    private static final int RETRY_DELAY_MS = 100;
    private static final int SHARD_ID_BYTES = 20;

    /// How many connections this node opens at a time because peers ask it to join.
    private static final int CONCURRENT_INVITATIONS_MAX = 4;

    /// How many calls may wait for a sentinel. It may never start, and the threads for calls of peers are limited.
    private static final int CALLS_AWAITING_SENTINEL_MAX = 32;

    /// How many MEET commands have a connection at a time. More could use up the reserved file descriptors.
    private static final int CONCURRENT_MEETS_MAX = 48;

    /// A MEET dissolves no further cluster while it has more nodes left to meet.
    private static final int NODES_LEFT_TO_MEET_MAX = 2 * ClusterDissolution.DISSOLVABLE_NODES_MAX;

    private final Semaphore meetPermits = new Semaphore(CONCURRENT_MEETS_MAX, true);
    private final Semaphore invitationPermits = new Semaphore(CONCURRENT_INVITATIONS_MAX);
    private final Semaphore sentinelWaitPermits = new Semaphore(CALLS_AWAITING_SENTINEL_MAX, true);

    private final MembershipLock membershipLock = new MembershipLock();

    /// Held while slots are taken from their owners, which needs a set of slots for each owner.
    private final ReentrantLock slotUnassignmentLock = new ReentrantLock();

    /// One at a time, because each keeps a map and a connection to each of its nodes.
    private final Semaphore dissolutionPermit = new Semaphore(1);

    private final ServingState servingState;
    private final ControlLink controlLink;
    private final SentinelHosting sentinelHosting;
    private final PeerChannels peerChannels;
    private final ReturningSlotGuard returningSlotGuard;
    private final OwnShard ownShard;
    private final Function<HostAndPort, @Nullable String> meetWhileConverting;

    /// The state of this node in its shard.
    ///
    /// @param id the id of this node's last shard; empty if the node is new or was reset
    public record OwnShard(Supplier<String> id, BooleanSupplier isMaster, BooleanSupplier hasKeys) {}

    /// @param meetWhileConverting replaces [#meet] while this node [is converting][ServingState#isConverting()]
    public ClusterMeetService(
            ServingState servingState,
            ControlLink controlLink,
            SentinelHosting sentinelHosting,
            PeerChannels peerChannels,
            ReturningSlotGuard returningSlotGuard,
            OwnShard ownShard,
            Function<HostAndPort, @Nullable String> meetWhileConverting) {
        this.servingState = servingState;
        this.controlLink = controlLink;
        this.sentinelHosting = sentinelHosting;
        this.peerChannels = peerChannels;
        this.returningSlotGuard = returningSlotGuard;
        this.ownShard = ownShard;
        this.meetWhileConverting = meetWhileConverting;
        controlLink.addMapListener(sentinelHosting::onMapChanged);
    }

    /// Restores the saved cluster map after a restart, and this node's sentinel if it ran one. Called once, before the
    /// node serves clients.
    ///
    /// @throws IOException if the data directory cannot be used
    public void start() throws IOException {
        controlLink.start();
        if (controlLink.isInCluster()) {
            sentinelHosting.restartSentinel(servingState.slotMap().clusterMap());
        } else {
            sentinelHosting.restartIfNeededForQuorum(controlLink.savedMap());
        }
    }

    /// Brings this node and another one into the same cluster.
    ///
    /// @return null on success, otherwise the reason of the failure
    @Nullable
    String meet(HostAndPort otherAddress) throws InterruptedException {
        if (!meetPermits.tryAcquire(JOIN_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            return "the node is busy with other CLUSTER MEET commands, try again";
        }
        try {
            if (servingState.isConverting()) {
                return meetWhileConverting.apply(otherAddress);
            }
            var nodesToMeet = new LinkedHashSet<>(List.of(otherAddress));
            var deadline = Deadline.after(JOIN_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            String firstFailure = null;
            while (!nodesToMeet.isEmpty() && (firstFailure == null || !deadline.isExpired())) {
                var next = nodesToMeet.getFirst();
                var failure = connectAndMeet(next, nodesToMeet, deadline);
                nodesToMeet.remove(next);
                firstFailure = firstFailure == null ? failure : firstFailure;
            }
            return firstFailure;
        } finally {
            meetPermits.release();
        }
    }

    /// @param nodesToMeet gets the nodes of a dissolved cluster, which this node must meet, too
    /// @param deadline for retries and dissolutions
    private @Nullable String connectAndMeet(HostAndPort otherAddress, Set<HostAndPort> nodesToMeet, Deadline deadline)
            throws InterruptedException {
        var channel = peerChannels
                .builderFor(otherAddress.host(), otherAddress.port())
                .build();
        try {
            while (true) {
                try {
                    var otherNode = describeOtherNode(channel);
                    if (otherNode.nodeId().equals(servingState.slotMap().ownNodeId())) {
                        return null;
                    }
                    controlLink.setOwnHostIfUnknown(NodeAnnouncement.localAddressTowards(otherAddress));
                    if (!controlLink.isInCluster()) {
                        return joinUnderLock(channel, otherNode, otherAddress.host());
                    }
                    if (!otherNode.isInCluster()) {
                        return inviteToOwnCluster(channel);
                    }
                    if (servingState.slotMap().node(otherNode.nodeId()) != null) {
                        return null;
                    }
                    var refusal = deadline.isExpired()
                            ? "the merge has timed out"
                            : dissolveEitherCluster(channel, nodesToMeet);
                    if (refusal != null) {
                        return "node " + otherNode.nodeId() + " belongs to another cluster: " + refusal;
                    }
                } catch (StatusRuntimeException failed) {
                    if (failed.getStatus().getCode() != Status.Code.ABORTED) {
                        throw failed;
                    }
                    if (deadline.isExpired()) {
                        return PeerErrors.describe(failed);
                    }
                    Thread.sleep(RETRY_DELAY_MS);
                }
            }
        } catch (StatusRuntimeException | IOException unanswered) {
            return otherAddress + " cannot be reached: " + PeerErrors.describe(unanswered);
        } finally {
            channel.shutdownNow();
        }
    }

    /// Dissolves this node's cluster or that of the other node, and adds its nodes to `nodesToMeet`.
    ///
    /// @return null on success, otherwise the reason of the failure
    private @Nullable String dissolveEitherCluster(ManagedChannel channel, Set<HostAndPort> nodesToMeet)
            throws InterruptedException {
        if (nodesToMeet.size() > NODES_LEFT_TO_MEET_MAX) {
            return "too many nodes are left from earlier merges";
        }
        if (!dissolutionPermit.tryAcquire()) {
            throw MembershipLock.retryableError("this node is merging with another cluster");
        }
        try {
            var mapToDissolve = clusterToDissolve(requestStatus(channel));
            if (mapToDissolve == null) {
                return "their slots overlap, or both are in use";
            }
            ClusterDissolution.dissolve(mapToDissolve, peerChannels);
            mapToDissolve.getNodesList().stream()
                    .flatMap(SentinelAddresses::ofEmbeddedSentinel)
                    .forEach(nodesToMeet::add);
            return null;
        } catch (IllegalArgumentException invalid) {
            return "its map is invalid";
        } catch (StatusException failed) {
            if (failed.getStatus().getCode() == Status.Code.ABORTED) {
                throw failed.getStatus().asRuntimeException();
            }
            return PeerErrors.describe(failed);
        } finally {
            dissolutionPermit.release();
        }
    }

    private @Nullable ClusterMap clusterToDissolve(StatusReply otherStatus) {
        var ownSlotMap = servingState.slotMap();
        var otherMap = otherStatus.getMap();
        MapCheck.validateAndEstimateHeapBytes(otherMap);
        boolean haveCommonNode =
                otherMap.getNodesList().stream().anyMatch(node -> ownSlotMap.node(node.getId()) != null);
        if (haveCommonNode
                || !isInCluster(otherStatus)
                || ownSlotMap.version() == 0
                || ownSlotMap.node(ownSlotMap.ownNodeId()) == null) {
            throw MembershipLock.retryableError("one of the two nodes has an outdated cluster map");
        }
        return ClusterDissolution.chooseClusterToDissolve(ownSlotMap.clusterMap(), otherMap)
                .orElse(null);
    }

    @Override
    public StreamObserver<DissolveRequest> dissolve(StreamObserver<DissolveReply> replies) {
        var call = new DissolveCall(controlLink, sentinelHosting, membershipLock, ownShard, replies);
        ((ServerCallStreamObserver<DissolveReply>) replies).setOnCloseHandler(call::endCallAndUndoSteps);
        return call;
    }

    /// The facts about the other node. Its map is not kept, because many commands may wait for that node.
    private record OtherNode(String nodeId, boolean isInCluster, boolean hasUnrelatedMap) {}

    private OtherNode describeOtherNode(ManagedChannel channel) throws IOException {
        var status = requestStatus(channel);
        if (!Ids.isValid(status.getNodeId())) {
            throw new IOException("its ID is invalid");
        }
        return new OtherNode(status.getNodeId(), isInCluster(status), controlLink.isOfAnotherCluster(status.getMap()));
    }

    private static StatusReply requestStatus(ManagedChannel channel) {
        return ShardGrpc.newBlockingStub(channel)
                .withDeadlineAfter(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .status(StatusRequest.newBuilder().setWithMap(true).build());
    }

    private @Nullable String inviteToOwnCluster(ManagedChannel channel) {
        var ownNode = controlLink.ownNode();
        var reply = JoiningGrpc.newBlockingStub(channel)
                .withDeadlineAfter(JOIN_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join(JoinRequest.newBuilder()
                        .setHost(ownNode.getHost())
                        .setPort(ownNode.getPeerPort())
                        .build());
        return reply.getReason().isEmpty() ? null : reply.getReason();
    }

    private static boolean isInCluster(StatusReply otherStatus) {
        return otherStatus.getMap().getVersion() > 0
                && otherStatus.getMap().getNodesList().stream()
                        .anyMatch(node -> node.getId().equals(otherStatus.getNodeId()));
    }

    private @Nullable String joinUnderLock(ManagedChannel channel, OtherNode other, String otherHost)
            throws InterruptedException {
        membershipLock.lock();
        try {
            if (controlLink.isInCluster()) {
                throw MembershipLock.retryableError("this node has just joined a cluster");
            }
            return joinClusterOf(channel, other, otherHost);
        } finally {
            membershipLock.unlock();
        }
    }

    private @Nullable String joinClusterOf(ManagedChannel channel, OtherNode other, String otherHost)
            throws InterruptedException {
        var refusal = awaitFormerClusterRelease(other);
        if (refusal != null) {
            return refusal;
        }
        var reply = JoiningGrpc.newBlockingStub(channel)
                .withDeadlineAfter(JOIN_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .admit(AdmitRequest.newBuilder()
                        .setNode(ownAddNodeRequest())
                        .setAskedHost(otherHost)
                        .build());
        if (!reply.getAccepted()) {
            return reply.getReason();
        }
        return enterCluster(reply.getMap());
    }

    /// Waits until this node's former cluster does not need its sentinel, unless the node returns to that cluster.
    ///
    /// @return null on success, otherwise the reason why this node cannot join the other one
    private @Nullable String awaitFormerClusterRelease(OtherNode other) throws InterruptedException {
        if (controlLink.isInCluster() || (other.isInCluster() && !other.hasUnrelatedMap())) {
            return null;
        }
        if (other.isInCluster()
                && controlLink.hasConfiguredSentinels()
                && !servingState.slotMap().hasOnlyEmbeddedSentinels()) {
            // These sentinels would take the node out of the new cluster again.
            return "cluster-sentinels names the sentinels of another cluster: change it, and restart this node";
        }
        return controlLink.awaitSentinelReplacement();
    }

    /// Starts a whole cluster, with the first sentinel in this node unless sentinels are configured. A single node
    /// needs no sentinel, and gets a draft.
    ///
    /// @param map has this node, and no sentinels
    /// @return the reason of a failure; null on success, or if the sentinel is new and needs another call
    public @Nullable String foundCluster(ClusterMap map) throws IOException, InterruptedException {
        if (map.getNodesCount() == 1 && !controlLink.hasConfiguredSentinels()) {
            controlLink.applyDraftMap(map);
            return null;
        }
        sentinelHosting.startFirstSentinelIfNeeded();
        // A node that saved a map without sentinels would never get another one.
        if (!controlLink.hasConfiguredSentinels() && !sentinelHosting.hasOwnSentinelListedItself()) {
            return null;
        }
        var reply = controlLink.proposeAndWait(Proposal.newBuilder()
                .setAdopt(AdoptMap.newBuilder().setMap(map))
                .build());
        return reply.getAccepted() ? null : reply.getReason();
    }

    /// Uses the map of a cluster that has this node.
    ///
    /// @return null on success, otherwise the reason of the failure
    public @Nullable String enterCluster(ClusterMap map) {
        try {
            sentinelHosting.deleteFormerRaftLog(map);
        } catch (IOException e) {
            return "the data of this node's former sentinel cannot be removed: " + e.getMessage();
        }
        controlLink.joinCluster(map);
        return null;
    }

    /// This node with the slots that it was given.
    private AddNode ownAddNodeRequest() {
        var addNodeRequest = AddNode.newBuilder()
                .setNode(controlLink.ownNode())
                .setFormerShardId(ownShard.id().get());
        var draftShard =
                servingState.slotMap().shardOfNode(servingState.slotMap().ownNodeId());
        if (draftShard != null) {
            addNodeRequest.setShard(draftShard);
        }
        return addNodeRequest.build();
    }

    @Override
    public void join(JoinRequest request, StreamObserver<JoinReply> replies) {
        try {
            var otherAddress = requireValidAddress(request.getHost(), request.getPort());
            var reason = hasOwnNodeAndSentinel(request.getMap())
                    ? joinWithMap(request.getMap(), otherAddress)
                    : acceptInvitation(otherAddress);
            replies.onNext(JoinReply.newBuilder()
                    .setReason(reason == null ? "" : reason)
                    .build());
            replies.onCompleted();
        } catch (IOException | InterruptedException e) {
            replies.onError(unavailableError(e));
        }
    }

    private static HostAndPort requireValidAddress(String host, int port) throws IOException {
        if (!HostAndPort.isValid(host, port)) {
            throw new IOException("the request has an invalid address");
        }
        return new HostAndPort(host, port);
    }

    private @Nullable String acceptInvitation(HostAndPort otherAddress) throws InterruptedException {
        if (!invitationPermits.tryAcquire(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            return "the node is busy with other invitations, try again";
        }
        try {
            return meet(otherAddress);
        } finally {
            invitationPermits.release();
        }
    }

    /// Whether a map has all that this node needs to join: the node itself, and a sentinel.
    private boolean hasOwnNodeAndSentinel(ClusterMap map) {
        return map.getSentinelsCount() > 0
                && map.getNodesList().stream()
                        .anyMatch(node ->
                                node.getId().equals(controlLink.ownNode().getId()));
    }

    private @Nullable String joinWithMap(ClusterMap map, HostAndPort otherAddress) {
        try {
            controlLink.setOwnHostIfUnknown(NodeAnnouncement.localAddressTowards(otherAddress));
        } catch (IOException unknown) {
            return otherAddress + " cannot be reached: " + PeerErrors.describe(unknown);
        }
        return enterCluster(map);
    }

    @Override
    public void admit(AdmitRequest request, StreamObserver<ProposalReply> replies) {
        runAndReply(replies, () -> {
            controlLink.setOwnHostIfUnknown(request.getAskedHost());
            // The caller holds its own lock. New nodes wait only in the order of their ids, so that a ring
            // of them cannot deadlock (wait-die).
            if (controlLink.isInCluster()
                    || request.getNode()
                                    .getNode()
                                    .getId()
                                    .compareTo(servingState.slotMap().ownNodeId())
                            < 0) {
                membershipLock.lock();
            } else {
                membershipLock.lockWithoutWaiting();
            }
            try {
                var creationReply = createClusterIfNeeded();
                return creationReply.getAccepted() ? proposeAddNode(request.getNode()) : creationReply;
            } finally {
                membershipLock.unlock();
            }
        });
    }

    @Override
    public void begin(BeginRequest request, StreamObserver<BeginReply> replies) {
        runAndReply(replies, () -> {
            controlLink.setOwnHostIfUnknown(request.getAskedHost());
            sentinelHosting.startFirstSentinelIfNeeded();
            return ownSentinelAddressReply();
        });
    }

    @Override
    public void host(HostRequest request, StreamObserver<BeginReply> replies) {
        runAndReply(replies, () -> {
            if (request.getOthersCount() > MapCheck.SENTINELS_MAX) {
                throw new IOException("the request names too many sentinels");
            }
            var otherSentinels = new ArrayList<HostAndPort>();
            for (var other : request.getOthersList()) {
                otherSentinels.add(requireValidAddress(other.getHost(), other.getPort()));
            }
            controlLink.setOwnHostIfUnknown(request.getAskedHost());
            sentinelHosting.startSentinel(otherSentinels);
            return ownSentinelAddressReply();
        });
    }

    @FunctionalInterface
    private interface WaitingCall<R> {
        R run() throws IOException, InterruptedException;
    }

    private <R> void runAndReply(StreamObserver<R> replies, WaitingCall<R> call) {
        try {
            if (servingState.isConverting()) {
                throw new IOException(CONVERTING_ERROR);
            }
            if (!sentinelWaitPermits.tryAcquire(JOIN_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("the node is still waiting for its sentinels, try again");
            }
            try {
                replies.onNext(call.run());
            } finally {
                sentinelWaitPermits.release();
            }
            replies.onCompleted();
        } catch (StatusRuntimeException busy) {
            replies.onError(busy);
        } catch (IOException | InterruptedException e) {
            replies.onError(unavailableError(e));
        }
    }

    /// The address of the sentinel in this node, which is that of the node.
    private BeginReply ownSentinelAddressReply() throws IOException {
        var ownNode = controlLink.ownNode();
        var address = requireValidAddress(ownNode.getHost(), ownNode.getPeerPort());
        return BeginReply.newBuilder()
                .setHost(address.host())
                .setPort(address.port())
                .build();
    }

    private static StatusRuntimeException unavailableError(Exception cause) {
        return Status.UNAVAILABLE.withDescription(PeerErrors.describe(cause)).asRuntimeException();
    }

    /// Makes this node the first one of a new cluster, unless it is in a cluster already. Needs the lock.
    private ProposalReply createClusterIfNeeded() throws IOException, InterruptedException {
        if (controlLink.isInCluster()) {
            return ProposalReply.newBuilder().setAccepted(true).build();
        }
        sentinelHosting.startFirstSentinelIfNeeded();
        return proposeAddNode(ownAddNodeRequest());
    }

    private ProposalReply proposeAddNode(AddNode node) {
        return controlLink.proposeAndWait(Proposal.newBuilder().setMeet(node).build());
    }

    /// Gives slots to this node, or takes them away.
    ///
    /// @return null on success, otherwise the reason of the failure
    @Nullable
    String changeOwnSlots(List<SlotRange> slots, boolean isRemoval)
            throws IOException, InterruptedException, ExecutionException {
        if (servingState.isConverting()) {
            return CONVERTING_ERROR;
        }
        if (!controlLink.isInCluster() && !controlLink.hasConfiguredSentinels()) {
            var refusal = controlLink.awaitSentinelReplacement(); // a draft would end the sentinel
            if (refusal != null) {
                return refusal;
            }
        }
        if (!controlLink.isInCluster()) {
            try {
                membershipLock.lock();
            } catch (StatusRuntimeException busy) {
                return PeerErrors.describe(busy);
            }
            try {
                if (!controlLink.isInCluster() && !controlLink.hasConfiguredSentinels()) {
                    return changeSlotsInDraftMap(slots, isRemoval);
                }
                var creationReply = createClusterIfNeeded();
                if (!creationReply.getAccepted()) {
                    return creationReply.getReason();
                }
            } finally {
                membershipLock.unlock();
            }
        }
        awaitNewestMap();
        if (isRemoval) {
            slotUnassignmentLock.lockInterruptibly();
            try {
                return unassignSlots(SlotRanges.of(slots));
            } finally {
                slotUnassignmentLock.unlock();
            }
        }
        var requestedSlots = SlotRanges.of(slots);
        for (int slot = requestedSlots.nextSetBit(0); slot >= 0; slot = requestedSlots.nextSetBit(slot + 1)) {
            var failure = returningSlotGuard.deleteStaleKeysOnMaster(
                    slot, servingState.slotMap().ownNodeId());
            if (failure != null) {
                return failure;
            }
        }
        return proposeSlotChange(servingState.slotMap().ownNodeId(), slots, false);
    }

    /// Proposes to assign no slots. Unlike a real assignment, that is safe to repeat while the sentinels elect their
    /// leader. The reply has the newest map.
    private void awaitNewestMap() {
        controlLink.proposeAndWait(Proposal.newBuilder()
                .setAssign(AssignSlots.newBuilder()
                        .setNodeId(servingState.slotMap().ownNodeId()))
                .build());
    }

    /// Takes slots away from their owners.
    ///
    /// In Redis, a node that is asked to delete another node's slot only forgets it until the next gossip message,
    /// so here such a slot stays with its owner. The exception is a slot in which this master has keys of its own,
    /// after an interrupted move: `redis-cli --cluster fix` deletes the slot in order to give it to the node with
    /// most keys.
    private @Nullable String unassignSlots(BitSet requestedSlots) throws InterruptedException, ExecutionException {
        var slotMap = servingState.slotMap();
        var slotsByMasterId = new LinkedHashMap<String, BitSet>();
        for (int slot : requestedSlots.stream().toArray()) {
            var owningShard = slotMap.shardOfSlot(slot);
            if (owningShard == null) {
                return "Slot " + slot + " is already unassigned";
            }
            if (slotMap.isMaster() && (slotMap.belongsToOwnShard(slot) || returningSlotGuard.hasLiveKeys(slot))) {
                slotsByMasterId
                        .computeIfAbsent(owningShard.getMaster(), master -> new BitSet())
                        .set(slot);
            }
        }
        for (var entry : slotsByMasterId.entrySet()) {
            var ranges = SlotRanges.fromBitSet(entry.getValue());
            var refusal = proposeSlotChange(entry.getKey(), ranges, true);
            if (refusal != null) {
                return refusal;
            }
            LOG.log(
                    Level.WARNING,
                    "Slots {0} have no owner now. Their keys are kept: to undo this, send CLUSTER ADDSLOTS to node {1}",
                    new Object[] {SlotRanges.format(ranges), entry.getKey()});
        }
        return null;
    }

    private @Nullable String proposeSlotChange(String masterId, List<SlotRange> slots, boolean isRemoval)
            throws InterruptedException, ExecutionException {
        var reply = controlLink
                .propose(Proposal.newBuilder()
                        .setAssign(AssignSlots.newBuilder()
                                .setNodeId(masterId)
                                .addAllSlots(slots)
                                .setRemove(isRemoval))
                        .build())
                .get();
        return reply.getAccepted() ? null : reply.getReason();
    }

    private @Nullable String changeSlotsInDraftMap(List<SlotRange> slots, boolean isRemoval) throws IOException {
        var draftShard =
                servingState.slotMap().shardOfNode(servingState.slotMap().ownNodeId());
        var ownSlots = draftShard == null ? new BitSet() : SlotRanges.of(draftShard.getSlotsList());
        for (var range : slots) {
            for (int slot = range.getFirst(); slot <= range.getLast(); slot++) {
                if (ownSlots.get(slot) != isRemoval) {
                    return "Slot " + slot + (isRemoval ? " is already unassigned" : " is already busy");
                }
                ownSlots.set(slot, !isRemoval);
            }
        }
        controlLink.applyDraftMap(createDraftMap(
                controlLink.ownNode(),
                draftShard == null ? newShardId() : draftShard.getId(),
                SlotRanges.fromBitSet(ownSlots)));
        return null;
    }

    static ClusterMap createDraftMap(NodeEntry ownNode, String shardId, List<SlotRange> slots) {
        return ClusterMap.newBuilder()
                .addNodes(ownNode)
                .addShards(ShardEntry.newBuilder()
                        .setId(shardId)
                        .setName("shard-1")
                        .setMaster(ownNode.getId())
                        .addAllSlots(slots))
                .build();
    }

    private static String newShardId() {
        var bytes = new byte[SHARD_ID_BYTES];
        new SecureRandom().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /// Hands the Raft leadership over if the sentinel in this node has it. Call it before the node closes its port.
    public void transferSentinelLeadership() {
        sentinelHosting.transferLeadership();
    }

    /// Stops the sentinel that this node runs, if there is one.
    @Override
    public void close() {
        sentinelHosting.close();
    }
}
