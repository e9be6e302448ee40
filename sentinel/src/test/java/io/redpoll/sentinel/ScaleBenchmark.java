package io.redpoll.sentinel;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.redpoll.node.cluster.SentinelStreams;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.MapChanges;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.MapUpdate;
import io.redpoll.proto.rpc.NodeEntry;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The nodes for `benchmarks/scale`: many [fake nodes][FakeNode] in one process, each with a port of its own and with
/// the [SentinelStreams] of a real node. They have no data, and write nothing to disk.
///
/// The arguments are the number of nodes, the first port, and the ports of the sentinels. Each line of the input
/// is a command, and gets a line with the milliseconds that it took:
///
/// - `create` connects the nodes to the sentinels, and waits until all shards work and all nodes know that.
/// - `kill N` kills the masters of the next N shards, and waits until all other nodes know the new masters.
final class ScaleBenchmark {
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    private final List<HostAndPort> sentinels;
    private final List<StandIn> running = new ArrayList<>();
    private final Map<String, StandIn> byId = new HashMap<>();
    private final SharedReplies sharedReplies = new SharedReplies();
    private int killedShards;

    private ScaleBenchmark(int nodes, int firstPort, List<HostAndPort> sentinels) {
        this.sentinels = sentinels;
        for (int i = 0; i < nodes; i++) {
            var standIn = new StandIn(new FakeNode(i + 1, firstPort + i));
            running.add(standIn);
            byId.put(standIn.node.id(), standIn);
        }
    }

    public static void main(String[] arguments) throws IOException {
        var sentinels = Stream.of(arguments)
                .skip(2)
                .map(port -> new HostAndPort("127.0.0.1", Integer.parseInt(port)))
                .toList();
        var benchmark = new ScaleBenchmark(Integer.parseInt(arguments[0]), Integer.parseInt(arguments[1]), sentinels);
        var commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (var line = commands.readLine(); line != null; line = commands.readLine()) {
            long beganNs = System.nanoTime();
            if (line.equals("create")) {
                benchmark.create();
            } else {
                benchmark.kill(Integer.parseInt(line.substring("kill ".length())));
            }
            System.out.println(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs));
        }
        System.exit(0);
    }

    private void create() {
        running.forEach(standIn -> executor.execute(standIn.streams::maintainStreams));
        awaitAll(standIn -> standIn.map.getShardsCount() > 0
                && standIn.map.getShardsList().stream().allMatch(shard -> shard.getEpoch() > 0));
        awaitAll(standIn -> standIn.node.isMaster() || !standIn.node.masterId().isEmpty());
    }

    private void kill(int count) {
        var before = running.getFirst().map;
        var shards = IntStream.range(killedShards, killedShards + count).boxed().toList();
        killedShards += count;
        var victims = shards.stream()
                .map(shard -> standIn(before.getShards(shard).getMaster()))
                .toList();
        running.removeAll(victims);
        victims.forEach(victim -> Thread.startVirtualThread(victim::kill));
        awaitAll(standIn -> shards.stream().allMatch(shard -> {
            var master = standIn.map.getShards(shard).getMaster();
            return !master.equals(before.getShards(shard).getMaster())
                    && standIn(master).node.isMaster();
        }));
    }

    private StandIn standIn(String id) {
        return Objects.requireNonNull(byId.get(id));
    }

    private void awaitAll(Predicate<StandIn> holds) {
        for (var standIn : running) {
            while (!holds.test(standIn)) {
                LockSupport.parkNanos(POLL_NS);
            }
        }
    }

    private NettyChannelBuilder channelTo(HostAndPort sentinel) {
        return PeerChannels.anonymous()
                .builderFor(sentinel.host(), sentinel.port())
                .intercept(sharedReplies);
    }

    /// Parses equal replies, and applies equal changes of the map, only once. Real nodes do that on machines of their
    /// own. Here, a copy of the map for each node would stop all nodes for seconds.
    private static final class SharedReplies implements ClientInterceptor {
        private final Map<ByteString, Object> parsed = new ConcurrentHashMap<>();
        private final Map<Long, ClusterMap> maps = new ConcurrentHashMap<>();

        private Object withWholeMap(Object reply) {
            if (!(reply instanceof MapUpdate update) || !(update.hasMap() || update.hasChange())) {
                return reply;
            }
            var change = update.getChange();
            var map = update.hasMap()
                    ? update.getMap()
                    : MapChanges.apply(Objects.requireNonNull(maps.get(change.getAfter())), change);
            maps.put(map.getVersion(), map);
            return update.toBuilder().clearChange().setMap(map).build();
        }

        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            var sharing = new MethodDescriptor.Marshaller<R>() {
                @Override
                public InputStream stream(R reply) {
                    return method.streamResponse(reply);
                }

                @Override
                @SuppressWarnings("unchecked")
                public R parse(InputStream in) {
                    try {
                        return (R) parsed.computeIfAbsent(
                                UnsafeByteOperations.unsafeWrap(in.readNBytes(in.available())),
                                bytes -> withWholeMap(method.parseResponse(bytes.newInput())));
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
            };
            return next.newCall(
                    method.toBuilder(method.getRequestMarshaller(), sharing).build(), options);
        }
    }

    private final class StandIn implements SentinelStreams.Owner {
        final FakeNode node;
        final SentinelStreams streams =
                new SentinelStreams(this, ScaleBenchmark.this::channelTo, MonotonicClock.SYSTEM, executor);
        volatile ClusterMap map = ClusterMap.getDefaultInstance();

        StandIn(FakeNode node) {
            this.node = node;
        }

        void kill() {
            streams.close();
            node.kill();
        }

        @Override
        public NodeEntry ownNode() {
            return node.entry();
        }

        @Override
        public ClusterMap newestMap() {
            return map;
        }

        @Override
        public boolean isInCluster() {
            return map.getVersion() > 0;
        }

        @Override
        public List<HostAndPort> sentinelAddresses() {
            return sentinels;
        }

        @Override
        public List<HostAndPort> fallbackAddresses(int round) {
            return List.of();
        }

        @Override
        public void onMapReceived(ClusterMap next) {
            if (next.getVersion() > map.getVersion()) {
                map = next;
            }
        }
    }
}
