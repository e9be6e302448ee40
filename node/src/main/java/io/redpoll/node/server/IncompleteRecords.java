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

    private final Consumer<Channel> listener;
    private int headerBytes;
    private int length;
    private int missingBytes;

    /// @param listener called on the event loop, after the complete records of the read were handled
    IncompleteRecords(Consumer<Channel> listener) {
        this.listener = listener;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object received) {
        scan((ByteBuf) received);
        context.fireChannelRead(received);
        if (missingBytes > 0 && context.channel().isOpen()) {
            listener.accept(context.channel());
        }
    }

    private void scan(ByteBuf received) {
        int at = received.readerIndex() + missingBytes;
        while (at < received.writerIndex()) {
            length = ((length << Byte.SIZE) | received.getUnsignedByte(at++)) & 0xffff;
            if (++headerBytes == HEADER_BYTES) {
                headerBytes = 0;
                at += length;
            }
        }
        missingBytes = at - received.writerIndex();
    }
}
