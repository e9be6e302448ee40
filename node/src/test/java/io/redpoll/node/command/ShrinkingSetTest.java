package io.redpoll.node.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ShrinkingSetTest {
    @Test
    void shrinkingReplacesTheTableRarelyAndKeepsTheOrder() {
        var tables = new AtomicInteger();
        var set = new ShrinkingSet<Integer>(() -> {
            tables.incrementAndGet();
            return new LinkedHashSet<>();
        });
        for (int i = 10_000; i > 0; i--) {
            set.add(i);
        }
        for (int i = 4; i <= 10_000; i++) {
            assertTrue(set.remove(i));
        }
        assertEquals(List.of(3, 2, 1), List.copyOf(set));
        assertEquals(6, tables.get());
    }
}
