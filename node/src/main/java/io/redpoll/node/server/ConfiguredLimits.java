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
    private static final int NON_CLIENT_DESCRIPTOR_COUNT = 400;

    private final int clientsMaxByDescriptors =
            Math.clamp(FileDescriptors.OPEN_FILES_MAX - NON_CLIENT_DESCRIPTOR_COUNT, 1, Integer.MAX_VALUE);
    private volatile ServerConfig serverConfig;

    private final KeyspaceConfig keyspaceConfig;
    private final Users users;

    /// @param keyspaceConfig provides `maxmemory`, because `maxmemory-clients` may be a percentage of it
    public ConfiguredLimits(Config config, KeyspaceConfig keyspaceConfig, Users users) {
        this.keyspaceConfig = keyspaceConfig;
        this.users = users;
        serverConfig = config.subscribe(ServerConfig::of, this::applyConfig);
        if (serverConfig.clientsMax() > clientsMaxByDescriptors) {
            LOG.log(
                    Level.WARNING,
                    "maxclients has been reduced from {0} to {1}, because the process may open only {2} files. If you need"
                            + " more clients, increase 'ulimit -n'",
                    new Object[] {
                        Integer.toString(serverConfig.clientsMax()),
                        Integer.toString(clientsMaxByDescriptors),
                        Long.toString(FileDescriptors.OPEN_FILES_MAX)
                    });
            serverConfig = ServerConfig.lowerMaxclients(config, clientsMaxByDescriptors);
        }
        logIfHeapLimitsClients(serverConfig);
    }

    private static void logIfHeapLimitsClients(ServerConfig newConfig) {
        if (newConfig.clientsMax() > ClientBudget.CONNECTIONS_MAX) {
            LOG.log(
                    Level.INFO,
                    "The heap has room for {0} clients, fewer than maxclients. For more, raise the memory limit or -Xmx",
                    Integer.toString(ClientBudget.CONNECTIONS_MAX));
        }
    }

    private void applyConfig(ServerConfig newConfig) throws ConfigException {
        if (newConfig.clientsMax() > clientsMaxByDescriptors) {
            throw new ConfigException(
                    "maxclients",
                    "The operating system is not able to handle the specified number of clients, try with "
                            + clientsMaxByDescriptors);
        }
        if (newConfig.clientsMax() != serverConfig.clientsMax()) {
            logIfHeapLimitsClients(newConfig);
        }
        serverConfig = newConfig;
    }

    @Override
    public int clientsMax() {
        return serverConfig.clientsMax();
    }

    @Override
    public long idleTimeoutSeconds() {
        return serverConfig.idleTimeoutSeconds();
    }

    @Override
    public long argumentBytesMax() {
        return serverConfig.bulkStringBytesMax();
    }

    @Override
    public long queryBufferBytesMax() {
        return serverConfig.queryBufferBytesMax();
    }

    @Override
    public int keepaliveSeconds() {
        return serverConfig.tcpKeepaliveSeconds();
    }

    @Override
    public int busyPollUs() {
        return serverConfig.busyPollUs();
    }

    @Override
    public OutputLimits.Limit outputLimit(boolean isSubscriber) {
        return isSubscriber
                ? serverConfig.outputLimits().subscriberLimit()
                : serverConfig.outputLimits().normalClientLimit();
    }

    @Override
    public long maxmemoryClientsBytes() {
        return serverConfig.clientMemoryLimit().bytesMax(keyspaceConfig.maxmemoryBytes());
    }

    @Override
    public long clientBufferBytesMax() {
        return ClientBudget.Limits.bufferLimitForDataSize(keyspaceConfig.maxmemoryBytes());
    }

    @Override
    public User defaultUser() {
        return users.defaultUser();
    }

    @Override
    public @Nullable User findCertificateUser(String userName) {
        var user = users.find(Users.toLatin1(userName));
        return user != null && user.isEnabled() ? user : null;
    }

    /// Protected mode, as in Redis: it does not apply if the operator has configured bind addresses or a password.
    @Override
    public boolean acceptsOnlyLoopback() {
        return serverConfig.isProtectedMode() && users.defaultUser().needsNoPassword() && serverConfig.hasDefaultBind();
    }

    /// `client-output-buffer-limit pubsub`, the hard limit; 0 is none.
    public long subscriberOutputBytesMax() {
        return serverConfig.outputLimits().subscriberLimit().hardLimitBytes();
    }
}
