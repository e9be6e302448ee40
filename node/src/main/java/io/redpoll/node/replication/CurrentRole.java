package io.redpoll.node.replication;

import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.replication.stream.MasterLink;
import io.redpoll.node.shard.FeedReceiver;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.MasterState;
import io.redpoll.node.shard.ReplicationChain;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The role of this node at the moment, and its link to its master. Any thread may ask, without a lock.
final class CurrentRole {
    private final MasterState masterState;
    private final MasterLinks masterLinks;
    private final StandaloneRole standaloneRole;
    private final LocalData localDataset;

    CurrentRole(
            MasterState masterState, MasterLinks masterLinks, StandaloneRole standaloneRole, LocalData localDataset) {
        this.masterState = masterState;
        this.masterLinks = masterLinks;
        this.standaloneRole = standaloneRole;
        this.localDataset = localDataset;
    }

    boolean isMaster() {
        return masterState.isMaster();
    }

    /// Whether clients are told that this node is a master. As in Redis, that is also so while it loads its data.
    boolean isReportedAsMaster() {
        return standaloneRole.isStartingAsMaster() || masterState.isMaster();
    }

    /// The master that a replica names to clients, even without a link. Its host is empty if none is known.
    Master masterReportedToClients() {
        var link = masterLinks.currentLink();
        return link != null
                ? link.master()
                : Objects.requireNonNullElse(standaloneRole.expectedMaster(), Master.atAddress("", 0));
    }

    /// The link to the master; null if there is none.
    @Nullable
    MasterLink masterLink() {
        return masterLinks.currentLink();
    }

    /// Why this node is not linked to its master; empty if it is, or if it has none.
    String masterLinkError() {
        var link = masterLinks.currentLink();
        return link == null ? "" : link.linkError();
    }

    /// Whether this node has all data of the shard: it is the master, or a replica that is connected to the
    /// master.
    boolean isMasterOrConnectedReplica() {
        var link = masterLinks.currentLink();
        return masterState.isMaster() || (link != null && link.linkState() == FeedReceiver.Link.CONNECTED);
    }

    /// Whether this node is connected to the master with this id, and has a copy of its data.
    boolean isSyncedWith(String masterId) {
        var link = masterLinks.currentLink();
        return link != null
                && link.master().id().equals(masterId)
                && link.linkState() == FeedReceiver.Link.CONNECTED
                && link.hasCompleteCopy();
    }

    /// Whether this node is not in a cluster, was the last master that it knows of, and waits for an election or for
    /// its result.
    boolean awaitsElection() {
        long epoch = localDataset.journal().epochHistory().epoch();
        boolean hasMaster = masterState.isMaster() || masterLinks.currentLink() != null;
        return !hasMaster
                && epoch > 0
                && epoch == masterState.epoch()
                && !localDataset.servingState().isClusterEnabled();
    }

    /// The source of the journal that replicas get from this node; null if this node cannot serve replicas now.
    @Nullable
    ReplicationChain upstreamChain() {
        if (masterState.isMaster()) {
            return new ReplicationChain(masterState.epoch(), List.of());
        }
        var link = masterLinks.currentLink();
        return link == null ? null : link.upstreamChain();
    }
}
