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
    private static final int ANSWER_SECONDS_MAX = 5;
    private static final long PAUSE_MS = 100;
    private static final long RETRY_MS = 1_000;

    /// How many migrations are kept in the history: Redis's default for `cluster-slot-migration-max-archived-tasks`.
    private static final int HISTORY_MAX = 32;

    private final ServingState state;
    private final PeerChannels peers;
    private final Clock clock;

    /// Each import has a thread and a connection, which last for a moment after it was cancelled.
    private final Semaphore threads = new Semaphore(HISTORY_MAX);

    /// The latest first.
    @GuardedBy("this")
    private final Deque<SlotMigration> imports = new ArrayDeque<>();

    private volatile boolean isClosed;

    public SlotImports(ServingState state, PeerChannels peers, Clock clock) {
        this.state = state;
        this.peers = peers;
        this.clock = clock;
    }

    /// Starts an import of slots.
    ///
    /// @return the name of the migration
    /// @throws CommandException if the slots do not all belong to one other shard
    synchronized String begin(BitSet wanted) {
        var slots = state.slots();
        var source = source(slots, wanted);
        for (var other : imports) {
            if (!other.state().isOver() && SlotRanges.of(other.ranges()).intersects(wanted)) {
                throw CommandException.error("overlapping import exists for slot range: "
                        + SlotMigrationCommands.text(SlotRanges.fromBitSet(wanted)));
            }
        }
        if (!threads.tryAcquire()) {
            throw CommandException.error("too many imports are in progress, try again later");
        }
        var begun = new SlotMigration(
                SlotMigrations.newName(), wanted, source, slots.self(), RateLimit.NONE, clock.nowMs());
        imports.addFirst(begun);
        SlotMigration.trim(imports, HISTORY_MAX);
        var shard = Objects.requireNonNull(slots.shardOfNode(source)).getId();
        Thread.ofVirtual().name("slot import").start(new Import(begun, shard));
        return begun.name;
    }

    private static String source(SlotMap slots, BitSet wanted) {
        var unowned =
                wanted.stream().filter(slot -> slots.shardOfSlot(slot) == null).findFirst();
        if (unowned.isPresent()) {
            throw CommandException.error("slot has no owner: " + unowned.getAsInt());
        }
        var owners =
                wanted.stream().mapToObj(slot -> master(slots, slot)).distinct().toList();
        if (owners.size() > 1) {
            throw CommandException.error("slots belong to different source nodes");
        }
        if (owners.getFirst().equals(slots.self())) {
            throw CommandException.error("this node is already the owner of the slot range");
        }
        if (wanted.stream().anyMatch(slot -> slots.stateOf(slot).isMovingKeyByKey())) {
            throw CommandException.error("all slot states must be STABLE to start a slot migration task.");
        }
        return owners.getFirst();
    }

    private static String master(SlotMap slots, int slot) {
        var shard = slots.shardOfSlot(slot);
        return shard == null ? "" : shard.getMaster();
    }

    /// Records which slots have arrived. Called with each new cluster map.
    public void mapChanged(SlotMap slots) {
        all().forEach(each -> recordArrivals(each, slots));
    }

    private void recordArrivals(SlotMigration wanted, SlotMap slots) {
        var arrived = wanted.left();
        wanted.left().stream().filter(slot -> !slots.isOwnShard(slot)).forEach(arrived::clear);
        if (!arrived.isEmpty()) {
            wanted.moved(arrived, 0, clock.nowMs());
        }
    }

    /// The latest first.
    synchronized List<SlotMigration> all() {
        return List.copyOf(imports);
    }

    /// Cancels the imports that are not complete. Slots that have arrived stay here.
    ///
    /// @param name the import to cancel; empty for all
    /// @return the number of cancelled imports
    int cancel(String name) {
        var open = all().stream()
                .filter(each -> !each.state().isOver() && (name.isEmpty() || each.name.equals(name)))
                .toList();
        open.forEach(each -> each.enter(SlotMigration.State.CANCELLED, "Cancelled by user", clock.nowMs()));
        return open.size();
    }

    /// One import, on a thread of its own.
    private final class Import implements Runnable {
        private final SlotMigration wanted;
        private final String sourceShard;
        private @Nullable NodeEntry source;
        private @Nullable ManagedChannel channel;

        Import(SlotMigration wanted, String sourceShard) {
            this.wanted = wanted;
            this.sourceShard = sourceShard;
        }

        @Override
        public void run() {
            wanted.enter(SlotMigration.State.MOVING, "", clock.nowMs());
            try {
                while (!wanted.state().isOver() && !isClosed) {
                    advance();
                }
                if (wanted.state() == SlotMigration.State.CANCELLED && source != null) {
                    var ignored = ask(source).progress(request().setCancel(true).build());
                }
            } catch (InterruptedException closing) {
                Thread.currentThread().interrupt();
            } catch (StatusRuntimeException unanswered) {
                // The source gives up by itself if it cannot reach this node.
            } finally {
                disconnect();
                threads.release();
            }
        }

        private void advance() throws InterruptedException {
            var slots = state.slots();
            recordArrivals(wanted, slots);
            var left = wanted.left();
            var shard = slots.shard(sourceShard);
            var there = SlotRanges.of(shard == null ? List.of() : shard.getSlotsList());
            there.and(left);
            if (left.isEmpty()) {
                wanted.enter(SlotMigration.State.SUCCESS, "", clock.nowMs());
            } else if (!slots.isMaster()) {
                wanted.enter(SlotMigration.State.FAILED, "this node is not a master any more", clock.nowMs());
            } else if (there.isEmpty()) {
                wanted.enter(
                        SlotMigration.State.FAILED,
                        "the source does not have these slots any more: "
                                + SlotRanges.format(SlotRanges.fromBitSet(left)),
                        clock.nowMs());
            } else {
                var failure = move(there, slots);
                if (failure != null) {
                    wanted.failedOnce(failure);
                }
                Thread.sleep(failure == null ? PAUSE_MS : RETRY_MS);
            }
        }

        /// Asks the master of the slots to move them, unless it is already doing so.
        ///
        /// @return why the last attempt failed; null if it did not fail
        private @Nullable String move(BitSet left, SlotMap slots) {
            var owner = slots.node(master(slots, left.nextSetBit(0)));
            if (owner == null) {
                return "the slots have no master";
            }
            var self = slots.self(); // so that a waiting thread does not keep the map
            try {
                var progress = ask(owner).progress(request().build());
                if (progress.getState() == MigrationProgress.State.ACTIVE
                        || progress.getState() == MigrationProgress.State.DONE) {
                    return null; // the map will soon show that the slots are here
                }
                var refusal = ask(owner)
                        .move(MoveSlotsRequest.newBuilder()
                                .setName(wanted.name)
                                .setTargetId(self)
                                .addAllSlots(SlotRanges.fromBitSet(left))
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

        private MigrationRequest.Builder request() {
            return MigrationRequest.newBuilder().setName(wanted.name);
        }

        private SlotBalanceBlockingStub ask(NodeEntry owner) {
            var open = channel;
            if (open == null || !owner.equals(source)) {
                disconnect();
                open = peers.builderFor(owner).build();
                channel = open;
                source = owner;
            }
            return SlotBalanceGrpc.newBlockingStub(open).withDeadlineAfter(ANSWER_SECONDS_MAX, TimeUnit.SECONDS);
        }

        private void disconnect() {
            if (channel != null) {
                channel.shutdownNow();
                channel = null;
            }
        }
    }

    @Override
    public void close() {
        isClosed = true;
    }
}
