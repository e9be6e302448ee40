package io.redpoll.proto.resp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Reads RESP2 replies within limits that the caller sets, so that the server does not decide how much memory they
/// take.
///
/// It reads no byte beyond a reply, so other data may follow on the stream. The methods throw [EOFException] at
/// the end of the stream, and [ProtocolException] if a reply is not valid. Used by one thread; it blocks. An event
/// loop uses [ReplyDecoder].
public final class ReplyReader {
    private static final int NESTING_DEPTH_MAX = 16;

    /// Far more than the replies of commands have, and little enough for the stack.
    private static final int TRUSTED_DEPTH_MAX = 1_000;

    /// What an element counts besides its bytes, so that the number of empty elements is limited too.
    private static final int ELEMENT_OVERHEAD_BYTES = 32;

    /// A simple string or an error.
    ///
    /// @param text without the type character; one character for each byte
    public record Status(String text, boolean isError) {
        public byte[] bytes() {
            return text.getBytes(ISO_8859_1);
        }
    }

    /// What happens to a line that is too long.
    private enum Overflow {
        CUT,
        FAIL
    }

    private final InputStream in;

    /// The beginning of the current line, which survives a timeout.
    private final StringBuilder partialLine = new StringBuilder();

    private long remainingByteBudget;
    private boolean isTruncated;

    /// @param in should be buffered, because lines are read byte by byte
    public ReplyReader(InputStream in) {
        this.in = in;
    }

    /// Reads the beginning of a reply of any size: a [Status], a `Long`, a `byte[]`, a list of replies, or null.
    ///
    /// A [Status] may be read again after a timeout, and is always read to its end. If another reply
    /// [was cut][#isTruncated()], the connection must be closed.
    public @Nullable Object readReplyTruncatedTo(int bytesMax) throws IOException {
        remainingByteBudget = bytesMax;
        isTruncated = false;
        return readReply(bytesMax, NESTING_DEPTH_MAX);
    }

    /// Whether a part of the last reply is missing.
    public boolean isTruncated() {
        return isTruncated;
    }

    /// Like [#readReplyTruncatedTo(int)], for a trusted server: fails instead of cutting, and only at 2 GiB.
    public @Nullable Object readWholeReply() throws IOException {
        remainingByteBudget = Integer.MAX_VALUE;
        isTruncated = false;
        var reply = readReply(Integer.MAX_VALUE, TRUSTED_DEPTH_MAX);
        if (isTruncated) {
            throw new ProtocolException("the reply is too large");
        }
        return reply;
    }

    private @Nullable Object readReply(int lineBytesMax, int depthLeft) throws IOException {
        var headerLine = readLine(lineBytesMax, Overflow.CUT);
        remainingByteBudget -= ELEMENT_OVERHEAD_BYTES + headerLine.length() - 1;
        return switch (headerLine.isEmpty() ? ' ' : headerLine.charAt(0)) {
            case '+', '-' -> new Status(headerLine.substring(1), headerLine.startsWith("-"));
            case ':' -> parseNumber(headerLine, Long.MAX_VALUE);
            case '$' -> readBulkString(parseNumber(headerLine, Long.MAX_VALUE));
            case '*' -> readArray(parseNumber(headerLine, Long.MAX_VALUE), lineBytesMax, depthLeft);
            default -> throw new ProtocolException("the reply is not RESP2");
        };
    }

    private byte @Nullable [] readBulkString(long length) throws IOException {
        if (length < 0) {
            return null;
        }
        var bytes = new byte[(int) Math.clamp(remainingByteBudget, 0, length)];
        if (in.readNBytes(bytes, 0, bytes.length) < bytes.length) {
            throw connectionClosedError();
        }
        remainingByteBudget -= bytes.length;
        if (bytes.length < length) {
            isTruncated = true;
        } else {
            in.skipNBytes(2);
        }
        return bytes;
    }

