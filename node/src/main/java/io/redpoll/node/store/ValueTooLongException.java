package io.redpoll.node.store;

/// Thrown if a value would become longer than [io.redpoll.platform.bytes.Slice#VALUE_BYTES_MAX]. Nothing was changed.
public final class ValueTooLongException extends StoreException {
    @SuppressWarnings("StaticAssignmentOfThrowable") // carries no stack trace
    static final ValueTooLongException INSTANCE = new ValueTooLongException();

    private ValueTooLongException() {
        super("the value is too long");
    }
}
