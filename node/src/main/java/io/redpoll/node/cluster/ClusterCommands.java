package io.redpoll.node.cluster;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Category;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.TextReply;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.ClusterConfig.Endpoint;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// The CLUSTER commands that read. Those that change the cluster are in [TopologyCommands].
public final class ClusterCommands implements Family {
    private static final int DEFAULT_DATABASE = 0;

    private final ServingState servingState;
    private final Supplier<NodeEntry> ownNode;
    private final Keyspace keyspace;
    private final LongSupplier replicationOffset;

    /// @param ownNode this node, as it announces itself
    /// @param replicationOffset this node's replication offset
    public ClusterCommands(
            ServingState servingState, Supplier<NodeEntry> ownNode, Keyspace keyspace, LongSupplier replicationOffset) {
        this.servingState = servingState;
        this.ownNode = ownNode;
        this.keyspace = keyspace;
        this.replicationOffset = replicationOffset;
    }

    @Override
    public Group group() {
        return Group.CLUSTER;
    }

    private SlotMap requireSlotMap() {
        servingState.requireClusterEnabled();
        return servingState.slotMap();
    }

    final Command cluster = declareContainer("cluster")
            .does("Commands about the cluster.")
            .since("3.0.0", "Depends on the subcommand")
            .asContainer();

    final Command clusterHelp = runs("cluster|help", LOADING, STALE)
            .does("Explains the subcommands.")
            .since("5.0.0", "O(1)")
            .by(this::help);

    void help(Call call) {
        servingState.requireClusterEnabled();
        CommandHelp.replyWithHelp(call);
    }

    final Command clusterInfo = runs("cluster|info", LOADING, STALE)
            .does("Returns the state of the cluster as this node sees it.")
            .since("3.0.0", "O(1)")
            .tips("nondeterministic_output")
            .by(this::info);

    /// Replies with lines of `field:value`.
    void info(Call call) {
        servingState.requireClusterEnabled();
        call.reply().verbatim("txt", ClusterText.formatClusterInfo(servingState));
    }

    final Command clusterNodes = runs("cluster|nodes", LOADING, STALE)
            .does("Returns a line for each node of the cluster.")
            .since("3.0.0", "O(N) where N is the number of nodes")
            .tips("nondeterministic_output")
            .by(this::nodes);

    /// Replies with the lines: id, address, flags, master, pings, epoch, link, slots.
    void nodes(Call call) {
        TextReply.send(
                call,
                text -> ClusterText.writeNodeLines(
                        requireSlotMap(),
                        ownNode.get(),
                        call.session(),
                        piece -> text.rawBytes(piece.getBytes(StandardCharsets.UTF_8))));
    }

    final Command clusterMyid = runs("cluster|myid", LOADING, STALE)
            .does("Returns this node's id.")
            .since("3.0.0", "O(1)")
            .by(this::myid);

    /// Replies with 40 hexadecimal digits.
    void myid(Call call) {
        call.reply().bulk(requireSlotMap().ownNodeId());
    }

    final Command clusterMyshardid = runs("cluster|myshardid", LOADING, STALE)
            .does("Returns the id of this node's shard.")
            .since("7.2.0", "O(1)")
            .tips("nondeterministic_output")
            .by(this::myshardid);

    /// Replies with the shard's id (40 hexadecimal digits), or with the node's id if the node belongs to no shard.
    void myshardid(Call call) {
        var shard = requireSlotMap().shardOfNode(requireSlotMap().ownNodeId());
        call.reply().bulk(shard == null ? requireSlotMap().ownNodeId() : shard.getId());
    }

    final Command clusterKeyslot = runs("cluster|keyslot key:string", LOADING, STALE)
            .does("Returns the hash slot of a key.")
            .since("3.0.0", "O(N) where N is the number of bytes in the key")
            .by(this::keyslot);

    /// Replies with 0 to 16383.
    void keyslot(Call call) {
        if (!call.dialect().has(Behavior.KEYSLOT_WORKS_OUTSIDE_CLUSTER)) {
            servingState.requireClusterEnabled();
        }
        call.reply().integer(call.at(2).slot());
    }

