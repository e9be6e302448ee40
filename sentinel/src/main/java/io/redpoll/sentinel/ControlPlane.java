package io.redpoll.sentinel;

import io.grpc.Channel;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.proto.peer.PeerServices;
import io.redpoll.proto.rpc.AdviceReply;
import io.redpoll.proto.rpc.OpinionsReply;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.channel.Logins;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.control.AttachmentService;
import io.redpoll.sentinel.control.ControlService;
import io.redpoll.sentinel.control.MapWatchers;
import io.redpoll.sentinel.control.PeersService;
import io.redpoll.sentinel.control.SentinelRemoval;
import io.redpoll.sentinel.discovery.GroupDiscovery;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.event.SwitchMaster;
import io.redpoll.sentinel.failover.FailoverCounts;
import io.redpoll.sentinel.failover.ShardSupervisors;
import io.redpoll.sentinel.health.Health;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.raft.RaftTiming;
import io.redpoll.sentinel.rebalance.AutoRebalance;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// A sentinel without its port for Redis clients. Constructs every package with `new`, in order, and runs the event
/// loop.
public final class ControlPlane implements AutoCloseable {
    /// The pause between two runs while a shard needs attention.
    private static final long BUSY_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(20);

    /// The shortest pause between two runs, for each shard, because a run looks at all of them.
    private static final long PAUSE_NS_PER_SHARD = 40_000;

    private static final long CLOSE_MS_MAX = 1_000;

    /// Each refusal in an advice is a copy of a text that another process has chosen.
    private static final int ADVISED_REFUSALS_MAX = 20;

    private final String id;
    private final boolean isInNode;
    private final Events events;
    private final RpcChannels channels;
    private final GroupDiscovery discovery;
    private final Membership membership;
    private final ControlGroup group;
    private final Health health;
    private final ShardSupervisors supervisors;
    private final AutoRebalance rebalance;
    private final ControlService control;
    private final MapWatchers watchers;
    private final AttachmentService attachment;
    private final List<PeerServices> services = new CopyOnWriteArrayList<>();
    private final StateCharge charge = new StateCharge();
    private final MonotonicClock clock = MonotonicClock.SYSTEM;

    private volatile boolean closed;

    /// Whether the group has removed this sentinel and continues without it. Used only by the event loop.
    private boolean isRemoved;

    /// The next run of [#tick()]. Used only by the event loop.
    private @Nullable ScheduledFuture<?> next;

    /// When [#tick()] may run again. Used only by the event loop.
    private long pauseUntilNs = clock.nowNs();

    /// Whether [#tickSoon()] was called since the last run began.
    private final AtomicBoolean isTickRequested = new AtomicBoolean();

    /// Creates everything. The sentinel is in no group until [#start()].
    ///
    /// @param id the id of this sentinel, 40 hexadecimal digits
    /// @param server the server on which this sentinel offers its services; it is not closed
    /// @param tls the TLS context for connections to other processes
    /// @param onJoined called once this sentinel is a member of the group, so that it can propose the masters and
    ///     settings from its configuration file
    public ControlPlane(
            String id,
            Path directory,
            HostAndPort self,
            PeerServer server,
            Logins logins,
            TlsContext tls,
            InitialGroup initial,
            RaftTiming timing,
            Events events,
            Greeting onJoined) {
        this.id = id;
        this.isInNode = initial.origin() == InitialGroup.Origin.NODE;
        this.events = events;
        channels = new RpcChannels(this::entry, logins, tls);
        group = new ControlGroup(directory.resolve("raft"), self, server, this::channelTo, timing);
        channels.keepChannelsOf(group::state, StateLimits.PROCESS.nodesMax());
        watchers = new MapWatchers(id, () -> group.leader().isPresent());
        group.listen(watchers);
        if (isInNode) {
            group.listen(charge);
        }
        group.listen(new SwitchMaster(id, events));
        group.listen((before, after, entry) -> tickSoon());
        health = new Health(group::state, entry(), channels, events, clock, this::tickSoon);
        discovery =
                new GroupDiscovery(this::entry, initial.isDiscovered(), initial.known(), group, channels, tls, events);
        var counts = new FailoverCounts(System::currentTimeMillis);
        supervisors = new ShardSupervisors(group, channels, health, events, counts, discovery::authority, clock, id);
        rebalance = new AutoRebalance(group, health, channels, events, clock);
        control = new ControlService(group, supervisors, watchers, channels, events, this::advice);
        attachment = new AttachmentService(group, channels);
        membership = new Membership(
                this::entry, initial, group, channels, discovery, events, () -> offerControl(server), onJoined);
        group.listen(membership);
        services.add(server.offerServices(new PeersService(id, group, channels, this::opinions, control::newNodes)));
        channels.leases(supervisors.leases());
        channels.onHandOverRequest(control::handOver);
        channels.loop().execute(this::tick);
    }

    private SentinelEntry entry() {
        var self = group.self();
        return SentinelEntry.newBuilder()
                .setId(id)
                .setHost(self.host())
                .setPort(self.port())
                .setInNode(isInNode)
                .build();
    }

    private Channel channelTo(HostAndPort other) {
        return channels.sentinel(other.host(), other.port());
    }

