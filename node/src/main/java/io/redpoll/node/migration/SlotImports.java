package io.redpoll.node.migration;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Clock;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.MigrationProgress;
import io.redpoll.proto.rpc.MigrationRequest;
import io.redpoll.proto.rpc.MoveSlotsRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SlotBalanceGrpc;
import io.redpoll.proto.rpc.SlotBalanceGrpc.SlotBalanceBlockingStub;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Imports slots from other shards (CLUSTER MIGRATION IMPORT).
///
/// The master that owns the slots moves them, as for CLUSTER MIGRATESLOTS. This node starts the migration on that
/// master, polls its progress, and restarts it if it has failed, until the slots have arrived or the import is
/// cancelled. If another command moves slots elsewhere, before or after they have arrived, they stay there. Safe for
/// any thread.
public final class SlotImports implements AutoCloseable {
    private static final int REPLY_TIMEOUT_SECONDS = 5;
    private static final long POLL_INTERVAL_MS = 100;
    private static final long RETRY_DELAY_MS = 1_000;

    /// How many migrations are kept in the history: Redis's default for `cluster-slot-migration-max-archived-tasks`.
    private static final int REMEMBERED_IMPORTS_MAX = 32;

    private final ServingState servingState;
    private final PeerChannels peerChannels;
    private final Clock clock;

    /// Each import has a thread and a connection, which last for a moment after it was cancelled.
    private final Semaphore importPermits = new Semaphore(REMEMBERED_IMPORTS_MAX);

    /// The latest first.
    @GuardedBy("this")
    private final Deque<SlotMigration> imports = new ArrayDeque<>();

    private volatile boolean isClosed;

    public SlotImports(ServingState servingState, PeerChannels peerChannels, Clock clock) {
        this.servingState = servingState;
        this.peerChannels = peerChannels;
        this.clock = clock;
    }

    /// Starts an import of slots.
    ///
    /// @return the name of the migration
    /// @throws CommandException if the slots do not all belong to one other shard
    synchronized String startImport(BitSet requestedSlots) {
        var slotMap = servingState.slotMap();
        var sourceNodeId = requireSingleSource(slotMap, requestedSlots);
        for (var other : imports) {
            if (!other.state().isFinished() && SlotRanges.of(other.slotRanges()).intersects(requestedSlots)) {
                throw CommandException.error("overlapping import exists for slot range: "
                        + SlotMigrationCommands.formatRanges(SlotRanges.fromBitSet(requestedSlots)));
            }
        }
        if (!importPermits.tryAcquire()) {
            throw CommandException.error("too many imports are in progress, try again later");
        }
        var newImport = new SlotMigration(
                SlotMigrations.newMigrationName(),
                requestedSlots,
                sourceNodeId,
                slotMap.ownNodeId(),
                RateLimit.UNLIMITED,
                clock.nowMs());
        imports.addFirst(newImport);
        SlotMigration.trimHistory(imports, REMEMBERED_IMPORTS_MAX);
        var sourceShardId =
                Objects.requireNonNull(slotMap.shardOfNode(sourceNodeId)).getId();
        Thread.ofVirtual().name("slot import").start(new Import(newImport, sourceShardId));
        return newImport.name;
    }

    private static String requireSingleSource(SlotMap slotMap, BitSet requestedSlots) {
        var firstUnownedSlot = requestedSlots.stream()
                .filter(slot -> slotMap.shardOfSlot(slot) == null)
                .findFirst();
        if (firstUnownedSlot.isPresent()) {
            throw CommandException.error("slot has no owner: " + firstUnownedSlot.getAsInt());
        }
        var ownerNodeIds = requestedSlots.stream()
                .mapToObj(slot -> masterOfSlot(slotMap, slot))
                .distinct()
                .toList();
        if (ownerNodeIds.size() > 1) {
            throw CommandException.error("slots belong to different source nodes");
        }
        if (ownerNodeIds.getFirst().equals(slotMap.ownNodeId())) {
            throw CommandException.error("this node is already the owner of the slot range");
        }
        if (requestedSlots.stream().anyMatch(slot -> slotMap.stateOf(slot).isMovingKeyByKey())) {
            throw CommandException.error("all slot states must be STABLE to start a slot migration task.");
        }
        return ownerNodeIds.getFirst();
    }

    private static String masterOfSlot(SlotMap slotMap, int slot) {
        var shard = slotMap.shardOfSlot(slot);
        return shard == null ? "" : shard.getMaster();
    }

    /// Records which slots have arrived. Called with each new cluster map.
    public void onMapChanged(SlotMap slotMap) {
        importsNewestFirst().forEach(each -> recordArrivedSlots(each, slotMap));
    }

    private void recordArrivedSlots(SlotMigration migration, SlotMap slotMap) {
        var arrivedSlots = migration.remainingSlots();
        migration.remainingSlots().stream()
                .filter(slot -> !slotMap.belongsToOwnShard(slot))
                .forEach(arrivedSlots::clear);
        if (!arrivedSlots.isEmpty()) {
            migration.recordMovedSlots(arrivedSlots, 0, clock.nowMs());
        }
    }

