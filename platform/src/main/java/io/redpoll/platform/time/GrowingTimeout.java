package io.redpoll.platform.time;

/// The timeout for requests to one peer. It doubles whenever it expires, as TCP's does (RFC 6298, section 5.5), because
/// a peer that is always a little too slow would otherwise never be heard. Used by one thread at a time.
public final class GrowingTimeout {
    private static final int FACTOR_MAX = 8;

    private int factor = 1;

    /// The timeout for the next request, in the unit of the argument.
    public long scaledTimeout(long baseTimeout) {
        return baseTimeout * factor;
    }

    /// Called when a request has timed out.
    public void doubleUpToLimit() {
        factor = Math.min(FACTOR_MAX, 2 * factor);
    }

    /// Called when the peer has answered within the usual timeout, or when a connection has failed: such a peer is not
    /// slow.
    public void reset() {
        factor = 1;
    }
}
