package io.redpoll.node.store;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Strings as HyperLogLogs: [HyperLogLogSketch] explains what they are.
///
/// Every method needs the locks of the keys' slots. They throw a [WrongTypeException] if a key has another type, and an
/// [InvalidHyperLogLogException] if the string is not a valid HyperLogLog; nothing was changed then.
public final class HyperLogLogs {
    private static final int CODES_SKIPPED_PER_STEP = 150;

    private final RecordAccess access;
    private final KeyTable table;
    private final Strings strings;
    private final HyperLogLogSketch sketch = new HyperLogLogSketch();
    private final int[] histogram = new int[64];
    private @Nullable MemorySegment unionMemory;
    private long unionRegistersAddress;
    private boolean isUnionDense;
    private final Slice valueView = new Slice();
    private boolean isChanged;

    HyperLogLogs(RecordAccess access, Strings strings) {
        this.access = access;
        this.table = access.table();
        this.strings = strings;
    }

    /// The registers if the string is a HyperLogLog; otherwise the string itself. Needs no lock.
    public static Slice withoutCachedCount(Slice string) {
        int header = HyperLogLogSketch.HEADER_BYTES;
        return HyperLogLogSketch.isSketch(string.address(), string.length())
                ? new Slice().point(string.address() + header, string.length() - header)
                : string;
    }

    /// Begins to add elements to a key, which is created if needed. The caller must use no other key until it calls
    /// [#finishAdding(Slice)] or [#mergeUnionInto(Slice)].
    public void openForAdding(Slice key) {
        long record = strings.findForWrite(key);
        isChanged = record == 0;
        if (record == 0) {
            sketch.createEmpty(sparseBytesMax());
            return;
        }
        requireSketch(record);
        sketch.open(KeyRecord.valueAddress(record), KeyRecord.valueLength(record), sparseBytesMax());
    }

    /// Ignores `hll-sparse-max-bytes` for the open key, because a replay must give the same bytes with any setting.
    public void useReplaySparseLimit() {
        sketch.useReplaySparseLimit();
    }

    /// The string that was just stored, if a replay of the command would store another one; otherwise null. Valid until
    /// the next key is opened.
    public @Nullable Slice valueIfReplayWouldDiffer() {
        return sketch.differsOnReplay() ? valueView.point(sketch.address(), sketch.length()) : null;
    }

    /// The most work, in units of 100 ns, of raising so many registers of the open key. In a sparse sketch, each
    /// search for a register starts at the first code.
    public long estimateRegisterUpdateWork(long count) {
        if (HyperLogLogSketch.isDense(sketch.address())) {
            return 0;
        }
        long grownBytes = Math.min(sketch.length() + 3 * count, sketch.sparseBytesMax());
        return count * Math.max(sketch.length(), grownBytes) / CODES_SKIPPED_PER_STEP;
    }

    /// Adds an element to the open key.
    public void add(Slice element) {
        isChanged |= sketch.add(element);
    }

    /// Stores the added elements.
    ///
    /// @return whether the key is new or a register has changed
    public boolean finishAdding(Slice key) {
        if (isChanged) {
            sketch.invalidateCardinality();
            storeSketch(key);
        }
        return isChanged;
    }

    private void storeSketch(Slice key) {
        long record = table.find(key);
        if (sketch.needsWriteBack()) {
            int length = sketch.length();
            record = record == 0 ? strings.create(key, length) : table.resizeValue(record, length, false);
            Memory.copy(sketch.address(), KeyRecord.valueAddress(record), length);
        }
        KeyRecord.setKind(record, Strings.EDITED_IN_PLACE_KIND);
        access.reportChange(key, Event.PFADD);
    }

    /// The estimated number of elements; 0 if there is no key.
    public long count(Slice key) {
        long record = readSketchRecord(key);
        return record == 0 ? 0 : count(record);
    }

    private long count(long record) {
        long address = KeyRecord.valueAddress(record);
        long known = HyperLogLogSketch.cachedCardinality(address);
        if (known >= 0) {
            return known;
        }
        Arrays.fill(histogram, 0);
        HyperLogLogSketch.fillHistogram(address, KeyRecord.valueLength(record), histogram);
        return Cardinality.estimate(histogram);
    }

    /// Like [#count(Slice)], and caches the result in the value. That does not count as a change, but the
    /// listener must journal it, because string commands can read these bytes.
    public long countAndCache(Slice key) {
        long record = readSketchRecord(key);
        if (record == 0) {
            return 0;
        }
        long counted = count(record);
        long address = KeyRecord.valueAddress(record);
        if (HyperLogLogSketch.cachedCardinality(address) < 0) {
            table.copyToSnapshotBeforeChange();
            HyperLogLogSketch.setCachedCardinality(address, counted);
            int at = HyperLogLogSketch.CARDINALITY_OFFSET;
            access.reportCachedResult(key, at, valueView.point(address + at, Long.BYTES));
        }
        return counted;
    }

