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
    private static final int RESTORE_PAYLOAD_BYTES_MAX = 1 << 30;

    /// A connection does not keep arrays that have room for more arguments than this.
    private static final int RETAINED_ARGUMENTS_MAX = 32;

    /// The heap memory for each argument: its offset and length in this class, and later its address and length in
    /// [Requests].
    private static final long HEAP_BYTES_PER_ARGUMENT = 24;

    private RespLimits limits;
    private @Nullable String error;

    // The request in progress; offsets are relative to its first byte.
    private int expectedArgumentCount = ARGUMENTS_UNKNOWN;
    private int pendingArgumentBytes = LENGTH_UNKNOWN;
    private long resumeOffset;
    private int savedArgumentCount;
    private long[] savedArgumentOffsets = new long[0];
    private int[] savedArgumentLengths = new int[0];

    // Set by number(): the end of the line with the number.
    private long addressAfterNumber;

    public RespReader(RespLimits limits) {
        this.limits = limits;
    }

    public void setLimits(RespLimits newLimits) {
        limits = newLimits;
    }

    /// Forgets an incomplete request, so that the next [#read] parses it from its first byte.
    public void forgetIncompleteRequest() {
        expectedArgumentCount = ARGUMENTS_UNKNOWN;
        pendingArgumentBytes = LENGTH_UNKNOWN;
        resumeOffset = 0;
        savedArgumentCount = 0;
        if (savedArgumentOffsets.length > RETAINED_ARGUMENTS_MAX) {
            savedArgumentOffsets = new long[0];
            savedArgumentLengths = new int[0];
        }
    }

    /// Like [#forgetIncompleteRequest()], and also forgets an error. For a reader that continues with other data.
    public void reset() {
        forgetIncompleteRequest();
        error = null;
    }

    /// Heap memory that is held for a request with many arguments until it has run; 0 for other requests.
    public long retainedHeapBytes() {
        return savedArgumentLengths.length <= RETAINED_ARGUMENTS_MAX
                ? 0
                : HEAP_BYTES_PER_ARGUMENT * savedArgumentLengths.length;
    }

    /// How many arguments of the incomplete request have been parsed.
    public int parsedArgumentCount() {
        return savedArgumentCount;
    }

    /// How many bytes of the incomplete request have been parsed, or belong to an argument whose length is known.
    public long knownRequestBytes() {
        return resumeOffset + Math.max(0, pendingArgumentBytes);
    }

    /// The declared length of the argument within which the data has ended; negative if there is none.
    public int incompleteArgumentBytes() {
        return pendingArgumentBytes;
    }

    /// The error message if the client's data is not valid, beginning with `Protocol error: `; null if it is.
    public @Nullable String error() {
        return error;
    }

    /// Adds the complete requests to `requests`, at most `requestsMax` in all.
    ///
    /// @param from address of the first byte not consumed
    /// @param to address after the last byte received
    /// @return address after the last complete request; `from` if there is none
    public long read(long from, long to, Requests requests, int requestsMax) {
        long at = from;
        while (at < to && error == null && requests.count() < requestsMax) {
            boolean begun = expectedArgumentCount != ARGUMENTS_UNKNOWN;
            long next = begun || Memory.getByte(at) == '*'
                    ? readArray(at, to, requests)
                    : readInlineCommand(at, to, requests);
            if (next == at) {
                break;
            }
            at = next;
        }
        return at;
    }

    private long readArray(long start, long to, Requests requests) {
        long at = start;
        if (expectedArgumentCount == ARGUMENTS_UNKNOWN) {
            int count = readArrayLength(start, to);
            if (count < 0) {
                return start;
            }
            at = addressAfterNumber;
            if (count == 0) {
                return at;
            }
            expectedArgumentCount = count;
        } else {
            at = start + resumeOffset;
        }
        int wanted = expectedArgumentCount - savedArgumentCount;
        while (requests.pendingArgumentCount() < wanted) {
            int length = pendingArgumentBytes;
            if (length == LENGTH_UNKNOWN) {
                length = readBulkLength(at, to, start, requests);
                if (length < 0) {
                    saveIncompleteRequest(start, at, LENGTH_UNKNOWN, requests);
                    return start;
                }
                at = addressAfterNumber;
            }
            if (to - at < length + 2L) {
                saveIncompleteRequest(start, at, length, requests);
                return start;
            }
            if (Memory.getShort(at + length) != CRLF) {
                fail("expected CRLF after a bulk string");
                requests.dropPendingArguments();
                return start;
            }
            requests.addArgument(at, length);
            at += length + 2L;
            pendingArgumentBytes = LENGTH_UNKNOWN;
        }
        if (savedArgumentCount > 0) {
            saveArguments(start, requests);
            for (int i = 0; i < savedArgumentCount; i++) {
                requests.addArgument(start + savedArgumentOffsets[i], savedArgumentLengths[i]);
            }
        }
        requests.finishRequest(start, at, false);
        forgetIncompleteRequest();
        return at;
    }

    /// Stores the state of an incomplete request, so that the next read continues at the same position.
    private void saveIncompleteRequest(long start, long at, int length, Requests requests) {
        if (error != null) {
            requests.dropPendingArguments();
            return;
        }
        resumeOffset = at - start;
        pendingArgumentBytes = length;
        saveArguments(start, requests);
    }

    /// Stores the arguments of the incomplete request after those of earlier reads. Each is copied once, however often
    /// the request is interrupted.
    private void saveArguments(long start, Requests requests) {
        int open = requests.pendingArgumentCount();
        int count = savedArgumentCount + open;
        if (savedArgumentOffsets.length < count) {
            int capacity = Math.max(16, count * 2);
            savedArgumentOffsets = Arrays.copyOf(savedArgumentOffsets, capacity);
            savedArgumentLengths = Arrays.copyOf(savedArgumentLengths, capacity);
        }
        for (int i = 0; i < open; i++) {
            savedArgumentOffsets[savedArgumentCount + i] = requests.pendingArgumentAddress(i) - start;
            savedArgumentLengths[savedArgumentCount + i] = requests.pendingArgumentLength(i);
        }
        savedArgumentCount = count;
        requests.dropPendingArguments();
    }

    /// Reads the count after `*`; a negative one means an empty request, as in Redis.
    private int readArrayLength(long at, long to) {
        long count = readNumber(at + 1, to, "invalid multibulk length");
        if (count == INCOMPLETE || count == FAILED) {
            return (int) count;
        }
        if (count > limits.argumentsMax()) {
            return fail(limits.isAuthenticated() ? "invalid multibulk length" : "unauthenticated multibulk length");
        }
        return (int) Math.max(0, count);
    }

    /// Reads the length after `$`.
    private int readBulkLength(long at, long to, long start, Requests requests) {
        if (at == to) {
            return INCOMPLETE;
        }
        if (Memory.getByte(at) != '$') {
            return fail("expected '$', got '" + printable(Memory.getByte(at)) + "'");
        }
        long length = readNumber(at + 1, to, "invalid bulk length");
        if (length == INCOMPLETE || length == FAILED) {
            return (int) length;
        }
        if (length < 0) {
            return fail("invalid bulk length");
        }
        if (length > limits.argumentBytesMax()
                && !(length <= RESTORE_PAYLOAD_BYTES_MAX && isRestore(start, requests))) {
            return fail(limits.isAuthenticated() ? "invalid bulk length" : "unauthenticated bulk length");
        }
        return (int) length;
    }

    /// Whether the incomplete request is a RESTORE. Its payload needs a higher limit, because it is larger than the
    /// value that it encodes, and the value itself may reach the limit for arguments.
    private boolean isRestore(long start, Requests requests) {
        if (!limits.isAuthenticated() || savedArgumentCount + requests.pendingArgumentCount() == 0) {
            return false;
        }
        long name = savedArgumentCount > 0 ? start + savedArgumentOffsets[0] : requests.pendingArgumentAddress(0);
        int length = savedArgumentCount > 0 ? savedArgumentLengths[0] : requests.pendingArgumentLength(0);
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
    private long readNumber(long from, long to, String errorIfMalformed) {
        if (to - from >= Integer.BYTES) {
            // Most numbers have one or two digits.
            int word = Memory.getInt(from);
            int first = (word & 0xff) - '0';
            int second = (word >>> 8 & 0xff) - '0';
            if (first >= 0 && first <= 9 && (word >>> 8 & 0xffff) == CRLF) {
                addressAfterNumber = from + 3;
                return first;
            }
            if (first > 0 && first <= 9 && second >= 0 && second <= 9 && word >>> 16 == CRLF) {
                addressAfterNumber = from + 4;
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
                return fail(errorIfMalformed);
            }
            value = value * 10 + digit;
            if (value > Integer.MAX_VALUE) {
                return fail(errorIfMalformed);
            }
            at++;
        }
        if (at == to) {
            return INCOMPLETE;
        }
        boolean empty = at == firstDigit;
        if (empty || Memory.getByte(at) != '\r' || (to - at > 1 && Memory.getByte(at + 1) != '\n')) {
            return fail(errorIfMalformed);
        }
        if (to - at < 2) {
            return INCOMPLETE;
        }
        addressAfterNumber = at + 2;
        return negative ? -1 : value;
    }

    private int fail(String why) {
        error = "Protocol error: " + why;
        return FAILED;
    }

    /// Reads an inline command and splits it into arguments. These are copies, because unquoting changes them and the
    /// line may be read again (see [#forgetIncompleteRequest()]).
    private long readInlineCommand(long start, long to, Requests requests) {
        long newline = start + resumeOffset;
        while (newline < to && Memory.getByte(newline) != '\n') {
            newline++;
        }
        // As in Redis, the read that completes a line may take it above the limit.
        if (newline - start > (newline == to ? 1L : 2L) * limits.inlineBytesMax()) {
            fail("too big inline request");
            return start;
        }
        if (newline == to) {
            resumeOffset = newline - start;
            return start;
        }
        long end = newline > start && Memory.getByte(newline - 1) == '\r' ? newline - 1 : newline;
        long copy = requests.reserveInlineCopy(end - start);
        if (copy == 0) {
            resumeOffset = newline - start;
            return start;
        }
        resumeOffset = 0;
        if (!InlineArguments.split(start, end, copy, requests)) {
            requests.dropPendingArguments();
            fail("unbalanced quotes in request");
            return start;
        }
        if (requests.pendingArgumentCount() > limits.argumentsMax()) {
            requests.dropPendingArguments();
            fail("unauthenticated multibulk length");
            return start;
        }
        if (requests.pendingArgumentCount() > 0) {
            requests.finishRequest(start, newline + 1, true);
        }
        return newline + 1;
    }
}
