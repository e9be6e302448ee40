package io.redpoll.node.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.function.Consumer;

/// Reports each read that ends inside a TLS record. BoringSSL keeps such a record in memory that no limit for buffers
/// sees. Sits before the handler for TLS; one object for each connection.
final class IncompleteRecords extends ChannelInboundHandlerAdapter {
    /// The last two bytes of a record's header are the length of the rest (RFC 8446, section 5.1).
    private static final int HEADER_BYTES = 5;

    private final Consumer<Channel> onIncompleteRecord;
    private int headerBytesRead;
    private int recordLength;
    private int missingBytes;

    /// @param onIncompleteRecord called on the event loop, after the complete records of the read were handled
    IncompleteRecords(Consumer<Channel> onIncompleteRecord) {
        this.onIncompleteRecord = onIncompleteRecord;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object received) {
        scanRecordHeaders((ByteBuf) received);
        context.fireChannelRead(received);
        if (missingBytes > 0 && context.channel().isOpen()) {
            onIncompleteRecord.accept(context.channel());
        }
    }

    private void scanRecordHeaders(ByteBuf received) {
        int at = received.readerIndex() + missingBytes;
        while (at < received.writerIndex()) {
            recordLength = ((recordLength << Byte.SIZE) | received.getUnsignedByte(at++)) & 0xffff;
            if (++headerBytesRead == HEADER_BYTES) {
                headerBytesRead = 0;
                at += recordLength;
            }
        }
        missingBytes = at - received.writerIndex();
    }
}
