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
    private static final Set<Descriptor> STORED_TYPES = new HashSet<>();

    static {
        addStoredTypes(ControlSnapshot.getDescriptor());
    }

    private KnownChanges() {}

    private static void addStoredTypes(Descriptor type) {
        if (STORED_TYPES.add(type)) {
            type.getFields().stream()
                    .filter(field -> field.getJavaType() == FieldDescriptor.JavaType.MESSAGE)
                    .forEach(field -> addStoredTypes(field.getMessageType()));
        }
    }

    /// @param message an entry or a snapshot
    /// @throws UnknownChangeException if it cannot be applied
    static void requireKnownFields(Message message) {
        var type = message.getDescriptorForType();
        var unknown = message.getUnknownFields().asMap();
        if (!unknown.isEmpty() && !STORED_TYPES.contains(type)) {
            throw new UnknownChangeException(type.getName() + " with field "
                    + unknown.keySet().iterator().next());
        }
        message.getAllFields().forEach((field, value) -> {
            for (var one : value instanceof List<?> all ? all : List.of(value)) {
                if (one instanceof Message inner) {
                    requireKnownFields(inner);
                } else if (one instanceof EnumValueDescriptor chosen && chosen.getIndex() < 0) {
                    throw new UnknownChangeException(field.getFullName() + " = " + chosen.getNumber());
                }
            }
        });
    }
}
