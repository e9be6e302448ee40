package io.redpoll.node.store;

/// Thrown if a string is not a HyperLogLog, or if its registers are damaged.
@SuppressWarnings("StaticAssignmentOfThrowable") // without a stack trace, one instance is enough
public final class InvalidHyperLogLogException extends RuntimeException {
    public static final InvalidHyperLogLogException NOT_A_HYPERLOGLOG = new InvalidHyperLogLogException();
    public static final InvalidHyperLogLogException CORRUPTED = new InvalidHyperLogLogException();

    private static final long serialVersionUID = 1;

    private InvalidHyperLogLogException() {
        super(null, null, false, false);
    }
}
