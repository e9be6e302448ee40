package io.redpoll.node.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.redpoll.node.session.ReplyGate;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The replies that were not sent to a client yet. Replies that wait for a condition are held back, and a large
/// one is sent in pieces, so that other clients of the event loop are served in between. Belongs to the event
/// loop.
final class ReplyQueue implements ReplyGate.Waiter {
    private static final int PIECE_BYTES = 128 * 1024;

    /// A buffer of at least this size is sent in pieces. It is freed on another thread, because the operating system is
    /// slow to release so many pages.
    private static final int LARGE_BUFFER_BYTES_MIN = 1024 * 1024;

    /// If the other thread is this far behind, the event loop frees the buffer itself.
    private static final long PENDING_RELEASE_BYTES_MAX = 4 << 20;

    /// The large buffers of all clients that were sent, and wait for the other thread.
    private static final AtomicLong PENDING_RELEASE_BYTES = new AtomicLong();

    /// With more unsent data than this, the client counts as slow.
    private static final int WAITING_BYTES_MAX = 64 * 1024;

    /// The same for the number of replies that are held back, because each takes some heap, however short it is.
    private static final int WAITING_REPLIES_MAX = 8;

    /// @param condition the condition that must be met before the bytes are sent; null for none
    private record Reply(ReplyGate.@Nullable Condition condition, ByteBuf bytes) {
        boolean isSendable() {
            return condition == null || condition.isMet();
        }
    }

    private final Channel channel;
    private final EventLoop loop;
    private final SocketWriter socketWriter;
    private final Runnable onSent;
    private final Queue<Reply> waitingReplies = new ArrayDeque<>();

    /// The size of the buffers in `waitingReplies`. Changed by the event loop only.
    private final AtomicLong waitingBytes = new AtomicLong();

    /// The rest of the large buffers: their unused and their sent parts. Changed by the event loop only.
    private final AtomicLong largeBufferSlackBytes = new AtomicLong();

    private boolean isSendingPiece;

    /// The condition with which this queue is registered as the waiter; null if there is none.
    private ReplyGate.@Nullable Condition awaitedCondition;

    private boolean isClosed;

    /// @param onSent called after each attempt to send replies that had to wait
    ReplyQueue(Channel channel, Runnable onSent) {
        this.channel = channel;
        this.loop = channel.eventLoop();
        this.socketWriter = new SocketWriter(channel);
        this.onSent = onSent;
    }

    boolean isEmpty() {
        return waitingReplies.isEmpty();
    }

    /// Whether the client reads fast enough for more replies.
    boolean acceptsMoreReplies() {
        return waitingBytes.get() < WAITING_BYTES_MAX
                && waitingReplies.size() < WAITING_REPLIES_MAX
                && channel.isWritable();
    }

    /// Bytes of replies that are held back or not yet passed to the socket. From any thread.
    long waitingBytes() {
        return waitingBytes.get();
    }

    /// The memory of all buffers with unsent replies, also of those in Netty's queue. From any thread.
    long bufferCapacityBytes() {
        return waitingBytes.get() + largeBufferSlackBytes.get() + socketWriter.queuedCapacityBytes();
    }

    /// Sends a reply after all earlier ones.
    ///
    /// @param bytes the reply; the queue releases the buffer
    /// @param condition a [ReplyGate] condition that is not met yet and that the reply must wait for; null if there
    ///     is none
    void send(ByteBuf bytes, ReplyGate.@Nullable Condition condition) {
        if (isClosed) {
            bytes.release();
            return;
        }
        if (condition == null && waitingReplies.isEmpty() && !isLarge(bytes)) {
            socketWriter.write(bytes);
            return;
        }
        waitingBytes.addAndGet(accountedBytes(bytes));
        if (isLarge(bytes)) {
            largeBufferSlackBytes.addAndGet(bytes.capacity() - accountedBytes(bytes));
        }
        waitingReplies.add(new Reply(condition, bytes));
        sendWaitingReplies();
    }

    private static boolean isLarge(ByteBuf bytes) {
        return bytes.capacity() >= LARGE_BUFFER_BYTES_MIN;
    }

    /// The memory that a buffer counts for: its capacity or, if it is large, only the part that is not sent yet.
    private static int accountedBytes(ByteBuf bytes) {
        return isLarge(bytes) ? bytes.readableBytes() : bytes.capacity();
    }

    private void continueSending() {
        sendWaitingReplies();
        onSent.run();
    }

    private void sendWaitingReplies() {
        boolean hasSent = false;
        for (var next = waitingReplies.peek();
                next != null && !isSendingPiece && next.isSendable();
                next = waitingReplies.peek()) {
            hasSent = true;
            if (isLarge(next.bytes())) {
                sendPiece(next.bytes());
            } else {
                waitingReplies.remove();
                waitingBytes.addAndGet(-accountedBytes(next.bytes()));
                socketWriter.enqueue(next.bytes());
            }
        }
        if (hasSent) {
            channel.flush();
        }
        var held = waitingReplies.peek();
        if (held != null && held.condition() != null && !isSendingPiece && awaitedCondition == null) {
            awaitedCondition = held.condition();
            held.condition().notifyWhenMet(this);
        }
    }

    @Override
    public void onConditionMet() {
        loop.execute(this::resumeAfterConditionMet);
    }

    @Override
    public void onReplyLost() {
        channel.close();
    }

    private void resumeAfterConditionMet() {
        awaitedCondition = null;
        continueSending();
    }

    /// Sends the next piece of the first reply.
    private void sendPiece(ByteBuf bytes) {
        int length = Math.min(PIECE_BYTES, bytes.readableBytes());
        var piece = bytes.readRetainedSlice(length);
        waitingBytes.addAndGet(-length);
        largeBufferSlackBytes.addAndGet(length);
        isSendingPiece = true;
        boolean isLast = !bytes.isReadable();
        if (isLast) {
            waitingReplies.remove();
        }
        channel.write(piece).addListener(done -> {
            isSendingPiece = false;
            if (isLast && !done.isSuccess()) {
                bytes.release(); // the client may have been closed for this memory
            } else if (isLast) {
                largeBufferSlackBytes.addAndGet(isClosed ? 0 : -bytes.capacity());
                releaseInBackground(bytes);
            }
            if (!isClosed) {
                // Use schedule() instead of execute(), because the event loop runs all immediate tasks before it reads
                // from its clients again.
                loop.schedule(this::continueSending, 1, TimeUnit.NANOSECONDS);
            }
        });
    }

    private static void releaseInBackground(ByteBuf largeBuffer) {
        if (PENDING_RELEASE_BYTES.get() > PENDING_RELEASE_BYTES_MAX) {
            largeBuffer.release();
            return;
        }
        int capacity = largeBuffer.capacity();
        PENDING_RELEASE_BYTES.addAndGet(capacity);
        Thread.startVirtualThread(() -> {
            largeBuffer.release();
            PENDING_RELEASE_BYTES.addAndGet(-capacity);
        });
    }

    /// Called when the client has disconnected.
    void close() {
        isClosed = true;
        if (awaitedCondition != null) {
            awaitedCondition.cancel();
        }
        waitingReplies.forEach(reply -> reply.bytes().release());
        waitingReplies.clear();
        waitingBytes.set(0);
        largeBufferSlackBytes.set(0);
    }
}
