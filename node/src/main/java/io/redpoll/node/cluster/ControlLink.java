package io.redpoll.node.cluster;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.redpoll.platform.net.HostLookups;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.MapCheck;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ClusterUsers;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// A node's connection to the sentinels: it announces the node, receives the cluster map, and passes proposals on.
///
/// The maps come over [SentinelStreams]. They are accepted in ascending version only, from any sentinel, and are
/// written to disk before they are used. Everything runs on the single thread of the given executor, except callbacks
/// of proposals, which run on gRPC's threads.
public final class ControlLink implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(ControlLink.class.getName());
    private static final long HAND_OVER_RETRY_DELAY_MS = 200;
    private static final long REPLY_TIMEOUT_SECONDS = 10;
    private static final long APPLY_MAP_TIMEOUT_SECONDS = 2;

    /// Long, because a node that does not use the map of its new cluster yet could enter a second one.
    private static final long JOIN_TIMEOUT_SECONDS = 30;

    private static final int REFUSAL_REASON_LENGTH_MAX = 2 << 10;
    private static final long REPLACE_SENTINEL_TIMEOUT_SECONDS = 30;
    private static final long PROPOSE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long PROPOSE_RETRY_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ServingState servingState;
    private final List<HostAndPort> configuredSentinels;
    private final SentinelStreams sentinelStreams;
    private final MapFile mapFile;
    private final SentinelHostNames sentinelHostNames;
    private final ScheduledExecutorService mapChangeExecutor;
    private final PendingMap pendingMapUpdate;
    private final PendingMap pendingMapAfterJoin;
    private final List<Consumer<SlotMap>> mapListeners = new CopyOnWriteArrayList<>();
    private final AtomicBoolean isAnnouncementQueued = new AtomicBoolean();

    /// How this node announces itself. The host is empty until another process has told this node its address.
    private volatile NodeEntry ownNode;

    /// The sentinel inside this node, if there is one.
    private volatile @Nullable HostAndPort embeddedSentinelAddress;

    private volatile boolean isClosed;
    private volatile Predicate<ClusterUsers> canLoadUsers = _ -> true;
    private ClusterUsers lastValidUsers = ClusterUsers.getDefaultInstance();
    private String lastMapRejectionReason = "";

    /// @param ownNode this node, as it announces itself
    /// @param sentinels the addresses from `cluster-sentinels`
    /// @param stateDirectory where the last map is kept
    /// @param mapChangeExecutor a single thread
    public ControlLink(
            ServingState servingState,
            NodeEntry ownNode,
            List<HostAndPort> sentinels,
            PeerChannels peerChannels,
            Path stateDirectory,
            ScheduledExecutorService mapChangeExecutor) {
        this.servingState = servingState;
        this.ownNode = ownNode;
        this.configuredSentinels = List.copyOf(sentinels);
        this.sentinelStreams = new SentinelStreams(
                new StreamOwner(),
                sentinel -> peerChannels.builderFor(sentinel.host(), sentinel.port()),
                MonotonicClock.SYSTEM,
                mapChangeExecutor);
        this.mapFile = new MapFile(stateDirectory);
        this.sentinelHostNames = new SentinelHostNames(stateDirectory);
        this.mapChangeExecutor = mapChangeExecutor;
        this.pendingMapUpdate = new PendingMap(this::applyMap, mapChangeExecutor);
        this.pendingMapAfterJoin = new PendingMap(this::applyMapAfterJoin, mapChangeExecutor);
    }

    /// Adds a listener to new maps.
    ///
    /// @param listener called on the link's thread, after [ServingState#slotMap()] shows the map
    public void addMapListener(Consumer<SlotMap> listener) {
        mapListeners.add(listener);
    }

    /// Sets the test of whether this node could start with the users of a map.
    public void setUsersValidator(Predicate<ClusterUsers> validator) {
        canLoadUsers = validator;
    }

    /// The map that is saved on disk; an empty one if there is none.
    public ClusterMap savedMap() throws IOException {
        return mapFile.read();
    }

    /// Uses the saved map, then connects. The map of a cluster that this node has left is ignored: its sentinels
    /// may not be those of the next cluster.
    ///
    /// @throws IOException if the kept map cannot be read
    public void start() throws IOException {
        var savedMap = mapFile.read();
        sentinelHostNames.loadSavedNames();
        var slotMap = new SlotMap(savedMap, ownNode.getId());
        if (slotMap.node(ownNode.getId()) != null) {
            servingState.setSlotMap(slotMap);
        }
        if (ownNode.getHost().isEmpty()) {
            discoverOwnHost(savedMap);
        }
        mapChangeExecutor.execute(() -> {
            mapListeners.forEach(listener -> listener.accept(servingState.slotMap()));
            sentinelStreams.connectIfNeeded();
        });
    }

    /// Finds the address by which the other nodes reach this machine. If none of their names can be resolved, as while
    /// their containers are down, the node keeps the address that it had before.
    private void discoverOwnHost(ClusterMap savedMap) {
        long beganNs = System.nanoTime();
        for (var node : savedMap.getNodesList()) {
            boolean hasLookupTimeLeft = System.nanoTime() - beganNs < HostLookups.STARTUP_LOOKUPS_NS_MAX;
            if (hasLookupTimeLeft
                    && !node.getId().equals(ownNode.getId())
                    && HostAndPort.isValid(node.getHost(), node.getPort())) {
                try {
                    setOwnHostIfUnknown(
                            NodeAnnouncement.localAddressTowards(new HostAndPort(node.getHost(), node.getPort())));
                    return;
                } catch (IOException unknownName) {
                    // The next name may be known.
                }
            }
        }
        var formerOwnEntry = servingState.slotMap().node(ownNode.getId());
        if (formerOwnEntry != null) {
            setOwnHostIfUnknown(formerOwnEntry.getHost());
        }
    }

    /// Sets the host at which other nodes reach this node. Changes nothing if the configuration sets it.
    public synchronized void setOwnHostIfUnknown(String host) {
        if (ownNode.getHost().isEmpty() && HostAndPort.isValid(host, 0)) {
            ownNode = ownNode.toBuilder().setHost(host).build();
        }
    }

    /// Tells the sentinels what has changed about this node.
    public synchronized void updateAnnouncement(NodeEntry former, NodeEntry next) {
        // An empty host has been replaced by the one that other processes see.
        ownNode = next.getHost().equals(former.getHost())
                ? next.toBuilder().setHost(ownNode.getHost()).build()
                : next;
        if (!isAnnouncementQueued.getAndSet(true)) {
            mapChangeExecutor.execute(() -> {
                isAnnouncementQueued.set(false);
                if (ownNode.getHost().isEmpty()) {
                    discoverOwnHost(servingState.slotMap().clusterMap());
                }
                sentinelStreams.announceOwnNode();
            });
        }
    }

    /// Whether the sentinels of this node's cluster are known.
    boolean knowsSentinels() {
        return !sentinelAddresses().isEmpty();
    }

    /// Whether `cluster-sentinels` names any.
    boolean hasConfiguredSentinels() {
        return !configuredSentinels.isEmpty();
    }

    /// Connects to the sentinel inside this node.
    void connectToEmbeddedSentinel(HostAndPort sentinel) {
        embeddedSentinelAddress = sentinel;
        runOnExecutorAndWait(sentinelStreams::connectIfNeeded);
    }

    /// The sentinel inside this node has ended.
    void forgetEmbeddedSentinel() {
        embeddedSentinelAddress = null;
    }

    /// The sentinels to connect to. If they run inside nodes, `cluster-sentinels` is ignored: it names former
    /// sentinel processes, which may belong to another group by now.
    private List<HostAndPort> sentinelAddresses() {
        boolean usesConfiguredSentinels = !servingState.slotMap().hasOnlyEmbeddedSentinels();
        var addresses = new LinkedHashSet<>(usesConfiguredSentinels ? configuredSentinels : List.of());
        var embeddedAddress = embeddedSentinelAddress;
        if (embeddedAddress != null) {
            addresses.add(embeddedAddress);
        }
        servingState.slotMap().clusterMap().getSentinelsList().stream()
                .flatMap(SentinelAddresses::of)
                .forEach(addresses::add);
        return new ArrayList<>(addresses);
    }

    /// The addresses to try for a sentinel that was last known at this address: see [SentinelHostNames].
    List<HostAndPort> candidateAddresses(HostAndPort sentinel) {
        return sentinelHostNames.candidateAddresses(sentinel);
    }

    /// Whether this node is in a cluster: its map has this node, and is not a draft.
    public boolean isInCluster() {
        var slotMap = servingState.slotMap();
        return slotMap.version() > 0 && slotMap.node(ownNode.getId()) != null;
    }

    private void applyMap(ClusterMap map) {
        if (map.getVersion() <= servingState.slotMap().version() || !checkMapAndLogRejection(map)) {
            return;
        }
        try {
            saveMap(map);
        } catch (IOException e) {
            // The new map is used anyway: with the old one, this node would serve slots that belong to other
            // shards by now.
            LOG.log(
                    Level.SEVERE,
                    "Cannot save cluster map version " + map.getVersion() + ". It is used until a restart",
                    e);
        }
        var formerOwnEntry = servingState.slotMap().node(ownNode.getId());
        installMap(map);
        LOG.log(Level.FINE, "Using cluster map version {0}", map.getVersion());
        var ownEntryInMap = servingState.slotMap().node(ownNode.getId());
        if (ownEntryInMap != null) {
            setOwnHostIfUnknown(ownEntryInMap.getHost());
            if (formerOwnEntry != null && !ownEntryInMap.equals(formerOwnEntry) && isOwnEntryOutdated(ownEntryInMap)) {
                sentinelStreams.announceOwnNode();
            }
        }
        sentinelStreams.connectIfNeeded();
    }

    private boolean checkMapAndLogRejection(ClusterMap map) {
        var refusal = reasonToRejectMap(map);
        if (!refusal.isEmpty() && !refusal.equals(lastMapRejectionReason)) {
            LOG.warning("Cannot use cluster map version " + map.getVersion() + ": " + refusal);
        }
        lastMapRejectionReason = refusal;
        return refusal.isEmpty();
    }

    /// Returns an empty string if this node can use the map.
    private String reasonToRejectMap(ClusterMap map) {
        // A node that ran one of this cluster's sentinels may run one of another cluster by now.
        if (isInCluster() && servingState.slotMap().hasOnlyEmbeddedSentinels() && isOfAnotherCluster(map)) {
            return "it belongs to another cluster";
        }
        try {
            MapCheck.validateAndEstimateHeapBytes(map);
            return "";
        } catch (IllegalArgumentException e) {
            return ErrorText.of(e);
        }
    }

    /// If the new users cannot be loaded, the file keeps the former ones, as the running node does.
    private void saveMap(ClusterMap map) throws IOException {
        if (map.getUsers().equals(lastValidUsers) || canLoadUsers.test(map.getUsers())) {
            lastValidUsers = map.getUsers();
            mapFile.write(map);
        } else {
            mapFile.write(map.toBuilder().setUsers(mapFile.read().getUsers()).build());
        }
    }

    /// Whether the map has another entry for this process than it announces. Of two sentinels, the slower one may
    /// commit an announcement after the next one. An entry with another address may be that of a copy of this node.
    private boolean isOwnEntryOutdated(NodeEntry ownEntryInMap) {
        var announcedEntry = ownNode;
        return ownEntryInMap.getHost().equals(announcedEntry.getHost())
                && ownEntryInMap.getPort() == announcedEntry.getPort()
                && !ownEntryInMap.toBuilder().setFailing(false).build().equals(announcedEntry);
    }

    private void installMap(ClusterMap map) {
        var slotMap = new SlotMap(map, ownNode.getId());
        servingState.setSlotMap(slotMap);
        sentinelHostNames.lookUpNewAddresses(map);
        mapListeners.forEach(listener -> listener.accept(slotMap));
    }

    /// Saves and uses a draft map. A draft has version 0 and contains only this node, with the slots that were assigned
    /// to it before it joined a cluster. Returns when the map is in use.
    ///
    /// @throws IOException if the draft cannot be saved
    void applyDraftMap(ClusterMap draftMap) throws IOException {
        mapFile.write(draftMap);
        runOnExecutorAndWait(() -> {
            sentinelStreams.disconnect();
            installMap(draftMap);
            sentinelStreams.connectIfNeeded();
        });
    }

    /// Forgets a draft.
    ///
    /// @throws IOException if the saved map cannot be replaced
    public void forgetDraftMap() throws IOException {
        applyDraftMap(ClusterMap.getDefaultInstance());
    }

    /// Runs a task on the link's thread and returns when it is done. Must not be called on that thread.
    private void runOnExecutorAndWait(Runnable task) {
        CompletableFuture.runAsync(task, mapChangeExecutor).join();
    }

    /// Uses a map that did not come over this link. Returns when all listeners have been called.
    public void applyMapAndWait(ClusterMap map) {
        submitMapAndWait(pendingMapUpdate, map, APPLY_MAP_TIMEOUT_SECONDS);
    }

    /// Uses the map of a cluster that this node has just joined. The map and the sentinels of a previous cluster are
    /// forgotten, even if that map has a higher version.
    void joinCluster(ClusterMap map) {
        submitMapAndWait(pendingMapAfterJoin, map, JOIN_TIMEOUT_SECONDS);
    }

    private void applyMapAfterJoin(ClusterMap map) {
        var currentSlotMap = servingState.slotMap();
        if (!isInCluster()
                && (isOfAnotherCluster(map)
                        || (map.getVersion() <= currentSlotMap.version()
                                && !listsOwnSentinel(currentSlotMap.clusterMap())))) {
            sentinelStreams.disconnect();
            installMap(ClusterMap.getDefaultInstance());
        }
        applyMap(map);
    }

    /// Whether the cluster of this map depends on the sentinel inside this node.
    boolean listsOwnSentinel(ClusterMap map) {
        return map.getNodesCount() > 0 && SentinelHosting.isListedAsSentinel(map, ownNode);
    }

    /// Whether the given map and this node's map both have nodes, but none in common.
    boolean isOfAnotherCluster(ClusterMap map) {
        var slotMap = servingState.slotMap();
        return slotMap.version() > 0
                && slotMap.clusterMap().getNodesCount() > 0
                && map.getNodesCount() > 0
                && map.getNodesList().stream().allMatch(node -> slotMap.node(node.getId()) == null);
    }

    private void submitMapAndWait(PendingMap pendingMap, ClusterMap map, long timeoutSeconds) {
        long version = map.getVersion(); // so that a waiting thread does not keep the map
        try {
            pendingMap.submitForDelivery(map).get(timeoutSeconds, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (TimeoutException slow) {
            LOG.log(
                    Level.WARNING,
                    "Cluster map version {0} is still being applied after {1} s: this node uses version {2}"
                            + " until then. The disk or the processor is overloaded",
                    new Object[] {
                        Long.toString(version),
                        Long.toString(timeoutSeconds),
                        Long.toString(servingState.slotMap().version())
                    });
        } catch (RejectedExecutionException ending) {
            // The node is shutting down and needs no map.
        } catch (ExecutionException e) {
            LOG.log(
                    Level.SEVERE,
                    "Cannot apply cluster map version " + version + ": this node still uses version "
                            + servingState.slotMap().version() + ". The node will apply the next version instead",
                    e.getCause());
        }
    }

    /// Waits until the sentinel inside this node has been replaced, after the node has left the cluster. Until then,
    /// the sentinels may need this machine for their majority.
    ///
    /// @return null on success, otherwise the reason to keep this node running
    public @Nullable String awaitSentinelReplacement() throws InterruptedException {
        var sentinelReplaced = new CompletableFuture<@Nullable Void>();
        Consumer<SlotMap> listener = slots -> {
            if (!listsOwnSentinel(slots.clusterMap())) {
                sentinelReplaced.complete(null);
            }
        };
        mapListeners.add(listener);
        try {
            listener.accept(servingState.slotMap());
            sentinelReplaced.get(REPLACE_SENTINEL_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            return null;
        } catch (TimeoutException | ExecutionException noSuccessor) {
            return "The node has left the cluster, but still runs one of its sentinels. Do not stop it until its log"
                    + " says: This node has stopped its sentinel. If that cluster is gone, stop this node and delete"
                    + " its directory 'sentinel'";
        } finally {
            mapListeners.remove(listener);
        }
    }

    /// Asks the sentinels for a change of the map.
    public CompletableFuture<ProposalReply> propose(Proposal proposal) {
        var replyFuture = new CompletableFuture<ProposalReply>();
        callSentinel(
                replyFuture,
                stub -> stub.withDeadlineAfter(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .propose(proposal, new Answer<>(replyFuture)));
        return replyFuture.thenCompose(this::applyMapFromReply);
    }

    /// Uses the map of a reply. The result has this node's map instead, because many replies may wait at once.
    CompletableFuture<ProposalReply> applyMapFromReply(ProposalReply reply) {
        var reason = reply.getReason();
        var outcome = ProposalReply.newBuilder()
                .setAccepted(reply.getAccepted())
                .setReason(reason.substring(0, Math.min(reason.length(), REFUSAL_REASON_LENGTH_MAX)));
        boolean hasMap = reply.hasMap();
        var mapApplied = pendingMapUpdate.submitForDelivery(reply.getMap());
        return mapApplied.thenApplyAsync(
                _ -> (hasMap ? outcome.setMap(slotMap().clusterMap()) : outcome).build(), mapChangeExecutor);
    }

    /// Like [#propose(Proposal)], but waits for the reply. Retries while the sentinels elect their leader or are slow,
    /// so use it only for changes that are safe to propose twice.
    ///
    /// @return a refusal if the sentinels did not answer for 30 s; the change may have been made anyway, or may
    ///     still be made
    public ProposalReply proposeAndWait(Proposal proposal) {
        long beganNs = System.nanoTime();
        while (true) {
            try {
                return propose(proposal).join();
            } catch (CompletionException unanswered) {
                if (isClosed || Context.current().isCancelled() || System.nanoTime() - beganNs > PROPOSE_TIMEOUT_NS) {
                    return ProposalReply.newBuilder()
                            .setReason("the sentinels do not answer: " + PeerErrors.describe(unanswered))
                            .build();
                }
                LockSupport.parkNanos(PROPOSE_RETRY_DELAY_NS);
            }
        }
    }

    /// Which sentinel has refused the login or the certificate of this node, and why; empty if a sentinel has sent the
    /// map since then.
    public String authFailureReason() {
        return sentinelStreams.authFailureReason();
    }

    /// Asks the sentinels to hand a shard over to another master. If a sentinel cannot be reached, tries the next
    /// one.
    ///
    /// @param request must name the new master, so that it takes effect only once even if two sentinels receive it
    public CompletableFuture<HandOverReply> handOverShard(HandOverRequest request) {
        var replyFuture = new CompletableFuture<HandOverReply>();
        askForHandOver(request, Deadline.after(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS), replyFuture);
        return replyFuture;
    }

    private void askForHandOver(
            HandOverRequest request, Deadline deadline, CompletableFuture<HandOverReply> replyFuture) {
        var attemptReply = new CompletableFuture<HandOverReply>();
        callSentinel(attemptReply, stub -> stub.withDeadline(deadline).handOver(request, new Answer<>(attemptReply)));
        attemptReply.whenComplete((reply, failure) -> {
            if (failure == null) {
                replyFuture.complete(reply);
            } else if (Status.fromThrowable(failure).getCode() == Status.Code.UNAVAILABLE && !isClosed) {
                mapChangeExecutor.schedule(
                        () -> askForHandOver(request, deadline, replyFuture),
                        HAND_OVER_RETRY_DELAY_MS,
                        TimeUnit.MILLISECONDS);
            } else {
                replyFuture.completeExceptionally(failure);
            }
        });
    }

    /// Sends a request to a sentinel, or fails `replyFuture` if there is none. Without a connection, the request
    /// first waits for the link's thread, which may be about to connect, for example right after the start.
    private void callSentinel(CompletableFuture<?> replyFuture, Consumer<ControlGrpc.ControlStub> request) {
        Runnable sendOrFail = () -> {
            var channel = sentinelStreams.channelForRequest();
            if (channel != null) {
                request.accept(ControlGrpc.newStub(channel));
            } else if (knowsSentinels()) {
                replyFuture.completeExceptionally(Status.UNAVAILABLE
                        .withCause(sentinelStreams.lastFailure())
                        .asRuntimeException());
            } else {
                replyFuture.completeExceptionally(new IOException("no sentinel is known: set cluster-sentinels"));
            }
        };
        if (sentinelStreams.channelForRequest() != null || isClosed) {
            sendOrFail.run();
        } else {
            mapChangeExecutor.execute(sendOrFail);
        }
    }

    /// The newest map that this node has.
    SlotMap slotMap() {
        return servingState.slotMap();
    }

    /// This node, as it announces itself.
    public NodeEntry ownNode() {
        return ownNode;
    }

    @Override
    public void close() {
        isClosed = true;
        sentinelStreams.close();
    }

    private final class StreamOwner implements SentinelStreams.Owner {
        @Override
        public NodeEntry ownNode() {
            return ownNode;
        }

        @Override
        public ClusterMap newestMap() {
            return servingState.slotMap().clusterMap();
        }

        @Override
        public boolean isInCluster() {
            return ControlLink.this.isInCluster();
        }

        @Override
        public List<HostAndPort> sentinelAddresses() {
            return ControlLink.this.sentinelAddresses();
        }

        /// The host names of the sentinels' machines. If the sentinels run inside nodes, each round also tries one
        /// node of the cluster, which may run a sentinel that this node does not know yet.
        @Override
        public List<HostAndPort> fallbackAddresses(int round) {
            var slotMap = servingState.slotMap();
            var addresses = new ArrayList<HostAndPort>();
            slotMap.clusterMap().getSentinelsList().stream()
                    .flatMap(SentinelAddresses::of)
                    .forEach(sentinel -> addresses.addAll(candidateAddresses(sentinel)));
            addresses.removeAll(sentinelAddresses());
            var nodes = slotMap.nodes();
            if (slotMap.hasOnlyEmbeddedSentinels() && !nodes.isEmpty()) {
                SentinelAddresses.ofEmbeddedSentinel(nodes.get(Math.floorMod(round, nodes.size())))
                        .forEach(addresses::add);
            }
            return addresses;
        }

        @Override
        public void onMapReceived(ClusterMap map) {
            applyMap(map);
        }
    }

    private record Answer<T>(CompletableFuture<T> future) implements StreamObserver<T> {
        @Override
        public void onNext(T value) {
            future.complete(value);
        }

        @Override
        public void onError(Throwable error) {
            future.completeExceptionally(error);
        }

        @Override
        public void onCompleted() {}
    }
}
