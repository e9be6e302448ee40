package io.redpoll.platform.bytes;

/// Thrown if too many bytes would be copied to the heap as text.
public final class TextTooLongException extends RuntimeException {
    private static final long serialVersionUID = 1;

    TextTooLongException(int bytes) {
        super("an argument of " + bytes + " bytes is too long here", null, false, false);
    }
}
