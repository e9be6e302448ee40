package io.redpoll.node.family;

import io.redpoll.node.command.Options;

/// The four ways to give an expiry time, named like the options of SET.
enum ExpiryForm {
    /// Seconds from now.
    EX,

    /// Milliseconds from now.
    PX,

    /// Seconds since 1970.
    EXAT,

    /// Milliseconds since 1970.
    PXAT;

    /// The form that the current option names, which must be one of the four.
    static ExpiryForm fromCurrentOption(Options options) {
        if (options.is("EX")) {
            return EX;
        }
        if (options.is("PX")) {
            return PX;
        }
        return options.is("EXAT") ? EXAT : PXAT;
    }

    boolean isInSeconds() {
        return this == EX || this == EXAT;
    }

    boolean isRelative() {
        return this == EX || this == PX;
    }
}
