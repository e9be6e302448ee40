package io.redpoll.node.migration;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.netty.buffer.Unpooled;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.node.cluster.SlotState;
import io.redpoll.node.dispatch.InternalClient;
import io.redpoll.node.dispatch.InternalClients;
import io.redpoll.node.dispatch.TooManyClientsException;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.resp.ReplyReader;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.DeleteCopiesReply;
import io.redpoll.proto.rpc.DeleteCopiesRequest;
import io.redpoll.proto.rpc.SlotData;
import io.redpoll.proto.rpc.SlotReceiverGrpc;
import io.redpoll.proto.rpc.SlotTransfer;
import io.redpoll.proto.rpc.SlotsReceived;
import java.util.BitSet;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Receives the keys of slots that another shard moves to this one.
///
/// The keys are written like those of clients, so they are in the journal and at the replicas. Nobody reads them, and
/// they neither expire nor are evicted, until the sentinels have made this shard the owner. If they do not,
/// [StaleKeyCleaner] deletes them.
///
/// The source deletes its copy after this node has confirmed the keys. So if this shard has replicas, one of
/// them must have the keys before the confirmation. Otherwise they must be in the append-only file, if there is one.
public final class SlotReceiver extends SlotReceiverGrpc.SlotReceiverImplBase {
    static final int CLUSTER_DATABASE = 0;

    /// The timeout for writing to disk and to a replica. Clients of the source may be waiting.
    private static final long DURABILITY_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(1);

    /// How often to check that. The check runs only for a confirmation, and does not justify a listener on each
    /// acknowledgement of a replica.
    private static final long POLL_INTERVAL_NS = TimeUnit.MICROSECONDS.toNanos(200);

    /// How long to wait for memory, like the writes of clients.
    private static final long MEMORY_WAIT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

    private static final String TRANSFER_ENDED_ERROR = "the transfer is over";
    private static final String NO_MEMORY_ERROR = "the target has not enough memory to receive the keys";
    private static final String NOT_DURABLE_ERROR =
            "the shard that gets the slot has no connected replica, or its replicas or its disk are too"
                    + " slow. CLUSTER FORGET removes a replica that will not come back";

    /// The limit for the commands of all calls that have not run yet. One value may be 512 MiB or more.
    private static final long BUFFERED_BYTES_MAX = 2_000L << 20;

    /// How many calls may wait for a replica at once. Each of them polls.
    private static final int DURABILITY_WAITS_MAX = 32;

    private final Semaphore durabilityWaitPermits = new Semaphore(DURABILITY_WAITS_MAX);
    private final AtomicLong bufferedBytes = new AtomicLong();
    private final HeapAccount parsedCommandsHeapAccount = HeapBudget.COMMANDS.openAccount();
    private final ServingState servingState;
    private final Keyspace keyspace;
    private final Journal journal;
    private final InternalClients internalClients;
    private final LongSupplier flushCount;
    private final StaleKeyCleaner staleKeyCleaner;
    private final Consumer<ClusterMap> applyClusterMap;
    private final LongPredicate isPositionDurable;

    /// The calls that are processing a message at the moment, each with a future that completes afterwards.
    private final Map<Receiving, CompletableFuture<@Nullable Void>> messageCompletionByCall = new ConcurrentHashMap<>();

    /// @param flushCount how many commands have emptied a database or swapped it with another
    /// @param applyClusterMap applies a cluster map from the source; returns when it is in use
    /// @param isPositionDurable whether the journal up to a position would survive the loss of this node
    public SlotReceiver(
            ServingState servingState,
            Keyspace keyspace,
            Journal journal,
            InternalClients internalClients,
            LongSupplier flushCount,
            StaleKeyCleaner staleKeyCleaner,
            Consumer<ClusterMap> applyClusterMap,
            LongPredicate isPositionDurable) {
        this.servingState = servingState;
        this.keyspace = keyspace;
        this.journal = journal;
        this.internalClients = internalClients;
        this.flushCount = flushCount;
        this.staleKeyCleaner = staleKeyCleaner;
        this.applyClusterMap = applyClusterMap;
        this.isPositionDurable = isPositionDurable;
    }

    @Override
    public StreamObserver<SlotData> receive(StreamObserver<SlotsReceived> reply) {
        return new Receiving(reply);
    }

