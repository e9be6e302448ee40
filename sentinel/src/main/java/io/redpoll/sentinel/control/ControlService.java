package io.redpoll.sentinel.control;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.rpc.AdviceReply;
import io.redpoll.proto.rpc.AdviceRequest;
import io.redpoll.proto.rpc.Announcement;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.GetMapRequest;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.Locate;
import io.redpoll.proto.rpc.MapUpdate;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.failover.ShardSupervisors;
import io.redpoll.sentinel.raft.ControlGroup;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;

/// The service of every sentinel for nodes and tools. Calls run in virtual threads and may block.
public final class ControlService extends ControlGrpc.ControlImplBase {
    private static final int HAND_OVER_TIMEOUT_MS = 15_000;

    /// The part of the caller's deadline that is reserved for the reply.
    private static final int CALLER_DEADLINE_MARGIN_MS = 200;

    private static final long RETRY_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(20);

    /// How long a leader that stops waits for the hand-overs that it runs.
    private static final long RESIGN_WAIT_MS_MAX = 3_000;

    private final ControlGroup group;
    private final ShardSupervisors shardSupervisors;
    private final MapWatchers mapWatchers;
    private final RpcChannels channels;
    private final Events events;
    private final NewNodeCheck newNodeCheck;
    private final Supplier<AdviceReply> adviceSupplier;
    private final UnknownNodes unknownNodes;
    private final ClusterMapRecovery mapRecovery;

    /// The last announcement of each node whose address a thread is updating, by id.
    private final Map<String, NodeEntry> pendingAddressUpdates = new ConcurrentHashMap<>();

    /// Hand-overs of shards hold the read lock, and [#resignLeadership()] holds the write lock.
    private final ReentrantReadWriteLock resignationLock = new ReentrantReadWriteLock();

    /// @param adviceSupplier says which slots should move, and what prevents a failover
    public ControlService(
            ControlGroup group,
            ShardSupervisors shardSupervisors,
            MapWatchers mapWatchers,
            RpcChannels channels,
            Events events,
            Supplier<AdviceReply> adviceSupplier) {
        this.adviceSupplier = adviceSupplier;
        this.group = group;
        this.shardSupervisors = shardSupervisors;
        this.mapWatchers = mapWatchers;
        this.channels = channels;
        this.events = events;
        this.newNodeCheck = new NewNodeCheck(channels);
        this.unknownNodes = new UnknownNodes(group, newNodeCheck, events);
        group.addListener(unknownNodes);
        group.addListener((before, after, entry) -> {
            if (after.map().getNodesCount() > before.map().getNodesCount()) {
                updateAnnouncedAddresses();
            }
        });
        this.mapRecovery = new ClusterMapRecovery(group, channels, events);
    }

