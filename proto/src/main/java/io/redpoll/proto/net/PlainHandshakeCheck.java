package io.redpoll.proto.net;

import java.nio.ByteBuffer;
import javax.net.ssl.SSLHandshakeException;

/// Looks for [IndefiniteLengths] in the unencrypted handshake messages of a peer, before the JDK parses the names of
/// authorities in them. Used by one thread at a time.
final class PlainHandshakeCheck {
    /// A TLS record starts with its type (1 byte), the version (2), and the length of the rest (2).
    static final int HEADER_BYTES = 5;

    static final int LENGTH_OFFSET = 3;

    private static final byte HANDSHAKE = 22;

    private final IndefiniteLengths lengths = new IndefiniteLengths();
    private final ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    private int missingBytes;

    /// Checks the next bytes of the connection, and consumes them.
    void check(ByteBuffer received) throws SSLHandshakeException {
        while (received.hasRemaining()) {
            byte next = received.get();
            if (missingBytes == 0) {
                addToHeader(next);
                continue;
            }
            missingBytes--;
            if (header.get(0) == HANDSHAKE && lengths.isExceededWith(next)) {
                throw new SSLHandshakeException("the handshake has names that are not DER");
            }
        }
    }

    private void addToHeader(byte next) {
        if (!header.put(next).hasRemaining()) {
            missingBytes = header.clear().getChar(LENGTH_OFFSET);
        }
    }
}
