package io.redpoll.node.dispatch;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.AwaitedKeys;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Counters;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Waiting;
import io.redpoll.proto.resp.RespWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// One session's wait for keys, with the request that will be tried again.
///
/// Any thread may end the wait, but it ends only once. The thread that serves the client
/// [claims][#claimForCurrentThread] the wait, so that a timeout happens either before or after serving. The reply is
/// passed to the client's event loop.
final class KeyWait implements Waiting {
    /// The shortest and the longest delay before a command is tried again although no key has changed.
    private static final long RETRY_MS_MIN = 10;

    private static final long RETRY_MS_MAX = 60_000;

    /// A client with more keys [defers][#tryDeferRetry] retries.
    private static final int IMMEDIATE_RETRY_KEYS_MAX = 128;

    /// So does a client for which a change of all keys would parse more bytes.
    private static final long IMMEDIATE_RETRY_BYTES_MAX = 1 << 20;

    /// For this long after a claim, other threads wait for its release. Later they leave their work to its holder.
    private static final long CLAIM_RELEASE_TIMEOUT_NS = TimeUnit.MILLISECONDS.toNanos(50);

    /// Errors can repeat long names, and those of all clients may wait for an event loop without a charge.
    static final int ERROR_BYTES_MAX = 512;

    private final KeyWaits keyWaits;
    private final ClientLoop clientLoop;
    private final Counters counters;
    private final Session session;
    private final Command command;
    private final AwaitedKeys awaitedKeys;
    private final int db;
    private final int respVersion;
    private final int firstKeySlot;
    private final int[] nonAwaitedKeySlots;
    private final List<KeyWaits.Entry> queueEntries = new ArrayList<>(1);
    private final int requestBytes;
    private @Nullable ByteBuf encodedRequest;
    private volatile boolean isRedirectPending;

    // Guarded by this object's monitor.
    private long chargedHeapBytes;
    private @Nullable Thread claimingThread;
    private long claimedAtNs;
    private @Nullable Runnable endTaskAfterClaim;
    private @Nullable Set<KeyWaits.Queue> retriesAfterClaim;

    /// The keys that are still to be retried; null unless retries are deferred. Changed under this object's
    /// monitor.
    private volatile @Nullable SequencedSet<KeyWaits.Queue> deferredRetryQueues;

    /// Used only by the session's event loop.
    private @Nullable Future<?> timeoutTask;

    /// Used only by the session's event loop.
    private @Nullable Future<?> nextRetryTask;

    /// @param nonAwaitedKeySlots the slots of keys that the command needs but does not wait for
    KeyWait(
            KeyWaits keyWaits,
            ClientLoop clientLoop,
            Counters counters,
            Call call,
            AwaitedKeys awaitedKeys,
            int[] nonAwaitedKeySlots) {
        this.chargedHeapBytes = KeyWaits.estimateHeapBytes(call, awaitedKeys);
        call.memory()
                .reserveOffHeap(
                        call.command().isWrite ? 0 : call.argumentBytesFrom(0)); // a write has done that already
        this.session = call.session().delegation().clientSession();
        session.chargeHeap(chargedHeapBytes); // before anything changes, because both may throw
        this.keyWaits = keyWaits;
        this.clientLoop = clientLoop;
        this.counters = counters;
        this.command = call.command();
        this.awaitedKeys = awaitedKeys;
        this.db = call.session().db();
        this.respVersion = call.reply().protocol();
        this.firstKeySlot = call.at(awaitedKeys.firstKeyIndex()).slot();
        this.nonAwaitedKeySlots = nonAwaitedKeySlots;
        var requestCopy = encodeRequest(call);
        this.requestBytes = requestCopy.capacity();
        this.encodedRequest = requestCopy;
    }

    private static ByteBuf encodeRequest(Call call) {
        var requestWriter = new RespWriter(ByteBufAllocator.DEFAULT);
        requestWriter.array(call.count());
        for (int i = 0; i < call.count(); i++) {
            requestWriter.bulk(call.at(i));
        }
        return Objects.requireNonNull(requestWriter.takeBuffer());
    }

    /// Begins to wait. Called on the session's event loop, with the locks of the keys held.
    void beginWaiting(Call call) {
        session.beginWait(this);
        keyWaits.joinQueues(this, call);
        startTimers();
    }

    /// Like [#beginWaiting(Call)], on a worker thread. The event loop learns of the wait before any thread can end
    /// it.
    synchronized void beginWaitingOnWorker(Call call, CommandOrigin origin) {
        session.connection().execute(() -> {
            if (origin.blockClientOn(this)) {
                startTimers();
            } else {
                cancel();
            }
        });
        keyWaits.joinQueues(this, call);
    }

    private void startTimers() {
        if (awaitedKeys.timeoutMs() > 0) {
            timeoutTask = session.connection().schedule(() -> tryUnblock(null), awaitedKeys.timeoutMs());
        }
        scheduleRetry();
    }

