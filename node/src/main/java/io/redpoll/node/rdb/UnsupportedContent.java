package io.redpoll.node.rdb;

import static java.util.stream.Collectors.joining;

import io.redpoll.platform.bytes.Slice;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// Collects what an RDB file contains and a node cannot use. Metadata gives warnings, and keys give an error that names
/// them. Used by the thread that reads the file.
final class UnsupportedContent {
    private static final int NAMED_KEYS_PER_TYPE_MAX = 5;

    /// The limit for the number of types and of warnings, because the file chooses their names.
    private static final int KINDS_MAX = 20;

    private final Set<String> warnings = new LinkedHashSet<>();
    private final Map<String, Keys> keysByType = new TreeMap<>();

    private static final class Keys {
        final List<String> firstNames = new ArrayList<>();
        long count;
    }

    /// Skips the bytes after [RdbOpcode#MODULE_AUX].
    void skipModuleRecord(RdbReader reader) throws RdbException {
        var module = RdbModules.typeName(reader.readLength());
        reader.skipModuleData();
        warn("data that the module '%s' keeps outside keys, such as its settings or indexes".formatted(module));
    }

    /// Skips the bytes after [RdbOpcode#MODULE_KEY_METADATA].
    void skipModuleKeyMetadata(RdbReader reader) throws RdbException {
        reader.skipModuleKeyMetadata(
                name -> warn("the metadata '%s' that a module has attached to keys".formatted(name)));
    }

    /// Skips the bytes after [RdbOpcode#SLOT_IMPORT].
    void skipSlotImport(RdbReader reader) throws RdbException {
        reader.skipString();
        for (long ranges = reader.readCount(); ranges > 0; ranges--) {
            reader.readCount();
            reader.readCount();
        }
        warn("the state of an unfinished slot migration, whose source still has all keys of these slots");
    }

    private void warn(String skipped) {
        if (warnings.size() < KINDS_MAX) {
            warnings.add("Skipped " + skipped);
        }
    }

    /// One sentence for each kind of metadata that was skipped.
    Set<String> warnings() {
        return warnings;
    }

    /// Skips a key and its value, unless that has a module type which the node lacks: then it stops before the value.
    ///
    /// @return whether the value was skipped
    /// @throws RdbException with the name of the key, if the type is unknown or the value is damaged
    static boolean trySkipEntry(RdbReader reader, RdbHeader header, int type, int database) throws RdbException {
        if (type >= RdbOpcode.OPCODE_MIN) {
            throw new RdbException("records with the opcode " + type + " are not supported");
        }
        long keyPosition = reader.position();
        reader.skipString();
        try {
            if (header.redefinesType(type)) {
                throw RdbException.unsupportedType(type);
            }
            if (reader.isUnsupportedModule(type)) {
                return false;
            }
            reader.skipValue(type);
            return true;
        } catch (RdbException e) {
            throw e.withKey(reader.keyAt(keyPosition), database);
        }
    }

    /// Notes a key whose module type the node lacks.
    void addKey(Slice key, int database, long moduleId) {
        var type = RdbModules.describeType(moduleId);
        var keys = keysByType.computeIfAbsent(
                keysByType.size() < KINDS_MAX || keysByType.containsKey(type) ? type : "other module types",
                _ -> new Keys());
        if (keys.count++ < NAMED_KEYS_PER_TYPE_MAX) {
            keys.firstNames.add(RdbException.describeKey(key, database));
        }
    }

    boolean hasKeys() {
        return !keysByType.isEmpty();
    }

    /// @throws IOException if any key was [added][#addKey]
    void requireNoKeys(Path file) throws IOException {
        if (hasKeys()) {
            var keys = keysByType.entrySet().stream()
                    .map(each -> describe(each.getKey(), each.getValue()))
                    .collect(joining("; "));
            throw new IOException(
                    "%s has keys that only a module can read: %s. Delete them on the server that wrote the file, or copy the other keys with cluster-cli import --skip-module-keys."
                            .formatted(file, keys));
        }
    }

    private static String describe(String type, Keys keys) {
        var rest = keys.count > keys.firstNames.size() ? ", ..." : "";
        return "%d of %s (%s%s)".formatted(keys.count, type, String.join(", ", keys.firstNames), rest);
    }
}
