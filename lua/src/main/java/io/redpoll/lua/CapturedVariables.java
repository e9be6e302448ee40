package io.redpoll.lua;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The variables that some functions have captured, and the tables and functions that these refer to. Tells whether
/// any of them has changed. Used by one thread at a time.
///
/// It compares a hash of all values with the hash at the beginning, so assignments cost nothing. A host function
/// with state, such as an iterator, counts as changed. Coroutines count by their identity only: there must be none at
/// the beginning.
public final class CapturedVariables {
    /// More tables and functions count as changed, because visiting each takes memory that is charged to nobody.
    private static final int VISITED_OBJECTS_MAX = 1 << 14;

    private final List<LuaFunction> functions;
    private final OptionalLong initialHash;
    private boolean hasChanged;

    public CapturedVariables(Collection<LuaFunction> functions) {
        this.functions = List.copyOf(functions);
        initialHash = new Hash().of(this.functions);
        hasChanged = initialHash.isEmpty();
    }

    /// Whether all values are as they were when this object was created. Visits all of them, until it has found a
    /// change for the first time; from then on, it returns false at once.
    public boolean areUnchanged() {
        hasChanged = hasChanged || !new Hash().of(functions).equals(initialHash);
        return !hasChanged;
    }

    private static final class Hash {
        /// The odd number closest to 2^64 divided by the golden ratio.
        private static final long HASH_MULTIPLIER = 0x9e3779b97f4a7c15L;

        private final Set<Object> seenObjects = Collections.newSetFromMap(new IdentityHashMap<>());
        private final ArrayDeque<Object> pendingObjects = new ArrayDeque<>();
        private long hash;
        private boolean hasHiddenState;

        /// Returns nothing if there are too many objects, or if one has state that is not visible here.
        OptionalLong of(List<LuaFunction> functions) {
            functions.forEach(this::add);
            while (!pendingObjects.isEmpty() && !hasTooManyObjects()) {
                var object = pendingObjects.remove();
                mix(System.identityHashCode(object));
                if (object instanceof LuaClosure closure) {
                    for (var upvalue : closure.upvalues) {
                        add(upvalue.get());
                    }
                } else if (object instanceof LuaTable table) {
                    add(table.metatable);
                    for (int slot = table.nextOccupiedSlot(-1); slot >= 0; slot = table.nextOccupiedSlot(slot)) {
                        add(table.keyAt(slot));
                        add(table.valueAt(slot));
                    }
                }
            }
            return hasTooManyObjects() || hasHiddenState ? OptionalLong.empty() : OptionalLong.of(hash);
        }

        private boolean hasTooManyObjects() {
            return seenObjects.size() > VISITED_OBJECTS_MAX;
        }

        private void add(@Nullable Object value) {
            mix(value instanceof Double number ? ~Double.doubleToLongBits(number) : System.identityHashCode(value));
            hasHiddenState |= value instanceof HostFunction function && function.capturedValues.length > 0;
            if ((value instanceof LuaClosure || value instanceof LuaTable)
                    && !hasTooManyObjects()
                    && seenObjects.add(value)) {
                pendingObjects.add(value);
            }
        }

        private void mix(long bits) {
            hash = Long.rotateLeft((hash ^ bits) * HASH_MULTIPLIER, Integer.SIZE) + 1;
        }
    }
}
