package io.redpoll.node.dispatch;

import io.redpoll.node.changes.KeyspaceObserver;
import io.redpoll.node.changes.NamedKey;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.AwaitedKeys;
import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Removal;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The clients that are blocked on keys: a queue for each key, first come, first served.
///
/// Shared by all event loops, guarded by its own monitor. A client that found nothing joins the queues under the locks
/// of the keys' slots. So a command that changes a key under its slot's lock, and then asks [#isActive()] and
/// [#hasWaitsInSlot(int)], misses no waiting client. Each of these checks is a single memory read. That is the only
/// cost if no client waits; otherwise, only commands on the slots with waiting clients are slower.
///
/// It observes the threads that cannot serve clients themselves. A dispatcher reports to its [ReadyKeys] instead.
public final class KeyWaits implements KeyspaceObserver {
    /// The approximate heap memory for waiting for one key, without the key's name.
    private static final int KEY_HEAP_BYTES = 350;

    private static final byte[] NO_KEY = {};

    /// The clients blocked on one key, in the order in which they came.
    static final class Queue {
        final int db;

        /// Emptied when the last client leaves: a slow script may keep the queue, but nobody is charged for it
        /// then.
        volatile byte[] key;

        /// Whether the clients are to be [served by a worker][Offloader#serveBlockedClients].
        volatile boolean needsWorkerThread;

        private final int slot;
        private @Nullable Entry firstEntry;
        private @Nullable Entry lastEntry;
        private int failOnDeletionWaiterCount;
        private volatile boolean isRetryPostponed;

        private Queue(int db, byte[] key, int slot) {
            this.db = db;
            this.key = key;
            this.slot = slot;
        }
    }

    /// One wait in one queue. A removed entry keeps its link to the previous one, so that an iteration that has
    /// reached it can continue. The link to the next one would keep all later waits in the heap.
    static final class Entry {
        final KeyWait wait;
        private final Queue queue;
        private @Nullable Entry previous;
        private @Nullable Entry next;
        private boolean isRemoved;

        private Entry(KeyWait wait, Queue queue) {
            this.wait = wait;
            this.queue = queue;
        }
    }

    private static final class Retries {
        final SequencedSet<Queue> queues = new LinkedHashSet<>();

        /// Whether a task without a delay was started for them.
        boolean isImmediateRetryScheduled;
    }

    private final ServingState servingState;

    /// The size of the replies that have not reached their clients' event loops yet.
    final AtomicLong undeliveredReplyBytes = new AtomicLong();

    /// Linked, because walking a plain hash table takes as long as at its largest size.
    private final Map<NamedKey, Queue> queuesByKey = new LinkedHashMap<>();

    private final Set<KeyWait> activeWaits = new LinkedHashSet<>();
    /// The queues that are to be retried, by their first client.
    private final Map<KeyWait, Retries> retriesByWait = new HashMap<>();

    private final Runnable retryPostponedTask = this::retryPostponedQueues;
    private final AtomicIntegerArray entryCountBySlot = new AtomicIntegerArray(HashSlot.COUNT);
    private volatile boolean hasWaits;

    public KeyWaits(ServingState servingState) {
        this.servingState = servingState;
    }

    /// Estimates the heap memory that a wait will need.
    ///
    /// @throws CommandException if a key is too long to be waited for
    static long estimateHeapBytes(Call call, AwaitedKeys awaitedKeys) {
        long bytes = 0;
        for (int i = awaitedKeys.firstKeyIndex(); i <= awaitedKeys.lastKeyIndex(); i++) {
            if (call.at(i).length() > Slice.TEXT_BYTES_MAX) {
                throw CommandException.ARGUMENT_TOO_LONG;
            }
            bytes += KEY_HEAP_BYTES + call.at(i).length();
        }
        return bytes;
    }

    @Override
    public boolean isActive() {
        return hasWaits;
    }

    /// Whether any client waits for a key of the slot.
    boolean hasWaitsInSlot(int slot) {
        return entryCountBySlot.getPlain(slot) != 0;
    }

