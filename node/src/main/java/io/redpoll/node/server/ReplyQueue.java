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
    private static final int LARGE_REPLY_CHUNK_BYTES = 128 * 1024;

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

    /// @param sendCondition the condition that must be met before the bytes are sent; null for none
    private record Reply(ReplyGate.@Nullable Condition sendCondition, ByteBuf bytes) {
        boolean isSendable() {
            return sendCondition == null || sendCondition.isMet();
        }
    }

    private final Channel channel;
    private final EventLoop loop;
    private final SocketWriter socketWriter;
    private final Runnable onRepliesSent;
    private final Queue<Reply> waitingReplies = new ArrayDeque<>();

    /// The size of the buffers in `waitingReplies`. Changed by the event loop only.
    private final AtomicLong waitingBytes = new AtomicLong();

    /// The rest of the large buffers: their unused and their sent parts. Changed by the event loop only.
    private final AtomicLong unusedLargeBufferBytes = new AtomicLong();

    private boolean isSendingLargeReplyChunk;

    /// The condition with which this queue is registered as the waiter; null if there is none.
    private ReplyGate.@Nullable Condition awaitedCondition;

    private boolean isClosed;

    /// @param onRepliesSent called after each attempt to send replies that had to wait
    ReplyQueue(Channel channel, Runnable onRepliesSent) {
        this.channel = channel;
        this.loop = channel.eventLoop();
        this.socketWriter = new SocketWriter(channel);
        this.onRepliesSent = onRepliesSent;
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
        return waitingBytes.get() + unusedLargeBufferBytes.get() + socketWriter.queuedCapacityBytes();
    }

    /// Sends a reply after all earlier ones.
    ///
    /// @param replyBuffer the reply; the queue releases the buffer
    /// @param sendCondition a [ReplyGate] condition that is not met yet and that the reply must wait for; null if
    ///     there is none
    void send(ByteBuf replyBuffer, ReplyGate.@Nullable Condition sendCondition) {
        if (isClosed) {
            replyBuffer.release();
            return;
        }
        if (sendCondition == null && waitingReplies.isEmpty() && !isLargeBuffer(replyBuffer)) {
            socketWriter.write(replyBuffer);
            return;
        }
        waitingBytes.addAndGet(accountedBytes(replyBuffer));
        if (isLargeBuffer(replyBuffer)) {
            unusedLargeBufferBytes.addAndGet(replyBuffer.capacity() - accountedBytes(replyBuffer));
        }
        waitingReplies.add(new Reply(sendCondition, replyBuffer));
        sendWaitingReplies();
    }

    private static boolean isLargeBuffer(ByteBuf replyBuffer) {
        return replyBuffer.capacity() >= LARGE_BUFFER_BYTES_MIN;
    }

    /// The memory that a buffer counts for: its capacity or, if it is large, only the part that is not sent yet.
    private static int accountedBytes(ByteBuf replyBuffer) {
        return isLargeBuffer(replyBuffer) ? replyBuffer.readableBytes() : replyBuffer.capacity();
    }

    private void continueSending() {
        sendWaitingReplies();
        onRepliesSent.run();
    }

    private void sendWaitingReplies() {
        boolean hasSent = false;
        for (var nextReply = waitingReplies.peek();
                nextReply != null && !isSendingLargeReplyChunk && nextReply.isSendable();
                nextReply = waitingReplies.peek()) {
            hasSent = true;
            if (isLargeBuffer(nextReply.bytes())) {
                sendLargeReplyChunk(nextReply.bytes());
            } else {
                waitingReplies.remove();
                waitingBytes.addAndGet(-accountedBytes(nextReply.bytes()));
                socketWriter.enqueue(nextReply.bytes());
            }
        }
        if (hasSent) {
            channel.flush();
        }
        var firstHeldReply = waitingReplies.peek();
        if (firstHeldReply != null
                && firstHeldReply.sendCondition() != null
                && !isSendingLargeReplyChunk
                && awaitedCondition == null) {
            awaitedCondition = firstHeldReply.sendCondition();
            firstHeldReply.sendCondition().notifyWhenMet(this);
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
    private void sendLargeReplyChunk(ByteBuf replyBuffer) {
        int length = Math.min(LARGE_REPLY_CHUNK_BYTES, replyBuffer.readableBytes());
        var chunk = replyBuffer.readRetainedSlice(length);
        waitingBytes.addAndGet(-length);
        unusedLargeBufferBytes.addAndGet(length);
        isSendingLargeReplyChunk = true;
        boolean isLastChunk = !replyBuffer.isReadable();
        if (isLastChunk) {
            waitingReplies.remove();
        }
        channel.write(chunk).addListener(done -> {
            isSendingLargeReplyChunk = false;
            if (isLastChunk && !done.isSuccess()) {
                replyBuffer.release(); // the client may have been closed for this memory
            } else if (isLastChunk) {
                unusedLargeBufferBytes.addAndGet(isClosed ? 0 : -replyBuffer.capacity());
                releaseInBackground(replyBuffer);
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
        unusedLargeBufferBytes.set(0);
    }
}
