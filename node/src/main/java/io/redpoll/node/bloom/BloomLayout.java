package io.redpoll.node.bloom;

import io.redpoll.node.config.BloomConfig;
import io.redpoll.node.module.ModuleDataException;
import io.redpoll.platform.bytes.Slice;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Everything about a [BloomFilter] but its bits. Immutable.
///
/// @param isScaling whether a full filter gets another sub-filter
/// @param expansion the capacity of a sub-filter divided by that of the previous one
/// @param subFilters oldest first
public record BloomLayout(boolean isScaling, long expansion, List<SubFilter> subFilters) {
    /// The limit for all bits of a filter, in bytes.
    static final long TOTAL_BIT_ARRAY_BYTES_MAX = Slice.VALUE_BYTES_MAX;

    /// More than fit into [#TOTAL_BIT_ARRAY_BYTES_MAX], and few enough that sums and expansions cannot overflow.
    static final long ITEMS_MAX = 1L << 40;

    /// A filter cannot grow so far, because its error rate is halved each time.
    static final int SUB_FILTERS_MAX = 1075;

    /// What Redis saves for a filter that does not scale.
    private static final int EXPANSION_OF_NON_SCALING_FILTER = 2;

    private static final double ERROR_TIGHTENING_RATIO = 0.5;

    // Redis's options. It has set the first two for all filters since RedisBloom 2.2.
    private static final int OPTION_UNROUNDED_SIZES = 1;
    private static final int OPTION_64_BIT_HASHES = 4;
    private static final int OPTION_NO_SCALING = 8;

    // The header of BF.SCANDUMP, in little-endian order:
    //
    //   items (8) · sub-filters (4) · options (4) · expansion (4), then for each sub-filter:
    //   bytes (8) · bits (8) · items (8) · error rate (8) · bits per item (8) · hashes (4) · capacity (8) · 0 (1)
    private static final int SCANDUMP_HEADER_BYTES = 20;
    private static final int SCANDUMP_SUB_FILTER_BYTES = 53;

    /// The layout of an empty filter; null if it would be too large.
    ///
    /// @param errorRate above 0 and below 1
    /// @param expansion up to [BloomConfig#EXPANSION_MAX]; 0 for a filter that does not scale
    public static @Nullable BloomLayout of(long capacity, double errorRate, long expansion) {
        boolean isScaling = expansion > 0;
        var first = SubFilter.of(capacity, isScaling ? errorRate * ERROR_TIGHTENING_RATIO : errorRate);
        var layout =
                new BloomLayout(isScaling, isScaling ? expansion : EXPANSION_OF_NON_SCALING_FILTER, List.of(first));
        return layout.isValid() ? layout : null;
    }

    /// Checks a layout that comes from outside.
    static BloomLayout ofUntrusted(long itemCount, long optionFlags, long expansion, List<SubFilter> subFilters)
            throws ModuleDataException {
        if ((optionFlags & ~OPTION_NO_SCALING) != (OPTION_UNROUNDED_SIZES | OPTION_64_BIT_HASHES)) {
            throw new ModuleDataException("the filter has unsupported options");
        }
        var layout = new BloomLayout((optionFlags & OPTION_NO_SCALING) == 0, expansion, subFilters);
        if (!layout.isValid() || layout.itemCount() != itemCount) {
            throw new ModuleDataException(
                    "the filter is damaged, or larger than " + TOTAL_BIT_ARRAY_BYTES_MAX + " bytes");
        }
        return layout;
    }

    private boolean isValid() {
        return !subFilters.isEmpty()
                && subFilters.size() <= SUB_FILTERS_MAX
                && subFilters.stream().allMatch(SubFilter::isValid)
                && bitArrayBytes() <= TOTAL_BIT_ARRAY_BYTES_MAX
                && expansion >= (isScaling ? 1 : 0)
                && expansion <= BloomConfig.EXPANSION_MAX;
    }

