package io.redpoll.node.changes;

import io.redpoll.node.command.ShrinkingSet;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.Transaction;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.FieldNames;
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
    private static final int HEAP_BYTES_PER_WATCHED_KEY = 400;

    /// Linked, because walking a plain hash table takes as long as at its largest size.
    private final Map<NamedKey, Set<Transaction>> watchersByKey = new LinkedHashMap<>();

    private final Map<Transaction, List<NamedKey>> watchedKeysByTransaction = new HashMap<>();
    private final NativeBytes offHeapKeyCopy = new NativeBytes();
    private volatile boolean hasWatchedKeys;

    Watches() {}

    @Override
    public boolean isActive() {
        return hasWatchedKeys;
    }

    private void updateHasWatchedKeys() {
        hasWatchedKeys = !watchersByKey.isEmpty();
    }

    /// Makes the transaction fail if the key changes. The key's slot is locked.
    ///
    /// @throws CommandException if the client would use too much memory
    public synchronized void watch(Transaction transaction, int db, Slice key) {
        var watchedKey = NamedKey.of(db, key);
        var watchers = watchersByKey.get(watchedKey);
        if (transaction.isWatchedKeyTouched() || (watchers != null && watchers.contains(transaction))) {
            return;
        }
        transaction.session().chargeHeap(heapBytes(watchedKey));
        watchersByKey
                .computeIfAbsent(watchedKey, none -> new ShrinkingSet<>(HashSet::new))
                .add(transaction);
        var keys = watchedKeysByTransaction.computeIfAbsent(transaction, none -> new ArrayList<>());
        keys.add(watchedKey);
        transaction.setWatchedKeyCount(keys.size());
        updateHasWatchedKeys();
    }

    /// The name counts twice, because the map keeps the copy of the first watcher, which may have left.
    private static long heapBytes(NamedKey watchedKey) {
        return HEAP_BYTES_PER_WATCHED_KEY + 2L * watchedKey.keyBytes.length;
    }

    public synchronized void unwatch(Transaction transaction) {
        var keys = watchedKeysByTransaction.remove(transaction);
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
        var watchers = watchersByKey.get(key);
        if (watchers != null && watchers.remove(transaction) && watchers.isEmpty()) {
            watchersByKey.remove(key);
            updateHasWatchedKeys();
        }
    }

    /// Number of keys that at least one client watches.
    public synchronized int watchedKeyCount() {
        return watchersByKey.size();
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
    public void beforeFieldExpiry(int database, Slice key, FieldNames fields, boolean removesKey) {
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
        var changedKey = NamedKey.of(db, key);
        var watchers = watchersByKey.get(changedKey);
        if (watchers != null) {
            for (var transaction : watchers.stream().filter(isAffected).toList()) {
                transaction.markWatchedKeyTouched();
                removeWatch(transaction, changedKey);
            }
        }
    }

    /// Whether a transaction watches a key for which the condition is true.
    public synchronized boolean anyWatchedKeyMatches(Transaction transaction, BiPredicate<Integer, Slice> condition) {
        return watchedKeysByTransaction.getOrDefault(transaction, List.of()).stream()
                .anyMatch(watched -> condition.test(watched.db, offHeapKeyCopy.copyOf(watched.keyBytes)));
    }

    public synchronized void forEachWatchedSlot(Transaction transaction, IntConsumer action) {
        for (var watchedKey : watchedKeysByTransaction.getOrDefault(transaction, List.of())) {
            action.accept(offHeapKeyCopy.copyOf(watchedKey.keyBytes).slot());
        }
    }

    /// As in Redis, a watched key that does not exist does not count as changed.
    @Override
    public void beforeFlush(int database, BiPredicate<Integer, Slice> keyExists) {
        if (hasWatchedKeys) {
            markWatchersDirtyIf(
                    (db, key) -> (database == Keyspace.ALL_DATABASES || db == database) && keyExists.test(db, key));
        }
    }

    /// As in Redis, a watched key that is in neither database does not count as changed.
    @Override
    public void beforeSwap(int firstDatabase, int secondDatabase, BiPredicate<Integer, Slice> keyExists) {
        if (hasWatchedKeys) {
            markWatchersDirtyIf((db, key) -> (db == firstDatabase || db == secondDatabase)
                    && (keyExists.test(firstDatabase, key) || keyExists.test(secondDatabase, key)));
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
        watchersByKey.entrySet().removeIf(entry -> {
            var watchedKey = entry.getKey();
            boolean isTouched = isChanged.test(watchedKey.db, offHeapKeyCopy.copyOf(watchedKey.keyBytes));
            if (isTouched) {
                entry.getValue().forEach(Transaction::markWatchedKeyTouched);
            }
            return isTouched;
        });
        updateHasWatchedKeys();
    }
}
