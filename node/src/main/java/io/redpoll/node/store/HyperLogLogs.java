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
    private static final int SPARSE_BYTES_PER_WORK_STEP = 150;

    private final RecordAccess access;
    private final KeyTable table;
    private final Strings strings;
    private final HyperLogLogSketch sketch = new HyperLogLogSketch();
    private final int[] registerHistogram = new int[64];
    private @Nullable MemorySegment unionMemory;
    private long unionRegistersAddress;
    private boolean isUnionDense;
    private final Slice valueView = new Slice();
    private boolean hasSketchChanged;

    HyperLogLogs(RecordAccess access, Strings strings) {
        this.access = access;
        this.table = access.table();
        this.strings = strings;
    }

    /// The registers if the string is a HyperLogLog; otherwise the string itself. Needs no lock.
    public static Slice withoutCachedCount(Slice string) {
        int headerBytes = HyperLogLogSketch.HEADER_BYTES;
        return HyperLogLogSketch.isSketch(string.address(), string.length())
                ? new Slice().point(string.address() + headerBytes, string.length() - headerBytes)
                : string;
    }

    /// Begins to add elements to a key, which is created if needed. The caller must use no other key until it calls
    /// [#finishAdding(Slice)] or [#mergeUnionInto(Slice)].
    public void openForAdding(Slice key) {
        long recordAddress = strings.findForWrite(key);
        hasSketchChanged = recordAddress == 0;
        if (recordAddress == 0) {
            sketch.createEmpty(sparseBytesMax());
            return;
        }
        requireSketch(recordAddress);
        sketch.open(KeyRecord.valueAddress(recordAddress), KeyRecord.valueLength(recordAddress), sparseBytesMax());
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
    public long estimateRegisterUpdateWork(long registerUpdateCount) {
        if (HyperLogLogSketch.isDense(sketch.address())) {
            return 0;
        }
        long grownBytes = Math.min(sketch.length() + 3 * registerUpdateCount, sketch.sparseBytesMax());
        return registerUpdateCount * Math.max(sketch.length(), grownBytes) / SPARSE_BYTES_PER_WORK_STEP;
    }

    /// Adds an element to the open key.
    public void add(Slice element) {
        hasSketchChanged |= sketch.add(element);
    }

    /// Stores the added elements.
    ///
    /// @return whether the key is new or a register has changed
    public boolean finishAdding(Slice key) {
        if (hasSketchChanged) {
            sketch.invalidateCardinality();
            storeSketch(key);
        }
        return hasSketchChanged;
    }

    private void storeSketch(Slice key) {
        long recordAddress = table.find(key);
        if (sketch.needsWriteBack()) {
            int length = sketch.length();
            recordAddress = recordAddress == 0
                    ? strings.createStringRecord(key, length)
                    : table.resizeValue(recordAddress, length, false);
            Memory.copy(sketch.address(), KeyRecord.valueAddress(recordAddress), length);
        }
        KeyRecord.setKind(recordAddress, Strings.EDITED_IN_PLACE_KIND);
        access.reportChange(key, Event.PFADD);
    }

    /// The estimated number of elements; 0 if there is no key.
    public long count(Slice key) {
        long recordAddress = readSketchRecord(key);
        return recordAddress == 0 ? 0 : count(recordAddress);
    }

    private long count(long recordAddress) {
        long sketchAddress = KeyRecord.valueAddress(recordAddress);
        long cachedCount = HyperLogLogSketch.cachedCardinality(sketchAddress);
        if (cachedCount >= 0) {
            return cachedCount;
        }
        Arrays.fill(registerHistogram, 0);
        HyperLogLogSketch.fillHistogram(sketchAddress, KeyRecord.valueLength(recordAddress), registerHistogram);
        return Cardinality.estimate(registerHistogram);
    }

    /// Like [#count(Slice)], and caches the result in the value. That does not count as a change, but the
    /// listener must journal it, because string commands can read these bytes.
    public long countAndCache(Slice key) {
        long recordAddress = readSketchRecord(key);
        if (recordAddress == 0) {
            return 0;
        }
        long cardinality = count(recordAddress);
        long sketchAddress = KeyRecord.valueAddress(recordAddress);
        if (HyperLogLogSketch.cachedCardinality(sketchAddress) < 0) {
            table.copyToSnapshotBeforeChange();
            HyperLogLogSketch.setCachedCardinality(sketchAddress, cardinality);
            int cardinalityOffset = HyperLogLogSketch.CARDINALITY_OFFSET;
            access.reportCachedResult(
                    key, cardinalityOffset, valueView.point(sketchAddress + cardinalityOffset, Long.BYTES));
        }
        return cardinality;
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
    /// @param storesResult whether [#mergeUnionInto(Slice)] will store the union
    public void addToUnion(Slice key, boolean storesResult) {
        long recordAddress = requireSketchIfPresent(
                storesResult ? access.readSourceForWrite(key, Type.STRING) : access.read(key, Type.STRING));
        if (recordAddress != 0) {
            long sketchAddress = KeyRecord.valueAddress(recordAddress);
            isUnionDense |= HyperLogLogSketch.isDense(sketchAddress);
            HyperLogLogSketch.mergeInto(sketchAddress, KeyRecord.valueLength(recordAddress), unionRegistersAddress);
        }
    }

    /// The estimated number of elements of the union.
    public long countUnion() {
        return Cardinality.estimate(histogramOfUnion());
    }

    private int[] histogramOfUnion() {
        Arrays.fill(registerHistogram, 0);
        for (int i = 0; i < HyperLogLogSketch.REGISTER_COUNT; i++) {
            registerHistogram[Memory.getByte(unionRegistersAddress + i)]++;
        }
        return registerHistogram;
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
            int registerValue = Memory.getByte(unionRegistersAddress + i);
            if (registerValue > 0) {
                sketch.raiseRegister(i, registerValue);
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
        long recordAddress = readSketchRecord(key);
        return HyperLogLogSketch.describeSparseCodes(
                KeyRecord.valueAddress(recordAddress), KeyRecord.valueLength(recordAddress));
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
    public int denseRegister(Slice key, int registerIndex) {
        return HyperLogLogSketch.denseRegister(
                KeyRecord.valueAddress(readSketchRecord(key)) + HyperLogLogSketch.HEADER_BYTES, registerIndex);
    }

    /// Tests the algorithms with temporary sketches.
    ///
    /// @return a description of the error, or null
    public @Nullable String selfTest() {
        return new HyperLogLogSelfTest().findFailure();
    }

    private int sparseBytesMax() {
        return (int) Math.min(access.encodingLimits().hllSparseBytesMax(), Integer.MAX_VALUE);
    }

    private long readSketchRecord(Slice key) {
        return requireSketchIfPresent(access.read(key, Type.STRING));
    }

    private static long requireSketchIfPresent(long recordAddress) {
        if (recordAddress != 0) {
            requireSketch(recordAddress);
        }
        return recordAddress;
    }

    private static void requireSketch(long recordAddress) {
        if (!HyperLogLogSketch.isSketch(KeyRecord.valueAddress(recordAddress), KeyRecord.valueLength(recordAddress))) {
            throw InvalidHyperLogLogException.NOT_A_HYPERLOGLOG;
        }
    }
}
