package io.redpoll.node.dispatch;

import io.redpoll.node.changes.KeyspaceObserver;
import io.redpoll.node.config.EventClass;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Removal;
import io.redpoll.platform.bytes.Slice;
import java.util.LinkedHashSet;
import org.jspecify.annotations.Nullable;

/// Keys that the command in progress has changed and that blocked clients wait for, in the order of the changes.
/// Used by one thread.
final class ReadyKeys implements KeyspaceObserver {
    private final KeyWaits keyWaits;
    private final LinkedHashSet<KeyWaits.Queue> readyQueues = new LinkedHashSet<>();

    ReadyKeys(KeyWaits keyWaits) {
        this.keyWaits = keyWaits;
    }

    @Override
    public boolean isActive() {
        return keyWaits.isActive();
    }

    @Override
    public void onWrite(int database, Slice key, Event event) {
        if (canServeBlockedClient(event)) {
            addIfAwaited(database, key);
        }
    }

    /// As in Redis, the readers of a stream stay blocked when a group is moved back or their consumer is deleted.
    private static boolean canServeBlockedClient(Event event) {
        return event.eventClass != EventClass.STREAM
                || event == Event.XADD
                || event == Event.XGROUP_DESTROY
                || event == Event.ENTRIES_RELEASED;
    }

    @Override
    public void beforeRemoval(int database, Slice key, Removal cause) {
        addIfAwaited(database, key);
    }

    @Override
    public void databaseEmptied(int database) {
        addAllOfDatabase(database);
    }

    @Override
    public void databasesSwapped(int firstDatabase, int secondDatabase) {
        addAllOfDatabase(firstDatabase);
        addAllOfDatabase(secondDatabase);
    }

    private void addIfAwaited(int database, Slice key) {
        if (isActive() && keyWaits.hasWaitsInSlot(key.slot())) {
            add(keyWaits.findQueue(database, key));
        }
    }

    private void addAllOfDatabase(int database) {
        keyWaits.queuesOfDb(database).forEach(this::add);
    }

    void add(KeyWaits.@Nullable Queue queue) {
        if (queue != null) {
            readyQueues.add(queue);
        }
    }

    boolean hasAny() {
        return !readyQueues.isEmpty();
    }

    /// Takes the key that became ready first; null if there is none.
    KeyWaits.@Nullable Queue poll() {
        if (readyQueues.isEmpty()) {
            return null;
        }
        return readyQueues.removeFirst();
    }
}
