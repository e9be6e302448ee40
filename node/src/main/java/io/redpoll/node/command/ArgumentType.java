package io.redpoll.node.command;

import com.google.common.base.Ascii;

/// The types of arguments that COMMAND DOCS knows.
enum ArgumentType {
    STRING,
    INTEGER,
    DOUBLE,
    KEY,
    PATTERN,
    UNIX_TIME,
    PURE_TOKEN,
    ONEOF,
    BLOCK;

    /// As COMMAND DOCS spells it.
    String protocolName() {
        return Ascii.toLowerCase(name()).replace('_', '-');
    }
}
