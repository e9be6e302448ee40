package io.redpoll.sentinel.health;

import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.channel.Probes;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Decides for every node in the sentinels' state whether it is down.
///
/// [#tick()] is called by the event loop of the [Probes], so that all replies which have arrived are processed
/// first; any thread can read the results. Each sentinel first decides by its own heartbeats only ("down", Redis's
/// SDOWN). A node is down if it is silent for `down-after-milliseconds`, or if its process has ended: see
/// [CrashDetector]. While a node is down, the sentinel asks the others, and if a quorum agrees, the node is
/// objectively down (ODOWN). Only the group's leader acts on that, but all sentinels ask, so that they can inform
/// their clients.
///
/// There are two exceptions. If the sentinel itself was delayed, that time does not count: see
/// [SuspendAwareClock]. And if most nodes were silent at the same time, the network had failed: as soon as one of
/// them answers again, the timeouts of the others start again, unless their machines refuse connections, which
/// means that the processes have ended. That happens once for each silence, so that slow nodes cannot hide a
/// failure.
public final class Health implements AutoCloseable {
    /// How often sentinels contact each other if there is no problem, to know which ones are running.
    public static final int SENTINEL_PING_PERIOD_MS = 2_000;

    private static final long NS_PER_MS = 1_000_000;

    /// If this process is delayed for longer than this, the delay is logged.
    private static final long LOGGED_TICK_DELAY_NS_MIN = 500 * NS_PER_MS;

    /// The interval of the checks while a reply is missing.
    private static final long SUSPECT_CHECK_INTERVAL_NS = 10 * NS_PER_MS;

    private static final long SUSPECT_CHECK_NS_PER_NODE = 25_000;

    /// Replies usually take less than this.
    private static final long USUAL_REPLY_LATENCY_NS = 50 * NS_PER_MS;

    /// The period of the requests to the nodes of a shard that needs attention.
    private static final long FAST_PING_PERIOD_NS = 50 * NS_PER_MS;

    /// From this many such shards on, the period is longer, so that the load stays about the same.
    private static final int FAST_PINGED_SHARDS_MAX = 8;

    /// To how many new nodes this sentinel connects at the same time. With a thousand at once, all attempts would time
    /// out and begin again.
    private static final int CONCURRENT_CONNECTS_MAX = 32;

    /// After this time, a new node that does not answer no longer holds up the others.
    private static final long CONNECT_WAIT_NS_MAX = 3_000 * NS_PER_MS;

    private static final long OPINION_POLL_PERIOD_NS = 10 * NS_PER_MS;

    /// The interval at which the other sentinels are asked about a node that has been down for long.
    private static final long SLOW_OPINION_POLL_PERIOD_NS = 250 * NS_PER_MS;

    private static final long SLOW_OPINION_POLL_AFTER_NS = 5_000 * NS_PER_MS;

    private final Supplier<ControlState> currentState;
    private final SentinelEntry ownSentinelEntry;
    private final Probes probeFactory;
    private final Events events;
    private final MonotonicClock clock;
    private final Runnable onHealthChange;
    private final SuspendAwareClock suspendAwareClock;
    private final Opinions opinions;
    private final Map<String, WatchedNode> watchedNodesByKey = new ConcurrentHashMap<>();
    private final long startedAtNs;

    private @Nullable ControlState lastSeenState;
    private Set<WatchedNode> nodesSilentInOutage = Set.of();

    /// New nodes that get no requests yet, and so cannot be down.
    private final Set<WatchedNode> nodesAwaitingConnect = new LinkedHashSet<>();

    /// When the first request went to each new node that has not answered yet.
    private final Map<WatchedNode, Long> connectingSinceNsByNode = new HashMap<>();

    /// The names of the shards that need attention.
    private Set<String> closelyWatchedShards = Set.of();

    /// The period of the requests to their nodes.
    private long fastPingPeriodNs = FAST_PING_PERIOD_NS;

    /// @param onHealthChange called when the next [#tick()] should run at once; on the event loop
    public Health(
            Supplier<ControlState> currentState,
            SentinelEntry ownSentinelEntry,
            Probes probeFactory,
            Events events,
            MonotonicClock clock,
            Runnable onHealthChange) {
        this.currentState = currentState;
        this.ownSentinelEntry = ownSentinelEntry;
        this.probeFactory = probeFactory;
        this.events = events;
        this.clock = clock;
        this.onHealthChange = onHealthChange;
        this.suspendAwareClock = new SuspendAwareClock(clock);
        this.opinions = new Opinions(clock, suspendAwareClock, probeFactory, onHealthChange, this::canonicalNodeKey);
        this.startedAtNs = clock.nowNs();
    }