    private @Nullable List<@Nullable Object> readArray(long count, int lineBytesMax, int depthLeft) throws IOException {
        if (count < 0) {
            return null;
        }
        var elements = new ArrayList<@Nullable Object>();
        while (elements.size() < count && !isTruncated) {
            if (remainingByteBudget <= 0 || depthLeft == 0) {
                isTruncated = true;
            } else {
                elements.add(readReply(lineBytesMax, depthLeft - 1));
            }
        }
        return elements;
    }

    /// Reads a reply as UTF-8 texts: one for each element of a flat array, or a single one. A text is the content
    /// of a bulk string, or a line with its type character.
    ///
    /// @param bytesMax for all texts together; a text that does not fit is read as empty, so the connection stays
    ///     usable
    public List<String> readReplyAsStrings(int elementsMax, int bytesMax) throws IOException {
        var headerLine = readLine(bytesMax + 1);
        if (!headerLine.startsWith("*")) {
            return List.of(readText(headerLine, bytesMax));
        }
        var texts = new ArrayList<String>();
        int remainingBytes = bytesMax;
        for (long count = parseNumber(headerLine, elementsMax); count > 0; count--) {
            texts.add(readText(readLine(bytesMax + 1), remainingBytes));
            remainingBytes -= texts.getLast().length();
        }
        return List.copyOf(texts);
    }

    private String readText(String headerLine, int bytesMax) throws IOException {
        if (!headerLine.startsWith("$")) {
            return headerLine.length() > bytesMax ? "" : decodeAsUtf8(headerLine);
        }
        long length = parseNumber(headerLine, Integer.MAX_VALUE);
        if (length < 0) {
            return "";
        }
        var bytes = in.readNBytes(length > bytesMax ? 0 : (int) length);
        in.skipNBytes(length - bytes.length + 2);
        return new String(bytes, UTF_8);
    }

    /// The first error among the replies that this process has written, even within an array; empty if there is
    /// none.
    public static String firstError(RespWriter replies) {
        return firstError(replies, _ -> false);
    }

    /// Like [#firstError(RespWriter)], without the errors that the caller expects.
    public static String firstError(RespWriter replies, Predicate<String> isExpected) {
        var reader = new ReplyReader(replies.asInputStream());
        try {
            while (reader.in.available() > 0) {
                var headerLine = reader.readLine(Integer.MAX_VALUE);
                if (headerLine.startsWith("$")) {
                    var _ = reader.readText(headerLine, 0);
                } else if (headerLine.startsWith("-") && !isExpected.test(decodeAsUtf8(headerLine.substring(1)))) {
                    return decodeAsUtf8(headerLine.substring(1));
                }
            }
            return "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Reads a reply that is one line, with its type character and one character for each byte.
    ///
    /// @param bytesMax the limit for all bytes before the line feed, including carriage returns
    public String readLine(int bytesMax) throws IOException {
        return readLine(bytesMax, Overflow.FAIL);
    }

    private String readLine(int bytesMax, Overflow overflow) throws IOException {
        long lineBytes = 0;
        for (int nextByte = in.read(); nextByte != '\n'; nextByte = in.read()) {
            if (nextByte < 0) {
                throw connectionClosedError();
            }
            if (++lineBytes > bytesMax && overflow == Overflow.FAIL) {
                throw new ProtocolException("the reply is too long for a single line");
            }
            if (nextByte != '\r' && partialLine.length() < bytesMax) {
                partialLine.append((char) nextByte);
            } else if (nextByte != '\r') {
                isTruncated = true;
            }
        }
        var text = partialLine.toString();
        partialLine.setLength(0);
        return text;
    }

    private static long parseNumber(String headerLine, long numberMax) throws ProtocolException {
        try {
            long number = Long.parseLong(headerLine, 1, headerLine.length(), 10);
            if (number <= numberMax) {
                return number;
            }
        } catch (NumberFormatException e) {
            // Reported below.
        }
        throw new ProtocolException("a reply that begins with '" + headerLine + "'");
    }

    private static String decodeAsUtf8(String line) {
        return new String(line.getBytes(ISO_8859_1), UTF_8);
    }

    private static EOFException connectionClosedError() {
        return new EOFException("the node has closed the connection");
    }
}
