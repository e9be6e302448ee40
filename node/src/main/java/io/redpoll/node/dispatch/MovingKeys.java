package io.redpoll.node.dispatch;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.store.Access;
import io.redpoll.platform.bytes.Slice;

/// Counts how many keys of a command or a transaction are on this node, for a slot whose keys are moving to another
/// shard. The slot's lock is held.
final class MovingKeys {
    private final Access access;
    private final KeysInTransit keysInTransit;
    private final KeyPositions keyPositions = new KeyPositions();
    private final Slice firstKey = new Slice();
    private boolean hasDistinctKeys;
    private int presentKeyCount;
    private int missingKeyCount;
    private boolean hasKeyInTransit;
    private int slot = Frame.NO_SLOT;

    MovingKeys(Access access, KeysInTransit keysInTransit) {
        this.access = access;
        this.keysInTransit = keysInTransit;
    }

    void reset() {
        hasDistinctKeys = false;
        presentKeyCount = 0;
        missingKeyCount = 0;
        hasKeyInTransit = false;
        slot = Frame.NO_SLOT;
    }

    /// Adds the keys of a command. Their bytes must stay at the same address until all keys have been added.
    void addKeysOf(Call call) {
        call.command().findKeys(call, keyPositions);
        int database = call.session().db();
        for (int i = 0; i < keyPositions.count(); i++) {
            add(database, call.at(keyPositions.positionOf(i)));
        }
    }

    private void add(int database, Slice key) {
        if (slot == Frame.NO_SLOT) {
            slot = key.slot();
            firstKey.point(key);
        } else {
            hasDistinctKeys |= !key.sameAs(firstKey);
        }
        if (access.keys().existsIn(database, key) || keysInTransit.isInDoubt(database, key)) {
            presentKeyCount++;
        } else {
            missingKeyCount++;
            hasKeyInTransit |= keysInTransit.contains(database, key);
        }
    }

    /// The slot of the keys; [Frame#NO_SLOT] if there are none.
    int slot() {
        return slot;
    }

    /// How many of the keys are on this node. A key that is named several times counts once. A key in
    /// doubt counts even if it was deleted: see [KeysInTransit].
    int presentKeyCount() {
        return hasDistinctKeys ? presentKeyCount : Math.min(1, presentKeyCount);
    }

    int missingKeyCount() {
        return hasDistinctKeys ? missingKeyCount : Math.min(1, missingKeyCount);
    }

    /// Whether MIGRATE is sending a key that was deleted here meanwhile.
    boolean hasKeyInTransit() {
        return hasKeyInTransit;
    }
}
