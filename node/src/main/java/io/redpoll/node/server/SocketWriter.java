package io.redpoll.node.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Writes replies straight to the socket if nothing waits before them. That avoids the work of Netty's queue of
/// outgoing buffers, which is used for everything else: TLS, NIO, slow clients and errors. Belongs to the event loop.
final class SocketWriter {
    private static final int QUEUED_BUFFERS_MAX = 4;

    private final Channel channel;

    /// Null if all bytes must go through Netty.
    private final @Nullable Socket directWriteSocket;

    /// The capacity of the largest buffer since Netty's queue was last empty. Other threads may read an outdated value.
    private int largestQueuedBufferBytes;

    /// @param channel a channel that has its TLS handler already, if it is encrypted
    SocketWriter(Channel channel) {
        this.channel = channel;
        boolean isPlaintext = channel.pipeline().get(SslHandler.class) == null;
        directWriteSocket =
                isPlaintext && channel instanceof UnixChannel unix && unix.fd() instanceof Socket channelSocket
                        ? channelSocket
                        : null;
    }

    /// Sends the bytes after all earlier ones, and releases the buffer when they are sent.
    void write(ByteBuf replyBuffer) {
        tryWriteToSocket(replyBuffer);
        if (replyBuffer.isReadable()) {
            enqueue(replyBuffer);
            channel.flush();
        } else {
            replyBuffer.release();
        }
    }

    /// Like [#write(ByteBuf)], but the bytes leave with the channel's next flush.
    ///
    /// Netty limits its queue by bytes, but each short reply there keeps a whole buffer. So the channel also stops
    /// being writable if there are many, and further replies are collected in one buffer.
    void enqueue(ByteBuf replyBuffer) {
        var outboundBuffer = channel.unsafe().outboundBuffer();
        boolean isQueueEmpty = outboundBuffer == null || outboundBuffer.totalPendingWriteBytes() == 0;
        largestQueuedBufferBytes = Math.max(isQueueEmpty ? 0 : largestQueuedBufferBytes, replyBuffer.capacity());
        if (outboundBuffer == null || outboundBuffer.size() < QUEUED_BUFFERS_MAX) {
            channel.write(replyBuffer, channel.voidPromise());
        } else {
            outboundBuffer.setUserDefinedWritability(1, false);
            channel.write(replyBuffer).addListener(_ -> outboundBuffer.setUserDefinedWritability(1, true));
        }
    }

    /// An estimate of the memory in Netty's queue, which itself counts only the unsent bytes. From any thread.
    long queuedCapacityBytes() {
        var outboundBuffer = channel.unsafe().outboundBuffer();
        if (outboundBuffer == null) {
            return 0;
        }
        return Math.max(
                outboundBuffer.totalPendingWriteBytes(), (long) outboundBuffer.size() * largestQueuedBufferBytes);
    }

    /// Consumes as many bytes as the socket accepts now.
    private void tryWriteToSocket(ByteBuf replyBuffer) {
        // The queue is null once the channel is closed. The socket's descriptor may then belong to another file.
        var outboundBuffer = channel.unsafe().outboundBuffer();
        if (directWriteSocket == null
                || outboundBuffer == null
                || outboundBuffer.totalPendingWriteBytes() > 0
                || !replyBuffer.hasMemoryAddress()) {
            return;
        }
        try {
            replyBuffer.skipBytes(directWriteSocket.sendAddress(
                    replyBuffer.memoryAddress(), replyBuffer.readerIndex(), replyBuffer.writerIndex()));
        } catch (IOException reportedByNetty) {
            // Netty's own write fails as well, and closes the connection.
        }
    }
}
