package io.redpoll.node.replication.psync;

import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.replay.MasterStreamApplier;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.node.replication.stream.DataLossPolicy;
import io.redpoll.node.replication.stream.DataReplacement;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.replication.stream.MasterLink;
import io.redpoll.node.replication.stream.ReplicaAppliers;
import io.redpoll.node.shard.EpochTables;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.platform.tls.TlsContext;
import java.io.IOException;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// The state that all PSYNC links share, and the change between PSYNC and gRPC.
///
/// An operator names a host and a port, which does not say what kind of server is there. So a node begins with gRPC,
/// and changes to PSYNC if the server does not know UPGRADE.
public final class RedisMasters implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(RedisMasters.class.getName());

    private static final int SHARD_ID_BYTES = 20;

    /// A server may claim to be a node, and still refuse UPGRADE. Each new link connects without a pause.
    private static final long PROTOCOL_SWITCH_INTERVAL_NS_MIN = TimeUnit.SECONDS.toNanos(1);

    /// Matches the part of an "unknown command" error that repeats the command's arguments, which are user data.
    private static final String ERROR_ARGUMENTS_SUFFIX_REGEX = "(?s), with args beginning with.*";

    private final LocalData localDataset;
    private final ReplicaAppliers replicaAppliers;
    private final DataReplacement dataReplacement;
    private final NodeIdentity identity;
    private final IntSupplier clientPort;
    private final Supplier<ReplicationConfig> config;
    private final TlsContext tls;
    private final Disk disk;
    private final RandomGenerator random;
    private final ConnectedReplicas replicas;
    private final BooleanSupplier isMonitoredReplica;
    private final BiConsumer<MasterLink, Master> onProtocolSwitch;

    private volatile long nextProtocolSwitchNs;
    private @Nullable MasterStreamApplier applier;
    private long failedCommandCount;

    // The position at which the last link ended. Valid only while the journal does not change.
    private RedisPosition positionAtLinkStop = RedisPosition.NONE;
    private EpochTable epochsAtLinkStop = EpochTable.EMPTY;
    private long journalEndAtLinkStop;

    /// @param onProtocolSwitch called on a separate thread with a link that must be replaced, because the master
    ///     needs the other protocol (gRPC or PSYNC)
    public RedisMasters(
            LocalData localDataset,
            ReplicaAppliers replicaAppliers,
            DataReplacement dataReplacement,
            NodeIdentity identity,
            IntSupplier clientPort,
            Supplier<ReplicationConfig> config,
            TlsContext tls,
            Disk disk,
            RandomGenerator random,
            ConnectedReplicas replicas,
            BooleanSupplier isMonitoredReplica,
            BiConsumer<MasterLink, Master> onProtocolSwitch) {
        this.localDataset = localDataset;
        this.replicaAppliers = replicaAppliers;
        this.dataReplacement = dataReplacement;
        this.identity = identity;
        this.clientPort = clientPort;
        this.config = config;
        this.tls = tls;
        this.disk = disk;
        this.random = random;
        this.replicas = replicas;
        this.isMonitoredReplica = isMonitoredReplica;
        this.onProtocolSwitch = onProtocolSwitch;
        this.nextProtocolSwitchNs = localDataset.monotonicClock().nowNs();
    }

    /// Creates a link that resumes where the last link ended, if nothing was written or deleted here since.
    ///
    /// @param hasCompleteCopy whether the data here is complete, though possibly old
    public synchronized PsyncLink createLink(Master master, boolean hasCompleteCopy, DataLossPolicy dataLossPolicy) {
        var journal = localDataset.journal();
        boolean isJournalUnchanged = journal.end() == journalEndAtLinkStop
                && journal.epochHistory().equals(epochsAtLinkStop)
                && !localDataset.recovery().missingWrites().areWritesMissing();
        return new PsyncLink(
                this,
                dataReplacement,
                master,
                hasCompleteCopy,
                isJournalUnchanged ? positionAtLinkStop : RedisPosition.NONE,
                dataLossPolicy);
    }

    /// Switches a link from gRPC to PSYNC, because the master is a Redis server.
    public void switchToPsync(MasterLink link) {
        var master = link.mayReplaceLocalData() ? link.master() : link.master().forbiddingDataReplacement();
        replaceLinkAsync(link, master.asRedisServer());
    }

    /// Switches a link from PSYNC to gRPC, because a node has replaced a Redis server. If that node is empty, it does
    /// not get the permission to replace the data here.
    ///
    /// Does nothing within a second of the last switch, so the link must try again.
    void switchToGrpc(PsyncLink link, boolean masterHasKeys) {
        long nowNs = localDataset.monotonicClock().nowNs();
        if (nowNs - nextProtocolSwitchNs < 0) {
            return;
        }
        nextProtocolSwitchNs = nowNs + PROTOCOL_SWITCH_INTERVAL_NS_MIN;
        var master = link.master();
        var grpcMaster = Master.atAddress(master.host(), master.port());
        replaceLinkAsync(
                link,
                master.mayReplaceReplicaData() || masterHasKeys ? grpcMaster : grpcMaster.forbiddingDataReplacement());
    }

    /// On another thread, because stopping a link waits for the link's own thread.
    private void replaceLinkAsync(MasterLink link, Master master) {
        Thread.ofVirtual().name("master-link").start(() -> onProtocolSwitch.accept(link, master));
    }

    /// Called when a link has ended at this position.
    synchronized void onLinkStopped(RedisPosition lastPosition) {
        positionAtLinkStop = lastPosition;
        epochsAtLinkStop = localDataset.journal().epochHistory();
        journalEndAtLinkStop = localDataset.journal().end();
        replicas.disconnectAll("the master of this node changes");
    }

    /// The client that runs the master's commands. All links share it, one link at a time.
    synchronized MasterStreamApplier applier() {
        var streamApplier = applier;
        if (streamApplier == null) {
            streamApplier = replicaAppliers.forPsync(this::onCommandFailed);
            applier = streamApplier;
        }
        return streamApplier;
    }

    /// Called when a command has failed. As in Redis, replication continues. The first failures are logged, later ones
    /// less and less often.
    private void onCommandFailed(String commandName, String error) {
        failedCommandCount++;
        if (Long.bitCount(failedCommandCount) == 1) {
            LOG.log(
                    Level.SEVERE,
                    "This replica may differ from its master: the command {0} of the replication stream failed here: {1}"
                            + " ({2} failures since the start). A full resynchronization repairs this",
                    new Object[] {
                        commandName,
                        error.replaceFirst(ERROR_ARGUMENTS_SUFFIX_REGEX, ""),
                        Long.toString(failedCommandCount)
                    });
        }
    }

    /// A new epoch number, higher than any that this node has promised or has in its journal.
    long nextEpoch() {
        return 1
                + Math.max(
                        identity.promisedEpoch(),
                        localDataset.journal().epochHistory().epoch());
    }

    /// Begins an epoch in which this node writes its own journal. A monitored replica takes a new shard id, so that
    /// the data of a Redis server does not win an election by its epoch.
    ///
    /// @return the name of the epoch's coordinator
    String promiseEpoch(long epoch) throws IOException {
        var coordinator =
                identity.nodeId() + "/" + Long.toHexString(random.nextLong()) + EpochTables.REDIS_COORDINATOR_SUFFIX;
        if (identity.shardId().isEmpty() || isMonitoredReplica.getAsBoolean()) {
            var shardIdBytes = new byte[SHARD_ID_BYTES];
            random.nextBytes(shardIdBytes);
            identity.adoptShardAndEpoch(HexFormat.of().formatHex(shardIdBytes), epoch, coordinator);
        } else {
            identity.promiseEpoch(epoch, coordinator);
        }
        return coordinator;
    }

    LocalData localDataset() {
        return localDataset;
    }

    ReplicationConfig config() {
        return config.get();
    }

    TlsContext tls() {
        return tls;
    }

    /// The port on which this node serves clients.
    int clientPort() {
        return clientPort.getAsInt();
    }

    /// Called after the last link has ended.
    @Override
    public synchronized void close() {
        if (applier != null) {
            applier.close();
            applier = null;
        }
    }

    Disk disk() {
        return disk;
    }
}
