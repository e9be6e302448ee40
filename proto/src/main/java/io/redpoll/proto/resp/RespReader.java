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
/// After a protocol error the connection must be closed: [#protocolError()] returns the reason, with Redis's message.
public final class RespReader {
    private static final int ARGUMENT_COUNT_UNKNOWN = -1;
    private static final int LENGTH_UNKNOWN = -1;
    private static final int RESULT_INCOMPLETE = -2;
    private static final short CRLF = 0x0a0d;
    private static final int RESULT_FAILED = -3;

    /// The limit for the payload of RESTORE, whatever the limit for arguments is.
    private static final int RESTORE_PAYLOAD_BYTES_MAX = 1 << 30;

    /// A connection does not keep arrays that have room for more arguments than this.
    private static final int RETAINED_ARGUMENTS_MAX = 32;

    /// The heap memory for each argument: its offset and length in this class, and later its address and length in
    /// [Requests].
    private static final long HEAP_BYTES_PER_ARGUMENT = 24;

    private RespLimits limits;
    private @Nullable String protocolError;

    // The request in progress; offsets are relative to its first byte.
    private int expectedArgumentCount = ARGUMENT_COUNT_UNKNOWN;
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
        expectedArgumentCount = ARGUMENT_COUNT_UNKNOWN;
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
        protocolError = null;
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
    public long incompleteRequestBytesMin() {
        return resumeOffset + Math.max(0, pendingArgumentBytes);
    }

    /// The declared length of the argument within which the data has ended; negative if there is none.
    public int incompleteArgumentBytes() {
        return pendingArgumentBytes;
    }

    /// The error message if the client's data is not valid, beginning with `Protocol error: `; null if it is.
    public @Nullable String protocolError() {
        return protocolError;
    }

    /// Adds the complete requests to `requests`, at most `requestsMax` in all.
    ///
    /// @param startAddress address of the first byte not consumed
    /// @param endAddress address after the last byte received
    /// @return address after the last complete request; `startAddress` if there is none
    public long read(long startAddress, long endAddress, Requests requests, int requestsMax) {
        long readAddress = startAddress;
        while (readAddress < endAddress && protocolError == null && requests.count() < requestsMax) {
            boolean hasIncompleteRequest = expectedArgumentCount != ARGUMENT_COUNT_UNKNOWN;
            long nextRequestAddress = hasIncompleteRequest || Memory.getByte(readAddress) == '*'
                    ? readArray(readAddress, endAddress, requests)
                    : readInlineCommand(readAddress, endAddress, requests);
            if (nextRequestAddress == readAddress) {
                break;
            }
            readAddress = nextRequestAddress;
        }
        return readAddress;
    }

    private long readArray(long requestAddress, long endAddress, Requests requests) {
        long readAddress = requestAddress;
        if (expectedArgumentCount == ARGUMENT_COUNT_UNKNOWN) {
            int count = readArrayLength(requestAddress, endAddress);
            if (count < 0) {
                return requestAddress;
            }
            readAddress = addressAfterNumber;
            if (count == 0) {
                return readAddress;
            }
            expectedArgumentCount = count;
        } else {
            readAddress = requestAddress + resumeOffset;
        }
        int missingArgumentCount = expectedArgumentCount - savedArgumentCount;
        while (requests.pendingArgumentCount() < missingArgumentCount) {
            int length = pendingArgumentBytes;
            if (length == LENGTH_UNKNOWN) {
                length = readBulkLength(readAddress, endAddress, requestAddress, requests);
                if (length < 0) {
                    saveIncompleteRequest(requestAddress, readAddress, LENGTH_UNKNOWN, requests);
                    return requestAddress;
                }
                readAddress = addressAfterNumber;
            }
            if (endAddress - readAddress < length + 2L) {
                saveIncompleteRequest(requestAddress, readAddress, length, requests);
                return requestAddress;
            }
            if (Memory.getShort(readAddress + length) != CRLF) {
                recordProtocolError("expected CRLF after a bulk string");
                requests.dropPendingArguments();
                return requestAddress;
            }
            requests.addArgument(readAddress, length);
            readAddress += length + 2L;
            pendingArgumentBytes = LENGTH_UNKNOWN;
        }
        if (savedArgumentCount > 0) {
            saveArguments(requestAddress, requests);
            for (int i = 0; i < savedArgumentCount; i++) {
                requests.addArgument(requestAddress + savedArgumentOffsets[i], savedArgumentLengths[i]);
            }
        }
        requests.finishRequest(requestAddress, readAddress, false);
        forgetIncompleteRequest();
        return readAddress;
    }