    @Override
    public void deleteCopies(DeleteCopiesRequest request, StreamObserver<DeleteCopiesReply> reply) {
        if (request.getSlot() < 0 || request.getSlot() >= HashSlot.COUNT) {
            reply.onError(Status.INVALID_ARGUMENT
                    .withDescription("Invalid or out of range slot")
                    .asException());
            return;
        }
        var refusal = request.getKeysCount() > 0 ? deleteKeysInDoubt(request) : deleteStaleCopies(request.getSlot());
        reply.onNext(DeleteCopiesReply.newBuilder()
                .setRefusal(refusal == null ? "" : refusal)
                .build());
        reply.onCompleted();
    }

    /// Deletes the copies of [KeysInDoubt], and waits until the deletion would survive a failover.
    ///
    /// @return null on success, otherwise the reason for the failure
    private @Nullable String deleteKeysInDoubt(DeleteCopiesRequest request) {
        long masterGenerationAtStart = servingState.masterGeneration();
        var slotMap = servingState.slotMap();
        var slotMove = slotMap.ongoingMoveOfSlot(request.getSlot());
        if (slotMove == null
                || slotMove.getBegan() != request.getMoveBegan()
                || !slotMap.stateOf(slotMove.getSlot()).isImporting()) {
            return "the slot is not moving to this node";
        }
        var sourceShard = slotMap.shard(slotMove.getSource());
        if (sourceShard != null && sourceShard.getEpoch() > request.getSourceEpoch()) {
            return "the source has a newer master";
        }
        try (var client = internalClients.open()) {
            client.commandBuffer().array(1 + request.getKeysCount());
            client.commandBuffer().bulk("UNLINK");
            request.getKeysList().forEach(key -> client.commandBuffer().bulk(key.toByteArray()));
            var refusal = Receiving.run(client);
            if (!refusal.isEmpty()) {
                return refusal;
            }
        } catch (TooManyClientsException e) {
            return ErrorText.of(e);
        }
        if (!awaitDurable(journal.end())) {
            return NOT_DURABLE_ERROR;
        }
        return masterGenerationAtStart != 0 && masterGenerationAtStart == servingState.masterGeneration()
                ? null
                : "this node is not the master of the target shard";
    }

    /// Deletes old copies of keys in a slot that this shard owned before. Waits until the deletion would survive a
    /// failover. The slot then stays empty until keys move here or the slot belongs to this shard again.
    ///
    /// @return null on success, otherwise the reason for the failure
    public @Nullable String deleteStaleCopies(int slot) {
        long masterGenerationAtStart = servingState.masterGeneration();
        var requested = new BitSet();
        requested.set(slot);
        awaitEarlierTransfers(requested, servingState.slotMap().version());
        try {
            if (keyspace.keyCount(CLUSTER_DATABASE, slot) > 0) {
                staleKeyCleaner.deleteStaleKeys(slot);
            }
        } catch (TooManyClientsException e) {
            return ErrorText.of(e);
        } catch (InterruptedException ending) {
            Thread.currentThread().interrupt();
            return "the node is shutting down";
        }
        if (!awaitDurable(journal.end())) {
            return NOT_DURABLE_ERROR;
        }
        boolean hasRemainingKeys = servingState.slotMap().stateOf(slot) == SlotState.MOVED_AWAY
                && keyspace.keyCount(CLUSTER_DATABASE, slot) > 0;
        return masterGenerationAtStart == 0
                        || masterGenerationAtStart != servingState.masterGeneration()
                        || hasRemainingKeys
                ? "the target cannot delete its old copies of keys in hash slot " + slot + " now, try again"
                : null;
    }

    /// Waits until no earlier transfer changes keys in these slots. A transfer notices only between two messages that
    /// it is over, and one message may take long: it has a large value, or writes are paused.
    ///
    /// @param mapVersion transfers that began before this version of the cluster map are waited for
    private void awaitEarlierTransfers(BitSet slots, long mapVersion) {
        messageCompletionByCall.forEach((other, processed) -> {
            if (other.isEarlierTransferOf(slots, mapVersion)) {
                processed.join();
            }
        });
    }

    private final class Receiving implements StreamObserver<SlotData> {
        private final StreamObserver<SlotsReceived> replyStream;

        /// Null before the first message, and when the call is over.
        private @Nullable InternalClient internalClient;

        /// The version of the cluster map in which the transfer began.
        private volatile long beganAtMapVersion;

        /// The slots of the transfer; empty until they are known.
        private volatile BitSet arrivingSlots = new BitSet();

        /// This node's `ServingState.masterGeneration()` when the transfer began. If that value changes, some
        /// received keys may have been lost.
        private long masterGenerationAtStart;

        /// The number of flushes before the first key arrived.
        private long flushCountAtStart;

        private long bytesBufferedByThisCall;
        private boolean hasReceivedClusterMap;

