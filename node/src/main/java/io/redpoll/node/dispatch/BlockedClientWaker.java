package io.redpoll.node.dispatch;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotState;
import io.redpoll.node.command.Authorization;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.DispatchControl;
import io.redpoll.node.command.OffloadException;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.pubsub.Invalidator;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.DiscardingConnection;
import io.redpoll.node.session.Session;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;
import io.redpoll.proto.resp.RespWriter;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Serves blocked clients when a key that they wait for has changed.
///
/// As in Redis, the thread that changed the key serves them, after its current command or transaction and before the
/// next. Keys are served in the order in which they became ready, and the clients of a key in the order in which they
/// blocked. Their commands may make further keys ready. A client with many keys may be [served
/// later][KeyWait#onRetryFoundNothing()].
///
/// Each client is served under the lock of the key's slot, which has been held since the change. If a command needs
/// another slot as well (BLMOVE to another list, with cluster mode off), the thread releases its locks and takes all
/// the needed locks in order. If a slow command holds one of them, the clients of that key are served when the slow
/// command ends. If serving one client or many is slow itself, a worker thread serves the rest. The command
/// that changed the key never waits for blocked clients and never fails because of them.
final class BlockedClientWaker {
    /// Above this size of the replies on their way to event loops, another one needs room among the clients'
    /// buffers.
    private static final long UNDELIVERED_REPLY_BYTES_MAX = 8 << 20;

    /// Any number of clients can read the same entries of a stream. After this time for their replies, the other
    /// clients of streams are served in a later turn of the event loop.
    private static final long STREAM_REPLY_NS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

    /// Each nanosecond of other work allows this many for further replies.
    private static final int STREAM_REPLY_DECAY_FACTOR = 10;

    /// More than for other commands, because a client that is served later may lose its element to a third one.
    private static final long EVENT_LOOP_WORK_MAX = 10 * Call.EVENT_LOOP_WORK_STEPS_MAX;

    /// After this time, a worker thread serves the remaining clients.
    static final long EVENT_LOOP_NS_MAX = TimeUnit.MILLISECONDS.toNanos(200);

    /// This many are served first in any case, so that a pause of the process seldom changes who gets an element.
    static final int CLIENTS_BEFORE_OFFLOAD_MIN = 16;

    private final KeyWaits keyWaits;
    private final Offloader offloader;
    private final LongCommands longRunningCommands;
    private final ServingState servingState;
    private final KeysInTransit keysInTransit;
    private final Access access;
    private final HeldSlots heldSlots;
    private final Invalidator invalidator;
    private final CommandTimer commandTimer;
    private final Execution execution;
    private final ReadyKeys readyKeys;

    private final Session retrySession;
    private final Call retryCall;
    private final RespReader reader = new RespReader(RespLimits.INTERNAL);
    private final Requests requests = new Requests();
    private final RespWriter selectedKeyBuffer = new RespWriter(ByteBufAllocator.DEFAULT);
    private final Slice selectedKey = new Slice();
    private boolean hasRetryFoundData;

    /// Whether the command of a blocked client is running.
    private boolean isRunningBlockedCommand;

    /// The time that recent replies from streams took.
    private long recentStreamRepliesNs;

    /// When this thread last turned to other work; only valid if [#recentStreamRepliesNs] is positive.
    private long streamTimerPausedAtNs;

    /// Whether the held locks were taken while clients could write.
    private boolean mayServeWrites;

    private boolean mayDeferRetries = true;

    /// When [#serveReadyKeys(long)] began, and how many clients it has tried since.
    private long servingStartedAtNs;

    private int retriedClientCount;

