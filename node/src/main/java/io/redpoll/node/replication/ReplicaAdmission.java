package io.redpoll.node.replication;

import io.grpc.stub.ServerCallStreamObserver;
import io.netty.channel.SingleThreadEventLoop;
import io.redpoll.node.persistence.SnapshotStarter;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.node.replication.stream.GrpcLink;
import io.redpoll.node.replication.stream.GrpcReplica;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.replication.stream.MasterLink;
import io.redpoll.node.shard.Feed;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.MasterCheck;
import io.redpoll.node.shard.NodeIdentity;
import io.redpoll.node.shard.ShardRole;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.Ids;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.MasterMessage;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Refusal;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides whether a replica may replicate from this node, and creates its [GrpcReplica].
final class ReplicaAdmission {
    private static final int REFUSED_REPLICAS_MAX = 16;
    private static final int HOST_LENGTH_MAX = 255;

    private final SequencedSet<NodeEntry> refusedReplicas = new LinkedHashSet<>();
    private final ShardRole shardRole;
    private final RoleChanges roleChanges;
    private final CurrentRole currentRole;
    private final NodeIdentity identity;
    private final Supplier<Master> ownAddress;
    private final LocalData localDataset;
    private final SnapshotStarter snapshotStarter;
    private final ConnectedReplicas replicas;
    private final BooleanSupplier hasSentinels;

    /// @param ownAddress the id and address under which replicas follow this node
    /// @param hasSentinels whether any sentinel watches this node
    ReplicaAdmission(
            ShardRole shardRole,
            RoleChanges roleChanges,
            CurrentRole currentRole,
            NodeIdentity identity,
            Supplier<Master> ownAddress,
            LocalData localDataset,
            SnapshotStarter snapshotStarter,
            ConnectedReplicas replicas,
            BooleanSupplier hasSentinels) {
        this.shardRole = shardRole;
        this.roleChanges = roleChanges;
        this.currentRole = currentRole;
        this.identity = identity;
        this.ownAddress = ownAddress;
        this.localDataset = localDataset;
        this.snapshotStarter = snapshotStarter;
        this.replicas = replicas;
        this.hasSentinels = hasSentinels;
    }

    /// Only a node of the cluster may make its master step down, or acknowledge writes as one of its replicas.
    boolean needsClusterPermission(Hello hello) {
        var state = localDataset.servingState();
        return state.isClusterEnabled()
                && (shardRole.isSupersededBy(hello) || state.slotMap().node(hello.getNodeId()) != null);
    }

    /// Returns the reason why a replica is refused; null if it is accepted. A master steps down first if the
    /// replica reports a newer epoch, or has writes that the master has lost.
    ///
    /// @param replicaHost the replica's address
    @Nullable
    Refusal processHelloAndFindRefusal(Hello hello, String replicaHost) {
        roleChanges.onReplicaHello(hello);
        if (hello.getNodeId().equals(identity.nodeId())) {
            return buildRefusal("it has the ID of this node: each node needs a directory of its own (dir)");
        }
        if (isAtReplicaLimit()) {
            return buildRefusal(ConnectedReplicas.TOO_MANY_REPLICAS_ERROR);
        }
        var link = currentRole.masterLink();
        if (!shardRole.isMaster() && link instanceof GrpcLink && !allowsChainedReplica(hello)) {
            var master = link.master();
            return buildRefusal("not the master: following " + master).toBuilder()
                    .setMasterHost(master.host())
                    .setMasterPort(master.port())
                    .build();
        }
        if (currentRole.upstreamChain() != null) {
            return null;
        }
        recordRefusedReplica(hello, replicaHost);
        return buildRefusal(noUpstreamReason(link, hello, replicaHost));
    }

    private synchronized void recordRefusedReplica(Hello hello, String replicaHost) {
        if (hello.getShardId().equals(identity.shardId())
                && Ids.isValid(hello.getNodeId())
                && replicaHost.length() <= HOST_LENGTH_MAX
                && HostAndPort.isValid(replicaHost, hello.getPort())) {
            refusedReplicas.addLast(NodeEntry.newBuilder()
                    .setId(hello.getNodeId())
                    .setHost(replicaHost)
                    .setPort(hello.getPort())
                    .setPeerPort(hello.getPort())
                    .build());
        }
        if (refusedReplicas.size() > REFUSED_REPLICAS_MAX) {
            refusedReplicas.removeFirst();
        }
    }

    /// The IDs and addresses of the last replicas of this shard that this node could not serve.
    synchronized List<NodeEntry> refusedReplicas() {
        return List.copyOf(refusedReplicas);
    }

    private boolean isAtReplicaLimit() {
        return replicas.grpcReplicas().size() >= ConnectedReplicas.REPLICAS_MAX;
    }

    /// Whether a replica may replicate from this node although this node is itself a replica.
    ///
    /// Sentinels find only the direct replicas of the master, so they would never elect such a replica.
    private boolean allowsChainedReplica(Hello hello) {
        return hello.getAcceptsReplica()
                && !localDataset.servingState().isClusterEnabled()
                && (hello.getNeverElected() || !hasSentinels.getAsBoolean());
    }

    private static String noUpstreamReason(@Nullable MasterLink link, Hello hello, String replicaHost) {
        if (link == null) {
            return "not the master";
        }
        var master = link.master();
        boolean isReplicationCycle = master.id().equals(hello.getNodeId())
                || (master.host().equals(replicaHost) && master.port() == hello.getPort());
        return isReplicationCycle
                ? MasterCheck.REPLICATION_CYCLE_REASON
                : "it is a replica and not connected to its own master " + master;
    }

    Refusal buildRefusal(String reason) {
        return Refusal.newBuilder()
                .setPromisedEpoch(identity.promisedEpoch())
                .setReason(reason)
                .build();
    }

    /// Registers a replica, which the caller then starts; null if this node has just stepped down or become full.
    @Nullable
    GrpcReplica tryRegisterReplica(
            Hello hello,
            String replicaHost,
            ServerCallStreamObserver<MasterMessage> replicaStream,
            SingleThreadEventLoop loop) {
        synchronized (shardRole) {
            var upstream = currentRole.upstreamChain();
            if (upstream == null || isAtReplicaLimit()) {
                return null;
            }
            var term = new Feed.Term(ownAddress.get(), identity.shardId(), identity.replacedShardId(), upstream);
            var replica = new GrpcReplica(
                    localDataset,
                    snapshotStarter,
                    replicas,
                    term,
                    hello,
                    replicaHost,
                    replicaStream,
                    loop,
                    currentRole::upstreamChain);
            replicas.add(replica);
            return replica;
        }
    }
}
