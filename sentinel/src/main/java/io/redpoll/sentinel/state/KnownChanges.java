package io.redpoll.sentinel.state;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.redpoll.proto.rpc.ControlSnapshot;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Recognizes entries of a newer version that this one cannot apply.
///
/// While sentinels are updated, two versions must derive the same state from each entry. An unknown field in data that
/// the state only stores, such as a node's address, is harmless, because it is stored as well. Any other unknown field,
/// and every unknown value of an enumeration, may change what the entry does.
final class KnownChanges {
    private static final Set<Descriptor> SNAPSHOT_MESSAGE_TYPES = new HashSet<>();

    static {
        collectSnapshotMessageTypes(ControlSnapshot.getDescriptor());
    }

    private KnownChanges() {}

    private static void collectSnapshotMessageTypes(Descriptor type) {
        if (SNAPSHOT_MESSAGE_TYPES.add(type)) {
            type.getFields().stream()
                    .filter(field -> field.getJavaType() == FieldDescriptor.JavaType.MESSAGE)
                    .forEach(field -> collectSnapshotMessageTypes(field.getMessageType()));
        }
    }

    /// @param message an entry or a snapshot
    /// @throws UnknownChangeException if it cannot be applied
    static void requireKnownFields(Message message) {
        var type = message.getDescriptorForType();
        var unknownFields = message.getUnknownFields().asMap();
        if (!unknownFields.isEmpty() && !SNAPSHOT_MESSAGE_TYPES.contains(type)) {
            throw new UnknownChangeException(type.getName() + " with field "
                    + unknownFields.keySet().iterator().next());
        }
        message.getAllFields().forEach((field, value) -> {
            for (var element : value instanceof List<?> all ? all : List.of(value)) {
                if (element instanceof Message inner) {
                    requireKnownFields(inner);
                } else if (element instanceof EnumValueDescriptor enumValue && enumValue.getIndex() < 0) {
                    throw new UnknownChangeException(field.getFullName() + " = " + enumValue.getNumber());
                }
            }
        });
    }
}
