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
    private final LocalData data;
    private final ConnectedReplicas connectedReplicas;
    private final StrictAgreement agreement;
    private final StrictGate strictGate;
    private final WriteLease writeLease;
    private final LeaseGate leaseGate;

    /// @param sentinels are asked for write leases
    /// @param isMonitored whether sentinels have watched this node, even if they do not reach it now
    ReplyGates(
            LocalData data,
            NodeIdentity identity,
            ConnectedReplicas connectedReplicas,
            WatchingSentinels sentinels,
            BooleanSupplier isMonitored) {
        this.data = data;
        this.connectedReplicas = connectedReplicas;
        var journal = data.journal();
        agreement = new StrictAgreement(connectedReplicas.quorum(), journal, isMonitored, data.time());
        var journalGate = new JournalGate(journal, data.recovery().file()::isTransitory);
        strictGate =
                new StrictGate(journal, connectedReplicas.quorum(), journalGate, agreement, data.state(), data.time());
        writeLease = new WriteLease(
                data.state(), identity::shardId, new LeaseGrantors(connectedReplicas, sentinels), data.time());
        leaseGate = new LeaseGate(writeLease, strictGate);
    }

    @Override
    public void replicaAcknowledged() {
        writeLease.acknowledged();
        strictGate.release();
        leaseGate.release();
    }

    /// Applies the terms of the write lease that the sentinels have sent.
    void leaseTerms(LeaseTerms terms) {
        writeLease.terms(terms);
        leaseGate.release();
    }

    void leaseGranted(LeaseRequest request) {
        writeLease.granted(request.getFromNs());
        leaseGate.release();
    }

    /// Drops the held replies that the next master may contradict.
    void steppedDown(long masterPeriod) {
        boolean isReplicated = connectedReplicas.wasReceived(data.journal().end());
        strictGate.steppedDown(masterPeriod, isReplicated);
        if (!isReplicated) {
            writeLease.giveUp();
        }
    }

    /// Whether the journal up to a position would survive a crash of this node: it is as durable here as
    /// configured, and a replica that can be elected has it. If the cluster map lists no replicas, the append-only
    /// file must have it, if there is one.
    boolean isSafe(long position) {
        connectedReplicas.quorum().askForAcknowledgements(data.time().nowNs());
        var replicas = data.state().slots().replicas();
        var file = data.journal().file();
        return strictGate.isSafe(position)
                && (replicas.isEmpty()
                        ? !file.hasFile() || position <= file.written()
                        : connectedReplicas.isAnySuccessorAt(position, replicas, agreement.replicas() > 0));
    }

    StrictConfig strictConfig() {
        return strictGate.config();
    }

    StrictAgreement agreement() {
        return agreement;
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
