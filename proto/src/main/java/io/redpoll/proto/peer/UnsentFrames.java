package io.redpoll.proto.peer;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;

/// Charges the frames that gRPC has written, until the socket has taken them or they are freed. That can be long after
/// the end of their call. Sits behind gRPC's handler, and runs on the connection's event loop.
///
/// gRPC limits only the bytes of each call that wait for a peer that does not read. A short message takes forty times
/// as much heap, and there can be thousands of calls.
final class UnsentFrames extends ChannelDuplexHandler {
    /// The frames are charged in groups of this many, so that a connection that keeps up takes no lock.
    private static final int FRAMES_IN_A_CHARGE = 32;

    private static final int CHARGE_BYTES = FRAMES_IN_A_CHARGE * InboundFrames.BUFFER_OVERHEAD_BYTES;

    /// Likewise, their bytes are charged in steps of this size.
    private static final int STEP_BYTES = 2 << 10;

    /// The sender of a larger message checks the memory while its call runs. That message may exceed the limit of all
    /// connections.
    private static final int SMALL_BYTES_MAX = 128 << 10;

    private final PeerMemory.Usage usage;
    private final ChannelHandlerContext grpcContext;
    private final Http2Connection connection;
    private long count;
    private long unsentBytes;
    private long largeBytes;

    /// The part of [#largeBytes] that is included in [#unsentBytes].
    private long chargedLargeBytes;

    /// @param grpcContext the context of an [Http2ConnectionHandler]
    UnsentFrames(PeerMemory.Usage usage, ChannelHandlerContext grpcContext) {
        this.usage = usage;
        this.grpcContext = grpcContext;
        this.connection = ((Http2ConnectionHandler) grpcContext.handler()).connection();
    }

    @Override
    public void write(ChannelHandlerContext context, Object frame, ChannelPromise promise) throws Http2Exception {
        var content = frame instanceof ByteBufHolder data ? data.content() : Unpooled.EMPTY_BUFFER;
        int length = content.readableBytes();
        var written = promise.unvoid();
        context.write(frame, written);
        // After the write, because a charge may close the connection.
        boolean isLarge = length > SMALL_BYTES_MAX;
        largeBytes += isLarge ? length : 0;
        add(1, isLarge ? 0 : length);
        written.addListener(result -> {
            if (result.isSuccess() || length == 0 || usage.isClosed()) {
                release(length);
            } else {
                context.executor().execute(() -> releaseDiscarded(content, length));
            }
        });
        chargeEndedCalls();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) throws Http2Exception {
        chargeEndedCalls();
        context.fireChannelReadComplete();
    }

    private void release(int length) {
        if (length <= SMALL_BYTES_MAX) {
            add(-1, -length);
            return;
        }
        largeBytes -= length;
        add(-1, 0);
        chargeLarge(Math.min(chargedLargeBytes, largeBytes));
    }

    /// A slice in the socket's queue keeps the whole frame. An empty write shows when that queue has passed.
    private void releaseDiscarded(ByteBuf content, int length) {
        boolean isKept = content.refCnt() > 0;
        release(length);
        if (isKept) {
            grpcContext.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(_ -> add(-1, -length));
            add(1, length);
        }
    }

    /// A frame does not tell its call, so all large ones count while a call that has ended keeps any.
    private void chargeEndedCalls() throws Http2Exception {
        if (largeBytes > 0) {
            boolean isAnyKept = connection.forEachActiveStream(stream -> !keepsFramesOfEndedCall(stream)) != null;
            chargeLarge(isAnyKept ? largeBytes : 0);
        }
    }

    /// A stream keeps its frames until its reset is written, and those of a request even after the response.
    private boolean keepsFramesOfEndedCall(Http2Stream stream) {
        boolean hasEnded = stream.isResetSent()
                || (!connection.isServer() && !stream.state().remoteSideOpen());
        return hasEnded && connection.remote().flowController().hasFlowControlled(stream);
    }

    private void chargeLarge(long bytes) {
        long moreBytes = bytes - chargedLargeBytes;
        chargedLargeBytes = bytes;
        add(0, moreBytes);
    }

    private void add(int frames, long bytes) {
        long groups = (count + frames) / FRAMES_IN_A_CHARGE - count / FRAMES_IN_A_CHARGE;
        long steps = (unsentBytes + bytes) / STEP_BYTES - unsentBytes / STEP_BYTES;
        count += frames;
        unsentBytes += bytes;
        if (groups != 0 || steps != 0) {
            usage.charge(groups * CHARGE_BYTES, steps * STEP_BYTES);
        }
    }
}
