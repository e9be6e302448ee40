package io.redpoll.cli.importing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.node.rdb.RdbFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;

/// Compares the keys in RDB files of the source with those in RDB files of the target: type, value and expiry.
///
/// A table holds 64-bit hashes for each key of the target. If there are many keys, the files are read in several
/// passes, each for a part of the keys, so that the table always fits into memory.
final class SnapshotComparison {
    /// Number of keys in a pass. Each needs 24 bytes, in a table that is at most half full.
    private static final int KEYS_PER_PASS = 1 << 21;

    /// The bits of a key's hash from this bit upwards select the pass; the low bits select the position in the table.
    private static final int PASS_HASH_SHIFT = 40;

    private static final int DIFFERENCE_LINES_MAX = 100;
    private static final int SHOWN_KEY_LENGTH_MAX = 80;

    private final List<Path> sourceFiles;
    private final List<BitSet> sourceSlots;
    private final List<Path> targetFiles;
    private final boolean isCluster;
    private final boolean allowsExtraTargetKeys;
    private final long nowMs;
    private final List<String> differenceLines = new ArrayList<>();
    private long comparedKeyCount;
    private long differentKeyCount;

    // The table of one pass.
    private long[] keyHashes = {};
    private long[] valueDigests = {};
    private long[] expiries = {};
    private final BitSet foundInSource = new BitSet();

    /// @param sourceSlots for each file of the source, its slots; keys in other slots are ignored
    /// @param isCluster whether the target is a cluster, which has only database 0
    /// @param allowsExtraTargetKeys whether the target may have keys that the source does not have
    /// @param nowMs keys that have expired by then are ignored
    SnapshotComparison(
            List<Path> sourceFiles,
            List<BitSet> sourceSlots,
            List<Path> targetFiles,
            boolean isCluster,
            boolean allowsExtraTargetKeys,
            long nowMs) {
        this.sourceFiles = sourceFiles;
        this.sourceSlots = sourceSlots;
        this.targetFiles = targetFiles;
        this.isCluster = isCluster;
        this.allowsExtraTargetKeys = allowsExtraTargetKeys;
        this.nowMs = nowMs;
    }

    /// Number of keys of the source that were compared.
    long comparedKeyCount() {
        return comparedKeyCount;
    }

    /// Number of keys that differ.
    long differentKeyCount() {
        return differentKeyCount;
    }

    /// A line for each key that differs, at most a hundred.
    List<String> differenceLines() {
        return differenceLines;
    }

    /// @throws OperatorException if a file cannot be read
    void compareAll() {
        var count = new long[1];
        readEntries(targetFiles, entry -> count[0]++);
        int passes = (int) Math.ceilDiv(count[0] + 1, KEYS_PER_PASS);
        int tableSize = Integer.highestOneBit((int) Math.min(count[0], KEYS_PER_PASS) + 1) * 4;
        keyHashes = new long[tableSize];
        valueDigests = new long[tableSize];
        expiries = new long[tableSize];
        for (int pass = 0; pass < passes; pass++) {
            comparePass(pass, passes);
        }
    }

    private void comparePass(int pass, int passes) {
        Arrays.fill(keyHashes, 0);
        foundInSource.clear();
        var entries = new int[1];
        readEntriesOfPass(targetFiles, pass, passes, entry -> {
            if (++entries[0] > keyHashes.length / 4 * 3) {
                throw new OperatorException("the keys cannot be compared: too many have similar hashes");
            }
            int place = tableIndex(entry);
            keyHashes[place] = keyHash(entry);
            valueDigests[place] = valueDigest(entry);
            expiries[place] = entry.expiresAtMs();
        });
        for (int i = 0; i < sourceFiles.size(); i++) {
            var own = sourceSlots.get(i);
            readEntriesOfPass(List.of(sourceFiles.get(i)), pass, passes, entry -> {
                if (own.get(entry.slot())) {
                    compareEntry(entry);
                }
            });
        }
        if (allowsExtraTargetKeys) {
            return;
        }
        readEntriesOfPass(targetFiles, pass, passes, entry -> {
            if (!foundInSource.get(tableIndex(entry))) {
                addDifference("only in the target", entry);
            }
        });
    }

    private void compareEntry(RdbFile.Entry entry) {
        if (isCluster && entry.database() != 0) {
            return; // the import has already reported these keys as not copied
        }
        comparedKeyCount++;
        int place = tableIndex(entry);
        if (keyHashes[place] == 0) {
            addDifference("missing in the target", entry);
            return;
        }
        foundInSource.set(place);
        if (valueDigests[place] != valueDigest(entry)) {
            addDifference("another value", entry);
        } else if (expiries[place] != entry.expiresAtMs()) {
            addDifference("another expiry", entry);
        }
    }

    private void addDifference(String what, RdbFile.Entry entry) {
        differentKeyCount++;
        if (differenceLines.size() < DIFFERENCE_LINES_MAX) {
            var key = new String(entry.key(), UTF_8).replaceAll("\\p{Cntrl}", "?");
            differenceLines.add("%s: %s%s"
                    .formatted(
                            what,
                            key.substring(0, Math.min(key.length(), SHOWN_KEY_LENGTH_MAX)),
                            entry.database() == 0 ? "" : " (database " + entry.database() + ")"));
        }
    }

    private static long valueDigest(RdbFile.Entry entry) {
        try {
            return entry.valueDigest();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// The hash of an entry's key. It is never 0, because 0 marks an empty table entry.
    private static long keyHash(RdbFile.Entry entry) {
        long hash = entry.keyHash() + entry.database() * 0x9e37_79b9_7f4a_7c15L;
        return hash == 0 ? 1 : hash;
    }

    /// The index of the key or, if it is missing, of a free entry for it.
    private int tableIndex(RdbFile.Entry entry) {
        long hash = keyHash(entry);
        int place = (int) (hash ^ (hash >>> 32)) & (keyHashes.length - 1);
        while (keyHashes[place] != 0 && keyHashes[place] != hash) {
            place = (place + 1) & (keyHashes.length - 1);
        }
        return place;
    }

    private void readEntriesOfPass(List<Path> files, int pass, int passes, Consumer<RdbFile.Entry> consumer) {
        readEntries(files, entry -> {
            boolean hasExpired = entry.expiresAtMs() > 0 && entry.expiresAtMs() <= nowMs;
            if ((entry.keyHash() >>> PASS_HASH_SHIFT) % passes == pass && !hasExpired) {
                consumer.accept(entry);
            }
        });
    }

    private static void readEntries(List<Path> files, Consumer<RdbFile.Entry> consumer) {
        for (var path : files) {
            try (var file = new RdbFile(path)) {
                file.read(new RdbFile.Visitor() {
                    @Override
                    public void onLibrary(byte[] text) {}

                    @Override
                    public void onEntry(RdbFile.Entry entry) {
                        consumer.accept(entry);
                    }

                    @Override
                    public boolean skipsModuleData(String type) {
                        return true; // the import has already reported this data as not copied
                    }
                });
            } catch (IOException | UncheckedIOException e) {
                throw new OperatorException(String.valueOf(e.getMessage()));
            }
        }
    }
}
