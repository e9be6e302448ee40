package io.redpoll.proto.peer;

import io.netty.buffer.ByteBufHolder;
import io.netty.channel.ChannelFutureListener;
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

    /// The bytes of a smaller frame count as a part of its overhead.
    private static final int CHARGED_BYTES_MIN = 1 << 10;

    /// The sender of a larger message has checked the memory. That message may exceed the limit of all connections.
    private static final int CHARGED_BYTES_MAX = 128 << 10;

    private final PeerMemory.Usage usage;
    private final ChannelFutureListener whenSent = _ -> sent();
    private int count;

    UnsentFrames(PeerMemory.Usage usage) {
        this.usage = usage;
    }

    @Override
    public void write(ChannelHandlerContext context, Object frame, ChannelPromise promise) {
        boolean completesGroup = ++count % FRAMES_IN_A_CHARGE == 0;
        int bytes = frame instanceof ByteBufHolder data ? data.content().readableBytes() : 0;
        var written = promise.unvoid().addListener(whenSent);
        context.write(frame, written);
        if (bytes >= CHARGED_BYTES_MIN && bytes <= CHARGED_BYTES_MAX) {
            written.addListener(_ -> usage.charge(0, -bytes));
            usage.charge(0, bytes);
        }
        if (completesGroup) {
            usage.charge(CHARGE_BYTES, 0);
        }
    }

    private void sent() {
        if (count-- % FRAMES_IN_A_CHARGE == 0) {
            usage.charge(-CHARGE_BYTES, 0);
        }
    }
}
