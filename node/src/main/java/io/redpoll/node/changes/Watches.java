package io.redpoll.node.changes;

import io.redpoll.node.command.ShrinkingSet;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.Transaction;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Removal;
import io.redpoll.platform.bytes.NativeBytes;
import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.IntConsumer;
import java.util.function.Predicate;

/// Which transactions watch which keys (WATCH).
///
/// MIGRATE watches a key, too, to know whether the copy that it has sent is still the same. So it notices silent
/// writes, which clients do not. It does not notice expired fields, because they expire in the copy as well.
///
/// Shared by all event loops, guarded by its own monitor. [#isActive()] is a single memory read, which is the only
/// cost if no key is watched. A key is registered and touched under its slot's lock, so a command that asks under
/// that lock misses no watch. As in Redis, a key forgets the transactions that it has marked, so that its next
/// changes cost nothing.
public final class Watches implements KeyspaceObserver {
    /// The approximate heap memory of a watched key, without its name.
    private static final int KEY_HEAP_BYTES = 400;

    /// Linked, because walking a plain hash table takes as long as at its largest size.
    private final Map<NamedKey, Set<Transaction>> transactionsOfKey = new LinkedHashMap<>();

    private final Map<Transaction, List<NamedKey>> keysOfTransaction = new HashMap<>();
    private final NativeBytes nameBytes = new NativeBytes();
    private volatile boolean hasWatchedKeys;

    Watches() {}

    @Override
    public boolean isActive() {
        return hasWatchedKeys;
    }

    private void updateHasWatchedKeys() {
        hasWatchedKeys = !transactionsOfKey.isEmpty();
    }

    /// Makes the transaction fail if the key changes. The key's slot is locked.
    ///
    /// @throws CommandException if the client would use too much memory
    public synchronized void watch(Transaction transaction, int db, Slice key) {
        var watched = NamedKey.of(db, key);
        var watching = transactionsOfKey.get(watched);
        if (transaction.isWatchedKeyTouched() || (watching != null && watching.contains(transaction))) {
            return;
        }
        transaction.session().chargeHeap(heapBytes(watched));
        transactionsOfKey
                .computeIfAbsent(watched, none -> new ShrinkingSet<>(HashSet::new))
                .add(transaction);
        var keys = keysOfTransaction.computeIfAbsent(transaction, none -> new ArrayList<>());
        keys.add(watched);
        transaction.setWatchedKeyCount(keys.size());
        updateHasWatchedKeys();
    }

    /// The name counts twice, because the map keeps the copy of the first watcher, which may have left.
    private static long heapBytes(NamedKey watched) {
        return KEY_HEAP_BYTES + 2L * watched.name.length;
    }

    public synchronized void unwatch(Transaction transaction) {
        var keys = keysOfTransaction.remove(transaction);
        transaction.setWatchedKeyCount(0);
        if (keys == null) {
            return;
        }
        long heapBytes = 0;
        for (var key : keys) {
            heapBytes += heapBytes(key);
            removeWatch(transaction, key);
        }
        transaction.session().chargeHeap(-heapBytes);
    }

    private void removeWatch(Transaction transaction, NamedKey key) {
        var watching = transactionsOfKey.get(key);
        if (watching != null && watching.remove(transaction) && watching.isEmpty()) {
            transactionsOfKey.remove(key);
            updateHasWatchedKeys();
        }
    }

    /// Number of keys that at least one client watches.
    public synchronized int watchedKeyCount() {
        return transactionsOfKey.size();
    }

    @Override
    public void onWrite(int database, Slice key, Event event) {
        markWatchersDirty(database, key, _ -> true);
    }

    @Override
    public void onWriteWithoutEvent(int database, Slice key) {
        markWatchersDirty(database, key, Watches::isMigrateTransaction);
    }

    @Override
    public void beforeRemoval(int database, Slice key, Removal cause) {
        markWatchersDirty(database, key, _ -> true);
    }

    @Override
    public void beforeFieldExpiry(int database, Slice key, boolean removesKey) {
        markWatchersDirty(database, key, transaction -> !isMigrateTransaction(transaction));
    }

    private static boolean isMigrateTransaction(Transaction transaction) {
        return transaction.session().caller() == Caller.INTERNAL;
    }

    /// Marks the transactions that watch a changed key, so that EXEC does nothing.
    private void markWatchersDirty(int db, Slice key, Predicate<Transaction> isAffected) {
        if (hasWatchedKeys) {
            lookUpAndMarkWatchersDirty(db, key, isAffected);
        }
    }

    private synchronized void lookUpAndMarkWatchersDirty(int db, Slice key, Predicate<Transaction> isAffected) {
        if (key.length() > Slice.TEXT_BYTES_MAX) {
            return; // too long to be watched
        }
        var changed = NamedKey.of(db, key);
        var watching = transactionsOfKey.get(changed);
        if (watching != null) {
            for (var transaction : watching.stream().filter(isAffected).toList()) {
                transaction.markWatchedKeyTouched();
                removeWatch(transaction, changed);
            }
        }
    }

    /// Whether a transaction watches a key for which the condition is true.
    public synchronized boolean anyWatchedKeyMatches(Transaction transaction, BiPredicate<Integer, Slice> condition) {
        return keysOfTransaction.getOrDefault(transaction, List.of()).stream()
                .anyMatch(watched -> condition.test(watched.db, nameBytes.copyOf(watched.name)));
    }

    public synchronized void forEachWatchedSlot(Transaction transaction, IntConsumer action) {
        for (var watched : keysOfTransaction.getOrDefault(transaction, List.of())) {
            action.accept(nameBytes.copyOf(watched.name).slot());
        }
    }

    /// As in Redis, a watched key that does not exist does not count as changed.
    @Override
    public void beforeFlush(int database, BiPredicate<Integer, Slice> exists) {
        if (hasWatchedKeys) {
            markWatchersDirtyIf(
                    (db, key) -> (database == Keyspace.ALL_DATABASES || db == database) && exists.test(db, key));
        }
    }

    /// As in Redis, a watched key that is in neither database does not count as changed.
    @Override
    public void beforeSwap(int one, int other, BiPredicate<Integer, Slice> exists) {
        if (hasWatchedKeys) {
            markWatchersDirtyIf(
                    (db, key) -> (db == one || db == other) && (exists.test(one, key) || exists.test(other, key)));
        }
    }

    @Override
    public void dataReplaced() {
        markWatchersDirtyIf((_, _) -> true);
    }

    /// Called before many keys change at once: marks the transactions that watch one of them, so that EXEC does
    /// nothing.
    ///
    /// @param isChanged whether a key of a database will change
    private synchronized void markWatchersDirtyIf(BiPredicate<Integer, Slice> isChanged) {
        transactionsOfKey.entrySet().removeIf(entry -> {
            var watched = entry.getKey();
            boolean isTouched = isChanged.test(watched.db, nameBytes.copyOf(watched.name));
            if (isTouched) {
                entry.getValue().forEach(Transaction::markWatchedKeyTouched);
            }
            return isTouched;
        });
        updateHasWatchedKeys();
    }
}
