package io.redpoll.node.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.redpoll.proto.net.HandshakeLimit;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/// Encrypts a connection with the JDK's engine, and closes it if the client sends a long handshake message after the
/// handshake. The JDK keeps such a message in the heap until it is complete, which may be never.
///
/// The type of a record is encrypted, so this handler counts consecutive records that contain no data.
final class JdkSslHandler extends SslHandler {
    /// Enough for about 150 requests for new keys.
    private static final int BYTES_WITHOUT_DATA_MAX = 4 << 10;

    private final DataWatch watch = new DataWatch();
    private long bytesWithoutData;

    JdkSslHandler(SSLEngine engine) {
        super(engine);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) throws Exception {
        super.handlerAdded(context);
        context.pipeline().addAfter(context.name(), null, watch);
    }

    /// With the JDK's engine, each call decodes at most one record.
    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws SSLException {
        boolean isEstablished = handshakeFuture().isDone();
        int start = in.readerIndex();
        watch.hasData = false;
        super.decode(context, in, out);
        if (watch.hasData) {
            bytesWithoutData = 0;
        } else if (isEstablished) {
            bytesWithoutData += in.readerIndex() - start;
            if (bytesWithoutData > BYTES_WITHOUT_DATA_MAX) {
                context.close();
                HandshakeLimit.dropEngine(context.channel());
            }
        }
    }

    /// Static, so that it does not keep the engine alive.
    private static final class DataWatch extends ChannelInboundHandlerAdapter {
        boolean hasData;

        @Override
        public void channelRead(ChannelHandlerContext context, Object data) {
            hasData = true;
            context.fireChannelRead(data);
        }
    }
}
