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
    public int code() {
        return 7;
    }

    @Override
    public String name() {
        return "MBbloom--";
    }

    @Override
    public int version() {
        return 4;
    }

    @Override
    public long blocks(long root) {
        return 1L + new BloomFilter(root).count();
    }

    @Override
    public long bytes(long root) {
        return new BloomFilter(root).allocatedBytes();
    }

    @Override
    public void free(SlabCache cache, long root) {
        new BloomFilter(root).free(cache);
    }

    @Override
    public long copy(SlabCache cache, long root) {
        return move(
                (block, bytes) -> {
                    long copy = cache.allocate(bytes);
                    Memory.copy(block, copy, bytes);
                    return copy;
                },
                root);
    }

    @Override
    public long move(LongBinaryOperator mover, long root) {
        var filter = new BloomFilter(root);
        filter.replaceBlocks(mover);
        return filter.root();
    }

    @Override
    public void save(long root, ModuleOutput out) {
        var filter = new BloomFilter(root);
        var layout = filter.layout();
        out.unsigned(layout.items());
        out.unsigned(layout.subFilters().size());
        out.unsigned(layout.options());
        out.unsigned(layout.expansion());
        long offset = 0;
        for (var subFilter : layout.subFilters()) {
            out.unsigned(subFilter.capacity());
            out.real(subFilter.errorRate());
            out.unsigned(subFilter.hashes());
            out.real(subFilter.bitsPerItem());
            out.unsigned(subFilter.bits());
            out.unsigned(0);
            out.string(filter.bitsFrom(offset));
            out.unsigned(subFilter.items());
            offset += subFilter.bytes();
        }
    }

    @Override
    public long check(ModuleInput in) throws ModuleDataException {
        var layout = read(in, _ -> {});
        return BloomFilter.rootBytes(layout.subFilters().size()) + layout.bytes();
    }

    @Override
    public long load(ModuleInput in, SlabCache cache) throws ModuleDataException {
        var arrays = new ArrayList<Slice>();
        try {
            var layout = read(in, bits -> {
                long array = cache.allocate(bits.length());
                Memory.copy(bits.address(), array, bits.length());
                arrays.add(new Slice().point(array, bits.length()));
            });
            return BloomFilter.of(cache, layout, index -> arrays.get(index).address())
                    .root();
        } catch (ModuleDataException e) {
            arrays.forEach(array -> cache.free(array.address(), array.length()));
            throw e;
        }
    }

    /// @param arrays receives the bits of each sub-filter, which are valid during the call only
    private static BloomLayout read(ModuleInput in, Consumer<Slice> arrays) throws ModuleDataException {
        long items = in.unsigned();
        long count = in.unsigned();
        long options = in.unsigned();
        long expansion = in.unsigned();
        if (count > BloomLayout.SUB_FILTERS_MAX) {
            throw new ModuleDataException("the filter has too many sub-filters");
        }
        var subFilters = new ArrayList<SubFilter>();
        for (int i = 0; i < count; i++) {
            long capacity = in.unsigned();
            double errorRate = in.real();
            long hashes = in.unsigned();
            double bitsPerItem = in.real();
            long bits = in.unsigned();
            if (in.unsigned() != 0) {
                throw new ModuleDataException("the filter has unsupported options");
            }
            var array = in.string();
            if (bits != (long) Byte.SIZE * array.length()) {
                throw new ModuleDataException("an array of bits has the wrong length");
            }
            arrays.accept(array);
            subFilters.add(new SubFilter(capacity, errorRate, bitsPerItem, hashes, bits, in.unsigned()));
        }
        return BloomLayout.checked(items, options, expansion, subFilters);
    }

    /// Writes the chunks of BF.SCANDUMP as BF.LOADCHUNK, as Redis does.
    @Override
    public void rebuild(long root, CommandOutput out) {
        var filter = new BloomFilter(root);
        out.command("BF.LOADCHUNK", 2);
        out.argument(1);
        out.argument(filter.layout().header());
        long offset = 0;
        for (var chunk = filter.chunk(0); !chunk.isEmpty(); chunk = filter.chunk(offset)) {
            offset += chunk.length();
            out.command("BF.LOADCHUNK", 2);
            out.argument(1 + offset);
            out.argument(chunk);
        }
    }
}
