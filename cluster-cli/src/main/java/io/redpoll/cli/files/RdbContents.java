package io.redpoll.cli.files;

import io.redpoll.node.rdb.RdbFile;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Counts the content of an RDB file.
public final class RdbContents implements RdbFile.Visitor {
    private final Set<Integer> databaseNumbers = new HashSet<>();
    private final List<String> warnings = new ArrayList<>();
    private long keyCount;
    private long expiringKeyCount;
    private int libraryCount;

    @Override
    public void onFunctionLibrary(byte[] libraryCode) {
        libraryCount++;
    }

    @Override
    public void onEntry(RdbFile.Entry entry) {
        keyCount++;
        expiringKeyCount += entry.expiresAtMs() > 0 ? 1 : 0;
        databaseNumbers.add(entry.database());
    }

    @Override
    public void onWarning(String warning) {
        warnings.add(warning);
    }

    /// What a node would skip.
    List<String> warnings() {
        return warnings;
    }

    /// The databases that have keys.
    public Set<Integer> databaseNumbers() {
        return databaseNumbers;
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
