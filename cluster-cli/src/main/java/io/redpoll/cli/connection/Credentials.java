package io.redpoll.cli.connection;

import io.netty.handler.ssl.JdkSslContext;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.peer.PeerLogin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// How the tool logs in to the servers. The password is an option or, better, the environment variable REDISCLI_AUTH,
/// because other users of the machine can see options in the list of processes. For the same reason, the cluster's
/// secret is read from a file.
public final class Credentials {
    /// The second one sets the directive, so the tool finds the secret in the container of a server.
    private static final List<String> SECRET_ENV_VARIABLES =
            List.of("REDPOLL_CLUSTER_SECRET", "REDPOLL_CONF_CLUSTER_SECRET");

    private static final String LOGIN_OPTIONS_HINT =
            "--user and --pass, --sentinel-pass for sentinel processes, or --cluster-secret-file";

    @Option(
            names = {"-a", "--pass"},
            paramLabel = "PASSWORD",
            description = "Password of the servers (default: the environment variable REDISCLI_AUTH).")
    private @Nullable String password = System.getenv("REDISCLI_AUTH");

    @Option(names = "--user", paramLabel = "NAME", description = "User of that password (default: default).")
    private @Nullable String user;

    @Option(
            names = "--sentinel-pass",
            paramLabel = "PASSWORD",
            description = "Password of the sentinel processes, if it differs (default: the environment variable"
                    + " REDPOLL_SENTINEL_AUTH).")
    private @Nullable String sentinelPassword = System.getenv("REDPOLL_SENTINEL_AUTH");

    @Option(names = "--sentinel-user", paramLabel = "NAME", description = "User of that password (default: default).")
    private String sentinelUser = "";

    @Option(
            names = "--cluster-secret-file",
            paramLabel = "FILE",
            description = "File with the cluster-secret of nodes and sentinels (default: the environment variable"
                    + " REDPOLL_CLUSTER_SECRET).")
    private @Nullable Path clusterSecretFile;

    @Mixin
    private TlsOptions tlsOptions = new TlsOptions();

    /// The cluster secret. Set only in the credentials of [another user][#forUser].
    private @Nullable String clusterSecret;

    /// The secret for gRPC services; empty for none.
    ///
    /// @throws OperatorException if the file cannot be read or is empty
    private String clusterSecret() {
        if (clusterSecret != null) {
            return clusterSecret;
        }
        if (clusterSecretFile == null) {
            return SECRET_ENV_VARIABLES.stream()
                    .map(System::getenv)
                    .filter(Objects::nonNull)
                    .map(String::strip)
                    .findFirst()
                    .orElse("");
        }
        try {
            var secret = Files.readString(clusterSecretFile).strip();
            if (secret.isEmpty()) {
                throw new OperatorException(clusterSecretFile + " is empty: it must contain the cluster secret");
            }
            return secret;
        } catch (IOException e) {
            throw new OperatorException(
                    "Could not read the cluster secret from " + clusterSecretFile + ": " + e.getMessage());
        }
    }

    /// Credentials for a server outside the cluster. The server has its own user and password, and uses either TLS with
    /// the same certificates or no TLS.
    public Credentials forOtherServer(
            @Nullable String serverUser, @Nullable String serverPassword, boolean isEncrypted) {
        var credentials = new Credentials();
        credentials.user = serverUser;
        credentials.password = serverPassword;
        credentials.tlsOptions = tlsOptions.withEnabled(isEncrypted);
        return credentials;
    }

    /// Credentials for another user of the same cluster. The cluster secret and the login for sentinel processes stay
    /// the same, so the caller must check what this user may do.
    ///
    /// @param serverPassword the user's password; empty for none
    public Credentials forUser(String serverUser, String serverPassword) {
        var credentials = new Credentials();
        credentials.user = serverUser;
        // Without AUTH, a connection has the rights of the user default.
        credentials.password = serverPassword.isEmpty() && serverUser.equals("default") ? null : serverPassword;
        credentials.tlsOptions = tlsOptions;
        credentials.clusterSecret = clusterSecret();
        credentials.sentinelUser = sentinelUser;
        credentials.sentinelPassword = sentinelPassword;
        return credentials;
    }

    /// The TLS context; null if TLS is not used.
    ///
    /// @throws OperatorException if the certificates cannot be used
    @Nullable
    public JdkSslContext tlsContext() {
        return tlsOptions.context();
    }

    @Nullable
    public String password() {
        return password;
    }

    @Nullable
    public String user() {
        return user;
    }

    /// The login for gRPC at nodes: the cluster secret if there is one, otherwise the operator's.
    PeerLogin nodeLogin() {
        var secret = clusterSecret();
        return secret.isEmpty()
                ? new PeerLogin(
                        Objects.requireNonNullElse(user, ""),
                        Objects.requireNonNullElse(password, ""),
                        LOGIN_OPTIONS_HINT)
                : new PeerLogin(PeerLogin.CLUSTER_USER, secret, "--cluster-secret-file");
    }

    /// The login for gRPC at sentinel processes.
    ///
    /// @throws OperatorException if there is a user for them, but no password
    PeerLogin sentinelLogin() {
        if (sentinelPassword == null && !sentinelUser.isEmpty()) {
            throw new OperatorException("--sentinel-user needs --sentinel-pass");
        }
        return sentinelPassword == null || !clusterSecret().isEmpty()
                ? nodeLogin()
                : new PeerLogin(sentinelUser, sentinelPassword, "--sentinel-user and --sentinel-pass");
    }
}
