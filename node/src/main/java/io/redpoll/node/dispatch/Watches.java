package io.redpoll.node.dispatch;

import io.redpoll.node.command.CommandException;
import io.redpoll.node.command.ShrinkingSet;
import io.redpoll.node.command.Transaction;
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
/// Shared by all event loops, guarded by its own monitor. [#any()] is a single memory read, which is the only cost if
/// no key is watched. A key is registered and touched under its slot's lock, so a command that checks [#any()] under
/// that lock misses no watch. As in Redis, a key forgets the transactions that it has marked, so that its next
/// changes cost nothing.
final class Watches {
    /// The approximate heap memory of a watched key, without its name.
    private static final int KEY_HEAP_BYTES = 400;

    /// Linked, because walking a plain hash table takes as long as at its largest size.
    private final Map<NamedKey, Set<Transaction>> transactionsOfKey = new LinkedHashMap<>();

    private final Map<Transaction, List<NamedKey>> keysOfTransaction = new HashMap<>();
    private final NativeBytes nameBytes = new NativeBytes();
    private volatile boolean any;

    boolean any() {
        return any;
    }

    private void reassess() {
        any = !transactionsOfKey.isEmpty();
    }

    /// @throws CommandException if the client would use too much memory
    synchronized void watch(Transaction transaction, int db, Slice key) {
        var watched = NamedKey.of(db, key);
        var watching = transactionsOfKey.get(watched);
        if (transaction.isTouched() || (watching != null && watching.contains(transaction))) {
            return;
        }
        transaction.session().hold(heapBytes(watched));
        transactionsOfKey
                .computeIfAbsent(watched, none -> new ShrinkingSet<>(HashSet::new))
                .add(transaction);
        var keys = keysOfTransaction.computeIfAbsent(transaction, none -> new ArrayList<>());
        keys.add(watched);
        transaction.watched(keys.size());
        reassess();
    }

    /// The name counts twice, because the map keeps the copy of the first watcher, which may have left.
    private static long heapBytes(NamedKey watched) {
        return KEY_HEAP_BYTES + 2L * watched.name.length;
    }

    synchronized void unwatch(Transaction transaction) {
        var keys = keysOfTransaction.remove(transaction);
        transaction.watched(0);
        if (keys == null) {
            return;
        }
        long heapBytes = 0;
        for (var key : keys) {
            heapBytes += heapBytes(key);
            remove(transaction, key);
        }
        transaction.session().hold(-heapBytes);
    }

    private void remove(Transaction transaction, NamedKey key) {
        var watching = transactionsOfKey.get(key);
        if (watching != null && watching.remove(transaction) && watching.isEmpty()) {
            transactionsOfKey.remove(key);
            reassess();
        }
    }

    synchronized int keys() {
        return transactionsOfKey.size();
    }

    /// Marks the transactions that watch a changed key, so that EXEC does nothing.
    void touch(int db, Slice key, Predicate<Transaction> isConcerned) {
        if (any) {
            touchWatched(db, key, isConcerned);
        }
    }

    private synchronized void touchWatched(int db, Slice key, Predicate<Transaction> isConcerned) {
        if (key.length() > Slice.TEXT_BYTES_MAX) {
            return; // too long to be watched
        }
        var changed = NamedKey.of(db, key);
        var watching = transactionsOfKey.get(changed);
        if (watching != null) {
            for (var transaction : watching.stream().filter(isConcerned).toList()) {
                transaction.touch();
                remove(transaction, changed);
            }
        }
    }

    /// Whether a transaction watches a key for which the condition is true.
    synchronized boolean isAny(Transaction transaction, BiPredicate<Integer, Slice> condition) {
        return keysOfTransaction.getOrDefault(transaction, List.of()).stream()
                .anyMatch(watched -> condition.test(watched.db, nameBytes.of(watched.name)));
    }

    synchronized void forEachSlot(Transaction transaction, IntConsumer action) {
        for (var watched : keysOfTransaction.getOrDefault(transaction, List.of())) {
            action.accept(nameBytes.of(watched.name).slot());
        }
    }

    /// Called when all data was replaced.
    synchronized void touchAll() {
        touchWhere((_, _) -> true);
    }

    /// Called before many keys change at once: marks the transactions that watch one of them, so that EXEC does
    /// nothing.
    ///
    /// @param isChanged whether a key of a database will change
    synchronized void touchWhere(BiPredicate<Integer, Slice> isChanged) {
        transactionsOfKey.entrySet().removeIf(entry -> {
            var watched = entry.getKey();
            boolean isTouched = isChanged.test(watched.db, nameBytes.of(watched.name));
            if (isTouched) {
                entry.getValue().forEach(Transaction::touch);
            }
            return isTouched;
        });
        reassess();
    }
}
