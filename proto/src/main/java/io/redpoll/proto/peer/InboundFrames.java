package io.redpoll.proto.peer;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledDirectByteBuf;
import io.netty.buffer.UnpooledHeapByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.ssl.SslHandler;
import io.redpoll.platform.process.MemoryCeiling;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Gives gRPC each HTTP/2 frame in a buffer of its own, which is charged until gRPC releases it. Otherwise one byte of
/// an incomplete message could keep a whole read buffer. Runs on the connection's event loop.
///
/// Flow control counts bytes, but many small frames cost much more than their bytes. So reading pauses while gRPC holds
/// too many of them.
///
/// gRPC merges a run of small frames into a copy on the heap when a large frame follows, and releases them. It keeps
/// the large frame as long as that copy, so the large frame takes over their charges. Only a cancelled call can keep a
/// copy longer: see [PeerMemory.Usage#recordFrameCopy].
final class InboundFrames extends ChannelDuplexHandler {
    // RFC 9113: after the preface, each frame has a header that begins with the length of its payload, in 24 bits.
    private static final int HTTP2_PREFACE_BYTES = 24;
    private static final int FRAME_HEADER_BYTES = 9;
    private static final int FRAME_BYTES_MAX = FRAME_HEADER_BYTES + (16 << 10);

    /// The heap of the objects around a buffer that waits in a queue. Half of it is for the buffer itself.
    static final int BUFFER_OVERHEAD_BYTES = 352;

    /// Frames up to this size are on the heap, which is faster to allocate.
    private static final int HEAP_FRAME_BYTES_MAX = 128;

    /// gRPC may hold this many frames, and one more for each [#AVERAGE_FRAME_BYTES_MIN] in them.
    private static final int HELD_SMALL_FRAMES_MAX = 48;

    private static final int AVERAGE_FRAME_BYTES_MIN = 4 << 10;

    /// A shorter frame is never large for gRPC's `CompositeReadableBuffer`.
    private static final int LARGE_FRAME_BYTES_MIN = FRAME_HEADER_BYTES + 1024;

    /// A longer frame is always large, even with the most padding.
    private static final int COPIED_FRAME_BYTES_MAX = LARGE_FRAME_BYTES_MIN + 256;

    /// gRPC copies a run of 1,000 small frames at once, and no frame could take over their charges.
    static final int HELD_COPYABLE_FRAMES_MAX = 900;

    /// gRPC may queue a task for each frame, and these tasks are not charged.
    static final int OUTGOING_FRAMES_PER_YIELD = 32;

    /// One turn of a connection could otherwise have over 100,000 frames, and delay the others for 20 ms.
    static final int INCOMING_FRAMES_PER_YIELD = 1_024;

    /// The tasks of a peer's new calls keep these calls alive, also if the connection is closed to make room.
    static final int NEW_CALLS_PER_YIELD = 4;

    /// A connection that never yields can get replies to 80,000 frames in one turn.
    private static final int UNCHARGED_WRITES_MAX = 256;

    /// The interval of probes while reading is paused.
    private static final long PROBE_INTERVAL_MS = 1_000;

    /// A type of frames that is not defined, so that the peer must ignore them (RFC 9113, section 5.5).
    private static final int PROBE_FRAME_TYPE = 0xbb;

    private final PeerMemory.Usage memoryUsage;
    private final boolean isOutgoingConnection;
    private final int framesPerYield;
    private final InboundStreams streams;

    /// How many bytes the frames that gRPC holds lack to reach the average.
    private final AtomicLong heldFramesShortfallBytes = new AtomicLong();

    /// How many of the frames that gRPC holds it may still copy.
    private final AtomicInteger heldCopyableFrameCount = new AtomicInteger();

    /// The charge of the large frame that gRPC gets just now.
    private @Nullable FrameCharge currentLargeFrameCharge;