    /// Sends all requests that are due, and updates the state of nodes.
    ///
    /// @return nanoseconds until the next call is due; the caller may also call earlier
    public long tick() {
        long tickDelayNs = suspendAwareClock.beginTick();
        if (tickDelayNs > LOGGED_TICK_DELAY_NS_MIN) {
            events.logNotice("was suspended or got no processor time for " + TimeUnit.NANOSECONDS.toMillis(tickDelayNs)
                    + " ms: missing replies in this time are ignored");
        }
        var state = currentState.get();
        if (state != lastSeenState) {
            updateWatchedNodes(state);
            lastSeenState = state;
        }
        connectToQueuedNodes();
        for (var node : watchedNodesByKey.values()) {
            if (!nodesAwaitingConnect.contains(node)) {
                node.tick(pingPeriodNsMax(node));
            }
        }
        detectOwnNetworkOutage();
        watchedNodesByKey.values().forEach(this::updateSubjectiveDown);
        watchedNodesByKey.values().forEach(this::logMissingPermission);
        opinions.tick(opinionPollPeriodNs());
        watchedNodesByKey.values().forEach(this::updateObjectiveDown);
        long pauseNs = nextTickDelayNs();
        suspendAwareClock.planNextTick(pauseNs);
        return pauseNs;
    }

    /// Makes the heartbeats to the nodes of these shards more frequent, until the next call.
    public void watchClosely(Set<String> shardNames) {
        closelyWatchedShards = shardNames;
        // A power of two, because each change of the period causes a request.
        fastPingPeriodNs = FAST_PING_PERIOD_NS
                * Math.max(1, 2 * Integer.highestOneBit(closelyWatchedShards.size() / FAST_PINGED_SHARDS_MAX));
    }

    private long pingPeriodNsMax(WatchedNode node) {
        return closelyWatchedShards.contains(node.shard().name()) ? fastPingPeriodNs : Long.MAX_VALUE;
    }

    private void connectToQueuedNodes() {
        if (nodesAwaitingConnect.isEmpty()) {
            return;
        }
        long nowNs = suspendAwareClock.nowNs();
        connectingSinceNsByNode
                .entrySet()
                .removeIf(entry -> entry.getKey().lastObservation() != null
                        || entry.getKey().hasConnectionFailed()
                        || nowNs - entry.getValue() > CONNECT_WAIT_NS_MAX);
        var nodesToConnect = nodesAwaitingConnect.stream()
                .sorted(Comparator.comparing(node -> node.node().getFailing())) // these may not answer
                .limit(CONCURRENT_CONNECTS_MAX - connectingSinceNsByNode.size())
                .toList();
        for (var node : nodesToConnect) {
            nodesAwaitingConnect.remove(node);
            connectingSinceNsByNode.put(node, nowNs);
        }
    }

    /// Begins to monitor new nodes, and stops monitoring those that were removed or have moved.
    private void updateWatchedNodes(ControlState state) {
        var currentNodeKeys = new HashSet<String>();
        for (var shard : state.shards()) {
            var aliasedShard = state.aliasedShard(shard);
            for (var node : shard.nodes()) {
                if (node.getPort() == 0
                        || aliasedShard
                                .flatMap(other -> other.node(node.getId()))
                                .isPresent()) {
                    continue;
                }
                currentNodeKeys.add(key(node));
                var watchedNode = watchedNodesByKey.get(key(node));
                if (watchedNode != null && haveSameAddress(watchedNode.node(), node)) {
                    watchedNode.update(shard, node);
                    continue;
                }
                if (watchedNode != null) {
                    watchedNode.close();
                }
                var newWatchedNode =
                        new WatchedNode(shard, node, clock, suspendAwareClock, probeFactory, onHealthChange);
                watchedNodesByKey.put(key(node), newWatchedNode);
                nodesAwaitingConnect.add(newWatchedNode);
            }
        }
        watchedNodesByKey.entrySet().removeIf(entry -> {
            boolean isRemoved = !currentNodeKeys.contains(entry.getKey());
            if (isRemoved) {
                entry.getValue().close();
            }
            return isRemoved;
        });
        nodesAwaitingConnect.removeIf(node -> !node.equals(watchedNodesByKey.get(key(node.node()))));
        opinions.setOtherSentinels(state.sentinels().stream()
                .filter(sentinel -> !sentinel.getId().equals(ownSentinelEntry.getId()))
                .toList());
    }

    private static boolean haveSameAddress(NodeEntry firstNode, NodeEntry secondNode) {
        return firstNode.getHost().equals(secondNode.getHost())
                && firstNode.getPort() == secondNode.getPort()
                && firstNode.getTlsPort() == secondNode.getTlsPort()
                && firstNode.getPeerPort() == secondNode.getPeerPort();
    }

