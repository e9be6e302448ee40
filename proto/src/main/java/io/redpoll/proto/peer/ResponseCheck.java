package io.redpoll.proto.peer;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.AsciiString;

/// Closes an outgoing connection if a response is not gRPC, or if it has no calls left after GOAWAY. Runs on the
/// connection's event loop.
///
/// gRPC would append each further frame of such a response to the text of its error, and queue a copy of it.
/// After GOAWAY, it opens a new connection, and leaves it to the server to close the old one. It waits for ever
/// for its own GOAWAY to be written.
final class ResponseCheck extends Http2FrameListenerDecorator {
    private static final AsciiString STATUS_HEADER = AsciiString.of(":status");
    private static final AsciiString CONTENT_TYPE_HEADER = AsciiString.of("content-type");

    private final ChannelHandlerContext contextBeforeGrpc;
    private final Http2Connection connection;

    /// Set on the streams whose response has begun with valid headers.
    private final Http2Connection.PropertyKey hasValidHeadersKey;

    private ResponseCheck(ChannelHandlerContext contextBeforeGrpc, Http2ConnectionHandler grpcHandler) {
        super(grpcHandler.decoder().frameListener());
        this.contextBeforeGrpc = contextBeforeGrpc;
        this.connection = grpcHandler.connection();
        this.hasValidHeadersKey = connection.newKey();
    }

    /// Call it when gRPC has added its handler, and before that handler gets a frame.
    ///
    /// @param contextBeforeGrpc closes the connection without gRPC's graceful shutdown
    static void install(ChannelHandlerContext contextBeforeGrpc) {
        var grpcHandler = contextBeforeGrpc.pipeline().get(Http2ConnectionHandler.class);
        if (grpcHandler == null) {
            contextBeforeGrpc.close();
        } else {
            var check = new ResponseCheck(contextBeforeGrpc, grpcHandler);
            grpcHandler.decoder().frameListener(check);
            grpcHandler.connection().addListener(new Http2ConnectionAdapter() {
                @Override
                public void onStreamClosed(Http2Stream stream) {
                    check.closeIfDrainedAfterGoAway();
                }

                /// The task runs after the attempt to write the frame.
                @Override
                public void onGoAwaySent(int lastStreamId, long errorCode, ByteBuf debugData) {
                    boolean hasFailed = errorCode != Http2Error.NO_ERROR.code();
                    contextBeforeGrpc
                            .executor()
                            .execute(hasFailed ? contextBeforeGrpc::close : check::closeIfDrainedAfterGoAway);
                }

                /// gRPC's listener has run before, and has started the calls that were queued.
                @Override
                public void onGoAwayReceived(int lastStreamId, long errorCode, ByteBuf debugData) {
                    check.closeIfDrainedAfterGoAway();
                }
            });
        }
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
        closeAndThrowUnlessGrpc(headers.size() <= RequestCheck.HEADERS_MAX);
        if (!isEndOfStream) {
            closeAndThrowUnlessGrpc(hasSingleHeader(headers, STATUS_HEADER, "200") && hasGrpcContentType(headers));
            closeAndThrowUnlessGrpc(connection.stream(streamId).setProperty(hasValidHeadersKey, true) == null);
        }
        super.onHeadersRead(context, streamId, headers, streamDependency, weight, isExclusive, padding, isEndOfStream);
    }

    static boolean hasGrpcContentType(Http2Headers headers) {
        return hasSingleHeader(headers, CONTENT_TYPE_HEADER, "application/grpc");
    }

    /// Of a repeated header, Netty reads the first value and gRPC the last.
    private static boolean hasSingleHeader(Http2Headers headers, AsciiString name, String value) {
        var values = headers.getAll(name);
        return values.size() == 1 && value.contentEquals(values.getFirst());
    }

    /// A response ends with trailers. Otherwise gRPC would fail the call, but leave its stream open.
    @Override
    public int onDataRead(ChannelHandlerContext context, int streamId, ByteBuf data, int padding, boolean isEndOfStream)
            throws Http2Exception {
        closeAndThrowUnlessGrpc(!isEndOfStream && connection.stream(streamId).getProperty(hasValidHeadersKey) != null);
        return super.onDataRead(context, streamId, data, padding, isEndOfStream);
    }

    private void closeIfDrainedAfterGoAway() {
        if (connection.goAwayReceived() || connection.goAwaySent()) {
            // In a task, because Netty may be visiting the streams itself.
            contextBeforeGrpc.executor().execute(() -> {
                if (!hasActiveCalls()) {
                    contextBeforeGrpc.close();
                }
            });
        }
    }

    /// The stream of a cancelled call stays active until its reset is written, which the server can prevent.
    private boolean hasActiveCalls() {
        try {
            return connection.forEachActiveStream(Http2Stream::isResetSent) != null;
        } catch (Http2Exception e) {
            throw new IllegalStateException("the visitor throws nothing", e);
        }
    }

    /// After a connection error, Netty discards all further input.
    private void closeAndThrowUnlessGrpc(boolean isGrpc) throws Http2Exception {
        if (!isGrpc) {
            contextBeforeGrpc.close();
            throw Http2Exception.connectionError(Http2Error.PROTOCOL_ERROR, "its response is not gRPC");
        }
    }
}
