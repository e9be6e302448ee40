package io.redpoll.platform.bytes;

/// Thrown if the output would become longer than the largest buffer, which has 2 GiB. The writer keeps its content and
/// can still be used.
public final class BufferTooLongException extends RuntimeException {
    /// The largest buffer that every allocator can provide.
    public static final int BUFFER_BYTES_MAX = Integer.MAX_VALUE - 64;

    private static final long serialVersionUID = 1;

    private BufferTooLongException(long bytes) {
        super(bytes + " bytes are too long for a buffer", null, false, false);
    }

    /// Throws this exception if `bytes` is greater than [#BUFFER_BYTES_MAX].
    public static void throwIfTooLong(long bytes) {
        if (bytes > BUFFER_BYTES_MAX) {
            throw new BufferTooLongException(bytes);
        }
    }
}
