package io.redpoll.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.cli.terminal.Terminal;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.CreateCluster;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.ShardEntry;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringReader;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/// Four fake nodes and a fake sentinel, and `cluster-cli` in this process to use them.
final class FakeCluster implements AutoCloseable {
    final List<FakeNode> nodes = new ArrayList<>();
    final FakeSentinel sentinel;

    /// What the last command has printed.
    String screen = "";

    /// Starts the nodes, which are not in a cluster yet.
    FakeCluster() {
        try {
            sentinel = new FakeSentinel();
            sentinel.onProposal = this::applyCreation;
            for (char digit : "abcd".toCharArray()) {
                var node = new FakeNode(digit);
                node.sentinels = sentinel.address().displayText();
                nodes.add(node);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    FakeNode node(int index) {
        return nodes.get(index);
    }

    /// Runs `cluster-cli` with this text as its input, and returns the exit code.
    int run(String input, String... args) {
        var out = new StringWriter();
        var writer = new PrintWriter(out);
        int code = ClusterCli.run(new Terminal(writer, writer, new StringReader(input), false), args);
        screen = out.toString();
        return code;
    }

    String at(int node) {
        return nodes.get(node).address().displayText();
    }

    /// Creates two shards: nodes 0 and 1 are masters, 2 and 3 their replicas.
    void create() {
        assertEquals(0, run("", "create", at(0), at(1), at(2), at(3), "--replicas", "1", "--yes"), () -> screen);
    }

    /// Lists the sentinels inside these nodes in the map, and gives that map to all nodes.
    void runSentinelsIn(int... hosts) {
        var map = sentinel.map.toBuilder().clearSentinels();
        for (int host : hosts) {
            map.addSentinels(
                    SentinelEntry.newBuilder().setId(nodes.get(host).id()).setInNode(true));
        }
        sentinel.map = map.build();
        nodes.forEach(node -> node.status = node.status.toBuilder().setMap(map).build());
    }

    /// Marks these nodes as down in the map, and makes the fake sentinel accept requests to remove nodes.
    void markAsDown(Integer... down) {
        var map = sentinel.map.toBuilder();
        for (int node : down) {
            map.getNodesBuilderList().stream()
                    .filter(entry -> entry.getId().equals(nodes.get(node).id()))
                    .forEach(entry -> entry.setFailing(true));
        }
        sentinel.map = map.build();
        sentinel.onProposal = proposal -> {
            var left = sentinel.map.getNodesList().stream()
                    .filter(node -> !node.getId().equals(proposal.getForget().getNodeId()))
                    .toList();
            sentinel.map =
                    sentinel.map.toBuilder().clearNodes().addAllNodes(left).build();
            return ProposalReply.newBuilder().setAccepted(true).build();
        };
    }

    /// Immediately does everything that real sentinels and nodes would do to create a cluster.
    ProposalReply applyCreation(Proposal proposal) {
        sentinel.map = map(proposal.getCreate());
        var routes = new ArrayList<Object>();
        for (var shard : sentinel.map.getShardsList()) {
            for (var node : nodes) {
                boolean isMaster = node.id().equals(shard.getMaster());
                if (isMaster) {
                    var range = shard.getSlots(0);
                    routes.add(route(range.getFirst(), range.getLast(), node));
                    node.status = node.status.toBuilder().setRole(Role.MASTER).build();
                } else if (shard.getReplicasList().contains(node.id())) {
                    node.status = node.status.toBuilder().setLinkUp(true).build();
                }
            }
        }
        nodes.forEach(node -> node.slots = routes);
        return ProposalReply.newBuilder().setAccepted(true).setMap(sentinel.map).build();
    }

    static ClusterMap map(CreateCluster creation) {
        var map = ClusterMap.newBuilder().setVersion(1);
        for (var shard : creation.getShardsList()) {
            var entry = ShardEntry.newBuilder()
                    .setName("shard-" + (map.getShardsCount() + 1))
                    .setEpoch(1)
                    .setMaster(shard.getMaster().getId())
                    .addAllSlots(shard.getSlotsList());
            map.addNodes(shard.getMaster());
            shard.getReplicasList().forEach(replica -> {
                map.addNodes(replica);
                entry.addReplicas(replica.getId());
            });
            map.addShards(entry);
        }
        return map.build();
    }

    static List<?> route(int first, int last, FakeNode master) {
        return List.of(
                (long) first,
                (long) last,
                List.of("127.0.0.1", (long) master.address().port(), master.id()));
    }

    void joinAndFill(int node) {
        nodes.get(node).status =
                nodes.get(node).status.toBuilder().setShardId("s").setKeys(7).build();
    }

    @Override
    public void close() throws IOException {
        sentinel.close();
        for (var node : nodes) {
            node.close();
        }
    }
}
