package io.redpoll.node.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.config.ConfigFileException;
import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.NodeDirectives;
import io.redpoll.node.memory.Slab;
import io.redpoll.platform.bytes.Slice;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A keyspace with a clock that the test controls, and with Java strings as arguments. It takes the locks, copies the
/// slices, and checks for memory leaks at the end.
final class TestStore implements AutoCloseable {
    private static final Slab SLAB = new Slab(1L << 34);

    final Slab slab;
    final KeyspaceConfig config = new KeyspaceConfig();
    final Keyspace keyspace;
    final Access access;
    long nowMs = 1_000_000;
    int database;

    private final long before;
    private final Map<String, Slice> slices = new HashMap<>();

    TestStore() {
        this(SLAB);
    }

    TestStore(Slab slab) {
        this.slab = slab;
        this.before = slab.exactUsedBytes();
        this.keyspace = new Keyspace(config, slab, () -> nowMs);
        this.access = keyspace.openAccess();
    }

    /// Sets the limits for compact encodings.
    ///
    /// @param directives alternating names and values; the other limits have their defaults
    void limits(Object... directives) {
        var words = new ArrayList<String>();
        for (int i = 0; i < directives.length; i += 2) {
            words.add("--" + directives[i]);
            words.add(directives[i + 1].toString());
        }
        try {
            config.setEncodingLimits(EncodingConfig.of(NodeDirectives.read(words)));
        } catch (ConfigFileException e) {
            throw new IllegalArgumentException(e.fullReport(), e);
        }
    }

    @Override
    public void close() {
        keyspace.close();
        assertEquals(before, slab.exactUsedBytes(), "leaked");
    }

    /// Receives snapshots that have only strings.
    @FunctionalInterface
    interface OfStrings extends SnapshotSink {
        @Override
        default void onCollection(int keysDatabase, Slice key, ElementIterator value, long expiresAtMs, int mark) {
            throw new AssertionError(key + " is no string");
        }
    }

    /// The work of a command, with the lock of its key held.
    interface Work<T extends @Nullable Object> {
        T run(Slice key);
    }

    <T extends @Nullable Object> T with(String key, Work<T> work) {
        var slice = slice(key);
        access.beginCommand(database, nowMs);
        keyspace.locks().lock(slice.slot());
        try {
            return work.run(slice);
        } finally {
            keyspace.locks().unlock(slice.slot());
        }
    }

    boolean test(String key, Predicate<Slice> work) {
        return this.<Boolean>with(key, work::test);
    }

    void set(String key, String value) {
        set(key, value, Strings.NO_EXPIRY);
    }

    void set(String key, String value, long expiresAtMs) {
        with(key, slice -> {
            access.strings().set(slice, Slice.of(value), expiresAtMs);
            return 0;
        });
    }

    @Nullable
    String get(String key) {
        return this.<@Nullable String>with(key, slice -> {
            var value = access.strings().get(slice);
            return value == null ? null : text(value);
        });
    }

    boolean delete(String key) {
        return with(key, slice -> access.keys().delete(slice));
    }

    long expiresAt(String key) {
        return with(key, slice -> access.keys().expiresAt(slice));
    }

    boolean rename(String from, String to) {
        var source = slice(from);
        var target = slice(to);
        access.beginCommand(database, nowMs);
        int low = Math.min(source.slot(), target.slot());
        int high = Math.max(source.slot(), target.slot());
        keyspace.locks().lock(low);
        if (high != low) {
            keyspace.locks().lock(high);
        }
        try {
            return access.keys().rename(source, target);
        } finally {
            keyspace.locks().unlock(low);
            if (high != low) {
                keyspace.locks().unlock(high);
            }
        }
    }

    /// All existing keys with their values.
    Map<String, String> content() {
        var content = new TreeMap<String, String>();
        access.beginCommand(database, nowMs);
        long cursor = 0;
        do {
            cursor = access.keys().scan(cursor, 10, (key, type) -> content.put(text(key), ""));
        } while (cursor != 0);
        content.replaceAll((key, value) -> String.valueOf(get(key)));
        return content;
    }

    Slice slice(String key) {
        return slices.computeIfAbsent(key, Slice::of);
    }

    static String text(Slice slice) {
        return new String(slice.toBytes(Integer.MAX_VALUE), StandardCharsets.ISO_8859_1);
    }
}
