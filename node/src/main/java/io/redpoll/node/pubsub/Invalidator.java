package io.redpoll.node.pubsub;

import io.netty.buffer.Unpooled;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.session.KeyTracking;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Sends invalidations to clients that cache keys which this thread changes.
///
/// Other sessions get the message at once, after the replies that were sent to them before. The session whose command
/// makes the change gets it after that command's reply, or before it if the change came first (keys evicted to make
/// room); it must not be inserted into the array of EXEC's replies. Sessions in broadcast mode get one message for all
/// commands of a batch. Clients rely on this order, which is that of Redis.
public final class Invalidator {
    /// The most keys that are evicted from the tracking table for each new one, if the table is too large.
    private static final int EVICTIONS_PER_TRACKED_KEY_MAX = 100;

    /// The heap limit for the names of keys that are changed together. Above it, clients are told to drop all keys.
    private static final long KEY_NAMES_BYTES_MAX = Math.min(4 << 20, HeapBudget.COMMANDS.bytesMax() / 32);

    /// Fewer names are not charged, so that they are never dropped.
    private static final long UNACCOUNTED_BYTES_MAX = 64 << 10;

    /// The names are kept for broadcasts and for the current session, and each message copies them.
    private static final int COPIES_PER_KEY_NAME = 4;

    /// The approximate heap memory of a name, in addition to its bytes.
    private static final int KEY_NAME_OVERHEAD_BYTES = 64;

    private final Tracking tracking;
    private final HeapAccount heapAccount = HeapBudget.COMMANDS.openAccount();
    private final TrackingTable.Ids clientIdsToInvalidate = new TrackingTable.Ids();
    private final KeyPositions keyPositions = new KeyPositions();
    private List<Invalidation> currentSessionMessages = new ArrayList<>();

    /// The messages for the blocked session that is being served. Above [#UNACCOUNTED_BYTES_MAX], a single
    /// invalidation of all keys replaces them.
    private final List<Invalidation> blockedSessionMessages = new ArrayList<>();

    private long blockedSessionMessageBytes;
    private @Nullable Session servedBlockedSession;

    /// Keys changed since the last [#endBatch()], each with the session that changed it last; for changes without a
    /// session, with this thread's own marker.
    private final TreeMap<byte[], Object> lastWriterByChangedKey = new TreeMap<>(Arrays::compareUnsigned);

    /// The sessions and markers that are values in `lastWriterByChangedKey`. May also contain some that were
    /// overwritten there.
    private final Set<Object> writingSessions = Collections.newSetFromMap(new IdentityHashMap<>());

    /// The size of the messages about the keys in `lastWriterByChangedKey`. If it exceeds [#KEY_NAMES_BYTES_MAX],
    /// the names are dropped.
    private long pendingBroadcastBytes;

    /// The size of the invalidations for the current session since its last reply. If it exceeds
    /// [#KEY_NAMES_BYTES_MAX], a single invalidation of all keys replaces them.
    private long currentSessionMessageBytes;

    private @Nullable Session currentSession;

    /// The client's own session. It differs from `currentSession` if the commands run on another thread.
    private @Nullable Session writingSession;

    private boolean isInsideCommandReply;

    public Invalidator(Tracking tracking) {
        this.tracking = tracking;
    }

    /// Called before a batch of this client's commands, on its event loop.
    public void beginBatch(Session session) {
        currentSession = session;
        writingSession = session.delegation().clientSession();
    }

    /// Called before a command of the session. Messages to the session wait for [#endCommand()].
    public void beginCommand() {
        isInsideCommandReply = true;
    }

    /// Called when the session's command has replied.
    public void endCommand() {
        isInsideCommandReply = false;
        var session = currentSession;
        if (!currentSessionMessages.isEmpty() && session != null) {
            currentSessionMessages.forEach(message -> appendToReply(message, session));
            currentSessionMessages = new ArrayList<>();
        }
        currentSessionMessageBytes = 0;
    }

    /// Called before a blocked session is served. Messages to it wait for [#releaseHeldMessages()].
    public void holdMessagesFor(Session blockedSession) {
        servedBlockedSession = blockedSession.delegation().clientSession();
    }

    /// Called when the blocked session has its reply.
    public void releaseHeldMessages() {
        var recipient = Objects.requireNonNull(servedBlockedSession);
        for (var message : blockedSessionMessages) {
            recipient.mailbox().putOrSummarize(message, Invalidation.INVALIDATE_ALL_ON_OVERFLOW);
        }
        blockedSessionMessages.clear();
        blockedSessionMessageBytes = 0;
        servedBlockedSession = null;
    }

    /// Whether [#endBatch()] has something to send.
    public boolean hasPendingBroadcasts() {
        return pendingBroadcastBytes > 0;
    }

