package io.redpoll.node.dispatch;

/// Thrown if no further [InternalClient] can be opened until another one is closed.
public final class TooManyClientsException extends Exception {
    private static final long serialVersionUID = 1;

    TooManyClientsException() {
        super("too many migrations are in progress, try again later", null, false, false);
    }
}
