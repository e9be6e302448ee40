package io.redpoll.node.module;

/// How RDB files and DUMP payloads mark the values of a [ModuleType].
public sealed interface RdbFormat {
    /// As the data of a module: the type's name comes first, each item has its kind, and a marker follows the last one.
    ///
    /// @param encodingVersion the version of Redis's encoding, from 0 to 1023
    record Module(int encodingVersion) implements RdbFormat {}

    /// As a core type of Redis: a type number of its own, then only the contents of the items.
    record Core(int typeNumber, Normalizer normalizer) implements RdbFormat {}

    /// Makes the data of different servers comparable, if the format has several ways to write a value.
    interface Normalizer {
        /// Reads valid data, and writes it as [ModuleType#saveToRdb] would.
        void normalize(ModuleInput in, ModuleOutput out) throws ModuleDataException;
    }
}