    /// Called after each batch of commands, and after each step of a background task that changes keys.
    public void endBatch() {
        if (pendingBroadcastBytes > KEY_NAMES_BYTES_MAX) {
            broadcastAllKeysInvalid();
        } else if (!lastWriterByChangedKey.isEmpty()) {
            broadcastChangedKeys();
        }
        lastWriterByChangedKey.clear();
        if (!writingSessions.isEmpty()) {
            writingSessions.clear(); // which is slower than the check
        }
        if (heapAccount.usedBytes() > 0) {
            heapAccount.release(heapAccount.usedBytes());
        }
        pendingBroadcastBytes = 0;
        currentSessionMessageBytes = 0;
        currentSession = null;
        writingSession = null;
    }

    private static void appendToReply(Invalidation message, Session recipient) {
        var buffer = Unpooled.buffer(message.encodedBytes() + 64);
        message.writeTo(buffer, recipient);
        var encodedMessage = new byte[buffer.readableBytes()];
        buffer.readBytes(encodedMessage);
        buffer.release();
        recipient.reply().rawBytes(encodedMessage);
    }

    /// Notes that a session has read a call's keys, if the session [remembers][Session#tracksReadKeys()] what it
    /// reads. The keys are locked.
    public void trackReadKeys(Call call, Session reader) {
        var command = call.command();
        if (!command.hasKeys()) {
            return;
        }
        long clientId = reader.delegation().clientSession().id();
        command.findKeys(call, keyPositions);
        for (int i = 0; i < keyPositions.count(); i++) {
            tracking.table().add(call.at(keyPositions.positionOf(i)), clientId);
            evictTrackedKeysIfOverLimit(EVICTIONS_PER_TRACKED_KEY_MAX);
        }
    }

    /// Removes keys from the table if it has too many.
    void evictTrackedKeysIfOverLimit(int evictionsMax) {
        for (int i = 0; i < evictionsMax && tracking.isTableOverLimit(); i++) {
            if (!tracking.table().removeRandomKey(clientIdsToInvalidate)) {
                return;
            }
            notifyReaders(
                    clientIdsToInvalidate.evictedKey == null
                            ? Invalidation.forAllKeys()
                            : Invalidation.forKey(clientIdsToInvalidate.evictedKey),
                    null);
        }
    }

    /// Called when a key was changed, under its slot's lock.
    public void onKeyChanged(Slice key) {
        if (key.length() > Slice.TEXT_BYTES_MAX) {
            onLongKeyChanged(key);
            return;
        }
        if (tracking.prefixCount() > 0 && pendingBroadcastBytes <= KEY_NAMES_BYTES_MAX) {
            queueForBroadcast(key);
        }
        if (tracking.table().remove(key, clientIdsToInvalidate)) {
            notifyReaders(Invalidation.forKey(key.toBytes()), writingSession);
        }
    }

    /// Handles the change of a key with a very long name. The name may be as large as the heap, so it is not sent:
    /// clients that may have cached the key are told to drop all keys instead.
    private void onLongKeyChanged(Slice key) {
        if (tracking.table().remove(key, clientIdsToInvalidate)) {
            notifyReaders(Invalidation.forAllKeys(), writingSession);
        }
        tracking.broadcastPrefixes().forEachMatching(key, prefix -> {
            for (var trackingSession : prefix.trackingSessions()) {
                var trackingMode = trackingSession.subscriptions().tracking();
                if (trackingMode != null && !(trackingMode.skipsOwnWrites() && trackingSession == writingSession)) {
                    sendToClientOrRedirect(trackingSession, trackingMode, Invalidation.forAllKeys());
                }
            }
        });
    }

    /// Records a changed key for the broadcast at the end of the batch. Its size counts once for each matching prefix,
    /// because each prefix gets its own message.
    private void queueForBroadcast(Slice key) {
        int matchingPrefixCount = tracking.broadcastPrefixes().forEachMatching(key, _ -> {});
        if (matchingPrefixCount == 0) {
            return;
        }
        Object writer = writingSession == null ? this : writingSession;
        writingSessions.add(writer);
        if (lastWriterByChangedKey.put(key.toBytes(), writer) == null) {
            pendingBroadcastBytes = reserveHeapForKeyNames(
                    pendingBroadcastBytes + (long) matchingPrefixCount * (key.length() + KEY_NAME_OVERHEAD_BYTES));
            if (pendingBroadcastBytes > KEY_NAMES_BYTES_MAX) {
                lastWriterByChangedKey.clear();
            }
        }
    }

    /// Charges the heap for names of this total size, until the end of the batch.
    ///
    /// @return the size, or more than [#KEY_NAMES_BYTES_MAX] if the heap has no room
    private long reserveHeapForKeyNames(long bytes) {
        if (bytes <= UNACCOUNTED_BYTES_MAX || bytes > KEY_NAMES_BYTES_MAX) {
            return bytes;
        }
        long missingBytes = COPIES_PER_KEY_NAME * bytes - heapAccount.usedBytes();
        return missingBytes <= 0 || heapAccount.tryCharge(missingBytes) ? bytes : KEY_NAMES_BYTES_MAX + 1;
    }

