package io.redpoll.proto.resp;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Finds the complete requests in a client's data: arrays of bulk strings, and inline commands.
///
/// One object per connection. [#read] gets all bytes that are not consumed yet, beginning with the first incomplete
/// request; their address may change between calls. It does not parse the known part of that request again. Lines must
/// end with CR LF; an inline command may also end with LF alone, because people type it. A declared length never causes
/// an allocation.
///
/// After a protocol error the connection must be closed: [#error()] returns the reason, with Redis's message.
public final class RespReader {
    private static final int ARGUMENTS_UNKNOWN = -1;
    private static final int LENGTH_UNKNOWN = -1;
    private static final int INCOMPLETE = -2;
    private static final short CRLF = 0x0a0d;
    private static final int FAILED = -3;

    /// The limit for the payload of RESTORE, whatever the limit for arguments is.
    private static final int PAYLOAD_BYTES_MAX = 1 << 30;

    /// A connection does not keep arrays that have room for more arguments than this.
    private static final int KEPT_MAX = 32;

    /// The heap memory for each argument: its offset and length in this class, and later its address and length in
    /// [Requests].
    private static final long HELD_BYTES_PER_ARGUMENT = 24;

    private RespLimits limits;
    private @Nullable String error;

    // The request in progress; offsets are relative to its first byte.
    private int expected = ARGUMENTS_UNKNOWN;
    private int pendingLength = LENGTH_UNKNOWN;
    private long resumeOffset;
    private int keptCount;
    private long[] keptOffset = new long[0];
    private int[] keptLength = new int[0];

    // Set by number(): the end of the line with the number.
    private long afterNumber;

    public RespReader(RespLimits limits) {
        this.limits = limits;
    }

    public void limits(RespLimits newLimits) {
        limits = newLimits;
    }

    /// Forgets an incomplete request, so that the next [#read] parses it from its first byte.
    public void forget() {
        expected = ARGUMENTS_UNKNOWN;
        pendingLength = LENGTH_UNKNOWN;
        resumeOffset = 0;
        keptCount = 0;
        if (keptOffset.length > KEPT_MAX) {
            keptOffset = new long[0];
            keptLength = new int[0];
        }
    }

    /// Like [#forget()], and also forgets an error. For a reader that continues with other data.
    public void reset() {
        forget();
        error = null;
    }

    /// Heap memory that is held for a request with many arguments until it has run; 0 for other requests.
    public long heldBytes() {
        return keptLength.length <= KEPT_MAX ? 0 : HELD_BYTES_PER_ARGUMENT * keptLength.length;
    }

    /// How many arguments of the incomplete request have been parsed.
    public int knownArguments() {
        return keptCount;
    }

    /// How many bytes of the incomplete request have been parsed, or belong to an argument whose length is known.
    public long knownBytes() {
        return resumeOffset + Math.max(0, pendingLength);
    }

    /// The declared length of the argument within which the data has ended; negative if there is none.
    public int incompleteArgumentBytes() {
        return pendingLength;
    }

    /// The error message if the client's data is not valid, beginning with `Protocol error: `; null if it is.
    public @Nullable String error() {
        return error;
    }

    /// Adds the complete requests to `requests`, at most `max` in all.
    ///
    /// @param from address of the first byte not consumed
    /// @param to address after the last byte received
    /// @return address after the last complete request; `from` if there is none
    public long read(long from, long to, Requests requests, int max) {
        long at = from;
        while (at < to && error == null && requests.count() < max) {
            boolean begun = expected != ARGUMENTS_UNKNOWN;
            long next = begun || Memory.getByte(at) == '*' ? readArray(at, to, requests) : readLine(at, to, requests);
            if (next == at) {
                break;
            }
            at = next;
        }
        return at;
    }

    private long readArray(long start, long to, Requests requests) {
        long at = start;
        if (expected == ARGUMENTS_UNKNOWN) {
            int count = arrayLength(start, to);
            if (count < 0) {
                return start;
            }
            at = afterNumber;
            if (count == 0) {
                return at;
            }
            expected = count;
        } else {
            at = start + resumeOffset;
        }
        int wanted = expected - keptCount;
        while (requests.open() < wanted) {
            int length = pendingLength;
            if (length == LENGTH_UNKNOWN) {
                length = stringLength(at, to, start, requests);
                if (length < 0) {
                    pause(start, at, LENGTH_UNKNOWN, requests);
                    return start;
                }
                at = afterNumber;
            }
            if (to - at < length + 2L) {
                pause(start, at, length, requests);
                return start;
            }
            if (Memory.getShort(at + length) != CRLF) {
                fail("expected CRLF after a bulk string");
                requests.dropOpen();
                return start;
            }
            requests.add(at, length);
            at += length + 2L;
            pendingLength = LENGTH_UNKNOWN;
        }
        if (keptCount > 0) {
            keep(start, requests);
            for (int i = 0; i < keptCount; i++) {
                requests.add(start + keptOffset[i], keptLength[i]);
            }
        }
        requests.close(start, at, false);
        forget();
        return at;
    }

    /// Stores the state of an incomplete request, so that the next read continues at the same position.
    private void pause(long start, long at, int length, Requests requests) {
        if (error != null) {
            requests.dropOpen();
            return;
        }
        resumeOffset = at - start;
        pendingLength = length;
        keep(start, requests);
    }

    /// Stores the arguments of the incomplete request after those of earlier reads. Each is copied once, however often
    /// the request is interrupted.
    private void keep(long start, Requests requests) {
        int open = requests.open();
        int count = keptCount + open;
        if (keptOffset.length < count) {
            int capacity = Math.max(16, count * 2);
            keptOffset = Arrays.copyOf(keptOffset, capacity);
            keptLength = Arrays.copyOf(keptLength, capacity);
        }
        for (int i = 0; i < open; i++) {
            keptOffset[keptCount + i] = requests.openAddress(i) - start;
            keptLength[keptCount + i] = requests.openLength(i);
        }
        keptCount = count;
        requests.dropOpen();
    }

