package io.redpoll.cli.files;

import io.redpoll.node.rdb.RdbFile;
import java.util.HashSet;
import java.util.Set;

/// Counts the content of an RDB file.
public final class RdbContents implements RdbFile.Visitor {
    private final Set<Integer> databases = new HashSet<>();
    private long keyCount;
    private long expiringKeyCount;
    private int libraryCount;

    @Override
    public void onLibrary(byte[] text) {
        libraryCount++;
    }

    @Override
    public void onEntry(RdbFile.Entry entry) {
        keyCount++;
        expiringKeyCount += entry.expiresAtMs() > 0 ? 1 : 0;
        databases.add(entry.database());
    }

    /// The databases that have keys.
    public Set<Integer> databases() {
        return databases;
    }

    public long keyCount() {
        return keyCount;
    }

    /// Number of keys that expire.
    long expiringKeyCount() {
        return expiringKeyCount;
    }

    public int libraryCount() {
        return libraryCount;
    }
}
