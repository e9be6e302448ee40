package io.redpoll.node.replication;

import io.redpoll.node.config.StrictConfig;
import io.redpoll.node.replication.stream.AcknowledgementListener;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.shard.JournalGate;
import io.redpoll.node.shard.LeaseGate;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.node.shard.StrictAgreement;
import io.redpoll.node.shard.StrictGate;
import io.redpoll.node.shard.WriteLease;
import io.redpoll.proto.rpc.LeaseRequest;
import io.redpoll.proto.rpc.LeaseTerms;
import java.util.function.BooleanSupplier;

/// The gates that hold a master's replies until its writes are safe, and the events that release them.
///
/// A reply passes [LeaseGate], [StrictGate] and [JournalGate]. Each keeps its waiting replies in a queue of its
/// own, and checks them again when a replica has acknowledged, the disk has caught up, or a lease was granted.
/// Safe for any thread.
final class ReplyGates implements AcknowledgementListener {
    private final LocalData localDataset;
    private final ConnectedReplicas connectedReplicas;
    private final StrictAgreement strictAgreement;
    private final StrictGate strictGate;
    private final WriteLease writeLease;
    private final LeaseGate leaseGate;

    /// @param sentinels are asked for write leases
    /// @param isMonitoredBySentinels whether sentinels have watched this node, even if they do not reach it now
    ReplyGates(
            LocalData localDataset,
            NodeIdentity identity,
            ConnectedReplicas connectedReplicas,
            WatchingSentinels sentinels,
            BooleanSupplier isMonitoredBySentinels) {
        this.localDataset = localDataset;
        this.connectedReplicas = connectedReplicas;
        var journal = localDataset.journal();
        strictAgreement = new StrictAgreement(
                connectedReplicas.quorum(), journal, isMonitoredBySentinels, localDataset.monotonicClock());
        var journalGate = new JournalGate(journal, localDataset.recovery().appendOnlyFile()::isWriterTemporary);
        strictGate = new StrictGate(
                journal,
                connectedReplicas.quorum(),
                journalGate,
                strictAgreement,
                localDataset.servingState(),
                localDataset.monotonicClock());
        writeLease = new WriteLease(
                localDataset.servingState(),
                identity::shardId,
                new LeaseGrantors(connectedReplicas, sentinels),
                localDataset.monotonicClock());
        leaseGate = new LeaseGate(writeLease, strictGate);
    }

    @Override
    public void onReplicaAck() {
        writeLease.onReplicaAck();
        strictGate.releaseSafeReplies();
        leaseGate.releaseHeldReplies();
    }

    /// Applies the terms of the write lease that the sentinels have sent.
    void applyLeaseTerms(LeaseTerms terms) {
        writeLease.applyTerms(terms);
        leaseGate.releaseHeldReplies();
    }

    void onLeaseGranted(LeaseRequest request) {
        writeLease.onGranted(request.getFromNs());
        leaseGate.releaseHeldReplies();
    }

    /// Drops the held replies that the next master may contradict.
    void onSteppedDown(long masterGeneration) {
        boolean isLastWriteReplicated =
                connectedReplicas.wasReceivedByAnyReplica(localDataset.journal().end());
        strictGate.onSteppedDown(masterGeneration, isLastWriteReplicated);
        if (!isLastWriteReplicated) {
            writeLease.expireEarly();
        }
    }

    /// Whether the journal up to a position would survive a crash of this node: it is as durable here as
    /// configured, and a replica that can be elected has it. If the cluster map lists no replicas, the append-only
    /// file must have it, if there is one.
    boolean isCrashSafe(long position) {
        connectedReplicas
                .quorum()
                .requestImmediateAcks(localDataset.monotonicClock().nowNs());
        var replicaIds = localDataset.servingState().slotMap().ownReplicaIds();
        var aofState = localDataset.journal().file();
        return strictGate.areWritesSafeUpTo(position)
                && (replicaIds.isEmpty()
                        ? !aofState.hasFile() || position <= aofState.writtenPosition()
                        : connectedReplicas.hasAnyElectableReplicaReceived(
                                position, replicaIds, strictAgreement.configuredAckCount() > 0));
    }

    StrictConfig strictConfig() {
        return strictGate.config();
    }

    StrictAgreement strictAgreement() {
        return strictAgreement;
    }

    StrictGate strictGate() {
        return strictGate;
    }

    WriteLease writeLease() {
        return writeLease;
    }

    /// The outermost gate, which connections ask.
    LeaseGate leaseGate() {
        return leaseGate;
    }
}
