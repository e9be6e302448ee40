package io.redpoll.node.bus;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Publication;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A cluster of three nodes: a master with a replica, and another master. No node is promoted, because publishing
/// does not need a master. Shard messages are published on the replica here.
@Tag("slow")
class BusTest {
    private static final int MASTER = 0;
    private static final int REPLICA = 1;
    private static final int OTHER = 2;

    @TempDir
    Path directory;

    private final int[] ports = {Ports.take(), Ports.take(), Ports.take()};
    private final int sentinelPort = Ports.take(1);
    private final List<Node> nodes = new ArrayList<>();
    private final List<RespClient> peers = new ArrayList<>();
    private FakeControl control;

    @BeforeEach
    void start() throws IOException {
        control = new FakeControl(sentinelPort);
        var map = ClusterMap.newBuilder().setVersion(1);
        var ids = new ArrayList<String>();
        for (int i = 0; i < ports.length; i++) {
            nodes.add(node(i));
            ids.add(peer(i).ask("CLUSTER MYID").substring(1));
            map.addNodes(NodeEntry.newBuilder()
                    .setId(ids.get(i))
                    .setHost("127.0.0.1")
                    .setPort(ports[i])
                    .setPeerPort(ports[i]));
        }
        map.addShards(shard(1, ids.get(MASTER), 0, 8191).addReplicas(ids.get(REPLICA)));
        send(map.build(), 8192);
        // A node shows this map only when it has taken its role from the first one.
        map.setVersion(2).addShards(shard(2, ids.get(OTHER), 8192, HashSlot.COUNT - 1));
        send(map.build(), HashSlot.COUNT);
    }

    private void send(ClusterMap map, int slots) throws IOException {
        control.send(map);
        for (int i = 0; i < ports.length; i++) {
            var peer = peer(i);
            Await.until("the map", () -> peer.ask("CLUSTER INFO").contains("cluster_slots_assigned:" + slots));
        }
    }

    private static ShardEntry.Builder shard(int number, String master, int first, int last) {
        return ShardEntry.newBuilder()
                .setId(Integer.toString(number).repeat(40))
                .setName("shard-" + number)
                .setMaster(master)
                .addSlots(SlotRange.newBuilder().setFirst(first).setLast(last));
    }

    private Node node(int index) throws IOException {
        return TestServers.start(
                "--port",
                "" + ports[index],
                "--dir",
                Files.createDirectories(directory.resolve("node-" + index)).toString(),
                "--cluster-enabled",
                "yes",
                "--cluster-sentinels",
                "127.0.0.1:" + sentinelPort);
    }

    private RespClient peer(int index) throws IOException {
        var peer = new RespClient(ports[index]);
        peers.add(peer);
        return peer;
    }

    @AfterEach
    void stop() throws IOException {
        for (var peer : peers) {
            peer.close();
        }
        nodes.forEach(Node::close);
        control.close();
    }

    private RespClient listener(int index, String subscription, String confirmed) throws IOException {
        var peer = peer(index);
        assertEquals(confirmed, peer.ask(subscription));
        return peer;
    }

    @Test
    void messageReachesSubscribersOnAllNodes() throws IOException {
        var listeners = new ArrayList<RespClient>();
        for (int i = 0; i < ports.length; i++) {
            listeners.add(listener(i, "SUBSCRIBE news", "[$subscribe, $news, :1]"));
        }
        var byPattern = listener(OTHER, "PSUBSCRIBE n?ws", "[$psubscribe, $n?ws, :1]");
        for (int from = 0; from < ports.length; from++) {
            assertEquals(from == OTHER ? ":2" : ":1", peer(from).ask("PUBLISH news from" + from));
            for (var listener : listeners) {
                assertEquals("[$message, $news, $from" + from + "]", listener.read());
            }
            assertEquals("[$pmessage, $n?ws, $news, $from" + from + "]", byPattern.read());
        }
    }

    /// The first messages wait for the connection.
    @Test
    void messagesOfOnePublisherArriveInOrder() throws IOException {
        var listener = listener(OTHER, "SUBSCRIBE news", "[$subscribe, $news, :1]");
        var publisher = peer(MASTER);
        for (int i = 0; i < 1000; i++) {
            publisher.send("PUBLISH news " + i);
        }
        for (int i = 0; i < 1000; i++) {
            assertEquals(":0", publisher.read());
            assertEquals("[$message, $news, $" + i + "]", listener.read());
        }
        Await.infoContains(publisher, "cluster", "cluster_bus_links:2");
        assertTrue(peer(OTHER).ask("INFO cluster").contains("cluster_bus_links:0"), "it has published nothing");
    }

