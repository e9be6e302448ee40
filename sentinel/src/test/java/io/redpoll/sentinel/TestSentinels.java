package io.redpoll.sentinel;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.Configure;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.CreateCluster;
import io.redpoll.proto.rpc.NewShard;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.proto.rpc.SlotRange;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.event.SentinelLog;
import io.redpoll.sentinel.raft.RaftTiming;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

/// Three sentinels and fake nodes in this process, connected by real sockets.
final class TestSentinels implements AutoCloseable {
    /// Shorter than the default, and still long enough for a busy machine.
    private static final RaftTiming TIMING = new RaftTiming(400, 700);

    static final int DOWN_AFTER_MS = 600;
    private static final SentinelLog LOG = new SentinelLog(System.out, Clock.system(ZoneId.systemDefault()));

    static {
        LOG.redirectLibraryLogs();
    }

    /// The addresses of the sentinels, unless a test starts them elsewhere.
    final List<HostAndPort> members;

    /// The port of the first node of a cluster. The others have the next ones.
    final int nodePort = Ports.take(4);

    /// All events of all sentinels, each with its message.
    final Collection<String> events = new ConcurrentLinkedQueue<>();

    private final Path directory;
    private final Map<Integer, ControlPlane> running = new ConcurrentHashMap<>();
    private final Map<Integer, PeerPort> ports = new ConcurrentHashMap<>();
    private final List<FakeNode> nodes = new ArrayList<>();

    TestSentinels(Path directory) {
        this.directory = directory;
        int port = Ports.take(3);
        members = IntStream.range(port, port + 3)
                .mapToObj(each -> new HostAndPort("127.0.0.1", each))
                .toList();
    }

    /// Starts all sentinels, and returns when they have a leader.
    void startAll() throws Exception {
        inParallel(List.of(0, 1, 2), this::start);
        Await.until(
                "a leader, and all have joined",
                () -> all().stream()
                                .allMatch(sentinel -> sentinel.controlGroup()
                                                .state()
                                                .sentinels()
                                                .size()
                                        == 3)
                        && all().stream()
                                .anyMatch(sentinel -> sentinel.controlGroup().isLeader()));
    }

    void start(int index) throws IOException, InterruptedException {
        start(index, members.get(index), members);
    }

    /// @param self the address of this sentinel
    /// @param group the addresses in its configuration
    void start(int index, HostAndPort self, List<HostAndPort> group) throws IOException, InterruptedException {
        var told = new Events(LOG);
        told.subscribe((event, message) -> events.add(event + " " + message));
        var port = new PeerPort(self);
        ports.put(index, port);
        var started = new ControlPlane(
                id(index),
                directory(index),
                self,
                port.server(),
                new EmbeddedSentinels.NodeLogin(PeerChannels.anonymous()),
                new TlsContext(),
                InitialGroup.withListedMembers(InitialGroup.Origin.CONFIGURATION, () -> group, List.of()),
                TIMING,
                told,
                joined -> {});
        started.searchForGroupAndStart();
        running.put(index, started);
    }

    static String id(int index) {
        return String.format("%040x", 100 + index);
    }

    Path directory(int index) {
        return directory.resolve("sentinel-" + index);
    }

    /// Stops the sentinels in parallel, because Ratis needs up to a second to close its log.
    void stopAll() throws Exception {
        inParallel(List.copyOf(running.keySet()), this::stop);
    }

    @FunctionalInterface
    private interface Step {
        void run(int index) throws Exception;
    }

    private static void inParallel(List<Integer> indexes, Step step) throws Exception {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var steps = indexes.stream()
                    .map(index -> threads.submit(() -> {
                        step.run(index);
                        return index;
                    }))
                    .toList();
            for (var result : steps) {
                result.get();
            }
        }
    }

    void stop(int index) throws IOException {
        Objects.requireNonNull(ports.remove(index)).close();
        Objects.requireNonNull(running.remove(index)).close();
    }

    /// The running sentinels.
    Collection<ControlPlane> all() {
        return running.values();
    }

    ControlPlane any() {
        return all().iterator().next();
    }

    ControlPlane get(int index) {
        return Objects.requireNonNull(running.get(index));
    }

    /// The index of the sentinel that leads the group. Waits if there is an election.
    int leaderIndex() {
        return Await.resultOf(
                "a leader",
                () -> running.entrySet().stream()
                        .filter(entry -> entry.getValue().controlGroup().isLeader())
                        .findFirst()
                        .orElseThrow()
                        .getKey());
    }

    /// Creates two shards: nodes 0 and 1 are masters, 2 and 3 their replicas.
    List<FakeNode> createCluster() throws IOException {
        for (int i = 0; i < 4; i++) {
            node(i + 1, nodePort + i);
        }
        var create = CreateCluster.newBuilder();
        for (int i = 0; i < 2; i++) {
            create.addShards(NewShard.newBuilder()
                    .setMaster(nodes.get(i).entry())
                    .addReplicas(nodes.get(i + 2).entry())
                    .addSlots(SlotRange.newBuilder().setFirst(i * 8192).setLast(i * 8192 + 8191)));
        }
        configure(ControlState.ALL_SHARDS_NAME);
        var reply = any().controlService()
                .propose(Proposal.newBuilder().setCreate(create).build());
        assertTrue(reply.getAccepted(), reply.getReason());
        assertEquals(2, reply.getMap().getShardsCount());
        return nodes;
    }

    /// Starts a node that is closed with the sentinels.
    FakeNode node(int number, int port) {
        var node = new FakeNode(number, port);
        nodes.add(node);
        return node;
    }

    /// Configures a shard so that the sentinels notice quickly when its master is down.
    ///
    /// @param name the name of the shard
    void configure(String name) throws IOException {
        configure(name, DOWN_AFTER_MS);
    }

    void configure(String name, int downAfterMs) throws IOException {
        propose(ControlEntry.newBuilder()
                .setConfigure(Configure.newBuilder()
                        .setName(name)
                        .setSettings(Settings.newBuilder().setDownAfterMs(downAfterMs))));
    }

    void propose(ControlEntry.Builder entry) throws IOException {
        var outcome = any().controlGroup().commitAndAwaitApplied(entry);
        assertTrue(outcome.getAccepted(), outcome.getReason());
    }

    ClusterMap map() {
        return any().controlGroup().state().map();
    }

    Shard shard(String name) {
        return any().controlGroup().state().shard(name).orElseThrow();
    }

    /// Whether the node is down for every sentinel.
    boolean allSeeDown(FakeNode node) {
        return running.values().stream()
                .allMatch(sentinel -> sentinel.healthMonitor().down().contains(node.id()));
    }

    /// Whether the node is up for every sentinel.
    boolean allSeeUp(FakeNode node) {
        return running.values().stream()
                .noneMatch(sentinel -> sentinel.healthMonitor().down().contains(node.id()));
    }

    /// How many events begin with this text.
    long count(String prefix) {
        return events.stream().filter(event -> event.startsWith(prefix)).count();
    }

    @Override
    public void close() {
        assertDoesNotThrow(this::stopAll);
        ports.values().forEach(PeerPort::close);
        nodes.forEach(FakeNode::close);
    }
}
