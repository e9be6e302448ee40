package io.redpoll.node.bus;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.node.pubsub.Broadcast;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.peer.PeerChannels;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Sends messages that are published on this node to the other nodes of the cluster, over a [BusConnection] to each.
/// A node that publishes nothing has no connections.
///
/// Publishers, on any thread, put a message into the queue of each connection and continue; one thread, the bus's
/// own, sends. If a node is too slow, messages to it are dropped and counted, so that publishers never wait.
public final class Bus implements Broadcast, AutoCloseable {
    private final Supplier<SlotMap> currentSlotMap;
    private final PeerChannels peerChannels;
    private final LongAdder droppedMessageCount = new LongAdder();
    private final ScheduledExecutorService senderExecutor = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("bus").daemon().factory());

    @GuardedBy("this")
    private Map<Receiver, BusConnection> connectionByReceiver = new HashMap<>();

    private volatile Routes cachedRoutes = new Routes(null, List.of(), List.of());

    private record Receiver(String id, String host, int peerPort) {}

    /// The connections to the nodes of one map.
    private record Routes(@Nullable SlotMap map, List<BusConnection> toAllNodes, List<BusConnection> toOwnShard) {}

    /// @param currentSlotMap returns the newest map
    public Bus(Supplier<SlotMap> currentSlotMap, PeerChannels peerChannels) {
        this.currentSlotMap = currentSlotMap;
        this.peerChannels = peerChannels;
    }

    /// Closes the connections to nodes that were removed or have another address.
    public void onMapChanged() {
        if (cachedRoutes.map() != null) {
            updateRoutes();
        }
    }

    /// Does not wait for [#onMapChanged()], so that a message reaches each node that a client could see in the
    /// map.
    private Routes currentRoutes() {
        var cached = cachedRoutes;
        return currentSlotMap.get().equals(cached.map()) ? cached : updateRoutes();
    }

    private synchronized Routes updateRoutes() {
        var map = currentSlotMap.get();
        if (map.equals(cachedRoutes.map()) || senderExecutor.isShutdown()) {
            return cachedRoutes;
        }
        var ownShard = map.shardOfNode(map.ownNodeId());
        var currentConnections = new HashMap<Receiver, BusConnection>();
        var ownShardConnections = new ArrayList<BusConnection>();
        for (var node : map.nodes()) {
            if (node.getId().equals(map.ownNodeId())) {
                continue;
            }
            var receiver = new Receiver(node.getId(), node.getHost(), node.getPeerPort());
            var connection = connectionByReceiver.remove(receiver);
            if (connection == null) {
                connection = new BusConnection(node, peerChannels, senderExecutor, droppedMessageCount);
            }
            currentConnections.put(receiver, connection);
            if (ownShard != null && ownShard.equals(map.shardOfNode(node.getId()))) {
                ownShardConnections.add(connection);
            }
        }
        connectionByReceiver.values().forEach(BusConnection::close);
        connectionByReceiver = currentConnections;
        cachedRoutes = new Routes(map, List.copyOf(currentConnections.values()), List.copyOf(ownShardConnections));
        return cachedRoutes;
    }

    @Override
    public void sendToCluster(Slice channel, Slice message) {
        send(currentRoutes().toAllNodes(), channel, message, false);
    }

    @Override
    public void sendToShard(Slice channel, Slice message) {
        send(currentRoutes().toOwnShard(), channel, message, true);
    }

    private static void send(List<BusConnection> connections, Slice channel, Slice message, boolean isSharded) {
        if (connections.isEmpty()) {
            return;
        }
        var publication = Publications.copyOf(channel, message, isSharded);
        for (var connection : connections) {
            connection.enqueueOrDrop(publication);
        }
    }

    /// Messages that were dropped, counted once for each node that did not get them.
    public long droppedMessageCount() {
        return droppedMessageCount.sum();
    }

    /// Nodes to which a connection is open at the moment.
    public long connectedNodeCount() {
        return cachedRoutes.toAllNodes().stream()
                .filter(BusConnection::isConnected)
                .count();
    }

    @Override
    public synchronized void close() {
        cachedRoutes = new Routes(null, List.of(), List.of());
        connectionByReceiver.values().forEach(BusConnection::close);
        senderExecutor.shutdown();
    }
}