        Receiving(StreamObserver<SlotsReceived> replyStream) {
            this.replyStream = replyStream;
        }

        @Override
        public void onNext(SlotData data) {
            var messageProcessed = new CompletableFuture<@Nullable Void>();
            messageCompletionByCall.put(this, messageProcessed);
            try {
                processMessage(data);
            } finally {
                messageCompletionByCall.remove(this);
                messageProcessed.complete(null);
            }
        }

        boolean isEarlierTransferOf(BitSet slots, long mapVersion) {
            return arrivingSlots.intersects(slots) && beganAtMapVersion < mapVersion;
        }

        private void processMessage(SlotData data) {
            if (data.hasMap()) {
                if (hasReceivedClusterMap) {
                    // With another version, this call could wait for a transfer that waits for it.
                    refuseIfFailed(internalClient == null ? "" : "the call has already begun a transfer");
                    return;
                }
                hasReceivedClusterMap = true;
                applyClusterMap.accept(data.getMap());
                try {
                    internalClient = internalClients.open().disableExpiry();
                } catch (TooManyClientsException e) {
                    refuseIfFailed(ErrorText.of(e));
                    return;
                }
                beganAtMapVersion = data.getBegan();
                masterGenerationAtStart = servingState.masterGeneration();
                refuseIfFailed(begin(internalClient));
                flushCountAtStart = flushCount.getAsLong();
            }
            if (internalClient != null) {
                refuseIfFailed(reasonKeysMayBeLost(servingState.slotMap()));
            }
            if (internalClient != null
                    && !data.getCommands().isEmpty()
                    && !tryReserveBufferMemory(data.getCommands().size())) {
                refuseIfFailed(NO_MEMORY_ERROR);
            }
            if (internalClient != null && !data.getCommands().isEmpty()) {
                internalClient
                        .commandBuffer()
                        .appendAndRelease(
                                Unpooled.directBuffer(data.getCommands().size())
                                        .writeBytes(data.getCommands().asReadOnlyByteBuffer()));
                if (!data.getUnfinished()) {
                    refuseIfFailed(reserveHeapAndRunCommands(internalClient));
                    releaseBufferMemory();
                }
            }
            if (internalClient != null && data.getConfirm()) {
                confirm(internalClient);
            }
        }

        /// Returns whether the commands fit. They need room for three more copies: the data, a record, the journal.
        private boolean tryReserveBufferMemory(int bytes) {
            bytesBufferedByThisCall += bytes;
            long totalBufferedBytes = bufferedBytes.addAndGet(bytes);
            return totalBufferedBytes <= BUFFERED_BYTES_MAX
                    && awaitMemoryRoom(MemoryCeiling.PROCESS, 3 * totalBufferedBytes);
        }

        private void releaseBufferMemory() {
            bufferedBytes.addAndGet(-bytesBufferedByThisCall);
            bytesBufferedByThisCall = 0;
        }

        /// The reason why received keys may have been lost, so that the copy must start again; empty if none were lost.
        private String reasonKeysMayBeLost(SlotMap slotMap) {
            if (incomingTransfer(slotMap, beganAtMapVersion) == null) {
                return TRANSFER_ENDED_ERROR; // the source was suspended, or a shard has another master
            }
            if (servingState.masterGeneration() != masterGenerationAtStart) {
                return "this node is not the master of the target shard any more";
            }
            return flushCount.getAsLong() == flushCountAtStart
                    ? ""
                    : "the database of the target was emptied meanwhile";
        }

        private void confirm(InternalClient writer) {
            if (!awaitDurable(writer.lastWriteJournalPosition())) {
                refuseIfFailed(NOT_DURABLE_ERROR);
                return;
            }
            var slotMap = servingState.slotMap();
            var keyLossReason = reasonKeysMayBeLost(slotMap);
            if (!keyLossReason.isEmpty()) {
                refuseIfFailed(keyLossReason);
                return;
            }
            var ownShard = slotMap.shardOfNode(slotMap.ownNodeId());
            servingState.recordConfirmedSlotImport();
            replyStream.onNext(SlotsReceived.newBuilder()
                    .setEpoch(ownShard == null ? 0 : ownShard.getEpoch())
                    .build());
        }

