package io.redpoll.node.server;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.redpoll.platform.net.HandshakeLimit;

/// Takes the event loop's [ReusedBuffer] back from a TLS handler whose engine has stopped in the middle of a read.
/// Sits before that handler.
///
/// Netty would free the buffer only after the loop has read from all other connections, each into a new buffer.
final class ReadBufferRelease extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object received) {
        context.fireChannelRead(received);
        var sslHandler = context.pipeline().get(SslHandler.class);
        if (!context.channel().isOpen()) {
            HandshakeLimit.freeTlsEngine(context.channel());
        } else if (sslHandler != null && sslHandler.engine().isInboundDone()) {
            context.fireChannelRead(Unpooled.EMPTY_BUFFER); // the handler drops its unread bytes at the next read
        }
    }
}