    /// Stores the state of an incomplete request, so that the next read continues at the same position.
    private void saveIncompleteRequest(long requestAddress, long resumeAddress, int argumentLength, Requests requests) {
        if (protocolError != null) {
            requests.dropPendingArguments();
            return;
        }
        resumeOffset = resumeAddress - requestAddress;
        pendingArgumentBytes = argumentLength;
        saveArguments(requestAddress, requests);
    }

    /// Stores the arguments of the incomplete request after those of earlier reads. Each is copied once, however often
    /// the request is interrupted.
    private void saveArguments(long requestAddress, Requests requests) {
        int pendingCount = requests.pendingArgumentCount();
        int newSavedCount = savedArgumentCount + pendingCount;
        if (savedArgumentOffsets.length < newSavedCount) {
            int capacity = Math.max(16, newSavedCount * 2);
            savedArgumentOffsets = Arrays.copyOf(savedArgumentOffsets, capacity);
            savedArgumentLengths = Arrays.copyOf(savedArgumentLengths, capacity);
        }
        for (int i = 0; i < pendingCount; i++) {
            savedArgumentOffsets[savedArgumentCount + i] = requests.pendingArgumentAddress(i) - requestAddress;
            savedArgumentLengths[savedArgumentCount + i] = requests.pendingArgumentLength(i);
        }
        savedArgumentCount = newSavedCount;
        requests.dropPendingArguments();
    }

    /// Reads the count after `*`; a negative one means an empty request, as in Redis.
    private int readArrayLength(long headerAddress, long endAddress) {
        long count = readNumber(headerAddress + 1, endAddress, "invalid multibulk length");
        if (count == RESULT_INCOMPLETE || count == RESULT_FAILED) {
            return (int) count;
        }
        if (count > limits.argumentsMax()) {
            return recordProtocolError(
                    limits.isAuthenticated() ? "invalid multibulk length" : "unauthenticated multibulk length");
        }
        return (int) Math.max(0, count);
    }

    /// Reads the length after `$`.
    private int readBulkLength(long headerAddress, long endAddress, long requestAddress, Requests requests) {
        if (headerAddress == endAddress) {
            return RESULT_INCOMPLETE;
        }
        if (Memory.getByte(headerAddress) != '$') {
            return recordProtocolError("expected '$', got '" + printable(Memory.getByte(headerAddress)) + "'");
        }
        long length = readNumber(headerAddress + 1, endAddress, "invalid bulk length");
        if (length == RESULT_INCOMPLETE || length == RESULT_FAILED) {
            return (int) length;
        }
        if (length < 0) {
            return recordProtocolError("invalid bulk length");
        }
        if (length > limits.argumentBytesMax()
                && !(length <= RESTORE_PAYLOAD_BYTES_MAX && isRestoreCommand(requestAddress, requests))) {
            return recordProtocolError(
                    limits.isAuthenticated() ? "invalid bulk length" : "unauthenticated bulk length");
        }
        return (int) length;
    }

    /// Whether the incomplete request is a RESTORE. Its payload needs a higher limit, because it is larger than the
    /// value that it encodes, and the value itself may reach the limit for arguments.
    private boolean isRestoreCommand(long requestAddress, Requests requests) {
        if (!limits.isAuthenticated() || savedArgumentCount + requests.pendingArgumentCount() == 0) {
            return false;
        }
        long nameAddress =
                savedArgumentCount > 0 ? requestAddress + savedArgumentOffsets[0] : requests.pendingArgumentAddress(0);
        int length = savedArgumentCount > 0 ? savedArgumentLengths[0] : requests.pendingArgumentLength(0);
        var commandName = new Slice().point(nameAddress, length);
        return commandName.is("RESTORE") || commandName.is("RESTORE-ASKING");
    }

    private static String printable(byte value) {
        return value >= ' ' && value < 127 ? String.valueOf((char) value) : "\\x%02x".formatted(value & 0xff);
    }

