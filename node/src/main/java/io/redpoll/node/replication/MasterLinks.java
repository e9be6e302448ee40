package io.redpoll.node.replication;

import io.netty.channel.EventLoopGroup;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.replication.psync.RedisMasters;
import io.redpoll.node.replication.stream.DataLossPolicy;
import io.redpoll.node.replication.stream.GrpcLink;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.replication.stream.MasterLink;
import io.redpoll.node.replication.stream.ReplicaAppliers;
import io.redpoll.node.shard.FeedReceiver;
import io.redpoll.node.shard.Lease;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.platform.net.EventLoops;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.Publication;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Opens and ends the link of this node to its master; there is one at a time, or none.
///
/// Changed under the monitor of [ShardRole], read by any thread.
final class MasterLinks implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(MasterLinks.class.getName());

    /// The minimum timeout for a silent master. An idle master sends a heartbeat once a second.
    private static final long IDLE_TIMEOUT_MS_MIN = 2_500;

    private static final long IDLE_TIMEOUT_MS_MAX = 5_000;

    private final LocalData localDataset;
    private final ReplicaAppliers replicaAppliers;
    private final NodeIdentity identity;
    private final Supplier<Master> ownAddress;
    private final PeerChannels peerChannels;
    private final Supplier<ReplicationConfig> config;
    private final RedisMasters redisMasters;
    private final Lease leaseGrantedToMaster;
    private final DataLossPolicy dataLossPolicy;
    private final EventLoopGroup masterLinkEventLoop = EventLoops.createGroup(
            1, Thread.ofPlatform().name("master-link").daemon().factory());

    private volatile Consumer<Publication> onPublication = publication -> {};
    private volatile @Nullable MasterLink currentLink;
    private volatile boolean hadCompleteCopy;
    private volatile long lastLinkStoppedAtNs;

    MasterLinks(
            LocalData localDataset,
            ReplicaAppliers replicaAppliers,
            NodeIdentity identity,
            Supplier<Master> ownAddress,
            PeerChannels peerChannels,
            Supplier<ReplicationConfig> config,
            RedisMasters redisMasters,
            Lease leaseGrantedToMaster,
            DataLossPolicy dataLossPolicy) {
        this.localDataset = localDataset;
        this.replicaAppliers = replicaAppliers;
        this.identity = identity;
        this.ownAddress = ownAddress;
        this.peerChannels = peerChannels;
        this.config = config;
        this.redisMasters = redisMasters;
        this.leaseGrantedToMaster = leaseGrantedToMaster;
        this.dataLossPolicy = dataLossPolicy;
        this.lastLinkStoppedAtNs = localDataset.monotonicClock().nowNs();
    }

    /// Sets the listener for messages that are published on the master.
    void setPublicationListener(Consumer<Publication> listener) {
        onPublication = listener;
    }

    /// Null while this node follows nobody.
    @Nullable
    MasterLink currentLink() {
        return currentLink;
    }

    /// Creates a link, but does not start it. There must be no current link.
    MasterLink createAndSetCurrentLink(Master master) {
        MasterLink newLink;
        localDataset.recovery().missingWrites().countSkippedWritesAsLoss();
        if (master.mayReplaceReplicaData()) {
            hadCompleteCopy = false; // the data here may have nothing to do with this master
        }
        if (master.usesPsync()) {
            newLink = redisMasters.createLink(master, hadCompleteCopy, dataLossPolicy);
        } else {
            LOG.log(Level.INFO, "Connecting to MASTER {0}", master);
            newLink = createGrpcLink(master);
        }
        currentLink = newLink;
        return newLink;
    }

    private GrpcLink createGrpcLink(Master master) {
        long timeoutMs = TimeUnit.SECONDS.toMillis(config.get().replicationTimeoutSeconds());
        var settings = new FeedReceiver.Settings(
                ownAddress.get().host(),
                ownAddress.get().port(),
                config.get().replicaPriority() == 0,
                Math.clamp(timeoutMs, IDLE_TIMEOUT_MS_MIN, IDLE_TIMEOUT_MS_MAX),
                timeoutMs);
        var replicaData = replicaAppliers.forGrpc(dataLossPolicy, publication -> onPublication.accept(publication));
        return new GrpcLink(
                localDataset,
                replicaData,
                peerChannels,
                masterLinkEventLoop.next(),
                redisMasters::switchToPsync,
                transport -> new FeedReceiver(
                        replicaData,
                        transport,
                        localDataset.journal(),
                        identity,
                        localDataset.servingState().isClusterEnabled(),
                        leaseGrantedToMaster,
                        settings,
                        localDataset.monotonicClock(),
                        master,
                        hadCompleteCopy));
    }

    /// Ends the link, if there is one. Returns when nothing more is applied.
    void stopCurrentLink() {
        var link = currentLink;
        if (link != null) {
            link.stop();
            dataLossPolicy.allowReadsAgain();
            hadCompleteCopy = link.hasCompleteCopy();
            lastLinkStoppedAtNs = localDataset.monotonicClock().nowNs();
            currentLink = null;
            localDataset.servingState().setMasterAddress("");
        }
    }

    /// Whether there has been no link for this long.
    boolean hasHadNoLinkFor(long durationNs) {
        return currentLink == null && localDataset.monotonicClock().nowNs() - lastLinkStoppedAtNs > durationNs;
    }

    /// Whether this node has a complete copy of the shard's data as of some moment, however long ago.
    boolean hasCompleteCopy() {
        var link = currentLink;
        return link == null ? hadCompleteCopy : link.hasCompleteCopy();
    }

    void setHasCompleteCopy(boolean hasCompleteCopy) {
        hadCompleteCopy = hasCompleteCopy;
    }

    /// Called when more of this node's append-only file is on disk.
    void onAofSynced() {
        var link = currentLink;
        if (link != null) {
            link.onAofSynced();
        }
    }

    /// Closes the client that runs the commands of Redis masters. There must be no current link.
    void closePsyncClient() {
        redisMasters.close();
    }

    /// Lets the thread that all links share end soon. The links must already be closed.
    @Override
    public void close() {
        var ignored = masterLinkEventLoop.shutdownGracefully(); // gRPC may still be closing a connection
    }
}