    final Command clusterCountkeysinslot = runs("cluster|countkeysinslot slot:integer", STALE)
            .does("Returns how many keys this node has in a hash slot.")
            .since("3.0.0", "O(1)")
            .by(this::countkeysinslot);

    /// Replies with the number of keys.
    void countkeysinslot(Call call) {
        requireSlotMap();
        call.reply().integer(keyspace.keyCount(DEFAULT_DATABASE, parseSlotArgument(call, 2)));
    }

    final Command clusterGetkeysinslot = runs("cluster|getkeysinslot slot:integer count:integer", STALE)
            .does("Returns names of keys that this node has in a hash slot.")
            .since("3.0.0", "O(N) where N is the number of keys returned")
            .tips("nondeterministic_output")
            .by(this::getkeysinslot);

    /// Replies with an array of at most `count` names.
    void getkeysinslot(Call call) {
        requireSlotMap();
        long requestedCount = call.longAt(3);
        int slot = parseSlotArgument(call, 2);
        if (requestedCount < 0) {
            throw CommandException.error("Invalid number of keys");
        }
        int keyCountMax = (int) Math.min(requestedCount, Integer.MAX_VALUE);
        int replyStartOffset = call.reply().size();
        call.expectWork(Math.min(keyCountMax, keyspace.keyCount(DEFAULT_DATABASE, slot)));
        call.control().runWithSlotLocked(call, slot, () -> {
            int writtenKeyCount = call.keys()
                    .visitKeysInSlot(
                            slot, keyCountMax, (key, type) -> call.reply().bulk(key));
            call.reply().insertArrayHeader(replyStartOffset, writtenKeyCount);
        });
    }

    static int parseSlotArgument(Call call, int index) {
        long slot = call.longAt(index);
        if (slot < 0 || slot >= HashSlot.COUNT) {
            throw CommandException.error("Invalid slot");
        }
        return (int) slot;
    }

    final Command clusterSlots = runs("cluster|slots", LOADING, STALE)
            .does("Returns which nodes serve which ranges of slots.")
            .since("3.0.0", "O(N) where N is the number of nodes")
            .tips("nondeterministic_output")
            .by(this::slots);

    private record Range(int first, int last, ShardEntry shard) {}

    /// Replies with an array for each range: first slot, last slot, the master, then the replicas that are not failing.
    /// Each node is given as host, port, id and a map of metadata.
    void slots(Call call) {
        var slotMap = requireSlotMap();
        var ranges = sortedSlotRanges(slotMap);
        var reply = call.reply();
        reply.array(ranges.size());
        var nodesByShard = new IdentityHashMap<ShardEntry, List<NodeEntry>>();
        for (var range : ranges) {
            var nodes = nodesByShard.computeIfAbsent(range.shard(), shard -> masterAndHealthyReplicas(shard, slotMap));
            reply.array(2 + nodes.size());
            reply.integer(range.first());
            reply.integer(range.last());
            for (var entry : nodes) {
                var node = SlotMap.entryShownTo(call.session(), entry);
                reply.array(4);
                if (servingState.preferredEndpoint() == Endpoint.UNKNOWN_ENDPOINT) {
                    reply.nil();
                } else {
                    reply.bulk(servingState.endpointOf(node));
                }
                reply.integer(SlotMap.portForClient(node, call.session()));
                reply.bulk(node.getId());
                writeNodeMetadata(call, node);
            }
        }
    }

    /// Writes a node's metadata in CLUSTER SLOTS: its IP address and host name, unless that is the preferred endpoint,
    /// and its availability zone.
    private void writeNodeMetadata(Call call, NodeEntry node) {
        boolean showsHost = servingState.preferredEndpoint() != Endpoint.IP;
        boolean showsHostname = servingState.preferredEndpoint() != Endpoint.HOSTNAME
                && !node.getHostname().isEmpty();
        boolean showsZone = !node.getAvailabilityZone().isEmpty();
        if (!showsHost && !showsHostname && !showsZone) {
            call.reply().array(0);
            return;
        }
        call.reply().map((showsHost ? 1 : 0) + (showsHostname ? 1 : 0) + (showsZone ? 1 : 0));
        if (showsHost) {
            call.reply().bulk("ip");
            call.reply().bulk(node.getHost());
        }
        if (showsHostname) {
            call.reply().bulk("hostname");
            call.reply().bulk(node.getHostname());
        }
        if (showsZone) {
            call.reply().bulk("availability-zone");
            call.reply().bulk(node.getAvailabilityZone());
        }
    }

