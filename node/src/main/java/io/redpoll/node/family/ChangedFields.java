package io.redpoll.node.family;

import io.redpoll.node.store.FieldNames;
import io.redpoll.platform.bytes.Slice;
import java.util.BitSet;

/// The fields of a call that it has changed. Reading them in order takes constant time for each.
final class ChangedFields implements FieldNames {
    private final FieldRange givenFields;
    private final BitSet isChanged = new BitSet();
    private int count;

    // The last name that was read: its index among the changed fields, and among the given ones.
    private int lastReadIndex = -1;
    private int lastReadGivenIndex = -1;

    ChangedFields(FieldRange givenFields) {
        this.givenFields = givenFields;
    }

    /// @param givenIndex the index among the given fields; higher than in all calls before
    void add(int givenIndex) {
        isChanged.set(givenIndex);
        count++;
    }

    @Override
    public int count() {
        return count;
    }

    @Override
    public Slice name(int index) {
        if (index < lastReadIndex) {
            lastReadIndex = -1;
            lastReadGivenIndex = -1;
        }
        for (; lastReadIndex < index; lastReadIndex++) {
            lastReadGivenIndex = isChanged.nextSetBit(lastReadGivenIndex + 1);
        }
        return givenFields.name(lastReadGivenIndex);
    }
}
