package io.redpoll.node.changes;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/// The keys that a command has changed, until it ends. Used by one thread.
///
/// The names are copied to memory outside the heap, because they may be larger than the heap. Each has its database
/// and its length in front, as two `int`s.
final class ChangedKeys {
    private static final int ENTRY_HEADER_BYTES = 2 * Integer.BYTES;

    private final Slice reusableKeySlice = new Slice();

    /// Null if there are no keys.
    private @Nullable ByteBuf entryBuffer;

    private int lastEntryOffset;

    /// Adds a key, unless it is the same as the last one.
    void add(int database, Slice key) {
        var buffer = entryBuffer;
        if (buffer == null) {
            buffer = ByteBufAllocator.DEFAULT.directBuffer();
            entryBuffer = buffer;
        } else if (buffer.getInt(lastEntryOffset) == database
                && keyAt(buffer, lastEntryOffset).sameAs(key)) {
            return;
        }
        lastEntryOffset = buffer.writerIndex();
        buffer.writeInt(database).writeInt(key.length()).ensureWritable(key.length());
        Memory.copy(key.address(), buffer.memoryAddress() + buffer.writerIndex(), key.length());
        buffer.writerIndex(buffer.writerIndex() + key.length());
    }

    boolean isEmpty() {
        return entryBuffer == null;
    }

    /// Removes all keys, and passes each with its database to the action.
    void drain(ObjIntConsumer<Slice> action) {
        var buffer = entryBuffer;
        if (buffer == null) {
            return;
        }
        entryBuffer = null;
        try {
            for (int offset = 0;
                    offset < buffer.writerIndex();
                    offset += ENTRY_HEADER_BYTES + keyLengthAt(buffer, offset)) {
                action.accept(keyAt(buffer, offset), buffer.getInt(offset));
            }
        } finally {
            buffer.release();
        }
    }

    private Slice keyAt(ByteBuf buffer, int entryOffset) {
        return reusableKeySlice.point(
                buffer.memoryAddress() + entryOffset + ENTRY_HEADER_BYTES, keyLengthAt(buffer, entryOffset));
    }

    private static int keyLengthAt(ByteBuf buffer, int entryOffset) {
        return buffer.getInt(entryOffset + Integer.BYTES);
    }
}