    /// The layout with one more sub-filter; null if the filter cannot grow.
    @Nullable
    BloomLayout withNextSubFilter() {
        var last = subFilters.getLast();
        var grownSubFilters = new ArrayList<>(subFilters);
        grownSubFilters.add(SubFilter.of(last.capacity() * expansion, last.errorRate() * ERROR_TIGHTENING_RATIO));
        var layout = new BloomLayout(isScaling, expansion, grownSubFilters);
        return isScaling && layout.isValid() ? layout : null;
    }

    /// The layout after the growth that this many new items cause, as far as the filter can grow.
    public BloomLayout withRoomFor(long newItems) {
        var layout = this;
        long freeCapacity = Math.max(
                0, subFilters.getLast().capacity() - subFilters.getLast().itemCount());
        while (freeCapacity < newItems) {
            var next = layout.withNextSubFilter();
            if (next == null) {
                break;
            }
            layout = next;
            freeCapacity += next.subFilters.getLast().capacity();
        }
        return layout;
    }

    public long itemCount() {
        return subFilters.stream().mapToLong(SubFilter::itemCount).sum();
    }

    public long capacity() {
        return subFilters.stream().mapToLong(SubFilter::capacity).sum();
    }

    /// The size of all arrays of bits.
    public long bitArrayBytes() {
        return subFilters.stream().mapToLong(SubFilter::bitArrayBytes).sum();
    }

    /// The most bits that a search for one item reads.
    public long bitProbesPerLookupMax() {
        return subFilters.stream().mapToLong(SubFilter::hashCount).sum();
    }

    int optionFlags() {
        return OPTION_UNROUNDED_SIZES | OPTION_64_BIT_HASHES | (isScaling ? 0 : OPTION_NO_SCALING);
    }

    /// The first chunk of BF.SCANDUMP.
    public byte[] scanDumpHeader() {
        var out = ByteBuffer.allocate(SCANDUMP_HEADER_BYTES + SCANDUMP_SUB_FILTER_BYTES * subFilters.size())
                .order(ByteOrder.LITTLE_ENDIAN);
        out.putLong(itemCount()).putInt(subFilters.size()).putInt(optionFlags()).putInt((int) expansion);
        for (var filter : subFilters) {
            out.putLong(filter.bitArrayBytes()).putLong(filter.bitCount()).putLong(filter.itemCount());
            out.putDouble(filter.errorRate()).putDouble(filter.bitsPerItem());
            out.putInt((int) filter.hashCount()).putLong(filter.capacity()).put((byte) 0);
        }
        return out.array();
    }

    /// Reads an untrusted [#scanDumpHeader()].
    public static BloomLayout parseScanDumpHeader(Slice header) throws ModuleDataException {
        var damagedHeaderError = new ModuleDataException("the header is damaged");
        if (header.length() < SCANDUMP_HEADER_BYTES
                || header.length() > SCANDUMP_HEADER_BYTES + SCANDUMP_SUB_FILTER_BYTES * SUB_FILTERS_MAX) {
            throw damagedHeaderError;
        }
        var in = ByteBuffer.wrap(header.toBytes(header.length())).order(ByteOrder.LITTLE_ENDIAN);
        long itemCount = in.getLong();
        long subFilterCount = in.getInt();
        int optionFlags = in.getInt();
        int expansion = in.getInt();
        if (in.remaining() != subFilterCount * SCANDUMP_SUB_FILTER_BYTES) {
            throw damagedHeaderError;
        }
        var subFilters = new ArrayList<SubFilter>();
        while (in.hasRemaining()) {
            long bitArrayBytes = in.getLong();
            long bitCount = in.getLong();
            long subFilterItems = in.getLong();
            double errorRate = in.getDouble();
            double bitsPerItem = in.getDouble();
            int hashCount = in.getInt();
            var filter = new SubFilter(in.getLong(), errorRate, bitsPerItem, hashCount, bitCount, subFilterItems);
            if (in.get() != 0 || bitArrayBytes != filter.bitArrayBytes()) {
                throw damagedHeaderError;
            }
            subFilters.add(filter);
        }
        return ofUntrusted(itemCount, optionFlags, expansion, subFilters);
    }
}