    private final AtomicBoolean isReadingPaused = new AtomicBoolean();
    private ByteBuf unreadBuffer = Unpooled.EMPTY_BUFFER;
    private @Nullable Future<?> scheduledProbe;
    private boolean hasReadPreface;
    private boolean isUnsentFramesHandlerInstalled;
    private int framesSinceYield;
    private int callsSinceYield;
    private boolean isEncrypted;
    private int pendingTlsWrites;
    private int unflushedWrites;

    /// The peak since the last charge.
    private int pendingTlsWritesPeak;

    private final ChannelFutureListener onTlsWriteCompleted = _ -> pendingTlsWrites--;
    private long chargedQueueHeapBytes;
    private long chargedQueueNativeBytes;

    InboundFrames(PeerMemory.Usage memoryUsage) {
        this(memoryUsage, false, INCOMING_FRAMES_PER_YIELD);
    }

    private InboundFrames(PeerMemory.Usage memoryUsage, boolean isOutgoingConnection, int framesPerYield) {
        this.memoryUsage = memoryUsage;
        this.isOutgoingConnection = isOutgoingConnection;
        this.framesPerYield = framesPerYield;
        this.streams = new InboundStreams(memoryUsage, isOutgoingConnection);
        this.hasReadPreface = isOutgoingConnection;
    }

    /// For an outgoing connection: a server sends only frames.
    ///
    /// @param yieldsToTasks whether the loop's tasks run after each [#OUTGOING_FRAMES_PER_YIELD] frames. Frames
    ///     that wait for them are lost if the connection ends
    static InboundFrames forOutgoingConnection(PeerMemory.Usage usage, boolean yieldsToTasks) {
        return new InboundFrames(usage, true, yieldsToTasks ? OUTGOING_FRAMES_PER_YIELD : Integer.MAX_VALUE);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        isEncrypted = context.pipeline().get(SslHandler.class) != null;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        var received = (ByteBuf) message;
        MemoryCeiling.measureIfDue();
        if (!memoryUsage.isClosed()) {
            if (!unreadBuffer.isReadable()) {
                unreadBuffer = context.alloc().directBuffer(received.readableBytes());
            }
            unreadBuffer.discardSomeReadBytes().writeBytes(received);
        }
        received.release();
        passFramesToGrpc(context);
        var grpcContext =
                isUnsentFramesHandlerInstalled ? null : context.pipeline().context(Http2ConnectionHandler.class);
        if (grpcContext != null) {
            isUnsentFramesHandlerInstalled = true;
            context.pipeline().addLast(new UnsentFrames(memoryUsage, grpcContext));
        }
    }

    private void passFramesToGrpc(ChannelHandlerContext context) {
        while (unreadBuffer.readableBytes() >= FRAME_HEADER_BYTES
                && !memoryUsage.isClosed()
                && !mustYield()
                && !pauseIfGrpcHoldsTooMuch()) {
            int frameBytes = hasReadPreface
                    ? FRAME_HEADER_BYTES + unreadBuffer.getUnsignedMedium(unreadBuffer.readerIndex())
                    : HTTP2_PREFACE_BYTES;
            if (frameBytes > FRAME_BYTES_MAX) {
                context.close();
                break;
            }
            if (frameBytes > unreadBuffer.readableBytes()) {
                break;
            }
            int previousNewestStreamId = streams.newestStreamId();
            if (hasReadPreface && !streams.tryAcceptFrame(unreadBuffer)) {
                context.close();
                break;
            }
            hasReadPreface = true;
            passFrameToGrpc(context, frameBytes);
            if (unflushedWrites > UNCHARGED_WRITES_MAX) {
                updateChargeForIoBuffers(context);
            }
            framesSinceYield++;
            callsSinceYield += streams.newestStreamId() == previousNewestStreamId ? 0 : 1;
            if (mustYield()) {
                // With execute(), Netty would run these tasks for up to a second before any timer or socket.
                var _ = context.executor().schedule(() -> resumeReading(context), 0, TimeUnit.NANOSECONDS);
            }
        }
        if (!unreadBuffer.isReadable()) {
            releaseUnreadBuffer();
        }
        context.channel().config().setAutoRead(!isReadingPaused.get() && !mustYield());
        scheduleProbeIfPaused(context);
    }

