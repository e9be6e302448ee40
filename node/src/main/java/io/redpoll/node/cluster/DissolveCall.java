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

    private final ControlLink control;
    private final SentinelHosting hosting;
    private final MembershipLock membership;
    private final ClusterMeetService.OwnShard shard;
    private final StreamObserver<DissolveReply> replies;

    private int nextStep;
    private boolean isLocked;
    private boolean isSentinelSuspended;
    private boolean hasEnded;

    DissolveCall(
            ControlLink control,
            SentinelHosting hosting,
            MembershipLock membership,
            ClusterMeetService.OwnShard shard,
            StreamObserver<DissolveReply> replies) {
        this.control = control;
        this.hosting = hosting;
        this.membership = membership;
        this.shard = shard;
        this.replies = replies;
    }

    @Override
    public void onNext(DissolveRequest request) {
        if (hasEnded) {
            return;
        }
        try {
            if (request.getStepValue() != nextStep++) {
                throw refusal("expects another step");
            }
            switch (request.getStep()) {
                case LOCK -> lock(request.getMapChecksum());
                case STOP_SENTINEL -> stopSentinel();
                case LEAVE -> leave();
                case UNRECOGNIZED -> throw refusal("does not know the step");
            }
            replies.onNext(DissolveReply.getDefaultInstance());
        } catch (StatusRuntimeException refused) {
            end();
            replies.onError(refused);
        } catch (IOException | InterruptedException e) {
            end();
            replies.onError(refusal("cannot leave its cluster: " + PeerErrors.describe(e)));
        }
    }

    private void lock(int mapChecksum) throws InterruptedException {
        membership.lock();
        isLocked = true;
        if (MapChanges.checksum(control.slots().map()) != mapChecksum) {
            throw MembershipLock.tryAgain("the nodes have different cluster maps");
        }
        requireUnused();
        // An election sends the map to the new master, where it could arrive after the last step.
        if (!hosting.isGroupComplete() || !shard.isMaster().getAsBoolean()) {
            throw MembershipLock.tryAgain("a cluster is still starting its sentinels or electing its masters");
        }
    }

    private void stopSentinel() {
        isSentinelSuspended = true;
        hosting.suspend();
        requireUnused(); // the lock does not stop clients
    }

    /// The draft has the same shard and slots, so a key that was written since the last check stays available.
    private void leave() throws IOException {
        var own = Objects.requireNonNull(
                control.slots().shardOfNode(control.self().getId()));
        control.applyDraft(ClusterMeetService.draft(control.self(), own.getId(), own.getSlotsList()));
        isSentinelSuspended = false;
        hosting.deleteUnlessRunning();
        LOG.info("This node has left its empty cluster, because CLUSTER MEET merges it into another one");
    }

    private void requireUnused() {
        if (shard.hasKeys().getAsBoolean()) {
            throw refusal("has keys");
        }
        if (control.hasConfiguredSentinels()) {
            throw refusal("has the directive cluster-sentinels");
        }
        if (!control.isMember() || !ClusterDissolution.isAllowed(control.slots().map())) {
            throw refusal("is not in an unused cluster");
        }
    }

    private StatusRuntimeException refusal(String reason) {
        return Status.FAILED_PRECONDITION
                .withDescription("node " + control.self().getId() + " " + reason)
                .asRuntimeException();
    }

    @Override
    public void onError(Throwable cancelled) {
        end();
    }

    @Override
    public void onCompleted() {
        if (!hasEnded) {
            end();
            replies.onCompleted();
        }
    }

    /// Releases the lock, and restarts the sentinel unless this node has left. Safe to repeat.
    void end() {
        if (hasEnded) {
            return;
        }
        hasEnded = true;
        if (isSentinelSuspended) {
            hosting.resume(control.slots().map());
        }
        if (isLocked) {
            membership.unlock();
        }
    }
}
