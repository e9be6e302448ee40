package io.redpoll.node.replication;

import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.journal.AofLoadResult;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.shard.EpochTables;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.node.shard.ShardRole;
import io.redpoll.proto.cluster.HostAndPort;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The role of a node without a cluster, kept in the file `last-role`: after a restart it has the last one again,
/// unless an operator has changed `replicaof` in the configuration. Changed under the monitor of [ShardRole],
/// except by CONFIG REWRITE. This object's monitor guards the file.
final class StandaloneRole {
    private static final Logger LOG = Logger.getLogger(StandaloneRole.class.getName());

    private final NodeIdentity identity;
    private final LocalData localDataset;
    private final Supplier<ReplicationConfig> config;
    private final Path directory;
    private final Disk disk;

    /// `replicaof` as it was at the start, unless [#onConfigRewritten] has replaced it.
    private String configuredReplicaOf = "";

    /// `replicaof` as CONFIG REWRITE has last written it; before that, as it was at the start.
    private String replicaOfInRewrittenConfig = "";

    private volatile @Nullable LastRole savedRole;
    private volatile @Nullable Master expectedMaster;
    private volatile boolean isStartingAsMaster;
    private Runnable roleSavedListener = () -> {};

    StandaloneRole(
            NodeIdentity identity,
            LocalData localDataset,
            Supplier<ReplicationConfig> config,
            Path directory,
            Disk disk) {
        this.identity = identity;
        this.localDataset = localDataset;
        this.config = config;
        this.directory = directory;
        this.disk = disk;
    }

    /// Finds the role that [#restoreRole] will take, so that clients can be told while the data loads.
    void prepareInitialRole() throws IOException {
        expectedMaster = initialMaster(LastRole.read(directory, disk), replicaOfSetting());
        isStartingAsMaster = expectedMaster == null;
    }

    /// Whether this node is still loading, and will follow nobody afterwards. Any thread may ask.
    boolean isStartingAsMaster() {
        return isStartingAsMaster;
    }

    /// The master that this node followed last or will follow first; null if it has been the master since. Any
    /// thread may ask.
    @Nullable
    Master expectedMaster() {
        return expectedMaster;
    }

    /// Becomes a replica or the master as before the restart, or as the configuration says.
    ///
    /// @param aofLoadResult what was found on disk; null without an append-only file
    void restoreRole(
            ShardRole role, ShardRole.Effects effects, @Nullable AofLoadResult aofLoadResult, StrictConfig strictConfig)
            throws IOException {
        LastRole lastRole;
        Master master;
        synchronized (this) {
            lastRole = LastRole.read(directory, disk);
            this.savedRole = lastRole;
            configuredReplicaOf = replicaOfSetting();
            replicaOfInRewrittenConfig = configuredReplicaOf;
            master = initialMaster(lastRole, configuredReplicaOf);
        }
        role.restoreMasterEpoch(lastRole == null ? 0 : lastRole.lastEpochAsMaster());
        if (master != null) {
            role.follow(master);
        } else if (lastRole != null && lastRole.followedMaster() != null) {
            role.becomeMaster(role.nextEpoch(), role.newCoordinatorNameForSelf());
        } else {
            startAsMaster(role, effects, aofLoadResult, strictConfig);
        }
        isStartingAsMaster = false;
    }

    private String replicaOfSetting() {
        return config.get()
                .masterAddress()
                .map(master -> master.host() + " " + master.port())
                .orElse("");
    }

    /// The master to follow: the remembered master, or the configured one if `replicaof` has changed since; null
    /// if this node must become the master.
    private @Nullable Master initialMaster(@Nullable LastRole lastRole, String configuredReplicaOf) {
        if (lastRole != null
                && (lastRole.configuredReplicaOf().equals(configuredReplicaOf)
                        || lastRole.rewrittenReplicaOf().equals(configuredReplicaOf))) {
            return lastRole.followedMaster();
        }
        return config.get()
                .masterAddress()
                .map(master -> Master.atAddress(master.host(), master.port()))
                .orElse(null);
    }

    private void startAsMaster(
            ShardRole role, ShardRole.Effects effects, @Nullable AofLoadResult aofLoadResult, StrictConfig strictConfig)
            throws IOException {
        long epoch = Math.max(1, role.masterEpoch());
        if (identity.promisedEpoch() > epoch) {
            LOG.log(
                    Level.WARNING,
                    "This node accepts no writes, because another node may be the master by now: this node took part in"
                            + " the election for epoch {0}, but was last the master in epoch {1}. Start the sentinels,"
                            + " or send REPLICAOF NO ONE if this node must be the master",
                    new Object[] {Long.toString(identity.promisedEpoch()), Long.toString(role.masterEpoch())});
            return;
        }
        boolean mayDataBeOutdated = aofEndsInAnotherEpoch(role.masterEpoch(), aofLoadResult)
                || (aofLoadResult != null && aofLoadResult.mayLackRecentWrites())
                || (hasSentinels() && wasAofCreatedFromRdb(aofLoadResult));
        if (mayDataBeOutdated) {
            effects.setHasCompleteCopy(false);
        }
        if (needsElection(aofLoadResult, mayDataBeOutdated, strictConfig)) {
            LOG.log(
                    mayDataBeOutdated ? Level.WARNING : Level.INFO,
                    "This node was the master in epoch {0} until it was restarted, and other nodes may have newer data: it serves no"
                            + " writes until the sentinels have elected a master. If there are no sentinels, send"
                            + " REPLICAOF NO ONE to the node with the newest data",
                    Long.toString(role.masterEpoch()));
            effects.pauseCommandsForRoleChange();
            return;
        }
        if (aofLoadResult != null && aofLoadResult.wasExternallyEdited()) {
            epoch = Math.max(epoch, aofLoadResult.lastEpoch() + 1);
        }
        var coordinator = role.newCoordinatorNameForSelf();
        // A file with a later epoch is a copy from another node, as after a restore into an empty directory.
        boolean isFromSnapshot = aofLoadResult == null
                ? hasSentinels()
                        || !localDataset.journal().epochHistory().epochStarts().isEmpty()
                : localDataset.journal().epochHistory().epoch() > epoch;
        epoch = Math.max(epoch, localDataset.journal().epochHistory().epoch());
        boolean mayHaveLostInMemoryWrites =
                strictConfig.usesMemoryDurability() && (aofLoadResult == null || !aofLoadResult.wasExternallyEdited());
        if (isFromSnapshot || mayDataBeOutdated || mayHaveLostInMemoryWrites) {
            coordinator += EpochTables.RDB_COORDINATOR_SUFFIX;
        }
        role.becomeMaster(epoch, coordinator);
    }

