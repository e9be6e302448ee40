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

    private final OpenSslSessionContext sessions;
    private final long halfTimeNs;
    private OpenSslSessionTicketKey key = newKey();
    private long madeNs = System.nanoTime();

    /// @param seconds 0 if no session may be resumed
    SessionTickets(OpenSslSessionContext sessions, int seconds) {
        this.sessions = sessions;
        this.halfTimeNs = TimeUnit.SECONDS.toNanos(seconds) / 2;
        sessions.setSessionCacheEnabled(seconds > 0);
        sessions.setTicketKeys(key);
    }

    /// Called before each handshake, by one thread at a time.
    void renewIfDue() {
        long nowNs = System.nanoTime();
        if (nowNs - madeNs < halfTimeNs) {
            return;
        }
        var former = key;
        boolean isFormerValid = halfTimeNs > 0 && nowNs - madeNs < 2 * halfTimeNs;
        key = newKey();
        madeNs = nowNs;
        if (isFormerValid) {
            sessions.setTicketKeys(key, former);
        } else {
            sessions.setTicketKeys(key);
        }
    }

    private static OpenSslSessionTicketKey newKey() {
        return new OpenSslSessionTicketKey(
                random(OpenSslSessionTicketKey.NAME_SIZE),
                random(OpenSslSessionTicketKey.HMAC_KEY_SIZE),
                random(OpenSslSessionTicketKey.AES_KEY_SIZE));
    }

    private static byte[] random(int length) {
        var bytes = new byte[length];
        RANDOM.nextBytes(bytes);
        return bytes;
    }
}