    private void scheduleRetry() {
        var retryDelaySupplier = awaitedKeys.nextRetryDelayMs();
        if (retryDelaySupplier != null) {
            nextRetryTask = session.connection()
                    .schedule(
                            this::retryAllKeysOnTimer,
                            Math.clamp(retryDelaySupplier.getAsLong(), RETRY_MS_MIN, RETRY_MS_MAX));
        }
    }

    /// Retries the command on each of its keys, although none has changed, and schedules the next retry until the
    /// wait is over. All clients of a key are served together, so another client's retry may have made this one
    /// unnecessary.
    private void retryAllKeysOnTimer() {
        retryNextKey(keyWaits.queuesOfWait(this).iterator());
    }

    /// Each key has a turn of the event loop, so that it serves other clients between thousands of them.
    private void retryNextKey(Iterator<KeyWaits.Queue> queues) {
        var retryDelaySupplier = awaitedKeys.nextRetryDelayMs();
        if (retryDelaySupplier == null || hasEnded()) {
            return;
        }
        if (queues.hasNext() && retryDelaySupplier.getAsLong() <= 0) {
            clientLoop.retryBlockedClients(queues.next(), null);
            var _ = session.connection().schedule(() -> retryNextKey(queues), 0);
        } else {
            scheduleRetry();
        }
    }

    private synchronized boolean hasEnded() {
        return encodedRequest == null;
    }

    /// Called after a retry that has not ended the wait. A retry takes time for all keys of the command, so the
    /// time for a change of all of them is quadratic. With many keys, further retries therefore take one turn of
    /// the client's event loop each, until none is left.
    synchronized void onRetryFoundNothing() {
        long otherKeyCount = (long) awaitedKeys.lastKeyIndex() - awaitedKeys.firstKeyIndex();
        if (deferredRetryQueues == null
                && (otherKeyCount >= IMMEDIATE_RETRY_KEYS_MAX
                        || otherKeyCount * requestBytes > IMMEDIATE_RETRY_BYTES_MAX)) {
            deferredRetryQueues = new LinkedHashSet<>();
            var _ = session.connection().schedule(this::runDeferredRetry, 0);
        }
    }

    /// Queues a retry for a key; false if the caller must retry now. See [#onRetryFoundNothing()].
    boolean tryDeferRetry(KeyWaits.Queue queue) {
        if (deferredRetryQueues == null) {
            return false;
        }
        synchronized (this) {
            var queues = deferredRetryQueues;
            if (queues != null) {
                queues.add(queue);
            }
            return queues != null;
        }
    }

    private void runDeferredRetry() {
        var queue = pollDeferredQueue();
        if (queue != null) {
            var _ = session.connection().schedule(this::runDeferredRetry, 0);
            clientLoop.retryBlockedClients(queue, this);
        }
    }

    private synchronized KeyWaits.@Nullable Queue pollDeferredQueue() {
        var queues = deferredRetryQueues;
        if (queues == null || queues.isEmpty()) {
            deferredRetryQueues = null;
            return null;
        }
        return queues.removeFirst();
    }

    Session session() {
        return session;
    }

    Command command() {
        return command;
    }

    AwaitedKeys awaitedKeys() {
        return awaitedKeys;
    }

    int db() {
        return db;
    }

    int respVersion() {
        return respVersion;
    }

    int[] nonAwaitedKeySlots() {
        return nonAwaitedKeySlots;
    }

    /// Guarded by the monitor of [KeyWaits].
    List<KeyWaits.Entry> queueEntries() {
        return queueEntries;
    }

    /// Reserves the client for the current thread, until [#releaseClaim(ByteBuf)].
    ///
    /// @return the request as RESP; null if the wait is over, or if another thread is slow to serve the client. In
    ///     that case, the queue is retried afterwards
    synchronized @Nullable ByteBuf claimForCurrentThread(KeyWaits.Queue queue) {
        if (!awaitClaimRelease()) {
            if (retriesAfterClaim == null) {
                retriesAfterClaim = new LinkedHashSet<>();
            }
            retriesAfterClaim.add(queue);
            return null;
        }
        if (encodedRequest == null) {
            return null;
        }
        claimingThread = Thread.currentThread();
        claimedAtNs = System.nanoTime();
        return encodedRequest.retain();
    }

    /// Ends a claim, and does the work that other threads have left meanwhile.
    ///
    /// @param claimedRequest the result of [#claimForCurrentThread]
    /// @return whether the wait is over
    synchronized boolean releaseClaim(ByteBuf claimedRequest) {
        claimedRequest.release();
        claimingThread = null;
        notifyAll();
        if (endTaskAfterClaim != null) {
            endTaskAfterClaim.run();
        }
        if (retriesAfterClaim != null) {
            retriesAfterClaim.forEach(keyWaits::scheduleRetry);
            retriesAfterClaim = null;
        }
        return hasEnded();
    }