    /// A server gets no probes, because a replica must read the last writes of a master that has crashed.
    private void scheduleProbeIfPaused(ChannelHandlerContext context) {
        if (isReadingPaused.get() && !isOutgoingConnection && scheduledProbe == null && !context.isRemoved()) {
            scheduledProbe =
                    context.executor().schedule(() -> sendProbe(context), PROBE_INTERVAL_MS, TimeUnit.MILLISECONDS);
        }
    }

    /// A socket that is not read reports neither its end nor an error. Writing to it does, and closes the channel.
    private void sendProbe(ChannelHandlerContext context) {
        if (!isReadingPaused.get()) {
            scheduledProbe = null;
            return;
        }
        var frame = context.alloc().buffer(FRAME_HEADER_BYTES);
        frame.writeMedium(0).writeByte(PROBE_FRAME_TYPE).writeByte(0).writeInt(0);
        context.writeAndFlush(frame).addListener(written -> {
            scheduledProbe = null;
            if (written.isSuccess()) {
                scheduleProbeIfPaused(context);
            } else {
                context.close();
            }
        });
    }

    private void passFrameToGrpc(ChannelHandlerContext context, int length) {
        var charge = new FrameCharge(context, length);
        var frame =
                allocateFrame(context, charge).writeBytes(unreadBuffer, length).retain(); // its charge may still grow
        currentLargeFrameCharge = length >= LARGE_FRAME_BYTES_MIN ? charge : null;
        try {
            ScopedValue.where(CallCharges.CURRENT_INBOUND_STREAMS, streams).run(() -> context.fireChannelRead(frame));
        } finally {
            currentLargeFrameCharge = null;
            frame.release();
        }
        if (charge.bytesCopiedByGrpc > 0) {
            memoryUsage.recordFrameCopy(charge.bytesCopiedByGrpc);
        }
    }

    private boolean mustYield() {
        return framesSinceYield == framesPerYield || callsSinceYield == NEW_CALLS_PER_YIELD;
    }

    private void resetYieldCounters() {
        framesSinceYield = 0;
        callsSinceYield = 0;
    }

    private void resumeReading(ChannelHandlerContext context) {
        resetYieldCounters();
        passFramesToGrpc(context);
        channelReadComplete(context);
    }

    /// Sets the flag before the check, so that a thread that releases a frame at the same time cannot miss it.
    private boolean pauseIfGrpcHoldsTooMuch() {
        if (grpcHoldsTooManyFrames()) {
            isReadingPaused.set(true);
            return grpcHoldsTooManyFrames() || !isReadingPaused.compareAndSet(true, false);
        }
        return false;
    }

    private boolean grpcHoldsTooManyFrames() {
        return heldFramesShortfallBytes.get() > HELD_SMALL_FRAMES_MAX * AVERAGE_FRAME_BYTES_MIN
                || heldCopyableFrameCount.get() >= HELD_COPYABLE_FRAMES_MAX;
    }

    private static ByteBuf allocateFrame(ChannelHandlerContext context, FrameCharge charge) {
        int length = charge.frameBytes;
        if (length <= HEAP_FRAME_BYTES_MAX) {
            return new UnpooledHeapByteBuf(context.alloc(), length, length) {
                @Override
                protected void deallocate() {
                    super.deallocate();
                    charge.release();
                }
            };
        }
        return new UnpooledDirectByteBuf(context.alloc(), length, length) {
            @Override
            protected void deallocate() {
                super.deallocate();
                charge.release();
            }
        };
    }

    /// What a frame counts until gRPC releases it, with the small frames before it that gRPC has copied.
    private final class FrameCharge {
        private final ChannelHandlerContext context;
        private final int frameBytes;
        private int heapBytes = BUFFER_OVERHEAD_BYTES;
        private int shortfallFromAverageBytes;
        private int bytesCopiedByGrpc;

