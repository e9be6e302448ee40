package io.redpoll.node.replication.stream;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.store.LoadLimit;
import io.redpoll.platform.bytes.BufferTooLongException;
import io.redpoll.platform.bytes.GrowingBuffers;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.process.ForcedReservation;
import io.redpoll.platform.process.MemoryCeiling;
import java.nio.ByteBuffer;

/// Collects bytes that arrive in parts into one contiguous block outside the heap. Used by one thread.
///
/// It grows with the bytes that have arrived, not with the announced length. The memory of a large record is freed
/// after use.
public final class ReassemblyBuffer implements AutoCloseable {
    /// Somewhat more than the size of the largest record, or of the largest command of a snapshot.
    /// Under a memory limit, there must also be room for its copies in the journal and in the data.
    private static final long BYTES_MAX = Math.min(
            BufferTooLongException.BUFFER_BYTES_MAX,
            MemoryCeiling.MEMORY_LIMIT_BYTES == 0 ? Long.MAX_VALUE : MemoryCeiling.MEMORY_LIMIT_BYTES / 3);

    private static final int RETAINED_CAPACITY_BYTES = 1 << 20;

    private final ForcedReservation memoryReservationForCopies = new ForcedReservation(MemoryCeiling.PROCESS);
    private ByteBuf buffer = allocateInitialBuffer();

    private static ByteBuf allocateInitialBuffer() {
        return UnpooledByteBufAllocator.DEFAULT.directBuffer(RETAINED_CAPACITY_BYTES);
    }

    /// @throws IllegalStateException if all parts together are larger than any record
    void add(ByteString part) {
        part.copyTo(extendBy(part.size()));
    }

    /// Like [#add(ByteString)], with the first bytes of an array.
    public void add(byte[] part, int length) {
        extendBy(length).put(part, 0, length);
    }

    /// Makes room for the next part, and adds its length to the size.
    private ByteBuffer extendBy(int length) {
        int size = size();
        if (length > BYTES_MAX - size) {
            throw new IllegalStateException(
                    "a record or command of more than %d bytes, the largest possible".formatted(BYTES_MAX));
        }
        if (size > RETAINED_CAPACITY_BYTES) {
            memoryReservationForCopies.growToAndAwaitRoom(2L * size); // in the journal and in the data
            LoadLimit.requireRoomForMasterData(size); // it is copied when the buffer grows, and when it is applied
        }
        buffer = GrowingBuffers.ensureWritable(buffer, length);
        buffer.writerIndex(size + length);
        return buffer.internalNioBuffer(size, length);
    }

    /// Address of the bytes, aligned to 8; valid until the next change.
    public long address() {
        return buffer.memoryAddress();
    }

    public int size() {
        return buffer.writerIndex();
    }

    /// Removes the first `bytes` bytes, and moves the rest to the start.
    public void discardLeadingBytes(int bytes) {
        int remainingBytes = size() - bytes;
        if (remainingBytes == 0) {
            clear();
        } else if (bytes > 0) {
            memoryReservationForCopies.close();
            Memory.move(address() + bytes, address(), remainingBytes);
            buffer.writerIndex(remainingBytes);
            if (remainingBytes <= RETAINED_CAPACITY_BYTES && buffer.capacity() > 4 * RETAINED_CAPACITY_BYTES) {
                var oversizedBuffer = buffer;
                buffer = allocateInitialBuffer().writeBytes(oversizedBuffer);
                oversizedBuffer.release();
            }
        }
    }

    public void clear() {
        memoryReservationForCopies.close();
        if (buffer.capacity() > RETAINED_CAPACITY_BYTES) {
            buffer.release();
            buffer = allocateInitialBuffer();
        }
        buffer.clear();
    }

    @Override
    public void close() {
        memoryReservationForCopies.close();
        buffer.release();
    }
}
