package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.shard.ShardRole;
import io.redpoll.proto.rpc.LeadReply;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.TakeOverRequest;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The replica's side of FAILOVER: it becomes the master at the request of its master. [Failover] is the other
/// side.
final class TakeOver {
    private final ShardRole shardRole;
    private final CurrentRole currentRole;
    private final LocalData localDataset;
    private final BooleanSupplier hasSentinels;

    /// @param hasSentinels whether any sentinel monitors this node
    TakeOver(ShardRole shardRole, CurrentRole currentRole, LocalData localDataset, BooleanSupplier hasSentinels) {
        this.shardRole = shardRole;
        this.currentRole = currentRole;
        this.localDataset = localDataset;
        this.hasSentinels = hasSentinels;
    }

    /// Makes this replica the master, because its master has received FAILOVER. The request may be repeated.
    LeadReply becomeMaster(TakeOverRequest request) throws IOException {
        synchronized (shardRole) {
            boolean hasRequestedEpochBegun = localDataset.journal().epochHistory().epochStarts().stream()
                    .anyMatch(start -> start.epoch() == request.getEpoch()
                            && start.coordinator().equals(request.getCoordinator()));
            if (hasRequestedEpochBegun && shardRole.isMaster()) {
                return LeadReply.newBuilder().setPromoted(true).build();
            }
            var refusal = refusalReason(request);
            if (refusal != null) {
                return LeadReply.newBuilder().setReason(refusal).build();
            }
            var promise = shardRole.promiseEpoch(PromiseRequest.newBuilder()
                    .setEpoch(request.getEpoch())
                    .setCoordinator(request.getCoordinator())
                    .build());
            if (!promise.getGranted()) {
                return LeadReply.newBuilder().setReason(promise.getReason()).build();
            }
            return shardRole.becomeMaster(LeadRequest.newBuilder()
                    .setEpoch(request.getEpoch())
                    .setCoordinator(request.getCoordinator())
                    .setIncarnation(promise.getIncarnation())
                    .setPosition(promise.getPosition())
                    .build());
        }
    }

    private @Nullable String refusalReason(TakeOverRequest request) {
        if (localDataset.servingState().isClusterEnabled() || hasSentinels.getAsBoolean()) {
            return "sentinels choose the master of this node";
        }
        if (localDataset.servingState().hasRestriction(ServingState.SHUTTING_DOWN)) {
            return ShardRole.SHUTTING_DOWN_REASON;
        }
        if (!currentRole.isSyncedWith(request.getMasterId())
                || Long.compareUnsigned(localDataset.journal().end(), request.getOffset()) < 0) {
            return "it is not connected to this master, or lacks writes";
        }
        return request.getEpoch() == shardRole.nextEpoch() ? null : "its next epoch is " + shardRole.nextEpoch();
    }
}
