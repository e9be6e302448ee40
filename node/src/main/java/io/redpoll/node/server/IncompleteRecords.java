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
    private static final int TLS_RECORD_HEADER_BYTES = 5;

    private final Consumer<Channel> onIncompleteTlsRecord;
    private int headerBytesRead;
    private int tlsRecordLength;
    private int bytesMissingFromRecord;

    /// @param onIncompleteTlsRecord called on the event loop, after the complete records of the read were handled
    IncompleteRecords(Consumer<Channel> onIncompleteTlsRecord) {
        this.onIncompleteTlsRecord = onIncompleteTlsRecord;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object received) {
        scanRecordHeaders((ByteBuf) received);
        context.fireChannelRead(received);
        if (bytesMissingFromRecord > 0 && context.channel().isOpen()) {
            onIncompleteTlsRecord.accept(context.channel());
        }
    }

    private void scanRecordHeaders(ByteBuf received) {
        int readIndex = received.readerIndex() + bytesMissingFromRecord;
        while (readIndex < received.writerIndex()) {
            tlsRecordLength = ((tlsRecordLength << Byte.SIZE) | received.getUnsignedByte(readIndex++)) & 0xffff;
            if (++headerBytesRead == TLS_RECORD_HEADER_BYTES) {
                headerBytesRead = 0;
                readIndex += tlsRecordLength;
            }
        }
        bytesMissingFromRecord = readIndex - received.writerIndex();
    }
}
