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
    private final KeysInTransit inTransit;
    private final KeyPositions positions = new KeyPositions();
    private final Slice first = new Slice();
    private boolean areSeveral;
    private int present;
    private int missing;
    private boolean hasKeyInTransit;
    private int slot = Frame.NO_SLOT;

    MovingKeys(Access access, KeysInTransit inTransit) {
        this.access = access;
        this.inTransit = inTransit;
    }

    void begin() {
        areSeveral = false;
        present = 0;
        missing = 0;
        hasKeyInTransit = false;
        slot = Frame.NO_SLOT;
    }

    /// Adds the keys of a command. Their bytes must stay at the same address until all keys have been added.
    void add(Call call) {
        call.command().findKeys(call, positions);
        int database = call.session().db();
        for (int i = 0; i < positions.count(); i++) {
            add(database, call.at(positions.at(i)));
        }
    }

    private void add(int database, Slice key) {
        if (slot == Frame.NO_SLOT) {
            slot = key.slot();
            first.point(key);
        } else {
            areSeveral |= !key.sameAs(first);
        }
        if (access.keys().existsIn(database, key) || inTransit.isInDoubt(database, key)) {
            present++;
        } else {
            missing++;
            hasKeyInTransit |= inTransit.contains(database, key);
        }
    }

    /// The slot of the keys; [Frame#NO_SLOT] if there are none.
    int slot() {
        return slot;
    }

    /// How many of the keys are on this node. A key that is named several times counts once. A key in
    /// doubt counts even if it was deleted: see [KeysInTransit].
    int present() {
        return areSeveral ? present : Math.min(1, present);
    }

    int missing() {
        return areSeveral ? missing : Math.min(1, missing);
    }

    /// Whether MIGRATE is sending a key that was deleted here meanwhile.
    boolean hasKeyInTransit() {
        return hasKeyInTransit;
    }
}
