package io.redpoll.proto.peer;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.util.regex.Pattern;

/// Closes an incoming connection if a request is not an uncompressed gRPC call. Runs on the connection's event
/// loop.
///
/// gRPC would repeat the wrong header in its error, in up to nine times the size. With header compression, 15
/// bytes of a request would cause a reply of 15 KB, before any right is checked.
final class RequestCheck extends Http2FrameListenerDecorator {
    private static final AsciiString ENCODING_HEADER = AsciiString.of("grpc-encoding");
    private static final Pattern METHOD_PATH_PATTERN = Pattern.compile("/[\\w./]{1,127}");

    /// gRPC's clients send nine, and its servers fewer.
    static final int HEADERS_MAX = 16;

    /// The heap of a header in the table for compression.
    private static final int HPACK_BYTES_PER_HEADER = 128;

    private final PeerConnection connection;
    private int chargedHpackTableBytes;

    private RequestCheck(PeerConnection connection, Http2ConnectionHandler grpcHandler) {
        super(grpcHandler.decoder().frameListener());
        this.connection = connection;
    }

    /// Call it before gRPC's handler gets a frame.
    static void install(PeerConnection connection, Http2ConnectionHandler grpcHandler) {
        grpcHandler.decoder().frameListener(new RequestCheck(connection, grpcHandler));
    }

    /// Netty's decoder calls only this variant, also for frames without a priority.
    @Override
    public void onHeadersRead(
            ChannelHandlerContext context,
            int streamId,
            Http2Headers headers,
            int streamDependency,
            short weight,
            boolean isExclusive,
            int padding,
            boolean isEndOfStream)
            throws Http2Exception {
        if (!isGrpcRequest(headers)) {
            var reason = "its request is not gRPC";
            connection.logRefusalAndClose(reason);
            throw Http2Exception.connectionError(Http2Error.PROTOCOL_ERROR, reason);
        }
        super.onHeadersRead(context, streamId, headers, streamDependency, weight, isExclusive, padding, isEndOfStream);
        int moreBytes = Math.min(
                headers.size() * HPACK_BYTES_PER_HEADER, PeerMemory.HPACK_TABLE_BYTES_MAX - chargedHpackTableBytes);
        chargedHpackTableBytes += moreBytes;
        connection.memoryUsage().chargeAndEvictIfFull(moreBytes, 0);
    }

    private static boolean isGrpcRequest(Http2Headers headers) {
        return headers.size() <= HEADERS_MAX
                && AsciiString.contentEquals("POST", headers.method())
                && headers.path() != null
                && METHOD_PATH_PATTERN.matcher(headers.path()).matches()
                && ResponseCheck.hasGrpcContentType(headers)
                && headers.get(ENCODING_HEADER) == null;
    }
}
