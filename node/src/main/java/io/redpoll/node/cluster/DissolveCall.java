package io.redpoll.node.cluster;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.cluster.MapChanges;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.DissolveReply;
import io.redpoll.proto.rpc.DissolveRequest;
import java.io.IOException;
import java.util.Objects;
import java.util.logging.Logger;

/// This node's part in a [ClusterDissolution]. gRPC calls the methods one at a time, and they may block.
final class DissolveCall implements StreamObserver<DissolveRequest> {
    private static final Logger LOG = Logger.getLogger(DissolveCall.class.getName());

    private final ControlLink controlLink;
    private final SentinelHosting sentinelHosting;
    private final MembershipLock membershipLock;
    private final ClusterMeetService.OwnShard ownShard;
    private final StreamObserver<DissolveReply> replyStream;

    private int expectedStepNumber;
    private boolean holdsMembershipLock;
    private boolean isSentinelSuspended;
    private boolean hasEnded;

    DissolveCall(
            ControlLink controlLink,
            SentinelHosting sentinelHosting,
            MembershipLock membershipLock,
            ClusterMeetService.OwnShard ownShard,
            StreamObserver<DissolveReply> replyStream) {
        this.controlLink = controlLink;
        this.sentinelHosting = sentinelHosting;
        this.membershipLock = membershipLock;
        this.ownShard = ownShard;
        this.replyStream = replyStream;
    }

    @Override
    public void onNext(DissolveRequest request) {
        if (hasEnded) {
            return;
        }
        try {
            if (request.getStepValue() != expectedStepNumber++) {
                throw refusalError("expects another step");
            }
            switch (request.getStep()) {
                case LOCK -> lockMembership(request.getMapChecksum());
                case STOP_SENTINEL -> stopSentinel();
                case LEAVE -> leaveCluster();
                case UNRECOGNIZED -> throw refusalError("does not know the step");
            }
            replyStream.onNext(DissolveReply.getDefaultInstance());
        } catch (StatusRuntimeException refused) {
            endCallAndUndoSteps();
            replyStream.onError(refused);
        } catch (IOException | InterruptedException e) {
            endCallAndUndoSteps();
            replyStream.onError(refusalError("cannot leave its cluster: " + PeerErrors.describe(e)));
        }
    }

    private void lockMembership(int mapChecksum) throws InterruptedException {
        membershipLock.lock();
        holdsMembershipLock = true;
        if (MapChanges.checksum(controlLink.slotMap().clusterMap()) != mapChecksum) {
            throw MembershipLock.retryableError("the nodes have different cluster maps");
        }
        requireUnusedCluster();
        // An election sends the map to the new master, where it could arrive after the last step.
        if (!sentinelHosting.isGroupComplete() || !ownShard.isMaster().getAsBoolean()) {
            throw MembershipLock.retryableError("a cluster is still starting its sentinels or electing its masters");
        }
    }

    private void stopSentinel() {
        isSentinelSuspended = true;
        sentinelHosting.suspendSentinel();
        requireUnusedCluster(); // the lock does not stop clients
    }

    /// The draft has the same shard and slots, so a key that was written since the last check stays available.
    private void leaveCluster() throws IOException {
        var ownShardEntry = Objects.requireNonNull(
                controlLink.slotMap().shardOfNode(controlLink.ownNode().getId()));
        controlLink.applyDraftMap(ClusterMeetService.createDraftMap(
                controlLink.ownNode(), ownShardEntry.getId(), ownShardEntry.getSlotsList()));
        isSentinelSuspended = false;
        sentinelHosting.deleteRaftLogUnlessRunning();
        LOG.info("This node has left its empty cluster, because CLUSTER MEET merges it into another one");
    }

    private void requireUnusedCluster() {
        if (ownShard.hasKeys().getAsBoolean()) {
            throw refusalError("has keys");
        }
        if (controlLink.hasConfiguredSentinels()) {
            throw refusalError("has the directive cluster-sentinels");
        }
        if (!controlLink.isInCluster()
                || !ClusterDissolution.canDissolve(controlLink.slotMap().clusterMap())) {
            throw refusalError("is not in an unused cluster");
        }
    }

    private StatusRuntimeException refusalError(String reason) {
        return Status.FAILED_PRECONDITION
                .withDescription("node " + controlLink.ownNode().getId() + " " + reason)
                .asRuntimeException();
    }

    @Override
    public void onError(Throwable cancelled) {
        endCallAndUndoSteps();
    }

    @Override
    public void onCompleted() {
        if (!hasEnded) {
            endCallAndUndoSteps();
            replyStream.onCompleted();
        }
    }

    /// Releases the lock, and restarts the sentinel unless this node has left. Safe to repeat.
    void endCallAndUndoSteps() {
        if (hasEnded) {
            return;
        }
        hasEnded = true;
        if (isSentinelSuspended) {
            sentinelHosting.restartSentinel(controlLink.slotMap().clusterMap());
        }
        if (holdsMembershipLock) {
            membershipLock.unlock();
        }
    }
}
