package io.redpoll.node.config;

/// Which clients may use commands that can harm the server: `enable-debug-command` and `enable-module-command`.
public enum ProtectedCommandAccess {
    NO,
    YES,
    /// Only clients on the same machine.
    LOCAL;

    /// Whether a client is served.
    ///
    /// @param isLocal whether the client came over loopback or a Unix socket
    public boolean allowsClient(boolean isLocal) {
        return this == YES || (this == LOCAL && isLocal);
    }
}