    private void detectOwnNetworkOutage() {
        boolean isNetworkRestored = nodesSilentInOutage.stream().anyMatch(node -> !seemsUnreachable(node));
        var silentNodes = watchedNodesByKey.values().stream()
                .filter(Health::seemsUnreachable)
                .collect(Collectors.toSet());
        if (isNetworkRestored && !silentNodes.isEmpty()) {
            silentNodes.forEach(WatchedNode::restartTimeoutOncePerSilence);
            events.logNotice("the network works again: most nodes had not answered, and the first ones answer now."
                    + " Restarting the timeout of the other "
                    + silentNodes.size() + " nodes");
        }
        nodesSilentInOutage =
                !isNetworkRestored && watchedNodesByKey.size() > 1 && 2 * silentNodes.size() > watchedNodesByKey.size()
                        ? silentNodes
                        : Set.of();
    }

    private static boolean seemsUnreachable(WatchedNode node) {
        return !node.isConnectionRefused() && node.silenceNs() > node.downAfterNs() / 2;
    }

    private void updateSubjectiveDown(WatchedNode node) {
        boolean down = node.hasCrashed() || node.silenceNs() > node.downAfterNs();
        if (down == node.down) {
            return;
        }
        node.down = down;
        node.downSinceNs = clock.nowNs();
        events.publish(down ? "+sdown" : "-sdown", node.shard(), node.node());
    }

    private void logMissingPermission(WatchedNode node) {
        var refusal = node.failoverPermissionError();
        if (!refusal.isEmpty() && !refusal.equals(node.lastLoggedPermissionError)) {
            events.logNotice("Cannot change the role of " + node.node().getHost() + ":"
                    + node.node().getPort() + " in a failover: " + refusal);
        }
        node.lastLoggedPermissionError = refusal;
    }

    private long opinionPollPeriodNs() {
        long periodNs = SENTINEL_PING_PERIOD_MS * NS_PER_MS;
        for (var node : watchedNodesByKey.values()) {
            if (node.down) {
                boolean isSettled =
                        node.objectivelyDown || clock.nowNs() - node.downSinceNs > SLOW_OPINION_POLL_AFTER_NS;
                periodNs = Math.min(periodNs, isSettled ? SLOW_OPINION_POLL_PERIOD_NS : OPINION_POLL_PERIOD_NS);
            }
        }
        return periodNs;
    }

    private void updateObjectiveDown(WatchedNode node) {
        int quorum = node.shard().directives().quorum();
        int votes = node.down ? 1 + opinions.against(key(node.node())) : 0;
        boolean objectivelyDown = node.down && votes >= quorum;
        if (objectivelyDown == node.objectivelyDown) {
            return;
        }
        node.objectivelyDown = objectivelyDown;
        if (!node.isMaster()) {
            return; // As in Redis, other sentinels are not asked about replicas.
        }
        if (objectivelyDown) {
            events.publish("+odown", node.shard(), node.node(), "#quorum " + votes + "/" + quorum);
        } else {
            events.publish("-odown", node.shard(), node.node());
        }
    }

    /// The time until the next request is due, or until a node may count as down. The opinions of other sentinels
    /// expire after a second, so they are asked again before that.
    private long nextTickDelayNs() {
        if (opinions.mayAnySentinelHaveCrashed()) {
            return suspectCheckIntervalNs();
        }
        long nowNs = clock.nowNs();
        long pauseNs = nodesAwaitingConnect.isEmpty() ? opinionPollPeriodNs() : suspectCheckIntervalNs();
        for (var node : watchedNodesByKey.values()) {
            long periodNs = Math.min(node.pingPeriodNs(), pingPeriodNsMax(node));
            pauseNs = Math.min(pauseNs, periodNs - Math.floorMod(nowNs, periodNs));
            boolean isSuspect = node.down
                    ? !node.objectivelyDown && nowNs - node.downSinceNs < SLOW_OPINION_POLL_AFTER_NS
                    : node.mayHaveCrashed() || node.silenceNs() > node.silenceBackdateNs() + USUAL_REPLY_LATENCY_NS;
            if (isSuspect) {
                return suspectCheckIntervalNs();
            }
        }
        return pauseNs;
    }

    /// Longer in a large cluster, because each check looks at all nodes.
    private long suspectCheckIntervalNs() {
        return Math.max(SUSPECT_CHECK_INTERVAL_NS, watchedNodesByKey.size() * SUSPECT_CHECK_NS_PER_NODE);
    }

    /// The state of a node of a shard.
    public Verdict verdictFor(NodeEntry node, Shard shard) {
        var watchedNode = watchedNodesByKey.get(key(node));
        return watchedNode == null
                ? Verdict.UNKNOWN
                : new Verdict(watchedNode.freshObservation(), watchedNode.down, watchedNode.objectivelyDown);
    }

    /// Whether the node is down, and another one has answered at its address.
    public boolean isReplacedByOtherNode(NodeEntry node) {
        var watchedNode = watchedNodesByKey.get(key(node));
        return watchedNode != null && watchedNode.down && watchedNode.isOtherNodeAtAddress;
    }

