package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.memory.SwappablePages;
import io.redpoll.node.store.Type;
import io.redpoll.node.store.WrongTypeException;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import java.lang.foreign.Arena;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Compares strings: with a value that the client knows, by digest, and with each other.
public final class CompareCommands implements Family {
    private static final int BYTES_HASHED_PER_STEP = 1000;

    /// LCS compares a byte with 64 others in about 1 ns.
    private static final int PAIRS_COMPARED_PER_STEP = 6400;

    private final LongSupplier lcsMemoryBytesMax;

    /// @param lcsMemoryBytesMax the limit of the temporary memory for LCS: `proto-max-bulk-len`
    public CompareCommands(LongSupplier lcsMemoryBytesMax) {
        this.lcsMemoryBytesMax = lcsMemoryBytesMax;
    }

    @Override
    public Group group() {
        return Group.STRING;
    }

    final Command digest = reads("digest key", FAST)
            .does("Returns the XXH3 hash of a string.")
            .since("8.4.0", "O(N) where N is the length of the string")
            .by(this::digest);

    /// Replies with 16 hexadecimal digits, or nil if there is no key.
    void digest(Call call) {
        var value = call.strings().get(call.at(1));
        if (value == null) {
            call.reply().nil();
        } else {
            call.expectWork(value.length() / BYTES_HASHED_PER_STEP);
            call.reply().bulk(call.scratch(ValueCondition.digest(value)));
        }
    }

    final Command delifeq = writes("delifeq key value", FAST)
            .does("Deletes a key if it has a certain value.")
            .since("9.0.0", "O(1)")
            .keyAccess(KeyAccess.REMOVES)
            .by(this::delifeq);

    /// Replies with 1, or 0 if there is no key or its value differs. Journalled as DEL. From Valkey.
    void delifeq(Call call) {
        deleteIfConditionHolds(call, ValueCondition.IFEQ, call.at(2));
    }

    final Command delex = writes(
                    "delex key [IFEQ ifeq-value|IFNE ifne-value|IFDEQ ifdeq-digest|IFDNE ifdne-digest]", FAST)
            .does("Deletes a key if its value or digest meets a condition.")
            .since("8.4.0", "O(1) for IFEQ and IFNE, else O(N) where N is the length of the string")
            .keyAccess(KeyAccess.DELETES)
            .keysFoundBy((call, into) -> {
                into.add(1, call.count() == 2 ? KeyAccess.REMOVES : KeyAccess.DELETES);
                return true;
            })
            .by(this::delex);

    /// Replies with 1, or 0 if there is no key or the condition does not hold. Journalled as DEL. As Redis: a missing
    /// key is reported before a wrong argument (t_string.c, delexCommand).
    void delex(Call call) {
        if (call.count() != 2 && call.count() != 4) {
            throw CommandException.wrongNumberOfArguments(call.command().name);
        }
        var key = call.at(1);
        int type = call.keys().type(key);
        if (type == Type.NONE) {
            call.reply().integer(0);
        } else if (call.count() == 2) {
            deleteAndReply(call, key);
        } else if (type != Type.STRING) {
            throw CommandException.error("Key should be of string type if conditions are specified");
        } else {
            deleteIfConditionHolds(
                    call, ValueCondition.parse(call.at(2), CommandException.INVALID_COMPARE_CONDITION), call.at(3));
        }
    }

    private static void deleteIfConditionHolds(Call call, ValueCondition condition, Slice expected) {
        var value = call.strings().get(call.at(1));
        if (value != null) {
            call.expectWork(value.length() / BYTES_HASHED_PER_STEP);
        }
        if (value != null && condition.holds(value, expected)) {
            deleteAndReply(call, call.at(1));
        } else {
            call.reply().integer(0);
        }
    }

    private static void deleteAndReply(Call call, Slice key) {
        call.keys().delete(key);
        StringCommands.journalDelete(call, key);
        call.reply().integer(1);
    }

    final Command lcs = reads("lcs key1:key key2:key [LEN] [IDX] [MINMATCHLEN min-match-len:integer] [WITHMATCHLEN]")
            .does("Finds the longest common subsequence of two strings.")
            .since("7.0.0", "O(N*M) where N and M are the lengths of the strings, 64 steps at a time")
            .keysInRange(1, 2)
            .by(this::lcs);

