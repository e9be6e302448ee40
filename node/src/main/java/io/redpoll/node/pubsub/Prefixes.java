package io.redpoll.node.pubsub;

import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/// The prefixes of all tracking clients, sorted by their bytes. Immutable.
///
/// When a key is matched against all prefixes, each byte of the key is compared only once, because the number of
/// leading bytes that adjacent prefixes share is precomputed.
final class Prefixes {
    static final Prefixes NONE = new Prefixes(List.of(), new int[0]);

    private static final Comparator<Prefix> BYTEWISE_ORDER =
            Comparator.comparing(Prefix::bytes, Arrays::compareUnsigned);

    private final List<Prefix> sortedPrefixes;

    /// How many bytes each prefix shares with the one before.
    private final int[] bytesSharedWithPrevious;

    /// For each prefix, the index of the next one with a smaller value in [#bytesSharedWithPrevious].
    private final int[] nextIndexWithShorterOverlap;

    private Prefixes(List<Prefix> sortedPrefixes, int[] bytesSharedWithPrevious) {
        this.sortedPrefixes = sortedPrefixes;
        this.bytesSharedWithPrevious = bytesSharedWithPrevious;
        nextIndexWithShorterOverlap = new int[bytesSharedWithPrevious.length];
        for (int i = bytesSharedWithPrevious.length - 1; i >= 0; i--) {
            nextIndexWithShorterOverlap[i] = findIndexSharingFewerBytes(i + 1, bytesSharedWithPrevious[i]);
        }
    }

    /// The first index from `startIndex` on whose prefix shares fewer bytes than `sharedByteCount` with the one
    /// before.
    private int findIndexSharingFewerBytes(int startIndex, int sharedByteCount) {
        int index = startIndex;
        while (index < bytesSharedWithPrevious.length && bytesSharedWithPrevious[index] >= sharedByteCount) {
            index = nextIndexWithShorterOverlap[index];
        }
        return index;
    }

    /// Adds a session to a prefix, and returns the prefixes with that one. Compares only a few of them, because
    /// they may be long.
    Prefixes withSessionAdded(byte[] bytes, Session session) {
        var added = new Prefix(bytes);
        int searchResult = Collections.binarySearch(sortedPrefixes, added, BYTEWISE_ORDER);
        (searchResult < 0 ? added : sortedPrefixes.get(searchResult))
                .trackingSessions()
                .add(session);
        if (searchResult >= 0) {
            return this;
        }
        int insertionIndex = -searchResult - 1;
        var newPrefixes = new ArrayList<>(sortedPrefixes);
        newPrefixes.add(insertionIndex, added);
        var newSharedByteCounts = Arrays.copyOf(bytesSharedWithPrevious, newPrefixes.size());
        System.arraycopy(
                bytesSharedWithPrevious,
                insertionIndex,
                newSharedByteCounts,
                insertionIndex + 1,
                bytesSharedWithPrevious.length - insertionIndex);
        for (int i = Math.max(insertionIndex, 1); i <= insertionIndex + 1 && i < newPrefixes.size(); i++) {
            newSharedByteCounts[i] = Arrays.mismatch(
                    newPrefixes.get(i - 1).bytes(), newPrefixes.get(i).bytes());
        }
        return new Prefixes(newPrefixes, newSharedByteCounts);
    }

    /// Removes a session from all prefixes, and returns those that still have one. Compares none of them.
    Prefixes withSessionRemoved(Session session) {
        var newPrefixes = new ArrayList<Prefix>();
        var newSharedByteCounts = new int[bytesSharedWithPrevious.length];
        int bytesSharedWithLastKept = 0;
        for (int i = 0; i < bytesSharedWithPrevious.length; i++) {
            var prefix = sortedPrefixes.get(i);
            prefix.trackingSessions().remove(session);
            bytesSharedWithLastKept = Math.min(bytesSharedWithLastKept, bytesSharedWithPrevious[i]);
            if (!prefix.trackingSessions().isEmpty()) {
                newSharedByteCounts[newPrefixes.size()] = bytesSharedWithLastKept;
                newPrefixes.add(prefix);
                bytesSharedWithLastKept = Integer.MAX_VALUE;
            }
        }
        return new Prefixes(newPrefixes, Arrays.copyOf(newSharedByteCounts, newPrefixes.size()));
    }

    List<Prefix> all() {
        return sortedPrefixes;
    }

    /// Calls the action for each prefix that the key begins with.
    ///
    /// @return the number of matching prefixes
    int forEachMatching(Slice key, Consumer<Prefix> action) {
        int matchCount = 0;
        int matchedKeyBytes = 0;
        // A skipped prefix differs from the key at the same byte as the one before.
        for (int i = 0;
                i < bytesSharedWithPrevious.length && bytesSharedWithPrevious[i] == matchedKeyBytes;
                i = findIndexSharingFewerBytes(i + 1, matchedKeyBytes + 1)) {
            var prefix = sortedPrefixes.get(i);
            matchedKeyBytes = prefix.commonPrefixLength(key, matchedKeyBytes);
            if (matchedKeyBytes == prefix.bytes().length) {
                action.accept(prefix);
                matchCount++;
            }
        }
        return matchCount;
    }
}
