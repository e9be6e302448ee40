package io.redpoll.lua;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A table: an array for the keys 1 to n, and a hash table for the others.
///
/// The two parts grow, and the hash table resolves collisions, by the rules of the reference implementation (ltable.c).
/// Scripts can observe these rules in the order of `next`, and in the border that `#` finds if there are holes.
///
/// The hash table is Brent's variation of chained scatter: a key that is not in its main position is moved if that
/// position is the main position of another key. The hash table grows only when a new key finds no free node. The size
/// of the array is then recomputed: it is the largest power of two for which more than half of the array would be used.
///
/// A table belongs to one run, unless it is read-only: then all runs can share it.
@SuppressWarnings("ReferenceEquality") // identity finds most keys, and marks the empty hash part
public final class LuaTable extends LuaObject {
    private static final int CAPACITY_LOG2_MAX = 26;
    private static final @Nullable Object[] NO_VALUES = new Object[0];
    private static final @Nullable Object[] EMPTY_HASH_PART = new Object[2];
    private static final int[] EMPTY_HASH_CHAIN = {-1};
    private static final int OBJECT_OVERHEAD_BYTES = 64;
    private static final int HEAP_BYTES_PER_ARRAY_SLOT = 20;

    /// Three array elements, and a boxed number each as key and as value.
    private static final int HEAP_BYTES_PER_HASH_NODE = 44;

    /// The array part: the values of the keys 1 to `array.length`.
    @Nullable
    Object[] arrayPart = NO_VALUES;

    /// Key and value of node i at 2i and 2i + 1.
    private @Nullable Object[] hashKeysAndValues = EMPTY_HASH_PART;
    /// The index of the next node in the same collision chain, or -1. A chain begins at the main position
    /// (ltable.c) of its keys.
    private int[] nextNodeInChain = EMPTY_HASH_CHAIN;
    /// Nodes at and above this index are in use.
    private int freeNodeSearchIndex;

    @Nullable
    LuaTable metatable;

    private boolean isReadonly;
    /// Bits for the metamethods that this table certainly does not have. See [Metamethod].
    int absentMetamethodBits;

    public LuaTable() {}

    /// Creates a table with initial room, as a table constructor of Lua does.
    public LuaTable(LuaRun run, int arrayCapacity, int hashCapacity) {
        run.charge(OBJECT_OVERHEAD_BYTES);
        if (arrayCapacity > 0 || hashCapacity > 0) {
            resize(run, arrayCapacity, hashCapacity);
        }
    }

    /// Creates a table of values from index 1 on. The array must not be changed any more.
    public static LuaTable of(LuaRun run, @Nullable Object[] values) {
        var table = new LuaTable();
        run.charge(OBJECT_OVERHEAD_BYTES + slotBytes(values.length, 0));
        table.arrayPart = values;
        return table;
    }

    public @Nullable LuaTable metatable() {
        return metatable;
    }

    public void setMetatable(@Nullable LuaTable table) {
        metatable = table;
    }

    public boolean isReadonly() {
        return isReadonly;
    }

    /// Makes the table read-only: from now on, any change of the table or its metatable by a script is an error.
    public void setReadonly(boolean value) {
        isReadonly = value;
    }

    public @Nullable Object get(@Nullable Object key) {
        return switch (key) {
            case LuaString string -> get(string);
            case Double number -> get(number.doubleValue());
            case null -> null;
            default -> valueOfNode(findNodeIndex(key));
        };
    }

    public @Nullable Object get(LuaString key) {
        var keysAndValues = hashKeysAndValues;
        int nodeIndex = key.hashCode() & ((keysAndValues.length >> 1) - 1);
        do {
            Object storedKey = keysAndValues[2 * nodeIndex];
            if (storedKey == key || (storedKey instanceof LuaString string && string.equals(key))) {
                return keysAndValues[2 * nodeIndex + 1];
            }
            nodeIndex = nextNodeInChain[nodeIndex];
        } while (nodeIndex >= 0);
        return null;
    }

