package io.redpoll.platform.tls;

import org.jspecify.annotations.Nullable;

/// Thrown if the configuration does not allow TLS connections. The message names the directive and the reason.
public final class TlsException extends Exception {
    private static final long serialVersionUID = 1;

    TlsException(String message) {
        this(message, null);
    }

    TlsException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