    BlockedClientWaker(
            ServingState servingState,
            KeyWaits keyWaits,
            KeysInTransit keysInTransit,
            LongCommands longRunningCommands,
            Offloader offloader,
            DispatchControl control,
            Access access,
            HeldSlots heldSlots,
            Invalidator invalidator,
            CommandTimer commandTimer,
            Execution execution,
            ReadyKeys readyKeys) {
        this.keyWaits = keyWaits;
        this.offloader = offloader;
        this.longRunningCommands = longRunningCommands;
        this.servingState = servingState;
        this.keysInTransit = keysInTransit;
        this.access = access;
        this.heldSlots = heldSlots;
        this.invalidator = invalidator;
        this.commandTimer = commandTimer;
        this.execution = execution;
        this.readyKeys = readyKeys;
        this.retrySession = Session.withoutClient(
                Caller.CLIENT, DiscardingConnection.INSTANCE, new RespWriter(ByteBufAllocator.DEFAULT));
        this.retryCall = new Call(control, access, retrySession, Command.UNKNOWN);
    }

    /// Serves the clients that are blocked on ready keys. On entry, this thread holds either the locks of the command
    /// that made the keys ready, or no locks. On return, it may hold other locks.
    void serveReadyKeys(long nowMs) {
        mayServeWrites =
                !servingState.hasRestriction(ServingState.LOADING) && !Admission.isReadOnlyReplica(servingState);
        servingStartedAtNs = System.nanoTime();
        retriedClientCount = 0;
        resumeStreamReplyTimer();
        for (var queue = readyKeys.poll(); queue != null; queue = readyKeys.poll()) {
            serveClients(queue, nowMs);
        }
        pauseStreamReplyTimer();
    }

    private void serveClients(KeyWaits.Queue queue, long nowMs) {
        selectKeyOfQueue(queue);
        for (var entry = keyWaits.firstEntry(queue); entry != null; entry = keyWaits.nextEntry(entry)) {
            if (entry.wait.awaitedKeys().awaitedTypeCode() == Type.STREAM
                    && recentStreamRepliesNs > STREAM_REPLY_NS_MAX) {
                keyWaits.scheduleDelayedRetry(queue);
                return;
            }
            if (++retriedClientCount > CLIENTS_BEFORE_OFFLOAD_MIN
                    && !heldSlots.waitsWithoutTimeout()
                    && System.nanoTime() - servingStartedAtNs > EVENT_LOOP_NS_MAX) {
                offloader.serveBlockedClients(queue);
                return;
            }
            boolean isDeferred = mayDeferRetries && entry.wait.tryDeferRetry(queue);
            if (!isDeferred && !serveClient(entry.wait, queue, nowMs)) {
                return;
            }
        }
    }

    private void resumeStreamReplyTimer() {
        if (recentStreamRepliesNs > 0) {
            recentStreamRepliesNs = Math.max(
                    0, recentStreamRepliesNs - STREAM_REPLY_DECAY_FACTOR * (System.nanoTime() - streamTimerPausedAtNs));
        }
    }

    private void pauseStreamReplyTimer() {
        if (recentStreamRepliesNs > 0) {
            streamTimerPausedAtNs = System.nanoTime();
        }
    }

    /// Serves one client from a key that it has [deferred][KeyWait#tryDeferRetry]. On entry, this thread holds no
    /// locks.
    void serveDeferredClient(KeyWait wait, KeyWaits.Queue queue, long nowMs) {
        selectKeyOfQueue(queue);
        resumeStreamReplyTimer();
        serveClient(wait, queue, nowMs);
        pauseStreamReplyTimer();
    }

    private void selectKeyOfQueue(KeyWaits.Queue queue) {
        selectedKeyBuffer.truncate(0);
        selectedKeyBuffer.rawBytes(queue.key);
        selectedKey.point(selectedKeyBuffer.address(), selectedKeyBuffer.size());
    }

