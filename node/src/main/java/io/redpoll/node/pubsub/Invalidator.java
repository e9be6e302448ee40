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
    private static final int EVICTIONS_PER_KEY_MAX = 100;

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
    private final TrackingTable.Ids removedReaderIds = new TrackingTable.Ids();
    private final KeyPositions keyPositions = new KeyPositions();
    private List<Invalidation> currentSessionMessages = new ArrayList<>();

    /// The messages for the blocked session that is being served. Above [#UNACCOUNTED_BYTES_MAX], a single
    /// invalidation of all keys replaces them.
    private final List<Invalidation> blockedSessionMessages = new ArrayList<>();

    private long blockedSessionBytes;
    private @Nullable Session servedBlockedSession;

    /// Keys changed since the last [#endBatch()], each with the session that changed it last; for changes without a
    /// session, with this thread's own marker.
    private final TreeMap<byte[], Object> lastWriterByChangedKey = new TreeMap<>(Arrays::compareUnsigned);

    /// The sessions and markers that are values in `changedKeys`. May also contain some that were overwritten there.
    private final Set<Object> writingSessions = Collections.newSetFromMap(new IdentityHashMap<>());

    /// The size of the messages about the keys in `changedKeys`. If it exceeds [#KEY_NAMES_BYTES_MAX], the names
    /// are dropped.
    private long broadcastBytes;

    /// The size of the invalidations for the current session since its last reply. If it exceeds
    /// [#KEY_NAMES_BYTES_MAX], a single invalidation of all keys replaces them.
    private long currentSessionBytes;

    private @Nullable Session currentSession;

    /// The client's own session. It differs from `currentSession` if the commands run on another thread.
    private @Nullable Session writingSession;

    private boolean isReplying;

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
        isReplying = true;
    }

    /// Called when the session's command has replied.
    public void endCommand() {
        isReplying = false;
        var session = currentSession;
        if (!currentSessionMessages.isEmpty() && session != null) {
            currentSessionMessages.forEach(message -> appendToReply(message, session));
            currentSessionMessages = new ArrayList<>();
        }
        currentSessionBytes = 0;
    }

    /// Called before a blocked session is served. Messages to it wait for [#releaseHeldMessages()].
    public void holdMessagesFor(Session blocked) {
        servedBlockedSession = blocked.delegation().clientSession();
    }

    /// Called when the blocked session has its reply.
    public void releaseHeldMessages() {
        var to = Objects.requireNonNull(servedBlockedSession);
        for (var message : blockedSessionMessages) {
            to.mailbox().putOrSummarize(message, Invalidation.ALL_KEYS_ON_OVERFLOW);
        }
        blockedSessionMessages.clear();
        blockedSessionBytes = 0;
        servedBlockedSession = null;
    }

    /// Whether [#endBatch()] has something to send.
    public boolean hasPendingBroadcasts() {
        return broadcastBytes > 0;
    }

    /// Called after each batch of commands, and after each step of a background task that changes keys.
    public void endBatch() {
        if (broadcastBytes > KEY_NAMES_BYTES_MAX) {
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
        broadcastBytes = 0;
        currentSessionBytes = 0;
        currentSession = null;
        writingSession = null;
    }

    private static void appendToReply(Invalidation message, Session to) {
        var bytes = Unpooled.buffer(message.encodedBytes() + 64);
        message.writeTo(bytes, to);
        var written = new byte[bytes.readableBytes()];
        bytes.readBytes(written);
        bytes.release();
        to.reply().rawBytes(written);
    }

    /// Notes that a session has read a call's keys, if the session [remembers][Session#tracksReadKeys()] what it
    /// reads. The keys are locked.
    public void trackReadKeys(Call call, Session reader) {
        var command = call.command();
        if (!command.hasKeys()) {
            return;
        }
        long id = reader.delegation().clientSession().id();
        command.findKeys(call, keyPositions);
        for (int i = 0; i < keyPositions.count(); i++) {
            tracking.table().add(call.at(keyPositions.positionOf(i)), id);
            evictIfOverfull(EVICTIONS_PER_KEY_MAX);
        }
    }

    /// Removes keys from the table if it has too many.
    void evictIfOverfull(int evictionsMax) {
        for (int i = 0; i < evictionsMax && tracking.isTableOverLimit(); i++) {
            if (!tracking.table().removeRandomKey(removedReaderIds)) {
                return;
            }
            notifyReaders(
                    removedReaderIds.evictedKey == null
                            ? Invalidation.forAllKeys()
                            : Invalidation.forKey(removedReaderIds.evictedKey),
                    null);
        }
    }

    /// Called when a key was changed, under its slot's lock.
    public void onKeyChanged(Slice key) {
        if (key.length() > Slice.TEXT_BYTES_MAX) {
            onLongKeyChanged(key);
            return;
        }
        if (tracking.prefixCount() > 0 && broadcastBytes <= KEY_NAMES_BYTES_MAX) {
            queueForBroadcast(key);
        }
        if (tracking.table().remove(key, removedReaderIds)) {
            notifyReaders(Invalidation.forKey(key.toBytes()), writingSession);
        }
    }

    /// Handles the change of a key with a very long name. The name may be as large as the heap, so it is not sent:
    /// clients that may have cached the key are told to drop all keys instead.
    private void onLongKeyChanged(Slice key) {
        if (tracking.table().remove(key, removedReaderIds)) {
            notifyReaders(Invalidation.forAllKeys(), writingSession);
        }
        tracking.prefixes().forEachMatching(key, prefix -> {
            for (var tracker : prefix.sessions()) {
                var mode = tracker.subscriptions().tracking();
                if (mode != null && !(mode.skipsOwnWrites() && tracker == writingSession)) {
                    sendToClientOrRedirect(tracker, mode, Invalidation.forAllKeys());
                }
            }
        });
    }

    /// Records a changed key for the broadcast at the end of the batch. Its size counts once for each matching prefix,
    /// because each prefix gets its own message.
    private void queueForBroadcast(Slice key) {
        int messages = tracking.prefixes().forEachMatching(key, _ -> {});
        if (messages == 0) {
            return;
        }
        Object by = writingSession == null ? this : writingSession;
        writingSessions.add(by);
        if (lastWriterByChangedKey.put(key.toBytes(), by) == null) {
            broadcastBytes =
                    reserveHeapForKeyNames(broadcastBytes + (long) messages * (key.length() + KEY_NAME_OVERHEAD_BYTES));
            if (broadcastBytes > KEY_NAMES_BYTES_MAX) {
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
        for (int i = 0; i < removedReaderIds.count; i++) {
            var tracker = tracking.sessions().find(removedReaderIds.ids[i]);
            var mode = tracker == null ? null : tracker.subscriptions().tracking();
            if (tracker != null
                    && mode != null
                    && !mode.isBroadcastMode()
                    && !(mode.skipsOwnWrites() && tracker == writer)) {
                sendToClientOrRedirect(tracker, mode, message);
            }
        }
    }

    /// Called when a database was emptied, or all data replaced.
    public void invalidateAll() {
        tracking.clearTable();
        for (var tracker : tracking.trackingSessions()) {
            var mode = tracker.subscriptions().tracking();
            if (mode != null) {
                sendToClientOrRedirect(tracker, mode, Invalidation.forAllKeys());
            }
        }
    }

    private void broadcastAllKeysInvalid() {
        for (var tracker : tracking.trackingSessions()) {
            var mode = tracker.subscriptions().tracking();
            if (mode != null && mode.isBroadcastMode()) {
                sendToClientOrRedirect(tracker, mode, Invalidation.forAllKeys());
            }
        }
    }

    private void broadcastChangedKeys() {
        for (var prefix : tracking.prefixes().all()) {
            var keys = new ArrayList<byte[]>();
            for (var key : lastWriterByChangedKey.tailMap(prefix.bytes()).keySet()) {
                if (!prefix.isPrefixOf(key)) {
                    break;
                }
                keys.add(key);
            }
            if (!keys.isEmpty()) {
                var message = Invalidation.forKeys(keys);
                for (var tracker : prefix.sessions()) {
                    sendBroadcastTo(keys, message, tracker);
                }
            }
        }
    }

    private void sendBroadcastTo(List<byte[]> keys, Invalidation fullMessage, Session tracker) {
        var mode = tracker.subscriptions().tracking();
        if (mode == null) {
            return;
        }
        if (!mode.skipsOwnWrites() || !writingSessions.contains(tracker)) {
            sendToClientOrRedirect(tracker, mode, fullMessage);
            return;
        }
        var changedByOthers = keys.stream()
                .filter(key -> lastWriterByChangedKey.get(key) != tracker)
                .toList();
        if (!changedByOthers.isEmpty()) {
            sendToClientOrRedirect(tracker, mode, Invalidation.forKeys(changedByOthers));
        }
    }

    private void sendToClientOrRedirect(Session tracker, KeyTracking mode, Invalidation message) {
        if (mode.redirectClientId() == 0) {
            send(tracker, message);
            return;
        }
        var other = tracking.sessions().find(mode.redirectClientId());
        if (other == null) {
            mode.markRedirectBroken();
            send(tracker, Invalidation.forBrokenRedirect(mode.redirectClientId()));
        } else {
            send(other, message.asRedirected());
        }
    }

    private void send(Session to, Invalidation message) {
        if (to != currentSession && to == servedBlockedSession) {
            holdForBlockedSession(message);
        } else if (to != currentSession) {
            to.mailbox().putOrSummarize(message, Invalidation.ALL_KEYS_ON_OVERFLOW);
        } else if (isReplying) {
            holdUntilCommandEnds(message);
        } else if (currentSessionBytes <= KEY_NAMES_BYTES_MAX) {
            currentSessionBytes += message.encodedBytes() + KEY_NAME_OVERHEAD_BYTES;
            appendToReply(currentSessionBytes <= KEY_NAMES_BYTES_MAX ? message : Invalidation.ALL_KEYS_ON_OVERFLOW, to);
        }
    }

    private void holdForBlockedSession(Invalidation message) {
        blockedSessionBytes += message.encodedBytes() + KEY_NAME_OVERHEAD_BYTES;
        if (blockedSessionBytes <= UNACCOUNTED_BYTES_MAX) {
            blockedSessionMessages.add(message);
        } else {
            blockedSessionMessages.clear();
            blockedSessionMessages.add(Invalidation.ALL_KEYS_ON_OVERFLOW);
        }
    }

    private void holdUntilCommandEnds(Invalidation message) {
        currentSessionBytes =
                reserveHeapForKeyNames(currentSessionBytes + message.encodedBytes() + KEY_NAME_OVERHEAD_BYTES);
        if (currentSessionBytes <= KEY_NAMES_BYTES_MAX) {
            currentSessionMessages.add(message);
        } else {
            currentSessionMessages.clear();
            currentSessionMessages.add(Invalidation.ALL_KEYS_ON_OVERFLOW);
        }
    }
}
