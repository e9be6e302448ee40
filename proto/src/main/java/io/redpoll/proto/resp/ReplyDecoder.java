package io.redpoll.proto.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.CorruptedFrameException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.IntSupplier;

/// Splits the data from a node into replies, on an event loop. A reply is the content of a bulk string, or a line
/// with its type character. Arrays are not expected. Unlike [ReplyReader], it keeps an incomplete reply outside
/// the heap.
///
/// All input is consumed at once. Otherwise an incomplete reply would keep the buffer of a whole burst.
public final class ReplyDecoder extends ByteToMessageDecoder {
    /// Enough for the INFO of a master with hundreds of replicas.
    private static final int REPLY_BYTES_MAX = 64 << 10;

    /// Unlike UTF-8, it never takes two bytes of heap for one.
    private static final Charset CHARSET = StandardCharsets.ISO_8859_1;

    private static final int LINE_END_BYTES = 2;

    private final IntSupplier partialTextBytesMax;

    /// The beginning of the current line or bulk string.
    private ByteBuf partialText = Unpooled.EMPTY_BUFFER;

    /// How much of the current line or bulk string has arrived.
    private int receivedBytesOfElement;

    /// The length of the current bulk string; −1 within a line.
    private int expectedBulkBytes = -1;

    /// How many requests have no reply yet.
    private long pendingReplyCount;

    /// @param partialTextBytesMax returns the length to which a reply is cut, after its last complete line if it
    ///     has one
    public ReplyDecoder(IntSupplier partialTextBytesMax) {
        this.partialTextBytesMax = partialTextBytesMax;
    }

    /// Called for each request. Any other reply is an error, so that a server cannot keep the event loop busy.
    public void expectReply() {
        pendingReplyCount++;
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> replies) {
        if (pendingReplyCount == 0) {
            in.skipBytes(in.readableBytes());
            throw new CorruptedFrameException("a reply without a request");
        }
        int missingBytes = expectedBulkBytes < 0
                ? in.bytesBefore((byte) '\n') + 1
                : expectedBulkBytes + LINE_END_BYTES - receivedBytesOfElement;
        boolean isComplete = missingBytes > 0 && missingBytes <= in.readableBytes();
        appendPart(context, in.readSlice(isComplete ? missingBytes : in.readableBytes()));
        if (!isComplete) {
            return;
        }
        var text = takeText();
        if (expectedBulkBytes >= 0) {
            pendingReplyCount--;
            replies.add(extractBulkContent(text));
            expectedBulkBytes = -1;
            return;
        }
        var line = text.stripTrailing();
        if (line.startsWith("$") && !line.equals("$-1")) {
            expectedBulkBytes = requireValidLength(parseLength(line.substring(1)));
        } else {
            pendingReplyCount--;
            replies.add(line);
        }
    }

    private void appendPart(ChannelHandlerContext context, ByteBuf part) {
        int keptBytes = Math.min(part.readableBytes(), partialTextBytesMax.getAsInt() - partialText.readableBytes());
        receivedBytesOfElement += part.readableBytes();
        requireValidLength(Math.max(0, receivedBytesOfElement - LINE_END_BYTES));
        if (keptBytes > 0) {
            if (!partialText.isReadable()) {
                partialText = context.alloc().directBuffer(keptBytes);
            }
            partialText.writeBytes(part, keptBytes);
        }
    }

    private String takeText() {
        var text = partialText.toString(CHARSET);
        releasePartialText();
        receivedBytesOfElement = 0;
        return text;
    }

    private String extractBulkContent(String text) {
        if (text.length() >= expectedBulkBytes) {
            return text.substring(0, expectedBulkBytes);
        }
        int lastLineEndIndex = text.lastIndexOf('\n') + 1;
        return lastLineEndIndex == 0 ? text : text.substring(0, lastLineEndIndex);
    }

    private static long parseLength(String lengthText) {
        try {
            return Long.parseLong(lengthText);
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    private static int requireValidLength(long bytes) {
        if (bytes < 0 || bytes > REPLY_BYTES_MAX) {
            throw new CorruptedFrameException("a reply of " + bytes + " bytes");
        }
        return (int) bytes;
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext context) {
        releasePartialText();
    }

    private void releasePartialText() {
        partialText.release();
        partialText = Unpooled.EMPTY_BUFFER;
    }
}