    /// @return false if no further client of the queue can be served now
    private boolean serveClient(KeyWait wait, KeyWaits.Queue queue, long nowMs) {
        if (!heldSlots.holds(selectedKey.slot()) && !tryRelockFor(wait, queue)) {
            return false;
        }
        int type = selectedKeyType(queue.db, nowMs);
        boolean failsWithoutKey = wait.awaitedKeys().failsOnKeyDeletion();
        if ((failsWithoutKey || type == wait.awaitedKeys().awaitedTypeCode()) && !holdsLocksForAllKeysOf(wait)) {
            if (!tryRelockFor(wait, queue)) {
                return false;
            }
            type = selectedKeyType(queue.db, nowMs);
        }
        if (wait.command().isWrite && !mayServeWrites) {
            return true; // it is served when writes are no longer stopped
        }
        if (servingState.slotMap().stateOf(selectedKey.slot()) == SlotState.MOVED_AWAY) {
            return false; // the key is an old copy, and its clients are about to be redirected
        }
        if (type != wait.awaitedKeys().awaitedTypeCode()) {
            if (!failsWithoutKey) {
                return type != Type.NONE || keyWaits.hasWaiterFailingOnDeletion(queue);
            }
            var redirect = redirectForMovedKey(wait);
            if (redirect != null) {
                failClient(wait, redirect);
                return true;
            }
        }
        try {
            claimWaitAndRunCommand(wait, queue, nowMs);
            return true;
        } catch (OffloadException tooSlow) {
            offloader.serveBlockedClients(queue);
            return false;
        }
    }

    /// For the thread that serves slow clients: if it [deferred][KeyWait#tryDeferRetry] one, the event loop would
    /// hand it back.
    void disableDeferredRetries() {
        mayDeferRetries = false;
    }

    /// See [DispatchControl#eventLoopWorkStepsMax()].
    long eventLoopWorkMax() {
        return isRunningBlockedCommand ? EVENT_LOOP_WORK_MAX : Call.EVENT_LOOP_WORK_STEPS_MAX;
    }

    /// Whether a blocked client's command is running on an event loop, and can start again on a worker thread.
    boolean canMoveToWorker() {
        return isRunningBlockedCommand && !heldSlots.waitsWithoutTimeout() && access.changeCount() == 0;
    }

    private int selectedKeyType(int db, long nowMs) {
        access.beginCommand(db, nowMs);
        access.setReadCommand(false);
        access.setReadsRemoveExpiredKeys((servingState.restrictions() & Admission.WRITES_STOPPED_MASK) == 0);
        return access.keys().type(selectedKey);
    }

    private boolean holdsLocksForAllKeysOf(KeyWait wait) {
        boolean holdsAll = heldSlots.holds(selectedKey.slot());
        for (int slot : wait.nonAwaitedKeySlots()) {
            holdsAll &= heldSlots.holds(slot);
        }
        return holdsAll;
    }

    /// Releases the held locks and takes the locks that a blocked client's command needs.
    ///
    /// @return false, with no lock held, if the clients of this key cannot be served now: they are served when the
    ///     slow command that holds a lock ends, or soon if another command holds it
    private boolean tryRelockFor(KeyWait wait, KeyWaits.Queue queue) {
        heldSlots.beginSlotSet();
        heldSlots.addSlotToLock(selectedKey.slot());
        for (int slot : wait.nonAwaitedKeySlots()) {
            heldSlots.addSlotToLock(slot);
        }
        if (!heldSlots.tryLockUnlessSlowCommandHolds()) {
            longRunningCommands.runAfterNextCommandEnds(keyWaits.postponeRetry(queue));
            if (!heldSlots.isBlockedBySlowCommand()) {
                keyWaits.scheduleDelayedRetry(queue);
            }
            return false;
        }
        mayServeWrites = !Admission.areClientWritesStopped(servingState)
                && !servingState.slotMap().isFrozen(selectedKey.slot());
        return true;
    }

