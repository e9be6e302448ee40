package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.stream.StreamEntries;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import org.jspecify.annotations.Nullable;

/// Parses ids of streams, and writes entries to replies.
final class StreamIds {
    private static final int ID_LENGTH_MAX = 127;
    private static final int DIGITS_WITHOUT_OVERFLOW = 18;
    private static final int STEPS_PER_REPLIED_ENTRY = 3;

    private StreamIds() {}

    /// Parses an id of the form `ms-seq`, or `ms` alone.
    ///
    /// @param defaultSeq the sequence number to use if only `ms` is given
    /// @throws CommandException `INVALID_STREAM_ID`
    static StreamId parse(Slice text, long defaultSeq) {
        var id = parseOrNull(text, 0, defaultSeq);
        if (id == null) {
            throw CommandException.INVALID_STREAM_ID;
        }
        return id;
    }

    /// Like [#parse(Slice, long)], but starts at index `startIndex` and returns null if the text is not an id.
    static @Nullable StreamId parseOrNull(Slice text, int startIndex, long defaultSeq) {
        int length = text.length();
        if (length > ID_LENGTH_MAX) {
            return null;
        }
        int dashIndex = startIndex;
        while (dashIndex < length && text.at(dashIndex) != '-') {
            dashIndex++;
        }
        if (!isUnsignedLong(text, startIndex, dashIndex)
                || (dashIndex < length && !isUnsignedLong(text, dashIndex + 1, length))) {
            return null;
        }
        return new StreamId(
                parseUnsignedLong(text, startIndex, dashIndex),
                dashIndex < length ? parseUnsignedLong(text, dashIndex + 1, length) : defaultSeq);
    }

    /// Whether the text has the form `ms-*`.
    static boolean hasAutoSequence(Slice text) {
        int length = text.length();
        return length > 2
                && text.at(length - 1) == '*'
                && text.at(length - 2) == '-'
                && isUnsignedLong(text, 0, length - 2);
    }

    /// Parses the arguments from one index up to another, exclusive, as ids.
    static StreamId[] parseAll(Call call, int fromIndex, int toIndex) {
        var ids = new StreamId[toIndex - fromIndex];
        for (int i = 0; i < ids.length; i++) {
            ids[i] = parse(call.at(fromIndex + i), 0);
        }
        return ids;
    }

    /// The start of an interval: an id, `-` or `+`; exclusive if it begins with `(`.
    static StreamId parseRangeStart(Slice text) {
        if (!isExclusive(text)) {
            return parseInclusiveBound(text, 0);
        }
        var id = parseOrNull(text, 1, 0);
        if (id == null) {
            throw CommandException.INVALID_STREAM_ID;
        }
        if (id.equals(StreamId.MAX)) {
            throw CommandException.INVALID_INTERVAL_START;
        }
        return id.next();
    }

    /// The end of an interval, in the same format as for [#parseRangeStart(Slice)].
    static StreamId parseRangeEnd(Slice text) {
        if (!isExclusive(text)) {
            return parseInclusiveBound(text, -1);
        }
        var id = parseOrNull(text, 1, -1);
        if (id == null) {
            throw CommandException.INVALID_STREAM_ID;
        }
        if (id.equals(StreamId.MIN)) {
            throw CommandException.INVALID_INTERVAL_END;
        }
        return id.previous();
    }

    private static boolean isExclusive(Slice text) {
        return text.length() > 1 && text.at(0) == '(';
    }

    private static StreamId parseInclusiveBound(Slice text, long defaultSeq) {
        if (text.is("-")) {
            return StreamId.MIN;
        }
        return text.is("+") ? StreamId.MAX : parse(text, defaultSeq);
    }

    /// As in Redis: an unsigned number of 64 bits, which may begin with blanks, a plus and zeros (util.c, string2ull).
    static boolean isUnsignedLong(Slice text, int start, int endIndex) {
        int digitsStartIndex = firstDigitIndex(text, start, endIndex);
        if (digitsStartIndex == endIndex) {
            return false;
        }
        long value = 0;
        for (int i = digitsStartIndex; i < endIndex; i++) {
            int digit = text.at(i) - '0';
            if (digit < 0 || digit > 9) {
                return false;
            }
            if (i - digitsStartIndex >= DIGITS_WITHOUT_OVERFLOW
                    && (Long.compareUnsigned(value, Long.divideUnsigned(-1, 10)) > 0
                            || Long.compareUnsigned(value * 10 + digit, value * 10) < 0)) {
                return false;
            }
            value = value * 10 + digit;
        }
        return true;
    }

    private static int firstDigitIndex(Slice text, int startIndex, int endIndex) {
        int index = startIndex;
        while (index < endIndex && (text.at(index) == ' ' || (text.at(index) >= '\t' && text.at(index) <= '\r'))) {
            index++;
        }
        return index < endIndex && text.at(index) == '+' ? index + 1 : index;
    }

    static long parseUnsignedLong(Slice text, int startIndex, int endIndex) {
        long value = 0;
        for (int i = firstDigitIndex(text, startIndex, endIndex); i < endIndex; i++) {
            value = value * 10 + (text.at(i) - '0');
        }
        return value;
    }

    /// Replies with the current entry: its id and an array of fields and values.
    static void replyEntry(RespWriter reply, StreamEntries entry) {
        reply.array(2);
        replyIdAndFields(reply, entry);
    }

    /// Like [#replyEntry(RespWriter, StreamEntries)], but without the header of the outer array, which the caller
    /// has written.
    static void replyIdAndFields(RespWriter reply, StreamEntries entry) {
        reply.bulk(entry.idText());
        reply.array(2 * entry.fieldCount());
        while (entry.nextField()) {
            reply.bulk(entry.fieldName());
            reply.bulk(entry.fieldValue());
        }
    }

    /// Replies with an array of the next entries, at most `entriesMax` unless that is 0; returns how many there
    /// are.
    static int replyEntries(Call call, StreamEntries entries, long entriesMax) {
        var reply = call.reply();
        int replyStartIndex = reply.size();
        int repliedCount = 0;
        while ((entriesMax == 0 || repliedCount < entriesMax) && entries.next()) {
            replyEntry(call.reply(), entries);
            repliedCount++;
            call.expectWork((long) STEPS_PER_REPLIED_ENTRY * repliedCount);
        }
        reply.insertArrayHeader(replyStartIndex, repliedCount);
        return repliedCount;
    }
}