    public @Nullable Object get(double key) {
        int index = (int) key;
        return index == key ? get(index) : valueOfNode(findNodeIndex(key));
    }

    public @Nullable Object get(int key) {
        var values = arrayPart;
        int index = key - 1;
        return index >= 0 && index < values.length ? values[index] : valueOfNode(findNodeIndex((double) key));
    }

    /// Sets or, with null, removes a key.
    ///
    /// @throws LuaError if the table is read-only, the key is nil or NaN, or the memory limit is reached
    public void put(LuaRun run, @Nullable Object key, @Nullable Object value) {
        setSlot(findOrAddSlot(run, key), value);
    }

    public void put(LuaRun run, int key, @Nullable Object value) {
        int index = key - 1;
        if (index >= 0 && index < arrayPart.length && !isReadonly) {
            arrayPart[index] = value;
        } else {
            put(run, Double.valueOf(key), value);
        }
    }

    public void put(LuaRun run, String key, @Nullable Object value) {
        put(run, LuaString.of(key), value);
    }

    /// Changes the value of an existing key, even if the table is read-only for scripts. For the embedding program.
    public void replaceExistingValue(LuaString key, @Nullable Object value) {
        setSlot(arrayPart.length + findNodeIndex(key), value);
    }

    /// The result of Lua's `#` operator, a border: an index that has a value and is followed by nil, or 0.
    public int length() {
        int high = arrayPart.length;
        if (high > 0 && arrayPart[high - 1] == null) {
            int low = 0;
            while (high - low > 1) {
                int middle = (low + high) >>> 1;
                if (arrayPart[middle - 1] == null) {
                    high = middle;
                } else {
                    low = middle;
                }
            }
            return low;
        }
        return hashKeysAndValues == EMPTY_HASH_PART ? high : findBorderInHashPart(high);
    }

    private int findBorderInHashPart(int knownPresentIndex) {
        long low = knownPresentIndex;
        long high = knownPresentIndex + 1L;
        while (get((double) high) != null) {
            low = high;
            high *= 2;
            if (high > Integer.MAX_VALUE) {
                int probedKey = 1;
                while (get(probedKey) != null) {
                    probedKey++;
                }
                return probedKey - 1;
            }
        }
        while (high - low > 1) {
            long middle = (low + high) >>> 1;
            if (get((double) middle) == null) {
                high = middle;
            } else {
                low = middle;
            }
        }
        return (int) low;
    }

    /// The next slot with a value, or -1 if there is none. Begin with -1. Slots do not change as long as no new key is
    /// added.
    public int nextOccupiedSlot(int slot) {
        int candidateSlot = slot + 1;
        for (; candidateSlot < arrayPart.length; candidateSlot++) {
            if (arrayPart[candidateSlot] != null) {
                return candidateSlot;
            }
        }
        for (int node = candidateSlot - arrayPart.length; 2 * node < hashKeysAndValues.length; node++) {
            if (hashKeysAndValues[2 * node + 1] != null) {
                return arrayPart.length + node;
            }
        }
        return -1;
    }

    /// The slot of a key that is or was in the table, -1 for nil; -2 if it never was in the table.
    public int slotOf(@Nullable Object key) {
        if (key == null) {
            return -1;
        }
        if (key instanceof Double number) {
            int index = number.intValue();
            if (index == number && index > 0 && index <= arrayPart.length) {
                return index - 1;
            }
        }
        int nodeIndex = findNodeIndex(key);
        return nodeIndex < 0 ? -2 : arrayPart.length + nodeIndex;
    }

    public @Nullable Object keyAt(int slot) {
        return slot < arrayPart.length ? Double.valueOf(slot + 1) : hashKeysAndValues[2 * (slot - arrayPart.length)];
    }

    public @Nullable Object valueAt(int slot) {
        return slot < arrayPart.length ? arrayPart[slot] : hashKeysAndValues[2 * (slot - arrayPart.length) + 1];
    }

