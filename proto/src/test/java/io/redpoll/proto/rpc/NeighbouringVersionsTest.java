package io.redpoll.proto.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// While a cluster is updated, processes of this version and of the last release communicate with each other. So all
/// messages of the last release must stay valid: `protocol.txt` has a line for each of its fields, values and calls.
class NeighbouringVersionsTest {
    /// The `.proto` files. Each is looked up through one of the messages that it defines.
    private static final List<FileDescriptor> FILES = List.of(
            ClusterMap.getDescriptor().getFile(),
            ControlSnapshot.getDescriptor().getFile(),
            StatusReply.getDescriptor().getFile());

    @Test
    void protocolOfTheLastReleaseIsUnchanged() throws IOException {
        var now = lines();
        var written = Path.of("target", "protocol.txt");
        Files.createDirectories(Objects.requireNonNull(written.getParent()));
        Files.write(written, now);
        assertEquals(
                List.of(),
                recorded().stream().filter(line -> !now.contains(line)).toList(),
                """
                These lines of proto/src/test/resources/protocol.txt no longer hold. Add a field with a new number, and
                keep the old one: see docs/contributing.md.""");
    }

    private static List<String> recorded() throws IOException {
        try (var in = Objects.requireNonNull(NeighbouringVersionsTest.class.getResourceAsStream("/protocol.txt"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        }
    }

    private static List<String> lines() {
        var lines = new ArrayList<String>();
        for (var file : FILES) {
            file.getMessageTypes().forEach(message -> add(message, lines));
            file.getEnumTypes().forEach(values -> add(values, lines));
            file.getServices().stream()
                    .flatMap(service -> service.getMethods().stream())
                    .map(NeighbouringVersionsTest::line)
                    .forEach(lines::add);
        }
        return lines;
    }

    private static void add(Descriptor message, List<String> into) {
        message.getFields().stream().map(NeighbouringVersionsTest::line).forEach(into::add);
        message.getNestedTypes().forEach(nested -> add(nested, into));
        message.getEnumTypes().forEach(values -> add(values, into));
    }

    private static void add(EnumDescriptor values, List<String> into) {
        values.getValues()
                .forEach(value -> into.add(values.getFullName() + " " + value.getNumber() + " " + value.getName()));
    }

    private static String line(FieldDescriptor field) {
        var type = switch (field.getType()) {
            case MESSAGE -> field.getMessageType().getFullName();
            case ENUM -> field.getEnumType().getFullName();
            default -> field.getType().name().toLowerCase(Locale.ROOT);
        };
        var choice = field.getRealContainingOneof();
        return "%s %d %s%s %s%s"
                .formatted(
                        field.getContainingType().getFullName(),
                        field.getNumber(),
                        field.isRepeated() ? "repeated " : "",
                        type,
                        field.getName(),
                        choice == null ? "" : " of " + choice.getName());
    }

    private static String line(MethodDescriptor call) {
        return "%s(%s%s) %s%s"
                .formatted(
                        call.getFullName(),
                        call.isClientStreaming() ? "stream " : "",
                        call.getInputType().getFullName(),
                        call.isServerStreaming() ? "stream " : "",
                        call.getOutputType().getFullName());
    }
}
