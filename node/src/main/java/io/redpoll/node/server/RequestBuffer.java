package io.redpoll.node.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.redpoll.platform.bytes.GrowingBuffers;
import org.jspecify.annotations.Nullable;

/// The bytes that a client has sent and that have not run yet: an incomplete request, or requests that must wait.
///
/// They begin in the event loop's read buffer. What is left after a read moves to a buffer that grows with the received
/// bytes, never with an announced length. Belongs to the client's event loop; other threads may read the sizes.
final class RequestBuffer {
    /// If more bytes than this at the start of a buffer have been processed, the rest may move to a smaller buffer.
    private static final int COMPACTION_THRESHOLD_BYTES = 64 * 1024;

    private @Nullable ByteBuf buffer;

    /// Whether `buffer` is the event loop's, which the next read reuses.
    private boolean isLoopReadBuffer;

    /// @param received belongs to this object from now on
    void appendAndTakeOwnership(ByteBuf received) {
        if (buffer == null) {
            buffer = received;
            isLoopReadBuffer = true;
            return;
        }
        var grownBuffer = GrowingBuffers.ensureWritable(buffer, received.readableBytes());
        buffer = grownBuffer;
        grownBuffer.writeBytes(received);
        received.release();
    }

    /// The bytes, from the buffer's reader index on; null if there are none. The caller skips those that it has run.
    @Nullable
    ByteBuf unprocessedInput() {
        return buffer;
    }

    /// Frees the bytes that were skipped, and copies the rest out of the event loop's buffer.
    void compact(ByteBufAllocator allocator) {
        var currentBuffer = buffer;
        if (currentBuffer == null || !currentBuffer.isReadable()) {
            release();
        } else if (isLoopReadBuffer
                || currentBuffer.readerIndex() > currentBuffer.capacity() / 2
                || isWorthCompacting(currentBuffer.readerIndex(), currentBuffer.readableBytes())) {
            var compactedBuffer = GrowingBuffers.allocate(allocator, Math.max(256, currentBuffer.readableBytes()));
            compactedBuffer.writeBytes(currentBuffer);
            release();
            buffer = compactedBuffer;
        }
    }

    /// A long pipeline would take quadratic time if its rest were copied after each few requests.
    private static boolean isWorthCompacting(long consumedBytes, long unprocessedByteCount) {
        return consumedBytes > Math.max(COMPACTION_THRESHOLD_BYTES, unprocessedByteCount / 8);
    }

    /// Shares the bytes between two addresses; null unless they are a large part of a large buffer. The slice keeps
    /// all of that buffer, and [#compact] does not reuse it.
    @Nullable
    ByteBuf retainSliceIfLarge(long startAddress, long endAddress) {
        var currentBuffer = buffer;
        return currentBuffer == null
                        || isLoopReadBuffer
                        || endAddress - startAddress
                                <= Math.max(COMPACTION_THRESHOLD_BYTES, currentBuffer.capacity() / 3)
                ? null
                : currentBuffer.retainedSlice(
                        (int) (startAddress - currentBuffer.memoryAddress()), (int) (endAddress - startAddress));
    }

    long unprocessedBytes() {
        var currentBuffer = buffer;
        return currentBuffer == null ? 0 : currentBuffer.readableBytes();
    }

    long spareCapacityBytes() {
        var currentBuffer = buffer;
        return currentBuffer == null || isLoopReadBuffer ? 0 : currentBuffer.writableBytes();
    }

    void release() {
        var currentBuffer = buffer;
        buffer = null;
        isLoopReadBuffer = false;
        if (currentBuffer != null) {
            currentBuffer.release();
        }
    }
}
