package io.redpoll.platform.net;

import java.nio.ByteBuffer;
import javax.net.ssl.SSLHandshakeException;

/// Checks the unencrypted handshake messages of a peer before the JDK parses them: for [IndefiniteLengths] in the names
/// of authorities, and with a [HelloCheck]. Used by one thread at a time.
final class PlainHandshakeCheck {
    /// A TLS record starts with its type (1 byte), the version (2), and the length of the rest (2).
    static final int HEADER_BYTES = 5;

    static final int LENGTH_OFFSET = 3;

    private static final byte HANDSHAKE_RECORD_TYPE = 22;

    private final IndefiniteLengths indefiniteLengths = new IndefiniteLengths();
    private final HelloCheck helloCheck = new HelloCheck();
    private final ByteBuffer recordHeader = ByteBuffer.allocate(HEADER_BYTES);
    private int recordBytesLeft;

    /// Checks the next bytes of the connection, and consumes them.
    void check(ByteBuffer received) throws SSLHandshakeException {
        while (received.hasRemaining()) {
            byte next = received.get();
            if (recordBytesLeft == 0) {
                addToHeader(next);
                continue;
            }
            recordBytesLeft--;
            if (recordHeader.get(0) == HANDSHAKE_RECORD_TYPE) {
                checkMessageByte(next);
            }
        }
    }

    private void checkMessageByte(byte next) throws SSLHandshakeException {
        if (indefiniteLengths.addAndCheckIfTooMany(next)) {
            throw new SSLHandshakeException("the handshake has names that are not DER");
        }
        helloCheck.checkNextByte(next);
    }

    private void addToHeader(byte next) throws SSLHandshakeException {
        // TLS libraries accept a ClientHello in that format, after which no check would find the start of a record.
        if (recordHeader.position() == 0 && next < 0) {
            throw new SSLHandshakeException("the handshake has a record of SSL 2");
        }
        if (!recordHeader.put(next).hasRemaining()) {
            recordBytesLeft = recordHeader.clear().getChar(LENGTH_OFFSET);
        }
    }
}