        FrameCharge(ChannelHandlerContext context, int frameBytes) {
            this.context = context;
            this.frameBytes = frameBytes;
            shortfallFromAverageBytes = AVERAGE_FRAME_BYTES_MIN - frameBytes;
            heldFramesShortfallBytes.addAndGet(shortfallFromAverageBytes);
            if (mayBeCopiedByGrpc()) {
                heldCopyableFrameCount.incrementAndGet();
            }
            memoryUsage.chargeAndEvictIfFull(heapBytes, frameBytes);
        }

        private boolean mayBeCopiedByGrpc() {
            return frameBytes <= COPIED_FRAME_BYTES_MAX;
        }

        /// Called on any thread.
        void release() {
            if (mayBeCopiedByGrpc()) {
                heldCopyableFrameCount.decrementAndGet();
            }
            var largeFrameCharge =
                    mayBeCopiedByGrpc() && context.executor().inEventLoop() ? currentLargeFrameCharge : null;
            if (largeFrameCharge != null) {
                largeFrameCharge.heapBytes += heapBytes + frameBytes - BUFFER_OVERHEAD_BYTES;
                largeFrameCharge.shortfallFromAverageBytes += shortfallFromAverageBytes;
                largeFrameCharge.bytesCopiedByGrpc += frameBytes;
                memoryUsage.chargeAndEvictIfFull(frameBytes - BUFFER_OVERHEAD_BYTES, -frameBytes);
            } else {
                heldFramesShortfallBytes.addAndGet(-shortfallFromAverageBytes);
                memoryUsage.chargeAndEvictIfFull(-heapBytes, -frameBytes);
            }
            if (!memoryUsage.isClosed() && !grpcHoldsTooManyFrames() && isReadingPaused.compareAndSet(true, false)) {
                context.executor().execute(() -> resumeReading(context));
            }
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (!mustYield()) { // the tasks run before the next read
            resetYieldCounters();
        }
        context.fireChannelReadComplete();
        updateChargeForIoBuffers(context);
    }

    /// Charges the queues in both directions. Replies to control frames wait there if the peer does not read.
    private void updateChargeForIoBuffers(ChannelHandlerContext context) {
        var outboundBuffer = context.channel().unsafe().outboundBuffer();
        if (outboundBuffer != null) { // null if the channel is closed
            long heapBytes = (long) Math.max(outboundBuffer.size() + unflushedWrites, pendingTlsWritesPeak)
                    * BUFFER_OVERHEAD_BYTES;
            pendingTlsWritesPeak = pendingTlsWrites;
            long nativeBytes = outboundBuffer.totalPendingWriteBytes() + unreadBuffer.capacity();
            memoryUsage.chargeAndEvictIfFull(heapBytes - chargedQueueHeapBytes, nativeBytes - chargedQueueNativeBytes);
            chargedQueueHeapBytes = heapBytes;
            chargedQueueNativeBytes = nativeBytes;
        }
    }

    /// Counts unfinished writes, because TLS merges them into one buffer, which keeps the promise of each.
    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        unflushedWrites++;
        if (isEncrypted && !promise.isVoid()) {
            pendingTlsWritesPeak = Math.max(pendingTlsWritesPeak, ++pendingTlsWrites);
            promise.addListener(onTlsWriteCompleted);
        }
        context.write(message, promise);
    }

    @Override
    public void flush(ChannelHandlerContext context) {
        unflushedWrites = 0;
        context.flush();
    }

    /// gRPC asks for more after each read.
    @Override
    public void read(ChannelHandlerContext context) {
        if (context.channel().config().isAutoRead()) {
            context.read();
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (scheduledProbe != null) {
            scheduledProbe.cancel(false);
        }
        releaseUnreadBuffer();
    }

    private void releaseUnreadBuffer() {
        unreadBuffer.release();
        unreadBuffer = Unpooled.EMPTY_BUFFER;
    }
}