    /// Whether the node's process has ended, and no other one has answered since.
    public boolean hasCrashed(NodeEntry node) {
        var watchedNode = watchedNodesByKey.get(key(node));
        return watchedNode != null && watchedNode.hasCrashed();
    }

    /// The node's last reply, however old; null if there was none.
    public @Nullable Observation lastObservation(NodeEntry node) {
        var watchedNode = watchedNodesByKey.get(key(node));
        return watchedNode == null ? null : watchedNode.lastObservation();
    }

    /// Whether `sentinel monitor` names a master in cluster mode, about which only its cluster may decide.
    public boolean isMonitoredClusterNode(Shard shard) {
        var lastObservation = shard.isStandalone() ? lastObservation(shard.master()) : null;
        return lastObservation != null && lastObservation.status().getClusterEnabled();
    }

    /// Why a node does not let this sentinel change its role, with the directive to change; empty if it does.
    public String refusalReason(NodeEntry node) {
        var watchedNode = watchedNodesByKey.get(key(node));
        return watchedNode == null ? "" : watchedNode.refusalReason();
    }

    /// How long the node has been silent, and how long it has been down (0: it is not).
    public Silence silenceOf(NodeEntry node) {
        var watchedNode = watchedNodesByKey.get(key(node));
        if (watchedNode == null) {
            return new Silence(0, 0);
        }
        return new Silence(
                TimeUnit.NANOSECONDS.toMillis(watchedNode.lastReplyAgeNs()),
                watchedNode.down
                        ? Math.max(1, TimeUnit.NANOSECONDS.toMillis(clock.nowNs() - watchedNode.downSinceNs))
                        : 0);
    }

    public record Silence(long silentMs, long downMs) {}

    /// The last INFO replication from a node outside a cluster; its text is empty if there is none.
    public ReplicationInfo replicationInfo(NodeEntry node) {
        var watchedNode = watchedNodesByKey.get(key(node));
        return watchedNode == null ? ReplicationInfo.NONE : watchedNode.replicationInfo();
    }

    /// Why another sentinel refuses this one, with the directive to change; empty if it does not.
    public String refusalReason(SentinelEntry sentinel) {
        return opinions.refusalReason(sentinel);
    }

    /// The time since another sentinel's last reply.
    public long sentinelSilenceMs(String sentinelId) {
        long lastReplyAgeMs = opinions.lastReplyAgeMs(sentinelId);
        return lastReplyAgeMs >= 0 ? lastReplyAgeMs : TimeUnit.NANOSECONDS.toMillis(clock.nowNs() - startedAtNs);
    }

    /// The other sentinels whose processes have ended.
    public List<SentinelEntry> crashedSentinels() {
        return opinions.crashedSentinels();
    }

    /// Whether the process of a master has ended in the last few seconds, and a quorum considers that master down.
    public boolean hasCrashedMaster() {
        return watchedNodesByKey.values().stream()
                .filter(node -> node.isMaster() && node.objectivelyDown && node.hasCrashed())
                .anyMatch(node -> clock.nowNs() - node.downSinceNs < SLOW_OPINION_POLL_AFTER_NS);
    }

    /// A node that has been down for some seconds, although a majority of the sentinels reach it; empty if there is
    /// none.
    public Optional<NodeEntry> nodeReachableOnlyByOthers() {
        return watchedNodesByKey.values().stream()
                .filter(node -> node.down && clock.nowNs() - node.downSinceNs > SLOW_OPINION_POLL_AFTER_NS)
                .map(WatchedNode::node)
                .filter(node -> opinions.isMajority(sentinelsReaching(node).size()))
                .findAny();
    }

    /// The other sentinels that considered a node to be up within the last second.
    public List<SentinelEntry> sentinelsReaching(NodeEntry node) {
        return opinions.sentinelsReaching(key(node));
    }

    /// The nodes that are down, for requests of other sentinels.
    public List<String> down() {
        return watchedNodesByKey.entrySet().stream()
                .filter(entry -> entry.getValue().down)
                .map(Map.Entry::getKey)
                .toList();
    }

    /// Ids of the nodes that are down according to a quorum.
    public Set<String> objectivelyDown() {
        return watchedNodesByKey.entrySet().stream()
                .filter(entry -> entry.getValue().objectivelyDown)
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    private Optional<String> canonicalNodeKey(String key) {
        return Optional.ofNullable(watchedNodesByKey.get(key)).map(watched -> key(watched.node()));
    }

    private static String key(NodeEntry node) {
        return node.getId().isEmpty() ? node.getHost() + ":" + node.getPort() : node.getId();
    }

    /// Must be called on the event loop.
    @Override
    public void close() {
        watchedNodesByKey.values().forEach(WatchedNode::close);
        opinions.close();
    }
}
