package io.redpoll.sentinel.state;

/// Thrown for an entry that only a newer version can apply. If a sentinel ignored it, its state would silently differ
/// from that of the others.
public final class UnknownChangeException extends RuntimeException {
    private static final long serialVersionUID = 1;

    UnknownChangeException(String changeDescription) {
        super("this version does not know a change of a newer one: " + changeDescription, null, false, false);
    }
}
