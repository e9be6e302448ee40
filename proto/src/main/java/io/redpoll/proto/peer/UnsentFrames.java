package io.redpoll.proto.peer;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufHolder;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/// Charges the frames that gRPC has written, until the socket has taken them or they are freed. That can be long after
/// the end of their call. Sits behind gRPC's handler, and runs on the connection's event loop.
///
/// gRPC limits only the bytes of each call that wait for a peer that does not read. A short message takes forty times
/// as much heap, and there can be thousands of calls.
final class UnsentFrames extends ChannelDuplexHandler {
    /// The frames are charged in groups of this many, so that a connection that keeps up takes no lock.
    private static final int FRAMES_PER_CHARGE_STEP = 32;

    private static final int HEAP_BYTES_PER_CHARGE_STEP = FRAMES_PER_CHARGE_STEP * InboundFrames.BUFFER_OVERHEAD_BYTES;

    /// Likewise, their bytes are charged in steps of this size.
    private static final int NATIVE_CHARGE_STEP_BYTES = 2 << 10;

    /// The sender of a larger message checks the memory while its call runs. That message may exceed the limit of all
    /// connections.
    private static final int SMALL_FRAME_BYTES_MAX = 128 << 10;

    /// The heap of a call's status, with the longest trailers that a server may send.
    private static final int HEAP_BYTES_PER_ENDED_STREAM = 72 << 10;

    private final PeerMemory.Usage memoryUsage;
    private final ChannelHandlerContext grpcContext;
    private final Http2Connection connection;
    private long unsentFrameCount;
    private long unsentBytes;
    private int endedStreamCount;

    /// The large frames that are not included in [#unsentBytes].
    private final Set<LargeFrame> unchargedLargeFrames = new HashSet<>();

    /// Whether a stream has closed since the last check.
    private boolean hasStreamClosedSinceCheck;

    /// Not a record, because two frames are never equal.
    private static final class LargeFrame {
        final ByteBuf content;
        final int originalLength;

        LargeFrame(ByteBuf content, int originalLength) {
            this.content = content;
            this.originalLength = originalLength;
        }

        /// Whether a slice of it may be in the socket's queue, and so keep all of it.
        boolean isPartlyWritten() {
            return content.readableBytes() < originalLength;
        }
    }

