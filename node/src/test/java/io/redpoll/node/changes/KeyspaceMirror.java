package io.redpoll.node.changes;

import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.rdb.RdbType;
import io.redpoll.node.rdb.RdbWriter;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.Slice;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/// An observer that keeps a copy of all keys and values, as an index would.
final class KeyspaceMirror implements KeyspaceObserver {
    /// @param payload the value in hexadecimal, as DUMP returns it, without the version and the checksum
    /// @param expiresAtMs −1 if the key does not expire
    record Value(String payload, long expiresAtMs) {}

    private final Map<Integer, Map<String, Value>> databases = new HashMap<>();
    private volatile boolean isActive = true;

    void deactivate() {
        isActive = false;
    }

    synchronized Map<String, Value> copyOf(int database) {
        return new TreeMap<>(keysOf(database));
    }

    private Map<String, Value> keysOf(int database) {
        return databases.computeIfAbsent(database, _ -> new HashMap<>());
    }

    @Override
    public boolean isActive() {
        return isActive;
    }

    @Override
    public synchronized void keyChanged(int database, Slice key, Access reader) {
        keysOf(database)
                .put(
                        key.toString(),
                        new Value(payload(key, reader), reader.keys().expiresAt(key)));
    }

    private static String payload(Slice key, Access reader) {
        try (var writer = new RdbWriter().withVersion(RdbVersion.AUTO, reader.wallClockMs())) {
            var elements = reader.keys().elements(key);
            if (elements == null) {
                writer.writeTypeAndKey(RdbType.STRING);
                writer.writeString(Objects.requireNonNull(reader.strings().get(key)));
            } else {
                writer.writeCollection(elements);
            }
            return HexFormat.of()
                    .formatHex(
                            new Slice().point(writer.address(), writer.size()).toBytes());
        }
    }

    @Override
    public synchronized void keyRemoved(int database, Slice key) {
        keysOf(database).remove(key.toString());
    }

    @Override
    public synchronized void databaseEmptied(int database) {
        databases.keySet().removeIf(each -> database == Keyspace.ALL_DATABASES || each == database);
    }

    @Override
    public synchronized void databasesSwapped(int one, int other) {
        var keysOfOne = keysOf(one);
        databases.put(one, keysOf(other));
        databases.put(other, keysOfOne);
    }
}
