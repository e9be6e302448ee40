package io.redpoll.node.migration;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.redpoll.node.cluster.ControlLink;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.dispatch.InternalClients;
import io.redpoll.node.dispatch.LongCommands;
import io.redpoll.node.dispatch.Pauses;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.AssignSlots;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.SlotBalanceGrpc;
import io.redpoll.proto.rpc.SlotLoadsReply;
import io.redpoll.proto.rpc.SlotLoadsRequest;
import io.redpoll.proto.rpc.SlotTransfer;
import io.redpoll.proto.rpc.TransferSlots;
import io.redpoll.proto.rpc.TransferSlots.Step;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Moves slots with all their keys to other shards (CLUSTER MIGRATESLOTS).
///
/// First the keys are copied to the target's master while clients keep working. Their writes follow from the
/// journal, in rounds, until few are left: see [SlotChanges]. Then commands on the slots are held back for a few
/// milliseconds: the last changes are sent, the sentinels make the target's shard the owner, and clients are redirected
/// there. So clients always find each key on exactly one node, and no command fails. If anything fails, the sentinels'
/// map says which shard owns a slot, and [StaleKeyCleaner] deletes the copy on the other shard.
///
/// Only the sentinels can end the wait for a change of owner. So commands are held back only just after a majority of
/// them has answered, and for a limited time: see [SlotFreeze].
///
/// One thread runs the migrations, one after the other, a few slots at a time.
public final class SlotMigrations implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(SlotMigrations.class.getName());

    /// About how many keys are copied before the owner of their slots changes. A slot with more keys is moved alone.
    private static final long KEYS_PER_BATCH_MAX = 100_000;

    /// Slots move in steps of at least this size, even if the target is nearly full.
    private static final long BATCH_BYTES_MIN = 1 << 20;

    /// The maximum number of rounds of sending changes before commands are held back. Clients may change keys faster
    /// than they can be sent.
    private static final int CATCH_UP_ROUNDS_MAX = 10;

    private static final int KEEP_ALIVE_SECONDS = 2;
    private static final int REPLY_TIMEOUT_SECONDS = 10;

    /// How many consecutive attempts may fail.
    private static final int ATTEMPTS_MAX = 20;

    /// Fewer attempts if the target has reached `maxmemory`, because each one fills it, and its clients get OOM.
    private static final int OOM_ATTEMPTS_MAX = 3;

    /// How long frozen slots wait for a slow command at first. It is doubled on each retry, because a series of such
    /// commands would otherwise keep the slots from ever moving.
    private static final long SLOW_COMMAND_WAIT_MS = 1_000;

    /// The pause after a failed attempt, in which the target can delete copies or get a new master.
    private static final long RETRY_DELAY_MS = 500;

    /// The most migrations, finished or not.
    private static final int REMEMBERED_MIGRATIONS_MAX =
            Math.clamp(HeapBudget.MIGRATIONS.bytesMax() * 2 / 3 / SlotMigration.HEAP_BYTES_MAX, 100, 1_000);

    private static final int MIGRATION_NAME_RANDOM_BYTES = 20;
    private static final SecureRandom RANDOM = new SecureRandom();

    private final ServingState servingState;
    private final Keyspace keyspace;
    private final Journal journal;
    private final Supplier<CommandTable> commandTable;
    private final LongCommands longRunningCommands;
    private final InternalClients internalClients;
    private final ControlLink sentinelLink;
    private final PeerChannels peerChannels;
    private final Clock clock;
    private final SlotFreeze slotFreeze;

    /// The latest first.
    @GuardedBy("this")
    private final Deque<SlotMigration> migrations = new ArrayDeque<>();

    private @Nullable Thread migrationThread;

    /// The longest time for which commands were held back in the current migration. Used only by the migration thread.
    private long longestWritePauseNs;

    @GuardedBy("this")
    private boolean isClosed;

    /// @param pauseMsMax `cluster-slot-migration-write-pause-timeout`
    public SlotMigrations(
            ServingState servingState,
            Keyspace keyspace,
            Journal journal,
            Supplier<CommandTable> commandTable,
            Pauses pauses,
            LongCommands longRunningCommands,
            InternalClients internalClients,
            ControlLink sentinelLink,
            PeerChannels peerChannels,
            Clock clock,
            LongSupplier pauseMsMax) {
        this.servingState = servingState;
        this.keyspace = keyspace;
        this.journal = journal;
        this.commandTable = commandTable;
        this.longRunningCommands = longRunningCommands;
        this.internalClients = internalClients;
        this.sentinelLink = sentinelLink;
        this.peerChannels = peerChannels;
        this.clock = clock;
        this.slotFreeze = new SlotFreeze(servingState, pauses, pauseMsMax, MonotonicClock.SYSTEM);
    }

    /// Creates a migration, after checking that it can begin now.
    ///
    /// @param bytesPerSecondMax bytes per second, or [RateLimit#UNLIMITED]
    /// @throws CommandException if this node does not serve the slots, or if the target is not another master
    SlotMigration createMigration(BitSet requestedSlots, String targetNodeId, long bytesPerSecondMax) {
        return createMigration(newMigrationName(), requestedSlots, targetNodeId, bytesPerSecondMax);
    }

    /// Like [#createMigration(BitSet, String, long)], for a migration whose name another node has chosen.
    SlotMigration createMigration(String name, BitSet requestedSlots, String targetNodeId, long bytesPerSecondMax) {
        if (name.length() > 2 * MIGRATION_NAME_RANDOM_BYTES) {
            throw CommandException.error("The name of the migration is too long");
        }
        var slotMap = servingState.slotMap();
        requireSlotsOwned(slotMap, requestedSlots);
        requireOtherMaster(slotMap, targetNodeId);
        return new SlotMigration(
                name, requestedSlots, slotMap.ownNodeId(), targetNodeId, bytesPerSecondMax, clock.nowMs());
    }

    private static void requireSlotsOwned(SlotMap slotMap, BitSet requestedSlots) {
        if (requestedSlots.stream().anyMatch(slot -> !slotMap.belongsToOwnShard(slot))) {
            throw CommandException.error("Slots are not served by this node");
        }
        if (requestedSlots.stream().anyMatch(slot -> slotMap.stateOf(slot).isMovingKeyByKey())) {
            throw CommandException.error("Slots are already moving key by key. To finish, use cluster-cli rebalance");
        }
    }

    private static void requireOtherMaster(SlotMap slotMap, String nodeId) {
        var shard = slotMap.shardOfNode(nodeId);
        if (shard == null) {
            throw CommandException.error("Invalid node name: " + nodeId);
        }
        if (nodeId.equals(slotMap.ownNodeId())) {
            throw CommandException.error("Target node can not be this node");
        }
        if (!shard.getMaster().equals(nodeId)) {
            throw CommandException.error("Target node is not a master");
        }
    }

    static String newMigrationName() {
        var bytes = new byte[MIGRATION_NAME_RANDOM_BYTES];
        RANDOM.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    /// Starts migrations, or queues them after those in progress.
    ///
    /// @throws CommandException if an unfinished migration includes some of the same slots; then none is started
    synchronized void begin(List<SlotMigration> requested) {
        requireBelowMigrationLimit(requested.size()
                + migrations.stream().filter(each -> !each.state().isFinished()).count());
        for (var migration : requested) {
            requireNotMigrating(migration);
        }
        for (var migration : requested) {
            migrations.removeIf(former ->
                    former.name.equals(migration.name) && former.state().isFinished());
            migrations.addFirst(migration);
        }
        SlotMigration.trimHistory(migrations, REMEMBERED_MIGRATIONS_MAX);
        startThreadIfNeeded();
    }

    /// @throws CommandException if so many migrations may not be unfinished at once
    static void requireBelowMigrationLimit(long count) {
        if (count > REMEMBERED_MIGRATIONS_MAX) {
            throw CommandException.error(
                    "At most " + REMEMBERED_MIGRATIONS_MAX + " slot migrations can be in progress");
        }
    }

    @GuardedBy("this")
    private void requireNotMigrating(SlotMigration requested) {
        for (var other : migrations) {
            var overlappingSlots = requested.remainingSlots();
            overlappingSlots.and(other.remainingSlots());
            if (!other.state().isFinished() && !overlappingSlots.isEmpty()) {
                throw CommandException.error("I am already migrating slot " + overlappingSlots.nextSetBit(0));
            }
        }
    }

    private synchronized void startThreadIfNeeded() {
        if (migrationThread == null && !isClosed) {
            migrationThread =
                    Thread.ofPlatform().name("slot-migration").daemon().start(this::run);
        }
    }

    /// The latest first.
    synchronized List<SlotMigration> migrationsNewestFirst() {
        return List.copyOf(migrations);
    }

    /// Whether any migration is unfinished.
    boolean hasUnfinishedMigration() {
        return migrationsNewestFirst().stream().anyMatch(each -> !each.state().isFinished());
    }

    /// Cancels the unfinished migrations with this name. Slots that have moved stay with the target.
    ///
    /// @param name the migration to cancel; empty for all
    /// @return for each of them, the result of [SlotMigration#cancel(long)]
    List<CompletableFuture<@Nullable String>> cancel(String name) {
        return migrationsNewestFirst().stream()
                .filter(each -> !each.state().isFinished() && (name.isEmpty() || each.name.equals(name)))
                .map(each -> each.cancel(clock.nowMs()))
                .toList();
    }

    /// Cancels a transfer that was interrupted, because this shard has another master now or this process was
    /// restarted. Also limits the wait for a change of owner. Called periodically.
    public void tick() {
        slotFreeze.failCommandsIfTimedOut();
        var slotMap = servingState.slotMap();
        if (slotMap.isMaster()
                && !servingState.hasRestriction(ServingState.REPLICA)
                && outgoingTransfer(slotMap) != null) {
            startThreadIfNeeded();
        }
    }

    private void run() {
        try {
            for (var next = nextMigration(); next != null; next = nextMigration()) {
                try {
                    move(next);
                } catch (RuntimeException failure) {
                    LOG.log(Level.SEVERE, "A migration of slots has failed", failure);
                    next.enterState(SlotMigration.State.FAILED, "an error of the node: see its log", clock.nowMs());
                    next.endOwnershipCommit(clock.nowMs());
                }
            }
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }

    /// The oldest migration that is not over; null if the thread must end.
    private @Nullable SlotMigration nextMigration() {
        cancelAbandonedTransfer();
        return oldestUnfinished();
    }

    private synchronized @Nullable SlotMigration oldestUnfinished() {
        var oldestFirst = migrations.descendingIterator();
        while (oldestFirst.hasNext()) {
            var migration = oldestFirst.next();
            if (!migration.state().isFinished()) {
                return migration;
            }
        }
        migrationThread = null;
        return null;
    }

    private void move(SlotMigration migration) throws InterruptedException {
        migration.enterState(SlotMigration.State.MOVING, "", clock.nowMs());
        longestWritePauseNs = 0;
        var target = servingState.slotMap().node(migration.targetNodeId);
        if (target == null) {
            migration.enterState(SlotMigration.State.FAILED, "Unknown node " + migration.targetNodeId, clock.nowMs());
            return;
        }
        int consecutiveFailures = 0;
        var rateLimit = new RateLimit(migration.bytesPerSecondMax, MonotonicClock.SYSTEM);
        var channel = peerChannels
                .builderFor(target)
                .disableRetry()
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .build();
        try {
            while (true) {
                var slotMap = servingState.slotMap();
                var remainingSlots = remainingSlots(migration, slotMap);
                if (remainingSlots.isEmpty()) {
                    break;
                }
                if (migration.state().isFinished()) {
                    return;
                }
                if (remainingSlots.stream().noneMatch(slotMap::belongsToOwnShard)) {
                    migration.enterState(
                            SlotMigration.State.FAILED,
                            "Slots are not served by this node any more: "
                                    + SlotRanges.format(SlotRanges.fromBitSet(remainingSlots)),
                            clock.nowMs());
                    return;
                }
                var failureReason = moveBatch(remainingSlots, slotMap, migration, rateLimit, channel);
                migration.endOwnershipCommit(clock.nowMs());
                if (failureReason == null) {
                    consecutiveFailures = 0;
                } else if (++consecutiveFailures
                        >= (failureReason.contains("OOM ") ? OOM_ATTEMPTS_MAX : ATTEMPTS_MAX)) {
                    fail(migration, failureReason);
                    return;
                } else {
                    migration.recordFailedAttempt(failureReason);
                    Thread.sleep(RETRY_DELAY_MS);
                }
            }
        } finally {
            channel.shutdownNow();
        }
        migration.recordWritePause(TimeUnit.NANOSECONDS.toMillis(longestWritePauseNs));
        migration.enterState(SlotMigration.State.SUCCESS, "", clock.nowMs());
        LOG.log(
                Level.INFO,
                "Slots {0} have moved to {1}:{2} with {3} keys. Commands on them waited {4} ms at most",
                new Object[] {
                    SlotRanges.format(migration.slotRanges()),
                    target.getHost(),
                    Integer.toString(target.getPort()),
                    Long.toString(migration.movedKeyCount()),
                    Long.toString(TimeUnit.NANOSECONDS.toMillis(longestWritePauseNs))
                });
    }

    private void fail(SlotMigration migration, String reason) {
        LOG.log(Level.WARNING, "Slots {0} were not moved: {1}. To try again, use CLUSTER MIGRATESLOTS", new Object[] {
            SlotRanges.format(SlotRanges.fromBitSet(migration.remainingSlots())), reason
        });
        migration.enterState(SlotMigration.State.FAILED, reason, clock.nowMs());
    }

    /// Moves the first of the slots that are left.
    ///
    /// @return the reason why they have not moved; null if they have
    private @Nullable String moveBatch(
            BitSet remainingSlots,
            SlotMap slotMap,
            SlotMigration migration,
            RateLimit rateLimit,
            ManagedChannel channel)
            throws InterruptedException {
        SlotLoadsReply targetLoads;
        try {
            targetLoads = fetchSlotLoads(channel);
        } catch (StatusRuntimeException unanswered) {
            return "the target does not answer: " + PeerErrors.describe(unanswered);
        }
        var batch = nextBatchOfSlots(
                remainingSlots,
                slotMap,
                targetLoads.hasRoomBytes() ? Math.max(BATCH_BYTES_MIN, targetLoads.getRoomBytes()) : Long.MAX_VALUE);
        var refusal = OrphanedKeys.refusalReason(
                batch, servingState.slotMap(), migration.targetNodeId, targetLoads.getKeysList());
        if (!refusal.isEmpty()) {
            fail(migration, refusal);
            return refusal;
        }
        long keyCount = batch.stream()
                .mapToLong(slot -> keyspace.keyCount(SlotReceiver.CLUSTER_DATABASE, slot))
                .sum();
        var failureReason = transfer(batch, migration, rateLimit, channel);
        if (failureReason == null) {
            migration.recordMovedSlots(batch, keyCount, clock.nowMs());
        }
        return failureReason;
    }

    private static SlotLoadsReply fetchSlotLoads(ManagedChannel targetChannel) {
        try {
            return SlotBalanceGrpc.newBlockingStub(targetChannel)
                    .withDeadlineAfter(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .loads(SlotLoadsRequest.newBuilder().setAlways(true).build());
        } catch (StatusRuntimeException unanswered) {
            if (unanswered.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
                return SlotLoadsReply.getDefaultInstance(); // a node with an older version, which cannot say
            }
            throw unanswered;
        }
    }

    /// The next slots to move: at least one, even if it is larger than `bytesMax`.
    private BitSet nextBatchOfSlots(BitSet remainingSlots, SlotMap slotMap, long bytesMax) {
        var batch = new BitSet();
        long keyCount = 0;
        long bytes = 0;
        try (var sizes = new SlotSizes(keyspace)) {
            for (int slot = remainingSlots.nextSetBit(0); slot >= 0; slot = remainingSlots.nextSetBit(slot + 1)) {
                if (!slotMap.belongsToOwnShard(slot)) {
                    continue; // another command has moved it
                }
                keyCount += keyspace.keyCount(SlotReceiver.CLUSTER_DATABASE, slot);
                bytes += bytesMax == Long.MAX_VALUE ? 0 : sizes.estimateBytes(slot);
                if ((keyCount > KEYS_PER_BATCH_MAX || bytes > bytesMax) && !batch.isEmpty()) {
                    break;
                }
                batch.set(slot);
            }
        }
        return batch;
    }

    /// The slots that the target does not have yet. Another command may have moved some of them.
    private BitSet remainingSlots(SlotMigration migration, SlotMap slotMap) {
        var targetShard = slotMap.shardOfNode(migration.targetNodeId);
        var arrivedSlots = migration.remainingSlots();
        arrivedSlots.and(SlotRanges.of(targetShard == null ? List.of() : targetShard.getSlotsList()));
        if (!arrivedSlots.isEmpty()) {
            migration.recordMovedSlots(arrivedSlots, 0, clock.nowMs());
        }
        return migration.remainingSlots();
    }

    /// Moves some slots.
    ///
    /// @return the reason why they have not moved; null if they have
    private @Nullable String transfer(
            BitSet batch, SlotMigration migration, RateLimit rateLimit, ManagedChannel channel)
            throws InterruptedException {
        var beginReply = propose(TransferSlots.newBuilder()
                .setStep(Step.BEGIN)
                .setTargetId(migration.targetNodeId)
                .addAllSlots(SlotRanges.fromBitSet(batch)));
        if (!beginReply.getAccepted()) {
            return beginReply.getReason();
        }
        var slotMap = new SlotMap(beginReply.getMap(), servingState.slotMap().ownNodeId());
        var transfer = outgoingTransfer(slotMap);
        var own = slotMap.shardOfNode(slotMap.ownNodeId());
        if (transfer == null || own == null) {
            return "this node is not the master of its shard any more";
        }
        var targetShard = slotMap.shardOfNode(migration.targetNodeId);
        if (targetShard != null && targetShard.getSlotsCount() == 0) {
            var refusal = FunctionCopy.sendFunctions(internalClients, channel, beginReply.getMap(), transfer);
            if (!refusal.isEmpty()) {
                return "the target rejected the functions of this node: " + refusal;
            }
        }

        try (var sender = new SlotSender(
                keyspace,
                journal,
                commandTable.get(),
                longRunningCommands,
                channel,
                beginReply.getMap(),
                transfer,
                rateLimit,
                () -> migration.state().isFinished()
                        || hasEitherShardFailedOver(migration)
                        || slotFreeze.hasTimedOut())) {
            for (int slot = batch.nextSetBit(0); slot >= 0; slot = batch.nextSetBit(slot + 1)) {
                sender.sendSlot(slot);
            }
            catchUp(sender, migration);
            for (long waitMs = SLOW_COMMAND_WAIT_MS; !tryFreeze(transfer, batch, waitMs); waitMs *= 2) {
                if (slotFreeze.hasTimedOut()) {
                    return "a slow command did not end within cluster-slot-migration-write-pause-timeout";
                }
                awaitSlowCommands(batch, migration);
                catchUp(sender, migration);
            }
            sender.sendChanges();
            long targetEpoch = sender.confirm().getEpoch();
            return commit(migration, transfer, own.getEpoch(), targetEpoch);
        } catch (IOException failed) {
            if (slotFreeze.hasTimedOut()) {
                return "the target did not confirm the last changes within cluster-slot-migration-write-pause-timeout";
            }
            return hasEitherShardFailedOver(migration)
                    ? "one of the shards has another master"
                    : String.valueOf(failed.getMessage());
        } catch (UncheckedIOException noMemory) {
            return String.valueOf(noMemory.getMessage());
        } finally {
            longestWritePauseNs = Math.max(longestWritePauseNs, slotFreeze.unfreezeAndGetPauseNs());
        }
    }

    /// Sends changes until few are left. Returns just after a majority of the sentinels has answered.
    private void catchUp(SlotSender sender, SlotMigration migration) throws IOException, InterruptedException {
        sender.sendChanges();
        int rounds = 0;
        do {
            sender.confirm();
            awaitSentinelMajority(migration);
        } while (sender.sendChanges() && ++rounds < CATCH_UP_ROUNDS_MAX);
    }

    /// Returns just after a majority of the sentinels has committed a proposal that changes nothing.
    ///
    /// @throws IOException if they do not, or if the migration was cancelled meanwhile
    private void awaitSentinelMajority(SlotMigration migration) throws IOException {
        var reply = sentinelLink.proposeAndWait(Proposal.newBuilder()
                .setAssign(AssignSlots.newBuilder().setNodeId(migration.sourceNodeId))
                .build());
        if (!reply.getAccepted() || migration.state().isFinished()) {
            throw new IOException(reply.getAccepted() ? "cancelled" : reply.getReason());
        }
    }

    /// Whether the source or the target is not a master any more. The transfer cannot be committed then, so clients
    /// must not wait for the answer of a target that hangs.
    private boolean hasEitherShardFailedOver(SlotMigration migration) {
        var slotMap = servingState.slotMap();
        var targetShard = slotMap.shardOfNode(migration.targetNodeId);
        return !slotMap.isMaster()
                || targetShard == null
                || !targetShard.getMaster().equals(migration.targetNodeId);
    }

    /// Holds back commands on the slots, and waits for those in progress.
    ///
    /// @return false if a slow command has not ended in time. Other clients should not wait for it
    private boolean tryFreeze(SlotTransfer transfer, BitSet slots, long waitMs) {
        slotFreeze.freeze(transfer.getSlotsList());
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
        return awaitRunningCommands(slots, () -> System.nanoTime() - deadlineNs > 0 || slotFreeze.hasTimedOut());
    }

    /// Serves the frozen slots again, and waits for the commands in progress.
    private void awaitSlowCommands(BitSet slots, SlotMigration migration) throws IOException {
        longestWritePauseNs = Math.max(longestWritePauseNs, slotFreeze.unfreezeAndGetPauseNs());
        migration.enterState(SlotMigration.State.MOVING, "waiting for a slow command", clock.nowMs());
        if (!awaitRunningCommands(slots, () -> migration.state().isFinished() || hasEitherShardFailedOver(migration))) {
            throw new IOException("cancelled");
        }
    }

    private boolean awaitRunningCommands(BitSet slots, BooleanSupplier isCancelled) {
        return slots.stream().allMatch(slot -> keyspace.locks().awaitCurrentHolder(slot, isCancelled));
    }

    /// Asks the sentinels to commit the transfer. Returns only when it is certain which shard owns the slots,
    /// because until then their keys must not change here. It also returns if this node is not the master any more:
    /// its shard then has a newer epoch, in which the transfer cannot be committed.
    ///
    /// @return the reason why the slots have not moved; null if they have
    private @Nullable String commit(
            SlotMigration migration, SlotTransfer transfer, long sourceEpoch, long targetEpoch) {
        if (!migration.tryBeginOwnershipCommit()) {
            return "cancelled";
        }
        slotFreeze.beforeCommit(migration);
        var reply = propose(TransferSlots.newBuilder()
                .setStep(Step.COMMIT)
                .setBegan(transfer.getBegan())
                .setSourceEpoch(sourceEpoch)
                .setTargetEpoch(targetEpoch));
        if (reply.getAccepted()) {
            return null;
        }
        var reason = reply.getReason();
        while (!isClosed() && servingState.slotMap().isMaster() && !cancelTransfer(transfer)) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(RETRY_DELAY_MS));
        }
        int firstSlot = transfer.getSlots(0).getFirst();
        return servingState.slotMap().belongsToOwnShard(firstSlot) ? reason : null;
    }

    /// Asks the sentinels to cancel the transfer.
    ///
    /// @return whether the transfer is final: either cancelled or committed
    private boolean cancelTransfer(SlotTransfer transfer) {
        return propose(TransferSlots.newBuilder().setStep(Step.GIVE_UP).setBegan(transfer.getBegan()))
                .getAccepted();
    }

    private void cancelAbandonedTransfer() {
        var abandonedTransfer = outgoingTransfer(servingState.slotMap());
        if (abandonedTransfer != null) {
            cancelTransfer(abandonedTransfer);
        }
    }

    private ProposalReply propose(TransferSlots.Builder change) {
        return sentinelLink.proposeAndWait(Proposal.newBuilder()
                .setTransfer(change.setSourceId(servingState.slotMap().ownNodeId()))
                .build());
    }

    /// The transfer that this node's shard has begun.
    private static @Nullable SlotTransfer outgoingTransfer(SlotMap slotMap) {
        var own = slotMap.shardOfNode(slotMap.ownNodeId());
        return slotMap.clusterMap().getTransfersList().stream()
                .filter(transfer -> own != null && transfer.getSource().equals(own.getId()))
                .findFirst()
                .orElse(null);
    }

    private synchronized boolean isClosed() {
        return isClosed;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        if (migrationThread != null) {
            migrationThread.interrupt();
        }
    }
}
