package io.redpoll.node.family;

import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.NativeBytes;
import java.nio.charset.StandardCharsets;

/// For every hash slot, a number that hashes to it as a hash tag: `{3560}` in a key puts the key into slot 0.
final class SlotTags {
    /// Empty until the first call needs them.
    private static volatile int[] tagBySlot = {};

    private SlotTags() {}

    /// Whether [#tagForSlot(int)] returns at once. The first call takes a few tens of milliseconds.
    static boolean areTagsComputed() {
        return tagBySlot.length > 0;
    }

    static int tagForSlot(int slot) {
        var known = tagBySlot;
        if (known.length == 0) {
            known = computeTags();
            tagBySlot = known;
        }
        return known[slot];
    }

    /// Tries one number after the other, until every slot has one.
    private static int[] computeTags() {
        var found = new int[HashSlot.COUNT];
        var digits = new NativeBytes();
        int missing = HashSlot.COUNT;
        for (int number = 1; missing > 0; number++) {
            var text = digits.copyOf(Integer.toString(number).getBytes(StandardCharsets.US_ASCII));
            int slot = HashSlot.of(text.address(), text.length());
            if (found[slot] == 0) {
                found[slot] = number;
                missing--;
            }
        }
        return found;
    }
}
