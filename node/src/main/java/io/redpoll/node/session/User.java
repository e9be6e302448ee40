package io.redpoll.node.session;

/// The user that a client has logged in as. Its permissions may change at any time and hold from the next command on.
/// `Authorization` checks a call against them.
///
/// Safe for any thread.
public interface User {
    /// May do everything and needs no login: for internal commands, and for processes without users.
    User UNRESTRICTED = new User() {
        @Override
        public String name() {
            return "default";
        }

        @Override
        public boolean needsNoPassword() {
            return true;
        }

        @Override
        public boolean isUnrestricted() {
            return true;
        }
    };

    /// The name, with one character for each byte.
    String name();

    /// Whether a new connection can use this user without a login, if it is the default user.
    boolean needsNoPassword();

    /// Whether it may run every command on all data. The event loop asks this first, for each command.
    boolean isUnrestricted();
}
