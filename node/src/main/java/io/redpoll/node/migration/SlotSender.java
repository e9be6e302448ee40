package io.redpoll.node.migration;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import io.netty.buffer.ByteBuf;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.dispatch.LongCommands;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.NativeBytes;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.SlotData;
import io.redpoll.proto.rpc.SlotReceiverGrpc;
import io.redpoll.proto.rpc.SlotTransfer;
import io.redpoll.proto.rpc.SlotsReceived;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// One transfer of slots to the [SlotReceiver] of another master. Used by one thread.
final class SlotSender implements AutoCloseable {
    /// How many elements are measured to estimate the size of a value.
    private static final int ELEMENTS_SAMPLED_FOR_SIZE = 16;

    private static final int MESSAGE_BYTES_MAX = 1 << 20;
    private static final int CAUGHT_UP_THRESHOLD_BYTES = 64 << 10;

    /// How often to check for cancellation while waiting for the target.
    private static final long CANCEL_CHECK_INTERVAL_MS = 10;

    private final Keyspace keyspace;
    private final Journal journal;
    private final LongCommands longRunningCommands;
    private final Access access;
    private final RateLimit rateLimit;
    private final RateLimit noRateLimit = new RateLimit(RateLimit.UNLIMITED, MonotonicClock.SYSTEM);
    private final BooleanSupplier isCancelled;
    private final Call receiverCall = new Call();
    private final StreamObserver<SlotData> requestStream;
    private final MigrationBuffer migrationBuffer = new MigrationBuffer(MemoryCeiling.PROCESS);
    private final SlotChanges journalChanges;
    private final NativeBytes keyNameBuffer = new NativeBytes();

    /// Begins the transfer.
    ///
    /// @param target the connection to the target; the caller keeps ownership. It must not retry calls, because
    ///     gRPC would then keep messages whose bytes are freed
    /// @param map a cluster map that contains the transfer
    /// @param rateLimit the rate limit for [#sendSlot(int)]. Changes that clients make meanwhile are sent as fast
    ///     as possible, because the transfer might never catch up otherwise
    /// @param isCancelled whether the transfer must end. This also ends a wait for a target that does not answer
    SlotSender(
            Keyspace keyspace,
            Journal journal,
            CommandTable table,
            LongCommands longRunningCommands,
            ManagedChannel target,
            ClusterMap map,
            SlotTransfer transfer,
            RateLimit rateLimit,
            BooleanSupplier isCancelled)
            throws IOException {
        journalChanges = new SlotChanges(journal, table, SlotRanges.of(transfer.getSlotsList()));
        this.keyspace = keyspace;
        this.journal = journal;
        this.longRunningCommands = longRunningCommands;
        this.rateLimit = rateLimit;
        this.isCancelled = isCancelled;
        requestStream = SlotReceiverGrpc.newStub(target).receive(receiverCall);
        requestStream.onNext(
                SlotData.newBuilder().setMap(map).setBegan(transfer.getBegan()).build());
        access = keyspace.openAccess();
    }

    /// Copies the keys of a slot, and sends the changes of those that are copied already.
    ///
    /// @throws IOException if the migration was cancelled, or must begin again
    void sendSlot(int slot) throws IOException, InterruptedException {
        long keyHashCursor = 0;
        do {
            var selection = new KeySelection(keyHashCursor, migrationBuffer);
            var longCommandRegistration = lockSlot(slot);
            try {
                do {
                    keyHashCursor = access.keys().exportSlotBatch(slot, keyHashCursor, selection);
                } while (keyHashCursor != 0 && !selection.shouldEndBatch());
                journalChanges.onSlotKeysCopied(slot, keyHashCursor, selection.keysNotYetBuffered());
            } finally {
                unlockSlot(slot, longCommandRegistration);
            }
            sendBufferedIfFull(rateLimit);
            sendKeys(selection.postponedKeys(), rateLimit);
            for (var name : selection.largeKeys()) {
                sendValueInParts(slot, name);
            }
            sendJournalChanges();
            if (journalChanges.hasManyKeysToCopyAgain()) {
                sendKeys(journalChanges.keysToCopyAgain(), noRateLimit);
            }
        } while (keyHashCursor != 0);
    }

    /// Sends all changes so far.
    ///
    /// @return whether there were so many that sending them took a while
    /// @throws IOException if the migration was cancelled, or must begin again
    boolean sendChanges() throws IOException, InterruptedException {
        long forwardedBytesBefore = migrationBuffer.forwardedCommandBytes();
        sendJournalChanges();
        var keysToCopyAgain = journalChanges.keysToCopyAgain();
        sendKeys(keysToCopyAgain, noRateLimit);
        return migrationBuffer.forwardedCommandBytes() - forwardedBytesBefore > CAUGHT_UP_THRESHOLD_BYTES
                || !keysToCopyAgain.isEmpty();
    }

