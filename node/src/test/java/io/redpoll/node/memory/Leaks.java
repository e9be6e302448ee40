package io.redpoll.node.memory;

/// Finds leaks of native memory in tests.
public final class Leaks {
    private Leaks() {}

    /// A task that may throw any exception.
    @FunctionalInterface
    public interface Body {
        void run() throws Exception;
    }

    /// Runs the body and fails if the used memory of the slab is not the same as before. Caches may be left open, but
    /// threads of the body must have ended.
    public static void none(Slab slab, Body body) throws Exception {
        long before = slab.exactUsedBytes();
        body.run();
        long after = slab.exactUsedBytes();
        if (after != before) {
            throw new AssertionError("leaked " + (after - before) + " bytes");
        }
    }
}
