package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.store.FieldNames;
import io.redpoll.platform.bytes.Slice;

/// The names of hash fields among the arguments of a call.
///
/// @param firstIndex the index of the first name
/// @param argumentsPerField 2 if each name is followed by a value, otherwise 1
record FieldRange(Call call, int firstIndex, int count, int argumentsPerField) implements FieldNames {
    /// The one field that follows the key.
    static FieldRange afterKey(Call call) {
        return new FieldRange(call, 2, 1, 1);
    }

    @Override
    public Slice name(int index) {
        return call.at(firstIndex + index * argumentsPerField);
    }

    Slice value(int index) {
        return call.at(firstIndex + index * argumentsPerField + 1);
    }

    /// The index of the argument after the last field.
    int endIndex() {
        return firstIndex + count * argumentsPerField;
    }
}
