package io.redpoll.node.changes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.bytes.Slice;
import org.junit.jupiter.api.Test;

class NamedKeyTest {
    /// Otherwise a map would compare each key with all other keys that have the same hash code.
    @Test
    void keysWithTheSameHashCodeAreOrdered() {
        var one = NamedKey.of(0, Slice.of("Aa"));
        var other = NamedKey.of(0, Slice.of("BB"));
        assertEquals(one.hashCode(), other.hashCode());
        assertTrue(one.compareTo(other) < 0);
    }

    @Test
    void keysInDifferentDatabasesAreNotEqual() {
        assertEquals(NamedKey.of(1, Slice.of("k")), NamedKey.of(1, Slice.of("k")));
        assertNotEquals(NamedKey.of(0, Slice.of("k")), NamedKey.of(1, Slice.of("k")));
    }
}
