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
    private static final long BUSY_TICK_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(20);

    /// The shortest pause between two runs, for each shard, because a run looks at all of them.
    private static final long TICK_PAUSE_NS_PER_SHARD = 40_000;

    private static final long CLOSE_TIMEOUT_MS = 1_000;

    /// Each refusal in an advice is a copy of a text that another process has chosen.
    private static final int REFUSALS_PER_ADVICE_MAX = 20;

    private final String sentinelId;
    private final boolean isEmbeddedInNode;
    private final Events events;
    private final RpcChannels channels;
    private final GroupDiscovery discovery;
    private final Membership membership;
    private final ControlGroup group;
    private final Health health;
    private final ShardSupervisors supervisors;
    private final AutoRebalance autoRebalance;
    private final ControlService controlService;
    private final MapWatchers mapWatchers;
    private final AttachmentService attachmentService;
    private final List<PeerServices> offeredServices = new CopyOnWriteArrayList<>();
    private final StateCharge stateHeapAccounting = new StateCharge();
    private final MonotonicClock clock = MonotonicClock.SYSTEM;

    private volatile boolean isClosed;

    /// Whether the group has removed this sentinel and continues without it. Used only by the event loop.
    private boolean isRemoved;

    /// The next run of [#tick()]. Used only by the event loop.
    private @Nullable ScheduledFuture<?> nextTick;

    /// When [#tick()] may run again. Used only by the event loop.
    private long nextTickAllowedAtNs = clock.nowNs();

    /// Whether [#requestImmediateTick()] was called since the last run began.
    private final AtomicBoolean isTickRequested = new AtomicBoolean();

    /// Creates everything. The sentinel is in no group until [#start()].
    ///
    /// @param sentinelId the id of this sentinel, 40 hexadecimal digits
    /// @param server the server on which this sentinel offers its services; it is not closed
    /// @param tls the TLS context for connections to other processes
    /// @param onJoined called once this sentinel is a member of the group, so that it can propose the masters and
    ///     settings from its configuration file
    public ControlPlane(
            String sentinelId,
            Path directory,
            HostAndPort self,
            PeerServer server,
            Logins logins,
            TlsContext tls,
            InitialGroup initialGroup,
            RaftTiming timing,
            Events events,
            Greeting onJoined) {
        this.sentinelId = sentinelId;
        this.isEmbeddedInNode = initialGroup.memberSource() == InitialGroup.Origin.NODE;
        this.events = events;
        channels = new RpcChannels(this::ownSentinelEntry, logins, tls);
        group = new ControlGroup(directory.resolve("raft"), self, server, this::channelTo, timing);
        channels.keepChannelsOfKnownPeers(group::state, StateLimits.PROCESS_WIDE.nodesMax());
        mapWatchers = new MapWatchers(sentinelId, () -> group.leaderAddress().isPresent());
        group.addListener(mapWatchers);
        if (isEmbeddedInNode) {
            group.addListener(stateHeapAccounting);
        }
        group.addListener(new SwitchMaster(sentinelId, events));
        group.addListener((before, after, entry) -> requestImmediateTick());
        health = new Health(group::state, ownSentinelEntry(), channels, events, clock, this::requestImmediateTick);
        discovery = new GroupDiscovery(
                this::ownSentinelEntry,
                initialGroup.usesDiscovery(),
                initialGroup.knownAddresses(),
                group,
                channels,
                tls,
                events);
        var counts = new FailoverCounts(System::currentTimeMillis);
        supervisors = new ShardSupervisors(
                group, channels, health, events, counts, discovery::authorityOver, clock, sentinelId);
        autoRebalance = new AutoRebalance(group, health, channels, events, clock);
        controlService = new ControlService(group, supervisors, mapWatchers, channels, events, this::buildAdviceReply);
        attachmentService = new AttachmentService(group, channels);
        membership = new Membership(
                this::ownSentinelEntry,
                initialGroup,
                group,
                channels,
                discovery,
                events,
                () -> offerControlServices(server),
                onJoined);
        group.addListener(membership);
        offeredServices.add(server.offerServices(
                new PeersService(sentinelId, group, channels, this::buildOpinionsReply, controlService::newNodes)));
        channels.setLeaseGrantor(supervisors.leases());
        channels.setHandOverHandler(controlService::handOver);
        channels.probeLoop().execute(this::tick);
    }

    private SentinelEntry ownSentinelEntry() {
        var self = group.selfAddress();
        return SentinelEntry.newBuilder()
                .setId(sentinelId)
                .setHost(self.host())
                .setPort(self.port())
                .setInNode(isEmbeddedInNode)
                .build();
    }

    private Channel channelTo(HostAndPort other) {
        return channels.channelToSentinel(other.host(), other.port());
    }

    /// Until now, nodes and tools were refused, so that they ask a sentinel that has a group.
    private void offerControlServices(PeerServer server) {
        group.addListener(new SentinelRemoval(group, sentinelId, events));
        offeredServices.add(server.offerServices(attachmentService, controlService));
    }

    /// Reads the data directory, or founds a group of one with the configured masters. Waits for no other sentinel.
    void loadOrCreateGroup() throws IOException, InterruptedException {
        membership.loadOrCreateGroup();
    }

    /// Finds the group in the background.
    void start() {
        membership.start();
    }

    /// Like [#start()], but first waits until the other sentinels have said whether there is a group. Closes this
    /// object if it fails.
    void searchForGroupAndStart() throws IOException, InterruptedException {
        try {
            membership.loadOrCreateGroup();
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
        void onJoined(ControlGroup group) throws IOException;
    }

    public String sentinelId() {
        return sentinelId;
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

    public ControlService controlService() {
        return controlService;
    }

    public RpcChannels channels() {
        return channels;
    }

    boolean wasRemoved() {
        return membership.wasRemoved();
    }

    AttachmentService attachmentService() {
        return attachmentService;
    }

    private void tick() {
        if (isClosed) {
            return;
        }
        isTickRequested.set(false);
        long pauseNs = BUSY_TICK_INTERVAL_NS;
        try {
            disconnectNodesIfRemoved();
            if (!isRemoved && group.leaderAddress().isEmpty()) {
                membership.startAddressExchange();
            }
            pauseNs = health.tick();
            boolean isBusy = supervisors.tick();
            pauseNs = isBusy ? Math.min(pauseNs, BUSY_TICK_INTERVAL_NS) : pauseNs;
        } catch (RuntimeException | Error failure) { // an Error may pass, such as a lack of threads
            events.logNotice("nodes could not be checked, trying again: " + failure);
        }
        nextTickAllowedAtNs =
                clock.nowNs() + TICK_PAUSE_NS_PER_SHARD * group.state().shards().size();
        nextTick = channels.probeLoop().schedule(this::tick, pauseNs, TimeUnit.NANOSECONDS);
    }

    /// A planned tick would keep this whole sentinel in the heap for seconds.
    private void stopTicks() {
        var planned = nextTick;
        if (planned != null) {
            planned.cancel(false);
        }
        health.close();
    }

    /// Disconnects the nodes if this sentinel was removed from the group. It gets no more changes of the map, so the
    /// nodes must get them from another sentinel.
    private void disconnectNodesIfRemoved() {
        if (!isRemoved && group.state().hasCluster() && membership.wasRemoved()) {
            isRemoved = true;
            events.logNotice("this sentinel is no longer in the group, and sends nodes to the others");
            mapWatchers.disconnectAll();
        }
    }

    /// Something has changed: runs now instead of at the next regular time.
    private void requestImmediateTick() {
        if (isTickRequested.getAndSet(true)) {
            return;
        }
        channels.probeLoop().execute(() -> {
            var planned = nextTick;
            long remainingPauseNs = Math.max(0, nextTickAllowedAtNs - clock.nowNs());
            if (planned != null && planned.getDelay(TimeUnit.NANOSECONDS) > remainingPauseNs && planned.cancel(false)) {
                nextTick = channels.probeLoop().schedule(this::tick, remainingPauseNs, TimeUnit.NANOSECONDS);
            }
        });
    }

    private AdviceReply buildAdviceReply() {
        var self = "sentinel " + group.selfAddress();
        var advice = AdviceReply.newBuilder().setMoves(autoRebalance.advice());
        if (group.leaderAddress().isEmpty()) {
            advice.addFailoverProblems(
                    self + " is in no group with a leader, which needs more than half of the sentinels");
        }
        var refusals = new TreeMap<String, String>();
        var state = group.state();
        state.sentinels()
                .forEach(other -> refusals.put(other.getHost() + ":" + other.getPort(), health.refusalReason(other)));
        state.map()
                .getNodesList()
                .forEach(node -> refusals.put(node.getHost() + ":" + node.getPort(), health.refusalReason(node)));
        refusals.values().removeIf(String::isEmpty);
        refusals.keySet().stream()
                .limit(REFUSALS_PER_ADVICE_MAX)
                .forEach(peer -> advice.addFailoverProblems(peer + " refuses " + self + ": " + refusals.get(peer)));
        if (refusals.size() > REFUSALS_PER_ADVICE_MAX) {
            advice.addFailoverProblems((refusals.size() - REFUSALS_PER_ADVICE_MAX) + " more processes refuse " + self);
        }
        return advice.build();
    }

    private OpinionsReply buildOpinionsReply() {
        return OpinionsReply.newBuilder()
                .setSentinelId(sentinelId)
                .addAllDown(health.down())
                .setTerm(group.term())
                .setLeader(group.leaderAddress().map(HostAndPort::toString).orElse(""))
                .build();
    }

    @Override
    public void close() throws IOException {
        isClosed = true;

        stateHeapAccounting.close();
        autoRebalance.close();
        mapWatchers.close();
        offeredServices.forEach(PeerServices::close);
        channels.probeLoop().submit(this::stopTicks).awaitUninterruptibly(CLOSE_TIMEOUT_MS);
        channels.close();
        membership.close();
    }
}
