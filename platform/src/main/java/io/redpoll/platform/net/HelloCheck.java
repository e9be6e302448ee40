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
    private static final int HELLOS_MAX = 2;

    /// The limit for the bytes of a ClientHello times those of its cipher suites. The JDK compares each suite with each
    /// group of the client, including duplicates.
    private static final int CLIENT_HELLO_WORK_MAX = 1 << 22;

    private static final int CLIENT_HELLO = 1;
    private static final int SERVER_HELLO = 2;
    private static final int HEADER_BYTES = 4;
    private static final int SESSION_ID_LENGTH_OFFSET = HEADER_BYTES + 2 + 32;

    private int helloCount;

    // The current message.
    private int offsetInMessage;
    private int currentMessageType;
    private int bodyBytes;
    private int cipherSuitesOffset;
    private int cipherSuitesBytes;

    /// Checks the next byte of the handshake's records.
    void checkNextByte(byte next) throws SSLHandshakeException {
        int value = Byte.toUnsignedInt(next);
        if (offsetInMessage == 0) {
            beginMessage(value);
        } else if (offsetInMessage < HEADER_BYTES) {
            bodyBytes = bodyBytes << 8 | value;
        } else if (currentMessageType == CLIENT_HELLO) {
            checkClientHelloByte(value);
        }
        offsetInMessage = offsetInMessage + 1 == HEADER_BYTES + bodyBytes ? 0 : offsetInMessage + 1;
    }

    private void beginMessage(int messageType) throws SSLHandshakeException {
        currentMessageType = messageType;
        bodyBytes = 0;
        cipherSuitesOffset = 0;
        cipherSuitesBytes = 0;
        if ((currentMessageType == CLIENT_HELLO || currentMessageType == SERVER_HELLO) && ++helloCount > HELLOS_MAX) {
            throw new SSLHandshakeException("the handshake has more than " + HELLOS_MAX + " hello messages");
        }
    }

    private void checkClientHelloByte(int value) throws SSLHandshakeException {
        if (offsetInMessage == SESSION_ID_LENGTH_OFFSET) {
            cipherSuitesOffset = offsetInMessage + 1 + value + 2;
        } else if (offsetInMessage == cipherSuitesOffset - 2 || offsetInMessage == cipherSuitesOffset - 1) {
            cipherSuitesBytes = cipherSuitesBytes << 8 | value;
        } else if ((long) offsetInMessage * Math.min(offsetInMessage, cipherSuitesBytes) > CLIENT_HELLO_WORK_MAX) {
            throw new SSLHandshakeException("the ClientHello has too many cipher suites for its size");
        }
    }
}
