package io.redpoll.platform.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/// Encrypts a connection with the JDK's engine, and closes it if the peer exceeds the [PostHandshakeLimit].
///
/// An outgoing connection also fails if the server starts a TLS 1.2 renegotiation, which would not be charged.
public final class JdkSslHandler extends SslHandler {
    /// The JDK resumes no session with a server that has this port. A resumed session and its tickets stay in the heap
    /// as long as the connection that got the first ticket, so they would add up without limit.
    public static final int NO_RESUMPTION_PORT = -1;

    /// The largest record that TLS allows (RFC 5246, section 6.2.3). Netty would wait for one of up to 64 KiB.
    static final int TLS_RECORD_BYTES_MAX = PlainHandshakeCheck.RECORD_HEADER_BYTES + (16 << 10) + (2 << 10);

    private final DataWatch plaintextDetector = new DataWatch();
    private final PostHandshakeLimit postHandshakeLimit;

    public JdkSslHandler(SSLEngine engine) {
        super(engine);
        if (engine.getUseClientMode()) {
            postHandshakeLimit = new PostHandshakeLimit(PostHandshakeLimit.FROM_SERVER_BYTES_MAX);
            // Without a protocol, no further handshake can start. New keys and tickets of TLS 1.3 need none.
            handshakeFuture().addListener(_ -> engine.setEnabledProtocols(new String[0]));
        } else {
            postHandshakeLimit = new PostHandshakeLimit(PostHandshakeLimit.FROM_CLIENT_BYTES_MAX);
        }
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) throws Exception {
        super.handlerAdded(context);
        context.pipeline().addAfter(context.name(), null, plaintextDetector);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) throws Exception {
        if (message instanceof ByteBuf data) {
            postHandshakeLimit.countApplicationData(data.readableBytes());
        }
        super.write(context, message, promise);
    }

    /// Closes at once. Netty would keep the engine for 3 s if the peer does not read `close_notify`.
    @Override
    public void close(ChannelHandlerContext context, ChannelPromise promise) throws Exception {
        super.close(context, context.newPromise());
        context.close(promise);
    }

    /// Keeps at most one incomplete record, in a buffer of its size. Netty would keep a buffer as large as the reads,
    /// and all bytes that follow `close_notify`.
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
        super.channelRead(context, message);
        var undecodedInput = internalBuffer();
        int undecodedBytes = undecodedInput.readableBytes();
        if (undecodedBytes == 0) {
            return;
        }
        if (undecodedBytes > TLS_RECORD_BYTES_MAX || engine().isInboundDone()) {
            closeSocket(context);
        } else if (undecodedInput.capacity() > undecodedBytes) {
            super.channelRead(context, context.alloc().buffer(undecodedBytes).writeBytes(undecodedInput));
        }
    }

    /// With the JDK's engine, each call decodes at most one record.
    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws SSLException {
        boolean wasHandshakeDone = handshakeFuture().isDone();
        int startReaderIndex = in.readerIndex();
        plaintextDetector.hasSeenPlaintext = false;
        super.decode(context, in, out);
        try {
            if (wasHandshakeDone) {
                postHandshakeLimit.countAndCheckRecord(
                        in.readerIndex() - startReaderIndex, plaintextDetector.hasSeenPlaintext);
            } else if (handshakeFuture().isSuccess()) {
                PostHandshakeLimit.checkLastHandshakeRecord(in.readerIndex() - startReaderIndex);
            }
        } catch (SSLException refused) {
            if (engine().getUseClientMode()) {
                context.fireExceptionCaught(refused); // the caller reports why its connection has failed
            }
            closeSocket(context);
        }
    }

    private static void closeSocket(ChannelHandlerContext context) {
        context.close();
        HandshakeLimit.freeTlsEngine(context.channel());
    }

    /// Static, so that it does not keep the engine alive.
    private static final class DataWatch extends ChannelInboundHandlerAdapter {
        boolean hasSeenPlaintext;

        @Override
        public void channelRead(ChannelHandlerContext context, Object data) {
            hasSeenPlaintext = true;
            context.fireChannelRead(data);
        }
    }
}
