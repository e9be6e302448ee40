package io.redpoll.node.regex;

/// Thrown if a pattern is not accepted. The message is the text of Redis's error.
public final class RegexException extends Exception {
    RegexException(String message) {
        super(message, null, false, false);
    }

    static RegexException invalid(String reason) {
        return new RegexException("invalid regular expression: " + reason);
    }

    /// The compiled pattern would take too much memory.
    public static RegexException tooLarge() {
        return invalid("Out of memory");
    }
}
