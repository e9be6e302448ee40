package io.redpoll.proto.peer;

/// What a process sends with AUTH before it switches a connection to gRPC.
///
/// @param user empty for the default user
/// @param password empty to send no AUTH
/// @param configDirectiveNames the directives or options that set this login, for error messages
public record PeerLogin(String user, String password, String configDirectiveNames) {
    /// The built-in user whose password is `cluster-secret`. No ACL user can have this name, because it has a space.
    public static final String CLUSTER_USER = "cluster member";

    /// The login of the built-in user.
    public static PeerLogin ofClusterSecret(String secret) {
        return new PeerLogin(CLUSTER_USER, secret, "cluster-secret");
    }

    /// This login if it has a password; otherwise the other one, if that has a password.
    public PeerLogin withFallback(PeerLogin fallbackLogin) {
        return password.isEmpty() && !fallbackLogin.password.isEmpty() ? fallbackLogin : this;
    }

    /// What an operator has to do if a peer refuses this login.
    String adviceForFailedLogin() {
        return (password.isEmpty() ? "Set " : "Check ") + configDirectiveNames;
    }

    /// Omits the password.
    @Override
    public String toString() {
        return "PeerLogin[" + configDirectiveNames + "]";
    }
}
