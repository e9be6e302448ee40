package io.redpoll.platform.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;

/// Closes a connection whose peer asks for new TLS keys repeatedly, and does not read the answers (RFC 8446,
/// section 4.6.3). The JDK answers each request in a buffer of 16 KiB, without back-pressure.
///
/// Sits between the socket and the handler for TLS, so it knows the answers only by their size.
public final class KeyUpdateLimit extends ChannelOutboundHandlerAdapter {
    private static final int KEY_UPDATE_RECORD_BYTES_MAX = 48;
    private static final int UNSENT_RECORDS_MAX = 64;

    private int unsentRecordCount;

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        var outboundBuffer = context.channel().unsafe().outboundBuffer(); // null if the channel is closed
        if (outboundBuffer == null
                || outboundBuffer.totalPendingWriteBytes() == 0
                || !(message instanceof ByteBuf tlsRecord)
                || !tlsRecord.isReadable()
                || tlsRecord.readableBytes() > KEY_UPDATE_RECORD_BYTES_MAX) {
            context.write(message, promise);
            return;
        }
        var copy = context.alloc().buffer(tlsRecord.readableBytes()).writeBytes(tlsRecord);
        tlsRecord.release();
        unsentRecordCount++;
        context.write(copy, promise.unvoid()).addListener(sent -> unsentRecordCount--);
        if (unsentRecordCount > UNSENT_RECORDS_MAX) {
            context.close();
        }
    }
}