    /// Until now, nodes and tools were refused, so that they ask a sentinel that has a group.
    private void offerControl(PeerServer server) {
        group.listen(new SentinelRemoval(group, id, events));
        services.add(server.offerServices(attachment, control));
    }

    /// Reads the data directory, or founds a group of one with the configured masters. Waits for no other sentinel.
    void prepare() throws IOException, InterruptedException {
        membership.prepare();
    }

    /// Finds the group in the background.
    void start() {
        membership.start();
    }

    /// Like [#start()], but first waits until the other sentinels have said whether there is a group. Closes this
    /// object if it fails.
    void startAfterSearch() throws IOException, InterruptedException {
        try {
            membership.prepare();
            membership.startRaft();
        } catch (IOException | InterruptedException | RuntimeException failed) {
            close();
            throw failed;
        }
        start();
    }

    /// Runs when this sentinel has become a member of the group. Repeated if the group did not answer.
    @FunctionalInterface
    public interface Greeting {
        void joined(ControlGroup group) throws IOException;
    }

    public String id() {
        return id;
    }

    public ControlGroup group() {
        return group;
    }

    public GroupDiscovery discovery() {
        return discovery;
    }

    public Health health() {
        return health;
    }

    public ShardSupervisors supervisors() {
        return supervisors;
    }

    public ControlService control() {
        return control;
    }

    public RpcChannels channels() {
        return channels;
    }

    boolean wasRemoved() {
        return membership.wasRemoved();
    }

    AttachmentService attachment() {
        return attachment;
    }

    private void tick() {
        if (closed) {
            return;
        }
        isTickRequested.set(false);
        long pauseNs = BUSY_PAUSE_NS;
        try {
            endIfRemoved();
            if (!isRemoved && group.leader().isEmpty()) {
                membership.locateSoon();
            }
            pauseNs = health.tick();
            boolean isBusy = supervisors.tick();
            pauseNs = isBusy ? Math.min(pauseNs, BUSY_PAUSE_NS) : pauseNs;
        } catch (RuntimeException | Error failure) { // an Error may pass, such as a lack of threads
            events.notice("nodes could not be checked, trying again: " + failure);
        }
        pauseUntilNs =
                clock.nowNs() + PAUSE_NS_PER_SHARD * group.state().shards().size();
        next = channels.loop().schedule(this::tick, pauseNs, TimeUnit.NANOSECONDS);
    }

    /// A planned tick would keep this whole sentinel in the heap for seconds.
    private void stopTicks() {
        var planned = next;
        if (planned != null) {
            planned.cancel(false);
        }
        health.close();
    }

    /// Disconnects the nodes if this sentinel was removed from the group. It gets no more changes of the map, so the
    /// nodes must get them from another sentinel.
    private void endIfRemoved() {
        if (!isRemoved && group.state().hasCluster() && membership.wasRemoved()) {
            isRemoved = true;
            events.notice("this sentinel is no longer in the group, and sends nodes to the others");
            watchers.end();
        }
    }

    /// Something has changed: runs now instead of at the next regular time.
    private void tickSoon() {
        if (isTickRequested.getAndSet(true)) {
            return;
        }
        channels.loop().execute(() -> {
            var planned = next;
            long remainingPauseNs = Math.max(0, pauseUntilNs - clock.nowNs());
            if (planned != null && planned.getDelay(TimeUnit.NANOSECONDS) > remainingPauseNs && planned.cancel(false)) {
                next = channels.loop().schedule(this::tick, remainingPauseNs, TimeUnit.NANOSECONDS);
            }
        });
    }

    private AdviceReply advice() {
        var self = "sentinel " + group.self();
        var advice = AdviceReply.newBuilder().setMoves(rebalance.advice());
        if (group.leader().isEmpty()) {
            advice.addFailoverProblems(
                    self + " is in no group with a leader, which needs more than half of the sentinels");
        }
        var refusals = new TreeMap<String, String>();
        var state = group.state();
        state.sentinels()
                .forEach(other -> refusals.put(other.getHost() + ":" + other.getPort(), health.refusal(other)));
        state.map()
                .getNodesList()
                .forEach(node -> refusals.put(node.getHost() + ":" + node.getPort(), health.refusal(node)));
        refusals.values().removeIf(String::isEmpty);
        refusals.keySet().stream()
                .limit(ADVISED_REFUSALS_MAX)
                .forEach(peer -> advice.addFailoverProblems(peer + " refuses " + self + ": " + refusals.get(peer)));
        if (refusals.size() > ADVISED_REFUSALS_MAX) {
            advice.addFailoverProblems((refusals.size() - ADVISED_REFUSALS_MAX) + " more processes refuse " + self);
        }
        return advice.build();
    }

    private OpinionsReply opinions() {
        return OpinionsReply.newBuilder()
                .setSentinelId(id)
                .addAllDown(health.down())
                .setTerm(group.term())
                .setLeader(group.leader().map(HostAndPort::toString).orElse(""))
                .build();
    }

    @Override
    public void close() throws IOException {
        closed = true;

        charge.close();
        rebalance.close();
        watchers.close();
        services.forEach(PeerServices::close);
        channels.loop().submit(this::stopTicks).awaitUninterruptibly(CLOSE_MS_MAX);
        channels.close();
        membership.close();
    }
}
