package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;

import io.redpoll.node.bloom.BloomFilter;
import io.redpoll.node.bloom.BloomFilter.Outcome;
import io.redpoll.node.bloom.BloomFilterType;
import io.redpoll.node.bloom.BloomLayout;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Category;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.config.BloomConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.module.ModuleDataException;
import io.redpoll.node.store.Event;
import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.Memory;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Bloom filters: test whether an item was added, in little memory and with some false positives.
@SuppressWarnings("StaticAssignmentOfThrowable") // without a stack trace, one instance is enough
public final class BloomFilterCommands implements Family {
    private static final BloomFilterType FILTER_TYPE = BloomFilterType.INSTANCE;

    private static final CommandException NOT_FOUND = CommandException.error("not found");
    private static final CommandException BAD_DATA = CommandException.error("received bad data");

    private static final int PROBES_PER_WORK_STEP = 4;
    private static final int STEPS_PER_SUB_FILTER_COPY = 4;

    // What Redis adds to the size in BF.INFO, for a filter and for each sub-filter.
    private static final int FILTER_OVERHEAD_BYTES = 32;
    private static final int SUB_FILTER_OVERHEAD_BYTES = 64;

    private final Supplier<BloomConfig> defaultFilterConfig;

    /// @param defaultFilterConfig supplies the parameters that a command does not give for a new filter
    public BloomFilterCommands(Supplier<BloomConfig> defaultFilterConfig) {
        this.defaultFilterConfig = defaultFilterConfig;
    }

    @Override
    public Group group() {
        return Group.MODULE;
    }

    final Command bfReserve = writes(
                    "bf.reserve key error_rate:double capacity:integer [EXPANSION expansion:integer] [NONSCALING]",
                    GROWS)
            .does("Creates an empty Bloom filter.")
            .since("8.0.0", "O(N) where N is the capacity")
            .keyAccess(KeyAccess.INSERTS)
            .extraCategories(Category.BLOOM)
            .by(this::bfReserve);

    /// Replies with OK.
    void bfReserve(Call call) {
        var filterConfig = BloomArguments.parseReserve(call, defaultFilterConfig.get());
        if (openForWrite(call) != null) {
            throw CommandException.error("item exists");
        }
        createFilter(call, layoutFor(filterConfig), 0);
        journalCreation(call, filterConfig);
        call.dataAccess().moduleValues().reportChange(call.at(1), Event.UNPUBLISHED);
        call.reply().ok();
    }

    final Command bfAdd = writes("bf.add key item", GROWS)
            .does("Adds an item to a Bloom filter, and creates the filter if necessary.")
            .since("8.0.0", "O(K) where K is the number of hashes")
            .keyAccess(KeyAccess.INSERTS)
            .extraCategories(Category.BLOOM)
            .by(this::bfAdd);

    /// Replies with true if the item is new, or with an error if the filter is full.
    void bfAdd(Call call) {
        var result = addItems(call, 2, defaultFilterConfig);
        if (result.stopError != null) {
            throw result.stopError;
        }
        call.reply().bool(result.wasItemAdded.get(0));
    }

    final Command bfMadd = writes("bf.madd key item [item ...]", GROWS)
            .does("Adds items to a Bloom filter, and creates the filter if necessary.")
            .since("8.0.0", "O(K) for each item, where K is the number of hashes")
            .keyAccess(KeyAccess.INSERTS)
            .extraCategories(Category.BLOOM)
            .by(this::bfMadd);

    /// Replies with an array that has the reply of BF.ADD for each item, up to the first error.
    void bfMadd(Call call) {
        replyAdditions(call, addItems(call, 2, defaultFilterConfig));
    }