    /// The latest first.
    synchronized List<SlotMigration> importsNewestFirst() {
        return List.copyOf(imports);
    }

    /// Cancels the imports that are not complete. Slots that have arrived stay here.
    ///
    /// @param name the import to cancel; empty for all
    /// @return the number of cancelled imports
    int cancelImportsNamed(String name) {
        var unfinishedImports = importsNewestFirst().stream()
                .filter(each -> !each.state().isFinished() && (name.isEmpty() || each.name.equals(name)))
                .toList();
        unfinishedImports.forEach(
                each -> each.enterState(SlotMigration.State.CANCELLED, "Cancelled by user", clock.nowMs()));
        return unfinishedImports.size();
    }

    /// One import, on a thread of its own.
    private final class Import implements Runnable {
        private final SlotMigration migration;
        private final String sourceShardId;
        private @Nullable NodeEntry connectedSourceNode;
        private @Nullable ManagedChannel sourceChannel;

        Import(SlotMigration migration, String sourceShardId) {
            this.migration = migration;
            this.sourceShardId = sourceShardId;
        }

        @Override
        public void run() {
            migration.enterState(SlotMigration.State.MOVING, "", clock.nowMs());
            try {
                while (!migration.state().isFinished() && !isClosed) {
                    pollAndAdvance();
                }
                if (migration.state() == SlotMigration.State.CANCELLED && connectedSourceNode != null) {
                    var ignored = stubFor(connectedSourceNode)
                            .progress(newProgressRequest().setCancel(true).build());
                }
            } catch (InterruptedException closing) {
                Thread.currentThread().interrupt();
            } catch (StatusRuntimeException unanswered) {
                // The source gives up by itself if it cannot reach this node.
            } finally {
                disconnect();
                importPermits.release();
            }
        }

        private void pollAndAdvance() throws InterruptedException {
            var slotMap = servingState.slotMap();
            recordArrivedSlots(migration, slotMap);
            var remainingSlots = migration.remainingSlots();
            var shard = slotMap.shard(sourceShardId);
            var slotsAtSource = SlotRanges.of(shard == null ? List.of() : shard.getSlotsList());
            slotsAtSource.and(remainingSlots);
            if (remainingSlots.isEmpty()) {
                migration.enterState(SlotMigration.State.SUCCESS, "", clock.nowMs());
            } else if (!slotMap.isMaster()) {
                migration.enterState(SlotMigration.State.FAILED, "this node is not a master any more", clock.nowMs());
            } else if (slotsAtSource.isEmpty()) {
                migration.enterState(
                        SlotMigration.State.FAILED,
                        "the source does not have these slots any more: "
                                + SlotRanges.format(SlotRanges.fromBitSet(remainingSlots)),
                        clock.nowMs());
            } else {
                var failure = requestMoveFromOwner(slotsAtSource, slotMap);
                if (failure != null) {
                    migration.recordFailedAttempt(failure);
                }
                Thread.sleep(failure == null ? POLL_INTERVAL_MS : RETRY_DELAY_MS);
            }
        }

        /// Asks the master of the slots to move them, unless it is already doing so.
        ///
        /// @return why the last attempt failed; null if it did not fail
        private @Nullable String requestMoveFromOwner(BitSet remainingSlots, SlotMap slotMap) {
            var owner = slotMap.node(masterOfSlot(slotMap, remainingSlots.nextSetBit(0)));
            if (owner == null) {
                return "the slots have no master";
            }
            var ownNodeId = slotMap.ownNodeId(); // so that a waiting thread does not keep the map
            try {
                var progress = stubFor(owner).progress(newProgressRequest().build());
                if (progress.getState() == MigrationProgress.State.ACTIVE
                        || progress.getState() == MigrationProgress.State.DONE) {
                    return null; // the map will soon show that the slots are here
                }
                var refusal = stubFor(owner)
                        .move(MoveSlotsRequest.newBuilder()
                                .setName(migration.name)
                                .setTargetId(ownNodeId)
                                .addAllSlots(SlotRanges.fromBitSet(remainingSlots))
                                .build())
                        .getRefusal();
                if (!refusal.isEmpty()) {
                    return refusal;
                }
                return progress.getState() == MigrationProgress.State.ENDED ? progress.getMessage() : null;
            } catch (StatusRuntimeException unanswered) {
                return PeerErrors.describe(unanswered);
            }
        }

        private MigrationRequest.Builder newProgressRequest() {
            return MigrationRequest.newBuilder().setName(migration.name);
        }

        private SlotBalanceBlockingStub stubFor(NodeEntry owner) {
            var currentChannel = sourceChannel;
            if (currentChannel == null || !owner.equals(connectedSourceNode)) {
                disconnect();
                currentChannel = peerChannels.builderFor(owner).build();
                sourceChannel = currentChannel;
                connectedSourceNode = owner;
            }
            return SlotBalanceGrpc.newBlockingStub(currentChannel)
                    .withDeadlineAfter(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        }

        private void disconnect() {
            if (sourceChannel != null) {
                sourceChannel.shutdownNow();
                sourceChannel = null;
            }
        }
    }

    @Override
    public void close() {
        isClosed = true;
    }
}
