package io.redpoll.node.dispatch;

import io.redpoll.node.changes.NamedKey;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Slice;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Keys that MIGRATE is sending to another node.
///
/// If a client deletes such a key here, the other node has its value until MIGRATE has deleted it there as well.
/// Clients are redirected to that node only after that. Otherwise they would see the deleted value, or their new value
/// would be deleted.
///
/// If MIGRATE fails after it has sent a key, the key is *in doubt*: the other node may have it, or may still get it.
/// That can last long, so this node serves the key meanwhile, even if it is deleted.
///
/// If a key changes while it is sent, it is *frozen* for the next attempt: writes wait, or else a large key that is
/// busy could never move.
///
/// Only one MIGRATE sends a key at a time. Otherwise the second MIGRATE would mistake the first one's deletion for a
/// client's deletion, and delete the copy on the other node. Safe for any thread.
public final class KeysInTransit {
    private final Set<NamedKey> migratingKeys = ConcurrentHashMap.newKeySet();
    private final Set<NamedKey> keysWithUnknownOutcome = ConcurrentHashMap.newKeySet();
    private final Set<NamedKey> frozenKeys = ConcurrentHashMap.newKeySet();

    /// Adds a key, before its value is read.
    ///
    /// @param keyName the name of the key; the caller must not change the array afterwards
    /// @return false if another MIGRATE is sending the key
    public boolean add(int database, byte[] keyName) {
        return migratingKeys.add(new NamedKey(database, keyName));
    }

    /// Removes a key when MIGRATE has finished with it: the other node owns it, or its copy there is deleted.
    public void remove(int database, byte[] keyName) {
        var key = new NamedKey(database, keyName);
        keysWithUnknownOutcome.remove(key);
        migratingKeys.remove(key);
    }

    /// Marks a key that was added as in doubt, until it is removed.
    public void markInDoubt(int database, byte[] keyName) {
        keysWithUnknownOutcome.add(new NamedKey(database, keyName));
    }

    /// Holds back clients' writes to a key, until [#unfreeze(int, byte[])].
    public void freeze(int database, byte[] keyName) {
        frozenKeys.add(new NamedKey(database, keyName));
    }

    public void unfreeze(int database, byte[] keyName) {
        frozenKeys.remove(new NamedKey(database, keyName));
    }

    boolean isAnyFrozen() {
        return !frozenKeys.isEmpty();
    }

    boolean isFrozen(int database, Slice key) {
        return contains(frozenKeys, database, key);
    }

    /// Whether the other node may have a copy of a key in this slot that clients must not see.
    public boolean hasKeyInSlot(int slot) {
        return migratingKeys.stream().anyMatch(key -> HashSlot.of(key.keyBytes) == slot);
    }

    boolean isInDoubt(int database, Slice key) {
        return contains(keysWithUnknownOutcome, database, key);
    }

    boolean contains(int database, Slice key) {
        return contains(migratingKeys, database, key);
    }

    private static boolean contains(Set<NamedKey> keys, int database, Slice key) {
        return !keys.isEmpty() && key.length() <= Slice.TEXT_BYTES_MAX && keys.contains(NamedKey.of(database, key));
    }
}