    /// @param grpcContext the context of an [Http2ConnectionHandler]
    UnsentFrames(PeerMemory.Usage memoryUsage, ChannelHandlerContext grpcContext) {
        this.memoryUsage = memoryUsage;
        this.grpcContext = grpcContext;
        this.connection = ((Http2ConnectionHandler) grpcContext.handler()).connection();
        connection.addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream stream) {
                hasStreamClosedSinceCheck |= !unchargedLargeFrames.isEmpty();
                if (endedStreamCount > 0) { // if it was another stream, the next read corrects that
                    endedStreamCount--;
                    memoryUsage.chargeAndEvictIfFull(-HEAP_BYTES_PER_ENDED_STREAM, 0);
                }
            }
        });
    }

    @Override
    public void write(ChannelHandlerContext context, Object frame, ChannelPromise promise) throws Http2Exception {
        var content = frame instanceof ByteBufHolder data ? data.content() : Unpooled.EMPTY_BUFFER;
        int length = content.readableBytes();
        var largeFrame = length > SMALL_FRAME_BYTES_MAX ? new LargeFrame(content, length) : null;
        if (largeFrame != null) {
            unchargedLargeFrames.add(largeFrame);
        }
        var writePromise = promise.unvoid();
        context.write(frame, writePromise);
        adjustUnsentAndCharge(
                1, largeFrame == null ? length : 0); // after the write, because a charge may close the connection
        writePromise.addListener(result -> {
            adjustUnsentAndCharge(-1, largeFrame != null && unchargedLargeFrames.remove(largeFrame) ? 0 : -length);
            if (!result.isSuccess() && length > 0 && !memoryUsage.isClosed()) {
                context.executor().execute(() -> chargeDiscardedFrame(content, length));
            }
        });
        chargeFramesOfEndedCalls();
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) throws Http2Exception {
        chargeFramesOfEndedCalls();
        chargeEndedStreams(context);
        context.fireChannelReadComplete();
    }

    /// A client keeps the status of a call until the socket has taken the reset of its stream.
    private void chargeEndedStreams(ChannelHandlerContext context) throws Http2Exception {
        var outboundBuffer = context.channel().unsafe().outboundBuffer();
        int previousEndedStreamCount = endedStreamCount;
        endedStreamCount = 0;
        if (!connection.isServer() && outboundBuffer != null && !outboundBuffer.isEmpty()) {
            connection.forEachActiveStream(stream -> {
                endedStreamCount += stream.state().remoteSideOpen() ? 0 : 1;
                return true;
            });
        }
        if (endedStreamCount != previousEndedStreamCount) {
            memoryUsage.chargeAndEvictIfFull(
                    (long) (endedStreamCount - previousEndedStreamCount) * HEAP_BYTES_PER_ENDED_STREAM, 0);
        }
    }

    /// A slice in the socket's queue keeps the whole frame. An empty write shows when that queue has passed.
    private void chargeDiscardedFrame(ByteBuf content, int length) {
        if (content.refCnt() > 0) {
            grpcContext.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(_ -> adjustUnsentAndCharge(-1, -length));
            adjustUnsentAndCharge(1, length);
        }
    }

    /// A frame does not tell its call, so each one is charged that may belong to a call that has ended.
    private void chargeFramesOfEndedCalls() throws Http2Exception {
        if (unchargedLargeFrames.isEmpty()) {
            return;
        }
        var flowController = connection.remote().flowController();
        if (anyActiveStreamMatches(stream -> hasEnded(stream) && flowController.hasFlowControlled(stream))) {
            chargeLargeFrames(_ -> true);
        } else if (hasStreamClosedSinceCheck || anyActiveStreamMatches(this::hasEnded)) {
            chargeLargeFrames(LargeFrame::isPartlyWritten);
        }
        hasStreamClosedSinceCheck = false;
    }

    private boolean anyActiveStreamMatches(Predicate<Http2Stream> condition) throws Http2Exception {
        return connection.forEachActiveStream(stream -> !condition.test(stream)) != null;
    }

    /// A stream keeps its frames until its reset is written, and those of a request even after the response.
    private boolean hasEnded(Http2Stream stream) {
        return stream.isResetSent()
                || (!connection.isServer() && !stream.state().remoteSideOpen());
    }

    private void chargeLargeFrames(Predicate<LargeFrame> condition) {
        var frames = unchargedLargeFrames.stream().filter(condition).toList();
        frames.forEach(unchargedLargeFrames::remove);
        adjustUnsentAndCharge(
                0, frames.stream().mapToLong(frame -> frame.originalLength).sum());
    }

    private void adjustUnsentAndCharge(int frameCountDelta, long bytesDelta) {
        long heapStepDelta = (unsentFrameCount + frameCountDelta) / FRAMES_PER_CHARGE_STEP
                - unsentFrameCount / FRAMES_PER_CHARGE_STEP;
        long nativeStepDelta =
                (unsentBytes + bytesDelta) / NATIVE_CHARGE_STEP_BYTES - unsentBytes / NATIVE_CHARGE_STEP_BYTES;
        unsentFrameCount += frameCountDelta;
        unsentBytes += bytesDelta;
        if (heapStepDelta != 0 || nativeStepDelta != 0) {
            memoryUsage.chargeAndEvictIfFull(
                    heapStepDelta * HEAP_BYTES_PER_CHARGE_STEP, nativeStepDelta * NATIVE_CHARGE_STEP_BYTES);
        }
    }
}