        private String begin(InternalClient writer) {
            var transfer = incomingTransfer(servingState.slotMap(), beganAtMapVersion);
            if (transfer == null) {
                return "this node is not the master of the target shard";
            }
            var slots = SlotRanges.of(transfer.getSlotsList());
            arrivingSlots = slots;
            awaitEarlierTransfers(slots, beganAtMapVersion);
            // From now on, a later transfer waits for this one. But such a transfer may have begun already.
            var refusal =
                    incomingTransfer(servingState.slotMap(), beganAtMapVersion) == null ? TRANSFER_ENDED_ERROR : "";
            for (int slot = slots.nextSetBit(0); slot >= 0 && refusal.isEmpty(); slot = slots.nextSetBit(slot + 1)) {
                refusal = deleteOldKeys(writer, slot);
            }
            // Check durability now as well as at the end, so that a long copy is not made in vain.
            return refusal.isEmpty() && !awaitDurable(writer.lastWriteJournalPosition()) ? NOT_DURABLE_ERROR : refusal;
        }

        /// Deletes keys that remain from an earlier attempt.
        private String deleteOldKeys(InternalClient writer, int slot) {
            var refusal = "";
            while (refusal.isEmpty() && writer.bufferUnlinkOfSlotKeys(CLUSTER_DATABASE, slot) > 0) {
                refusal = run(writer);
            }
            return refusal;
        }

        private String reserveHeapAndRunCommands(InternalClient writer) {
            long bytes = writer.parsingHeapBytesMax();
            if (!awaitCondition(MEMORY_WAIT_TIMEOUT_NS, () -> parsedCommandsHeapAccount.tryCharge(bytes))) {
                return NO_MEMORY_ERROR;
            }
            try {
                return CompletableFuture.supplyAsync(
                                () -> run(writer), Context.currentContextExecutor(MigrationThreads.POOL))
                        .join();
            } finally {
                parsedCommandsHeapAccount.release(bytes);
            }
        }

        private static String run(InternalClient writer) {
            try {
                var error = ReplyReader.firstError(
                        writer.runAndCollectRepliesWhile(CLUSTER_DATABASE, Receiving::checkAndClearReplies));
                return error.isEmpty() && Context.current().isCancelled() ? TRANSFER_ENDED_ERROR : error;
            } catch (IllegalArgumentException malformed) {
                return ErrorText.of(malformed);
            } catch (InterruptedException ending) {
                Thread.currentThread().interrupt();
                return "the node is shutting down";
            }
        }

        /// Keeps the replies only if there is an error among them.
        private static boolean checkAndClearReplies(RespWriter replies) {
            if (!ReplyReader.firstError(replies).isEmpty()) {
                return false;
            }
            replies.clear();
            return !Context.current().isCancelled();
        }

        private void refuseIfFailed(String reason) {
            if (!reason.isEmpty()) {
                releaseResources(); // first, because gRPC throws if the source has cancelled the call
                replyStream.onNext(SlotsReceived.newBuilder().setRefusal(reason).build());
                endCall();
            }
        }

        @Override
        public void onCompleted() {
            if (internalClient != null) {
                endCall();
            }
        }

        private void endCall() {
            releaseResources();
            replyStream.onCompleted();
        }

        @Override
        public void onError(Throwable sourceGone) {
            releaseResources();
        }

        private void releaseResources() {
            releaseBufferMemory();
            if (internalClient != null) {
                internalClient.close();
                internalClient = null;
            }
        }
    }

    /// The transfer to this node's shard; null if there is none, or if this node is not the shard's master.
    private @Nullable SlotTransfer incomingTransfer(SlotMap slotMap, long beganAtMapVersion) {
        var ownShard = slotMap.shardOfNode(slotMap.ownNodeId());
        if (ownShard == null || !slotMap.isMaster() || servingState.hasRestriction(ServingState.REPLICA)) {
            return null;
        }
        return slotMap.clusterMap().getTransfersList().stream()
                .filter(transfer -> transfer.getBegan() == beganAtMapVersion
                        && transfer.getTarget().equals(ownShard.getId()))
                .findFirst()
                .orElse(null);
    }

    /// Waits for room, because a shortage usually ends when the journal is written or memory is defragmented.
    static boolean awaitMemoryRoom(MemoryCeiling ceiling, long bytes) {
        return awaitCondition(MEMORY_WAIT_TIMEOUT_NS, () -> bytes <= ceiling.availableBytes());
    }

    private boolean awaitDurable(long position) {
        if (!durabilityWaitPermits.tryAcquire()) {
            return isPositionDurable.test(position);
        }
        try {
            return awaitCondition(DURABILITY_TIMEOUT_NS, () -> isPositionDurable.test(position));
        } finally {
            durabilityWaitPermits.release();
        }
    }

    private static boolean awaitCondition(long timeoutNs, BooleanSupplier condition) {
        long beganNs = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - beganNs > timeoutNs) {
                return false;
            }
            LockSupport.parkNanos(POLL_INTERVAL_NS);
        }
        return true;
    }
}
