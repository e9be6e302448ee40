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
    private static final int REPORTED_REFUSALS_MAX = 20;

    private final String sentinelId;
    private final boolean isEmbeddedInNode;
    private final Events events;
    private final RpcChannels channels;
    private final GroupDiscovery groupDiscovery;
    private final Membership membership;
    private final ControlGroup controlGroup;
    private final Health healthMonitor;
    private final ShardSupervisors shardSupervisors;
    private final AutoRebalance autoRebalance;
    private final ControlService controlService;
    private final MapWatchers mapWatchers;
    private final AttachmentService attachmentService;
    private final List<PeerServices> registeredGrpcServices = new CopyOnWriteArrayList<>();
    private final StateCharge stateHeapAccounting = new StateCharge();
    private final MonotonicClock clock = MonotonicClock.SYSTEM;

    private volatile boolean isClosed;

    /// Whether the group has removed this sentinel and continues without it. Used only by the event loop.
    private boolean hasHandledOwnRemoval;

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
            HostAndPort ownAddress,
            PeerServer server,
            Logins peerCredentials,
            TlsContext tls,
            InitialGroup initialGroup,
            RaftTiming raftTiming,
            Events events,
            Greeting onJoined) {
        this.sentinelId = sentinelId;
        this.isEmbeddedInNode = initialGroup.memberSource() == InitialGroup.Origin.NODE;
        this.events = events;
        channels = new RpcChannels(this::ownSentinelEntry, peerCredentials, tls);
        controlGroup = new ControlGroup(directory.resolve("raft"), ownAddress, server, this::channelTo, raftTiming);
        channels.configureChannelRetention(controlGroup::state, StateLimits.PROCESS_WIDE.nodesMax());
        mapWatchers =
                new MapWatchers(sentinelId, () -> controlGroup.leaderAddress().isPresent());
        controlGroup.addListener(mapWatchers);
        if (isEmbeddedInNode) {
            controlGroup.addListener(stateHeapAccounting);
        }
        controlGroup.addListener(new SwitchMaster(sentinelId, events));
        controlGroup.addListener((before, after, entry) -> requestImmediateTick());
        healthMonitor = new Health(
                controlGroup::state, ownSentinelEntry(), channels, events, clock, this::requestImmediateTick);
        groupDiscovery = new GroupDiscovery(
                this::ownSentinelEntry,
                initialGroup.usesDiscovery(),
                initialGroup.knownSentinelAddresses(),
                controlGroup,
                channels,
                tls,
                events);
        var failoverCounts = new FailoverCounts(System::currentTimeMillis);
        shardSupervisors = new ShardSupervisors(
                controlGroup,
                channels,
                healthMonitor,
                events,
                failoverCounts,
                groupDiscovery::authorityOver,
                clock,
                sentinelId);
        autoRebalance = new AutoRebalance(controlGroup, healthMonitor, channels, events, clock);
        controlService = new ControlService(
                controlGroup, shardSupervisors, mapWatchers, channels, events, this::buildAdviceReply);
        attachmentService = new AttachmentService(controlGroup, channels);
        membership = new Membership(
                this::ownSentinelEntry,
                initialGroup,
                controlGroup,
                channels,
                groupDiscovery,
                events,
                () -> registerControlServices(server),
                onJoined);
        controlGroup.addListener(membership);
        registeredGrpcServices.add(server.offerServices(new PeersService(
                sentinelId, controlGroup, channels, this::buildOpinionsReply, controlService::nodesOutsideMap)));
        channels.setLeaseGrantor(shardSupervisors.leaseGrants());
        channels.setHandOverHandler(controlService::handOver);
        channels.probeLoop().execute(this::tick);
    }

    private SentinelEntry ownSentinelEntry() {
        var ownAddress = controlGroup.selfAddress();
        return SentinelEntry.newBuilder()
                .setId(sentinelId)
                .setHost(ownAddress.host())
                .setPort(ownAddress.port())
                .setInNode(isEmbeddedInNode)
                .build();
    }

    private Channel channelTo(HostAndPort sentinelAddress) {
        return channels.channelToSentinel(sentinelAddress.host(), sentinelAddress.port());
    }

    /// Until now, nodes and tools were refused, so that they ask a sentinel that has a group.
    private void registerControlServices(PeerServer server) {
        controlGroup.addListener(new SentinelRemoval(controlGroup, sentinelId, events));
        registeredGrpcServices.add(server.offerServices(attachmentService, controlService));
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

    public ControlGroup controlGroup() {
        return controlGroup;
    }

    public GroupDiscovery groupDiscovery() {
        return groupDiscovery;
    }

    public Health healthMonitor() {
        return healthMonitor;
    }

    public ShardSupervisors shardSupervisors() {
        return shardSupervisors;
    }

    public ControlService controlService() {
        return controlService;
    }

    public RpcChannels channels() {
        return channels;
    }

    boolean wasRemovedFromGroup() {
        return membership.wasRemovedFromGroup();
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
            if (!hasHandledOwnRemoval && controlGroup.leaderAddress().isEmpty()) {
                membership.startAddressExchange();
            }
            pauseNs = healthMonitor.tick();
            boolean isBusy = shardSupervisors.tick();
            pauseNs = isBusy ? Math.min(pauseNs, BUSY_TICK_INTERVAL_NS) : pauseNs;
        } catch (RuntimeException | Error failure) { // an Error may pass, such as a lack of threads
            events.logNotice("nodes could not be checked, trying again: " + failure);
        }
        nextTickAllowedAtNs = clock.nowNs()
                + TICK_PAUSE_NS_PER_SHARD * controlGroup.state().shards().size();
        nextTick = channels.probeLoop().schedule(this::tick, pauseNs, TimeUnit.NANOSECONDS);
    }

    /// A planned tick would keep this whole sentinel in the heap for seconds.
    private void stopTicks() {
        var scheduledTick = nextTick;
        if (scheduledTick != null) {
            scheduledTick.cancel(false);
        }
        healthMonitor.close();
    }

    /// Disconnects the nodes if this sentinel was removed from the group. It gets no more changes of the map, so the
    /// nodes must get them from another sentinel.
    private void disconnectNodesIfRemoved() {
        if (!hasHandledOwnRemoval && controlGroup.state().hasCluster() && membership.wasRemovedFromGroup()) {
            hasHandledOwnRemoval = true;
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
            var scheduledTick = nextTick;
            long remainingPauseNs = Math.max(0, nextTickAllowedAtNs - clock.nowNs());
            if (scheduledTick != null
                    && scheduledTick.getDelay(TimeUnit.NANOSECONDS) > remainingPauseNs
                    && scheduledTick.cancel(false)) {
                nextTick = channels.probeLoop().schedule(this::tick, remainingPauseNs, TimeUnit.NANOSECONDS);
            }
        });
    }

    private AdviceReply buildAdviceReply() {
        var ownDescription = "sentinel " + controlGroup.selfAddress();
        var advice = AdviceReply.newBuilder().setMoves(autoRebalance.plannedMovesText());
        if (controlGroup.leaderAddress().isEmpty()) {
            advice.addFailoverProblems(
                    ownDescription + " is in no group with a leader, which needs more than half of the sentinels");
        }
        var refusalReasonByAddress = new TreeMap<String, String>();
        var state = controlGroup.state();
        state.sentinels()
                .forEach(other -> refusalReasonByAddress.put(
                        other.getHost() + ":" + other.getPort(), healthMonitor.refusalReason(other)));
        state.map()
                .getNodesList()
                .forEach(node -> refusalReasonByAddress.put(
                        node.getHost() + ":" + node.getPort(), healthMonitor.refusalReason(node)));
        refusalReasonByAddress.values().removeIf(String::isEmpty);
        refusalReasonByAddress.keySet().stream()
                .limit(REPORTED_REFUSALS_MAX)
                .forEach(peer -> advice.addFailoverProblems(
                        peer + " refuses " + ownDescription + ": " + refusalReasonByAddress.get(peer)));
        if (refusalReasonByAddress.size() > REPORTED_REFUSALS_MAX) {
            advice.addFailoverProblems((refusalReasonByAddress.size() - REPORTED_REFUSALS_MAX)
                    + " more processes refuse " + ownDescription);
        }
        return advice.build();
    }

    private OpinionsReply buildOpinionsReply() {
        return OpinionsReply.newBuilder()
                .setSentinelId(sentinelId)
                .addAllDown(healthMonitor.down())
                .setTerm(controlGroup.term())
                .setLeader(
                        controlGroup.leaderAddress().map(HostAndPort::toString).orElse(""))
                .build();
    }

    @Override
    public void close() throws IOException {
        isClosed = true;

        stateHeapAccounting.close();
        autoRebalance.close();
        mapWatchers.close();
        registeredGrpcServices.forEach(PeerServices::close);
        channels.probeLoop().submit(this::stopTicks).awaitUninterruptibly(CLOSE_TIMEOUT_MS);
        channels.close();
        membership.close();
    }
}
