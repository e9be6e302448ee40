package io.redpoll.node.dispatch;

import io.redpoll.platform.bytes.Slice;
import java.util.LinkedHashSet;
import org.jspecify.annotations.Nullable;

/// Keys that the command in progress has changed and that blocked clients wait for, in the order of the changes.
/// Used by one thread.
final class ReadyKeys {
    private final KeyWaits waits;
    private final LinkedHashSet<KeyWaits.Queue> queues = new LinkedHashSet<>();

    ReadyKeys(KeyWaits waits) {
        this.waits = waits;
    }

    /// Called when a key was changed or deleted.
    void changed(int db, Slice key) {
        if (waits.inSlot(key.slot())) {
            add(waits.queue(db, key));
        }
    }

    /// Called when all keys of a database were replaced or deleted; −1 means all databases.
    void changed(int db) {
        waits.queues(db).forEach(this::add);
    }

    void add(KeyWaits.@Nullable Queue queue) {
        if (queue != null) {
            queues.add(queue);
        }
    }

    boolean any() {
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