    /// Adds the client to the end of the queue of each of its keys.
    synchronized void joinQueues(KeyWait wait, Call call) {
        var awaitedKeys = wait.awaitedKeys();
        for (int i = awaitedKeys.firstKeyIndex(); i <= awaitedKeys.lastKeyIndex(); i++) {
            var key = call.at(i);
            var queue = queuesByKey.computeIfAbsent(
                    NamedKey.of(wait.db(), key), named -> new Queue(named.db, named.keyBytes, key.slot()));
            var last = queue.lastEntry;
            if (last != null && last.wait == wait) {
                continue;
            }
            var entry = new Entry(wait, queue);
            entry.previous = last;
            if (last == null) {
                queue.firstEntry = entry;
            } else {
                last.next = entry;
            }
            queue.lastEntry = entry;
            queue.failOnDeletionWaiterCount += awaitedKeys.failsOnKeyDeletion() ? 1 : 0;
            entryCountBySlot.getAndIncrement(key.slot());
            wait.queueEntries().add(entry);
        }
        activeWaits.add(wait);
        hasWaits = true;
    }

    /// Removes the client from all queues. The next clients inherit its pending retries.
    synchronized void leaveQueues(KeyWait wait) {
        for (var entry : wait.queueEntries()) {
            unlinkEntry(entry);
        }
        wait.queueEntries().clear();
        activeWaits.remove(wait);
        hasWaits = !activeWaits.isEmpty();
        var retries = retriesByWait.isEmpty() ? null : retriesByWait.remove(wait);
        if (retries != null) {
            retries.queues.forEach(this::scheduleRetry);
        }
    }

    private void unlinkEntry(Entry entry) {
        var queue = entry.queue;
        var previousEntry = entry.previous;
        var nextEntry = entry.next;
        if (previousEntry == null) {
            queue.firstEntry = nextEntry;
        } else {
            previousEntry.next = nextEntry;
        }
        if (nextEntry == null) {
            queue.lastEntry = previousEntry;
        } else {
            nextEntry.previous = previousEntry;
        }
        entry.isRemoved = true;
        entry.next = null;
        queue.failOnDeletionWaiterCount -= entry.wait.awaitedKeys().failsOnKeyDeletion() ? 1 : 0;
        entryCountBySlot.getAndDecrement(queue.slot);
        if (queue.firstEntry == null) {
            queuesByKey.remove(new NamedKey(queue.db, queue.key));
            queue.key = NO_KEY;
        }
    }

    /// The queue of a key; null if no client waits for it.
    synchronized @Nullable Queue findQueue(int db, Slice key) {
        return key.length() > Slice.TEXT_BYTES_MAX ? null : queuesByKey.get(NamedKey.of(db, key));
    }

    /// The queues of all keys of a database; −1 for all databases.
    synchronized List<Queue> queuesOfDb(int db) {
        return queuesByKey.values().stream()
                .filter(queue -> db < 0 || queue.db == db)
                .toList();
    }

    /// The queues in which a client waits.
    synchronized List<Queue> queuesOfWait(KeyWait wait) {
        return wait.queueEntries().stream().map(entry -> entry.queue).toList();
    }

    synchronized @Nullable Entry firstEntry(Queue queue) {
        return queue.firstEntry;
    }

    /// The next entry whose client still waits.
    synchronized @Nullable Entry nextEntry(Entry entry) {
        var liveEntry = entry;
        while (liveEntry != null && liveEntry.isRemoved) {
            liveEntry = liveEntry.previous;
        }
        return liveEntry == null ? entry.queue.firstEntry : liveEntry.next;
    }

    /// Whether a client in the queue gets an error if the key is deleted.
    synchronized boolean hasWaiterFailingOnDeletion(Queue queue) {
        return queue.failOnDeletionWaiterCount > 0;
    }

    @Override
    public void onWrite(int database, Slice key, Event event) {
        scheduleRetry(database, key);
    }

    @Override
    public void beforeRemoval(int database, Slice key, Removal cause) {
        scheduleRetry(database, key);
    }

    @Override
    public void databaseEmptied(int database) {
        scheduleRetriesForDb(database);
    }

    @Override
    public void databasesSwapped(int firstDatabase, int secondDatabase) {
        scheduleRetriesForDb(firstDatabase);
        scheduleRetriesForDb(secondDatabase);
    }

    @Override
    public void dataReplaced() {
        scheduleRetriesForDb(Keyspace.ALL_DATABASES);
    }

    /// Schedules an attempt to serve the clients of a key, on the event loop of the first client. Used if the thread
    /// that changed the key cannot serve them itself.
    private void scheduleRetry(int db, Slice key) {
        if (hasWaits && hasWaitsInSlot(key.slot())) {
            var queue = findQueue(db, key);
            if (queue != null) {
                scheduleRetry(queue);
            }
        }
    }

