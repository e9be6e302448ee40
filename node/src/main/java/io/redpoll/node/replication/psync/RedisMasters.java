package io.redpoll.node.replication.psync;

import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.replay.MasterStreamApplier;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.node.replication.stream.DataLossPolicy;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.replication.stream.MasterLink;
import io.redpoll.node.shard.EpochTables;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.platform.tls.TlsContext;
import java.io.IOException;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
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

    private static final int ID_BYTES = 20;

    /// A server may claim to be a node, and still refuse UPGRADE. Each new link connects without a pause.
    private static final long SWITCH_INTERVAL_NS_MIN = TimeUnit.SECONDS.toNanos(1);

    /// Matches the part of an "unknown command" error that repeats the command's arguments, which are user data.
    private static final String ARGUMENTS = "(?s), with args beginning with.*";

    private final LocalData data;
    private final NodeIdentity identity;
    private final int port;
    private final Supplier<ReplicationConfig> config;
    private final TlsContext tls;
    private final Disk disk;
    private final RandomGenerator random;
    private final ConnectedReplicas replicas;
    private final BooleanSupplier isMonitoredReplica;
    private final BiConsumer<MasterLink, Master> onOtherProtocol;

    private volatile long nextSwitchNs;
    private @Nullable MasterStreamApplier client;
    private long failures;

    // The position at which the last link ended. Valid only while the journal does not change.
    private RedisPosition position = RedisPosition.NONE;
    private EpochTable epochs = EpochTable.EMPTY;
    private long end;

    /// @param onOtherProtocol called on a separate thread with a link that must be replaced, because the master
    ///     needs the other protocol (gRPC or PSYNC)
    public RedisMasters(
            LocalData data,
            NodeIdentity identity,
            int port,
            Supplier<ReplicationConfig> config,
            TlsContext tls,
            Disk disk,
            RandomGenerator random,
            ConnectedReplicas replicas,
            BooleanSupplier isMonitoredReplica,
            BiConsumer<MasterLink, Master> onOtherProtocol) {
        this.data = data;
        this.identity = identity;
        this.port = port;
        this.config = config;
        this.tls = tls;
        this.disk = disk;
        this.random = random;
        this.replicas = replicas;
        this.isMonitoredReplica = isMonitoredReplica;
        this.onOtherProtocol = onOtherProtocol;
        this.nextSwitchNs = data.time().nowNs();
    }

    /// Creates a link that resumes where the last link ended, if nothing was written or deleted here since.
    ///
    /// @param caughtUp whether the data here is complete, though possibly old
    public synchronized PsyncLink link(Master master, boolean caughtUp, DataLossPolicy dataLoss) {
        var journal = data.journal();
        boolean isUnchanged = journal.end() == end
                && journal.epochs().equals(epochs)
                && !data.recovery().missingWrites().any();
        return new PsyncLink(this, master, caughtUp, isUnchanged ? position : RedisPosition.NONE, dataLoss);
    }

    /// Switches a link from gRPC to PSYNC, because the master is a Redis server.
    public void switchToPsync(MasterLink link) {
        var master = link.mayReplace() ? link.master() : link.master().withoutReplacing();
        replace(link, master.asRedisServer());
    }

    /// Switches a link from PSYNC to gRPC, because a node has replaced a Redis server. If that node is empty, it does
    /// not get the permission to replace the data here.
    ///
    /// Does nothing within a second of the last switch, so the link must try again.
    void switchToGrpc(PsyncLink link, boolean hasKeys) {
        long nowNs = data.time().nowNs();
        if (nowNs - nextSwitchNs < 0) {
            return;
        }
        nextSwitchNs = nowNs + SWITCH_INTERVAL_NS_MIN;
        var master = link.master();
        var node = Master.at(master.host(), master.port());
        replace(link, master.mayReplace() || hasKeys ? node : node.withoutReplacing());
    }

    /// On another thread, because stopping a link waits for the link's own thread.
    private void replace(MasterLink link, Master master) {
        Thread.ofVirtual().name("master-link").start(() -> onOtherProtocol.accept(link, master));
    }

    /// Called when a link has ended at this position.
    synchronized void stopped(RedisPosition last) {
        position = last;
        epochs = data.journal().epochs();
        end = data.journal().end();
        replicas.endAll("the master of this node changes");
    }

    /// The client that runs the master's commands. All links share it, one link at a time.
    synchronized MasterStreamApplier client() {
        var known = client;
        if (known == null) {
            known = new MasterStreamApplier(
                    data.dispatchers().create(), data.keyspace().databaseCount(), this::failed);
            client = known;
        }
        return known;
    }

    /// Called when a command has failed. As in Redis, replication continues. The first failures are logged, later ones
    /// less and less often.
    private void failed(String command, String error) {
        failures++;
        if (Long.bitCount(failures) == 1) {
            LOG.log(
                    Level.SEVERE,
                    "This replica may differ from its master: the command {0} of the replication stream failed here: {1}"
                            + " ({2} failures since the start). A full resynchronization repairs this",
                    new Object[] {command, error.replaceFirst(ARGUMENTS, ""), Long.toString(failures)});
        }
    }

    /// A new epoch number, higher than any that this node has promised or has in its journal.
    long nextEpoch() {
        return 1 + Math.max(identity.promisedEpoch(), data.journal().epochs().epoch());
    }

    /// Begins an epoch in which this node writes its own journal. A monitored replica takes a new shard id, so that
    /// the data of a Redis server does not win an election by its epoch.
    ///
    /// @return the name of the epoch's coordinator
    String promise(long epoch) throws IOException {
        var coordinator = identity.nodeId() + "/" + Long.toHexString(random.nextLong()) + EpochTables.FROM_REDIS;
        if (identity.shardId().isEmpty() || isMonitoredReplica.getAsBoolean()) {
            var id = new byte[ID_BYTES];
            random.nextBytes(id);
            identity.adopt(HexFormat.of().formatHex(id), epoch, coordinator);
        } else {
            identity.promise(epoch, coordinator);
        }
        return coordinator;
    }

    LocalData data() {
        return data;
    }

    ReplicationConfig config() {
        return config.get();
    }

    TlsContext tls() {
        return tls;
    }

    /// The port on which this node serves clients.
    int port() {
        return port;
    }

    /// Called after the last link has ended.
    @Override
    public synchronized void close() {
        if (client != null) {
            client.close();
            client = null;
        }
    }

    Disk disk() {
        return disk;
    }
}
