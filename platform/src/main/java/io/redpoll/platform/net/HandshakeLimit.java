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
        boolean tryGrowTo(int receivedBytes);

        /// Called at the end of the handshake or of its connection.
        default void release() {}
    }

    private final int bytesMax;
    private final Charge charge;
    private final PlainHandshakeCheck plainHandshakeCheck = new PlainHandshakeCheck();
    private int receivedBytes;

    public HandshakeLimit(int bytesMax, Charge charge) {
        this.bytesMax = bytesMax;
        this.charge = charge;
    }

    /// The limit for a connection to another server.
    public static HandshakeLimit forOutgoingConnection() {
        return new HandshakeLimit(OutgoingCharge.HANDSHAKE_BYTES_MAX, new OutgoingCharge());
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        var received = (ByteBuf) message;
        int bytes = Math.min(bytesMax - receivedBytes, received.readableBytes());
        receivedBytes += bytes;
        try {
            plainHandshakeCheck.check(received.nioBuffer(received.readerIndex(), bytes));
        } catch (SSLHandshakeException refused) {
            received.release();
            refuse(context, refused);
            return;
        }
        context.fireChannelRead(received.readBytes(bytes));
        var encryption = context.pipeline().get(SslHandler.class);
        if (encryption != null && encryption.handshakeFuture().isSuccess() && received.isReadable()) {
            context.fireChannelRead(received);
        } else {
            received.release();
        }
        if (encryption == null || context.isRemoved()) {
            return; // the connection is closed
        }
        if (encryption.handshakeFuture().isSuccess()) {
            context.pipeline().remove(this);
        } else if (encryption.handshakeFuture().isDone()) {
            context.close();
            freeTlsEngine(context.channel());
        } else {
            try {
                checkLimitAndCharge(receivedBytes, bytesMax, charge);
            } catch (IOException refused) {
                refuse(context, refused);
            }
        }
    }

    private static void refuse(ChannelHandlerContext context, IOException reason) {
        context.fireExceptionCaught(reason);
        context.close();
        freeTlsEngine(context.channel());
    }

    /// Throws if a handshake that needs more bytes must end.
    static void checkLimitAndCharge(int receivedBytes, int bytesMax, Charge charge) throws IOException {
        if (receivedBytes >= bytesMax) {
            throw new SSLHandshakeException("the handshake exceeds " + bytesMax + " bytes");
        }
        if (!charge.tryGrowTo(receivedBytes)) {
            throw new IOException("no memory for a TLS handshake of " + receivedBytes + " bytes");
        }
    }

    /// Frees the TLS engine of a connection that has just been closed. Call it on the connection's event loop.
    ///
    /// Netty does that only after the loop has read from all other connections, whose engines may grow, too.
    public static void freeTlsEngine(Channel closedChannel) {
        var encryption = closedChannel.pipeline().get(SslHandler.class);
        if (encryption != null && !closedChannel.isOpen()) {
            closedChannel.pipeline().replace(encryption, null, new Discard());
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        charge.release();
    }

    /// A removed decoder passes on the bytes that it has not decoded. They must not be taken for decrypted ones.
    private static final class Discard extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ReferenceCountUtil.release(message);
        }
    }
}