    private void notifyReaders(Invalidation message, @Nullable Session writer) {
        for (int i = 0; i < clientIdsToInvalidate.count; i++) {
            var trackingSession = tracking.sessions().find(clientIdsToInvalidate.sessionIds[i]);
            var trackingMode = trackingSession == null
                    ? null
                    : trackingSession.subscriptions().tracking();
            if (trackingSession != null
                    && trackingMode != null
                    && !trackingMode.isBroadcastMode()
                    && !(trackingMode.skipsOwnWrites() && trackingSession == writer)) {
                sendToClientOrRedirect(trackingSession, trackingMode, message);
            }
        }
    }

    /// Called when a database was emptied, or all data replaced.
    public void invalidateAll() {
        tracking.clearTable();
        for (var trackingSession : tracking.trackingSessions()) {
            var trackingMode = trackingSession.subscriptions().tracking();
            if (trackingMode != null) {
                sendToClientOrRedirect(trackingSession, trackingMode, Invalidation.forAllKeys());
            }
        }
    }

    private void broadcastAllKeysInvalid() {
        for (var trackingSession : tracking.trackingSessions()) {
            var trackingMode = trackingSession.subscriptions().tracking();
            if (trackingMode != null && trackingMode.isBroadcastMode()) {
                sendToClientOrRedirect(trackingSession, trackingMode, Invalidation.forAllKeys());
            }
        }
    }

    private void broadcastChangedKeys() {
        for (var prefix : tracking.broadcastPrefixes().all()) {
            var keys = new ArrayList<byte[]>();
            for (var key : lastWriterByChangedKey.tailMap(prefix.bytes()).keySet()) {
                if (!prefix.isPrefixOf(key)) {
                    break;
                }
                keys.add(key);
            }
            if (!keys.isEmpty()) {
                var message = Invalidation.forKeys(keys);
                for (var trackingSession : prefix.trackingSessions()) {
                    sendBroadcastTo(keys, message, trackingSession);
                }
            }
        }
    }

    private void sendBroadcastTo(List<byte[]> keys, Invalidation fullMessage, Session trackingSession) {
        var trackingMode = trackingSession.subscriptions().tracking();
        if (trackingMode == null) {
            return;
        }
        if (!trackingMode.skipsOwnWrites() || !writingSessions.contains(trackingSession)) {
            sendToClientOrRedirect(trackingSession, trackingMode, fullMessage);
            return;
        }
        var changedByOthers = keys.stream()
                .filter(key -> lastWriterByChangedKey.get(key) != trackingSession)
                .toList();
        if (!changedByOthers.isEmpty()) {
            sendToClientOrRedirect(trackingSession, trackingMode, Invalidation.forKeys(changedByOthers));
        }
    }

    private void sendToClientOrRedirect(Session trackingSession, KeyTracking trackingMode, Invalidation message) {
        if (trackingMode.redirectClientId() == 0) {
            send(trackingSession, message);
            return;
        }
        var redirectSession = tracking.sessions().find(trackingMode.redirectClientId());
        if (redirectSession == null) {
            trackingMode.markRedirectBroken();
            send(trackingSession, Invalidation.forBrokenRedirect(trackingMode.redirectClientId()));
        } else {
            send(redirectSession, message.asRedirected());
        }
    }

    private void send(Session recipient, Invalidation message) {
        if (recipient != currentSession && recipient == servedBlockedSession) {
            holdForBlockedSession(message);
        } else if (recipient != currentSession) {
            recipient.mailbox().putOrSummarize(message, Invalidation.INVALIDATE_ALL_ON_OVERFLOW);
        } else if (isInsideCommandReply) {
            holdUntilCommandEnds(message);
        } else if (currentSessionMessageBytes <= KEY_NAMES_BYTES_MAX) {
            currentSessionMessageBytes += message.encodedBytes() + KEY_NAME_OVERHEAD_BYTES;
            appendToReply(
                    currentSessionMessageBytes <= KEY_NAMES_BYTES_MAX
                            ? message
                            : Invalidation.INVALIDATE_ALL_ON_OVERFLOW,
                    recipient);
        }
    }

    private void holdForBlockedSession(Invalidation message) {
        blockedSessionMessageBytes += message.encodedBytes() + KEY_NAME_OVERHEAD_BYTES;
        if (blockedSessionMessageBytes <= UNACCOUNTED_BYTES_MAX) {
            blockedSessionMessages.add(message);
        } else {
            blockedSessionMessages.clear();
            blockedSessionMessages.add(Invalidation.INVALIDATE_ALL_ON_OVERFLOW);
        }
    }

    private void holdUntilCommandEnds(Invalidation message) {
        currentSessionMessageBytes =
                reserveHeapForKeyNames(currentSessionMessageBytes + message.encodedBytes() + KEY_NAME_OVERHEAD_BYTES);
        if (currentSessionMessageBytes <= KEY_NAMES_BYTES_MAX) {
            currentSessionMessages.add(message);
        } else {
            currentSessionMessages.clear();
            currentSessionMessages.add(Invalidation.INVALIDATE_ALL_ON_OVERFLOW);
        }
    }
}