    private void sendJournalChanges() throws IOException, InterruptedException {
        long endPosition = journal.end();
        while (journalChanges.readChanges(endPosition, migrationBuffer)) {
            sendBufferedIfFull(noRateLimit);
        }
    }

    /// Copies keys, which replaces earlier copies.
    private void sendKeys(List<byte[]> keyNames, RateLimit sendRateLimit) throws IOException, InterruptedException {
        var keyNamesBySlot =
                keyNames.stream().collect(Collectors.groupingBy(HashSlot::of, TreeMap::new, Collectors.toList()));
        for (var slotEntry : keyNamesBySlot.entrySet()) {
            int slot = slotEntry.getKey();
            Queue<SizedKey> keys = null;
            do {
                var longCommandRegistration = lockSlot(slot);
                try {
                    keys = keys == null ? sortKeysLargestFirst(slotEntry.getValue()) : keys;
                    bufferNextKeys(keys);
                } finally {
                    unlockSlot(slot, longCommandRegistration);
                }
                sendBufferedIfFull(sendRateLimit);
            } while (!keys.isEmpty());
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record SizedKey(byte[] name, long bytes) {}

    private Queue<SizedKey> sortKeysLargestFirst(List<byte[]> keyNames) {
        return keyNames.stream()
                .map(name -> new SizedKey(
                        name, access.keys().memoryUsageBytes(keyNameBuffer.copyOf(name), ELEMENTS_SAMPLED_FOR_SIZE)))
                .sorted(Comparator.comparingLong(SizedKey::bytes).reversed())
                .collect(Collectors.toCollection(ArrayDeque::new));
    }

    /// Copies keys of a locked slot at the same moment, so that a command on several of them does not make them
    /// stale again. A value that fills the buffer may take twice its size of other keys with it.
    private void bufferNextKeys(Queue<SizedKey> keys) {
        long byteBudget = 3 * keys.element().bytes();
        SizedKey next;
        do {
            var key = keys.remove();
            migrationBuffer.addUnlink(key.name());
            access.keys().exportKey(keyNameBuffer.copyOf(key.name()), migrationBuffer);
            journalChanges.onKeyCopied(key.name());
            byteBudget -= key.bytes();
            next = keys.peek();
        } while (next != null
                && (!migrationBuffer.shouldEndBatch()
                        || (next.bytes() < byteBudget && migrationBuffer.hasRoom(next.bytes()))));
    }

    /// Copies a large value, and unlocks its slot between the parts. If the copy breaks, the key stays stale.
    private void sendValueInParts(int slot, byte[] name) throws IOException, InterruptedException {
        var copy = migrationBuffer.beginPartialCopy(keyNameBuffer.copyOf(name), access);
        migrationBuffer.addUnlink(name);
        while (!copy.isCompleteOrAbandoned()) {
            sendJournalChanges();
            var longCommandRegistration = lockSlot(slot);
            try {
                // A part contains the effects of all earlier commands, so it must follow them.
                long endPosition = journal.end();
                while (journalChanges.readChanges(endPosition, migrationBuffer)) {
                    requireNotCancelled();
                }
                copy.writePart();
                journalChanges.onValuePartCopied(copy);
            } finally {
                unlockSlot(slot, longCommandRegistration);
            }
            sendBufferedIfFull(copy.hasExceededEstimatedParts() ? noRateLimit : rateLimit);
        }
    }

    /// Locks a slot and registers the work as a slow command, because a value may be large. Event loops that need the
    /// slot serve other clients meanwhile.
    private LongCommands.Running lockSlot(int slot) {
        var longCommandRegistration = longRunningCommands.registerRunningCommand(false);
        keyspace.locks().forLongCommands().lock(slot);
        access.beginCommand(SlotReceiver.CLUSTER_DATABASE, Access.BEFORE_ANY_EXPIRY);
        return longCommandRegistration;
    }

    private void unlockSlot(int slot, LongCommands.Running longCommandRegistration) {
        keyspace.locks().unlock(slot);
        longCommandRegistration.end();
    }

    private void sendBufferedIfFull(RateLimit sendRateLimit) throws IOException, InterruptedException {
        if (migrationBuffer.shouldEndBatch()) {
            sendBuffered(sendRateLimit);
        }
        requireNotCancelled();
    }

    private void requireNotCancelled() throws IOException {
        if (isCancelled.getAsBoolean()) {
            throw new IOException("cancelled");
        }
    }

    /// Sends all pieces, as fast as the target accepts them.
    private void sendBuffered(RateLimit sendRateLimit) throws IOException, InterruptedException {
        for (var chunk = migrationBuffer.takeNextChunk(); chunk != null; chunk = migrationBuffer.takeNextChunk()) {
            try {
                sendChunk(chunk, sendRateLimit);
            } finally {
                chunk.release();
            }
        }
    }

    private void sendChunk(ByteBuf chunk, RateLimit sendRateLimit) throws IOException, InterruptedException {
        int chunkBytes = chunk.readableBytes();
        for (int offset = 0, length; offset < chunkBytes && !receiverCall.isEndedByTarget; offset += length) {
            length = Math.min(MESSAGE_BYTES_MAX, chunkBytes - offset);
            // The journal is read only between two values, and keeps the writes of all slots until then.
            sendRateLimit.awaitPermitToSend(
                    length, () -> isCancelled.getAsBoolean() || journalChanges.isJournalReaderFarBehind());
            while (!receiverCall.isReady() && !receiverCall.isEndedByTarget) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                requireNotCancelled();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(CANCEL_CHECK_INTERVAL_MS));
            }
            if (!receiverCall.isEndedByTarget) {
                requestStream.onNext(SlotData.newBuilder()
                        .setCommands(UnsafeByteOperations.unsafeWrap(chunk.nioBuffer(offset, length)))
                        .setUnfinished(offset + length < chunkBytes)
                        .build());
            }
        }
    }

