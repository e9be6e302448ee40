package io.redpoll.sentinel.channel;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.CorruptedFrameException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Splits the data from a node into replies: the content of a bulk string, or a line with its type character. Arrays
/// are not expected.
final class ReplyDecoder extends ByteToMessageDecoder {
    /// Enough for the INFO of a master with hundreds of replicas. The last INFO of each node is kept.
    private static final int BYTES_MAX = 64 << 10;

    /// Unlike UTF-8, it never takes two bytes of heap for one.
    private static final Charset CHARSET = StandardCharsets.ISO_8859_1;

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> replies) {
        int start = in.readerIndex();
        int end = in.indexOf(start, in.writerIndex(), (byte) '\n');
        if (end < 0) {
            bound(in.readableBytes());
            return;
        }
        var line = in.toString(start, bound(end - start), CHARSET).stripTrailing();
        int after = end + 1;
        if (line.startsWith("$") && !line.equals("$-1")) {
            int length = bound(parse(line.substring(1)));
            if (in.writerIndex() - after < length + 2) {
                return;
            }
            line = in.toString(after, length, CHARSET);
            after += length + 2;
        }
        in.readerIndex(after);
        replies.add(line);
    }

    private static long parse(String length) {
        try {
            return Long.parseLong(length);
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    private static int bound(long bytes) {
        if (bytes < 0 || bytes > BYTES_MAX) {
            throw new CorruptedFrameException("a reply of " + bytes + " bytes");
        }
        return (int) bytes;
    }
}
