package io.redpoll.cli.console;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.Sentinels;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.NoAnswerException;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ClusterMap;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Logs users in to the cluster. Remembers the cluster's current nodes and sentinels, so that logins also work if the
/// seed node is down. Safe for any thread.
final class ClusterAccess {
    /// The commands that a user must be allowed to run in order to use the console. The overview is the same for all
    /// users, and shows what these commands return.
    private static final List<List<String>> REQUIRED_COMMANDS = List.of(
            List.of("PING"), List.of("INFO", "server"), List.of("CLUSTER", "SLOTS"), List.of("CLUSTER", "NODES"));

    private static final Pattern AUTH_ERROR = Pattern.compile("\\b(WRONGPASS|NOAUTH|NOPERM) ");

    private static final int TIMEOUT_MS = 2_000;
    private static final long READ_TIMEOUT_SECONDS = 2;

    private final ClusterOptions options;
    private final @Nullable HostAndPort seedAddress;

    /// The nodes of the latest map; empty if no map was read yet. Nodes that answered are listed first.
    private volatile List<HostAndPort> nodesReachableFirst = List.of();

    /// The latest map, with which the nodes are found if no sentinel answers.
    private volatile ClusterMap latestMap = ClusterMap.getDefaultInstance();

    private volatile @Nullable Sentinels sentinels;

    ClusterAccess(ClusterOptions options, @Nullable HostAndPort seedAddress) {
        this.options = options;
        this.seedAddress = seedAddress;
    }

    /// Finds the present nodes with the options of the command line. The first time, this also loads most classes,
    /// which would delay the first page by a second.
    ///
    /// @throws OperatorException if the cluster does not answer, or needs a password
    void discoverNodes() {
        try (var channels = new RpcChannels(options.credentials())) {
            var map = sentinels(options.credentials(), channels, READ_TIMEOUT_SECONDS)
                    .readLatestMap();
            rememberView(ClusterView.fetch(map, channels, READ_TIMEOUT_SECONDS));
        }
    }

    void rememberView(ClusterView view) {
        var reachableFirst = new ArrayList<HostAndPort>();
        for (boolean isAnswering : new boolean[] {true, false}) {
            view.map().getNodesList().stream()
                    .filter(node -> (view.status(node.getId()) != null) == isAnswering)
                    .map(HostAndPort::of)
                    .forEach(reachableFirst::add);
        }
        nodesReachableFirst = List.copyOf(reachableFirst);
        latestMap = view.map();
    }

    /// The sentinels, according to the first node that answers.
    ///
    /// @param timeoutSeconds how long to wait for the answer of a sentinel or a node
    Sentinels sentinels(Credentials credentials, RpcChannels channels, long timeoutSeconds) {
        var cachedSentinels = sentinels;
        if (cachedSentinels == null) {
            cachedSentinels = findSentinels(options.withCredentials(credentials), channels);
            sentinels = cachedSentinels;
        }
        return cachedSentinels.withCredentials(credentials, channels, timeoutSeconds, latestMap);
    }

    private Sentinels findSentinels(ClusterOptions clusterOptions, RpcChannels channels) {
        for (var node : nodesReachableFirst) {
            try {
                return clusterOptions.findSentinels(node, channels);
            } catch (OperatorException silent) {
                // another node may know them
            }
        }
        return clusterOptions.findSentinels(seedAddress, channels);
    }

    /// Forgets the sentinels, so that the nodes are asked for them again the next time.
    void forgetSentinels() {
        sentinels = null;
    }

    /// Checks a user's password and permissions on the first node that answers. Only nodes of the current map receive
    /// the password, because the address of a former node may belong to somebody else by now.
    ///
    /// @throws OperatorException if the cluster refuses, with its reason
    Credentials logIn(String user, String password) {
        try {
            discoverNodes();
        } catch (OperatorException e) {
            // This happens, for instance, if the console has no password. Try the nodes that were found at the
            // last login.
        }
        var credentials = options.credentials().forUser(user, password);
        requireAccess(credentials);
        return credentials;
    }

    /// The credentials that were given on the command line.
    Credentials commandLineCredentials() {
        return options.credentials();
    }

    /// Whether the credentials are no longer valid, or the user has lost permissions that the console needs. Returns
    /// false if no node answers.
    boolean areCredentialsRefused(Credentials credentials) {
        try {
            requireAccess(credentials);
            return false;
        } catch (OperatorException e) {
            return isAuthError(e);
        }
    }

    /// Whether an error is about a password or a permission.
    static boolean isAuthError(OperatorException e) {
        return AUTH_ERROR.matcher(String.valueOf(e.getMessage())).find();
    }

    private void requireAccess(Credentials credentials) {
        var lastFailure = new OperatorException("no node is known");
        for (var node : nodesReachableFirst.isEmpty()
                ? List.of(ClusterOptions.nodeOrDefault(seedAddress))
                : nodesReachableFirst) {
            try (var connection = new ServerConnection(node, credentials, TIMEOUT_MS)) {
                for (var command : REQUIRED_COMMANDS) {
                    Replies.requireNoError(connection.call(command));
                }
                return;
            } catch (NoAnswerException e) {
                lastFailure = e;
            }
        }
        throw lastFailure;
    }
}
