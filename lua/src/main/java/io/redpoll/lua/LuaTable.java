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
    private static final int ARRAY_BITS_MAX = 26;
    private static final @Nullable Object[] NO_VALUES = new Object[0];
    private static final @Nullable Object[] EMPTY_NODES = new Object[2];
    private static final int[] EMPTY_NEXT_NODES = {-1};
    private static final int OBJECT_BYTES = 64;
    private static final int ARRAY_SLOT_BYTES = 20;

    /// Three array elements, and a boxed number each as key and as value.
    private static final int NODE_BYTES = 44;

    /// The array part: the values of the keys 1 to `array.length`.
    @Nullable
    Object[] array = NO_VALUES;

    /// Key and value of node i at 2i and 2i + 1.
    private @Nullable Object[] nodes = EMPTY_NODES;
    /// The index of the next node in the same collision chain, or -1. A chain begins at the main position
    /// (ltable.c) of its keys.
    private int[] nextNodeInChain = EMPTY_NEXT_NODES;
    /// Nodes at and above this index are in use.
    private int freeNodeSearchIndex;

    @Nullable
    LuaTable metatable;

    private boolean isReadonly;
    /// Bits for the metamethods that this table certainly does not have. See [Metamethod].
    int absentMetamethodBits;

    public LuaTable() {}

    /// Creates a table with initial room, as a table constructor of Lua does.
    public LuaTable(LuaRun run, int arrayCount, int hashCount) {
        run.charge(OBJECT_BYTES);
        if (arrayCount > 0 || hashCount > 0) {
            resize(run, arrayCount, hashCount);
        }
    }

    /// Creates a table of values from index 1 on. The array must not be changed any more.
    public static LuaTable of(LuaRun run, @Nullable Object[] values) {
        var table = new LuaTable();
        run.charge(OBJECT_BYTES + slotBytes(values.length, 0));
        table.array = values;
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
            default -> valueOfNode(nodeOf(key));
        };
    }

    public @Nullable Object get(LuaString key) {
        var table = nodes;
        int node = key.hashCode() & ((table.length >> 1) - 1);
        do {
            Object found = table[2 * node];
            if (found == key || (found instanceof LuaString string && string.equals(key))) {
                return table[2 * node + 1];
            }
            node = nextNodeInChain[node];
        } while (node >= 0);
        return null;
    }

    public @Nullable Object get(double key) {
        int index = (int) key;
        return index == key ? get(index) : valueOfNode(nodeOf(key));
    }

    public @Nullable Object get(int key) {
        var values = array;
        int index = key - 1;
        return index >= 0 && index < values.length ? values[index] : valueOfNode(nodeOf((double) key));
    }

    /// Sets or, with null, removes a key.
    ///
    /// @throws LuaError if the table is read-only, the key is nil or NaN, or the memory limit is reached
    public void put(LuaRun run, @Nullable Object key, @Nullable Object value) {
        setSlot(findOrAddSlot(run, key), value);
    }

    public void put(LuaRun run, int key, @Nullable Object value) {
        int index = key - 1;
        if (index >= 0 && index < array.length && !isReadonly) {
            array[index] = value;
        } else {
            put(run, Double.valueOf(key), value);
        }
    }

    public void put(LuaRun run, String key, @Nullable Object value) {
        put(run, LuaString.of(key), value);
    }

    /// Changes the value of an existing key, even if the table is read-only for scripts. For the embedding program.
    public void replace(LuaString key, @Nullable Object value) {
        setSlot(array.length + nodeOf(key), value);
    }

    /// The result of Lua's `#` operator, a border: an index that has a value and is followed by nil, or 0.
    public int length() {
        int high = array.length;
        if (high > 0 && array[high - 1] == null) {
            int low = 0;
            while (high - low > 1) {
                int middle = (low + high) >>> 1;
                if (array[middle - 1] == null) {
                    high = middle;
                } else {
                    low = middle;
                }
            }
            return low;
        }
        return nodes == EMPTY_NODES ? high : findBorderInHashPart(high);
    }

    private int findBorderInHashPart(int start) {
        long low = start;
        long high = start + 1L;
        while (get((double) high) != null) {
            low = high;
            high *= 2;
            if (high > Integer.MAX_VALUE) {
                int linear = 1;
                while (get(linear) != null) {
                    linear++;
                }
                return linear - 1;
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
    public int nextSlot(int slot) {
        int at = slot + 1;
        for (; at < array.length; at++) {
            if (array[at] != null) {
                return at;
            }
        }
        for (int node = at - array.length; 2 * node < nodes.length; node++) {
            if (nodes[2 * node + 1] != null) {
                return array.length + node;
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
            if (index == number && index > 0 && index <= array.length) {
                return index - 1;
            }
        }
        int node = nodeOf(key);
        return node < 0 ? -2 : array.length + node;
    }

    public @Nullable Object keyAt(int slot) {
        return slot < array.length ? Double.valueOf(slot + 1) : nodes[2 * (slot - array.length)];
    }

    public @Nullable Object valueAt(int slot) {
        return slot < array.length ? array[slot] : nodes[2 * (slot - array.length) + 1];
    }

    void setSlot(int slot, @Nullable Object value) {
        if (slot < array.length) {
            array[slot] = value;
        } else {
            nodes[2 * (slot - array.length) + 1] = value;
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
        int node = mainPosition(key);
        if (nodes == EMPTY_NODES || nodes[2 * node + 1] != null || (nodes[2 * node] != null && run.isRepeatable)) {
            int free = findFreeNode();
            if (free < 0) {
                rehash(run, key);
                return findOrAddSlot(run, key);
            }
            int other = mainPosition(Objects.requireNonNull(nodes[2 * node]));
            if (other == node) {
                nextNodeInChain[free] = nextNodeInChain[node];
                nextNodeInChain[node] = free;
                node = free;
            } else {
                while (nextNodeInChain[other] != node) {
                    other = nextNodeInChain[other];
                }
                nextNodeInChain[other] = free;
                nodes[2 * free] = nodes[2 * node];
                nodes[2 * free + 1] = nodes[2 * node + 1];
                nextNodeInChain[free] = nextNodeInChain[node];
                nextNodeInChain[node] = -1;
                nodes[2 * node + 1] = null;
            }
        }
        nodes[2 * node] = key;
        return array.length + node;
    }

    private int findFreeNode() {
        while (freeNodeSearchIndex > 0) {
            freeNodeSearchIndex--;
            if (nodes[2 * freeNodeSearchIndex] == null) {
                return freeNodeSearchIndex;
            }
        }
        return -1;
    }

    private int mainPosition(Object key) {
        int count = nodes.length >> 1;
        return switch (key) {
            case LuaString string -> string.hashCode() & (count - 1);
            case Double number -> mainPosition(number.doubleValue(), count);
            case Boolean flag -> (flag ? 1 : 0) & (count - 1);
            case LuaNull _ -> 0;
            default -> System.identityHashCode(key) % ((count - 1) | 1);
        };
    }

    private static int mainPosition(double number, int count) {
        if (number == 0) {
            return 0;
        }
        long bits = Double.doubleToRawLongBits(number);
        return Integer.remainderUnsigned((int) bits + (int) (bits >>> 32), (count - 1) | 1);
    }

    private @Nullable Object valueOfNode(int node) {
        return node < 0 ? null : nodes[2 * node + 1];
    }

    private int nodeOf(double number) {
        int node = mainPosition(number, nodes.length >> 1);
        do {
            if (nodes[2 * node] instanceof Double found && found == number) {
                return node;
            }
            node = nextNodeInChain[node];
        } while (node >= 0);
        return -1;
    }

    private int nodeOf(Object key) {
        if (key instanceof Double number) {
            return nodeOf(number.doubleValue());
        }
        int node = mainPosition(key);
        do {
            Object found = nodes[2 * node];
            if (found == key || (found != null && found.equals(key))) {
                return node;
            }
            node = nextNodeInChain[node];
        } while (node >= 0);
        return -1;
    }

    private void rehash(LuaRun run, Object newKey) {
        int[] counts = new int[ARRAY_BITS_MAX + 1];
        int used = countArrayKeys(counts);
        int integers = used;
        for (int node = 0; 2 * node < nodes.length; node++) {
            Object key = nodes[2 * node];
            if (key != null && nodes[2 * node + 1] != null) {
                integers += countIfArrayIndex(key, counts);
                used++;
            }
        }
        integers += countIfArrayIndex(newKey, counts);
        used++;
        int size = 0;
        int inArray = 0;
        int sum = 0;
        for (int bit = 0, power = 1; bit <= ARRAY_BITS_MAX && power / 2 < integers; bit++, power *= 2) {
            if (counts[bit] > 0) {
                sum += counts[bit];
                if (sum > power / 2) {
                    size = power;
                    inArray = sum;
                }
            }
            if (sum == integers) {
                break;
            }
        }
        resize(run, size, used - inArray);
    }

    /// Counts the values in the array by ranges: `counts[i]` is for the keys from 2^(i-1) + 1 to 2^i.
    private int countArrayKeys(int[] counts) {
        int used = 0;
        int at = 1;
        for (int bit = 0, power = 1; bit <= ARRAY_BITS_MAX && at <= array.length; bit++, power *= 2) {
            int limit = Math.min(power, array.length);
            int count = 0;
            for (; at <= limit; at++) {
                if (array[at - 1] != null) {
                    count++;
                }
            }
            counts[bit] += count;
            used += count;
        }
        return used;
    }

    private static int countIfArrayIndex(Object key, int[] counts) {
        if (key instanceof Double number) {
            int index = number.intValue();
            if (index == number && index > 0 && index <= 1 << ARRAY_BITS_MAX) {
                counts[ceilLog2(index)]++;
                return 1;
            }
        }
        return 0;
    }

    private static int ceilLog2(int value) {
        return 32 - Integer.numberOfLeadingZeros(value - 1);
    }

    /// Makes room for this many values in the array and in the hash table.
    void resize(LuaRun run, int arrayCount, int hashCount) {
        int bits = ceilLog2(Math.max(hashCount, 1));
        if (bits > ARRAY_BITS_MAX) {
            throw run.error("table overflow");
        }
        long bytes = slotBytes(arrayCount, hashCount == 0 ? 0 : 1 << bits);
        run.charge(Math.max(0, OBJECT_BYTES + bytes - heapBytes())); // only a count finds freed memory
        if (nodes == EMPTY_NODES && arrayCount >= array.length) {
            allocateArrayAndHash(array, arrayCount, hashCount == 0 ? 0 : 1 << bits);
            return;
        }
        // This table stays complete meanwhile, because a checkpoint may read it, or end the run.
        var next = new LuaTable();
        next.allocateArrayAndHash(array, arrayCount, hashCount == 0 ? 0 : 1 << bits);
        next.reinsertEntries(run, array, nodes);
        array = next.array;
        nodes = next.nodes;
        nextNodeInChain = next.nextNodeInChain;
        freeNodeSearchIndex = next.freeNodeSearchIndex;
    }

    /// The hash table must be empty.
    private void allocateArrayAndHash(@Nullable Object[] values, int arrayCount, int nodeCount) {
        array = arrayCount == values.length ? values : Arrays.copyOf(values, arrayCount);
        if (nodeCount > 0) {
            nodes = new Object[2 * nodeCount];
            nextNodeInChain = new int[nodeCount];
            Arrays.fill(nextNodeInChain, -1);
            freeNodeSearchIndex = nodeCount;
        }
    }

    private void reinsertEntries(LuaRun run, @Nullable Object[] oldArray, @Nullable Object[] oldNodes) {
        for (int i = array.length; i < oldArray.length; i++) {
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
    void resizeArray(LuaRun run, int arrayCount) {
        resize(run, arrayCount, nodes == EMPTY_NODES ? 0 : nodes.length >> 1);
    }

    private int slotForReinsertedKey(LuaRun run, Object key) {
        run.checkpoint(); // a script can choose keys that all collide in the new table
        int slot = slotOf(key);
        return slot >= 0 ? slot : insertKey(run, key);
    }

    private static long slotBytes(int arrayCount, int nodeCount) {
        return (long) arrayCount * ARRAY_SLOT_BYTES + (long) nodeCount * NODE_BYTES;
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
    void countSize(LiveMemory memory) {
        memory.addTableOrStackBytes(heapBytes());
    }

    /// The key of a removed entry stays alive until its node is reused.
    @Override
    void countReferences(LiveMemory memory) {
        memory.countValue(metatable);
        for (var value : array) {
            memory.countValue(value);
        }
        for (var keyOrValue : nodes) {
            memory.countValue(keyOrValue);
        }
    }

    /// The size of the table in bytes, without its keys and values.
    long heapBytes() {
        return OBJECT_BYTES + slotBytes(array.length, nodes == EMPTY_NODES ? 0 : nodes.length >> 1);
    }

    /// A copy with the same keys, values and metatable, which is not read-only.
    public LuaTable copy() {
        var copy = new LuaTable();
        copy.array = array.clone();
        if (nodes != EMPTY_NODES) {
            copy.nodes = nodes.clone();
            copy.nextNodeInChain = nextNodeInChain.clone();
            copy.freeNodeSearchIndex = freeNodeSearchIndex;
        }
        copy.metatable = metatable;
        return copy;
    }
}
