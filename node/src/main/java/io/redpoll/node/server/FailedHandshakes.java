package io.redpoll.node.server;

import io.redpoll.platform.net.RefusalLog;
import java.net.InetAddress;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Logs why TLS handshakes of clients failed, with a hint at the remedy. Safe for any thread.
final class FailedHandshakes {
    private static final Logger LOG = Logger.getLogger(FailedHandshakes.class.getName());

    /// Error messages of BoringSSL and the JDK, with their meanings.
    private static final Map<String, String> REASONS_BY_TLS_ERROR = new LinkedHashMap<>();

    static {
        REASONS_BY_TLS_ERROR.put("WRONG_VERSION_NUMBER", "the client does not speak TLS");
        REASONS_BY_TLS_ERROR.put("HTTP_REQUEST", "the client does not speak TLS");
        REASONS_BY_TLS_ERROR.put("not an SSL/TLS record", "the client does not speak TLS");
        REASONS_BY_TLS_ERROR.put("PEER_DID_NOT_RETURN_A_CERTIFICATE", "the client has no certificate");
        REASONS_BY_TLS_ERROR.put("Empty client certificate chain", "the client has no certificate");
        REASONS_BY_TLS_ERROR.put("UNSUPPORTED_PROTOCOL", "the client offers no version of tls-protocols");
        REASONS_BY_TLS_ERROR.put("NO_SHARED_CIPHER", "the client offers no cipher of tls-ciphers");
        REASONS_BY_TLS_ERROR.put("UNKNOWN_CA", "the client does not trust the server's certificate");
        REASONS_BY_TLS_ERROR.put("CERTIFICATE_UNKNOWN", "the client does not trust the server's certificate");
        REASONS_BY_TLS_ERROR.put("BAD_CERTIFICATE", "the client does not trust the server's certificate");
    }

    private final RefusalLog refusalLog = new RefusalLog();

    void log(InetAddress clientAddress, Throwable failure) {
        var cause = rootCause(failure);
        if (cause instanceof ClosedChannelException) {
            // load balancers do that as a health check
            LOG.log(Level.FINE, "{0} disconnected during the TLS handshake", clientAddress);
        } else {
            refusalLog.recordRefusal(
                    clientAddress.getHostAddress(), "the TLS handshake failed: " + describeFailure(cause));
        }
    }

    private static Throwable rootCause(Throwable failure) {
        var cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    private static String describeFailure(Throwable cause) {
        var message = String.valueOf(cause.getMessage());
        for (var knownReason : REASONS_BY_TLS_ERROR.entrySet()) {
            if (message.contains(knownReason.getKey())) {
                return knownReason.getValue();
            }
        }
        return cause instanceof CertificateException || cause instanceof java.security.SignatureException
                ? "the client's certificate is not accepted: " + message
                : message;
    }
}