    /// Reads the count after `*`; a negative one means an empty request, as in Redis.
    private int arrayLength(long at, long to) {
        long count = number(at + 1, to, "invalid multibulk length");
        if (count == INCOMPLETE || count == FAILED) {
            return (int) count;
        }
        if (count > limits.arguments()) {
            return fail(limits.authenticated() ? "invalid multibulk length" : "unauthenticated multibulk length");
        }
        return (int) Math.max(0, count);
    }

    /// Reads the length after `$`.
    private int stringLength(long at, long to, long start, Requests requests) {
        if (at == to) {
            return INCOMPLETE;
        }
        if (Memory.getByte(at) != '$') {
            return fail("expected '$', got '" + printable(Memory.getByte(at)) + "'");
        }
        long length = number(at + 1, to, "invalid bulk length");
        if (length == INCOMPLETE || length == FAILED) {
            return (int) length;
        }
        if (length < 0) {
            return fail("invalid bulk length");
        }
        if (length > limits.argumentBytes() && !(length <= PAYLOAD_BYTES_MAX && isRestore(start, requests))) {
            return fail(limits.authenticated() ? "invalid bulk length" : "unauthenticated bulk length");
        }
        return (int) length;
    }

    /// Whether the incomplete request is a RESTORE. Its payload needs a higher limit, because it is larger than the
    /// value that it encodes, and the value itself may reach the limit for arguments.
    private boolean isRestore(long start, Requests requests) {
        if (!limits.authenticated() || keptCount + requests.open() == 0) {
            return false;
        }
        long name = keptCount > 0 ? start + keptOffset[0] : requests.openAddress(0);
        int length = keptCount > 0 ? keptLength[0] : requests.openLength(0);
        var word = new Slice().point(name, length);
        return word.is("RESTORE") || word.is("RESTORE-ASKING");
    }

    private static String printable(byte value) {
        return value >= ' ' && value < 127 ? String.valueOf((char) value) : "\\x%02x".formatted(value & 0xff);
    }

    /// Reads an integer and its CR LF. Returns the integer, INCOMPLETE or FAILED. Every negative integer is returned as
    /// −1, because no caller distinguishes them.
    ///
    /// As in Redis, the integer has no leading zero (util.c, string2ll) and is no larger than an int. So the line
    /// is short, and reading an incomplete line again is cheap.
    private long number(long from, long to, String malformed) {
        if (to - from >= Integer.BYTES) {
            // Most numbers have one or two digits.
            int word = Memory.getInt(from);
            int first = (word & 0xff) - '0';
            int second = (word >>> 8 & 0xff) - '0';
            if (first >= 0 && first <= 9 && (word >>> 8 & 0xffff) == CRLF) {
                afterNumber = from + 3;
                return first;
            }
            if (first > 0 && first <= 9 && second >= 0 && second <= 9 && word >>> 16 == CRLF) {
                afterNumber = from + 4;
                return 10L * first + second;
            }
        }
        long at = from;
        boolean negative = at < to && Memory.getByte(at) == '-';
        if (negative) {
            at++;
        }
        long value = 0;
        long firstDigit = at;
        while (at < to) {
            int digit = Memory.getByte(at) - '0';
            if (digit < 0 || digit > 9) {
                break;
            }
            boolean isNegativeZero = negative && digit == 0 && at == firstDigit;
            boolean hasLeadingZero = value == 0 && at > firstDigit;
            if (isNegativeZero || hasLeadingZero) {
                return fail(malformed);
            }
            value = value * 10 + digit;
            if (value > Integer.MAX_VALUE) {
                return fail(malformed);
            }
            at++;
        }
        if (at == to) {
            return INCOMPLETE;
        }
        boolean empty = at == firstDigit;
        if (empty || Memory.getByte(at) != '\r' || (to - at > 1 && Memory.getByte(at + 1) != '\n')) {
            return fail(malformed);
        }
        if (to - at < 2) {
            return INCOMPLETE;
        }
        afterNumber = at + 2;
        return negative ? -1 : value;
    }

    private int fail(String why) {
        error = "Protocol error: " + why;
        return FAILED;
    }

    /// Reads an inline command and splits it into arguments. These are copies, because unquoting changes them and the
    /// line may be read again (see [#forget()]).
    private long readLine(long start, long to, Requests requests) {
        long newline = start + resumeOffset;
        while (newline < to && Memory.getByte(newline) != '\n') {
            newline++;
        }
        // As in Redis, the read that completes a line may take it above the limit.
        if (newline - start > (newline == to ? 1L : 2L) * limits.inlineBytes()) {
            fail("too big inline request");
            return start;
        }
        if (newline == to) {
            resumeOffset = newline - start;
            return start;
        }
        long end = newline > start && Memory.getByte(newline - 1) == '\r' ? newline - 1 : newline;
        long copy = requests.room(end - start);
        if (copy == 0) {
            resumeOffset = newline - start;
            return start;
        }
        resumeOffset = 0;
        if (!InlineArguments.split(start, end, copy, requests)) {
            requests.dropOpen();
            fail("unbalanced quotes in request");
            return start;
        }
        if (requests.open() > limits.arguments()) {
            requests.dropOpen();
            fail("unauthenticated multibulk length");
            return start;
        }
        if (requests.open() > 0) {
            requests.close(start, newline + 1, true);
        }
        return newline + 1;
    }
}