    void setSlot(int slot, @Nullable Object value) {
        if (slot < arrayPart.length) {
            arrayPart[slot] = value;
        } else {
            hashKeysAndValues[2 * (slot - arrayPart.length) + 1] = value;
        }
        absentMetamethodBits = 0;
    }

    /// The slot for a key, which is added if it is new.
    int findOrAddSlot(LuaRun run, @Nullable Object key) {
        if (isReadonly) {
            throw run.error("Attempt to modify a readonly table");
        }
        int slot = slotOf(key);
        if (slot >= 0) {
            return slot;
        }
        if (key == null) {
            throw run.error("table index is nil");
        }
        if (key instanceof Double number && number.isNaN()) {
            throw run.error("table index is NaN");
        }
        return insertKey(run, key);
    }

    private int insertKey(LuaRun run, Object key) {
        int nodeIndex = mainPosition(key);
        if (hashKeysAndValues == EMPTY_HASH_PART
                || hashKeysAndValues[2 * nodeIndex + 1] != null
                || (hashKeysAndValues[2 * nodeIndex] != null && run.isRepeatable)) {
            int freeNodeIndex = findFreeNode();
            if (freeNodeIndex < 0) {
                rehash(run, key);
                return findOrAddSlot(run, key);
            }
            int collidingNodeIndex = mainPosition(Objects.requireNonNull(hashKeysAndValues[2 * nodeIndex]));
            if (collidingNodeIndex == nodeIndex) {
                nextNodeInChain[freeNodeIndex] = nextNodeInChain[nodeIndex];
                nextNodeInChain[nodeIndex] = freeNodeIndex;
                nodeIndex = freeNodeIndex;
            } else {
                while (nextNodeInChain[collidingNodeIndex] != nodeIndex) {
                    collidingNodeIndex = nextNodeInChain[collidingNodeIndex];
                }
                nextNodeInChain[collidingNodeIndex] = freeNodeIndex;
                hashKeysAndValues[2 * freeNodeIndex] = hashKeysAndValues[2 * nodeIndex];
                hashKeysAndValues[2 * freeNodeIndex + 1] = hashKeysAndValues[2 * nodeIndex + 1];
                nextNodeInChain[freeNodeIndex] = nextNodeInChain[nodeIndex];
                nextNodeInChain[nodeIndex] = -1;
                hashKeysAndValues[2 * nodeIndex + 1] = null;
            }
        }
        hashKeysAndValues[2 * nodeIndex] = key;
        return arrayPart.length + nodeIndex;
    }

    private int findFreeNode() {
        while (freeNodeSearchIndex > 0) {
            freeNodeSearchIndex--;
            if (hashKeysAndValues[2 * freeNodeSearchIndex] == null) {
                return freeNodeSearchIndex;
            }
        }
        return -1;
    }

    private int mainPosition(Object key) {
        int nodeCount = hashKeysAndValues.length >> 1;
        return switch (key) {
            case LuaString string -> string.hashCode() & (nodeCount - 1);
            case Double number -> mainPosition(number.doubleValue(), nodeCount);
            case Boolean flag -> (flag ? 1 : 0) & (nodeCount - 1);
            case LuaNull _ -> 0;
            default -> System.identityHashCode(key) % ((nodeCount - 1) | 1);
        };
    }

    private static int mainPosition(double number, int nodeCount) {
        if (number == 0) {
            return 0;
        }
        long bits = Double.doubleToRawLongBits(number);
        return Integer.remainderUnsigned((int) bits + (int) (bits >>> 32), (nodeCount - 1) | 1);
    }

    private @Nullable Object valueOfNode(int nodeIndex) {
        return nodeIndex < 0 ? null : hashKeysAndValues[2 * nodeIndex + 1];
    }

    private int findNodeIndex(double number) {
        int nodeIndex = mainPosition(number, hashKeysAndValues.length >> 1);
        do {
            if (hashKeysAndValues[2 * nodeIndex] instanceof Double found && found == number) {
                return nodeIndex;
            }
            nodeIndex = nextNodeInChain[nodeIndex];
        } while (nodeIndex >= 0);
        return -1;
    }

