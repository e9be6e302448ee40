package io.redpoll.node.cluster;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.STALE;
import static io.redpoll.node.error.CommandException.CLUSTER_DISABLED;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Category;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.TextReply;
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

/// The CLUSTER commands that read. Those that change the cluster are in [TopologyCommands].
public final class ClusterCommands implements Family {
    private static final int DEFAULT_DATABASE = 0;

    private final ServingState state;
    private final NodeEntry ownNode;
    private final Keyspace keyspace;
    private final LongSupplier replicationOffset;

    /// @param ownNode this node, as it announces itself
    /// @param replicationOffset this node's replication offset
    public ClusterCommands(ServingState state, NodeEntry ownNode, Keyspace keyspace, LongSupplier replicationOffset) {
        this.state = state;
        this.ownNode = ownNode;
        this.keyspace = keyspace;
        this.replicationOffset = replicationOffset;
    }

    @Override
    public Group group() {
        return Group.CLUSTER;
    }

    private SlotMap requireSlotMap() {
        if (!state.isClusterEnabled()) {
            throw CLUSTER_DISABLED;
        }
        return state.slotMap();
    }

    final Command cluster = declareContainer("cluster")
            .does("Commands about the cluster.")
            .since("3.0.0", "Depends on the subcommand")
            .asContainer();

    final Command clusterHelp = runs("cluster|help", LOADING, STALE)
            .does("Explains the subcommands.")
            .since("5.0.0", "O(1)")
            .by(CommandHelp::replyWithHelp);

    final Command clusterInfo = runs("cluster|info", LOADING, STALE)
            .does("Returns the state of the cluster as this node sees it.")
            .since("3.0.0", "O(1)")
            .tips("nondeterministic_output")
            .by(this::info);

    /// Replies with lines of `field:value`.
    void info(Call call) {
        call.reply().verbatim("txt", ClusterText.formatInfo(state));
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
                        ownNode,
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
        requireSlotMap();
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
        long requested = call.longAt(3);
        int slot = parseSlotArgument(call, 2);
        if (requested < 0) {
            throw CommandException.error("Invalid number of keys");
        }
        int max = (int) Math.min(requested, Integer.MAX_VALUE);
        int mark = call.reply().size();
        call.expectWork(Math.min(max, keyspace.keyCount(DEFAULT_DATABASE, slot)));
        call.control().runWithSlotLocked(call, slot, () -> {
            int shown = call.keys()
                    .visitKeysInSlot(slot, max, (key, type) -> call.reply().bulk(key));
            call.reply().insertArrayHeader(mark, shown);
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
        var slots = requireSlotMap();
        var ranges = sortedRanges(slots);
        var reply = call.reply();
        reply.array(ranges.size());
        var nodesOfShards = new IdentityHashMap<ShardEntry, List<NodeEntry>>();
        for (var range : ranges) {
            var nodes = nodesOfShards.computeIfAbsent(range.shard(), shard -> servingNodes(shard, slots));
            reply.array(2 + nodes.size());
            reply.integer(range.first());
            reply.integer(range.last());
            for (var entry : nodes) {
                var node = SlotMap.entryShownTo(call.session(), entry);
                reply.array(4);
                if (state.preferredEndpoint() == Endpoint.UNKNOWN_ENDPOINT) {
                    reply.nil();
                } else {
                    reply.bulk(state.endpointOf(node));
                }
                reply.integer(SlotMap.port(node, call.session()));
                reply.bulk(node.getId());
                writeNodeMetadata(call, node);
            }
        }
    }

    /// Writes a node's metadata in CLUSTER SLOTS: its IP address and host name, unless that is the preferred endpoint,
    /// and its availability zone.
    private void writeNodeMetadata(Call call, NodeEntry node) {
        boolean showsHost = state.preferredEndpoint() != Endpoint.IP;
        boolean showsHostname = state.preferredEndpoint() != Endpoint.HOSTNAME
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

    private static List<Range> sortedRanges(SlotMap slots) {
        var ranges = new ArrayList<Range>();
        for (var shard : slots.shards()) {
            for (var range : shard.getSlotsList()) {
                ranges.add(new Range(range.getFirst(), range.getLast(), shard));
            }
        }
        ranges.sort((one, other) -> Integer.compare(one.first(), other.first()));
        return ranges;
    }

    private static List<NodeEntry> servingNodes(ShardEntry shard, SlotMap slots) {
        var nodes = new ArrayList<NodeEntry>();
        var master = slots.masterOf(shard);
        if (master != null) {
            nodes.add(master);
        }
        for (var id : shard.getReplicasList()) {
            var replica = slots.node(id);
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
        var slots = requireSlotMap();
        var reply = call.reply();
        reply.array(slots.shards().size());
        for (var shard : slots.shards()) {
            reply.map(2);
            reply.bulk("slots");
            reply.array(shard.getSlotsCount() * 2);
            for (var range : shard.getSlotsList()) {
                reply.integer(range.getFirst());
                reply.integer(range.getLast());
            }
            reply.bulk("nodes");
            var nodes = new ArrayList<NodeEntry>();
            var master = slots.masterOf(shard);
            if (master != null) {
                nodes.add(master);
            }
            shard.getReplicasList().stream()
                    .map(slots::node)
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
        boolean isSelf = node.getId().equals(ownNode.getId());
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
        reply.bulk(state.endpointOf(node));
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
            reply.bulk(isSelf && state.hasRestriction(ServingState.LOADING) ? "loading" : "online");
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
        var slots = requireSlotMap();
        var id = call.at(2).toString();
        var shard = slots.shardOfNode(id);
        if (shard == null) {
            throw CommandException.error("Unknown node " + id);
        }
        if (!shard.getMaster().equals(id)) {
            throw CommandException.error("The specified node is not a master");
        }
        call.reply().array(shard.getReplicasCount());
        for (var replica : shard.getReplicasList()) {
            var node = slots.node(replica);
            call.reply().bulk(node == null ? "" : ClusterText.lineWithoutSlots(node, slots, call.session()));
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
        var id = call.at(2).toString();
        var node = requireSlotMap().node(id);
        if (node == null) {
            throw CommandException.error("Unknown node " + id);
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
        if (!call.session().options().followsRedirects()) {
            requireSlotMap();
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
