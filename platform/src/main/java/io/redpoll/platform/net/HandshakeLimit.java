package io.redpoll.platform.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import javax.net.ssl.SSLHandshakeException;

/// Limits and charges the bytes that a TLS handshake receives, on incoming and outgoing connections. Sits before the
/// handler for TLS until the handshake is complete.
///
/// A peer without any key can send certificates and lists that take far more memory than their bytes, and then stall.
/// Counting bytes covers every kind of message. A handshake is charged only if it is incomplete after a read, so an
/// event loop holds at most one that is not charged.
public final class HandshakeLimit extends ChannelInboundHandlerAdapter {
    /// A crafted certificate or list of authorities takes up to this many times its size when it is parsed.
    public static final int HEAP_BYTES_PER_RECEIVED_BYTE = 70;

    /// The memory of one incomplete handshake.
    @FunctionalInterface
    public interface Charge {
        /// Returns false if there is no memory for the handshake.
        ///
        /// @param receivedBytes all bytes since the start of the connection
        boolean tryChargeForReceived(int receivedBytes);

        /// Called at the end of the handshake or of its connection.
        default void release() {}
    }

    private final int handshakeBytesMax;
    private final Charge heapCharge;
    private final PlainHandshakeCheck plainHandshakeCheck = new PlainHandshakeCheck();
    private int receivedBytes;

    public HandshakeLimit(int handshakeBytesMax, Charge heapCharge) {
        this.handshakeBytesMax = handshakeBytesMax;
        this.heapCharge = heapCharge;
    }

    /// The limit for a connection to another server.
    public static HandshakeLimit forOutgoingConnection() {
        return new HandshakeLimit(OutgoingCharge.HANDSHAKE_BYTES_MAX, new OutgoingCharge());
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        var received = (ByteBuf) message;
        int acceptedBytes = Math.min(handshakeBytesMax - receivedBytes, received.readableBytes());
        receivedBytes += acceptedBytes;
        try {
            plainHandshakeCheck.check(received.nioBuffer(received.readerIndex(), acceptedBytes));
        } catch (SSLHandshakeException refused) {
            received.release();
            failAndClose(context, refused);
            return;
        }
        context.fireChannelRead(received.readBytes(acceptedBytes));
        var sslHandler = context.pipeline().get(SslHandler.class);
        if (sslHandler != null && sslHandler.handshakeFuture().isSuccess() && received.isReadable()) {
            context.fireChannelRead(received);
        } else {
            received.release();
        }
        if (sslHandler == null || context.isRemoved()) {
            return; // the connection is closed
        }
        if (sslHandler.handshakeFuture().isSuccess()) {
            context.pipeline().remove(this);
        } else if (sslHandler.handshakeFuture().isDone()) {
            context.close();
            freeTlsEngine(context.channel());
        } else {
            try {
                checkLimitAndCharge(receivedBytes, handshakeBytesMax, heapCharge);
            } catch (IOException refused) {
                failAndClose(context, refused);
            }
        }
    }

    private static void failAndClose(ChannelHandlerContext context, IOException reason) {
        context.fireExceptionCaught(reason);
        context.close();
        freeTlsEngine(context.channel());
    }

    /// Throws if a handshake that needs more bytes must end.
    static void checkLimitAndCharge(int receivedBytes, int bytesMax, Charge heapCharge) throws IOException {
        if (receivedBytes >= bytesMax) {
            throw new SSLHandshakeException("the handshake exceeds " + bytesMax + " bytes");
        }
        if (!heapCharge.tryChargeForReceived(receivedBytes)) {
            throw new IOException("no memory for a TLS handshake of " + receivedBytes + " bytes");
        }
    }

    /// Frees the TLS engine of a connection that has just been closed. Call it on the connection's event loop.
    ///
    /// Netty does that only after the loop has read from all other connections, whose engines may grow, too.
    public static void freeTlsEngine(Channel closedChannel) {
        var sslHandler = closedChannel.pipeline().get(SslHandler.class);
        if (sslHandler != null && !closedChannel.isOpen()) {
            closedChannel.pipeline().replace(sslHandler, null, new Discard());
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        heapCharge.release();
    }

    /// A removed decoder passes on the bytes that it has not decoded. They must not be taken for decrypted ones.
    private static final class Discard extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ReferenceCountUtil.release(message);
        }
    }
}
