package io.redpoll.proto.peer;

import io.grpc.Status;
import io.netty.handler.ssl.NotSslRecordException;
import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.util.Objects;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/// Explains why a call over [PeerChannels] has failed.
public final class PeerErrors {
    /// The status of a call of a method that a process does not offer, or not yet.
    public static final Status METHOD_NOT_OFFERED_STATUS =
            Status.UNAVAILABLE.withDescription("it is starting, or does not offer this service");

    private PeerErrors() {}

    /// The peer does not accept the login.
    static final class LoginException extends IOException {
        private static final long serialVersionUID = 1;

        LoginException(String reason) {
            super(reason);
        }
    }

    /// The port needs TLS, and this process has connected without it.
    static final class TlsRequiredException extends IOException {
        private static final long serialVersionUID = 1;

        TlsRequiredException() {
            super("the port needs TLS: set tls-replication or tls-cluster");
        }
    }

    /// The peer does not know the command UPGRADE.
    static final class OtherServerException extends IOException {
        private static final long serialVersionUID = 1;

        OtherServerException() {
            super("it is Redis, Valkey or another server, not Redpoll");
        }
    }

    /// The reason for a log line or an error reply. If the login was refused, it names the directive to change.
    public static String describe(Throwable failure) {
        var rootCause = causalChain(failure).toList().getLast();
        var message = ErrorText.of(rootCause);
        if (rootCause instanceof NotSslRecordException) {
            return "the port does not use TLS. Check the port, tls-replication and tls-cluster";
        }
        return isTlsFailure(failure)
                ? "TLS failed: " + message + ". Check the certificates and tls-ca-cert-file"
                : message;
    }

    /// Whether the peer has refused the login, or the call for this user. A retry helps only after an operator has
    /// changed something.
    public static boolean isAccessDenied(Throwable failure) {
        return Status.fromThrowable(failure).getCode() == Status.Code.PERMISSION_DENIED
                || causalChain(failure).anyMatch(LoginException.class::isInstance);
    }

    /// Whether the peer has not answered in time. Unlike a peer that cannot be reached, it may only be slow.
    public static boolean isTimeout(Throwable failure) {
        return Status.fromThrowable(failure).getCode() == Status.Code.DEADLINE_EXCEEDED;
    }

    /// Whether the call has failed with [#METHOD_NOT_OFFERED_STATUS], as calls of new methods do at an older
    /// version.
    public static boolean isMethodNotOffered(Throwable failure) {
        var status = Status.fromThrowable(failure);
        return status.getCode() == METHOD_NOT_OFFERED_STATUS.getCode()
                && Objects.equals(status.getDescription(), METHOD_NOT_OFFERED_STATUS.getDescription());
    }

    /// Whether the peer speaks Redis's protocol, but is not Redpoll.
    public static boolean isPeerNotRedpoll(Throwable failure) {
        return causalChain(failure).anyMatch(OtherServerException.class::isInstance);
    }

    /// Whether the peer is running, but the two processes are not configured for each other.
    public static boolean isMisconfigured(Throwable failure) {
        return isAccessDenied(failure)
                || isPeerNotRedpoll(failure)
                || isTlsFailure(failure)
                || causalChain(failure).anyMatch(TlsRequiredException.class::isInstance);
    }

    private static boolean isTlsFailure(Throwable failure) {
        return causalChain(failure).anyMatch(SSLException.class::isInstance);
    }

    private static Stream<Throwable> causalChain(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause);
    }
}