    /// Returns false if another thread still serves the client.
    private synchronized boolean awaitClaimRelease() {
        try {
            while (encodedRequest != null && claimingThread != null && !claimingThread.equals(Thread.currentThread())) {
                long leftNs = claimedAtNs + CLAIM_RELEASE_TIMEOUT_NS - System.nanoTime();
                if (leftNs <= 0) {
                    return false;
                }
                TimeUnit.NANOSECONDS.timedWait(this, leftNs);
            }
            return true;
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /// Tries again to serve the clients of a queue. Called on the event loop of this client.
    void retry(KeyWaits.Queue queue) {
        clientLoop.retryBlockedClients(queue, null);
    }

    /// In cluster mode: ends the wait if its keys are served elsewhere. While the owner is unknown, the wait continues.
    void redirectIfSlotMoved(ServingState state) {
        if (isRedirectPending) {
            return;
        }
        isRedirectPending = true;
        session.connection().execute(() -> {
            isRedirectPending = false;
            var redirect = session.currentWait() == this
                    ? Route.checkBlockedClient(firstKeySlot, command, session, state)
                    : null;
            if (redirect != null && !Route.isRetrySignal(redirect)) {
                tryUnblock(redirect);
            }
        });
    }

    /// Ends the wait with the reply of a retry.
    ///
    /// @param journalPosition the journal position after the retry's changes; 0 if there were none
    /// @param masterGeneration the number of this node's period as master in which the retry ran
    synchronized void completeWithReply(@Nullable ByteBuf reply, long journalPosition, long masterGeneration) {
        if (encodedRequest != null) { // the client may have left meanwhile
            leaveQueues();
        }
        long replyBytes = reply == null ? 0 : reply.capacity();
        keyWaits.undeliveredReplyBytes.addAndGet(replyBytes);
        session.connection().execute(() -> {
            keyWaits.undeliveredReplyBytes.addAndGet(-replyBytes);
            if (session.currentWait() != this) {
                if (reply != null) {
                    reply.release();
                }
                return;
            }
            if (journalPosition > 0) {
                session.replyDependencies().noteLastWritePosition(journalPosition);
            }
            if (reply != null) {
                session.replyDependencies().noteDataRead(masterGeneration);
                if (session.isBlockedCommandReplyMuted()) {
                    reply.release();
                } else {
                    session.reply().appendAndRelease(reply);
                }
            }
            resumeSession();
        });
    }

    @Override
    public long retainedBytes() {
        return requestBytes;
    }

    /// Ends the wait with an error that depends on data.
    ///
    /// @param masterGeneration the number of this node's period as master in which the data was read
    void fail(CommandException error, long masterGeneration) {
        endWithErrorOrNil(error, () -> session.replyDependencies().noteDataRead(masterGeneration));
    }

    @Override
    public boolean tryUnblock(@Nullable CommandException error) {
        return endWithErrorOrNil(error, () -> {});
    }

    /// Returns false also if another thread is slow to serve the client. If that finds nothing, the wait ends then.
    private synchronized boolean endWithErrorOrNil(@Nullable CommandException error, Runnable beforeReply) {
        if (!awaitClaimRelease()) {
            if (endTaskAfterClaim == null) {
                endTaskAfterClaim = () -> endWithErrorOrNil(error, beforeReply);
            }
            return false;
        }
        if (encodedRequest == null) {
            return false;
        }
        leaveQueues();
        if (error != null) {
            counters.countErrorReply(error.errorCode());
        }
        var errorBytes = error == null
                ? null
                : Arrays.copyOf(error.wireBytes(), Math.min(error.wireBytes().length, ERROR_BYTES_MAX));
        session.connection().execute(() -> {
            if (session.currentWait() == this) {
                beforeReply.run();
                replyErrorOrNil(errorBytes);
                resumeSession();
            }
        });
        return true;
    }

    private void replyErrorOrNil(byte @Nullable [] error) {
        if (session.isBlockedCommandReplyMuted()) {
            return;
        }
        if (error != null) {
            session.reply().error(error);
        } else {
            session.reply().nilArray();
        }
    }

    private void resumeSession() {
        clientLoop.onUnblocked(command);
        releaseHeap();
        cancelTimers();
        session.endWaitAndResume();
    }

    @Override
    public boolean endsOnHalfClose() {
        return true;
    }

    @Override
    public synchronized void cancel() {
        if (encodedRequest != null) {
            leaveQueues();
        }
        releaseHeap();
        cancelTimers();
    }

    private void leaveQueues() {
        var requestBuffer = encodedRequest;
        encodedRequest = null;
        deferredRetryQueues = null;
        if (requestBuffer != null) {
            requestBuffer.release();
        }
        keyWaits.leaveQueues(this);
    }

    /// Not part of [#leaveQueues()]: the task that ends the wait keeps it in the heap, and the event loop may be
    /// busy.
    private synchronized void releaseHeap() {
        session.chargeHeap(-chargedHeapBytes);
        chargedHeapBytes = 0;
    }

    private void cancelTimers() {
        var timeoutFuture = timeoutTask;
        if (timeoutFuture != null) {
            timeoutFuture.cancel(false);
        }
        var retryFuture = nextRetryTask;
        if (retryFuture != null) {
            retryFuture.cancel(false);
        }
    }
}