    @Override
    public StreamObserver<Announcement> watch(StreamObserver<MapUpdate> updates) {
        var call = (ServerCallStreamObserver<MapUpdate>) updates;
        var watcher = mapWatchers.newWatcher(call);
        // Exactly one of the handlers runs, after the last announcement, whichever side ends the call.
        call.setOnCancelHandler(() -> removeWatcher(watcher));
        call.setOnCloseHandler(() -> removeWatcher(watcher));
        return new StreamObserver<>() {
            @Override
            public void onNext(Announcement announcement) {
                if (!UnknownNodes.isWithinSizeLimit(announcement.getNode())) {
                    watcher.onAnnouncement(announcement); // the node still needs the map
                    return;
                }
                unknownNodes.onAnnouncement(watcher, announcement.getNode());
                watcher.onAnnouncement(announcement);
                if (announcement.hasMap()) {
                    mapRecovery.onMapOffered(watcher, announcement.getNode(), announcement.getMap());
                }
                scheduleAddressUpdate(announcement.getNode());
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {
                watcher.completeCall();
            }
        };
    }

    private void removeWatcher(MapWatchers.Watcher watcher) {
        watcher.unregister();
        unknownNodes.onDisconnect(watcher);
        mapRecovery.onDisconnect(watcher);
    }

    /// Updates the addresses of nodes in the map, because a tool that adds a node does not know all of them, for
    /// instance the TLS port.
    private void updateAnnouncedAddresses() {
        unknownNodes.connectedNodes().forEach(this::scheduleAddressUpdate);
    }

    private void scheduleAddressUpdate(NodeEntry announcedNode) {
        if (hasChangedAddress(announcedNode)
                && pendingAddressUpdates.put(announcedNode.getId(), announcedNode) == null) {
            Thread.ofVirtual().start(() -> drainAddressUpdates(announcedNode.getId()));
        }
    }

    private void drainAddressUpdates(String nodeId) {
        NodeEntry latestAnnouncement;
        do {
            latestAnnouncement = Objects.requireNonNull(pendingAddressUpdates.get(nodeId));
            try {
                updateAddress(latestAnnouncement);
            } catch (RuntimeException failure) {
                events.logNotice("Cannot update the address of node " + nodeId + ": " + failure);
            }
        } while (!pendingAddressUpdates.remove(nodeId, latestAnnouncement));
    }

    /// Updates the map if a known node announces another address. Nodes are identified by their ids. Tries again while
    /// the group has no majority: if all addresses have changed, the sentinels must first find each other.
    private void updateAddress(NodeEntry announcedNode) {
        boolean isFirstAttempt = true;
        while (!group.isClosed()
                && hasChangedAddress(announcedNode)
                && (isFirstAttempt || unknownNodes.connectedNodes().contains(announcedNode))) {
            try {
                var outcome = group.commitAndAwaitApplied(ControlEntry.newBuilder()
                        .setLocate(Locate.newBuilder()
                                .setNode(announcedNode.toBuilder().setFailing(false))));
                var outcomeText = outcome.getAccepted()
                        ? " is now at " + announcedNode.getHost() + ":" + announcedNode.getPort()
                        : " keeps its former address: " + outcome.getReason();
                events.logNotice("node " + announcedNode.getId() + outcomeText);
                return;
            } catch (IOException consensusFailure) {
                if (isFirstAttempt) {
                    events.logNotice("node " + announcedNode.getId()
                            + " has moved. Waiting for a majority of the sentinels: " + consensusFailure.getMessage());
                }
                isFirstAttempt = false;
                LockSupport.parkNanos(RETRY_DELAY_NS);
            }
        }
    }

    private boolean hasChangedAddress(NodeEntry announcedNode) {
        return group.state()
                .node(announcedNode.getId())
                .filter(node -> !node.toBuilder().setFailing(false).build().equals(announcedNode))
                .isPresent();
    }

    /// Nodes that are connected to this sentinel and are not in the cluster map.
    public List<NodeEntry> nodesOutsideMap() {
        return unknownNodes.nodesOutsideMap();
    }

    @Override
    public void getMap(GetMapRequest request, StreamObserver<ClusterMap> replies) {
        replies.onNext(group.state().map());
        replies.onCompleted();
    }

    @Override
    public void advise(AdviceRequest request, StreamObserver<AdviceReply> replies) {
        replies.onNext(adviceSupplier.get());
        replies.onCompleted();
    }

    @Override
    public void propose(Proposal proposal, StreamObserver<ProposalReply> replies) {
        try {
            replies.onNext(propose(proposal));
            replies.onCompleted();
        } catch (IOException consensusFailure) {
            replies.onError(Status.UNAVAILABLE
                    .withDescription(consensusFailure.getMessage())
                    .asRuntimeException());
        }
    }

    /// The same as the gRPC call, for callers in this process.
    public ProposalReply propose(Proposal proposal) throws IOException {
        var refusal = newNodeCheck.refusalReason(proposal);
        if (refusal.isPresent()) {
            return proposalReply(refusal);
        }
        var outcome = group.commit(ControlEntry.newBuilder().setProposal(proposal));
        var leavingNodeId = proposal.hasForget()
                ? proposal.getForget().getNodeId()
                : proposal.getReplicate().getNodeId();
        var shardBeingLeft = outcome.getMap().getShardsList().stream()
                .filter(shard -> shard.getLeavingList().stream()
                        .anyMatch(mark -> mark.getNodeId().equals(leavingNodeId)))
                .findFirst();
        if (outcome.getAccepted() && shardBeingLeft.isPresent()) {
            return proposalReply(
                    shardSupervisors.voterAgreements().awaitVoterRemoval(shardBeingLeft.get(), List.of(leavingNodeId)));
        }
        return ProposalReply.newBuilder()
                .setAccepted(outcome.getAccepted())
                .setReason(outcome.getReason())
                .setMap(outcome.getMap())
                .build();
    }

    private ProposalReply proposalReply(Optional<String> refusal) {
        return ProposalReply.newBuilder()
                .setAccepted(refusal.isEmpty())
                .setReason(refusal.orElse(""))
                .setMap(group.state().map())
                .build();
    }

    @Override
    public void handOver(HandOverRequest request, StreamObserver<HandOverReply> replies) {
        try {
            replies.onNext(handOver(request));
            replies.onCompleted();
        } catch (StatusRuntimeException unanswered) {
            replies.onError(unanswered);
        }
    }

    /// The same as the gRPC call, for callers in this process; it may take seconds. It is tried again until the
    /// deadline while the group has no leader, or if the leader has changed, unless this sentinel has stopped.
    ///
    /// @throws StatusRuntimeException if the group's leader has received the request and did not answer in time
    public HandOverReply handOver(HandOverRequest request) {
        if (request.getForwarded()) {
            return handOverLocally(request);
        }
        var handOverRequest = shardSupervisors.withResolvedGoal(request);
        var callerDeadline = Context.current().getDeadline();
        var deadline = Deadline.after(HAND_OVER_TIMEOUT_MS, TimeUnit.MILLISECONDS);
        deadline = callerDeadline == null
                ? deadline
                : deadline.minimum(callerDeadline.offset(-CALLER_DEADLINE_MARGIN_MS, TimeUnit.MILLISECONDS));
        while (true) {
            var reply = handOverByLeader(handOverRequest, deadline);
            if (!reply.getNotLeading()
                    || deadline.isExpired()
                    || group.isClosed()
                    || Thread.currentThread().isInterrupted()) {
                return reply;
            }
            LockSupport.parkNanos(RETRY_DELAY_NS);
        }
    }

    private HandOverReply handOverByLeader(HandOverRequest handOverRequest, Deadline deadline) {
        var leader = group.leaderAddress();
        if (group.isLeader() || leader.isEmpty() || leader.get().equals(group.selfAddress())) {
            return handOverLocally(handOverRequest);
        }
        int remainingMs = (int) Math.max(1, deadline.timeRemaining(TimeUnit.MILLISECONDS));
        try {
            return channels.controlStub(leader.get().host(), leader.get().port(), remainingMs)
                    .handOver(handOverRequest.toBuilder().setForwarded(true).build());
        } catch (StatusRuntimeException unanswered) {
            if (unanswered.getStatus().getCode() != Status.Code.UNAVAILABLE) {
                throw unanswered;
            }
            return HandOverReply.newBuilder()
                    .setNotLeading(true)
                    .setReason("the leader of the sentinels cannot be reached")
                    .build();
        }
    }

    /// Runs outside of the caller's context. Otherwise a caller that stops would cancel the election half-way.
    private HandOverReply handOverLocally(HandOverRequest request) {
        var callerContext = Context.ROOT.attach();
        resignationLock.readLock().lock();
        try {
            return shardSupervisors.handOver(request);
        } finally {
            resignationLock.readLock().unlock();
            Context.ROOT.detach(callerContext);
        }
    }

    /// Makes another sentinel the leader if this one leads. Call it before this sentinel stops, while the others
    /// can still reach it. Hand-overs of shards that have begun are completed first, and later ones go to the new
    /// leader.
    public void resignLeadership() {
        if (!group.isLeader()) {
            return;
        }
        try {
            boolean isLocked = resignationLock.writeLock().tryLock(RESIGN_WAIT_MS_MAX, TimeUnit.MILLISECONDS);
            try {
                group.handOverLeadership()
                        .ifPresent(leader -> events.logNotice("Handed the Raft leadership over to " + leader));
            } finally {
                if (isLocked) {
                    resignationLock.writeLock().unlock();
                }
            }
        } catch (IOException closing) {
            // The others elect a leader by themselves.
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
