package io.redpoll.node.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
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

    private long bytesWithoutData;
    private boolean hasData;

    JdkSslHandler(SSLEngine engine) {
        super(engine);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) throws Exception {
        super.handlerAdded(context);
        context.pipeline().addAfter(context.name(), null, new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext next, Object data) {
                hasData = true;
                bytesWithoutData = 0;
                next.fireChannelRead(data);
            }
        });
    }

    /// With the JDK's engine, each call decodes at most one record.
    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws SSLException {
        if (bytesWithoutData > BYTES_WITHOUT_DATA_MAX) {
            in.skipBytes(in.readableBytes()); // Netty decodes the rest of a read even after the close
            return;
        }
        boolean isEstablished = handshakeFuture().isDone();
        int start = in.readerIndex();
        hasData = false;
        super.decode(context, in, out);
        if (isEstablished && !hasData) {
            bytesWithoutData += in.readerIndex() - start;
            if (bytesWithoutData > BYTES_WITHOUT_DATA_MAX) {
                context.close();
            }
        }
    }
}
