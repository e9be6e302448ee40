package io.redpoll.node.module;

/// Thrown if data is not a valid value of its [ModuleType]. The message says why, in lower case.
public final class ModuleDataException extends Exception {
    public ModuleDataException(String reason) {
        super(reason, null, false, false);
    }
}
