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
    private static final int ANSWER_SECONDS_MAX = 10;

    /// Enough time for the other node to start a sentinel, and to wait for its election.
    private static final int JOIN_SECONDS_MAX = 60;

    private static final int RETRY_MS = 100;
    private static final int SHARD_ID_BYTES = 20;

    /// How many connections this node opens at a time because peers ask it to join.
    private static final int INVITATIONS_MAX = 4;

    /// How many calls may wait for a sentinel. It may never start, and the threads for calls of peers are limited.
    private static final int WAITING_CALLS_MAX = 32;

    /// How many MEET commands have a connection at a time. More could use up the reserved file descriptors.
    private static final int MEETINGS_MAX = 48;

    /// A MEET dissolves no further cluster while it has more nodes left to meet.
    private static final int REMAINING_NODES_MAX = 2 * ClusterDissolution.NODES_MAX;

    private final Semaphore meetings = new Semaphore(MEETINGS_MAX, true);
    private final Semaphore invitations = new Semaphore(INVITATIONS_MAX);
    private final Semaphore waitingCalls = new Semaphore(WAITING_CALLS_MAX, true);

    private final MembershipLock membership = new MembershipLock();

    /// Held while slots are taken from their owners, which needs a set of slots for each owner.
    private final ReentrantLock unassigning = new ReentrantLock();

    /// One at a time, because each keeps a map and a connection to each of its nodes.
    private final Semaphore dissolutions = new Semaphore(1);

    private final ServingState state;
    private final ControlLink control;
    private final SentinelHosting hosting;
    private final PeerChannels peers;
    private final ReturningSlotGuard formerSlots;
    private final OwnShard shard;

    /// The state of this node in its shard.
    ///
    /// @param id the id of this node's last shard; empty if the node is new or was reset
    public record OwnShard(Supplier<String> id, BooleanSupplier isMaster, BooleanSupplier hasKeys) {}

    public ClusterMeetService(
            ServingState state,
            ControlLink control,
            SentinelHosting hosting,
            PeerChannels peers,
            ReturningSlotGuard formerSlots,
            OwnShard shard) {
        this.state = state;
        this.control = control;
        this.hosting = hosting;
        this.peers = peers;
        this.formerSlots = formerSlots;
        this.shard = shard;
        control.onMap(hosting::mapChanged);
    }

    /// Restores the saved cluster map after a restart, and this node's sentinel if it ran one. Called once, before the
    /// node serves clients.
    ///
    /// @throws IOException if the data directory cannot be used
    public void start() throws IOException {
        control.start();
        if (control.isMember()) {
            hosting.resume(state.slots().map());
        } else {
            hosting.resumeIfNeeded(control.savedMap());
        }
    }

    /// Brings this node and another one into the same cluster.
    ///
    /// @return null on success, otherwise the reason of the failure
    @Nullable
    String meet(HostAndPort other) throws InterruptedException {
        if (!meetings.tryAcquire(JOIN_SECONDS_MAX, TimeUnit.SECONDS)) {
            return "the node is busy with other CLUSTER MEET commands, try again";
        }
        try {
            var remaining = new LinkedHashSet<>(List.of(other));
            var deadline = Deadline.after(JOIN_SECONDS_MAX, TimeUnit.SECONDS);
            String firstFailure = null;
            while (!remaining.isEmpty() && (firstFailure == null || !deadline.isExpired())) {
                var next = remaining.getFirst();
                var failure = connectAndMeet(next, remaining, deadline);
                remaining.remove(next);
                firstFailure = firstFailure == null ? failure : firstFailure;
            }
            return firstFailure;
        } finally {
            meetings.release();
        }
    }

    /// @param remaining gets the nodes of a dissolved cluster, which this node must meet, too
    /// @param deadline for retries and dissolutions
    private @Nullable String connectAndMeet(HostAndPort other, Set<HostAndPort> remaining, Deadline deadline)
            throws InterruptedException {
        var channel = peers.builderFor(other.host(), other.port()).build();
        try {
            while (true) {
                try {
                    var status = ask(channel);
                    if (status.nodeId().equals(state.slots().self())) {
                        return null;
                    }
                    control.located(NodeAnnouncement.addressTowards(other));
                    if (!control.isMember()) {
                        return joinExclusively(channel, status, other.host());
                    }
                    if (!status.isInCluster()) {
                        return invite(channel);
                    }
                    if (state.slots().node(status.nodeId()) != null) {
                        return null;
                    }
                    var refusal = deadline.isExpired() ? "the merge has timed out" : dissolveOne(channel, remaining);
                    if (refusal != null) {
                        return "node " + status.nodeId() + " belongs to another cluster: " + refusal;
                    }
                } catch (StatusRuntimeException failed) {
                    if (failed.getStatus().getCode() != Status.Code.ABORTED) {
                        throw failed;
                    }
                    if (deadline.isExpired()) {
                        return PeerErrors.describe(failed);
                    }
                    Thread.sleep(RETRY_MS);
                }
            }
        } catch (StatusRuntimeException | IOException unanswered) {
            return other + " cannot be reached: " + PeerErrors.describe(unanswered);
        } finally {
            channel.shutdownNow();
        }
    }

    /// Dissolves this node's cluster or that of the other node, and adds its nodes to `remaining`.
    ///
    /// @return null on success, otherwise the reason of the failure
    private @Nullable String dissolveOne(ManagedChannel channel, Set<HostAndPort> remaining)
            throws InterruptedException {
        if (remaining.size() > REMAINING_NODES_MAX) {
            return "too many nodes are left from earlier merges";
        }
        if (!dissolutions.tryAcquire()) {
            throw MembershipLock.tryAgain("this node is merging with another cluster");
        }
        try {
            var chosen = clusterToDissolve(status(channel));
            if (chosen == null) {
                return "their slots overlap, or both are in use";
            }
            ClusterDissolution.run(chosen, peers);
            chosen.getNodesList().stream().flatMap(SentinelAddresses::of).forEach(remaining::add);
            return null;
        } catch (IllegalArgumentException invalid) {
            return "its map is invalid";
        } catch (StatusException failed) {
            if (failed.getStatus().getCode() == Status.Code.ABORTED) {
                throw failed.getStatus().asRuntimeException();
            }
            return PeerErrors.describe(failed);
        } finally {
            dissolutions.release();
        }
    }

    private @Nullable ClusterMap clusterToDissolve(StatusReply other) {
        var own = state.slots();
        var theirs = other.getMap();
        MapCheck.checkAndEstimateBytes(theirs);
        boolean isRelated = theirs.getNodesList().stream().anyMatch(node -> own.node(node.getId()) != null);
        if (isRelated || !isInCluster(other) || own.version() == 0 || own.node(own.self()) == null) {
            throw MembershipLock.tryAgain("one of the two nodes has an outdated cluster map");
        }
        return ClusterDissolution.choose(own.map(), theirs).orElse(null);
    }

    @Override
    public StreamObserver<DissolveRequest> dissolve(StreamObserver<DissolveReply> replies) {
        var call = new DissolveCall(control, hosting, membership, shard, replies);
        ((ServerCallStreamObserver<DissolveReply>) replies).setOnCloseHandler(call::end);
        return call;
    }

    /// The facts about the other node. Its map is not kept, because many commands may wait for that node.
    private record OtherNode(String nodeId, boolean isInCluster, boolean hasUnrelatedMap) {}

    private OtherNode ask(ManagedChannel channel) throws IOException {
        var status = status(channel);
        if (!Ids.isValid(status.getNodeId())) {
            throw new IOException("its ID is invalid");
        }
        return new OtherNode(status.getNodeId(), isInCluster(status), control.isOfAnotherCluster(status.getMap()));
    }

    private static StatusReply status(ManagedChannel channel) {
        return ShardGrpc.newBlockingStub(channel)
                .withDeadlineAfter(ANSWER_SECONDS_MAX, TimeUnit.SECONDS)
                .status(StatusRequest.newBuilder().setWithMap(true).build());
    }

    private @Nullable String invite(ManagedChannel channel) {
        var self = control.self();
        var reply = JoiningGrpc.newBlockingStub(channel)
                .withDeadlineAfter(JOIN_SECONDS_MAX, TimeUnit.SECONDS)
                .join(JoinRequest.newBuilder()
                        .setHost(self.getHost())
                        .setPort(self.getPeerPort())
                        .build());
        return reply.getReason().isEmpty() ? null : reply.getReason();
    }

    private static boolean isInCluster(StatusReply other) {
        return other.getMap().getVersion() > 0
                && other.getMap().getNodesList().stream()
                        .anyMatch(node -> node.getId().equals(other.getNodeId()));
    }

    private @Nullable String joinExclusively(ManagedChannel channel, OtherNode other, String host)
            throws InterruptedException {
        membership.lock();
        try {
            if (control.isMember()) {
                throw MembershipLock.tryAgain("this node has just joined a cluster");
            }
            return join(channel, other, host);
        } finally {
            membership.unlock();
        }
    }

    private @Nullable String join(ManagedChannel channel, OtherNode other, String host) throws InterruptedException {
        var refusal = leaveFormerCluster(other);
        if (refusal != null) {
            return refusal;
        }
        var reply = JoiningGrpc.newBlockingStub(channel)
                .withDeadlineAfter(JOIN_SECONDS_MAX, TimeUnit.SECONDS)
                .admit(AdmitRequest.newBuilder()
                        .setNode(asNewNode())
                        .setAskedHost(host)
                        .build());
        if (!reply.getAccepted()) {
            return reply.getReason();
        }
        return enter(reply.getMap());
    }

    /// Waits until this node's former cluster does not need its sentinel, unless the node returns to that cluster.
    ///
    /// @return null on success, otherwise the reason why this node cannot join the other one
    private @Nullable String leaveFormerCluster(OtherNode other) throws InterruptedException {
        if (control.isMember() || (other.isInCluster() && !other.hasUnrelatedMap())) {
            return null;
        }
        if (other.isInCluster()
                && control.hasConfiguredSentinels()
                && !state.slots().hasSentinelsInNodes()) {
            // These sentinels would take the node out of the new cluster again.
            return "cluster-sentinels names the sentinels of another cluster: change it, and restart this node";
        }
        return control.awaitSentinelReplacement();
    }

    private @Nullable String enter(ClusterMap map) {
        try {
            hosting.deleteFormerState(map);
        } catch (IOException e) {
            return "the data of this node's former sentinel cannot be removed: " + e.getMessage();
        }
        control.join(map);
        return null;
    }

    /// This node with the slots that it was given.
    private AddNode asNewNode() {
        var node = AddNode.newBuilder()
                .setNode(control.self())
                .setFormerShardId(shard.id().get());
        var draft = state.slots().shardOfNode(state.slots().self());
        if (draft != null) {
            node.setShard(draft);
        }
        return node.build();
    }

    @Override
    public void join(JoinRequest request, StreamObserver<JoinReply> replies) {
        try {
            var other = checkedAddress(request.getHost(), request.getPort());
            var reason = isComplete(request.getMap()) ? joinWith(request.getMap(), other) : acceptInvitation(other);
            replies.onNext(JoinReply.newBuilder()
                    .setReason(reason == null ? "" : reason)
                    .build());
            replies.onCompleted();
        } catch (IOException | InterruptedException e) {
            replies.onError(failure(e));
        }
    }

    private static HostAndPort checkedAddress(String host, int port) throws IOException {
        if (!HostAndPort.isValid(host, port)) {
            throw new IOException("the request has an invalid address");
        }
        return new HostAndPort(host, port);
    }

    private @Nullable String acceptInvitation(HostAndPort other) throws InterruptedException {
        if (!invitations.tryAcquire(ANSWER_SECONDS_MAX, TimeUnit.SECONDS)) {
            return "the node is busy with other invitations, try again";
        }
        try {
            return meet(other);
        } finally {
            invitations.release();
        }
    }

    /// Whether a map has all that this node needs to join: the node itself, and a sentinel.
    private boolean isComplete(ClusterMap map) {
        return map.getSentinelsCount() > 0
                && map.getNodesList().stream()
                        .anyMatch(node -> node.getId().equals(control.self().getId()));
    }

    private @Nullable String joinWith(ClusterMap map, HostAndPort other) {
        try {
            control.located(NodeAnnouncement.addressTowards(other));
        } catch (IOException unknown) {
            return other + " cannot be reached: " + PeerErrors.describe(unknown);
        }
        return enter(map);
    }

    @Override
    public void admit(AdmitRequest request, StreamObserver<ProposalReply> replies) {
        answer(replies, () -> {
            control.located(request.getAskedHost());
            // The caller holds its own lock. New nodes wait only in the order of their ids, so that a ring
            // of them cannot deadlock (wait-die).
            if (control.isMember()
                    || request.getNode()
                                    .getNode()
                                    .getId()
                                    .compareTo(state.slots().self())
                            < 0) {
                membership.lock();
            } else {
                membership.lockWithoutWaiting();
            }
            try {
                var begun = beginCluster();
                return begun.getAccepted() ? propose(request.getNode()) : begun;
            } finally {
                membership.unlock();
            }
        });
    }

    @Override
    public void begin(BeginRequest request, StreamObserver<BeginReply> replies) {
        answer(replies, () -> {
            control.located(request.getAskedHost());
            hosting.startFirstIfNeeded();
            return ownSentinel();
        });
    }

    @Override
    public void host(HostRequest request, StreamObserver<BeginReply> replies) {
        answer(replies, () -> {
            if (request.getOthersCount() > MapCheck.SENTINELS_MAX) {
                throw new IOException("the request names too many sentinels");
            }
            var others = new ArrayList<HostAndPort>();
            for (var other : request.getOthersList()) {
                others.add(checkedAddress(other.getHost(), other.getPort()));
            }
            control.located(request.getAskedHost());
            hosting.start(others);
            return ownSentinel();
        });
    }

    @FunctionalInterface
    private interface WaitingCall<R> {
        R run() throws IOException, InterruptedException;
    }

    private <R> void answer(StreamObserver<R> replies, WaitingCall<R> call) {
        try {
            if (!waitingCalls.tryAcquire(JOIN_SECONDS_MAX, TimeUnit.SECONDS)) {
                throw new IOException("the node is still waiting for its sentinels, try again");
            }
            try {
                replies.onNext(call.run());
            } finally {
                waitingCalls.release();
            }
            replies.onCompleted();
        } catch (StatusRuntimeException busy) {
            replies.onError(busy);
        } catch (IOException | InterruptedException e) {
            replies.onError(failure(e));
        }
    }

    /// The address of the sentinel in this node, which is that of the node.
    private BeginReply ownSentinel() throws IOException {
        var self = control.self();
        var address = checkedAddress(self.getHost(), self.getPeerPort());
        return BeginReply.newBuilder()
                .setHost(address.host())
                .setPort(address.port())
                .build();
    }

    private static StatusRuntimeException failure(Exception cause) {
        return Status.UNAVAILABLE.withDescription(PeerErrors.describe(cause)).asRuntimeException();
    }

    /// Makes this node the first one of a new cluster, unless it is in a cluster already. Needs the lock.
    private ProposalReply beginCluster() throws IOException, InterruptedException {
        if (control.isMember()) {
            return ProposalReply.newBuilder().setAccepted(true).build();
        }
        hosting.startFirstIfNeeded();
        return propose(asNewNode());
    }

    private ProposalReply propose(AddNode node) {
        return control.proposeAndWait(Proposal.newBuilder().setMeet(node).build());
    }

    /// Gives slots to this node, or takes them away.
    ///
    /// @return null on success, otherwise the reason of the failure
    @Nullable
    String assign(List<SlotRange> slots, boolean remove) throws IOException, InterruptedException, ExecutionException {
        if (!control.isMember() && !control.hasConfiguredSentinels()) {
            var refusal = control.awaitSentinelReplacement(); // a draft would end the sentinel
            if (refusal != null) {
                return refusal;
            }
        }
        if (!control.isMember()) {
            try {
                membership.lock();
            } catch (StatusRuntimeException busy) {
                return PeerErrors.describe(busy);
            }
            try {
                if (!control.isMember() && !control.hasConfiguredSentinels()) {
                    return assignDraft(slots, remove);
                }
                var begun = beginCluster();
                if (!begun.getAccepted()) {
                    return begun.getReason();
                }
            } finally {
                membership.unlock();
            }
        }
        awaitNewestMap();
        if (remove) {
            unassigning.lockInterruptibly();
            try {
                return unassign(SlotRanges.of(slots));
            } finally {
                unassigning.unlock();
            }
        }
        var requested = SlotRanges.of(slots);
        for (int slot = requested.nextSetBit(0); slot >= 0; slot = requested.nextSetBit(slot + 1)) {
            var failure = formerSlots.deleteCopies(slot, state.slots().self());
            if (failure != null) {
                return failure;
            }
        }
        return propose(state.slots().self(), slots, false);
    }

    /// Proposes to assign no slots. Unlike a real assignment, that is safe to repeat while the sentinels elect their
    /// leader. The reply has the newest map.
    private void awaitNewestMap() {
        control.proposeAndWait(Proposal.newBuilder()
                .setAssign(AssignSlots.newBuilder().setNodeId(state.slots().self()))
                .build());
    }

    /// Takes slots away from their owners.
    ///
    /// In Redis, a node that is asked to delete another node's slot only forgets it until the next gossip message,
    /// so here such a slot stays with its owner. The exception is a slot in which this master has keys of its own,
    /// after an interrupted move: `redis-cli --cluster fix` deletes the slot in order to give it to the node with
    /// most keys.
    private @Nullable String unassign(BitSet requested) throws InterruptedException, ExecutionException {
        var slots = state.slots();
        var byMaster = new LinkedHashMap<String, BitSet>();
        for (int slot : requested.stream().toArray()) {
            var owner = slots.shardOfSlot(slot);
            if (owner == null) {
                return "Slot " + slot + " is already unassigned";
            }
            if (slots.isMaster() && (slots.isOwnShard(slot) || formerSlots.hasCurrentKeys(slot))) {
                byMaster.computeIfAbsent(owner.getMaster(), master -> new BitSet())
                        .set(slot);
            }
        }
        for (var entry : byMaster.entrySet()) {
            var ranges = SlotRanges.fromBitSet(entry.getValue());
            var refusal = propose(entry.getKey(), ranges, true);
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

    private @Nullable String propose(String master, List<SlotRange> slots, boolean remove)
            throws InterruptedException, ExecutionException {
        var reply = control.propose(Proposal.newBuilder()
                        .setAssign(AssignSlots.newBuilder()
                                .setNodeId(master)
                                .addAllSlots(slots)
                                .setRemove(remove))
                        .build())
                .get();
        return reply.getAccepted() ? null : reply.getReason();
    }

    private @Nullable String assignDraft(List<SlotRange> slots, boolean remove) throws IOException {
        var former = state.slots().shardOfNode(state.slots().self());
        var own = former == null ? new BitSet() : SlotRanges.of(former.getSlotsList());
        for (var range : slots) {
            for (int slot = range.getFirst(); slot <= range.getLast(); slot++) {
                if (own.get(slot) != remove) {
                    return "Slot " + slot + (remove ? " is already unassigned" : " is already busy");
                }
                own.set(slot, !remove);
            }
        }
        control.applyDraft(
                draft(control.self(), former == null ? newShardId() : former.getId(), SlotRanges.fromBitSet(own)));
        return null;
    }

    static ClusterMap draft(NodeEntry self, String shardId, List<SlotRange> slots) {
        return ClusterMap.newBuilder()
                .addNodes(self)
                .addShards(ShardEntry.newBuilder()
                        .setId(shardId)
                        .setName("shard-1")
                        .setMaster(self.getId())
                        .addAllSlots(slots))
                .build();
    }

    private static String newShardId() {
        var bytes = new byte[SHARD_ID_BYTES];
        new SecureRandom().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /// Hands the Raft leadership over if the sentinel in this node has it. Call it before the node closes its port.
    public void resignSentinel() {
        hosting.resign();
    }

    /// Stops the sentinel that this node runs, if there is one.
    @Override
    public void close() {
        hosting.close();
    }
}