    final Command bfInsert = writes(
                    "bf.insert key [CAPACITY capacity:integer] [ERROR error:double] [EXPANSION expansion:integer]"
                            + " [NOCREATE] [NONSCALING] ITEMS item [item ...]",
                    GROWS)
            .does("Adds items to a Bloom filter, and creates the filter with these parameters if necessary.")
            .since("8.0.0", "O(K) for each item, where K is the number of hashes")
            .keyAccess(KeyAccess.INSERTS)
            .extraCategories(Category.BLOOM)
            .by(this::bfInsert);

    /// Replies like BF.MADD.
    void bfInsert(Call call) {
        var insertArguments = BloomArguments.parseInsert(call, defaultFilterConfig.get());
        replyAdditions(call, addItems(call, insertArguments.firstItemIndex(), () -> {
            if (!insertArguments.mayCreate()) {
                throw NOT_FOUND;
            }
            return insertArguments.filterConfig();
        }));
    }

    /// @param acceptedCount how many items were added or found, before the end or the `stopError`
    private record Additions(
            int acceptedCount,
            BitSet wasItemAdded,
            @Nullable CommandException stopError) {}

    /// Adds the arguments from `firstItemIndex` on.
    ///
    /// @param filterConfig called if the key does not exist
    private static Additions addItems(Call call, int firstItemIndex, Supplier<BloomConfig> filterConfig) {
        int itemCount = call.count() - firstItemIndex;
        call.expectBytesCopied(call.argumentBytesFrom(firstItemIndex));
        var filter = openForWrite(call);
        boolean isCreated = filter == null;
        if (filter == null) {
            var newFilterConfig = filterConfig.get();
            filter = createFilter(call, layoutFor(newFilterConfig), itemCount);
            journalCreation(call, newFilterConfig);
            journalItems(call, firstItemIndex);
        } else {
            call.expectWork(itemCount * filter.bitProbesPerLookupMax() / PROBES_PER_WORK_STEP);
            requireRoomToGrow(call, filter, firstItemIndex);
        }
        var moduleValues = call.dataAccess().moduleValues();
        var wasItemAdded = new BitSet();
        int acceptedCount = 0;
        CommandException stopError = null;
        while (acceptedCount < itemCount && stopError == null) {
            var outcome = filter.add(call.at(firstItemIndex + acceptedCount), moduleValues.cache());
            switch (outcome) {
                case ADDED, PRESENT -> wasItemAdded.set(acceptedCount++, outcome == Outcome.ADDED);
                case FULL -> stopError = CommandException.error("non scaling filter is full");
                case TOO_LARGE -> stopError = CommandException.error("problem inserting into filter");
            }
        }
        if (isCreated || !wasItemAdded.isEmpty()) {
            moduleValues.setRoot(call.at(1), filter.headerAddress());
            moduleValues.reportChange(call.at(1), Event.UNPUBLISHED);
        }
        return new Additions(acceptedCount, wasItemAdded, stopError);
    }

    private static void requireRoomToGrow(Call call, BloomFilter filter, int firstItemIndex) {
        if (filter.hasRoomFor(call.count() - firstItemIndex)) {
            return;
        }
        long newItemCount = IntStream.range(firstItemIndex, call.count())
                .filter(i -> !filter.mayContain(call.at(i)))
                .count();
        var layout = filter.layout();
        requireMemory(call, expectGrowthWork(call, layout, newItemCount).bitArrayBytes(), layout.bitArrayBytes());
    }

    /// Declares the work of adding items, and returns the layout afterwards.
    private static BloomLayout expectGrowthWork(Call call, BloomLayout layout, long itemCount) {
        // Each new sub-filter copies the layout. Only with an expansion of 1 can there be many of them.
        long addedSubFilterCount = layout.expansion() > 1
                ? 1
                : 1 + itemCount / layout.subFilters().getLast().capacity();
        call.expectWork(STEPS_PER_SUB_FILTER_COPY
                * addedSubFilterCount
                * (addedSubFilterCount + layout.subFilters().size()));
        var grownLayout = layout.withRoomFor(itemCount);
        call.expectWork(itemCount * grownLayout.bitProbesPerLookupMax() / PROBES_PER_WORK_STEP);
        return grownLayout;
    }

