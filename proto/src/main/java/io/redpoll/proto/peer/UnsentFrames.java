package io.redpoll.proto.peer;

import io.netty.buffer.ByteBufHolder;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;

/// Charges the frames that gRPC has written, until the socket has taken them. Sits behind gRPC's handler, and runs on
/// the connection's event loop.
///
/// gRPC limits only the bytes of each call that wait for a peer that does not read. A short message takes forty times
/// as much heap, and there can be thousands of calls.
final class UnsentFrames extends ChannelOutboundHandlerAdapter {
    /// The frames are charged in groups of this many, so that a connection that keeps up takes no lock.
    private static final int FRAMES_IN_A_CHARGE = 32;

    private static final int CHARGE_BYTES = FRAMES_IN_A_CHARGE * InboundFrames.BUFFER_OVERHEAD_BYTES;

    /// Likewise, their bytes are charged in steps of this size.
    private static final int STEP_BYTES = 2 << 10;

    /// The sender of a larger message has checked the memory. That message may exceed the limit of all connections.
    private static final int CHARGED_BYTES_MAX = 128 << 10;

    private final PeerMemory.Usage usage;
    private long count;
    private long unsentBytes;

    UnsentFrames(PeerMemory.Usage usage) {
        this.usage = usage;
    }

    @Override
    public void write(ChannelHandlerContext context, Object frame, ChannelPromise promise) {
        int length = frame instanceof ByteBufHolder data ? data.content().readableBytes() : 0;
        int bytes = length <= CHARGED_BYTES_MAX ? length : 0;
        var written = promise.unvoid();
        context.write(frame, written);
        add(1, bytes); // after the write, because a charge may close the connection
        written.addListener(_ -> add(-1, -bytes));
    }

    private void add(int frames, int bytes) {
        long groups = (count + frames) / FRAMES_IN_A_CHARGE - count / FRAMES_IN_A_CHARGE;
        long steps = (unsentBytes + bytes) / STEP_BYTES - unsentBytes / STEP_BYTES;
        count += frames;
        unsentBytes += bytes;
        if (groups != 0 || steps != 0) {
            usage.charge(groups * CHARGE_BYTES, steps * STEP_BYTES);
        }
    }
}