    /// Reads an integer and its CR LF. Returns the integer, INCOMPLETE or FAILED. Every negative integer is returned as
    /// −1, because no caller distinguishes them.
    ///
    /// As in Redis, the integer has no leading zero (util.c, string2ll) and is no larger than an int. So the line
    /// is short, and reading an incomplete line again is cheap.
    private long readNumber(long startAddress, long endAddress, String errorIfMalformed) {
        if (endAddress - startAddress >= Integer.BYTES) {
            // Most numbers have one or two digits.
            int firstFourBytes = Memory.getInt(startAddress);
            int leadingDigit = (firstFourBytes & 0xff) - '0';
            int secondDigit = (firstFourBytes >>> 8 & 0xff) - '0';
            if (leadingDigit >= 0 && leadingDigit <= 9 && (firstFourBytes >>> 8 & 0xffff) == CRLF) {
                addressAfterNumber = startAddress + 3;
                return leadingDigit;
            }
            if (leadingDigit > 0
                    && leadingDigit <= 9
                    && secondDigit >= 0
                    && secondDigit <= 9
                    && firstFourBytes >>> 16 == CRLF) {
                addressAfterNumber = startAddress + 4;
                return 10L * leadingDigit + secondDigit;
            }
        }
        long readAddress = startAddress;
        boolean isNegative = readAddress < endAddress && Memory.getByte(readAddress) == '-';
        if (isNegative) {
            readAddress++;
        }
        long value = 0;
        long firstDigitAddress = readAddress;
        while (readAddress < endAddress) {
            int digit = Memory.getByte(readAddress) - '0';
            if (digit < 0 || digit > 9) {
                break;
            }
            boolean isNegativeZero = isNegative && digit == 0 && readAddress == firstDigitAddress;
            boolean hasLeadingZero = value == 0 && readAddress > firstDigitAddress;
            if (isNegativeZero || hasLeadingZero) {
                return recordProtocolError(errorIfMalformed);
            }
            value = value * 10 + digit;
            if (value > Integer.MAX_VALUE) {
                return recordProtocolError(errorIfMalformed);
            }
            readAddress++;
        }
        if (readAddress == endAddress) {
            return RESULT_INCOMPLETE;
        }
        boolean hasNoDigits = readAddress == firstDigitAddress;
        if (hasNoDigits
                || Memory.getByte(readAddress) != '\r'
                || (endAddress - readAddress > 1 && Memory.getByte(readAddress + 1) != '\n')) {
            return recordProtocolError(errorIfMalformed);
        }
        if (endAddress - readAddress < 2) {
            return RESULT_INCOMPLETE;
        }
        addressAfterNumber = readAddress + 2;
        return isNegative ? -1 : value;
    }

    private int recordProtocolError(String reason) {
        protocolError = "Protocol error: " + reason;
        return RESULT_FAILED;
    }

    /// Reads an inline command and splits it into arguments. These are copies, because unquoting changes them and the
    /// line may be read again (see [#forgetIncompleteRequest()]).
    private long readInlineCommand(long lineAddress, long endAddress, Requests requests) {
        long newlineAddress = lineAddress + resumeOffset;
        while (newlineAddress < endAddress && Memory.getByte(newlineAddress) != '\n') {
            newlineAddress++;
        }
        // As in Redis, the read that completes a line may take it above the limit.
        if (newlineAddress - lineAddress > (newlineAddress == endAddress ? 1L : 2L) * limits.inlineCommandBytesMax()) {
            recordProtocolError("too big inline request");
            return lineAddress;
        }
        if (newlineAddress == endAddress) {
            resumeOffset = newlineAddress - lineAddress;
            return lineAddress;
        }
        long lineEndAddress = newlineAddress > lineAddress && Memory.getByte(newlineAddress - 1) == '\r'
                ? newlineAddress - 1
                : newlineAddress;
        long copyAddress = requests.reserveInlineCopy(lineEndAddress - lineAddress);
        if (copyAddress == 0) {
            resumeOffset = newlineAddress - lineAddress;
            return lineAddress;
        }
        resumeOffset = 0;
        if (!InlineArguments.split(lineAddress, lineEndAddress, copyAddress, requests)) {
            requests.dropPendingArguments();
            recordProtocolError("unbalanced quotes in request");
            return lineAddress;
        }
        if (requests.pendingArgumentCount() > limits.argumentsMax()) {
            requests.dropPendingArguments();
            recordProtocolError("unauthenticated multibulk length");
            return lineAddress;
        }
        if (requests.pendingArgumentCount() > 0) {
            requests.finishRequest(lineAddress, newlineAddress + 1, true);
        }
        return newlineAddress + 1;
    }
}
