package io.redpoll.platform.net;

import java.nio.ByteBuffer;
import javax.net.ssl.SSLHandshakeException;

/// Checks the unencrypted handshake messages of a peer before the JDK parses them: for [IndefiniteLengths] in the names
/// of authorities, and with a [HelloCheck]. Used by one thread at a time.
final class PlainHandshakeCheck {
    /// A TLS record starts with its type (1 byte), the version (2), and the length of the rest (2).
    static final int HEADER_BYTES = 5;

    static final int LENGTH_OFFSET = 3;

    private static final byte HANDSHAKE = 22;

    private final IndefiniteLengths lengths = new IndefiniteLengths();
    private final HelloCheck hellos = new HelloCheck();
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
            if (header.get(0) == HANDSHAKE) {
                checkMessage(next);
            }
        }
    }

    private void checkMessage(byte next) throws SSLHandshakeException {
        if (lengths.isExceededWith(next)) {
            throw new SSLHandshakeException("the handshake has names that are not DER");
        }
        hellos.check(next);
    }

    private void addToHeader(byte next) throws SSLHandshakeException {
        // TLS libraries accept a ClientHello in that format, after which no check would find the start of a record.
        if (header.position() == 0 && next < 0) {
            throw new SSLHandshakeException("the handshake has a record of SSL 2");
        }
        if (!header.put(next).hasRemaining()) {
            missingBytes = header.clear().getChar(LENGTH_OFFSET);
        }
    }
}
