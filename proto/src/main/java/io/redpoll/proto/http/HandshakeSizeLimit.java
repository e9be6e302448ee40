package io.redpoll.proto.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;

/// Closes a connection whose TLS handshake is longer than that of any real client without a certificate. The JDK keeps
/// a crafted handshake in the heap at many times its size. Sits before the handler for TLS.
final class HandshakeSizeLimit extends ChannelInboundHandlerAdapter {
    /// Enough for two ClientHellos with post-quantum keys.
    private static final int BYTES_MAX = 6 << 10;

    private final SslHandler encryption;
    private int leftBytes = BYTES_MAX;

    HandshakeSizeLimit(SslHandler encryption) {
        this.encryption = encryption;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        var received = (ByteBuf) message;
        if (!encryption.handshakeFuture().isDone()) {
            int bytes = Math.min(leftBytes, received.readableBytes());
            leftBytes -= bytes;
            context.fireChannelRead(received.readBytes(bytes));
        }
        if (encryption.handshakeFuture().isDone()) {
            context.fireChannelRead(received);
            return;
        }
        received.release();
        if (leftBytes == 0) {
            context.close();
        }
    }
}
