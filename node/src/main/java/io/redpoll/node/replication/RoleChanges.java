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

    private final ShardRole role;
    private final ShardAssignment assignment;
    private final RoleEffects effects;
    private final NodeIdentity identity;
    private final LocalData data;
    private final DataReplacement replacement;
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
            ShardRole role,
            ShardAssignment assignment,
            RoleEffects effects,
            NodeIdentity identity,
            LocalData data,
            DataReplacement replacement,
            EpochPersistence epochPersistence,
            MasterLinks masterLinks,
            StandaloneRole standaloneRole,
            ReplyGates replyGates,
            LostWritesCheck lostWritesCheck,
            BooleanSupplier hasSentinels) {
        this.role = role;
        this.assignment = assignment;
        this.effects = effects;
        this.identity = identity;
        this.data = data;
        this.replacement = replacement;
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
    /// @param loaded what was found on disk; null without an append-only file
    void setInitialRole(@Nullable AofLoadResult loaded) throws IOException {
        synchronized (role) {
            startupFiles = StartFiles.of(loaded, data, identity, replyGates.strictConfig());
            masterLinks.setHasCompleteCopy(startupFiles.areComplete());
            if (loaded != null && loaded.wasExternallyEdited()) {
                epochPersistence.markAofEdited();
            }
            if (!data.servingState().isClusterEnabled()) {
                replyGates.writeLease().holdRepliesUntilTermsArrive();
                standaloneRole.restoreRole(role, effects, loaded, replyGates.strictConfig());
                if (!standaloneRole.hasSentinels()) {
                    replyGates.writeLease().forgetTerms();
                } else if (loaded == null && role.isMaster()) {
                    lostWritesCheck.recordRestartPosition();
                }
            }
        }
    }

    /// How far the files of this node reach, for an election. Empty if it follows a master, or if the sentinels
    /// need not know. The caller holds the monitor of the role.
    Optional<Position> positionForElection() {
        return masterLinks.currentLink() == null
                ? startupFiles.filesEndIfDataUnchanged(data, identity).or(this::endOfWritesToReport)
                : Optional.empty();
    }

    /// Empty if the journal's end, and whether this node is caught up, already tell the sentinels what it has.
    private Optional<Position> endOfWritesToReport() {
        var end = data.endOfWrites();
        boolean isEnding =
                data.servingState().hasRestriction(ServingState.SHUTTING_DOWN) && masterLinks.hasCompleteCopy();
        return isEnding || !end.equals(data.journalPosition()) ? Optional.of(end) : Optional.empty();
    }

    /// Follows the master that the map names, if that is another node. The map alone never makes this node the
    /// master.
    void onSlotMapChanged(SlotMap map) {
        synchronized (role) {
            assignment.apply(map);
            effects.pauseWhileMasterUnknown();
            replyGates.strictGate().releaseSafeReplies(); // a replica may have become a voter
        }
    }

    /// Deletes all data and leaves the shard. The cluster map does not have this node any more.
    ///
    /// @return null on success, otherwise the reason of the failure
    @Nullable
    String leaveShard() throws IOException, InterruptedException {
        synchronized (role) {
            if (data.servingState().slotMap().shardOfNode(identity.nodeId()) != null) {
                return "this node was added to a cluster again";
            }
            if (role.isMaster()) {
                role.stepDown("this node leaves the cluster");
                if (data.keyCount() > 0) {
                    return RESET_WITH_KEYS_ERROR;
                }
            }
            masterLinks.stop();
            replacement.replaceByEmptyData();
            identity.leaveShard();
            masterLinks.setHasCompleteCopy(false);
            return null;
        }
    }

    /// REPLICAOF: follows the server at an address, whatever data is here. Waits for the disk.
    void replicaOf(String host, int port) throws IOException {
        synchronized (role) {
            role.follow(Master.atAddress(host, port));
        }
    }

    /// REPLICAOF NO ONE: becomes the master in a new epoch, and no longer waits for the sentinels that watched
    /// this node before.
    void replicaOfNoOne() throws IOException {
        synchronized (role) {
            standaloneRole.saveHasSentinels(false);
            replyGates.writeLease().forgetTerms();
            replyGates.strictGate().releaseSafeReplies();
            if (!role.isMaster()) {
                masterLinks.stop();
                role.becomeMaster(role.nextEpoch(), role.newCoordinatorNameForSelf());
            }
        }
    }

    /// Called when the master turns out to be of the other kind (Redpoll node or Redis server).
    void replaceLink(MasterLink former, Master found) {
        synchronized (role) {
            if (!former.equals(masterLinks.currentLink())) {
                return;
            }
            try {
                masterLinks.stop();
                role.follow(found);
            } catch (IOException e) {
                LOG.log(Level.SEVERE, "Cannot follow " + found + ": writing this node's role to disk failed", e);
            }
        }
    }

    /// Steps down if a connecting replica reports a newer epoch, or has writes that this master has lost.
    void onReplicaHello(Hello hello) {
        if (lostWritesCheck.isUnchangedSinceRestart()) {
            checkForLostWrites(hello);
        }
        if (role.isSupersededBy(hello)) {
            synchronized (role) {
                role.stepDownIfSuperseded(hello);
            }
        }
    }

    /// Makes a restarted master wait for an election if a replica may have newer data.
    private void checkForLostWrites(Hello hello) {
        synchronized (role) {
            if (role.isMaster() && lostWritesCheck.detectLostWrites(hello)) {
                startupFiles = StartFiles.of(null, data, identity, replyGates.strictConfig());
                masterLinks.setHasCompleteCopy(false);
                effects.holdCommands();
                role.stepDown(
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
        if (!data.servingState().isClusterEnabled() && !standaloneRole.hasSentinels() && hasSentinels.getAsBoolean()) {
            noteSentinels();
        }
        if (isReplicaWithoutMaster()) {
            followLastMaster();
        }
    }

    private void recordDataReplaced(MasterLink link) throws IOException {
        synchronized (role) {
            if (link.equals(masterLinks.currentLink())) {
                link.onDataReplaced();
                standaloneRole.saveRole(role.masterEpoch(), link.master());
            }
        }
    }

    /// Whether an election has ended this replica's link, and no sentinel has named a master since.
    private boolean isReplicaWithoutMaster() {
        return !isClosed
                && !data.servingState().isClusterEnabled()
                && standaloneRole.expectedMaster() != null
                && masterLinks.hasHadNoLinkFor(ELECTION_RESULT_WAIT_NS);
    }

    /// Connects as after a restart. If that master has become a replica, it names the new one.
    private void followLastMaster() throws IOException {
        synchronized (role) {
            var last = standaloneRole.expectedMaster();
            if (last != null && isReplicaWithoutMaster()) {
                role.follow(last.withId("").forbiddingDataReplacement());
            }
        }
    }

    private void noteSentinels() throws IOException {
        synchronized (role) {
            standaloneRole.saveHasSentinels(true);
        }
    }

    /// Ends the role, because the node stops.
    void close() {
        synchronized (role) {
            isClosed = true;
            masterLinks.stop();
            role.close();
            masterLinks.closePsyncClient();
        }
    }
}
