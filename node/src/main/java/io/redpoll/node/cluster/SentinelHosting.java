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
    private static final int QUERIED_ADDRESSES_MAX = 20;

    private static final long CHECK_INTERVAL_MS = 1_000;
    private static final long JOIN_RETRY_MS = 10_000;
    private static final int THREADS_MAX = 4;

    private final ControlLink controlLink;
    private final Path sentinelDirectory;
    private final PeerServer server;
    private final PeerChannels peerChannels;
    private final TlsContext tls;
    private final MonotonicClock clock;
    private final ScheduledExecutorService executor;
    private final Map<String, Long> failingSinceNs = new HashMap<>();

    /// One permit for each thread that starts or stops the sentinel.
    private final Semaphore threadPermits = new Semaphore(THREADS_MAX);

    /// The map of the last call of [#restartSentinel(ClusterMap)], while a thread works on it or on an earlier
    /// one.
    private final AtomicReference<@Nullable ClusterMap> latestMapForRestart = new AtomicReference<>();

    /// Whether another call of [#onMapChanged] is scheduled. Used only by the map's thread.
    private boolean isCheckScheduled;

    private volatile @Nullable EmbeddedSentinel sentinel;

    /// The ids of the nodes that have to start a sentinel. Used only by the map's thread.
    private List<String> candidateNodeIds = List.of();

    /// Whether this node has begun to run a sentinel that the map does not list yet. Used only by the map's
    /// thread.
    private boolean isJoiningGroup;

    /// Whether the map has listed the sentinel of this node since it was started. Used only by the map's
    /// thread.
    private boolean wasListedInMap;

    /// The thread that is starting the sentinel. It may wait long for other machines, so [#close()] interrupts it.
    private volatile @Nullable Thread startingThread;

    private volatile boolean isClosed;

    /// @param dataDirectory the node's data directory
    /// @param tls the TLS context for connections to the nodes' client ports
    /// @param executor the executor that runs the listeners of the cluster map
    public SentinelHosting(
            ControlLink controlLink,
            Path dataDirectory,
            PeerServer server,
            PeerChannels peerChannels,
            TlsContext tls,
            MonotonicClock clock,
            ScheduledExecutorService executor) {
        this.controlLink = controlLink;
        this.sentinelDirectory = dataDirectory.resolve("sentinel");
        this.server = server;
        this.peerChannels = peerChannels;
        this.tls = tls;
        this.clock = clock;
        this.executor = executor;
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
        var kept = Objects.requireNonNull(latestMapForRestart.get());
        try {
            restartWithRetries(kept);
        } finally {
            if (!latestMapForRestart.compareAndSet(kept, null)) {
                Thread.ofVirtual().name("embedded sentinel").start(this::restartWithLatestMap);
            }
        }
    }

    /// Like [#restartSentinel(ClusterMap)], for a node that has left its cluster: only if the sentinels in the
    /// remaining nodes are no majority, and so cannot replace this one.
    void restartIfNeededForQuorum(ClusterMap savedMap) throws IOException {
        deleteFormerRaftLog(savedMap);
        long remaining = savedMap.getNodesList().stream()
                .filter(node -> !node.getFailing() && isListedAsSentinel(savedMap, node))
                .count();
        if (savedMap.getVersion() > 0
                && 2 * remaining <= savedMap.getSentinelsCount()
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
        boolean isNeeded = map.getVersion() == 0 || controlLink.needsOwnSentinel(map);
        if (!isNeeded && !controlLink.isInCluster() && startingThread == null) {
            deleteRaftLogUnlessRunning();
        }
    }

    /// A newer map may have made this node start a sentinel meanwhile.
    synchronized void deleteRaftLogUnlessRunning() throws IOException {
        if (sentinel == null && Files.exists(sentinelDirectory)) {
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
        var newest = knownMap;
        for (var other : otherSentinelAddresses(knownMap).stream()
                .limit(QUERIED_ADDRESSES_MAX)
                .toList()) {
            var channel = peerChannels.builderFor(other.host(), other.port()).build();
            try {
                var theirs = ControlGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(REPLY_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                        .getMap(GetMapRequest.getDefaultInstance());
                if (theirs.getVersion() > newest.getVersion()
                        && !(controlLink.isInCluster() && controlLink.isOfAnotherCluster(theirs))) {
                    MapCheck.validateAndEstimateHeapBytes(theirs);
                    newest = theirs;
                }
            } catch (StatusRuntimeException | IllegalArgumentException noMap) {
                // The other sentinel is starting as well, is down, or has a map that this node cannot use.
            } finally {
                channel.shutdownNow();
            }
        }
        return newest;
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
        if (sentinel == null && Files.isDirectory(sentinelDirectory)) {
            var aside = sentinelDirectory.resolveSibling("sentinel.former");
            if (Files.exists(aside)) {
                deleteRecursively(aside);
            }
            Files.move(sentinelDirectory, aside);
            LOG.log(Level.INFO, "Starting a new cluster. The former Raft log was moved to {0}", aside);
        }
    }

    /// Starts a sentinel in this node. Returns when it answers.
    ///
    /// @param others the other sentinels of the group to join; empty for a new group
    void startSentinel(List<HostAndPort> others) throws IOException, InterruptedException {
        startSentinel(others, List.of());
    }

    private synchronized void startSentinel(List<HostAndPort> others, List<HostAndPort> replacedSentinels)
            throws IOException, InterruptedException {
        if (Context.current().isCancelled()) {
            throw new IOException("the caller has left during an earlier start");
        }
        startingThread = Thread.currentThread();
        try {
            if (sentinel == null && !isClosed) {
                createSentinel(others, replacedSentinels);
            }
        } finally {
            startingThread = null;
        }
    }

    private void createSentinel(List<HostAndPort> others, List<HostAndPort> replacedSentinels)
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
                                others.stream(),
                                otherSentinelAddresses(controlLink.slotMap().clusterMap()).stream())
                        .distinct()
                        .toList(),
                replacedSentinels,
                server,
                peerChannels,
                tls);
        try {
            sentinel = provider.start(site);
        } catch (RuntimeException e) { // so that callers try again, whatever the other sentinels have replied
            throw new IOException(ErrorText.of(e), e);
        }
        controlLink.connectToEmbeddedSentinel(address);
    }

    /// Starts a sentinel if the cluster has too few and this node is next in the map's order. Called by the map's
    /// thread.
    void onMapChanged(SlotMap slots) {
        var map = slots.clusterMap();
        if (isListedAsSentinel(map, controlLink.ownNode())) {
            isJoiningGroup = false;
            // If another sentinel gets this one's former address, the map drops this one until it has its new address.
            // So an entry counts only if it has the current address.
            var ownIfKnown =
                    SentinelAddresses.ofEmbeddedSentinel(controlLink.ownNode()).toList();
            wasListedInMap |= map.getSentinelsList().stream()
                    .flatMap(SentinelAddresses::of)
                    .anyMatch(ownIfKnown::contains);
        } else if (wasListedInMap) {
            wasListedInMap =
                    (startingThread != null || sentinel != null) && !tryStartThread(this::stopReplacedSentinel);
        } else if (isJoiningGroup) {
            var running = sentinel;
            if (running != null && running.wasRemovedFromGroup()) {
                tryStartThread(this::stopSentinelIfRemoved);
            }
            scheduleCheck();
        }
        // New sentinels send a map before they have added themselves to it. A node cannot join a group that it does not
        // know, and would start a second one.
        if (!slots.hasSentinelsInNodes() || isListedAsSentinel(map, controlLink.ownNode())) {
            candidateNodeIds = List.of(); // a turn must not carry over to this node's next cluster
            return;
        }
        trackFailingNodes(slots);
        var present = map.getSentinelsList().stream()
                .filter(entry ->
                        slots.node(entry.getId()) != null && !isDownFor(DOWNTIME_BEFORE_REPLACEMENT_NS, entry.getId()))
                .toList();
        int missing = Math.max(0, EmbeddedSentinel.sentinelCountFor(map.getNodesCount()) - present.size());
        var former = candidateNodeIds.stream()
                .filter(id -> !isDownFor(CANDIDATE_DOWNTIME_NS_MAX, id))
                .toList();
        var next = chooseCandidates(map, former, missing);
        candidateNodeIds = next.stream().map(NodeEntry::getId).toList();
        boolean isTurn = next.stream().anyMatch(node -> node.getId().equals(slots.ownNodeId()));
        if (isTurn && !isJoiningGroup) {
            // If the nodes of all sentinels have left the cluster, those sentinels are still the only ones that know
            // the group.
            var group = present.isEmpty() ? map.getSentinelsList() : present;
            var others = Stream.concat(
                            group.stream().flatMap(SentinelAddresses::of),
                            next.stream()
                                    .filter(node -> !node.getId().equals(slots.ownNodeId()))
                                    .flatMap(SentinelAddresses::ofEmbeddedSentinel))
                    .toList();
            var leaving = map.getSentinelsList().stream()
                    .filter(entry -> !present.contains(entry))
                    .flatMap(SentinelAddresses::of)
                    .toList();
            isJoiningGroup = tryStartThread(() -> joinGroup(others, leaving));
            scheduleCheck();
        }
    }

    private boolean tryStartThread(Runnable task) {
        if (!threadPermits.tryAcquire()) {
            return false;
        }
        Thread.ofVirtual().name("embedded sentinel").start(() -> {
            try {
                task.run();
            } finally {
                threadPermits.release();
            }
        });
        return true;
    }

    /// The nodes that have to start the missing sentinels. A node keeps its turn while it is down for a moment, as it
    /// may be on a busy machine. Otherwise more and more nodes would start one, and make the machine even busier.
    ///
    /// @param formerCandidateIds the ids of the nodes that had their turn in the last map
    static List<NodeEntry> chooseCandidates(ClusterMap map, List<String> formerCandidateIds, int missingCount) {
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
        if (sentinel == null
                || isListedAsSentinel(fetchNewestMap(controlLink.slotMap().clusterMap()), controlLink.ownNode())) {
            return;
        }
        suspendSentinel();
        if (!isClosed) {
            executor.execute(() -> isJoiningGroup = false); // a start does nothing while the former sentinel runs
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
        var running = sentinel;
        if (running != null && running.wasRemovedFromGroup()) {
            stopReplacedSentinel();
        }
    }

    /// Schedules another call of [#onMapChanged] until each failing node has been down for long enough.
    private void trackFailingNodes(SlotMap slots) {
        failingSinceNs.keySet().removeIf(id -> !isFailing(slots, id));
        slots.clusterMap().getSentinelsList().forEach(entry -> trackIfFailing(slots, entry.getId()));
        candidateNodeIds.forEach(id -> trackIfFailing(slots, id));
        if (failingSinceNs.keySet().stream().anyMatch(id -> !isDownFor(DOWNTIME_BEFORE_REPLACEMENT_NS, id))) {
            scheduleCheck();
        }
    }

    private void scheduleCheck() {
        if (!isCheckScheduled) {
            isCheckScheduled = true;
            executor.schedule(this::runScheduledCheck, CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS);
        }
    }

    private void runScheduledCheck() {
        isCheckScheduled = false;
        onMapChanged(controlLink.slotMap());
    }

    private void trackIfFailing(SlotMap slots, String id) {
        if (isFailing(slots, id)) {
            failingSinceNs.putIfAbsent(id, clock.nowNs());
        }
    }

    private static boolean isFailing(SlotMap slots, String id) {
        var node = slots.node(id);
        return node != null && node.getFailing();
    }

    private boolean isDownFor(long durationNs, String id) {
        var sinceNs = failingSinceNs.get(id);
        return sinceNs != null && clock.nowNs() - sinceNs >= durationNs;
    }

    private void joinGroup(List<HostAndPort> others, List<HostAndPort> replacedSentinels) {
        try {
            startSentinel(others, replacedSentinels);
            LOG.log(Level.INFO, "This node now runs one of the cluster''s sentinels, in addition to {0}", others);
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "This node cannot run a sentinel, although the cluster needs one more: {0}",
                    e.getMessage());
            executor.schedule(() -> isJoiningGroup = false, JOIN_RETRY_MS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }

    /// Whether no sentinel has to start or stop, as far as this node knows.
    boolean isGroupComplete() {
        var slots = controlLink.slotMap();
        var map = slots.clusterMap();
        return startingThread == null
                && (sentinel != null) == isListedAsSentinel(map, controlLink.ownNode())
                && map.getSentinelsCount() >= EmbeddedSentinel.sentinelCountFor(map.getNodesCount())
                && map.getSentinelsList().stream().allMatch(entry -> slots.node(entry.getId()) != null);
    }

    /// Stops the sentinel, and keeps its log for [#restartSentinel(ClusterMap)].
    synchronized void suspendSentinel() {
        closeSentinel();
        controlLink.forgetEmbeddedSentinel();
    }

    /// See [EmbeddedSentinel#transferLeadership()].
    void transferLeadership() {
        var running = sentinel;
        if (running != null) {
            running.transferLeadership();
        }
    }

    @Override
    public void close() {
        isClosed = true;
        var waiting = startingThread;
        if (waiting != null) {
            waiting.interrupt();
        }
        closeSentinel();
    }

    private synchronized void closeSentinel() {
        if (sentinel != null) {
            try {
                sentinel.close();
            } catch (IOException e) {
                LOG.log(Level.WARNING, "The sentinel of this node could not be closed: {0}", e.getMessage());
            }
            sentinel = null;
        }
    }
}
