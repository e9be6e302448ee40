package io.redpoll.node.store;

/// Estimates the work of reading a whole value, in steps of about 100 ns.
final class ValueWork {
    /// Event loops do not wait for a lock whose holder has more work than this: about 10 ms.
    static final long BRIEF_LOCK_HOLD_STEPS_MAX = 100_000;

    private static final int BYTES_PER_STEP = 128;

    /// How many elements are measured to estimate the bytes of a value.
    private static final int SAMPLED_ELEMENT_COUNT = 1000;

    private ValueWork() {}

    /// One step for each element outside the record, and for each 128 bytes in it.
    static long stepsToRead(long recordAddress) {
        return KeyRecord.valueLength(recordAddress) / BYTES_PER_STEP
                + ExternalValues.estimateElements(KeyRecord.kind(recordAddress), KeyRecord.valueAddress(recordAddress));
    }

    /// Like [#stepsToRead(long)], but also counts the bytes of the elements.
    static long stepsToCopy(long recordAddress) {
        long steps = stepsToRead(recordAddress);
        return steps > BRIEF_LOCK_HOLD_STEPS_MAX
                ? steps
                : steps
                        + ExternalValues.externalBytes(
                                        KeyRecord.kind(recordAddress),
                                        KeyRecord.valueAddress(recordAddress),
                                        SAMPLED_ELEMENT_COUNT)
                                / BYTES_PER_STEP;
    }
}
