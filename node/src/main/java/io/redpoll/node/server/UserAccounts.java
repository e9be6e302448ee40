package io.redpoll.node.server;

import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.AclConfig;
import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.ConfigException;
import io.redpoll.node.config.ConfigRewrite;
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

    /// Creates the default user; [#load(CommandTable)] adds the others.
    ///
    /// @param directory the directory against which relative file names are resolved
    public UserAccounts(Config config, Path directory, Clock clock) throws IOException {
        this.config = config;
        var aclConfig = AclConfig.of(config);
        auditLog = aclConfig.auditLogFile().isEmpty()
                ? new AuditLog()
                : new AuditLog(directory.resolve(aclConfig.auditLogFile()), clock);
        aclLog = new AclLog(() -> AclConfig.of(config).aclLogEntriesMax(), ClientLine::format, clock, auditLog);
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
        var changes = new UserChanges(
                users,
                aclFile,
                sessions,
                user -> channels.unauthorizedSubscribers(
                        (session, name, isPattern) -> session.user() != user || user.maySubscribe(name, isPattern)),
                this::storeUsersInConfig,
                cluster);
        config.subscribe(SecurityConfig::of, new PasswordChange(changes));
        // A `user` line with the former password would override `requirepass`.
        config.addBeforeRewriteTask(() -> {
            if (!AclConfig.of(config).userRuleLines().isEmpty()) {
                storeUsersInConfig();
            }
        });
        return changes;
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
    public void load(CommandTable table) throws IOException {
        var lines = AclConfig.of(config).userRuleLines();
        if (aclFile != null && !lines.isEmpty()) {
            throw new IOException("Both aclfile and user directives are set. Keep the users in one of the two places.");
        }
        try {
            if (aclFile != null) {
                users.replaceAll(aclFile.readUserLines(), table);
            } else if (!lines.isEmpty()) {
                users.replaceAll(Users.toLatin1Lines(lines), table);
                if (!configDefinesDefaultUser()) {
                    users.setDefaultPasswords(SecurityConfig.of(config).passwords());
                }
            }
        } catch (CommandException e) {
            throw new IOException("Cannot load the users: " + e.messageWithoutCode(), e);
        }
        config.addRewriteCheck(next -> requireUsersValidAtRestart(AclConfig.of(next), table));
    }

    /// A client cannot change the lines of users that are defined elsewhere, but it can change how they are read.
    private void requireUsersValidAtRestart(AclConfig next, CommandTable table) throws ConfigException, IOException {
        if (!next.allowsAllChannelsByDefault()) {
            return;
        }
        try {
            users.requireValidWithAllChannels(
                    aclFile == null ? Users.toLatin1Lines(next.userRuleLines()) : aclFile.readUserLines(), table);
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
    public void joinCluster(UserChanges changes, ClusterUsers clusterUsers, Path directory, CommandTable table)
            throws IOException {
        boolean describesDefault =
                configDefinesDefaultUser(); // before the cluster's users are noted in the configuration
        changes.loadInitialUsers(clusterUsers, new ConfiguredUsers(directory, users, describesDefault), table);
        if (changes.areUsersClusterManaged()
                && !describesDefault
                && !users.defaultUserAccepts(SecurityConfig.of(config).passwords())) {
            LOG.warning("requirepass has no effect, because all nodes of this cluster have the same users. To add the"
                    + " password, run ACL SETUSER default >PASSWORD on another node");
        }
        config.addAfterRewriteTask(next -> {
            var lines = AclConfig.of(next).userRuleLines();
            if (!lines.isEmpty()) {
                changes.recordConfiguredUsers(users.validateAndNormalize(Users.toLatin1Lines(lines), table));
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
        private final UserChanges changes;
        private Runnable restorePasswords = () -> {};

        PasswordChange(UserChanges changes) {
            this.changes = changes;
        }

        @Override
        public void apply(SecurityConfig next) throws ConfigException {
            if (changes.areUsersClusterManaged()) {
                throw new ConfigException("all nodes of the cluster have the same users, change them with ACL SETUSER");
            }
            restorePasswords = users.setDefaultPasswords(next.passwords());
        }

        @Override
        public void undo(SecurityConfig former) {
            restorePasswords.run();
        }
    }
}
