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
    private static final int PREFACE_BYTES = 24;
    private static final int HEADER_BYTES = 9;
    private static final int FRAME_BYTES_MAX = HEADER_BYTES + (16 << 10);

    /// The heap of the objects around a buffer that waits in a queue. Half of it is for the buffer itself.
    static final int BUFFER_OVERHEAD_BYTES = 352;

    /// Frames up to this size are on the heap, which is faster to allocate.
    private static final int HEAP_FRAME_BYTES_MAX = 128;

    /// gRPC may hold this many frames, and one more for each [#AVERAGE_FRAME_BYTES_MIN] in them.
    private static final int HELD_SMALL_FRAMES_MAX = 48;

    private static final int AVERAGE_FRAME_BYTES_MIN = 4 << 10;

    /// A shorter frame is never large for gRPC's `CompositeReadableBuffer`.
    private static final int LARGE_FRAME_BYTES_MIN = HEADER_BYTES + 1024;

    /// A longer frame is always large, even with the most padding.
    private static final int COPIED_FRAME_BYTES_MAX = LARGE_FRAME_BYTES_MIN + 256;

    /// gRPC copies a run of 1,000 small frames at once, and no frame could take over their charges.
    static final int COPYABLE_FRAMES_MAX = 900;

    /// gRPC may queue a task for each frame, and these tasks are not charged.
    static final int SERVER_FRAMES_PER_TURN_MAX = 32;

    /// One turn of a connection could otherwise have over 100,000 frames, and delay the others for 20 ms.
    static final int CLIENT_FRAMES_PER_TURN_MAX = 1_024;

    /// The tasks of a peer's new calls keep these calls alive, also if the connection is closed to make room.
    static final int CALLS_PER_TURN_MAX = 4;

    /// A connection that never yields can get replies to 80,000 frames in one turn.
    private static final int UNCHARGED_WRITES_MAX = 256;

    /// The interval of probes while reading is paused.
    private static final long PROBE_INTERVAL_MS = 1_000;

    /// A type of frames that is not defined, so that the peer must ignore them (RFC 9113, section 5.5).
    private static final int PROBE_FRAME_TYPE = 0xbb;

    private final PeerMemory.Usage memoryUsage;
    private final boolean isOutgoingConnection;
    private final int framesPerTurnMax;
    private final InboundStreams streams;

    /// How many bytes the frames that gRPC holds lack to reach the average.
    private final AtomicLong bytesBelowAverageMin = new AtomicLong();

    /// How many of the frames that gRPC holds it may still copy.
    private final AtomicInteger copyableFrameCount = new AtomicInteger();

    /// The charge of the large frame that gRPC gets just now.
    private @Nullable FrameCharge currentLargeFrameCharge;

    private final AtomicBoolean isReadingPaused = new AtomicBoolean();
    private ByteBuf unreadBuffer = Unpooled.EMPTY_BUFFER;
    private @Nullable Future<?> nextProbe;
    private boolean hasReadPreface;
    private boolean hasUnsentFramesHandler;
    private int framesSinceYield;
    private int callsSinceYield;
    private boolean isEncrypted;
    private int pendingTlsWrites;
    private int unflushedWrites;

    /// The peak since the last charge.
    private int pendingTlsWritesPeak;

    private final ChannelFutureListener onWritten = _ -> pendingTlsWrites--;
    private long queuedHeapBytes;
    private long queuedNativeBytes;

    InboundFrames(PeerMemory.Usage memoryUsage) {
        this(memoryUsage, false, CLIENT_FRAMES_PER_TURN_MAX);
    }

    private InboundFrames(PeerMemory.Usage memoryUsage, boolean isOutgoingConnection, int framesPerTurnMax) {
        this.memoryUsage = memoryUsage;
        this.isOutgoingConnection = isOutgoingConnection;
        this.framesPerTurnMax = framesPerTurnMax;
        this.streams = new InboundStreams(memoryUsage, isOutgoingConnection);
        this.hasReadPreface = isOutgoingConnection;
    }

    /// For an outgoing connection: a server sends only frames.
    ///
    /// @param yieldsToTasks whether the loop's tasks run after each [#SERVER_FRAMES_PER_TURN_MAX] frames. Frames
    ///     that wait for them are lost if the connection ends
    static InboundFrames forOutgoingConnection(PeerMemory.Usage usage, boolean yieldsToTasks) {
        return new InboundFrames(usage, true, yieldsToTasks ? SERVER_FRAMES_PER_TURN_MAX : Integer.MAX_VALUE);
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
        var grpc = hasUnsentFramesHandler ? null : context.pipeline().context(Http2ConnectionHandler.class);
        if (grpc != null) {
            hasUnsentFramesHandler = true;
            context.pipeline().addLast(new UnsentFrames(memoryUsage, grpc));
        }
    }

    private void passFramesToGrpc(ChannelHandlerContext context) {
        while (unreadBuffer.readableBytes() >= HEADER_BYTES
                && !memoryUsage.isClosed()
                && !mustYield()
                && !shouldPause()) {
            int length = hasReadPreface
                    ? HEADER_BYTES + unreadBuffer.getUnsignedMedium(unreadBuffer.readerIndex())
                    : PREFACE_BYTES;
            if (length > FRAME_BYTES_MAX) {
                context.close();
                break;
            }
            if (length > unreadBuffer.readableBytes()) {
                break;
            }
            int lastId = streams.newestStreamId();
            if (hasReadPreface && !streams.tryAcceptFrame(unreadBuffer)) {
                context.close();
                break;
            }
            hasReadPreface = true;
            passFrameToGrpc(context, length);
            if (unflushedWrites > UNCHARGED_WRITES_MAX) {
                chargeQueues(context);
            }
            framesSinceYield++;
            callsSinceYield += streams.newestStreamId() == lastId ? 0 : 1;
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
        if (isReadingPaused.get() && !isOutgoingConnection && nextProbe == null && !context.isRemoved()) {
            nextProbe = context.executor().schedule(() -> sendProbe(context), PROBE_INTERVAL_MS, TimeUnit.MILLISECONDS);
        }
    }

    /// A socket that is not read reports neither its end nor an error. Writing to it does, and closes the channel.
    private void sendProbe(ChannelHandlerContext context) {
        if (!isReadingPaused.get()) {
            nextProbe = null;
            return;
        }
        var frame = context.alloc().buffer(HEADER_BYTES);
        frame.writeMedium(0).writeByte(PROBE_FRAME_TYPE).writeByte(0).writeInt(0);
        context.writeAndFlush(frame).addListener(written -> {
            nextProbe = null;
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
            ScopedValue.where(CallCharges.CURRENT_STREAMS, streams).run(() -> context.fireChannelRead(frame));
        } finally {
            currentLargeFrameCharge = null;
            frame.release();
        }
        if (charge.copiedBytes > 0) {
            memoryUsage.recordFrameCopy(charge.copiedBytes);
        }
    }

    private boolean mustYield() {
        return framesSinceYield == framesPerTurnMax || callsSinceYield == CALLS_PER_TURN_MAX;
    }

    private void beginTurn() {
        framesSinceYield = 0;
        callsSinceYield = 0;
    }

    private void resumeReading(ChannelHandlerContext context) {
        beginTurn();
        passFramesToGrpc(context);
        channelReadComplete(context);
    }

    /// Sets the flag before the check, so that a thread that releases a frame at the same time cannot miss it.
    private boolean shouldPause() {
        if (grpcHoldsTooManyFrames()) {
            isReadingPaused.set(true);
            return grpcHoldsTooManyFrames() || !isReadingPaused.compareAndSet(true, false);
        }
        return false;
    }

    private boolean grpcHoldsTooManyFrames() {
        return bytesBelowAverageMin.get() > HELD_SMALL_FRAMES_MAX * AVERAGE_FRAME_BYTES_MIN
                || copyableFrameCount.get() >= COPYABLE_FRAMES_MAX;
    }

    private static ByteBuf allocateFrame(ChannelHandlerContext context, FrameCharge charge) {
        int length = charge.length;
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
        private final int length;
        private int heapBytes = BUFFER_OVERHEAD_BYTES;
        private int ownBytesBelowAverageMin;
        private int copiedBytes;

        FrameCharge(ChannelHandlerContext context, int length) {
            this.context = context;
            this.length = length;
            ownBytesBelowAverageMin = AVERAGE_FRAME_BYTES_MIN - length;
            bytesBelowAverageMin.addAndGet(ownBytesBelowAverageMin);
            if (mayBeCopiedByGrpc()) {
                copyableFrameCount.incrementAndGet();
            }
            memoryUsage.charge(heapBytes, length);
        }

        private boolean mayBeCopiedByGrpc() {
            return length <= COPIED_FRAME_BYTES_MAX;
        }

        /// Called on any thread.
        void release() {
            if (mayBeCopiedByGrpc()) {
                copyableFrameCount.decrementAndGet();
            }
            var large = mayBeCopiedByGrpc() && context.executor().inEventLoop() ? currentLargeFrameCharge : null;
            if (large != null) {
                large.heapBytes += heapBytes + length - BUFFER_OVERHEAD_BYTES;
                large.ownBytesBelowAverageMin += ownBytesBelowAverageMin;
                large.copiedBytes += length;
                memoryUsage.charge(length - BUFFER_OVERHEAD_BYTES, -length);
            } else {
                bytesBelowAverageMin.addAndGet(-ownBytesBelowAverageMin);
                memoryUsage.charge(-heapBytes, -length);
            }
            if (!memoryUsage.isClosed() && !grpcHoldsTooManyFrames() && isReadingPaused.compareAndSet(true, false)) {
                context.executor().execute(() -> resumeReading(context));
            }
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        if (!mustYield()) { // the tasks run before the next read
            beginTurn();
        }
        context.fireChannelReadComplete();
        chargeQueues(context);
    }

    /// Charges the queues in both directions. Replies to control frames wait there if the peer does not read.
    private void chargeQueues(ChannelHandlerContext context) {
        var unsent = context.channel().unsafe().outboundBuffer();
        if (unsent != null) { // null if the channel is closed
            long heapBytes =
                    (long) Math.max(unsent.size() + unflushedWrites, pendingTlsWritesPeak) * BUFFER_OVERHEAD_BYTES;
            pendingTlsWritesPeak = pendingTlsWrites;
            long nativeBytes = unsent.totalPendingWriteBytes() + unreadBuffer.capacity();
            memoryUsage.charge(heapBytes - queuedHeapBytes, nativeBytes - queuedNativeBytes);
            queuedHeapBytes = heapBytes;
            queuedNativeBytes = nativeBytes;
        }
    }

    /// Counts unfinished writes, because TLS merges them into one buffer, which keeps the promise of each.
    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        unflushedWrites++;
        if (isEncrypted && !promise.isVoid()) {
            pendingTlsWritesPeak = Math.max(pendingTlsWritesPeak, ++pendingTlsWrites);
            promise.addListener(onWritten);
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
        if (nextProbe != null) {
            nextProbe.cancel(false);
        }
        releaseUnreadBuffer();
    }

    private void releaseUnreadBuffer() {
        unreadBuffer.release();
        unreadBuffer = Unpooled.EMPTY_BUFFER;
    }
}
