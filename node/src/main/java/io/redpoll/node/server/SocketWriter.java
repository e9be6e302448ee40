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
    private final @Nullable Socket socket;

    /// The capacity of the largest buffer since Netty's queue was last empty. Other threads may read an outdated value.
    private int largestQueuedBufferBytes;

    /// @param channel a channel that has its TLS handler already, if it is encrypted
    SocketWriter(Channel channel) {
        this.channel = channel;
        boolean isPlain = channel.pipeline().get(SslHandler.class) == null;
        socket = isPlain && channel instanceof UnixChannel unix && unix.fd() instanceof Socket own ? own : null;
    }

    /// Sends the bytes after all earlier ones, and releases the buffer when they are sent.
    void write(ByteBuf bytes) {
        writeDirectly(bytes);
        if (bytes.isReadable()) {
            enqueue(bytes);
            channel.flush();
        } else {
            bytes.release();
        }
    }

    /// Like [#write(ByteBuf)], but the bytes leave with the channel's next flush.
    ///
    /// Netty limits its queue by bytes, but each short reply there keeps a whole buffer. So the channel also stops
    /// being writable if there are many, and further replies are collected in one buffer.
    void enqueue(ByteBuf bytes) {
        var queued = channel.unsafe().outboundBuffer();
        boolean isFirst = queued == null || queued.totalPendingWriteBytes() == 0;
        largestQueuedBufferBytes = Math.max(isFirst ? 0 : largestQueuedBufferBytes, bytes.capacity());
        if (queued == null || queued.size() < QUEUED_BUFFERS_MAX) {
            channel.write(bytes, channel.voidPromise());
        } else {
            queued.setUserDefinedWritability(1, false);
            channel.write(bytes).addListener(_ -> queued.setUserDefinedWritability(1, true));
        }
    }

    /// An estimate of the memory in Netty's queue, which itself counts only the unsent bytes. From any thread.
    long queuedCapacityBytes() {
        var queued = channel.unsafe().outboundBuffer();
        if (queued == null) {
            return 0;
        }
        return Math.max(queued.totalPendingWriteBytes(), (long) queued.size() * largestQueuedBufferBytes);
    }

    /// Consumes as many bytes as the socket accepts now.
    private void writeDirectly(ByteBuf bytes) {
        // The queue is null once the channel is closed. The socket's descriptor may then belong to another file.
        var queued = channel.unsafe().outboundBuffer();
        if (socket == null || queued == null || queued.totalPendingWriteBytes() > 0 || !bytes.hasMemoryAddress()) {
            return;
        }
        try {
            bytes.skipBytes(socket.sendAddress(bytes.memoryAddress(), bytes.readerIndex(), bytes.writerIndex()));
        } catch (IOException reportedByNetty) {
            // Netty's own write fails as well, and closes the connection.
        }
    }
}