    /// Begins a union of keys.
    public void beginUnion() {
        if (unionMemory == null) {
            unionMemory = Arena.ofAuto().allocate(HyperLogLogSketch.REGISTER_COUNT, 8);
            unionRegistersAddress = unionMemory.address();
        }
        Memory.fill(unionRegistersAddress, HyperLogLogSketch.REGISTER_COUNT, (byte) 0);
        isUnionDense = false;
    }

    /// Adds the elements of a key to the union; a missing key has none.
    ///
    /// @param isStored whether [#mergeUnionInto(Slice)] will store the union
    public void addToUnion(Slice key, boolean isStored) {
        long record = requireSketchIfPresent(
                isStored ? access.readSourceForWrite(key, Type.STRING) : access.read(key, Type.STRING));
        if (record != 0) {
            long address = KeyRecord.valueAddress(record);
            isUnionDense |= HyperLogLogSketch.isDense(address);
            HyperLogLogSketch.mergeInto(address, KeyRecord.valueLength(record), unionRegistersAddress);
        }
    }

    /// The estimated number of elements of the union.
    public long countUnion() {
        return Cardinality.estimate(histogramOfUnion());
    }

    private int[] histogramOfUnion() {
        Arrays.fill(histogram, 0);
        for (int i = 0; i < HyperLogLogSketch.REGISTER_COUNT; i++) {
            histogram[Memory.getByte(unionRegistersAddress + i)]++;
        }
        return histogram;
    }

    /// Like [#estimateRegisterUpdateWork(long)], for [#mergeUnionInto(Slice)].
    public long estimateMergeWork() {
        return isUnionDense ? 0 : estimateRegisterUpdateWork(HyperLogLogSketch.REGISTER_COUNT - histogramOfUnion()[0]);
    }

    /// Merges the union into the open key, and stores it. If the key exists, it must have been added to the union. The
    /// result is dense if any key of the union is dense.
    public void mergeUnionInto(Slice key) {
        if (isUnionDense) {
            sketch.convertToDense();
        }
        for (int i = 0; i < HyperLogLogSketch.REGISTER_COUNT; i++) {
            int run = Memory.getByte(unionRegistersAddress + i);
            if (run > 0) {
                sketch.raiseRegister(i, run);
            }
        }
        sketch.invalidateCardinality();
        storeSketch(key);
    }

    // The following methods are for debugging. The key must exist.

    public boolean isDense(Slice key) {
        return HyperLogLogSketch.isDense(KeyRecord.valueAddress(readSketchRecord(key)));
    }

    /// The codes of a sparse sketch as text.
    public String describeSparseCodes(Slice key) {
        long record = readSketchRecord(key);
        return HyperLogLogSketch.describeSparseCodes(KeyRecord.valueAddress(record), KeyRecord.valueLength(record));
    }

    /// Converts a sparse sketch to a dense one; returns whether it was sparse.
    public boolean convertToDense(Slice key) {
        openForAdding(key);
        boolean wasSparse = sketch.convertToDense();
        if (wasSparse) {
            storeSketch(key);
        }
        return wasSparse;
    }

    /// A register of a dense sketch.
    public int denseRegister(Slice key, int index) {
        return HyperLogLogSketch.denseRegister(
                KeyRecord.valueAddress(readSketchRecord(key)) + HyperLogLogSketch.HEADER_BYTES, index);
    }

    /// Tests the algorithms with temporary sketches.
    ///
    /// @return a description of the error, or null
    public @Nullable String selfTest() {
        return new HyperLogLogSelfTest().run();
    }

    private int sparseBytesMax() {
        return (int) Math.min(access.encodingLimits().hllSparseBytesMax(), Integer.MAX_VALUE);
    }

    private long readSketchRecord(Slice key) {
        return requireSketchIfPresent(access.read(key, Type.STRING));
    }

    private static long requireSketchIfPresent(long record) {
        if (record != 0) {
            requireSketch(record);
        }
        return record;
    }

    private static void requireSketch(long record) {
        if (!HyperLogLogSketch.isSketch(KeyRecord.valueAddress(record), KeyRecord.valueLength(record))) {
            throw InvalidHyperLogLogException.NOT_A_HYPERLOGLOG;
        }
    }
}