    /// `{k}` is in slot 7629, which belongs to the first shard.
    @Test
    void shardMessageStaysInItsShard() throws IOException {
        var inShard = listener(REPLICA, "SSUBSCRIBE {k}", "[$ssubscribe, ${k}, :1]");
        var elsewhere = listener(OTHER, "SUBSCRIBE {k}", "[$subscribe, ${k}, :1]");
        assertEquals("-MOVED 7629 127.0.0.1:" + ports[MASTER], peer(OTHER).ask("SPUBLISH {k} lost"));
        var atReplica = peer(REPLICA);
        assertEquals(":1", atReplica.ask("SPUBLISH {k} here"));
        assertEquals("[$smessage, ${k}, $here]", inShard.read());
        assertEquals(":0", atReplica.ask("PUBLISH {k} all"));
        assertEquals("[$message, ${k}, $all]", elsewhere.read(), "nothing else came before");
    }

    /// Nothing was published while the node was down, so the publisher has no reason to drop a message.
    @Test
    void firstMessageReachesANodeThatWasRestarted() throws IOException {
        nodes.remove(OTHER).close();
        nodes.add(node(OTHER));
        var back = listener(OTHER, "SUBSCRIBE news", "[$subscribe, $news, :1]");
        assertEquals(":0", peer(MASTER).ask("PUBLISH news first"));
        assertEquals("[$message, $news, $first]", back.read());
    }

    @Test
    void deadNodeBlocksNoPublisherAndGetsMessagesAfterItsRestart() throws IOException {
        var listener = listener(REPLICA, "SUBSCRIBE news", "[$subscribe, $news, :1]");
        nodes.remove(OTHER).close();
        var publisher = peer(MASTER);
        Await.until("a message is lost", () -> {
            assertEquals(":0", publisher.ask("PUBLISH news x"));
            assertEquals("[$message, $news, $x]", listener.read());
            return !publisher.ask("INFO cluster").contains("cluster_bus_messages_dropped:0\\r");
        });
        nodes.add(node(OTHER));
        var back = listener(OTHER, "SUBSCRIBE news", "[$subscribe, $news, :1]");
        Await.until("a message arrives", () -> {
            publisher.ask("PUBLISH news again");
            return !back.isSilentFor(100);
        });
        assertEquals("[$message, $news, $again]", back.read());
    }

    @Test
    void messagesAreDroppedWhileTheHeapHasNoRoomForAConnection() throws IOException {
        var subscriber = listener(OTHER, "SUBSCRIBE news", "[$subscribe, $news, :1]");
        var publisher = peer(MASTER);
        var heap = HeapBudget.COMMANDS.openAccount();
        heap.forceCharge(heap.bytesMax());
        try {
            Await.until("a message is dropped", () -> {
                publisher.ask("PUBLISH news early");
                return publisher.infoNumber("cluster_bus_messages_dropped") > 0;
            });
        } finally {
            heap.release(heap.bytesMax());
        }

        Await.until("a message arrives", () -> {
            publisher.ask("PUBLISH news late");
            return subscriber.ask("PING").startsWith("[$message");
        });
    }

    @Test
    @Needs(TIME)
    void messagesQueuedForABusyEventLoopCountTowardsMemory() throws Exception {
        int count = 500;
        var subscriber = listener(OTHER, "SUBSCRIBE news", "[$subscribe, $news, :1]");
        var publisher = peer(MASTER);
        publisher.ask("PUBLISH news first");
        subscriber.read();
        Await.infoContains(publisher, "cluster", "cluster_bus_links:2");
        long before = HeapBudget.COMMANDS.usedBytes();
        var busy = new CompletableFuture<@Nullable Void>();
        PeerChannels.nextEventLoop().parent().forEach(loop -> loop.execute(busy::join));

        try {
            for (int i = 0; i < count; i++) {
                publisher.ask("PUBLISH news " + i);
            }
            Await.until("the messages are charged", () -> HeapBudget.COMMANDS.usedBytes() - before > 200L * count);
        } finally {
            busy.complete(null);
        }

        for (int i = 0; i < count; i++) {
            assertEquals("[$message, $news, $" + i + "]", subscriber.read());
        }
    }

    @Test
    @Rotates
    void deliveredMessagesAreNotKeptInTheHeap() throws Exception {
        int count = 2_000;
        var subscriber = listener(OTHER, "SUBSCRIBE \"\"", "[$subscribe, $, :1]");
        var publisher = peer(MASTER);

        for (int i = 0; i < count; i++) {
            publisher.ask("PUBLISH \"\" \"\"");
            assertEquals("[$message, $, $]", subscriber.read());
        }

        assertTrue(liveInstances(Publication.class) < count / 2);
    }

    private static long liveInstances(Class<?> type) throws JMException {
        var histogram = (String) ManagementFactory.getPlatformMBeanServer()
                .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        "gcClassHistogram",
                        new Object[] {null},
                        new String[] {String[].class.getName()});
        return Pattern.compile("(\\d+) +\\d+ +" + type.getName() + "\n")
                .matcher(histogram)
                .results()
                .mapToLong(line -> Long.parseLong(line.group(1)))
                .findFirst()
                .orElseThrow();
    }
}
