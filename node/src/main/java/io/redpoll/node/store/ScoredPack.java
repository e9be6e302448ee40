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

    static int count(long pack) {
        return Listpack.count(pack) / 2;
    }

    static long seek(long pack, long rank) {
        return Listpack.seek(pack, 2 * rank);
    }

    /// The next member's entry, or 0.
    static long next(long entry) {
        return Listpack.next(Listpack.next(entry));
    }

    /// The previous member's entry, or 0.
    static long previous(long pack, long entry) {
        long score = Listpack.previous(pack, entry);
        return score == 0 ? 0 : Listpack.previous(pack, score);
    }

    double score(long entry) {
        long score = Listpack.next(entry);
        if (Listpack.isNumber(score)) {
            return Listpack.number(score);
        }
        Listpack.string(score, storedScoreText);
        return Doubles.parse(storedScoreText.address(), storedScoreText.length());
    }

    /// The score as [Doubles] writes it, valid until the next call; null if it is stored as an integer.
    @Nullable
    Slice scoreText(long entry) {
        long score = Listpack.next(entry);
        if (Listpack.isNumber(score)) {
            return null;
        }
        Listpack.string(score, storedScoreText);
        return storedScoreText;
    }

    /// The member's bytes, valid until the next call.
    Slice name(long entry) {
        return nameDecoder.ofEntry(entry);
    }

    /// Number of members before an entry.
    static long rank(long pack, long entry) {
        long rank = 0;
        for (long at = Listpack.first(pack); at != entry; at = next(at)) {
            rank++;
        }
        return rank;
    }

    /// Number of members with a smaller score or, if `orEqual`, with this one.
    long countScoresBelow(long pack, double score, boolean orEqual) {
        if (!orEqual && score == Double.NEGATIVE_INFINITY) {
            return 0;
        }
        firstEntryAfter(pack, null, orEqual ? score : Math.nextDown(score));
        return foundRank;
    }

    /// Number of members whose names precede a name or, if `orEqual`, are equal to it. All must have the same score.
    long countNamesBelow(long pack, Slice name, boolean orEqual) {
        long count = 0;
        for (long entry = Listpack.first(pack); entry != 0; entry = next(entry)) {
            int order = compare(entry, name);
            if (orEqual ? order > 0 : order >= 0) {
                return count;
            }
            count++;
        }
        return count;
    }

    private int compare(long entry, Slice name) {
        var other = nameDecoder.ofEntry(entry);
        return Memory.compare(other.address(), other.length(), name.address(), name.length());
    }

    /// Where to insert a new member, in bytes from the start of the pack. Tries the end first, where loads and
    /// timestamps add their members.
    long insertionOffset(long pack, Slice name, double score) {
        if (Listpack.isEmpty(pack) || !isAfter(Listpack.previous(pack, Listpack.last(pack)), name, score)) {
            return Listpack.entriesEndAddress(pack) - pack;
        }
        return firstEntryAfter(pack, name, score) - pack;
    }

    /// The first entry after a member, or 0. A jump search, because parsing a score takes longer than skipping it.
    ///
    /// @param name null for the last of all names
    private long firstEntryAfter(long pack, @Nullable Slice name, double score) {
        int count = count(pack);
        int step = (int) Math.sqrt(count);
        long entry = Listpack.first(pack);
        int rank = 0;
        for (; rank + step < count; rank += step) {
            long ahead = entry;
            for (int i = 0; i < step; i++) {
                ahead = next(ahead);
            }
            if (isAfter(ahead, name, score)) {
                break;
            }
            entry = ahead;
        }
        for (; entry != 0 && !isAfter(entry, name, score); rank++) {
            entry = next(entry);
        }
        foundRank = rank;
        return entry;
    }

    private boolean isAfter(long entry, @Nullable Slice name, double score) {
        double other = score(entry);
        return other > score || (other == score && name != null && compare(entry, name) > 0);
    }

    /// Size of a member and its score in bytes.
    int memberBytes(Slice name, double score) {
        return Listpack.entryBytesFor(name)
                + (isStoredAsInteger(score)
                        ? Listpack.entryBytesFor((long) score)
                        : Listpack.entryBytesFor(formatScore(score)));
    }

    /// Inserts a member at its [#insertionOffset(long, Slice, double)]. The pack must have enough free bytes.
    void insert(long pack, long offset, Slice name, double score) {
        Listpack.insert(pack, pack + offset, name);
        long behind = pack + offset + Listpack.entryBytesFor(name);
        if (isStoredAsInteger(score)) {
            Listpack.insert(pack, behind, (long) score);
        } else {
            Listpack.insert(pack, behind, formatScore(score));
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