    /// Called before anything is allocated or changed.
    private static void requireMemory(Call call, long totalBytes, long existingBytes) {
        if (totalBytes == existingBytes) {
            return;
        }
        if (!call.cannotBeRefused() && !call.dataAccess().fitsMaxmemory(totalBytes)) {
            throw CommandException.OUT_OF_MEMORY;
        }
        call.expectBytesCopied(totalBytes - existingBytes);
        call.requireMemory(totalBytes - existingBytes);
    }

    private static BloomLayout layoutFor(BloomConfig filterConfig) {
        var layout = BloomLayout.of(
                filterConfig.initialCapacity(), filterConfig.errorRate(), filterConfig.expansionFactor());
        if (layout == null) {
            throw CommandException.error("could not create filter");
        }
        return layout;
    }

    /// @param itemCount how many the command will add
    private static BloomFilter createFilter(Call call, BloomLayout layout, int itemCount) {
        requireMemory(call, expectGrowthWork(call, layout, itemCount).bitArrayBytes(), 0);
        var moduleValues = call.dataAccess().moduleValues();
        var filter = BloomFilter.create(moduleValues.cache(), layout);
        moduleValues.createKey(call.at(1), FILTER_TYPE, filter.headerAddress());
        return filter;
    }

    /// Journals a BF.RESERVE with all parameters, because the node that replays it may have other defaults.
    private static void journalCreation(Call call, BloomConfig filterConfig) {
        boolean isScaling = filterConfig.expansionFactor() > 0;
        var journalRecord = call.journalAs(isScaling ? 6 : 5);
        journalRecord.bulk("BF.RESERVE");
        journalRecord.bulk(call.at(1));
        journalRecord.real(filterConfig.errorRate());
        journalRecord.bulk(filterConfig.initialCapacity());
        if (isScaling) {
            journalRecord.bulk("EXPANSION");
            journalRecord.bulk(filterConfig.expansionFactor());
        } else {
            journalRecord.bulk("NONSCALING");
        }
    }

    private static void journalItems(Call call, int firstItemIndex) {
        var journalRecord = call.journalAs(2 + call.count() - firstItemIndex);
        journalRecord.bulk("BF.MADD");
        journalRecord.bulk(call.at(1));
        for (int i = firstItemIndex; i < call.count(); i++) {
            journalRecord.bulk(call.at(i));
        }
    }

    private static void replyAdditions(Call call, Additions result) {
        var reply = call.reply();
        reply.array(result.acceptedCount + (result.stopError == null ? 0 : 1));
        for (int i = 0; i < result.acceptedCount; i++) {
            reply.bool(result.wasItemAdded.get(i));
        }
        if (result.stopError != null) {
            reply.error(result.stopError.wireBytes());
        }
    }

    final Command bfExists = reads("bf.exists key item")
            .does("Tests whether an item was added to a Bloom filter.")
            .since("8.0.0", "O(K) where K is the number of hashes")
            .extraCategories(Category.BLOOM)
            .by(this::bfExists);

    /// Replies with false if the item was certainly not added. As in Redis, a key of another type is an empty filter.
    void bfExists(Call call) {
        var filter = openForLookup(call);
        call.reply().bool(filter != null && filter.mayContain(call.at(2)));
    }

    final Command bfMexists = reads("bf.mexists key item [item ...]")
            .does("Tests whether items were added to a Bloom filter.")
            .since("8.0.0", "O(K) for each item, where K is the number of hashes")
            .extraCategories(Category.BLOOM)
            .by(this::bfMexists);

    /// Replies with an array that has the reply of BF.EXISTS for each item.
    void bfMexists(Call call) {
        var filter = openForLookup(call);
        call.reply().array(call.count() - 2);
        for (int i = 2; i < call.count(); i++) {
            call.reply().bool(filter != null && filter.mayContain(call.at(i)));
        }
    }

