package io.redpoll.proto.cluster;

/// The limit for the epochs that peers report.
public final class Epochs {
    private static final long EPOCH_ABOVE_UNIX_MS_MAX = 1L << 40;

    private Epochs() {}

    /// Whether an epoch from a peer may be accepted. The limit grows with the time, so even after the highest epoch
    /// that a hostile peer can cause, there is a higher one for the next election.
    public static boolean isPlausible(long epoch) {
        return epoch >= 0 && epoch <= EPOCH_ABOVE_UNIX_MS_MAX + System.currentTimeMillis();
    }
}
