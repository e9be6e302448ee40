package io.redpoll.node.server;

import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.AclConfig;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.ConfigException;
import io.redpoll.node.config.ConfigRewrite;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.config.SecurityConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.pubsub.Channels;
import io.redpoll.node.security.AclFile;
import io.redpoll.node.security.AclLog;
import io.redpoll.node.security.AuditLog;
import io.redpoll.node.security.ConfiguredUsers;
import io.redpoll.node.security.UserChanges;
import io.redpoll.node.security.Users;
import io.redpoll.node.session.Sessions;
import io.redpoll.proto.rpc.ClusterUsers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The users of a node or sentinel as its configuration describes them: in `user` lines, in `aclfile`, or only
/// `requirepass`.
public final class UserAccounts implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(UserAccounts.class.getName());

    private final Config config;
    private final AuditLog auditLog;
    private final AclLog aclLog;
    private final Users users;
    private final @Nullable AclFile aclFile;

    /// Creates the default user; [#loadUsers(CommandTable)] adds the others.
    ///
    /// @param directory the directory against which relative file names are resolved
    public UserAccounts(Config config, Dialect dialect, Path directory, Clock clock) throws IOException {
        this.config = config;
        var aclConfig = AclConfig.of(config);
        auditLog = aclConfig.auditLogFile().isEmpty()
                ? new AuditLog()
                : new AuditLog(directory.resolve(aclConfig.auditLogFile()), clock);
        aclLog = new AclLog(
                () -> AclConfig.of(config).aclLogEntriesMax(), new ClientLine(dialect)::format, clock, auditLog);
        users = new Users(aclLog, () -> AclConfig.of(config).allowsAllChannelsByDefault());
        users.setDefaultPasswords(SecurityConfig.of(config).passwords());
        users.setClusterSecrets(config.subscribe(ClusterConfig::clusterSecrets, users::setClusterSecrets));
        aclFile = aclConfig.aclFile().isEmpty() ? null : new AclFile(directory.resolve(aclConfig.aclFile()));
    }

    public Users users() {
        return users;
    }

    /// For ACL LOG.
    public AclLog aclLog() {
        return aclLog;
    }

    public AuditLog auditLog() {
        return auditLog;
    }

    /// Creates the object through which ACL commands and the cluster change users. From now on `requirepass` can
    /// change, and CONFIG REWRITE writes the users.
    public UserChanges newUserChanges(Sessions sessions, Channels channels, UserChanges.Cluster cluster) {
        var userChanges = new UserChanges(
                users,
                aclFile,
                sessions,
                user -> channels.unauthorizedSubscribers(
                        (session, name, isPattern) -> session.user() != user || user.maySubscribe(name, isPattern)),
                this::storeUsersInConfig,
                cluster);
        config.subscribe(SecurityConfig::of, new PasswordChange(userChanges));
        // A `user` line with the former password would override `requirepass`.
        config.addBeforeRewriteTask(() -> {
            if (!AclConfig.of(config).userRuleLines().isEmpty()) {
                storeUsersInConfig();
            }
        });
        return userChanges;
    }

    /// Stores the current users in the configuration for CONFIG REWRITE, unless they are kept in `aclfile`.
    private void storeUsersInConfig() {
        if (aclFile == null) {
            AclConfig.storeUsersForRewrite(config, users.configLines());
        }
    }

    /// Reads the users from `aclfile` or from the `user` directives.
    ///
    /// @throws IOException if the configured users are invalid
    public void loadUsers(CommandTable commandTable) throws IOException {
        var configuredUserLines = AclConfig.of(config).userRuleLines();
        if (aclFile != null && !configuredUserLines.isEmpty()) {
            throw new IOException("Both aclfile and user directives are set. Keep the users in one of the two places.");
        }
        try {
            if (aclFile != null) {
                users.replaceAll(aclFile.readUserLines(), commandTable);
            } else if (!configuredUserLines.isEmpty()) {
                users.replaceAll(Users.toLatin1Lines(configuredUserLines), commandTable);
                if (!configDefinesDefaultUser()) {
                    users.setDefaultPasswords(SecurityConfig.of(config).passwords());
                }
            }
        } catch (CommandException e) {
            throw new IOException("Cannot load the users: " + e.messageWithoutCode(), e);
        }
        config.addRewriteCheck(next -> requireUsersValidAtRestart(AclConfig.of(next), commandTable));
    }

    /// A client cannot change the lines of users that are defined elsewhere, but it can change how they are read.
    private void requireUsersValidAtRestart(AclConfig rewrittenConfig, CommandTable commandTable)
            throws ConfigException, IOException {
        if (!rewrittenConfig.allowsAllChannelsByDefault()) {
            return;
        }
        try {
            users.requireValidWithAllChannels(
                    aclFile == null ? Users.toLatin1Lines(rewrittenConfig.userRuleLines()) : aclFile.readUserLines(),
                    commandTable);
        } catch (CommandException e) {
            throw ConfigRewrite.wouldNotStartError(e.messageWithoutCode());
        }
    }

    private boolean configDefinesDefaultUser() {
        return aclFile != null
                || AclConfig.of(config).userRuleLines().stream()
                        .anyMatch(line -> line.getFirst().equals(Users.DEFAULT_USER_NAME));
    }

    /// Combines the loaded users with those that the node's cluster has agreed on.
    ///
    /// @param directory belongs to this node alone
    public void joinCluster(
            UserChanges userChanges, ClusterUsers clusterUsers, Path directory, CommandTable commandTable)
            throws IOException {
        boolean isDefaultUserConfigured =
                configDefinesDefaultUser(); // before the cluster's users are noted in the configuration
        userChanges.loadInitialUsers(
                clusterUsers, new ConfiguredUsers(directory, users, isDefaultUserConfigured), commandTable);
        if (userChanges.areUsersClusterManaged()
                && !isDefaultUserConfigured
                && !users.defaultUserAccepts(SecurityConfig.of(config).passwords())) {
            LOG.warning("requirepass has no effect, because all nodes of this cluster have the same users. To add the"
                    + " password, run ACL SETUSER default >PASSWORD on another node");
        }
        config.addAfterRewriteTask(next -> {
            var configuredUserLines = AclConfig.of(next).userRuleLines();
            if (!configuredUserLines.isEmpty()) {
                userChanges.recordConfiguredUsers(
                        users.validateAndNormalize(Users.toLatin1Lines(configuredUserLines), commandTable));
            }
        });
    }

    @Override
    public void close() {
        auditLog.close();
        users.close();
    }

    /// Applies `requirepass`. Its former value cannot undo that, because ACL rules may have set other passwords.
    private final class PasswordChange implements Config.Applier<SecurityConfig> {
        private final UserChanges userChanges;
        private Runnable restorePasswords = () -> {};

        PasswordChange(UserChanges userChanges) {
            this.userChanges = userChanges;
        }

        @Override
        public void apply(SecurityConfig newConfig) throws ConfigException {
            if (userChanges.areUsersClusterManaged()) {
                throw new ConfigException("all nodes of the cluster have the same users, change them with ACL SETUSER");
            }
            restorePasswords = users.setDefaultPasswords(newConfig.passwords());
        }

        @Override
        public void undo(SecurityConfig formerConfig) {
            restorePasswords.run();
        }
    }
}