    private static @Nullable BloomFilter openForLookup(Call call) {
        long rootAddress = call.dataAccess().moduleValues().readIfTypeMatches(call.at(1), FILTER_TYPE);
        if (rootAddress == 0) {
            return null;
        }
        var filter = new BloomFilter(rootAddress);
        call.expectWork((call.count() - 2) * filter.bitProbesPerLookupMax() / PROBES_PER_WORK_STEP);
        call.expectBytesCopied(call.argumentBytesFrom(2));
        return filter;
    }

    final Command bfCard = reads("bf.card key", FAST)
            .does("Returns the number of items in a Bloom filter.")
            .since("8.0.0", "O(1)")
            .extraCategories(Category.BLOOM)
            .by(this::bfCard);

    /// Replies with the number of items that were new; 0 if there is no key.
    void bfCard(Call call) {
        var filter = openForRead(call);
        call.reply().integer(filter == null ? 0 : filter.layout().itemCount());
    }

    final Command bfInfo = reads("bf.info key [CAPACITY|SIZE|FILTERS|ITEMS|EXPANSION]", FAST)
            .does("Returns the parameters and the size of a Bloom filter.")
            .since("8.0.0", "O(1)")
            .extraCategories(Category.BLOOM)
            .by(this::bfInfo);

    /// @param value null for the expansion of a filter that does not scale
    private record Property(
            String option, String label, @Nullable Long value) {}

    /// Replies with a map of all properties, or of the chosen one. In RESP2, that comes without its label.
    void bfInfo(Call call) {
        if (call.count() > 3) {
            throw CommandException.wrongNumberOfArguments("bf.info");
        }
        boolean wantsAllProperties = call.count() == 2;
        var requestedProperties = infoProperties(requireFound(openForRead(call)).layout()).stream()
                .filter(property -> wantsAllProperties || call.at(2).is(property.option))
                .toList();
        if (requestedProperties.isEmpty()) {
            throw new CommandException("Invalid information value");
        }
        var reply = call.reply();
        boolean hasLabels = wantsAllProperties || reply.protocol() >= 3;
        if (hasLabels) {
            reply.map(requestedProperties.size());
        } else {
            reply.array(1);
        }
        for (var property : requestedProperties) {
            if (hasLabels) {
                reply.simple(property.label);
            }
            if (property.value == null) {
                reply.nil();
            } else {
                reply.integer(property.value);
            }
        }
    }

    private static List<Property> infoProperties(BloomLayout layout) {
        long subFilterCount = layout.subFilters().size();
        return List.of(
                new Property("CAPACITY", "Capacity", layout.capacity()),
                new Property(
                        "SIZE",
                        "Size",
                        FILTER_OVERHEAD_BYTES + SUB_FILTER_OVERHEAD_BYTES * subFilterCount + layout.bitArrayBytes()),
                new Property("FILTERS", "Number of filters", subFilterCount),
                new Property("ITEMS", "Number of items inserted", layout.itemCount()),
                new Property("EXPANSION", "Expansion rate", layout.isScaling() ? layout.expansion() : null));
    }

    final Command bfDebug = reads("bf.debug key")
            .does("Describes the sub-filters of a Bloom filter.")
            .since("8.0.0", "O(N) where N is the number of sub-filters")
            .extraCategories(Category.BLOOM)
            .by(this::bfDebug);

    /// Replies with a line for the number of items, and a line for each sub-filter.
    void bfDebug(Call call) {
        var layout = requireFound(openForRead(call)).layout();
        call.reply().array(1 + layout.subFilters().size());
        call.reply().bulk("size:" + layout.itemCount());
        for (var subFilter : layout.subFilters()) {
            var line = String.format(
                    Locale.ROOT,
                    "bytes:%d bits:%d hashes:%d hashwidth:64 capacity:%d size:%d ratio:%s",
                    subFilter.bitArrayBytes(),
                    subFilter.bitCount(),
                    subFilter.hashCount(),
                    subFilter.capacity(),
                    subFilter.itemCount(),
                    Doubles.formatWithDigits(subFilter.errorRate(), 6));
            call.reply().bulk(line);
        }
    }

