package io.redpoll.node.bloom;

import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.module.CommandOutput;
import io.redpoll.node.module.ModuleDataException;
import io.redpoll.node.module.ModuleInput;
import io.redpoll.node.module.ModuleOutput;
import io.redpoll.node.module.ModuleType;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.function.Consumer;
import java.util.function.LongBinaryOperator;

/// [BloomFilter]s as a data type. They are saved as these items:
///
/// ```
/// items · sub-filters · options · expansion, then for each sub-filter:
/// capacity · error rate · hashes · bits per item · bits · 0 · the array of bits · items
/// ```
public final class BloomFilterType implements ModuleType {
    public static final BloomFilterType INSTANCE = new BloomFilterType();

    private BloomFilterType() {}

    @Override
    public int typeCode() {
        return 7;
    }

    @Override
    public String name() {
        return "MBbloom--";
    }

    @Override
    public int encodingVersion() {
        return 4;
    }

    @Override
    public long blockCount(long root) {
        return 1L + new BloomFilter(root).subFilterCount();
    }

    @Override
    public long memoryBytes(long root) {
        return new BloomFilter(root).allocatedBytes();
    }

    @Override
    public void free(SlabCache cache, long root) {
        new BloomFilter(root).free(cache);
    }

    @Override
    public long copy(SlabCache cache, long root) {
        return moveBlocks(
                (block, bytes) -> {
                    long copy = cache.allocate(bytes);
                    Memory.copy(block, copy, bytes);
                    return copy;
                },
                root);
    }

    @Override
    public long moveBlocks(LongBinaryOperator mover, long root) {
        var filter = new BloomFilter(root);
        filter.replaceBlocks(mover);
        return filter.rootAddress();
    }

    @Override
    public void save(long root, ModuleOutput out) {
        var filter = new BloomFilter(root);
        var layout = filter.layout();
        out.writeUnsigned(layout.itemCount());
        out.writeUnsigned(layout.subFilters().size());
        out.writeUnsigned(layout.optionFlags());
        out.writeUnsigned(layout.expansion());
        long offset = 0;
        for (var subFilter : layout.subFilters()) {
            out.writeUnsigned(subFilter.capacity());
            out.writeDouble(subFilter.errorRate());
            out.writeUnsigned(subFilter.hashCount());
            out.writeDouble(subFilter.bitsPerItem());
            out.writeUnsigned(subFilter.bitCount());
            out.writeUnsigned(0);
            out.writeString(filter.bitsFrom(offset));
            out.writeUnsigned(subFilter.itemCount());
            offset += subFilter.bitArrayBytes();
        }
    }

    @Override
    public long validateAndMeasure(ModuleInput in) throws ModuleDataException {
        var layout = readLayout(in, _ -> {});
        return BloomFilter.rootBytes(layout.subFilters().size()) + layout.bitArrayBytes();
    }

    @Override
    public long load(ModuleInput in, SlabCache cache) throws ModuleDataException {
        var arrays = new ArrayList<Slice>();
        try {
            var layout = readLayout(in, bits -> {
                long array = cache.allocate(bits.length());
                Memory.copy(bits.address(), array, bits.length());
                arrays.add(new Slice().point(array, bits.length()));
            });
            return BloomFilter.fromBitArrays(
                            cache, layout, index -> arrays.get(index).address())
                    .rootAddress();
        } catch (ModuleDataException e) {
            arrays.forEach(array -> cache.free(array.address(), array.length()));
            throw e;
        }
    }

    /// @param onBitArray receives the bits of each sub-filter, which are valid during the call only
    private static BloomLayout readLayout(ModuleInput in, Consumer<Slice> onBitArray) throws ModuleDataException {
        long items = in.readUnsigned();
        long count = in.readUnsigned();
        long options = in.readUnsigned();
        long expansion = in.readUnsigned();
        if (count > BloomLayout.SUB_FILTERS_MAX) {
            throw new ModuleDataException("the filter has too many sub-filters");
        }
        var subFilters = new ArrayList<SubFilter>();
        for (int i = 0; i < count; i++) {
            long capacity = in.readUnsigned();
            double errorRate = in.readDouble();
            long hashes = in.readUnsigned();
            double bitsPerItem = in.readDouble();
            long bits = in.readUnsigned();
            if (in.readUnsigned() != 0) {
                throw new ModuleDataException("the filter has unsupported options");
            }
            var array = in.readString();
            if (bits != (long) Byte.SIZE * array.length()) {
                throw new ModuleDataException("an array of bits has the wrong length");
            }
            onBitArray.accept(array);
            subFilters.add(new SubFilter(capacity, errorRate, bitsPerItem, hashes, bits, in.readUnsigned()));
        }
        return BloomLayout.ofUntrusted(items, options, expansion, subFilters);
    }

    /// Writes the chunks of BF.SCANDUMP as BF.LOADCHUNK, as Redis does.
    @Override
    public void writeRebuildCommands(long root, CommandOutput out) {
        var filter = new BloomFilter(root);
        out.beginCommand("BF.LOADCHUNK", 2);
        out.addArgument(1);
        out.addArgument(filter.layout().scanDumpHeader());
        long offset = 0;
        for (var chunk = filter.chunkFrom(0); !chunk.isEmpty(); chunk = filter.chunkFrom(offset)) {
            offset += chunk.length();
            out.beginCommand("BF.LOADCHUNK", 2);
            out.addArgument(1 + offset);
            out.addArgument(chunk);
        }
    }
}