    void scheduleRetriesForDb(int db) {
        queuesOfDb(db).forEach(queue -> scheduleRetry(queue));
    }

    /// Like [#scheduleRetry(int, Slice)].
    void scheduleRetry(Queue queue) {
        var wait = addRetry(queue, false);
        if (wait != null) {
            wait.session().connection().execute(() -> retryNextQueue(wait));
        }
    }

    /// Like [#scheduleRetry(Queue)], after the event loop has served its other clients.
    void scheduleDelayedRetry(Queue queue) {
        var wait = addRetry(queue, true);
        if (wait != null) {
            var _ = wait.session().connection().schedule(() -> retryNextQueue(wait), 1);
        }
    }

    /// Each wait has at most one task with a delay and one without, so that tasks cannot pile up.
    ///
    /// @return the wait that needs a task now; null if none does
    private synchronized @Nullable KeyWait addRetry(Queue queue, boolean isDelayed) {
        var entry = queue.firstEntry;
        if (entry == null) {
            return null;
        }
        var retries = retriesByWait.computeIfAbsent(entry.wait, _ -> new Retries());
        boolean needsTask = isDelayed ? retries.queues.isEmpty() : !retries.isImmediateRetryScheduled;
        retries.isImmediateRetryScheduled |= !isDelayed;
        retries.queues.add(queue);
        return needsTask ? entry.wait : null;
    }

    private void retryNextQueue(KeyWait wait) {
        var queue = pollRetry(wait);
        if (queue != null) {
            wait.retry(queue);
        }
    }

    /// Leaves the other queues of the wait to the next turns of its event loop.
    private synchronized @Nullable Queue pollRetry(KeyWait wait) {
        var retries = retriesByWait.get(wait);
        if (retries == null) {
            return null;
        }
        if (retries.queues.size() == 1) {
            retriesByWait.remove(wait);
        } else {
            var _ = wait.session().connection().schedule(() -> retryNextQueue(wait), 0);
        }
        return retries.queues.removeFirst();
    }

    /// Marks a queue for a later retry, and returns the task for that. The task is the same for all queues, so it keeps
    /// no queue whose clients have left.
    Runnable postponeRetry(Queue queue) {
        queue.isRetryPostponed = true;
        return retryPostponedTask;
    }

    private void retryPostponedQueues() {
        for (var queue : queuesOfDb(-1)) {
            if (queue.isRetryPostponed) {
                queue.isRetryPostponed = false;
                scheduleRetry(queue);
            }
        }
    }

    /// Called when this node has become the master, or when commands are no longer held back: tries again to serve
    /// clients that are blocked on keys.
    public void redirectOrRetryAll() {
        redirectWaitsOnMovedSlots();
        scheduleRetriesForDb(-1);
    }

    /// Called when this node is no longer the master: clients that wait for keys get an error. In a cluster they
    /// are redirected instead, as soon as the map names the new master: [#redirectWaitsOnMovedSlots()].
    public void failAllAfterRoleChange() {
        if (!servingState.isClusterEnabled()) {
            allWaits().forEach(wait -> wait.tryUnblock(CommandException.UNBLOCKED_BY_ROLE_CHANGE));
        }
    }

    /// Called when the slot map has changed: redirects clients that are blocked on keys of other nodes' slots.
    public void redirectWaitsOnMovedSlots() {
        if (servingState.isClusterEnabled()) {
            allWaits().forEach(wait -> wait.redirectIfSlotMoved(servingState));
        }
    }

    synchronized List<KeyWait> allWaits() {
        return new ArrayList<>(activeWaits);
    }

    /// Number of keys on which clients are blocked.
    public synchronized int awaitedKeyCount() {
        return queuesByKey.size();
    }

    /// Number of keys with blocked clients that get an error if the key is deleted.
    public synchronized long failOnDeletionKeyCount() {
        return queuesByKey.values().stream()
                .filter(queue -> queue.failOnDeletionWaiterCount > 0)
                .count();
    }

    /// Number of waits with a timeout.
    public synchronized long waitCountWithTimeout() {
        return activeWaits.stream()
                .filter(wait -> wait.awaitedKeys().timeoutMs() > 0)
                .count();
    }
}
