package io.redpoll.node.dispatch;

import io.redpoll.node.changes.KeyspaceObserver;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Removal;
import io.redpoll.platform.bytes.Slice;
import java.util.LinkedHashSet;
import org.jspecify.annotations.Nullable;

/// Keys that the command in progress has changed and that blocked clients wait for, in the order of the changes.
/// Used by one thread.
final class ReadyKeys implements KeyspaceObserver {
    private final KeyWaits waits;
    private final LinkedHashSet<KeyWaits.Queue> queues = new LinkedHashSet<>();

    ReadyKeys(KeyWaits waits) {
        this.waits = waits;
    }

    @Override
    public boolean isActive() {
        return waits.isActive();
    }

    @Override
    public void onWrite(int database, Slice key, Event event) {
        addIfAwaited(database, key);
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
    public void databasesSwapped(int one, int other) {
        addAllOfDatabase(one);
        addAllOfDatabase(other);
    }

    private void addIfAwaited(int database, Slice key) {
        if (isActive() && waits.hasWaitsInSlot(key.slot())) {
            add(waits.findQueue(database, key));
        }
    }

    private void addAllOfDatabase(int database) {
        waits.queuesOfDb(database).forEach(this::add);
    }

    void add(KeyWaits.@Nullable Queue queue) {
        if (queue != null) {
            queues.add(queue);
        }
    }

    boolean hasAny() {
        return !queues.isEmpty();
    }

    /// Takes the key that became ready first; null if there is none.
    KeyWaits.@Nullable Queue poll() {
        if (queues.isEmpty()) {
            return null;
        }
        return queues.removeFirst();
    }
}