    /// Replies with the subsequence; its length with LEN; with IDX the positions of its parts in both strings, from the
    /// last to the first, and its length.
    void lcs(Call call) {
        var firstString = stringOrEmptyAt(call, 1);
        var secondString = stringOrEmptyAt(call, 2);
        boolean wantsLength = false;
        boolean wantsRanges = false;
        boolean withMatchLengths = false;
        long matchLengthMin = 0;
        var options = call.optionsFrom(3);
        while (options.next()) {
            if (options.is("LEN")) {
                wantsLength = true;
            } else if (options.is("IDX")) {
                wantsRanges = true;
            } else if (options.is("WITHMATCHLEN")) {
                withMatchLengths = true;
            } else if (options.is("MINMATCHLEN") && options.hasArgumentsLeft(1)) {
                matchLengthMin = options.nextLong();
            } else {
                throw SYNTAX;
            }
        }
        if (wantsLength && wantsRanges) {
            throw CommandException.error("If you want both the length and indexes, please just use IDX.");
        }
        // The limit is that of Redis, whose table needs 4 bytes for each pair of bytes; ours needs a bit.
        if ((firstString.length() + 1L) * (secondString.length() + 1L) > lcsMemoryBytesMax.getAsLong() / 4) {
            throw CommandException.error("Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len");
        }
        call.expectWork((long) firstString.length() * secondString.length() / PAIRS_COMPARED_PER_STEP
                + firstString.length()
                + secondString.length());
        call.memory().reserveOffHeap(CommonSubsequence.estimateMemoryBytes(firstString, secondString));
        try (var arena = Arena.ofConfined()) {
            var subsequence = new CommonSubsequence(firstString, secondString, arena);
            if (wantsLength) {
                call.reply().integer(subsequence.computeLength());
            } else if (wantsRanges) {
                replyRanges(call.reply(), subsequence, matchLengthMin, withMatchLengths);
            } else {
                int resultLength = subsequence.computeLengthKeepingRows();
                long resultAddress = SwappablePages.allocate(Math.max(1, resultLength), arena);
                long firstStringAddress = firstString.address();
                var writeAddress = new long[] {resultAddress + resultLength};
                subsequence.backtrack(
                        (i, j) -> Memory.putByte(--writeAddress[0], Memory.getByte(firstStringAddress + i)));
                call.reply().bulk(resultAddress, resultLength);
            }
        }
    }

    private static void replyRanges(
            RespWriter reply, CommonSubsequence subsequence, long matchLengthMin, boolean withMatchLengths) {
        int length = subsequence.computeLengthKeepingRows();
        reply.map(2);
        reply.bulk("matches");
        int replyStartIndex = reply.size();
        var ranges = new Ranges(reply, matchLengthMin, withMatchLengths);
        subsequence.backtrack(ranges);
        ranges.flushRange();
        reply.insertArrayHeader(replyStartIndex, ranges.rangeCount);
        reply.bulk("len");
        reply.integer(length);
    }

    /// The string at the key that is argument `index`; empty if there is no key. Returns a new slice, so that LCS can
    /// use two strings at once.
    private static Slice stringOrEmptyAt(Call call, int index) {
        @Nullable Slice value;
        try {
            value = call.strings().get(call.at(index));
        } catch (WrongTypeException e) {
            throw CommandException.error("The specified keys must contain string values");
        }
        return value == null ? new Slice() : new Slice().point(value);
    }

    /// Joins matches that are adjacent in both strings into ranges, and replies with each range.
    private static final class Ranges implements CommonSubsequence.Matches {
        private final RespWriter reply;
        private final long matchLengthMin;
        private final boolean withMatchLengths;
        private int startInFirst;
        private int startInSecond;
        private int rangeLength;
        int rangeCount;

        Ranges(RespWriter reply, long matchLengthMin, boolean withMatchLengths) {
            this.reply = reply;
            this.matchLengthMin = matchLengthMin;
            this.withMatchLengths = withMatchLengths;
        }

        @Override
        public void onMatch(int indexInFirst, int indexInSecond) {
            if (indexInFirst != startInFirst - 1 || indexInSecond != startInSecond - 1) {
                flushRange();
            }
            startInFirst = indexInFirst;
            startInSecond = indexInSecond;
            rangeLength++;
        }

        void flushRange() {
            if (rangeLength > 0 && rangeLength >= matchLengthMin) {
                rangeCount++;
                reply.array(withMatchLengths ? 3 : 2);
                replyStartAndEnd(startInFirst);
                replyStartAndEnd(startInSecond);
                if (withMatchLengths) {
                    reply.integer(rangeLength);
                }
            }
            rangeLength = 0;
        }

        private void replyStartAndEnd(int startIndex) {
            reply.array(2);
            reply.integer(startIndex);
            reply.integer(startIndex + rangeLength - 1);
        }
    }
}
