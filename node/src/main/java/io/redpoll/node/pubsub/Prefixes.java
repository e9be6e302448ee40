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

    private static final Comparator<Prefix> ORDER = Comparator.comparing(Prefix::bytes, Arrays::compareUnsigned);

    private final List<Prefix> sortedPrefixes;

    /// How many bytes each prefix shares with the one before.
    private final int[] bytesSharedWithPrevious;

    /// For each prefix, the index of the next one with a smaller value in [#bytesSharedWithPrevious].
    private final int[] nextBranchIndex;

    private Prefixes(List<Prefix> sortedPrefixes, int[] bytesSharedWithPrevious) {
        this.sortedPrefixes = sortedPrefixes;
        this.bytesSharedWithPrevious = bytesSharedWithPrevious;
        nextBranchIndex = new int[bytesSharedWithPrevious.length];
        for (int i = bytesSharedWithPrevious.length - 1; i >= 0; i--) {
            nextBranchIndex[i] = findBranchIndex(i + 1, bytesSharedWithPrevious[i]);
        }
    }

    /// The first index from `start` on whose prefix shares fewer bytes than `count` with the one before.
    private int findBranchIndex(int start, int count) {
        int at = start;
        while (at < bytesSharedWithPrevious.length && bytesSharedWithPrevious[at] >= count) {
            at = nextBranchIndex[at];
        }
        return at;
    }

    /// Adds a session to a prefix, and returns the prefixes with that one. Compares only a few of them, because
    /// they may be long.
    Prefixes withSessionAdded(byte[] bytes, Session session) {
        var added = new Prefix(bytes);
        int found = Collections.binarySearch(sortedPrefixes, added, ORDER);
        (found < 0 ? added : sortedPrefixes.get(found)).sessions().add(session);
        if (found >= 0) {
            return this;
        }
        int at = -found - 1;
        var next = new ArrayList<>(sortedPrefixes);
        next.add(at, added);
        var nextShared = Arrays.copyOf(bytesSharedWithPrevious, next.size());
        System.arraycopy(bytesSharedWithPrevious, at, nextShared, at + 1, bytesSharedWithPrevious.length - at);
        for (int i = Math.max(at, 1); i <= at + 1 && i < next.size(); i++) {
            nextShared[i] = Arrays.mismatch(next.get(i - 1).bytes(), next.get(i).bytes());
        }
        return new Prefixes(next, nextShared);
    }

    /// Removes a session from all prefixes, and returns those that still have one. Compares none of them.
    Prefixes withSessionRemoved(Session session) {
        var next = new ArrayList<Prefix>();
        var nextShared = new int[bytesSharedWithPrevious.length];
        int sharedWithLast = 0;
        for (int i = 0; i < bytesSharedWithPrevious.length; i++) {
            var prefix = sortedPrefixes.get(i);
            prefix.sessions().remove(session);
            sharedWithLast = Math.min(sharedWithLast, bytesSharedWithPrevious[i]);
            if (!prefix.sessions().isEmpty()) {
                nextShared[next.size()] = sharedWithLast;
                next.add(prefix);
                sharedWithLast = Integer.MAX_VALUE;
            }
        }
        return new Prefixes(next, Arrays.copyOf(nextShared, next.size()));
    }

    List<Prefix> all() {
        return sortedPrefixes;
    }

    /// Calls the action for each prefix that the key begins with.
    ///
    /// @return the number of matching prefixes
    int forEachMatching(Slice key, Consumer<Prefix> action) {
        int found = 0;
        int same = 0;
        // A skipped prefix differs from the key at the same byte as the one before.
        for (int i = 0;
                i < bytesSharedWithPrevious.length && bytesSharedWithPrevious[i] == same;
                i = findBranchIndex(i + 1, same + 1)) {
            var prefix = sortedPrefixes.get(i);
            same = prefix.commonPrefixLength(key, same);
            if (same == prefix.bytes().length) {
                action.accept(prefix);
                found++;
            }
        }
        return found;
    }
}