    private int findNodeIndex(Object key) {
        if (key instanceof Double number) {
            return findNodeIndex(number.doubleValue());
        }
        int nodeIndex = mainPosition(key);
        do {
            Object storedKey = hashKeysAndValues[2 * nodeIndex];
            if (storedKey == key || (storedKey != null && storedKey.equals(key))) {
                return nodeIndex;
            }
            nodeIndex = nextNodeInChain[nodeIndex];
        } while (nodeIndex >= 0);
        return -1;
    }

    private void rehash(LuaRun run, Object newKey) {
        int[] keyCountsByLog2 = new int[CAPACITY_LOG2_MAX + 1];
        int totalKeyCount = countArrayKeys(keyCountsByLog2);
        int integerKeyCount = totalKeyCount;
        for (int node = 0; 2 * node < hashKeysAndValues.length; node++) {
            Object key = hashKeysAndValues[2 * node];
            if (key != null && hashKeysAndValues[2 * node + 1] != null) {
                integerKeyCount += countIfArrayIndex(key, keyCountsByLog2);
                totalKeyCount++;
            }
        }
        integerKeyCount += countIfArrayIndex(newKey, keyCountsByLog2);
        totalKeyCount++;
        int arrayCapacity = 0;
        int keysInArrayPart = 0;
        int keysUpToPower = 0;
        for (int bit = 0, power = 1; bit <= CAPACITY_LOG2_MAX && power / 2 < integerKeyCount; bit++, power *= 2) {
            if (keyCountsByLog2[bit] > 0) {
                keysUpToPower += keyCountsByLog2[bit];
                if (keysUpToPower > power / 2) {
                    arrayCapacity = power;
                    keysInArrayPart = keysUpToPower;
                }
            }
            if (keysUpToPower == integerKeyCount) {
                break;
            }
        }
        resize(run, arrayCapacity, totalKeyCount - keysInArrayPart);
    }

    /// Counts the values in the array by ranges: `counts[i]` is for the keys from 2^(i-1) + 1 to 2^i.
    private int countArrayKeys(int[] keyCountsByLog2) {
        int totalKeyCount = 0;
        int integerKey = 1;
        for (int bit = 0, power = 1; bit <= CAPACITY_LOG2_MAX && integerKey <= arrayPart.length; bit++, power *= 2) {
            int lastKeyOfRange = Math.min(power, arrayPart.length);
            int keysInRange = 0;
            for (; integerKey <= lastKeyOfRange; integerKey++) {
                if (arrayPart[integerKey - 1] != null) {
                    keysInRange++;
                }
            }
            keyCountsByLog2[bit] += keysInRange;
            totalKeyCount += keysInRange;
        }
        return totalKeyCount;
    }

    private static int countIfArrayIndex(Object key, int[] keyCountsByLog2) {
        if (key instanceof Double number) {
            int index = number.intValue();
            if (index == number && index > 0 && index <= 1 << CAPACITY_LOG2_MAX) {
                keyCountsByLog2[ceilLog2(index)]++;
                return 1;
            }
        }
        return 0;
    }

    private static int ceilLog2(int value) {
        return 32 - Integer.numberOfLeadingZeros(value - 1);
    }

    /// Makes room for this many values in the array and in the hash table.
    void resize(LuaRun run, int arrayCapacity, int hashCapacity) {
        int hashCapacityLog2 = ceilLog2(Math.max(hashCapacity, 1));
        if (hashCapacityLog2 > CAPACITY_LOG2_MAX) {
            throw run.error("table overflow");
        }
        long newSlotBytes = slotBytes(arrayCapacity, hashCapacity == 0 ? 0 : 1 << hashCapacityLog2);
        run.charge(Math.max(0, OBJECT_OVERHEAD_BYTES + newSlotBytes - heapBytes())); // only a count finds freed memory
        if (hashKeysAndValues == EMPTY_HASH_PART && arrayCapacity >= arrayPart.length) {
            allocateArrayAndHash(arrayPart, arrayCapacity, hashCapacity == 0 ? 0 : 1 << hashCapacityLog2);
            return;
        }
        // This table stays complete meanwhile, because a checkpoint may read it, or end the run.
        var resizedTable = new LuaTable();
        resizedTable.allocateArrayAndHash(arrayPart, arrayCapacity, hashCapacity == 0 ? 0 : 1 << hashCapacityLog2);
        resizedTable.reinsertEntries(run, arrayPart, hashKeysAndValues);
        arrayPart = resizedTable.arrayPart;
        hashKeysAndValues = resizedTable.hashKeysAndValues;
        nextNodeInChain = resizedTable.nextNodeInChain;
        freeNodeSearchIndex = resizedTable.freeNodeSearchIndex;
    }

