package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import org.jspecify.annotations.Nullable;

/// A pattern of SORT's BY and GET. It is a key name, or `key->field` for a hash field. The element replaces the first
/// `*` in the key name. The pattern `#` means the element itself.
final class SortPattern {
    private final byte[] pattern;
    private final int slot;
    private final int starIndex;
    private final int fieldArrowIndex;
    private final Slice keyName = new Slice();
    private final Slice field = new Slice();

    /// @param text an argument of the call
    SortPattern(Slice text) {
        pattern = text.toBytes();
        slot = text.slot();
        int found = indexOf((byte) '*', 0);
        starIndex = found;
        fieldArrowIndex = found < 0 ? -1 : findFieldArrow(found + 1);
        if (fieldArrowIndex >= 0) {
            field.point(text.address() + fieldArrowIndex + 2, text.length() - fieldArrowIndex - 2);
        }
    }

    private int indexOf(byte wanted, int from) {
        for (int i = from; i < pattern.length; i++) {
            if (pattern[i] == wanted) {
                return i;
            }
        }
        return -1;
    }

    /// The position of `->` if a field follows it; otherwise −1.
    private int findFieldArrow(int from) {
        for (int i = from; i + 2 < pattern.length; i++) {
            if (pattern[i] == '-' && pattern[i + 1] == '>') {
                return i;
            }
        }
        return -1;
    }

    boolean hasStar() {
        return starIndex >= 0;
    }

    /// Whether all keys that the pattern can name are in a slot, because their hash tag does not depend on the element.
    boolean alwaysHashesToSlot(int wantedSlot) {
        int open = indexOf((byte) '{', 0);
        int close = indexOf((byte) '}', open + 1);
        boolean hasTag = open >= 0 && open + 1 < close && close < starIndex;
        return starIndex < 0 || (hasTag && slot == wantedSlot);
    }

    /// The value that the pattern finds for an element; null if there is no such key or field, or if it has another
    /// type. Valid until the next call, or until another key is read.
    @Nullable
    Slice valueFor(Call call, SortRows rows, int index) {
        var element = rows.element(index);
        if (pattern.length == 1 && pattern[0] == '#') {
            return element;
        }
        if (starIndex < 0) {
            return null;
        }
        int end = fieldArrowIndex < 0 ? pattern.length : fieldArrowIndex;
        long length = end - 1L + element.length();
        if (length > Slice.VALUE_BYTES_MAX) {
            return null; // no key is that long
        }
        keyName.point(rows.ensureScratchMemory(length), (int) length);
        Memory.copy(pattern, 0, keyName.address(), starIndex);
        Memory.copy(element.address(), keyName.address() + starIndex, element.length());
        Memory.copy(pattern, starIndex + 1, keyName.address() + starIndex + element.length(), end - starIndex - 1);
        call.dataAccess()
                .setReadsRemoveExpiredKeys(
                        call.dataAccess().mayReadChangeData()); // SORT is a write, but only reads these keys
        return fieldArrowIndex < 0 ? readString(call, keyName) : readHashField(call, keyName, field);
    }

    private static @Nullable Slice readString(Call call, Slice key) {
        return call.keys().type(key) == Type.STRING ? call.strings().get(key) : null;
    }

    private static @Nullable Slice readHashField(Call call, Slice key, Slice field) {
        if (call.keys().type(key) != Type.HASH) {
            return null;
        }
        call.hashes().open(key);
        return call.hashes().get(field);
    }
}
