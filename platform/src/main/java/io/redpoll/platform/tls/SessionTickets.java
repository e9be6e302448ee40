package io.redpoll.platform.tls;

import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.OpenSslSessionTicketKey;
import java.security.SecureRandom;
import java.util.concurrent.TimeUnit;

/// Ends TLS sessions after `tls-session-cache-timeout`.
///
/// A client that reconnects sends a ticket, which contains its session, encrypted by the server. BoringSSL accepts
/// tickets of TLS 1.3 for two days, so this class replaces their keys: each key encrypts tickets for half of the
/// timeout and decrypts them for all of it. If the timeout is 0, every connection gets its own key, so that no ticket
/// can be decrypted.
final class SessionTickets {
    private static final SecureRandom RANDOM = new SecureRandom();

    private final OpenSslSessionContext sessionContext;
    private final long keyRotationPeriodNs;
    private OpenSslSessionTicketKey currentKey = newKey();
    private long keyCreatedAtNs = System.nanoTime();

    /// @param timeoutSeconds 0 if no session may be resumed
    SessionTickets(OpenSslSessionContext sessionContext, int timeoutSeconds) {
        this.sessionContext = sessionContext;
        this.keyRotationPeriodNs = TimeUnit.SECONDS.toNanos(timeoutSeconds) / 2;
        sessionContext.setSessionCacheEnabled(timeoutSeconds > 0);
        sessionContext.setTicketKeys(currentKey);
    }

    /// Called before each handshake, by one thread at a time.
    void rotateKeyIfDue() {
        long nowNs = System.nanoTime();
        if (nowNs - keyCreatedAtNs < keyRotationPeriodNs) {
            return;
        }
        var previousKey = currentKey;
        boolean isPreviousKeyValid = keyRotationPeriodNs > 0 && nowNs - keyCreatedAtNs < 2 * keyRotationPeriodNs;
        currentKey = newKey();
        keyCreatedAtNs = nowNs;
        if (isPreviousKeyValid) {
            sessionContext.setTicketKeys(currentKey, previousKey);
        } else {
            sessionContext.setTicketKeys(currentKey);
        }
    }

    private static OpenSslSessionTicketKey newKey() {
        return new OpenSslSessionTicketKey(
                randomBytes(OpenSslSessionTicketKey.NAME_SIZE),
                randomBytes(OpenSslSessionTicketKey.HMAC_KEY_SIZE),
                randomBytes(OpenSslSessionTicketKey.AES_KEY_SIZE));
    }

    private static byte[] randomBytes(int length) {
        var bytes = new byte[length];
        RANDOM.nextBytes(bytes);
        return bytes;
    }
}
