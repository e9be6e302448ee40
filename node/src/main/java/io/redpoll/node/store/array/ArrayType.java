package io.redpoll.node.store.array;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.module.CommandOutput;
import io.redpoll.node.module.ModuleDataException;
import io.redpoll.node.module.ModuleInput;
import io.redpoll.node.module.ModuleOutput;
import io.redpoll.node.module.ModuleType;
import io.redpoll.node.module.RdbFormat;
import io.redpoll.platform.bytes.Slice;
import java.nio.charset.StandardCharsets;

/// [SparseArray]s as a data type. They are saved in the format that [SavedArrayReader] describes, with all values as
/// strings.
public final class ArrayType implements ModuleType {
    public static final ArrayType INSTANCE = new ArrayType();

    private static final RdbFormat RDB_FORMAT = new RdbFormat.Core(28, ArrayType::normalize);

    // The limits of a command that rebuilds an array. A single element may be larger.
    private static final int BATCH_ELEMENTS_MAX = 64;
    private static final int BATCH_BYTES_MAX = 64 * 1024;

    private ArrayType() {}

    @Override
    public int typeCode() {
        return 8;
    }

    @Override
    public String name() {
        return "array";
    }

    @Override
    public String encodingName() {
        return "sliced-array";
    }

    @Override
    public RdbFormat rdbFormat() {
        return RDB_FORMAT;
    }

    @Override
    public long allocatedBlockCount(long rootAddress) {
        return SparseArray.count(rootAddress);
    }

    @Override
    public long memoryBytes(long rootAddress) {
        return SparseArray.memoryBytes(rootAddress);
    }

    @Override
    public void free(SlabCache cache, long rootAddress) {
        new SparseArray(cache, rootAddress).free();
    }

    @Override
    public long copy(SlabCache cache, long rootAddress) {
        return new SparseArray(cache, rootAddress).copy().rootAddress();
    }

    @Override
    public DefragStep defrag(SlabCache cache, BlockMover mover, long rootAddress, long position) {
        return new SparseArray(cache, rootAddress).defrag(mover, position);
    }

    @Override
    public void saveToRdb(long rootAddress, ModuleOutput out) {
        writeHeader(SparseArray.count(rootAddress), SparseArray.nextIndex(rootAddress), out);
        for (var elements = SparseArray.allElements(rootAddress); elements.next(); ) {
            writeElement(elements.index(), elements.value(), out);
        }
    }

    private static void normalize(ModuleInput in, ModuleOutput out) throws ModuleDataException {
        var saved = new SavedArrayReader(in);
        writeHeader(saved.count(), saved.nextIndex(), out);
        for (long i = 0; i < saved.count(); i++) {
            writeElement(saved.readIndex(), saved.readValue(), out);
        }
    }

    private static void writeHeader(long count, long nextIndex, ModuleOutput out) {
        out.writeUnsigned(count);
        out.writeUnsigned(nextIndex == 0 ? 0 : 1);
        if (nextIndex != 0) {
            out.writeUnsigned(nextIndex - 1);
        }
    }

    private static void writeElement(long index, Slice value, ModuleOutput out) {
        out.writeUnsigned(index);
        out.writeUnsigned(SavedArrayReader.STRING_TAG);
        out.writeString(value);
    }

    @Override
    public long validateAndMeasureBytes(ModuleInput in) throws ModuleDataException {
        var saved = new SavedArrayReader(in);
        long blockBytes = 0;
        long previousIndex = 0;
        boolean isAscending = true;
        for (long i = 0; i < saved.count(); i++) {
            long index = saved.readIndex();
            isAscending &= Long.compareUnsigned(previousIndex, index) <= 0;
            previousIndex = index;
            blockBytes += ArrayElement.blockBytesFor(saved.readValue().length());
        }
        // In any other order, the leaves may be half empty.
        long treeBytes = saved.count() * SparseArray.BYTES_PER_ELEMENT * (isAscending ? 1 : 2);
        return SparseArray.ROOT_BYTES + treeBytes + blockBytes;
    }

    @Override
    public long loadFromRdb(ModuleInput in, SlabCache cache) throws ModuleDataException {
        var saved = new SavedArrayReader(in);
        var array = SparseArray.create(cache, 0);
        array.setNextIndex(saved.nextIndex());
        try {
            for (long i = 0; i < saved.count(); i++) {
                array.set(saved.readIndex(), saved.readValue());
            }
        } catch (ModuleDataException e) {
            array.free();
            throw e;
        }
        return array.rootAddress();
    }

    /// Writes ARMSET commands, and an ARSEEK.
    @Override
    public void writeRebuildCommands(long rootAddress, CommandOutput out) {
        var elements = SparseArray.allElements(rootAddress);
        var lookahead = SparseArray.allElements(rootAddress);
        for (boolean hasMore = lookahead.next(); hasMore; ) {
            int count = 0;
            long bytes = 0;
            do {
                count++;
                bytes += lookahead.value().length();
                hasMore = lookahead.next();
            } while (hasMore
                    && count < BATCH_ELEMENTS_MAX
                    && bytes + lookahead.value().length() <= BATCH_BYTES_MAX);
            out.beginCommand("ARMSET", 2 * count);
            for (int i = 0; i < count && elements.next(); i++) {
                addIndex(elements.index(), out);
                out.addArgument(elements.value());
            }
        }
        if (SparseArray.nextIndex(rootAddress) != 0) {
            out.beginCommand("ARSEEK", 1);
            addIndex(SparseArray.nextIndex(rootAddress), out);
        }
    }

    private static void addIndex(long index, CommandOutput out) {
        if (index >= 0) {
            out.addArgument(index);
        } else {
            out.addArgument(Long.toUnsignedString(index).getBytes(StandardCharsets.US_ASCII));
        }
    }
}
