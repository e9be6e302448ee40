package io.redpoll.platform.net;

import java.nio.ByteBuffer;
import javax.net.ssl.SSLHandshakeException;

/// Checks the unencrypted handshake messages of a peer before the JDK parses them: for [IndefiniteLengths] in the names
/// of authorities, and with a [HelloCheck]. Used by one thread at a time.
final class PlainHandshakeCheck {
    /// A TLS record starts with its type (1 byte), the version (2), and the length of the rest (2).
    static final int RECORD_HEADER_BYTES = 5;

    static final int RECORD_LENGTH_OFFSET = 3;

    private static final byte HANDSHAKE_RECORD_TYPE = 22;

    private final IndefiniteLengths indefiniteLengthCheck = new IndefiniteLengths();
    private final HelloCheck helloCheck = new HelloCheck();
    private final ByteBuffer recordHeader = ByteBuffer.allocate(RECORD_HEADER_BYTES);
    private int recordBytesLeft;

    /// Checks the next bytes of the connection, and consumes them.
    void check(ByteBuffer received) throws SSLHandshakeException {
        while (received.hasRemaining()) {
            byte nextByte = received.get();
            if (recordBytesLeft == 0) {
                addToHeader(nextByte);
                continue;
            }
            recordBytesLeft--;
            if (recordHeader.get(0) == HANDSHAKE_RECORD_TYPE) {
                checkMessageByte(nextByte);
            }
        }
    }

    private void checkMessageByte(byte nextByte) throws SSLHandshakeException {
        if (indefiniteLengthCheck.addAndCheckIfTooMany(nextByte)) {
            throw new SSLHandshakeException("the handshake has names that are not DER");
        }
        helloCheck.checkNextByte(nextByte);
    }

    private void addToHeader(byte nextByte) throws SSLHandshakeException {
        // TLS libraries accept a ClientHello in that format, after which no check would find the start of a record.
        if (recordHeader.position() == 0 && nextByte < 0) {
            throw new SSLHandshakeException("the handshake has a record of SSL 2");
        }
        if (!recordHeader.put(nextByte).hasRemaining()) {
            recordBytesLeft = recordHeader.clear().getChar(RECORD_LENGTH_OFFSET);
        }
    }
}