    private void claimWaitAndRunCommand(KeyWait wait, KeyWaits.Queue queue, long nowMs) {
        var request = wait.claimForCurrentThread(queue);
        if (request == null) {
            return;
        }
        long beganNs = System.nanoTime();
        invalidator.holdMessagesFor(wait.session());
        try {
            runBlockedCommand(wait, request, beganNs, nowMs);
        } catch (CommandException e) {
            failClient(wait, e);
        } finally {
            isRunningBlockedCommand = false;
            if (wait.releaseClaim(request) && wait.awaitedKeys().awaitedTypeCode() == Type.STREAM) {
                recentStreamRepliesNs += System.nanoTime() - beganNs;
            }
            retrySession.reply().clear();
            invalidator.releaseHeldMessages();
        }
    }

    private void runBlockedCommand(KeyWait wait, ByteBuf request, long beganNs, long nowMs) {
        requests.clear();
        reader.read(request.memoryAddress(), request.memoryAddress() + request.writerIndex(), requests, 1);
        retrySession.reply().setProtocol(wait.respVersion());
        retrySession.copyContextFrom(wait.session());
        retrySession.selectDb(wait.db());
        retrySession.replyDependencies().noteLastWritePosition(0);
        retrySession.delegation().chargeRepliesTo(wait.session());
        retryCall.resetForRequest(retrySession, wait.command(), requests, 0);
        var permissionError = Admission.checkPermissions(retryCall, Authorization.Context.TOPLEVEL);
        if (permissionError != null) {
            throw permissionError;
        }
        hasRetryFoundData = false;
        isRunningBlockedCommand = true;
        execution.run(retryCall, waiting -> retryOnSelectedKey(wait, waiting), commonSlotOf(wait), 0, 0, nowMs);
        if (hasRetryFoundData) {
            if (wait.command().isRead && wait.session().tracksReadKeys()) {
                invalidator.trackReadKeys(
                        retryCall, wait.session()); // the change that serves it has ended the tracking
            }
            commandTimer.recordDeferredCallLatency(
                    wait.command(), retryCall, wait.session(), System.nanoTime() - beganNs);
            wait.completeWithReply(
                    retrySession.reply().takeBuffer(),
                    retrySession.replyDependencies().lastWritePosition(),
                    servingState.masterGeneration());
        } else {
            wait.onRetryFoundNothing();
        }
    }

    /// The redirect for a key that is missing because it has moved to another shard, not because it was deleted; null
    /// if it has not moved.
    private @Nullable CommandException redirectForMovedKey(KeyWait wait) {
        var slotMap = servingState.slotMap();
        return slotMap.stateOf(selectedKey.slot()).isMovingKeyByKey()
                        && !keysInTransit.isInDoubt(wait.db(), selectedKey)
                ? Route.checkMovingKeys(selectedKey.slot(), wait.command(), wait.session(), servingState, slotMap, 0, 1)
                : null;
    }

    private void retryOnSelectedKey(KeyWait wait, Call blockedCall) {
        // One change may serve thousands of clients. Their limits apply only when the replies reach their event loops.
        blockedCall.memory().requireOffHeapRoom(0);
        if (keyWaits.undeliveredReplyBytes.get() > UNDELIVERED_REPLY_BYTES_MAX) {
            retrySession.requireOffHeapRoom(0);
        }
        int keyIndex = wait.awaitedKeys().firstKeyIndex();
        while (!blockedCall.at(keyIndex).sameAs(selectedKey)) {
            keyIndex++;
        }
        hasRetryFoundData = wait.awaitedKeys().retryAction().tryServe(blockedCall, blockedCall.at(keyIndex));
    }

    private void failClient(KeyWait wait, CommandException error) {
        wait.fail(error, servingState.masterGeneration());
        commandTimer.countFailure(wait.command());
    }

    private int commonSlotOf(KeyWait wait) {
        int slot = selectedKey.slot();
        for (int otherSlot : wait.nonAwaitedKeySlots()) {
            slot = otherSlot == slot ? slot : Frame.NO_SLOT;
        }
        return slot;
    }
}
