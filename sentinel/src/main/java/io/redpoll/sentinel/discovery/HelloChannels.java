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
    static final long PERIOD_MS = 1_000;

    /// A subscriber gets its own messages, too, so a longer silence means that the connection is lost.
    private static final int SILENCE_MS_MAX = 5_000;

    /// Redis Sentinel publishes every 2 s.
    private static final long REDIS_SILENCE_NS_MAX = TimeUnit.SECONDS.toNanos(10);

    /// All names under which a node is monitored share its connections. Otherwise each message would arrive once for
    /// each name.
    ///
    /// @param subscribe the node's name for SUBSCRIBE
    /// @param publish the node's name for PUBLISH
    private record Node(String host, int port, String user, String password, String subscribe, String publish) {}

    private final String id;
    private final ControlGroup group;
    private final RpcChannels channels;
    private final TlsContext tls;
    private final Events events;
    private final SenderSample senders = new SenderSample(new SecureRandom());

    @GuardedBy("this")
    private final Map<Node, Link> links = new HashMap<>();

    @GuardedBy("this")
    private boolean isClosed;

    HelloChannels(String id, ControlGroup group, RpcChannels channels, TlsContext tls, Events events) {
        this.id = id;
        this.group = group;
        this.channels = channels;
        this.tls = tls;
        this.events = events;
    }

    /// Connects to the nodes of these shards, and disconnects from all others.
    synchronized void follow(List<Shard> shards) {
        var wanted = new HashMap<Node, Set<String>>();
        for (var shard : isClosed ? List.<Shard>of() : shards) {
            for (var entry : shard.nodes()) {
                wanted.computeIfAbsent(node(shard, entry), _ -> new HashSet<>()).add(shard.name());
            }
        }
        links.entrySet().stream()
                .filter(link -> !wanted.containsKey(link.getKey()))
                .forEach(link -> link.getValue().threads.forEach(Thread::interrupt));
        links.keySet().retainAll(wanted.keySet());
        wanted.forEach((node, masters) -> links.computeIfAbsent(node, _ -> new Link(node, masters)).masters = masters);
    }

    private Node node(Shard shard, NodeEntry entry) {
        return new Node(
                entry.getHost(),
                entry.getPeerPort(),
                shard.directives().authUser(),
                shard.directives().authPass(),
                channels.commandName(shard.name(), "SUBSCRIBE"),
                channels.commandName(shard.name(), "PUBLISH"));
    }

    /// The senders since the last call, or a sample of them.
    List<Peer> takeSenders() {
        return senders.take();
    }

    /// Whether Redis Sentinels monitor this master, too.
    synchronized boolean hasRedisSentinels(String master) {
        long nowNs = System.nanoTime();
        return links.values().stream()
                .anyMatch(link -> link.masters.contains(master) && nowNs - link.redisHeardNs < REDIS_SILENCE_NS_MAX);
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        follow(List.of());
    }

    @FunctionalInterface
    private interface Conversation {
        void run(ThrottledClient client) throws IOException, InterruptedException;
    }

    /// The two connections to one node.
    private final class Link {
        final Node node;
        final List<Thread> threads;
        volatile Set<String> masters;
        volatile long redisHeardNs = System.nanoTime() - REDIS_SILENCE_NS_MAX;

        private final AtomicBoolean hasWarned = new AtomicBoolean();

        Link(Node node, Set<String> masters) {
            this.node = node;
            this.masters = masters;
            threads = List.of(
                    Thread.ofVirtual().name("hello from " + node.host()).start(() -> repeat(this::subscribe)),
                    Thread.ofVirtual().name("hello to " + node.host()).start(() -> repeat(this::publish)));
        }

        private void repeat(Conversation conversation) {
            try {
                while (true) {
                    try (var client = new ThrottledClient(node.host(), node.port(), tls, SILENCE_MS_MAX)
                            .authenticate(node.user(), node.password())) {
                        // A master in strict mode holds its replies while it lacks replicas.
                        client.ask("CLIENT", "STRICT", "off");
                        conversation.run(client);
                    } catch (IOException unanswered) {
                        // The health checks report a node that does not answer.
                    }
                    Thread.sleep(PERIOD_MS / 2);
                }
            } catch (InterruptedException end) {
                // The node is no longer monitored.
            }
        }

        private void subscribe(ThrottledClient client) throws IOException {
            check(client.ask(node.subscribe(), SentinelHello.CHANNEL));
            while (!Thread.currentThread().isInterrupted()) {
                var message = client.next();
                var text = message.isEmpty() ? "" : message.getLast();
                if (SentinelHello.isOfRedis(text)) {
                    redisHeardNs = System.nanoTime();
                }
                SentinelHello.sender(text).ifPresent(senders::add);
            }
        }

        private void publish(ThrottledClient client) throws IOException, InterruptedException {
            while (true) {
                for (var master : masters) {
                    var shard = group.state().shard(master);
                    if (shard.isPresent()) {
                        var hello = SentinelHello.text(id, group.selfAsPeer(), shard.get());
                        check(client.ask(node.publish(), SentinelHello.CHANNEL, hello));
                    }
                }
                Thread.sleep(PERIOD_MS);
            }
        }

        private void check(String reply) throws IOException {
            if (reply.startsWith("-NOPERM") && !hasWarned.getAndSet(true)) {
                events.notice("Cannot find other sentinels through " + node.host() + ":" + node.port() + ": "
                        + reply.substring(1) + ". Give the user of sentinel auth-user +publish +subscribe &"
                        + SentinelHello.CHANNEL + ", or set sentinel peers");
            }
            if (reply.startsWith("-")) {
                throw new IOException(reply);
            }
        }
    }
}
