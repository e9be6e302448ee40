package io.redpoll.sentinel.discovery;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.channel.ThrottledClient;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.raft.Peer;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// Publishes and receives hello messages on every monitored master and its replicas. Safe for use by any thread.
///
/// Every client of a node can publish such messages. So a sender is only a hint where to look for a sentinel, and only
/// a few are kept.
final class HelloChannels implements AutoCloseable {
    static final long PUBLISH_PERIOD_MS = 1_000;

    /// A subscriber gets its own messages, too, so a longer silence means that the connection is lost.
    private static final int READ_TIMEOUT_MS = 5_000;

    /// Redis Sentinel publishes every 2 s.
    private static final long REDIS_HELLO_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(10);

    /// All names under which a node is monitored share its connections. Otherwise each message would arrive once for
    /// each name.
    ///
    /// @param subscribeCommand the node's name for SUBSCRIBE
    /// @param publishCommand the node's name for PUBLISH
    private record Node(
            String host, int port, String user, String password, String subscribeCommand, String publishCommand) {}

    private final String sentinelId;
    private final ControlGroup group;
    private final RpcChannels channels;
    private final TlsContext tls;
    private final Events events;
    private final SenderSample helloSenderSample = new SenderSample(new SecureRandom());

    @GuardedBy("this")
    private final Map<Node, Link> linksByNode = new HashMap<>();

    @GuardedBy("this")
    private boolean isClosed;

    HelloChannels(String sentinelId, ControlGroup group, RpcChannels channels, TlsContext tls, Events events) {
        this.sentinelId = sentinelId;
        this.group = group;
        this.channels = channels;
        this.tls = tls;
        this.events = events;
    }

    /// Connects to the nodes of these shards, and disconnects from all others.
    synchronized void updateConnections(List<Shard> shards) {
        var masterNamesByNode = new HashMap<Node, Set<String>>();
        for (var shard : isClosed ? List.<Shard>of() : shards) {
            for (var nodeEntry : shard.nodes()) {
                masterNamesByNode
                        .computeIfAbsent(toNode(shard, nodeEntry), _ -> new HashSet<>())
                        .add(shard.name());
            }
        }
        linksByNode.entrySet().stream()
                .filter(link -> !masterNamesByNode.containsKey(link.getKey()))
                .forEach(link -> link.getValue().publishAndReceiveThreads.forEach(Thread::interrupt));
        linksByNode.keySet().retainAll(masterNamesByNode.keySet());
        masterNamesByNode.forEach((node, masters) ->
                linksByNode.computeIfAbsent(node, _ -> new Link(node, masters)).masterNames = masters);
    }

    private Node toNode(Shard shard, NodeEntry nodeEntry) {
        return new Node(
                nodeEntry.getHost(),
                nodeEntry.getPeerPort(),
                shard.directives().authUser(),
                shard.directives().authPass(),
                channels.renamedCommandName(shard.name(), "SUBSCRIBE"),
                channels.renamedCommandName(shard.name(), "PUBLISH"));
    }

    /// The senders since the last call, or a sample of them.
    List<Peer> drainHelloSenders() {
        return helloSenderSample.drain();
    }

    /// Whether Redis Sentinels monitor this master, too.
    synchronized boolean hasRedisSentinels(String masterName) {
        long nowNs = System.nanoTime();
        return linksByNode.values().stream()
                .anyMatch(link -> link.masterNames.contains(masterName)
                        && nowNs - link.lastRedisSentinelHelloAtNs < REDIS_HELLO_TIMEOUT_NS);
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        updateConnections(List.of());
    }

    @FunctionalInterface
    private interface Conversation {
        void runWith(ThrottledClient client) throws IOException, InterruptedException;
    }

    /// The two connections to one node.
    private final class Link {
        final Node node;
        final List<Thread> publishAndReceiveThreads;
        volatile Set<String> masterNames;
        volatile long lastRedisSentinelHelloAtNs = System.nanoTime() - REDIS_HELLO_TIMEOUT_NS;

        private final AtomicBoolean hasWarnedOfNoPermission = new AtomicBoolean();

        Link(Node node, Set<String> masterNames) {
            this.node = node;
            this.masterNames = masterNames;
            publishAndReceiveThreads = List.of(
                    Thread.ofVirtual()
                            .name("hello from " + node.host())
                            .start(() -> runWithReconnect(this::receiveHellos)),
                    Thread.ofVirtual()
                            .name("hello to " + node.host())
                            .start(() -> runWithReconnect(this::publishHellos)));
        }

        private void runWithReconnect(Conversation conversation) {
            try {
                while (true) {
                    try (var client = new ThrottledClient(node.host(), node.port(), tls, READ_TIMEOUT_MS)
                            .authenticate(node.user(), node.password())) {
                        // A master in strict mode holds its replies while it lacks replicas.
                        client.sendAndReadReply("CLIENT", "STRICT", "off");
                        conversation.runWith(client);
                    } catch (IOException unanswered) {
                        // The health checks report a node that does not answer.
                    }
                    Thread.sleep(PUBLISH_PERIOD_MS / 2);
                }
            } catch (InterruptedException interrupted) {
                // The node is no longer monitored.
            }
        }

        private void receiveHellos(ThrottledClient client) throws IOException {
            throwIfError(client.sendAndReadReply(node.subscribeCommand(), SentinelHello.CHANNEL));
            while (!Thread.currentThread().isInterrupted()) {
                var message = client.readReply();
                var helloText = message.isEmpty() ? "" : message.getLast();
                if (SentinelHello.isFromRedisSentinel(helloText)) {
                    lastRedisSentinelHelloAtNs = System.nanoTime();
                }
                SentinelHello.parseSender(helloText).ifPresent(helloSenderSample::add);
            }
        }

        private void publishHellos(ThrottledClient client) throws IOException, InterruptedException {
            while (true) {
                for (var masterName : masterNames) {
                    var shard = group.state().shard(masterName);
                    if (shard.isPresent()) {
                        var hello = SentinelHello.format(sentinelId, group.selfAsPeer(), shard.get());
                        throwIfError(client.sendAndReadReply(node.publishCommand(), SentinelHello.CHANNEL, hello));
                    }
                }
                Thread.sleep(PUBLISH_PERIOD_MS);
            }
        }

        private void throwIfError(String reply) throws IOException {
            if (reply.startsWith("-NOPERM") && !hasWarnedOfNoPermission.getAndSet(true)) {
                events.logNotice("Cannot find other sentinels through " + node.host() + ":" + node.port() + ": "
                        + reply.substring(1) + ". Give the user of sentinel auth-user +publish +subscribe &"
                        + SentinelHello.CHANNEL + ", or set sentinel peers");
            }
            if (reply.startsWith("-")) {
                throw new IOException(reply);
            }
        }
    }
}
