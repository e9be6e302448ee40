package io.redpoll.node.migration;

import io.grpc.stub.StreamObserver;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.RebalanceConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.MigrationProgress;
import io.redpoll.proto.rpc.MigrationRequest;
import io.redpoll.proto.rpc.MoveSlotsReply;
import io.redpoll.proto.rpc.MoveSlotsRequest;
import io.redpoll.proto.rpc.RebalanceMode;
import io.redpoll.proto.rpc.SlotBalanceGrpc;
import io.redpoll.proto.rpc.SlotLoadsReply;
import io.redpoll.proto.rpc.SlotLoadsRequest;
import java.util.List;
import java.util.function.Supplier;

/// Tells the sentinels the load of this node's slots, and moves some slots if they ask for it.
public final class SlotBalanceService extends SlotBalanceGrpc.SlotBalanceImplBase {
    private final ServingState servingState;
    private final Keyspace keyspace;
    private final Counters counters;
    private final SlotMigrations migrations;
    private final Supplier<RebalanceConfig.Mode> rebalanceMode;

    public SlotBalanceService(
            ServingState servingState,
            Keyspace keyspace,
            Counters counters,
            SlotMigrations migrations,
            Supplier<RebalanceConfig.Mode> rebalanceMode) {
        this.servingState = servingState;
        this.keyspace = keyspace;
        this.counters = counters;
        this.migrations = migrations;
        this.rebalanceMode = rebalanceMode;
    }

    @Override
    public void loads(SlotLoadsRequest request, StreamObserver<SlotLoadsReply> responseObserver) {
        var mode = configuredMode();
        var reply = SlotLoadsReply.newBuilder().setMode(mode).setMigrating(migrations.hasUnfinishedMigration());
        if (request.getAlways() || mode != RebalanceMode.OFF) {
            addSlotLoads(reply);
        }
        responseObserver.onNext(reply.build());
        responseObserver.onCompleted();
    }

    private RebalanceMode configuredMode() {
        return switch (rebalanceMode.get()) {
            case OFF -> RebalanceMode.OFF;
            case ADVISE -> RebalanceMode.ADVISE;
            case ON -> RebalanceMode.ON;
        };
    }

    /// Runs for one call at a time, because a reply takes much heap, and may wait for the lock of a slot.
    private synchronized void addSlotLoads(SlotLoadsReply.Builder reply) {
        var slotMap = servingState.slotMap();
        try (var sizes = new SlotSizes(keyspace)) {
            for (int slot = 0; slot < HashSlot.COUNT; slot++) {
                long keyCount = keyspace.keyCount(SlotReceiver.CLUSTER_DATABASE, slot);
                reply.addKeys(keyCount); // also for slots of other shards, because OrphanedKeys needs them
                reply.addBytes(slotMap.belongsToOwnShard(slot) ? sizes.estimateBytes(slot) : 0);
            }
        }
        keyspace.evictionLimit().roomForMigratedDataBytes().ifPresent(reply::setRoomBytes);
        if (counters.isSlotCountingEnabled()) {
            var slotCounters = counters.sumSlotCounters();
            reply.setMeasuredUs(counters.slotCountingElapsedUs());
            for (int slot = 0; slot < HashSlot.COUNT; slot++) {
                reply.addProcessorUs(slotCounters.durationUs(slot));
            }
        }
    }

    @Override
    public void move(MoveSlotsRequest request, StreamObserver<MoveSlotsReply> responseObserver) {
        var reply = MoveSlotsReply.newBuilder();
        try {
            if (!request.getSlotsList().stream().allMatch(SlotRanges::isValid)) {
                throw CommandException.error("Invalid or out of range slot");
            }
            var slots = SlotRanges.of(request.getSlotsList());
            var name = request.getName().isEmpty() ? SlotMigrations.newMigrationName() : request.getName();
            migrations.begin(
                    List.of(migrations.createMigration(name, slots, request.getTargetId(), request.getRateMax())));
        } catch (CommandException refused) {
            reply.setRefusal(refused.messageWithoutCode());
        }
        responseObserver.onNext(reply.build());
        responseObserver.onCompleted();
    }

    @Override
    public void progress(MigrationRequest request, StreamObserver<MigrationProgress> responseObserver) {
        if (request.getCancel()) {
            migrations.cancel(request.getName());
        }
        var matchingMigration = migrations.migrationsNewestFirst().stream()
                .filter(each -> each.name.equals(request.getName()))
                .findFirst();
        var reply = MigrationProgress.newBuilder();
        matchingMigration.ifPresent(migration -> reply.setState(
                        switch (migration.state()) {
                            case QUEUED, MOVING -> MigrationProgress.State.ACTIVE;
                            case SUCCESS -> MigrationProgress.State.DONE;
                            case FAILED, CANCELLED -> MigrationProgress.State.ENDED;
                        })
                .setMessage(migration.statusMessage()));
        responseObserver.onNext(reply.build());
        responseObserver.onCompleted();
    }
}
