package io.redpoll.platform.net;

import javax.net.ssl.SSLHandshakeException;

/// Refuses hello messages of TLS that cost the JDK far more time than their size suggests (RFC 8446, section 4).
///
///     message:      │ type (1) │ length (3) │ body │
///     ClientHello:  │ version (2) │ random (32) │ length (1) │ session id │ length (2) │ cipher suites │ …
///
/// With TLS 1.2, the last message is encrypted and may look like any other. So only bytes that have arrived count,
/// and no declared length.
final class HelloCheck {
    /// The JDK makes a new key for each HelloRetryRequest, although only one is allowed.
    private static final int HELLO_MESSAGES_MAX = 2;

    /// The limit for the bytes of a ClientHello times those of its cipher suites. The JDK compares each suite with each
    /// group of the client, including duplicates.
    private static final int CLIENT_HELLO_PARSE_COST_MAX = 1 << 22;

    private static final int CLIENT_HELLO_TYPE = 1;
    private static final int SERVER_HELLO_TYPE = 2;
    private static final int MESSAGE_HEADER_BYTES = 4;
    private static final int SESSION_ID_LENGTH_OFFSET = MESSAGE_HEADER_BYTES + 2 + 32;

    private int helloCount;

    // The current message.
    private int offsetInMessage;
    private int currentMessageType;
    private int messageBodyBytes;
    private int cipherSuitesOffset;
    private int cipherSuitesBytes;

    /// Checks the next byte of the handshake's records.
    void checkNextByte(byte nextByte) throws SSLHandshakeException {
        int value = Byte.toUnsignedInt(nextByte);
        if (offsetInMessage == 0) {
            beginMessage(value);
        } else if (offsetInMessage < MESSAGE_HEADER_BYTES) {
            messageBodyBytes = messageBodyBytes << 8 | value;
        } else if (currentMessageType == CLIENT_HELLO_TYPE) {
            checkClientHelloByte(value);
        }
        offsetInMessage = offsetInMessage + 1 == MESSAGE_HEADER_BYTES + messageBodyBytes ? 0 : offsetInMessage + 1;
    }

    private void beginMessage(int messageType) throws SSLHandshakeException {
        currentMessageType = messageType;
        messageBodyBytes = 0;
        cipherSuitesOffset = 0;
        cipherSuitesBytes = 0;
        if ((currentMessageType == CLIENT_HELLO_TYPE || currentMessageType == SERVER_HELLO_TYPE)
                && ++helloCount > HELLO_MESSAGES_MAX) {
            throw new SSLHandshakeException("the handshake has more than " + HELLO_MESSAGES_MAX + " hello messages");
        }
    }

    private void checkClientHelloByte(int value) throws SSLHandshakeException {
        if (offsetInMessage == SESSION_ID_LENGTH_OFFSET) {
            cipherSuitesOffset = offsetInMessage + 1 + value + 2;
        } else if (offsetInMessage == cipherSuitesOffset - 2 || offsetInMessage == cipherSuitesOffset - 1) {
            cipherSuitesBytes = cipherSuitesBytes << 8 | value;
        } else if ((long) offsetInMessage * Math.min(offsetInMessage, cipherSuitesBytes)
                > CLIENT_HELLO_PARSE_COST_MAX) {
            throw new SSLHandshakeException("the ClientHello has too many cipher suites for its size");
        }
    }
}
