package io.redpoll.node.cluster;

import io.grpc.Context;
import io.grpc.StatusRuntimeException;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.MapCheck;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.GetMapRequest;
import io.redpoll.proto.rpc.NodeEntry;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides whether this node runs a sentinel, in a cluster without sentinel processes.
///
/// A cluster runs one sentinel if it has one or two nodes, five if it has seven or more, and otherwise three. Each node
/// decides from the cluster map whether it has to run a sentinel. A sentinel is replaced if its node has been down for
/// [#DOWNTIME_BEFORE_REPLACEMENT_NS], or has left the cluster. In the second case it keeps running until it has been
/// replaced.
public final class SentinelHosting implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(SentinelHosting.class.getName());

    /// Longer than a restart takes.
    private static final long DOWNTIME_BEFORE_REPLACEMENT_NS = TimeUnit.SECONDS.toNanos(60);

    /// How long a node that has to start a sentinel may be down before the next node starts one instead.
    private static final long CANDIDATE_DOWNTIME_NS_MAX = TimeUnit.SECONDS.toNanos(20);

    private static final int REPLY_TIMEOUT_MS = 1_000;

    /// A forged map can list hundreds of silent addresses, and the caller may hold this object's monitor.
    private static final int SENTINELS_ASKED_FOR_MAP_MAX = 20;

    private static final long CHECK_INTERVAL_MS = 1_000;
    private static final long JOIN_RETRY_DELAY_MS = 10_000;
    private static final int START_STOP_THREADS_MAX = 4;

    private final ControlLink controlLink;
    private final Path sentinelDirectory;
    private final PeerServer grpcServer;
    private final PeerChannels peerChannels;
    private final TlsContext tlsContext;
    private final MonotonicClock clock;
    private final ScheduledExecutorService mapChangeExecutor;
    private final Map<String, Long> failingSinceNsByNodeId = new HashMap<>();

    /// One permit for each thread that starts or stops the sentinel.
    private final Semaphore startStopThreadPermits = new Semaphore(START_STOP_THREADS_MAX);

    /// The map of the last call of [#restartSentinel(ClusterMap)], while a thread works on it or on an earlier
    /// one.
    private final AtomicReference<@Nullable ClusterMap> latestMapForRestart = new AtomicReference<>();

    /// Whether another call of [#onMapChanged] is scheduled. Used only by the map's thread.
    private boolean isCheckScheduled;

    private volatile @Nullable EmbeddedSentinel runningSentinel;

    /// The ids of the nodes that have to start a sentinel. Used only by the map's thread.
    private List<String> nodeIdsDueToHostSentinel = List.of();

    /// Whether this node has begun to run a sentinel that the map does not list yet. Used only by the map's
    /// thread.
    private boolean isJoiningRaftGroup;

    /// Whether the map has listed the sentinel of this node since it was started. Used only by the map's
    /// thread.
    private boolean wasOwnSentinelListedInMap;

    /// The thread that is starting the sentinel. It may wait long for other machines, so [#close()] interrupts it.
    private volatile @Nullable Thread sentinelStartingThread;

    private volatile boolean isClosed;

    /// @param dataDirectory the node's data directory
    /// @param tlsContext the TLS context for connections to the nodes' client ports
    /// @param mapChangeExecutor the executor that runs the listeners of the cluster map
    public SentinelHosting(
            ControlLink controlLink,
            Path dataDirectory,
            PeerServer grpcServer,
            PeerChannels peerChannels,
            TlsContext tlsContext,
            MonotonicClock clock,
            ScheduledExecutorService mapChangeExecutor) {
        this.controlLink = controlLink;
        this.sentinelDirectory = dataDirectory.resolve("sentinel");
        this.grpcServer = grpcServer;
        this.peerChannels = peerChannels;
        this.tlsContext = tlsContext;
        this.clock = clock;
        this.mapChangeExecutor = mapChangeExecutor;
    }

    /// Starts the sentinel that this node had before, unless it was replaced meanwhile. Returns at once.
    ///
    /// @param savedMap the last map that this node was sent
    void restartSentinel(ClusterMap savedMap) {
        if (Files.exists(sentinelDirectory) && latestMapForRestart.getAndSet(savedMap) == null) {
            Thread.ofVirtual().name("embedded sentinel").start(this::restartWithLatestMap);
        }
    }

    private void restartWithLatestMap() {
        var mapForRestart = Objects.requireNonNull(latestMapForRestart.get());
        try {
            restartWithRetries(mapForRestart);
        } finally {
            if (!latestMapForRestart.compareAndSet(mapForRestart, null)) {
                Thread.ofVirtual().name("embedded sentinel").start(this::restartWithLatestMap);
            }
        }
    }

    /// Like [#restartSentinel(ClusterMap)], for a node that has left its cluster: only if the sentinels in the
    /// remaining nodes are no majority, and so cannot replace this one.
    void restartIfNeededForQuorum(ClusterMap savedMap) throws IOException {
        deleteFormerRaftLog(savedMap);
        long remainingSentinelCount = savedMap.getNodesList().stream()
                .filter(node -> !node.getFailing() && isListedAsSentinel(savedMap, node))
                .count();
        if (savedMap.getVersion() > 0
                && 2 * remainingSentinelCount <= savedMap.getSentinelsCount()
                && Files.exists(sentinelDirectory)) {
            controlLink.applyMapAndWait(savedMap);
            restartSentinel(savedMap);
        }
    }

    private void restartWithRetries(ClusterMap savedMap) {
        try {
            var map = savedMap;
            while (!tryRestartSentinel(fetchNewestMap(map)) && !isClosed) {
                var current = controlLink.slotMap().clusterMap();
                map = current.getVersion() > map.getVersion() ? current : map;
            }
        } catch (IOException e) {
            LOG.log(Level.SEVERE, "This node cannot run its sentinel: {0}", e.getMessage());
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }

    /// Returns false if the sentinel has no data and its group is not available yet.
    private boolean tryRestartSentinel(ClusterMap map) throws IOException, InterruptedException {
        if (!isListedAsSentinel(map, controlLink.ownNode())) {
            deleteRaftLogUnlessRunning();
            return true;
        }
        try {
            startSentinel(otherSentinelAddresses(map));
            return true;
        } catch (SocketTimeoutException noGroup) {
            return false;
        }
    }

    /// Deletes the Raft log that remains from a former cluster, so that this node does not start that group again.
    ///
    /// @param map of the cluster that this node has left or is joining; the log stays if that still needs it
    void deleteFormerRaftLog(ClusterMap map) throws IOException {
        boolean isRaftLogNeeded = map.getVersion() == 0 || controlLink.listsOwnSentinel(map);
        if (!isRaftLogNeeded && !controlLink.isInCluster() && sentinelStartingThread == null) {
            deleteRaftLogUnlessRunning();
        }
    }

    /// A newer map may have made this node start a sentinel meanwhile.
    synchronized void deleteRaftLogUnlessRunning() throws IOException {
        if (runningSentinel == null && Files.exists(sentinelDirectory)) {
            deleteRecursively(sentinelDirectory);
        }
    }

    private static void deleteRecursively(Path directory) throws IOException {
        List<Path> deepestFirst;
        try (var files = Files.walk(directory)) {
            deepestFirst = files.sorted(Comparator.reverseOrder()).toList();
        }
        for (var file : deepestFirst) {
            Files.delete(file);
        }
    }

    /// The newest of the given map and the maps of the other sentinels. This node may have been down for a long time.
    private ClusterMap fetchNewestMap(ClusterMap knownMap) {
        var newestMap = knownMap;
        for (var sentinelAddress : otherSentinelAddresses(knownMap).stream()
                .limit(SENTINELS_ASKED_FOR_MAP_MAX)
                .toList()) {
            try {
                var sentinelMap = fetchMap(sentinelAddress);
                if (sentinelMap.getVersion() > newestMap.getVersion()
                        && !(controlLink.isInCluster() && controlLink.isOfAnotherCluster(sentinelMap))) {
                    MapCheck.validateAndEstimateHeapBytes(sentinelMap);
                    newestMap = sentinelMap;
                }
            } catch (IllegalArgumentException unusableMap) {
                // Another sentinel may have a map that this node can use.
            }
        }
        return newestMap;
    }

    /// Returns an empty map if the sentinel is starting or down.
    private ClusterMap fetchMap(HostAndPort sentinel) {
        var channel = peerChannels.builderFor(sentinel.host(), sentinel.port()).build();
        try {
            return ControlGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(REPLY_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                    .getMap(GetMapRequest.getDefaultInstance());
        } catch (StatusRuntimeException noMap) {
            return ClusterMap.getDefaultInstance();
        } finally {
            channel.shutdownNow();
        }
    }

    /// Whether the sentinel in this node is in its own map. It is asked, because it sends no map that has no nodes.
    boolean hasOwnSentinelListedItself() {
        return SentinelAddresses.ofEmbeddedSentinel(controlLink.ownNode())
                .anyMatch(address -> isListedAsSentinel(fetchMap(address), controlLink.ownNode()));
    }

    static boolean isListedAsSentinel(ClusterMap map, NodeEntry node) {
        return map.getSentinelsList().stream().anyMatch(entry -> entry.getId().equals(node.getId()));
    }

    /// All addresses that the other sentinels may have. This includes the addresses of their nodes, because after an
    /// address change the map updates the node's entry before the sentinel's.
    private List<HostAndPort> otherSentinelAddresses(ClusterMap map) {
        return map.getSentinelsList().stream()
                .filter(entry -> !entry.getId().equals(controlLink.ownNode().getId()))
                .flatMap(entry -> Stream.concat(
                        SentinelAddresses.of(entry)
                                .flatMap(address -> controlLink.candidateAddresses(address).stream()),
                        map.getNodesList().stream()
                                .filter(node ->
                                        entry.getInNode() && node.getId().equals(entry.getId()))
                                .flatMap(SentinelAddresses::ofEmbeddedSentinel)))
                .distinct()
                .toList();
    }

    /// Starts the first sentinel of a new group, unless this node knows sentinels. After CLUSTER RESET, the former
    /// sentinel takes a few seconds to stop. This method waits for that, because it cannot serve a new cluster.
    synchronized void startFirstSentinelIfNeeded() throws IOException, InterruptedException {
        if (!controlLink.knowsSentinels()) {
            moveOldRaftLogAside();
            startSentinel(List.of());
        }
    }

    /// A log that was not resumed belongs to a cluster that this node has left, and would revive that group.
    private void moveOldRaftLogAside() throws IOException {
        if (runningSentinel == null && Files.isDirectory(sentinelDirectory)) {
            var formerLogDirectory = sentinelDirectory.resolveSibling("sentinel.former");
            if (Files.exists(formerLogDirectory)) {
                deleteRecursively(formerLogDirectory);
            }
            Files.move(sentinelDirectory, formerLogDirectory);
            LOG.log(Level.INFO, "Starting a new cluster. The former Raft log was moved to {0}", formerLogDirectory);
        }
    }

    /// Starts a sentinel in this node. Returns when it answers.
    ///
    /// @param otherSentinels the other sentinels of the group to join; empty for a new group
    void startSentinel(List<HostAndPort> otherSentinels) throws IOException, InterruptedException {
        startSentinel(otherSentinels, List.of());
    }

    private synchronized void startSentinel(List<HostAndPort> otherSentinels, List<HostAndPort> replacedSentinels)
            throws IOException, InterruptedException {
        if (Context.current().isCancelled()) {
            throw new IOException("the caller has left during an earlier start");
        }
        sentinelStartingThread = Thread.currentThread();
        try {
            if (runningSentinel == null && !isClosed) {
                createSentinel(otherSentinels, replacedSentinels);
            }
        } finally {
            sentinelStartingThread = null;
        }
    }

    private void createSentinel(List<HostAndPort> otherSentinels, List<HostAndPort> replacedSentinels)
            throws IOException, InterruptedException {
        var provider = ServiceLoader.load(EmbeddedSentinel.Provider.class)
                .findFirst()
                .orElseThrow(() -> new IOException("no sentinel is known: set cluster-sentinels"));
        var address = SentinelAddresses.ofEmbeddedSentinel(controlLink.ownNode())
                .findFirst()
                .orElseThrow(() -> new IOException("this node does not know its own address yet"));
        var site = new EmbeddedSentinel.Site(
                controlLink.ownNode().getId(),
                sentinelDirectory,
                address,
                () -> Stream.concat(
                                otherSentinels.stream(),
                                otherSentinelAddresses(controlLink.slotMap().clusterMap()).stream())
                        .distinct()
                        .toList(),
                replacedSentinels,
                grpcServer,
                peerChannels,
                tlsContext);
        try {
            runningSentinel = provider.start(site);
        } catch (RuntimeException e) { // so that callers try again, whatever the other sentinels have replied
            throw new IOException(ErrorText.of(e), e);
        }
        controlLink.connectToEmbeddedSentinel(address);
    }

    /// Starts a sentinel if the cluster has too few and this node is next in the map's order. Called by the map's
    /// thread.
    void onMapChanged(SlotMap slotMap) {
        var map = slotMap.clusterMap();
        if (isListedAsSentinel(map, controlLink.ownNode())) {
            isJoiningRaftGroup = false;
            // If another sentinel gets this one's former address, the map drops this one until it has its new address.
            // So an entry counts only if it has the current address.
            var ownSentinelAddresses =
                    SentinelAddresses.ofEmbeddedSentinel(controlLink.ownNode()).toList();
            wasOwnSentinelListedInMap |= map.getSentinelsList().stream()
                    .flatMap(SentinelAddresses::of)
                    .anyMatch(ownSentinelAddresses::contains);
        } else if (wasOwnSentinelListedInMap) {
            wasOwnSentinelListedInMap = (sentinelStartingThread != null || runningSentinel != null)
                    && !tryStartThread(this::stopReplacedSentinel);
        } else if (isJoiningRaftGroup) {
            var running = runningSentinel;
            if (running != null && running.wasRemovedFromRaftGroup()) {
                tryStartThread(this::stopSentinelIfRemoved);
            }
            scheduleCheck();
        }
        // New sentinels send a map before they have added themselves to it. A node cannot join a group that it does not
        // know, and would start a second one.
        if (!slotMap.hasOnlyEmbeddedSentinels() || isListedAsSentinel(map, controlLink.ownNode())) {
            nodeIdsDueToHostSentinel = List.of(); // a turn must not carry over to this node's next cluster
            return;
        }
        trackFailingNodes(slotMap);
        var liveSentinels = map.getSentinelsList().stream()
                .filter(entry -> slotMap.node(entry.getId()) != null
                        && !isDownFor(DOWNTIME_BEFORE_REPLACEMENT_NS, entry.getId()))
                .toList();
        int missingSentinelCount =
                Math.max(0, EmbeddedSentinel.sentinelCountFor(map.getNodesCount()) - liveSentinels.size());
        var formerCandidateIds = nodeIdsDueToHostSentinel.stream()
                .filter(id -> !isDownFor(CANDIDATE_DOWNTIME_NS_MAX, id))
                .toList();
        var candidates = chooseNodesToHostSentinels(map, formerCandidateIds, missingSentinelCount);
        nodeIdsDueToHostSentinel = candidates.stream().map(NodeEntry::getId).toList();
        boolean isOwnNodeCandidate =
                candidates.stream().anyMatch(node -> node.getId().equals(slotMap.ownNodeId()));
        if (isOwnNodeCandidate && !isJoiningRaftGroup) {
            // If the nodes of all sentinels have left the cluster, those sentinels are still the only ones that know
            // the group.
            var groupMembers = liveSentinels.isEmpty() ? map.getSentinelsList() : liveSentinels;
            var otherSentinels = Stream.concat(
                            groupMembers.stream().flatMap(SentinelAddresses::of),
                            candidates.stream()
                                    .filter(node -> !node.getId().equals(slotMap.ownNodeId()))
                                    .flatMap(SentinelAddresses::ofEmbeddedSentinel))
                    .toList();
            var replacedSentinels = map.getSentinelsList().stream()
                    .filter(entry -> !liveSentinels.contains(entry))
                    .flatMap(SentinelAddresses::of)
                    .toList();
            isJoiningRaftGroup = tryStartThread(() -> startSentinelAndJoinGroup(otherSentinels, replacedSentinels));
            scheduleCheck();
        }
    }

    private boolean tryStartThread(Runnable task) {
        if (!startStopThreadPermits.tryAcquire()) {
            return false;
        }
        Thread.ofVirtual().name("embedded sentinel").start(() -> {
            try {
                task.run();
            } finally {
                startStopThreadPermits.release();
            }
        });
        return true;
    }

    /// The nodes that have to start the missing sentinels. A node keeps its turn while it is down for a moment, as it
    /// may be on a busy machine. Otherwise more and more nodes would start one, and make the machine even busier.
    ///
    /// @param formerCandidateIds the ids of the nodes that had their turn in the last map
    static List<NodeEntry> chooseNodesToHostSentinels(
            ClusterMap map, List<String> formerCandidateIds, int missingCount) {
        var nodes = map.getNodesList();
        return Stream.concat(
                        nodes.stream().filter(node -> formerCandidateIds.contains(node.getId())),
                        nodes.stream().filter(node -> !formerCandidateIds.contains(node.getId()) && !node.getFailing()))
                .filter(node -> !isListedAsSentinel(map, node))
                .limit(missingCount)
                .toList();
    }

    /// Stops the sentinel of this node. The group has replaced it and continues without it.
    private synchronized void stopReplacedSentinel() {
        if (runningSentinel == null
                || isListedAsSentinel(fetchNewestMap(controlLink.slotMap().clusterMap()), controlLink.ownNode())) {
            return;
        }
        suspendSentinel();
        if (!isClosed) {
            mapChangeExecutor.execute(
                    () -> isJoiningRaftGroup = false); // a start does nothing while the former sentinel runs
        }
        try {
            deleteRecursively(sentinelDirectory);
            LOG.log(Level.INFO, "This node has stopped its sentinel, because other sentinels have replaced it");
        } catch (IOException e) {
            LOG.log(Level.WARNING, "The data of this node''s former sentinel cannot be removed: {0}", e.getMessage());
        }
    }

    /// Stops a sentinel that the group has removed before any map listed it, so that this node can start a new one.
    private synchronized void stopSentinelIfRemoved() {
        var running = runningSentinel;
        if (running != null && running.wasRemovedFromRaftGroup()) {
            stopReplacedSentinel();
        }
    }

    /// Schedules another call of [#onMapChanged] until each failing node has been down for long enough.
    private void trackFailingNodes(SlotMap slotMap) {
        failingSinceNsByNodeId.keySet().removeIf(id -> !isFailing(slotMap, id));
        slotMap.clusterMap().getSentinelsList().forEach(entry -> trackIfFailing(slotMap, entry.getId()));
        nodeIdsDueToHostSentinel.forEach(id -> trackIfFailing(slotMap, id));
        if (failingSinceNsByNodeId.keySet().stream().anyMatch(id -> !isDownFor(DOWNTIME_BEFORE_REPLACEMENT_NS, id))) {
            scheduleCheck();
        }
    }

    private void scheduleCheck() {
        if (!isCheckScheduled) {
            isCheckScheduled = true;
            mapChangeExecutor.schedule(this::runScheduledCheck, CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
        }
    }

    private void runScheduledCheck() {
        isCheckScheduled = false;
        onMapChanged(controlLink.slotMap());
    }

    private void trackIfFailing(SlotMap slotMap, String nodeId) {
        if (isFailing(slotMap, nodeId)) {
            failingSinceNsByNodeId.putIfAbsent(nodeId, clock.nowNs());
        }
    }

    private static boolean isFailing(SlotMap slotMap, String nodeId) {
        var node = slotMap.node(nodeId);
        return node != null && node.getFailing();
    }

    private boolean isDownFor(long durationNs, String nodeId) {
        var sinceNs = failingSinceNsByNodeId.get(nodeId);
        return sinceNs != null && clock.nowNs() - sinceNs >= durationNs;
    }

    private void startSentinelAndJoinGroup(List<HostAndPort> otherSentinels, List<HostAndPort> replacedSentinels) {
        try {
            startSentinel(otherSentinels, replacedSentinels);
            LOG.log(
                    Level.INFO,
                    "This node now runs one of the cluster''s sentinels, in addition to {0}",
                    otherSentinels);
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "This node cannot run a sentinel, although the cluster needs one more: {0}",
                    e.getMessage());
            mapChangeExecutor.schedule(() -> isJoiningRaftGroup = false, JOIN_RETRY_DELAY_MS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }

    /// Whether no sentinel has to start or stop, as far as this node knows.
    boolean isGroupComplete() {
        var slotMap = controlLink.slotMap();
        var map = slotMap.clusterMap();
        return sentinelStartingThread == null
                && (runningSentinel != null) == isListedAsSentinel(map, controlLink.ownNode())
                && map.getSentinelsCount() >= EmbeddedSentinel.sentinelCountFor(map.getNodesCount())
                && map.getSentinelsList().stream().allMatch(entry -> slotMap.node(entry.getId()) != null);
    }

    /// Stops the sentinel, and keeps its log for [#restartSentinel(ClusterMap)].
    synchronized void suspendSentinel() {
        closeSentinel();
        controlLink.forgetEmbeddedSentinel();
    }

    /// See [EmbeddedSentinel#transferRaftLeadership()].
    void transferLeadership() {
        var running = runningSentinel;
        if (running != null) {
            running.transferRaftLeadership();
        }
    }

    @Override
    public void close() {
        isClosed = true;
        var starter = sentinelStartingThread;
        if (starter != null) {
            starter.interrupt();
        }
        closeSentinel();
    }

    private synchronized void closeSentinel() {
        if (runningSentinel != null) {
            try {
                runningSentinel.close();
            } catch (IOException e) {
                LOG.log(Level.WARNING, "The sentinel of this node could not be closed: {0}", e.getMessage());
            }
            runningSentinel = null;
        }
    }
}
