package io.redpoll.node.family;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.NativeBytes;
import java.nio.charset.StandardCharsets;

/// For every hash slot, a number that hashes to it as a hash tag: `{3560}` in a key puts the key into slot 0.
final class SlotTags {
    /// Empty until the first call needs them.
    private static volatile int[] numbers = {};

    private SlotTags() {}

    /// Whether [#of(int)] returns at once. The first call takes a few tens of milliseconds.
    static boolean areKnown() {
        return numbers.length > 0;
    }

    static int of(int slot) {
        var known = numbers;
        if (known.length == 0) {
            known = find();
            numbers = known;
        }
        return known[slot];
    }

    /// Tries one number after the other, until every slot has one.
    private static int[] find() {
        var found = new int[HashSlot.COUNT];
        var digits = new NativeBytes();
        int missing = HashSlot.COUNT;
        for (int number = 1; missing > 0; number++) {
            var text = digits.of(Integer.toString(number).getBytes(StandardCharsets.US_ASCII));
            int slot = HashSlot.of(text.address(), text.length());
            if (found[slot] == 0) {
                found[slot] = number;
                missing--;
            }
        }
        return found;
    }
}