    /// The hash table must be empty.
    private void allocateArrayAndHash(@Nullable Object[] values, int arrayCapacity, int nodeCount) {
        arrayPart = arrayCapacity == values.length ? values : Arrays.copyOf(values, arrayCapacity);
        if (nodeCount > 0) {
            hashKeysAndValues = new Object[2 * nodeCount];
            nextNodeInChain = new int[nodeCount];
            Arrays.fill(nextNodeInChain, -1);
            freeNodeSearchIndex = nodeCount;
        }
    }

    private void reinsertEntries(LuaRun run, @Nullable Object[] oldArray, @Nullable Object[] oldNodes) {
        for (int i = arrayPart.length; i < oldArray.length; i++) {
            if (oldArray[i] != null) {
                setSlot(slotForReinsertedKey(run, Double.valueOf(i + 1)), oldArray[i]);
            }
        }
        for (int node = (oldNodes.length >> 1) - 1; node >= 0; node--) {
            Object value = oldNodes[2 * node + 1];
            if (value != null) {
                setSlot(slotForReinsertedKey(run, Objects.requireNonNull(oldNodes[2 * node])), value);
            }
        }
    }

    /// Makes room for this many values in the array.
    void resizeArray(LuaRun run, int arrayCapacity) {
        resize(run, arrayCapacity, hashKeysAndValues == EMPTY_HASH_PART ? 0 : hashKeysAndValues.length >> 1);
    }

    private int slotForReinsertedKey(LuaRun run, Object key) {
        run.checkpoint(); // a script can choose keys that all collide in the new table
        int slot = slotOf(key);
        return slot >= 0 ? slot : insertKey(run, key);
    }

    private static long slotBytes(int arrayCapacity, int nodeCount) {
        return (long) arrayCapacity * HEAP_BYTES_PER_ARRAY_SLOT + (long) nodeCount * HEAP_BYTES_PER_HASH_NODE;
    }

    @Override
    String typeName() {
        return "table";
    }

    @Override
    boolean isShared() {
        return isReadonly;
    }

    @Override
    void countOwnBytes(LiveMemory memory) {
        memory.addTableOrStackBytes(heapBytes());
    }

    /// The key of a removed entry stays alive until its node is reused.
    @Override
    void countReferences(LiveMemory memory) {
        memory.countValue(metatable);
        for (var value : arrayPart) {
            memory.countValue(value);
        }
        for (var keyOrValue : hashKeysAndValues) {
            memory.countValue(keyOrValue);
        }
    }

    /// The size of the table in bytes, without its keys and values.
    long heapBytes() {
        return OBJECT_OVERHEAD_BYTES
                + slotBytes(arrayPart.length, hashKeysAndValues == EMPTY_HASH_PART ? 0 : hashKeysAndValues.length >> 1);
    }

    /// A copy with the same keys, values and metatable, which is not read-only.
    public LuaTable copy() {
        var copy = new LuaTable();
        copy.arrayPart = arrayPart.clone();
        if (hashKeysAndValues != EMPTY_HASH_PART) {
            copy.hashKeysAndValues = hashKeysAndValues.clone();
            copy.nextNodeInChain = nextNodeInChain.clone();
            copy.freeNodeSearchIndex = freeNodeSearchIndex;
        }
        copy.metatable = metatable;
        return copy;
    }
}