    private static List<Range> sortedSlotRanges(SlotMap slotMap) {
        var ranges = new ArrayList<Range>();
        for (var shard : slotMap.shards()) {
            for (var range : shard.getSlotsList()) {
                ranges.add(new Range(range.getFirst(), range.getLast(), shard));
            }
        }
        ranges.sort((one, other) -> Integer.compare(one.first(), other.first()));
        return ranges;
    }

    private static List<NodeEntry> masterAndHealthyReplicas(ShardEntry shard, SlotMap slotMap) {
        var nodes = new ArrayList<NodeEntry>();
        var master = slotMap.masterOf(shard);
        if (master != null) {
            nodes.add(master);
        }
        for (var id : shard.getReplicasList()) {
            var replica = slotMap.node(id);
            if (replica != null && !replica.getFailing()) {
                nodes.add(replica);
            }
        }
        return nodes;
    }

    final Command clusterShards = runs("cluster|shards", LOADING, STALE)
            .does("Returns the shards with their slots and nodes.")
            .since("7.0.0", "O(N) where N is the number of nodes")
            .tips("nondeterministic_output")
            .by(this::shards);

    /// Replies with a map for each shard: `slots`, a flat array of first and last slots, and `nodes`, a map for each.
    void shards(Call call) {
        var slotMap = requireSlotMap();
        var reply = call.reply();
        reply.array(slotMap.shards().size());
        for (var shard : slotMap.shards()) {
            reply.map(2);
            reply.bulk("slots");
            reply.array(shard.getSlotsCount() * 2);
            for (var range : shard.getSlotsList()) {
                reply.integer(range.getFirst());
                reply.integer(range.getLast());
            }
            reply.bulk("nodes");
            var nodes = new ArrayList<NodeEntry>();
            var master = slotMap.masterOf(shard);
            if (master != null) {
                nodes.add(master);
            }
            shard.getReplicasList().stream()
                    .map(slotMap::node)
                    .filter(java.util.Objects::nonNull)
                    .forEach(nodes::add);
            reply.array(nodes.size());
            for (var node : nodes) {
                writeShardNode(call, node, node.getId().equals(shard.getMaster()));
            }
        }
    }

    private void writeShardNode(Call call, NodeEntry entry, boolean isMaster) {
        var reply = call.reply();
        var node = SlotMap.entryShownTo(call.session(), entry);
        boolean isSelf = node.getId().equals(ownNode.get().getId());
        reply.map(7
                + (node.getTlsPort() == 0 ? 0 : 1)
                + (node.getHostname().isEmpty() ? 0 : 1)
                + (node.getAvailabilityZone().isEmpty() ? 0 : 1));
        reply.bulk("id");
        reply.bulk(node.getId());
        reply.bulk("port");
        reply.integer(node.getPort());
        if (node.getTlsPort() != 0) {
            reply.bulk("tls-port");
            reply.integer(node.getTlsPort());
        }
        reply.bulk("ip");
        reply.bulk(node.getHost());
        reply.bulk("endpoint");
        reply.bulk(servingState.endpointOf(node));
        if (!node.getHostname().isEmpty()) {
            reply.bulk("hostname");
            reply.bulk(node.getHostname());
        }
        reply.bulk("role");
        reply.bulk(isMaster ? "master" : "replica");
        reply.bulk("replication-offset");
        reply.integer(isSelf ? replicationOffset.getAsLong() : 0);
        reply.bulk("health");
        if (node.getFailing()) {
            reply.bulk("fail");
        } else {
            reply.bulk(isSelf && servingState.hasRestriction(ServingState.LOADING) ? "loading" : "online");
        }
        if (!node.getAvailabilityZone().isEmpty()) {
            reply.bulk("availability-zone");
            reply.bulk(node.getAvailabilityZone());
        }
    }

