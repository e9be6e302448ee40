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
        var tags = tagBySlot;
        if (tags.length == 0) {
            tags = computeTags();
            tagBySlot = tags;
        }
        return tags[slot];
    }

    /// Tries one number after the other, until every slot has one.
    private static int[] computeTags() {
        var tags = new int[HashSlot.COUNT];
        var digits = new NativeBytes();
        int untaggedSlotCount = HashSlot.COUNT;
        for (int number = 1; untaggedSlotCount > 0; number++) {
            var text = digits.copyOf(Integer.toString(number).getBytes(StandardCharsets.US_ASCII));
            int slot = HashSlot.of(text.address(), text.length());
            if (tags[slot] == 0) {
                tags[slot] = number;
                untaggedSlotCount--;
            }
        }
        return tags;
    }
}