    final Command bfScandump = reads("bf.scandump key iterator:integer")
            .does("Returns a Bloom filter in chunks, for BF.LOADCHUNK.")
            .since("8.0.0", "O(1) for each chunk")
            .extraCategories(Category.BLOOM)
            .by(this::bfScandump);

    /// Replies with the next iterator and a chunk. Iterator 0 gives the header and 1; each later iterator is 1 plus
    /// the number of bytes so far. At the end, the iterator is 0 and the chunk is empty.
    void bfScandump(Call call) {
        var filter = requireFound(openForRead(call));
        if (!call.at(2).isLong()) {
            throw new CommandException("Second argument must be numeric");
        }
        long iterator = call.at(2).toLong();
        var reply = call.reply();
        reply.array(2);
        if (iterator == 0) {
            reply.integer(1);
            reply.bulk(filter.layout().scanDumpHeader());
        } else {
            var chunk = filter.scanDumpChunkFrom(iterator - 1);
            reply.integer(chunk.isEmpty() ? 0 : iterator + chunk.length());
            reply.bulk(chunk);
        }
    }

    final Command bfLoadchunk = writes("bf.loadchunk key iterator:integer data", GROWS)
            .does("Restores a Bloom filter from the chunks of BF.SCANDUMP.")
            .since("8.0.0", "O(N) where N is the size of the chunk, or of the filter for the first chunk")
            .keyAccess(KeyAccess.INSERTS)
            .extraCategories(Category.BLOOM)
            .by(this::bfLoadchunk);

    /// Replies with OK.
    void bfLoadchunk(Call call) {
        if (!call.at(2).isLong()) {
            throw CommandException.error("Second argument must be numeric");
        }
        long iterator = call.at(2).toLong();
        var filter = openForWrite(call);
        if (filter == null && iterator == 1) {
            try {
                createFilter(call, BloomLayout.parseScanDumpHeader(call.at(3)), 0);
            } catch (ModuleDataException e) {
                throw BAD_DATA;
            }
        } else {
            loadChunkIntoFilter(call, requireFound(filter), iterator);
        }
        call.dataAccess().moduleValues().reportChange(call.at(1), Event.UNPUBLISHED);
        call.reply().ok();
    }

    private static void loadChunkIntoFilter(Call call, BloomFilter filter, long iterator) {
        var chunk = call.at(3);
        if (iterator <= 0 || iterator < chunk.length()) {
            throw BAD_DATA;
        }
        var targetBits = filter.bitArrayRestFrom(iterator - 1 - chunk.length());
        if (targetBits.isEmpty()) {
            throw CommandException.error("invalid offset - no link found");
        }
        if (chunk.length() > targetBits.length()) {
            throw CommandException.error("invalid chunk - Too big for current filter");
        }
        call.expectBytesCopied(chunk.length());
        Memory.copy(chunk.address(), targetBits.address(), chunk.length());
    }

    private static @Nullable BloomFilter openForRead(Call call) {
        return filterAt(call.dataAccess().moduleValues().read(call.at(1), FILTER_TYPE));
    }

    private static @Nullable BloomFilter openForWrite(Call call) {
        return filterAt(call.dataAccess().moduleValues().findForWrite(call.at(1), FILTER_TYPE));
    }

    private static @Nullable BloomFilter filterAt(long rootAddress) {
        return rootAddress == 0 ? null : new BloomFilter(rootAddress);
    }

    private static BloomFilter requireFound(@Nullable BloomFilter filter) {
        if (filter == null) {
            throw NOT_FOUND;
        }
        return filter;
    }
}
