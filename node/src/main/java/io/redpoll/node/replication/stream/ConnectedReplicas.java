package io.redpoll.node.replication.stream;

import io.redpoll.node.shard.Quorum;
import io.redpoll.platform.process.HeapBudget;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;

/// All replicas of this node: Redpoll nodes, and replicas that use Redis's protocol. Safe for any thread.
public final class ConnectedReplicas {
    private static final long NS_PER_SECOND = 1_000_000_000;

    /// Small enough that the messages in progress need little of the replica's heap.
    private static final int DEFAULT_MESSAGE_BYTES = 256 << 10;

    /// The most replicas of each protocol. Each may have a thread, and a megabyte of unsent output.
    public static final int REPLICAS_MAX = Math.clamp(HeapBudget.PEERS.bytesMax() / (512 << 10), 8, 128);

    public static final String TOO_MANY_REPLICAS_ERROR = "max number of replicas reached";

    private final List<Replica> replicas = new CopyOnWriteArrayList<>();
    private final Quorum quorum = new Quorum();
    private final List<AcknowledgementListener> ackListeners = new CopyOnWriteArrayList<>();
    private final LongAdder fullSyncCount = new LongAdder();
    private final LongAdder partialSyncCount = new LongAdder();
    private final LongAdder refusedPartialSyncCount = new LongAdder();
    private final LongAdder droppedPubSubMessageCount = new LongAdder();
    private final LongAccumulator highestAckOfRemovedReplicas = new LongAccumulator(Math::max, 0);
    private volatile int messageBytesMax = DEFAULT_MESSAGE_BYTES;

    /// The most bytes of data in one message to a replica.
    int messageBytesMax() {
        return messageBytesMax;
    }

    /// For tests, which need small values to be sent in several parts as well.
    public void setMessageBytesMax(int bytes) {
        messageBytesMax = bytes;
    }

    /// The replicas that are Redpoll nodes, as the quorum for strict replication.
    public Quorum quorum() {
        return quorum;
    }

    /// Adds a listener. Listeners are called in the order in which they were added.
    public void addAckListener(AcknowledgementListener listener) {
        ackListeners.add(listener);
    }

    /// Called by a replica's connection after each acknowledgement.
    public void notifyAckListeners() {
        for (var listener : ackListeners) {
            listener.onReplicaAck();
        }
    }

    public void add(Replica replica) {
        if (replica instanceof GrpcReplica grpcReplica) {
            quorum.add(grpcReplica.feed());
        }
        replicas.add(replica);
    }

    public void remove(Replica replica) {
        highestAckOfRemovedReplicas.accumulate(replica.receivedPosition());
        replicas.remove(replica);
        if (replica instanceof GrpcReplica grpcReplica) {
            quorum.remove(grpcReplica.feed());
        }
    }

    public void countFullSync() {
        fullSyncCount.increment();
    }

    public void countPartialSync() {
        partialSyncCount.increment();
    }

    public void countRefusedPartialSync() {
        refusedPartialSyncCount.increment();
    }

    /// `sync_full`: snapshots begun for replicas.
    public long fullSyncCount() {
        return fullSyncCount.sum();
    }

    /// `sync_partial_ok`: replicas that could continue from their position.
    public long partialSyncCount() {
        return partialSyncCount.sum();
    }

    /// `sync_partial_err`: replicas that could not continue from their position.
    public long refusedPartialSyncCount() {
        return refusedPartialSyncCount.sum();
    }

    public void disconnectAll(String reason) {
        replicas.forEach(replica -> replica.disconnect(reason));
    }

    public boolean isEmpty() {
        return replicas.isEmpty();
    }

    /// The number of published messages that were not delivered to a replica. A message counts once for each
    /// replica that missed it.
    LongAdder droppedPubSubMessageCount() {
        return droppedPubSubMessageCount;
    }

    public List<Replica> all() {
        return replicas;
    }

    /// The replicas that are Redpoll nodes.
    public List<GrpcReplica> grpcReplicas() {
        return replicas.stream()
                .filter(GrpcReplica.class::isInstance)
                .map(GrpcReplica.class::cast)
                .toList();
    }

    /// Whether at least one Redpoll node follows and could become the master. Redis servers that follow do not
    /// count.
    public boolean isAnyGrpcReplicaOnline() {
        return grpcReplicas().stream().anyMatch(GrpcReplica::isOnline);
    }

    /// Whether a node that follows has a full disk.
    public boolean isAnyDiskFull() {
        return grpcReplicas().stream().anyMatch(replica -> replica.progress().isDiskFull());
    }

    /// How many nodes follow and have room on their disks.
    public long countGrpcReplicasWithFreeDisk() {
        return grpcReplicas().stream()
                .filter(replica -> replica.isOnline() && !replica.progress().isDiskFull())
                .count();
    }

    /// Whether another node follows and has the journal up to a position.
    public boolean hasAnyGrpcReplicaReceived(long position) {
        return grpcReplicas().stream().anyMatch(replica -> hasReceived(replica, position));
    }

    /// Like [#hasAnyGrpcReplicaReceived(long)], for the nodes that an election could choose.
    ///
    /// @param shardReplicaIds the IDs of all replicas of the shard
    /// @param isStrict whether replicas with `replica-priority 0` can win. Otherwise they count only if all have it
    public boolean hasAnyElectableReplicaReceived(long position, Collection<String> shardReplicaIds, boolean isStrict) {
        var shardReplicas = grpcReplicas().stream()
                .filter(replica -> shardReplicaIds.contains(replica.nodeId()))
                .toList();
        var zeroPriorityIds = shardReplicas.stream()
                .filter(GrpcReplica::hasZeroPriority)
                .map(GrpcReplica::nodeId)
                .toList();
        boolean isEveryReplicaEligible = isStrict || zeroPriorityIds.containsAll(shardReplicaIds);
        return shardReplicas.stream()
                .anyMatch(replica ->
                        hasReceived(replica, position) && (isEveryReplicaEligible || !replica.hasZeroPriority()));
    }

    private static boolean hasReceived(GrpcReplica replica, long position) {
        return replica.isOnline() && replica.receivedPosition() >= position;
    }

    /// How many replicas have the journal up to a position.
    public int received(long position) {
        int count = 0;
        for (var replica : replicas) {
            if (replica.isOnline() && replica.receivedPosition() >= position) {
                count++;
            }
        }
        return count;
    }

    /// Whether any replica has confirmed the journal up to a position since [#forgetAcksOfRemovedReplicas()], even
    /// if it has disconnected: a replica that takes over closes its connection first.
    public boolean wasReceivedByAnyReplica(long position) {
        return received(position) > 0 || highestAckOfRemovedReplicas.get() >= position;
    }

    /// Called when this node becomes the master, possibly with another journal than before.
    public void forgetAcksOfRemovedReplicas() {
        highestAckOfRemovedReplicas.reset();
    }

    /// How many replicas have the journal on disk up to a position.
    public int durable(long position) {
        int count = 0;
        for (var replica : replicas) {
            if (replica.isOnline() && replica.durablePosition() >= position && replica.durablePosition() > 0) {
                count++;
            }
        }
        return count;
    }

    /// How many connected replicas have sent something within this many seconds. As in Redis, fractions of a
    /// second are ignored.
    public int countInSync(int lagSecondsMax, long nowNs) {
        int count = 0;
        for (var replica : replicas) {
            if (replica.isOnline() && (nowNs - replica.lastHeardAtNs()) / NS_PER_SECOND <= lagSecondsMax) {
                count++;
            }
        }
        return count;
    }
}
