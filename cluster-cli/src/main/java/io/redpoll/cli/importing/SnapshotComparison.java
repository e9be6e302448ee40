package io.redpoll.cli.importing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.node.config.RdbVersion;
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
    private static final int PASS_SELECTOR_HASH_SHIFT = 40;

    private static final int DIFFERENCE_LINES_MAX = 100;
    private static final int SHOWN_KEY_LENGTH_MAX = 80;

    private final List<Path> sourceFiles;
    private final List<BitSet> slotsPerSourceFile;
    private final List<Path> targetFiles;
    private final boolean isTargetCluster;
    private final boolean allowsExtraTargetKeys;
    private final long expiryCutoffMs;
    private final List<String> differenceLines = new ArrayList<>();
    private long comparedKeyCount;
    private long differentKeyCount;

    // The table of one pass.
    private long[] targetKeyHashes = {};
    private long[] targetValueDigests = {};
    private long[] targetExpiryTimesMs = {};
    private final BitSet tableIndexesFoundInSource = new BitSet();

    /// @param slotsPerSourceFile for each file of the source, its slots; keys in other slots are ignored
    /// @param isTargetCluster whether the target is a cluster, which has only database 0
    /// @param allowsExtraTargetKeys whether the target may have keys that the source does not have
    /// @param expiryCutoffMs keys that have expired by then are ignored
    SnapshotComparison(
            List<Path> sourceFiles,
            List<BitSet> slotsPerSourceFile,
            List<Path> targetFiles,
            boolean isTargetCluster,
            boolean allowsExtraTargetKeys,
            long expiryCutoffMs) {
        this.sourceFiles = sourceFiles;
        this.slotsPerSourceFile = slotsPerSourceFile;
        this.targetFiles = targetFiles;
        this.isTargetCluster = isTargetCluster;
        this.allowsExtraTargetKeys = allowsExtraTargetKeys;
        this.expiryCutoffMs = expiryCutoffMs;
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
        var targetKeyCount = new long[1];
        readEntries(targetFiles, entry -> targetKeyCount[0]++);
        int passCount = (int) Math.ceilDiv(targetKeyCount[0] + 1, KEYS_PER_PASS);
        int tableSize = Integer.highestOneBit((int) Math.min(targetKeyCount[0], KEYS_PER_PASS) + 1) * 4;
        targetKeyHashes = new long[tableSize];
        targetValueDigests = new long[tableSize];
        targetExpiryTimesMs = new long[tableSize];
        for (int pass = 0; pass < passCount; pass++) {
            comparePass(pass, passCount);
        }
    }

    private void comparePass(int passIndex, int passCount) {
        Arrays.fill(targetKeyHashes, 0);
        tableIndexesFoundInSource.clear();
        var tableEntryCount = new int[1];
        readEntriesOfPass(targetFiles, passIndex, passCount, entry -> {
            if (++tableEntryCount[0] > targetKeyHashes.length / 4 * 3) {
                throw new OperatorException("the keys cannot be compared: too many have similar hashes");
            }
            int tableIndex = findTableIndex(entry);
            targetKeyHashes[tableIndex] = keyHash(entry);
            targetValueDigests[tableIndex] = valueDigest(entry);
            targetExpiryTimesMs[tableIndex] = entry.expiresAtMs();
        });
        for (int i = 0; i < sourceFiles.size(); i++) {
            var ownedSlots = slotsPerSourceFile.get(i);
            readEntriesOfPass(List.of(sourceFiles.get(i)), passIndex, passCount, entry -> {
                if (ownedSlots.get(entry.slot())) {
                    compareEntry(entry);
                }
            });
        }
        if (allowsExtraTargetKeys) {
            return;
        }
        readEntriesOfPass(targetFiles, passIndex, passCount, entry -> {
            if (!tableIndexesFoundInSource.get(findTableIndex(entry))) {
                addDifference("only in the target", entry);
            }
        });
    }

    private void compareEntry(RdbFile.Entry entry) {
        if (isTargetCluster && entry.database() != 0) {
            return; // the import has already reported these keys as not copied
        }
        comparedKeyCount++;
        int tableIndex = findTableIndex(entry);
        if (targetKeyHashes[tableIndex] == 0) {
            addDifference("missing in the target", entry);
            return;
        }
        tableIndexesFoundInSource.set(tableIndex);
        if (targetValueDigests[tableIndex] != valueDigest(entry)) {
            addDifference("another value", entry);
        } else if (!hasSameExpiry(entry, targetExpiryTimesMs[tableIndex])) {
            addDifference("another expiry", entry);
        }
    }

    /// Before Redis 7, a master sends relative times to its replicas, so that their keys expire a little later.
    private static boolean hasSameExpiry(RdbFile.Entry sourceEntry, long targetExpiresAtMs) {
        return sourceEntry.rdbVersion() < RdbVersion.REDIS_7_0.formatVersionNumber()
                ? (sourceEntry.expiresAtMs() == 0) == (targetExpiresAtMs == 0)
                : sourceEntry.expiresAtMs() == targetExpiresAtMs;
    }

    private void addDifference(String differenceKind, RdbFile.Entry entry) {
        differentKeyCount++;
        if (differenceLines.size() < DIFFERENCE_LINES_MAX) {
            var key = new String(entry.key(), UTF_8).replaceAll("\\p{Cntrl}", "?");
            differenceLines.add("%s: %s%s"
                    .formatted(
                            differenceKind,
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
    private int findTableIndex(RdbFile.Entry entry) {
        long hash = keyHash(entry);
        int probeIndex = (int) (hash ^ (hash >>> 32)) & (targetKeyHashes.length - 1);
        while (targetKeyHashes[probeIndex] != 0 && targetKeyHashes[probeIndex] != hash) {
            probeIndex = (probeIndex + 1) & (targetKeyHashes.length - 1);
        }
        return probeIndex;
    }

    private void readEntriesOfPass(List<Path> files, int passIndex, int passCount, Consumer<RdbFile.Entry> consumer) {
        readEntries(files, entry -> {
            boolean hasExpired = entry.expiresAtMs() > 0 && entry.expiresAtMs() <= expiryCutoffMs;
            if ((entry.keyHash() >>> PASS_SELECTOR_HASH_SHIFT) % passCount == passIndex && !hasExpired) {
                consumer.accept(entry);
            }
        });
    }

    private static void readEntries(List<Path> files, Consumer<RdbFile.Entry> consumer) {
        for (var path : files) {
            try (var file = new RdbFile(path)) {
                file.read(new RdbFile.Visitor() {
                    @Override
                    public void onFunctionLibrary(byte[] text) {}

                    @Override
                    public void onEntry(RdbFile.Entry entry) {
                        consumer.accept(entry);
                    }

                    @Override
                    public boolean maySkipModuleKey(String type) {
                        return true; // the import has already reported this data as not copied
                    }
                });
            } catch (IOException | UncheckedIOException e) {
                throw new OperatorException(String.valueOf(e.getMessage()));
            }
        }
    }
}