    final Command clusterReplicas = runs("cluster|replicas node-id", ADMIN, STALE)
            .does("Returns a line for each replica of a master.")
            .since("5.0.0", "O(N) where N is the number of replicas")
            .tips("nondeterministic_output")
            .by(this::replicas);

    /// Replies with an array of lines in the format of CLUSTER NODES.
    void replicas(Call call) {
        var slotMap = requireSlotMap();
        var masterId = call.at(2).toString();
        var shard = slotMap.shardOfNode(masterId);
        if (shard == null) {
            throw CommandException.error("Unknown node " + masterId);
        }
        if (!shard.getMaster().equals(masterId)) {
            throw CommandException.error("The specified node is not a master");
        }
        call.reply().array(shard.getReplicasCount());
        for (var replicaId : shard.getReplicasList()) {
            var node = slotMap.node(replicaId);
            call.reply().bulk(node == null ? "" : ClusterText.nodeLineWithoutSlots(node, slotMap, call.session()));
        }
    }

    final Command clusterSlaves = runs("cluster|slaves node-id", ADMIN, STALE)
            .does("Returns a line for each replica of a master; the older name of CLUSTER REPLICAS.")
            .since("3.0.0", "O(N) where N is the number of replicas")
            .tips("nondeterministic_output")
            .by(this::replicas);

    final Command clusterLinks = runs("cluster|links", STALE)
            .does("Returns the links of the cluster bus. Always empty: there is none.")
            .since("7.0.0", "O(1)")
            .tips("nondeterministic_output")
            .by(this::links);

    /// Replies with an empty array.
    void links(Call call) {
        requireSlotMap();
        call.reply().array(0);
    }

    final Command clusterCountfailurereports = runs("cluster|count-failure-reports node-id", ADMIN, STALE)
            .does("Returns how many nodes consider a node down. Always 0: only the sentinels decide that.")
            .since("3.0.0", "O(1)")
            .tips("nondeterministic_output")
            .by(this::countFailureReports);

    /// Replies with 1 if the sentinels agree that the node is failing, else 0.
    void countFailureReports(Call call) {
        servingState.requireClusterEnabled();
        var nodeId = call.at(2).toString();
        var node = requireSlotMap().node(nodeId);
        if (node == null) {
            throw CommandException.error("Unknown node " + nodeId);
        }
        call.reply().integer(node.getFailing() ? 1 : 0);
    }

    final Command readonly = runs("readonly", FAST, LOADING, STALE)
            .does("Allows this connection to read from a replica.")
            .since("3.0.0", "O(1)")
            .extraCategories(Category.CONNECTION)
            .by(this::readonly);

    /// Replies with OK.
    void readonly(Call call) {
        requireRedirectSupport(call);
        call.session().options().setReadonly(true);
        call.reply().ok();
    }

    /// Refuses clients that are never redirected: READONLY and READWRITE are for clients of a cluster, and for those
    /// with CLIENT CAPA redirect.
    private void requireRedirectSupport(Call call) {
        if (!call.session().options().followsRedirects()
                && !call.dialect().has(Behavior.READONLY_WORKS_OUTSIDE_CLUSTER)) {
            servingState.requireClusterEnabled();
        }
    }

    final Command readwrite = runs("readwrite", FAST, LOADING, STALE)
            .does("Redirects reads of this connection to the master again.")
            .since("3.0.0", "O(1)")
            .extraCategories(Category.CONNECTION)
            .by(this::readwrite);

    /// Replies with OK.
    void readwrite(Call call) {
        requireRedirectSupport(call);
        call.session().options().setReadonly(false);
        call.reply().ok();
    }

    final Command asking = runs("asking", FAST)
            .does("Allows the next command to use a slot that is being imported.")
            .since("3.0.0", "O(1)")
            .extraCategories(Category.CONNECTION)
            .by(this::asking);

    /// Replies with OK.
    void asking(Call call) {
        requireSlotMap();
        call.session().options().setAsking(true);
        call.reply().ok();
    }
}
