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
    private static final int HEADER_BYTES = 2 * Integer.BYTES;

    private final Slice nameSlice = new Slice();

    /// Null if there are no keys.
    private @Nullable ByteBuf entries;

    private int lastEntryOffset;

    /// Adds a key, unless it is the same as the last one.
    void add(int database, Slice key) {
        var buffer = entries;
        if (buffer == null) {
            buffer = ByteBufAllocator.DEFAULT.directBuffer();
            entries = buffer;
        } else if (buffer.getInt(lastEntryOffset) == database
                && nameAt(buffer, lastEntryOffset).sameAs(key)) {
            return;
        }
        lastEntryOffset = buffer.writerIndex();
        buffer.writeInt(database).writeInt(key.length()).ensureWritable(key.length());
        Memory.copy(key.address(), buffer.memoryAddress() + buffer.writerIndex(), key.length());
        buffer.writerIndex(buffer.writerIndex() + key.length());
    }

    boolean isEmpty() {
        return entries == null;
    }

    /// Removes all keys, and passes each with its database to the action.
    void drain(ObjIntConsumer<Slice> action) {
        var buffer = entries;
        if (buffer == null) {
            return;
        }
        entries = null;
        try {
            for (int offset = 0; offset < buffer.writerIndex(); offset += HEADER_BYTES + lengthAt(buffer, offset)) {
                action.accept(nameAt(buffer, offset), buffer.getInt(offset));
            }
        } finally {
            buffer.release();
        }
    }

    private Slice nameAt(ByteBuf buffer, int offset) {
        return nameSlice.point(buffer.memoryAddress() + offset + HEADER_BYTES, lengthAt(buffer, offset));
    }

    private static int lengthAt(ByteBuf buffer, int offset) {
        return buffer.getInt(offset + Integer.BYTES);
    }
}
