package io.redpoll.node.replication;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.node.journal.AofLoadResult;
import io.redpoll.node.replication.stream.DataReplacement;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.replication.stream.MasterLink;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.node.shard.ShardAssignment;
import io.redpoll.node.shard.ShardRole;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.Position;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Changes the role of this node for all causes other than an election or FAILOVER: the start, a new cluster map,
/// REPLICAOF, CLUSTER RESET, and what the node learns from its master or its replicas.
///
/// [ShardRole] decides. Each change holds its monitor, and may wait for the disk and for the thread of the link,
/// so none runs on an event loop.
final class RoleChanges {
    static final String RESET_WITH_KEYS_ERROR = "CLUSTER RESET can't be called with master nodes containing keys";

    private static final Logger LOG = Logger.getLogger(RoleChanges.class.getName());

    /// How long a replica waits for the result of an election. SENTINEL RESET can make the sentinels forget it.
    private static final long ELECTION_RESULT_WAIT_NS = TimeUnit.SECONDS.toNanos(10);

    private final ShardRole shardRole;
    private final ShardAssignment shardAssignment;
    private final RoleEffects roleEffects;
    private final NodeIdentity identity;
    private final LocalData localDataset;
    private final DataReplacement dataReplacement;
    private final EpochPersistence epochPersistence;
    private final MasterLinks masterLinks;
    private final StandaloneRole standaloneRole;
    private final ReplyGates replyGates;
    private final LostWritesCheck lostWritesCheck;
    private final BooleanSupplier hasSentinels;

    /// Guarded by the monitor of the role.
    private StartFiles startupFiles = StartFiles.NONE;

    private volatile boolean isClosed;

    /// @param hasSentinels whether any sentinel monitors this node
    RoleChanges(
            ShardRole shardRole,
            ShardAssignment shardAssignment,
            RoleEffects roleEffects,
            NodeIdentity identity,
            LocalData localDataset,
            DataReplacement dataReplacement,
            EpochPersistence epochPersistence,
            MasterLinks masterLinks,
            StandaloneRole standaloneRole,
            ReplyGates replyGates,
            LostWritesCheck lostWritesCheck,
            BooleanSupplier hasSentinels) {
        this.shardRole = shardRole;
        this.shardAssignment = shardAssignment;
        this.roleEffects = roleEffects;
        this.identity = identity;
        this.localDataset = localDataset;
        this.dataReplacement = dataReplacement;
        this.epochPersistence = epochPersistence;
        this.masterLinks = masterLinks;
        this.standaloneRole = standaloneRole;
        this.replyGates = replyGates;
        this.lostWritesCheck = lostWritesCheck;
        this.hasSentinels = hasSentinels;
    }

    /// Sets the first role. In a cluster there is none until the map or a sentinel gives one. Otherwise it is the
    /// role before the restart, or the configured one.
    ///
    /// @param aofLoadResult what was found on disk; null without an append-only file
    void setInitialRole(@Nullable AofLoadResult aofLoadResult) throws IOException {
        synchronized (shardRole) {
            startupFiles = StartFiles.of(aofLoadResult, localDataset, identity, replyGates.strictConfig());
            masterLinks.setHasCompleteCopy(startupFiles.areComplete());
            if (aofLoadResult != null && aofLoadResult.wasExternallyEdited()) {
                epochPersistence.markAofEdited();
            }
            if (!localDataset.servingState().isClusterEnabled()) {
                replyGates.writeLease().holdRepliesUntilTermsArrive();
                standaloneRole.restoreRole(shardRole, roleEffects, aofLoadResult, replyGates.strictConfig());
                if (!standaloneRole.hasSentinels()) {
                    replyGates.writeLease().forgetTerms();
                } else if (aofLoadResult == null && shardRole.isMaster()) {
                    lostWritesCheck.recordRestartAndPauseWrites();
                }
            }
        }
    }

    /// How far the files of this node reach, for an election. Empty if it follows a master, or if the sentinels
    /// need not know. The caller holds the monitor of the role.
    Optional<Position> positionForElection() {
        return masterLinks.currentLink() == null
                ? startupFiles.filesEndIfDataUnchanged(localDataset, identity).or(this::endOfWritesToReport)
                : Optional.empty();
    }

    /// Empty if the journal's end, and whether this node is caught up, already tell the sentinels what it has.
    private Optional<Position> endOfWritesToReport() {
        var end = localDataset.endOfWrites();
        boolean isShuttingDownWithFullCopy =
                localDataset.servingState().hasRestriction(ServingState.SHUTTING_DOWN) && masterLinks.hasCompleteCopy();
        return isShuttingDownWithFullCopy || !end.equals(localDataset.journalPosition())
                ? Optional.of(end)
                : Optional.empty();
    }

    /// Follows the master that the map names, if that is another node. The map alone never makes this node the
    /// master.
    void onSlotMapChanged(SlotMap map) {
        synchronized (shardRole) {
            shardAssignment.applyClusterMap(map);
            roleEffects.pauseWhileMasterUnknown();
            replyGates.strictGate().releaseSafeReplies(); // a replica may have become a voter
        }
    }