    /// Whether this node must wait for an election instead of continuing its epoch. In strict mode, a replica that
    /// is disconnected now may have received writes that are not on the disk here. Only a new epoch takes
    /// precedence over those writes in the next failover. Without sentinels, a node without any file starts as an
    /// empty master, as in Redis.
    private boolean needsElection(
            @Nullable AofLoadResult aofLoadResult, boolean mayDataBeOutdated, StrictConfig strictConfig) {
        if (hasSentinels()) {
            return mayDataBeOutdated || strictConfig.isStrict();
        }
        return mayDataBeOutdated
                && aofLoadResult != null
                && aofLoadResult.hasFiles()
                && !identity.isLastEpochSelfPromoted();
    }

    /// Whether the append-only file does not end in the epoch in which this node was the master: the node was
    /// killed between a full resynchronization and the end of the first rewrite, so that the file has the data
    /// from before. Its epoch is higher if REPLICAOF has named a master with a lower one.
    private static boolean aofEndsInAnotherEpoch(long masterEpoch, @Nullable AofLoadResult aofLoadResult) {
        return aofLoadResult != null
                && !aofLoadResult.wasExternallyEdited()
                && masterEpoch > 0
                && aofLoadResult.lastEpoch() != masterEpoch;
    }

    /// Whether the append-only file has no epoch, because it was made from an RDB file of unknown age.
    private static boolean wasAofCreatedFromRdb(@Nullable AofLoadResult aofLoadResult) {
        return aofLoadResult != null && aofLoadResult.wasExternallyEdited() && aofLoadResult.lastEpoch() == 0;
    }

    /// Whether sentinels have watched this node, even if they do not reach it now. Any thread may ask.
    boolean hasSentinels() {
        var lastSavedRole = savedRole;
        return lastSavedRole != null && lastSavedRole.hasSentinels();
    }

    /// Whether sentinels watch this node, and another node of its shard has written its last epoch. Any thread may ask.
    boolean isMonitoredReplica() {
        var lastSavedRole = savedRole;
        return lastSavedRole != null
                && lastSavedRole.hasSentinels()
                && lastSavedRole.lastEpochAsMaster()
                        != localDataset.journal().epochHistory().epoch()
                && !identity.isLastEpochSelfPromoted();
    }

    /// Saves the role for the next start. Does nothing in a cluster, because the map determines the role there.
    synchronized void saveRole(long masterEpoch, @Nullable Master followedMaster) throws IOException {
        saveIfChanged(new LastRole(
                masterEpoch, followedMaster, configuredReplicaOf, replicaOfInRewrittenConfig, hasSentinels()));
        expectedMaster = followedMaster;
        if (!localDataset.servingState().isClusterEnabled()) {
            roleSavedListener.run();
        }
    }

    /// Remembers whether sentinels watch this node.
    synchronized void saveHasSentinels(boolean isMonitored) throws IOException {
        var lastSavedRole = savedRole;
        if (lastSavedRole != null && lastSavedRole.hasSentinels() != isMonitored) {
            saveIfChanged(new LastRole(
                    lastSavedRole.lastEpochAsMaster(),
                    lastSavedRole.followedMaster(),
                    lastSavedRole.configuredReplicaOf(),
                    lastSavedRole.rewrittenReplicaOf(),
                    isMonitored));
        }
    }

    /// Remembers the value that CONFIG REWRITE has just written. Any thread may call this.
    ///
    /// @param isReplicaOfSetOutsideFile whether the next start may still get the value that this one had
    synchronized void onConfigRewritten(boolean isReplicaOfSetOutsideFile) throws IOException {
        replicaOfInRewrittenConfig = replicaOfSetting();
        // A tool may restore the former file, which must not undo a decision of the sentinels.
        if (!isReplicaOfSetOutsideFile && !hasSentinels()) {
            configuredReplicaOf = replicaOfInRewrittenConfig;
        }
        var lastSavedRole = savedRole;
        if (lastSavedRole != null) {
            saveIfChanged(new LastRole(
                    lastSavedRole.lastEpochAsMaster(),
                    lastSavedRole.followedMaster(),
                    configuredReplicaOf,
                    replicaOfInRewrittenConfig,
                    lastSavedRole.hasSentinels()));
        }
    }

    synchronized void setRoleSavedListener(Runnable listener) {
        roleSavedListener = listener;
    }

    /// The master of the saved role. Any thread may ask.
    Optional<HostAndPort> savedMaster() {
        return Optional.ofNullable(savedRole)
                .map(LastRole::followedMaster)
                .map(master -> new HostAndPort(master.host(), master.port()));
    }

    private void saveIfChanged(LastRole newRole) throws IOException {
        if (!localDataset.servingState().isClusterEnabled() && !newRole.equals(savedRole)) {
            newRole.save(directory, disk);
            savedRole = newRole;
        }
    }
}
