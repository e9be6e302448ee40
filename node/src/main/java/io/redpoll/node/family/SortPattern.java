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
    private final int patternSlot;
    private final int starIndex;
    private final int fieldArrowIndex;
    private final Slice keyName = new Slice();
    private final Slice hashFieldName = new Slice();

    /// @param text an argument of the call
    SortPattern(Slice text) {
        pattern = text.toBytes();
        patternSlot = text.slot();
        int firstStarIndex = indexOf((byte) '*', 0);
        starIndex = firstStarIndex;
        fieldArrowIndex = firstStarIndex < 0 ? -1 : findFieldArrow(firstStarIndex + 1);
        if (fieldArrowIndex >= 0) {
            hashFieldName.point(text.address() + fieldArrowIndex + 2, text.length() - fieldArrowIndex - 2);
        }
    }

    private int indexOf(byte wanted, int fromIndex) {
        for (int i = fromIndex; i < pattern.length; i++) {
            if (pattern[i] == wanted) {
                return i;
            }
        }
        return -1;
    }

    /// The position of `->` if a field follows it; otherwise −1.
    private int findFieldArrow(int fromIndex) {
        for (int i = fromIndex; i + 2 < pattern.length; i++) {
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
        int openBraceIndex = indexOf((byte) '{', 0);
        int closeBraceIndex = indexOf((byte) '}', openBraceIndex + 1);
        boolean hasTag = openBraceIndex >= 0 && openBraceIndex + 1 < closeBraceIndex && closeBraceIndex < starIndex;
        return starIndex < 0 || (hasTag && patternSlot == wantedSlot);
    }

    /// The value that the pattern finds for an element; null if there is no such key or field, or if it has another
    /// type. Valid until the next call, or until another key is read.
    @Nullable
    Slice valueFor(Call call, SortRows rows, int rowIndex) {
        var element = rows.element(rowIndex);
        if (pattern.length == 1 && pattern[0] == '#') {
            return element;
        }
        if (starIndex < 0) {
            return null;
        }
        int keyPatternEnd = fieldArrowIndex < 0 ? pattern.length : fieldArrowIndex;
        long keyLength = keyPatternEnd - 1L + element.length();
        if (keyLength > Slice.VALUE_BYTES_MAX) {
            return null; // no key is that long
        }
        keyName.point(rows.ensureScratchMemory(keyLength), (int) keyLength);
        Memory.copy(pattern, 0, keyName.address(), starIndex);
        Memory.copy(element.address(), keyName.address() + starIndex, element.length());
        Memory.copy(
                pattern,
                starIndex + 1,
                keyName.address() + starIndex + element.length(),
                keyPatternEnd - starIndex - 1);
        call.dataAccess()
                .setReadsRemoveExpiredKeys(
                        call.dataAccess().mayReadChangeData()); // SORT is a write, but only reads these keys
        return fieldArrowIndex < 0 ? readString(call, keyName) : readHashField(call, keyName, hashFieldName);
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
