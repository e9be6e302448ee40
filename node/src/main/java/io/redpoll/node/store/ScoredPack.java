package io.redpoll.node.store;

import io.redpoll.node.store.listpack.Listpack;
import io.redpoll.node.store.listpack.ListpackText;
import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/// A small sorted set in Redis's packed format: a listpack of members in order, each followed by its score. A score
/// without a fraction is a number, any other is text.
///
/// Used by one thread. An *entry* is the listpack's entry with the member's name.
final class ScoredPack {
    private final ListpackText nameDecoder = new ListpackText();
    private final MemorySegment scoreDigitsBuffer = Arena.ofAuto().allocate(Doubles.WRITTEN_BYTES_MAX);
    private final Slice formattedScore = new Slice();
    private final Slice storedScoreText = new Slice();

    /// The number of members before the result of [#firstEntryAfter].
    private int foundRank;

    static int count(long listpackAddress) {
        return Listpack.count(listpackAddress) / 2;
    }

    static long seek(long listpackAddress, long rank) {
        return Listpack.seek(listpackAddress, 2 * rank);
    }

    /// The next member's entry, or 0.
    static long next(long entryAddress) {
        return Listpack.next(Listpack.next(entryAddress));
    }

    /// The previous member's entry, or 0.
    static long previous(long listpackAddress, long entryAddress) {
        long scoreEntry = Listpack.previous(listpackAddress, entryAddress);
        return scoreEntry == 0 ? 0 : Listpack.previous(listpackAddress, scoreEntry);
    }

    double score(long entryAddress) {
        long scoreEntry = Listpack.next(entryAddress);
        if (Listpack.isNumber(scoreEntry)) {
            return Listpack.number(scoreEntry);
        }
        Listpack.string(scoreEntry, storedScoreText);
        return Doubles.parse(storedScoreText.address(), storedScoreText.length());
    }

    /// The score as [Doubles] writes it, valid until the next call; null if it is stored as an integer.
    @Nullable
    Slice scoreText(long entryAddress) {
        long scoreEntry = Listpack.next(entryAddress);
        if (Listpack.isNumber(scoreEntry)) {
            return null;
        }
        Listpack.string(scoreEntry, storedScoreText);
        return storedScoreText;
    }

    /// The member's bytes, valid until the next call.
    Slice name(long entryAddress) {
        return nameDecoder.ofEntry(entryAddress);
    }

    /// Number of members before an entry.
    static long rank(long listpackAddress, long entryAddress) {
        long rank = 0;
        for (long currentEntry = Listpack.first(listpackAddress);
                currentEntry != entryAddress;
                currentEntry = next(currentEntry)) {
            rank++;
        }
        return rank;
    }

    /// Number of members with a smaller score or, if `orEqual`, with this one.
    long countScoresBelow(long listpackAddress, double score, boolean orEqual) {
        if (!orEqual && score == Double.NEGATIVE_INFINITY) {
            return 0;
        }
        firstEntryAfter(listpackAddress, null, orEqual ? score : Math.nextDown(score));
        return foundRank;
    }

    /// Number of members whose names precede a name or, if `orEqual`, are equal to it. All must have the same score.
    long countNamesBelow(long listpackAddress, Slice name, boolean orEqual) {
        long count = 0;
        for (long entryAddress = Listpack.first(listpackAddress);
                entryAddress != 0;
                entryAddress = next(entryAddress)) {
            int comparison = compareName(entryAddress, name);
            if (orEqual ? comparison > 0 : comparison >= 0) {
                return count;
            }
            count++;
        }
        return count;
    }

    private int compareName(long entryAddress, Slice name) {
        var storedName = nameDecoder.ofEntry(entryAddress);
        return Memory.compare(storedName.address(), storedName.length(), name.address(), name.length());
    }

    /// Where to insert a new member, in bytes from the start of the pack. Tries the end first, where loads and
    /// timestamps add their members.
    long insertionOffset(long listpackAddress, Slice name, double score) {
        if (Listpack.isEmpty(listpackAddress)
                || !isAfter(Listpack.previous(listpackAddress, Listpack.last(listpackAddress)), name, score)) {
            return Listpack.entriesEndAddress(listpackAddress) - listpackAddress;
        }
        return firstEntryAfter(listpackAddress, name, score) - listpackAddress;
    }

    /// The first entry after a member, or 0. A jump search, because parsing a score takes longer than skipping it.
    ///
    /// @param name null for the last of all names
    private long firstEntryAfter(long listpackAddress, @Nullable Slice name, double score) {
        int count = count(listpackAddress);
        int skipDistance = (int) Math.sqrt(count);
        long entryAddress = Listpack.first(listpackAddress);
        int rank = 0;
        for (; rank + skipDistance < count; rank += skipDistance) {
            long entryAhead = entryAddress;
            for (int i = 0; i < skipDistance; i++) {
                entryAhead = next(entryAhead);
            }
            if (isAfter(entryAhead, name, score)) {
                break;
            }
            entryAddress = entryAhead;
        }
        for (; entryAddress != 0 && !isAfter(entryAddress, name, score); rank++) {
            entryAddress = next(entryAddress);
        }
        foundRank = rank;
        return entryAddress;
    }

    private boolean isAfter(long entryAddress, @Nullable Slice name, double score) {
        double storedScore = score(entryAddress);
        return storedScore > score || (storedScore == score && name != null && compareName(entryAddress, name) > 0);
    }

    /// Size of a member and its score in bytes.
    int memberBytes(Slice name, double score) {
        return Listpack.entryBytesFor(name)
                + (isStoredAsInteger(score)
                        ? Listpack.entryBytesFor((long) score)
                        : Listpack.entryBytesFor(formatScore(score)));
    }

    /// Inserts a member at its [#insertionOffset(long, Slice, double)]. The pack must have enough free bytes.
    void insert(long listpackAddress, long offset, Slice name, double score) {
        Listpack.insert(listpackAddress, listpackAddress + offset, name);
        long scoreAddress = listpackAddress + offset + Listpack.entryBytesFor(name);
        if (isStoredAsInteger(score)) {
            Listpack.insert(listpackAddress, scoreAddress, (long) score);
        } else {
            Listpack.insert(listpackAddress, scoreAddress, formatScore(score));
        }
    }

    /// Whether a score is stored as an integer: it must be a whole number (including −0) whose magnitude is below 2⁶².
    /// As in Redis (util.c, double2ll).
    private static boolean isStoredAsInteger(double score) {
        return score == (long) score && Math.abs(score) < 0x1p62;
    }

    private Slice formatScore(double score) {
        return formattedScore.point(scoreDigitsBuffer.address(), Doubles.write(scoreDigitsBuffer.address(), score));
    }
}
