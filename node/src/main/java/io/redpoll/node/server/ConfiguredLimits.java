package io.redpoll.node.server;

import io.redpoll.node.config.Config;
import io.redpoll.node.config.ConfigException;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.OutputLimits;
import io.redpoll.node.config.ServerConfig;
import io.redpoll.node.security.Users;
import io.redpoll.node.session.ClientBudget;
import io.redpoll.node.session.User;
import io.redpoll.platform.net.FileDescriptors;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The limits that the configuration gives; CONFIG SET changes them for all connections.
public final class ConfiguredLimits implements ServerLimits {
    private static final Logger LOG = Logger.getLogger(ConfiguredLimits.class.getName());

    /// File descriptors that clients cannot take: for libraries, data files, and connections between nodes.
    private static final int DESCRIPTORS_RESERVED = 400;

    private final int clientsMaxByDescriptors =
            Math.clamp(FileDescriptors.OPEN_FILES_MAX - DESCRIPTORS_RESERVED, 1, Integer.MAX_VALUE);
    private volatile ServerConfig server;

    private final KeyspaceConfig keyspace;
    private final Users users;

    /// @param keyspace provides `maxmemory`, because `maxmemory-clients` may be a percentage of it
    public ConfiguredLimits(Config config, KeyspaceConfig keyspace, Users users) {
        this.keyspace = keyspace;
        this.users = users;
        server = config.subscribe(ServerConfig::of, this::change);
        if (server.clientsMax() > clientsMaxByDescriptors) {
            LOG.log(
                    Level.WARNING,
                    "maxclients has been reduced from {0} to {1}, because the process may open only {2} files. If you need"
                            + " more clients, increase 'ulimit -n'",
                    new Object[] {
                        Integer.toString(server.clientsMax()),
                        Integer.toString(clientsMaxByDescriptors),
                        Long.toString(FileDescriptors.OPEN_FILES_MAX)
                    });
            server = ServerConfig.lowerMaxclients(config, clientsMaxByDescriptors);
        }
        logHeapLimit(server);
    }

    private static void logHeapLimit(ServerConfig wanted) {
        if (wanted.clientsMax() > ClientBudget.CONNECTIONS_MAX) {
            LOG.log(
                    Level.INFO,
                    "The heap has room for {0} clients, fewer than maxclients. For more, raise the memory limit or -Xmx",
                    Integer.toString(ClientBudget.CONNECTIONS_MAX));
        }
    }

    private void change(ServerConfig changed) throws ConfigException {
        if (changed.clientsMax() > clientsMaxByDescriptors) {
            throw new ConfigException(
                    "maxclients",
                    "The operating system is not able to handle the specified number of clients, try with "
                            + clientsMaxByDescriptors);
        }
        if (changed.clientsMax() != server.clientsMax()) {
            logHeapLimit(changed);
        }
        server = changed;
    }

    @Override
    public int clientsMax() {
        return server.clientsMax();
    }

    @Override
    public long idleSeconds() {
        return server.idleTimeoutSeconds();
    }

    @Override
    public long argumentBytesMax() {
        return server.bulkBytesMax();
    }

    @Override
    public long queryBytesMax() {
        return server.queryBufferBytesMax();
    }

    @Override
    public int keepaliveSeconds() {
        return server.tcpKeepaliveSeconds();
    }

    @Override
    public int busyPollUs() {
        return server.busyPollUs();
    }

    @Override
    public OutputLimits.Limit outputLimit(boolean isSubscriber) {
        return isSubscriber
                ? server.outputLimits().pubsub()
                : server.outputLimits().normal();
    }

    @Override
    public long clientMemoryMax() {
        return server.clientMemoryLimit().bytesMax(keyspace.maxmemoryBytes());
    }

    @Override
    public long clientBuffersMax() {
        return ClientBudget.Limits.buffersMaxGivenData(keyspace.maxmemoryBytes());
    }

    @Override
    public User defaultUser() {
        return users.defaultUser();
    }

    @Override
    public @Nullable User certifiedUser(String name) {
        var user = users.find(Users.toLatin1(name));
        return user != null && user.isEnabled() ? user : null;
    }

    /// Protected mode, as in Redis: it does not apply if the operator has configured bind addresses or a password.
    @Override
    public boolean onlyLoopback() {
        return server.isProtectedMode() && users.defaultUser().needsNoPassword() && server.hasDefaultBind();
    }

    /// `client-output-buffer-limit pubsub`, the hard limit; 0 is none.
    public long subscriberBytesMax() {
        return server.outputLimits().pubsub().hardBytes();
    }
}