    /// Deletes all data and leaves the shard. The cluster map does not have this node any more.
    ///
    /// @return null on success, otherwise the reason of the failure
    @Nullable
    String leaveShard() throws IOException, InterruptedException {
        synchronized (shardRole) {
            if (localDataset.servingState().slotMap().shardOfNode(identity.nodeId()) != null) {
                return "this node was added to a cluster again";
            }
            if (shardRole.isMaster()) {
                shardRole.stepDown("this node leaves the cluster");
                if (localDataset.keyCount() > 0) {
                    return RESET_WITH_KEYS_ERROR;
                }
            }
            masterLinks.stopCurrentLink();
            dataReplacement.replaceByEmptyData();
            identity.leaveShard();
            masterLinks.setHasCompleteCopy(false);
            return null;
        }
    }

    /// REPLICAOF: follows the server at an address, whatever data is here. Waits for the disk.
    void replicaOf(String host, int port) throws IOException {
        synchronized (shardRole) {
            shardRole.follow(Master.atAddress(host, port));
        }
    }

    /// REPLICAOF NO ONE: becomes the master in a new epoch, and no longer waits for the sentinels that watched
    /// this node before.
    void replicaOfNoOne() throws IOException {
        synchronized (shardRole) {
            standaloneRole.saveHasSentinels(false);
            replyGates.writeLease().forgetTerms();
            replyGates.strictGate().releaseSafeReplies();
            if (!shardRole.isMaster()) {
                masterLinks.stopCurrentLink();
                shardRole.becomeMaster(shardRole.nextEpoch(), shardRole.newCoordinatorNameForSelf());
            }
        }
    }

    /// Called when the master turns out to be of the other kind (Redpoll node or Redis server).
    void replaceLink(MasterLink formerLink, Master discoveredMaster) {
        synchronized (shardRole) {
            if (!formerLink.equals(masterLinks.currentLink())) {
                return;
            }
            try {
                masterLinks.stopCurrentLink();
                shardRole.follow(discoveredMaster);
            } catch (IOException e) {
                LOG.log(
                        Level.SEVERE,
                        "Cannot follow " + discoveredMaster + ": writing this node's role to disk failed",
                        e);
            }
        }
    }

    /// Steps down if a connecting replica reports a newer epoch, or has writes that this master has lost.
    void onReplicaHello(Hello hello) {
        if (lostWritesCheck.isUnchangedSinceRestart()) {
            checkForLostWrites(hello);
        }
        if (shardRole.isSupersededBy(hello)) {
            synchronized (shardRole) {
                shardRole.stepDownIfSuperseded(hello);
            }
        }
    }

    /// Makes a restarted master wait for an election if a replica may have newer data.
    private void checkForLostWrites(Hello hello) {
        synchronized (shardRole) {
            if (shardRole.isMaster() && lostWritesCheck.detectLostWrites(hello)) {
                startupFiles = StartFiles.of(null, localDataset, identity, replyGates.strictConfig());
                masterLinks.setHasCompleteCopy(false);
                roleEffects.pauseCommandsForRoleChange();
                shardRole.stepDown(
                        "a replica may have writes that this node has lost in its restart. The sentinels will elect a"
                                + " master. If there are no sentinels, send REPLICAOF NO ONE to the node with the newest data");
            }
        }
    }

    /// Saves what has changed about the master and the sentinels, and reconnects if no sentinel names a master.
    void tick() throws IOException {
        var link = masterLinks.currentLink();
        if (link != null && link.isReplacedDataDurable()) {
            recordDataReplaced(link);
        }
        if (!localDataset.servingState().isClusterEnabled()
                && !standaloneRole.hasSentinels()
                && hasSentinels.getAsBoolean()) {
            noteSentinels();
        }
        if (isReplicaWithoutMaster()) {
            followLastMaster();
        }
    }

    private void recordDataReplaced(MasterLink link) throws IOException {
        synchronized (shardRole) {
            if (link.equals(masterLinks.currentLink())) {
                link.onReplacedDataDurable();
                standaloneRole.saveRole(shardRole.masterEpoch(), link.master());
            }
        }
    }

    /// Whether an election has ended this replica's link, and no sentinel has named a master since.
    private boolean isReplicaWithoutMaster() {
        return !isClosed
                && !localDataset.servingState().isClusterEnabled()
                && standaloneRole.expectedMaster() != null
                && masterLinks.hasHadNoLinkFor(ELECTION_RESULT_WAIT_NS);
    }

    /// Connects as after a restart. If that master has become a replica, it names the new one.
    private void followLastMaster() throws IOException {
        synchronized (shardRole) {
            var lastMaster = standaloneRole.expectedMaster();
            if (lastMaster != null && isReplicaWithoutMaster()) {
                shardRole.follow(lastMaster.withId("").forbiddingDataReplacement());
            }
        }
    }

    private void noteSentinels() throws IOException {
        synchronized (shardRole) {
            standaloneRole.saveHasSentinels(true);
        }
    }

    /// Ends the role, because the node stops.
    void close() {
        synchronized (shardRole) {
            isClosed = true;
            masterLinks.stopCurrentLink();
            shardRole.close();
            masterLinks.closePsyncClient();
        }
    }
}
