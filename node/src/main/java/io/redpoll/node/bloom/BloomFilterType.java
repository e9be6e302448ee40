package io.redpoll.node.bloom;

import io.redpoll.node.memory.BlockMover;
import io.redpoll.node.memory.SlabCache;
import io.redpoll.node.module.CommandOutput;
import io.redpoll.node.module.ModuleDataException;
import io.redpoll.node.module.ModuleInput;
import io.redpoll.node.module.ModuleOutput;
import io.redpoll.node.module.ModuleType;
import io.redpoll.node.module.RdbFormat;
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

    private static final RdbFormat RDB_FORMAT = new RdbFormat.Module(4);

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
    public String encodingName() {
        return "raw";
    }

    @Override
    public RdbFormat rdbFormat() {
        return RDB_FORMAT;
    }

    @Override
    public long allocatedBlockCount(long rootAddress) {
        return 1L + new BloomFilter(rootAddress).subFilterCount();
    }

    @Override
    public long memoryBytes(long rootAddress) {
        return new BloomFilter(rootAddress).allocatedBytes();
    }

    @Override
    public void free(SlabCache cache, long rootAddress) {
        new BloomFilter(rootAddress).free(cache);
    }

    @Override
    public long copy(SlabCache cache, long rootAddress) {
        return moveBlocks(
                (block, bytes) -> {
                    long copyAddress = cache.allocate(bytes);
                    Memory.copy(block, copyAddress, bytes);
                    return copyAddress;
                },
                rootAddress);
    }

    @Override
    public DefragStep defrag(SlabCache cache, BlockMover mover, long rootAddress, long position) {
        return new DefragStep(moveBlocks(mover::moveIfEvacuating, rootAddress), 0);
    }

    private static long moveBlocks(LongBinaryOperator mover, long rootAddress) {
        var filter = new BloomFilter(rootAddress);
        filter.relocateBlocks(mover);
        return filter.headerAddress();
    }

    @Override
    public void saveToRdb(long rootAddress, ModuleOutput out) {
        var filter = new BloomFilter(rootAddress);
        var layout = filter.layout();
        out.writeUnsigned(layout.itemCount());
        out.writeUnsigned(layout.subFilters().size());
        out.writeUnsigned(layout.optionFlags());
        out.writeUnsigned(layout.expansion());
        long byteOffset = 0;
        for (var subFilter : layout.subFilters()) {
            out.writeUnsigned(subFilter.capacity());
            out.writeDouble(subFilter.errorRate());
            out.writeUnsigned(subFilter.hashCount());
            out.writeDouble(subFilter.bitsPerItem());
            out.writeUnsigned(subFilter.bitCount());
            out.writeUnsigned(0);
            out.writeString(filter.bitArrayRestFrom(byteOffset));
            out.writeUnsigned(subFilter.itemCount());
            byteOffset += subFilter.bitArrayBytes();
        }
    }

    @Override
    public long validateAndMeasureBytes(ModuleInput in) throws ModuleDataException {
        var layout = readLayout(in, _ -> {});
        return BloomFilter.headerBytes(layout.subFilters().size()) + layout.bitArrayBytes();
    }

    @Override
    public long loadFromRdb(ModuleInput in, SlabCache cache) throws ModuleDataException {
        var bitArrays = new ArrayList<Slice>();
        try {
            var layout = readLayout(in, bits -> {
                long bitArrayAddress = cache.allocate(bits.length());
                Memory.copy(bits.address(), bitArrayAddress, bits.length());
                bitArrays.add(new Slice().point(bitArrayAddress, bits.length()));
            });
            return BloomFilter.fromBitArrays(
                            cache, layout, index -> bitArrays.get(index).address())
                    .headerAddress();
        } catch (ModuleDataException e) {
            bitArrays.forEach(array -> cache.free(array.address(), array.length()));
            throw e;
        }
    }

    /// @param onBitArray receives the bits of each sub-filter, which are valid during the call only
    private static BloomLayout readLayout(ModuleInput in, Consumer<Slice> onBitArray) throws ModuleDataException {
        long itemCount = in.readUnsigned();
        long subFilterCount = in.readUnsigned();
        long optionFlags = in.readUnsigned();
        long expansion = in.readUnsigned();
        if (subFilterCount > BloomLayout.SUB_FILTERS_MAX) {
            throw new ModuleDataException("the filter has too many sub-filters");
        }
        var subFilters = new ArrayList<SubFilter>();
        for (int i = 0; i < subFilterCount; i++) {
            long capacity = in.readUnsigned();
            double errorRate = in.readDouble();
            long hashCount = in.readUnsigned();
            double bitsPerItem = in.readDouble();
            long bitCount = in.readUnsigned();
            if (in.readUnsigned() != 0) {
                throw new ModuleDataException("the filter has unsupported options");
            }
            var bitArray = in.readString();
            if (bitCount != (long) Byte.SIZE * bitArray.length()) {
                throw new ModuleDataException("an array of bits has the wrong length");
            }
            onBitArray.accept(bitArray);
            subFilters.add(new SubFilter(capacity, errorRate, bitsPerItem, hashCount, bitCount, in.readUnsigned()));
        }
        return BloomLayout.ofUntrusted(itemCount, optionFlags, expansion, subFilters);
    }

    /// Writes the chunks of BF.SCANDUMP as BF.LOADCHUNK, as Redis does.
    @Override
    public void writeRebuildCommands(long rootAddress, CommandOutput out) {
        var filter = new BloomFilter(rootAddress);
        out.beginCommand("BF.LOADCHUNK", 2);
        out.addArgument(1);
        out.addArgument(filter.layout().scanDumpHeader());
        long byteOffset = 0;
        for (var chunk = filter.scanDumpChunkFrom(0); !chunk.isEmpty(); chunk = filter.scanDumpChunkFrom(byteOffset)) {
            byteOffset += chunk.length();
            out.beginCommand("BF.LOADCHUNK", 2);
            out.addArgument(1 + byteOffset);
            out.addArgument(chunk);
        }
    }
}
