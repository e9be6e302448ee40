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

    /// Like [#parse(Slice, long)], but starts at index `from` and returns null if the text is not an id.
    static @Nullable StreamId parseOrNull(Slice text, int from, long defaultSeq) {
        int length = text.length();
        if (length > ID_LENGTH_MAX) {
            return null;
        }
        int dash = from;
        while (dash < length && text.at(dash) != '-') {
            dash++;
        }
        if (!isUnsignedLong(text, from, dash) || (dash < length && !isUnsignedLong(text, dash + 1, length))) {
            return null;
        }
        return new StreamId(
                parseUnsignedLong(text, from, dash),
                dash < length ? parseUnsignedLong(text, dash + 1, length) : defaultSeq);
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
    static boolean isUnsignedLong(Slice text, int start, int to) {
        int from = firstDigitIndex(text, start, to);
        if (from == to) {
            return false;
        }
        long value = 0;
        for (int i = from; i < to; i++) {
            int digit = text.at(i) - '0';
            if (digit < 0 || digit > 9) {
                return false;
            }
            if (i - from >= DIGITS_WITHOUT_OVERFLOW
                    && (Long.compareUnsigned(value, Long.divideUnsigned(-1, 10)) > 0
                            || Long.compareUnsigned(value * 10 + digit, value * 10) < 0)) {
                return false;
            }
            value = value * 10 + digit;
        }
        return true;
    }

    private static int firstDigitIndex(Slice text, int from, int to) {
        int at = from;
        while (at < to && (text.at(at) == ' ' || (text.at(at) >= '\t' && text.at(at) <= '\r'))) {
            at++;
        }
        return at < to && text.at(at) == '+' ? at + 1 : at;
    }

    static long parseUnsignedLong(Slice text, int from, int to) {
        long value = 0;
        for (int i = firstDigitIndex(text, from, to); i < to; i++) {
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

    /// Replies with an array of the next entries, at most `count` unless that is 0; returns how many there are.
    static int replyEntries(Call call, StreamEntries entries, long count) {
        var reply = call.reply();
        int mark = reply.size();
        int shown = 0;
        while ((count == 0 || shown < count) && entries.next()) {
            replyEntry(call.reply(), entries);
            shown++;
            call.expectWork((long) STEPS_PER_REPLIED_ENTRY * shown);
        }
        reply.insertArrayHeader(mark, shown);
        return shown;
    }
}