    /// Waits until the target and a replica of it have all that was sent.
    ///
    /// @throws IOException if the target cannot be reached, stops answering or refuses the keys, or if the
    ///     migration was cancelled
    SlotsReceived confirm() throws IOException, InterruptedException {
        sendBuffered(noRateLimit);
        if (!receiverCall.isEndedByTarget) {
            requestStream.onNext(SlotData.newBuilder().setConfirm(true).build());
        }
        var received = receiverCall.pollAnswer();
        while (received == null) {
            requireNotCancelled();
            received = receiverCall.pollAnswer();
        }
        return received;
    }

    /// Ends the call if it is not over.
    @Override
    public void close() {
        receiverCall.cancel();
        journalChanges.close();
        migrationBuffer.close();
        access.close();
    }

    private static final class Call implements ClientResponseObserver<SlotData, SlotsReceived> {
        private record Answer(@Nullable SlotsReceived received, String problem) {}

        private final BlockingQueue<Answer> answers = new LinkedBlockingQueue<>();
        private final Thread senderThread = Thread.currentThread();
        private volatile @Nullable ClientCallStreamObserver<SlotData> stream;

        /// Whether the target has ended the call.
        private volatile boolean isEndedByTarget;

        @Override
        public void beforeStart(ClientCallStreamObserver<SlotData> requestStream) {
            stream = requestStream;
            requestStream.setOnReadyHandler(() -> LockSupport.unpark(senderThread));
        }

        boolean isReady() {
            return stream != null && stream.isReady();
        }

        /// The next answer; null if it does not arrive within [#CANCEL_CHECK_INTERVAL_MS].
        @Nullable
        SlotsReceived pollAnswer() throws IOException, InterruptedException {
            var answer = answers.poll(CANCEL_CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
            if (answer == null) {
                return null;
            }
            if (answer.received == null) {
                throw new IOException(answer.problem);
            }
            return answer.received;
        }

        void cancel() {
            if (stream != null && !isEndedByTarget) {
                stream.cancel("the transfer is over", null);
            }
        }

        @Override
        public void onNext(SlotsReceived received) {
            if (isEndedByTarget) {
                return;
            }
            if (received.getRefusal().isEmpty() && !answers.isEmpty()) {
                endWithProblem("the target sends confirmations that were not requested");
            } else if (received.getRefusal().isEmpty()) {
                answers.add(new Answer(received, ""));
            } else {
                endWithProblem(received.getRefusal());
            }
        }

        @Override
        public void onError(Throwable failure) {
            endWithProblem("the target does not answer: " + PeerErrors.describe(failure));
        }

        @Override
        public void onCompleted() {
            endWithProblem("the target has ended the transfer");
        }

        private void endWithProblem(String problem) {
            isEndedByTarget = true;
            answers.add(new Answer(null, problem));
        }
    }
}
