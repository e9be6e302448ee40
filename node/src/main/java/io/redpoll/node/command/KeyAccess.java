package io.redpoll.node.command;

import java.util.List;

/// What a command does to a key, as flags of the key specifications in COMMAND INFO. The first flag says how the value
/// is treated as a whole (RO reads, RW reads and writes, OW overwrites, RM removes). The other flags say what happens
/// to the user's data in the value.
public enum KeyAccess {
    /// Returns or uses the stored data.
    READS("RO access"),
    /// Returns only facts about the key: whether it exists, its type, its expiry.
    LOOKS("RO"),
    /// Returns something computed from the data, and may cache the result in the value.
    KEEPS("RW access"),
    /// Changes the value without returning any of it.
    UPDATES("RW update"),
    /// Changes the value and returns the old or the new one.
    EXCHANGES("RW access update"),
    /// Adds the data of other keys to the value.
    MERGES("RW access insert"),
    /// Adds to the value, removes nothing.
    INSERTS("RW insert"),
    /// Removes data and returns it.
    TAKES("RW access delete"),
    /// Removes data without returning it.
    DELETES("RW delete"),
    /// Stores a new value, whether or not there was one.
    REPLACES("OW update"),
    /// Stores a new value if there was none.
    CREATES("OW insert"),
    /// Removes the key as a whole.
    REMOVES("RM delete"),
    /// Accesses no key: the argument is only routed like one.
    NAMES("not_key");

    private final String keySpecFlagsText;

    KeyAccess(String keySpecFlagsText) {
        this.keySpecFlagsText = keySpecFlagsText;
    }

    /// Whether the command returns or uses stored data, which needs the permission to read the key.
    public boolean readsData() {
        return keySpecFlagsText.contains("access");
    }

    /// Whether the command changes stored data, which needs the permission to write the key.
    public boolean changesData() {
        return addsData() || keySpecFlagsText.contains("delete");
    }

    boolean addsData() {
        return keySpecFlagsText.contains("insert") || keySpecFlagsText.contains("update");
    }

    /// As COMMAND INFO spells it.
    public List<String> flagNames() {
        return List.of(keySpecFlagsText.split(" "));
    }
}
