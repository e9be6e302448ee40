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
    private static final long NAMES_BYTES_MAX = Math.min(4 << 20, HeapBudget.COMMANDS.bytesMax() / 32);

    /// Fewer names are not charged, so that they are never dropped.
    private static final long UNCHARGED_BYTES_MAX = 64 << 10;

    /// The names are kept for broadcasts and for the current session, and each message copies them.
    private static final int COPIES_OF_NAMES = 4;

    /// The approximate heap memory of a name, in addition to its bytes.
    private static final int NAME_HEAP_BYTES = 64;

    private final Tracking tracking;
    private final HeapAccount heap = HeapBudget.COMMANDS.openAccount();
    private final TrackingTable.Ids ids = new TrackingTable.Ids();
    private final KeyPositions positions = new KeyPositions();
    private List<Invalidation> ownMessages = new ArrayList<>();

    /// The messages for the blocked session that is being served. Above [#UNCHARGED_BYTES_MAX], a single invalidation
    /// of all keys replaces them.
    private final List<Invalidation> heldMessages = new ArrayList<>();

    private long heldBytes;
    private @Nullable Session served;

    /// Keys changed since the last [#endBatch()], each with the session that changed it last; for changes without a
    /// session, with this thread's own marker.
    private final TreeMap<byte[], Object> changedKeys = new TreeMap<>(Arrays::compareUnsigned);

    /// The sessions and markers that are values in `changedKeys`. May also contain some that were overwritten there.
    private final Set<Object> writers = Collections.newSetFromMap(new IdentityHashMap<>());

    /// The size of the messages about the keys in `changedKeys`. If it exceeds [#NAMES_BYTES_MAX], the names are
    /// dropped.
    private long changedBytes;

    /// The size of the invalidations for the current session since its last reply. If it exceeds
    /// [#NAMES_BYTES_MAX], a single invalidation of all keys replaces them.
    private long ownBytes;

    private @Nullable Session current;

    /// The client's own session. It differs from `current` if the commands run on another thread.
    private @Nullable Session writer;

    private boolean isReplying;

    public Invalidator(Tracking tracking) {
        this.tracking = tracking;
    }

    /// Called before a batch of this client's commands, on its event loop.
    public void beginBatch(Session session) {
        current = session;
        writer = session.delegation().client();
    }

    /// Called before a command of the session. Messages to the session wait for [#endCommand()].
    public void beginCommand() {
        isReplying = true;
    }

    /// Called when the session's command has replied.
    public void endCommand() {
        isReplying = false;
        var session = current;
        if (!ownMessages.isEmpty() && session != null) {
            ownMessages.forEach(message -> write(message, session));
            ownMessages = new ArrayList<>();
        }
        ownBytes = 0;
    }

    /// Called before a blocked session is served. Messages to it wait for [#release()].
    public void hold(Session blocked) {
        served = blocked.delegation().client();
    }

    /// Called when the blocked session has its reply.
    public void release() {
        var to = Objects.requireNonNull(served);
        for (var message : heldMessages) {
            to.mailbox().putOrSummarize(message, Invalidation.OF_MANY);
        }
        heldMessages.clear();
        heldBytes = 0;
        served = null;
    }

    /// Whether [#endBatch()] has something to send.
    public boolean hasBroadcasts() {
        return changedBytes > 0;
    }

    /// Called after each batch of commands, and after each step of a background task that changes keys.
    public void endBatch() {
        if (changedBytes > NAMES_BYTES_MAX) {
            broadcastAll();
        } else if (!changedKeys.isEmpty()) {
            broadcast();
        }
        changedKeys.clear();
        if (!writers.isEmpty()) {
            writers.clear(); // which is slower than the check
        }
        if (heap.usedBytes() > 0) {
            heap.release(heap.usedBytes());
        }
        changedBytes = 0;
        ownBytes = 0;
        current = null;
        writer = null;
    }

    private static void write(Invalidation message, Session to) {
        var bytes = Unpooled.buffer(message.bytes() + 64);
        message.writeTo(bytes, to);
        var written = new byte[bytes.readableBytes()];
        bytes.readBytes(written);
        bytes.release();
        to.reply().rawBytes(written);
    }

    /// Notes that a session has read a call's keys, if the session [remembers][Session#tracksReadKeys()] what it
    /// reads. The keys are locked.
    public void remember(Call call, Session reader) {
        var command = call.command();
        if (!command.hasKeys()) {
            return;
        }
        long id = reader.delegation().client().id();
        command.findKeys(call, positions);
        for (int i = 0; i < positions.count(); i++) {
            tracking.table().add(call.at(positions.positionOf(i)), id);
            shrink(EVICTIONS_PER_KEY_MAX);
        }
    }

    /// Removes keys from the table if it has too many.
    void shrink(int evictionsMax) {
        for (int i = 0; i < evictionsMax && tracking.isOverfull(); i++) {
            if (!tracking.table().removeAny(ids)) {
                return;
            }
            notifyReaders(ids.key == null ? Invalidation.ofAll() : Invalidation.of(ids.key), null);
        }
    }

    /// Called when a key was changed, under its slot's lock.
    public void changed(Slice key) {
        if (key.length() > Slice.TEXT_BYTES_MAX) {
            longKeyChanged(key);
            return;
        }
        if (tracking.prefixCount() > 0 && changedBytes <= NAMES_BYTES_MAX) {
            noteForBroadcast(key);
        }
        if (tracking.table().remove(key, ids)) {
            notifyReaders(Invalidation.of(key.toBytes()), writer);
        }
    }

    /// Handles the change of a key with a very long name. The name may be as large as the heap, so it is not sent:
    /// clients that may have cached the key are told to drop all keys instead.
    private void longKeyChanged(Slice key) {
        if (tracking.table().remove(key, ids)) {
            notifyReaders(Invalidation.ofAll(), writer);
        }
        tracking.prefixes().forEachOf(key, prefix -> {
            for (var tracker : prefix.sessions()) {
                var mode = tracker.subscriptions().tracking();
                if (mode != null && !(mode.isNoLoop() && tracker == writer)) {
                    notifyTracker(tracker, mode, Invalidation.ofAll());
                }
            }
        });
    }

    /// Records a changed key for the broadcast at the end of the batch. Its size counts once for each matching prefix,
    /// because each prefix gets its own message.
    private void noteForBroadcast(Slice key) {
        int messages = tracking.prefixes().forEachOf(key, _ -> {});
        if (messages == 0) {
            return;
        }
        Object by = writer == null ? this : writer;
        writers.add(by);
        if (changedKeys.put(key.toBytes(), by) == null) {
            changedBytes = charge(changedBytes + (long) messages * (key.length() + NAME_HEAP_BYTES));
            if (changedBytes > NAMES_BYTES_MAX) {
                changedKeys.clear();
            }
        }
    }

    /// Charges the heap for names of this total size, until the end of the batch.
    ///
    /// @return the size, or more than [#NAMES_BYTES_MAX] if the heap has no room
    private long charge(long bytes) {
        if (bytes <= UNCHARGED_BYTES_MAX || bytes > NAMES_BYTES_MAX) {
            return bytes;
        }
        long missingBytes = COPIES_OF_NAMES * bytes - heap.usedBytes();
        return missingBytes <= 0 || heap.tryCharge(missingBytes) ? bytes : NAMES_BYTES_MAX + 1;
    }

    private void notifyReaders(Invalidation message, @Nullable Session writer) {
        for (int i = 0; i < ids.count; i++) {
            var tracker = tracking.sessions().find(ids.ids[i]);
            var mode = tracker == null ? null : tracker.subscriptions().tracking();
            if (tracker != null && mode != null && !mode.isBroadcast() && !(mode.isNoLoop() && tracker == writer)) {
                notifyTracker(tracker, mode, message);
            }
        }
    }

    /// Called when a database was emptied, or all data replaced.
    public void invalidateAll() {
        tracking.clear();
        for (var tracker : tracking.trackers()) {
            var mode = tracker.subscriptions().tracking();
            if (mode != null) {
                notifyTracker(tracker, mode, Invalidation.ofAll());
            }
        }
    }

    private void broadcastAll() {
        for (var tracker : tracking.trackers()) {
            var mode = tracker.subscriptions().tracking();
            if (mode != null && mode.isBroadcast()) {
                notifyTracker(tracker, mode, Invalidation.ofAll());
            }
        }
    }

    private void broadcast() {
        for (var prefix : tracking.prefixes().all()) {
            var keys = new ArrayList<byte[]>();
            for (var key : changedKeys.tailMap(prefix.bytes()).keySet()) {
                if (!prefix.isPrefixOf(key)) {
                    break;
                }
                keys.add(key);
            }
            if (!keys.isEmpty()) {
                var message = Invalidation.of(keys);
                for (var tracker : prefix.sessions()) {
                    notifyOfBroadcast(keys, message, tracker);
                }
            }
        }
    }

    private void notifyOfBroadcast(List<byte[]> keys, Invalidation fullMessage, Session tracker) {
        var mode = tracker.subscriptions().tracking();
        if (mode == null) {
            return;
        }
        if (!mode.isNoLoop() || !writers.contains(tracker)) {
            notifyTracker(tracker, mode, fullMessage);
            return;
        }
        var changedByOthers =
                keys.stream().filter(key -> changedKeys.get(key) != tracker).toList();
        if (!changedByOthers.isEmpty()) {
            notifyTracker(tracker, mode, Invalidation.of(changedByOthers));
        }
    }

    private void notifyTracker(Session tracker, KeyTracking mode, Invalidation message) {
        if (mode.redirectClientId() == 0) {
            send(tracker, message);
            return;
        }
        var other = tracking.sessions().find(mode.redirectClientId());
        if (other == null) {
            mode.markRedirectBroken();
            send(tracker, Invalidation.brokenRedirect(mode.redirectClientId()));
        } else {
            send(other, message.redirected());
        }
    }

    private void send(Session to, Invalidation message) {
        if (to != current && to == served) {
            keepHeld(message);
        } else if (to != current) {
            to.mailbox().putOrSummarize(message, Invalidation.OF_MANY);
        } else if (isReplying) {
            keepOwn(message);
        } else if (ownBytes <= NAMES_BYTES_MAX) {
            ownBytes += message.bytes() + NAME_HEAP_BYTES;
            write(ownBytes <= NAMES_BYTES_MAX ? message : Invalidation.OF_MANY, to);
        }
    }

    private void keepHeld(Invalidation message) {
        heldBytes += message.bytes() + NAME_HEAP_BYTES;
        if (heldBytes <= UNCHARGED_BYTES_MAX) {
            heldMessages.add(message);
        } else {
            heldMessages.clear();
            heldMessages.add(Invalidation.OF_MANY);
        }
    }

    private void keepOwn(Invalidation message) {
        ownBytes = charge(ownBytes + message.bytes() + NAME_HEAP_BYTES);
        if (ownBytes <= NAMES_BYTES_MAX) {
            ownMessages.add(message);
        } else {
            ownMessages.clear();
            ownMessages.add(Invalidation.OF_MANY);
        }
    }
}
