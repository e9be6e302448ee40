package io.redpoll.node.cluster;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.netty.channel.ChannelOption;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.Ids;
import io.redpoll.proto.cluster.MapChanges;
import io.redpoll.proto.cluster.MapCheck;
import io.redpoll.proto.peer.ParsedSize;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.Announcement;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.MapUpdate;
import io.redpoll.proto.rpc.NodeEntry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The streams over which a node announces itself to the sentinels and gets the cluster map. Used by the single thread
/// of the given executor, unless a method says otherwise.
///
/// A node of a cluster listens to two sentinels, so a new map arrives at once even if one of them has just failed. No
/// timeout could do that: a sentinel that is cut off from its group needs more than a second to notice. Each node
/// begins with the sentinel that its id selects, so the nodes spread evenly.
///
/// A stream is *usable* while its sentinel has a leader and sends heartbeats. If too few are usable, the node opens
/// another one and keeps the others, because their sentinels may only be slow. So on an overloaded machine it ends up
/// with one connection to each sentinel, and opens no more. It closes spare streams after [#SPARE_STREAM_RETENTION_NS]
/// without trouble.
public final class SentinelStreams implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(SentinelStreams.class.getName());
    static final long HEARTBEAT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(1);
    static final long SPARE_STREAM_RETENTION_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long CHECK_INTERVAL_MS = 1_000;

    /// The pause between two attempts while no sentinel has answered.
    private static final long RECONNECT_DELAY_MS = 200;

    private static final int CONNECT_TIMEOUT_MS = 1_000;
    private static final long KEEP_ALIVE_SECONDS = 10;

    /// Each stream keeps a map, and maps can name ever new addresses.
    private static final int STREAMS_MAX = 7;

    /// If the maps of the streams take more, a new stream replaces another one. Two maps always fit.
    private static final long TOTAL_MAP_BYTES_MAX = 2 * HeapBudget.PEERS.bytesMax();

    /// How much longer a stream may keep its event loop busy than idle. A change of a few bytes costs as much as the
    /// whole map, so the changes in a socket's buffer could take hours. A new stream begins with the newest map.
    private static final long UPDATE_PROCESSING_DEBT_NS_MAX = TimeUnit.SECONDS.toNanos(2);

    /// An update counts for at most this long, because the process may have been paused meanwhile.
    private static final long DEBT_PER_UPDATE_NS_MAX = UPDATE_PROCESSING_DEBT_NS_MAX / 2;

    /// The node that the streams belong to.
    public interface Owner {
        /// How the node announces itself.
        NodeEntry ownNode();

        /// The newest map that the node has.
        ClusterMap newestMap();

        /// Whether the node is in a cluster.
        boolean isInCluster();

        List<HostAndPort> sentinelAddresses();

        /// Further addresses to try if no sentinel answers.
        ///
        /// @param round increases each time that all addresses have been tried
        List<HostAndPort> fallbackAddresses(int round);

        /// Gets each map of each stream, so a map may be older than the one before.
        void onMapReceived(ClusterMap map);
    }

    private final Owner ownerNode;
    private final Function<HostAndPort, NettyChannelBuilder> newChannelBuilder;
    private final MonotonicClock clock;
    private final ScheduledExecutorService executor;

    /// The oldest first.
    private final List<Stream> streams = new CopyOnWriteArrayList<>();

    /// The position of the next attempt in the list of addresses.
    private int nextAddressIndex;

    private int addressCycleCount;

    /// How many attempts have failed since the node has lost its last sentinel.
    private int failedConnectCount;

    /// When too few streams were usable for the last time.
    private long lastStreamShortageAtNs;

    private volatile @Nullable Future<?> scheduledMaintenance;
    private volatile Throwable lastFailure =
            Status.UNAVAILABLE.withDescription("not connected yet").asRuntimeException();
    private volatile String authFailureReason = "";
    private volatile boolean isClosed;

    /// @param newChannelBuilder returns a new builder for a channel to an address
    public SentinelStreams(
            Owner ownerNode,
            Function<HostAndPort, NettyChannelBuilder> newChannelBuilder,
            MonotonicClock clock,
            ScheduledExecutorService executor) {
        this.ownerNode = ownerNode;
        this.newChannelBuilder = newChannelBuilder;
        this.clock = clock;
        this.executor = executor;
    }

    /// Opens a stream if too few are usable, or closes spare ones. Repeats itself as long as sentinels are known.
    public void maintainStreams() {
        var sentinels = ownerNode.sentinelAddresses();
        if (isClosed || (sentinels.isEmpty() && streams.isEmpty())) {
            return;
        }
        scheduleMaintenance(hasAnySentinelAnswered() ? CHECK_INTERVAL_MS : RECONNECT_DELAY_MS);
        // Counted first, so that a stream that answers in between is not missed.
        long openingStreamCount = streams.stream().filter(Stream::isOpening).count();
        var usable = usableStreams();
        int neededStreamCount = streamsNeeded();
        if (usable.size() < neededStreamCount) {
            lastStreamShortageAtNs = clock.nowNs();
            if (usable.size() + openingStreamCount < neededStreamCount) {
                advanceToNextAddress(sentinels).ifPresent(this::openStream);
            }
        } else {
            nextAddressIndex = 0;
            if (clock.nowNs() - lastStreamShortageAtNs > SPARE_STREAM_RETENTION_NS) {
                var keptStreams = usable.subList(0, neededStreamCount);
                streams.stream().filter(stream -> !keptStreams.contains(stream)).forEach(Stream::closeGracefully);
            }
        }
    }

    private int streamsNeeded() {
        return ownerNode.isInCluster() && ownerNode.newestMap().getSentinelsCount() > 1 ? 2 : 1;
    }

    /// One usable stream for each sentinel, because two addresses may lead to the same one.
    private List<Stream> usableStreams() {
        var seenSentinelIds = new HashSet<String>();
        var usable = new ArrayList<Stream>();
        for (var stream : streams) {
            if (stream.isUsable() && seenSentinelIds.add(stream.sentinelId)) {
                usable.add(stream);
            }
        }
        return usable;
    }

    private boolean hasAnySentinelAnswered() {
        return streams.stream().anyMatch(stream -> stream.hasAnswered);
    }

    /// The next address without a stream, in round-robin order.
    private Optional<HostAndPort> advanceToNextAddress(List<HostAndPort> sentinels) {
        var openAddresses = streams.stream().map(stream -> stream.address).toList();
        var addresses = new ArrayList<>(sentinels);
        Collections.rotate(addresses, ownerNode.ownNode().getId().hashCode());
        if (!hasAnySentinelAnswered() && !openAddresses.containsAll(sentinels)) {
            addresses.addAll(ownerNode.fallbackAddresses(addressCycleCount));
        }
        for (int i = 0; i < addresses.size(); i++) {
            if (nextAddressIndex >= addresses.size()) {
                nextAddressIndex = 0;
                addressCycleCount++;
            }
            var address = addresses.get(nextAddressIndex++);
            if (!openAddresses.contains(address)) {
                return Optional.of(address);
            }
        }
        return Optional.empty();
    }

    private void openStream(HostAndPort address) {
        while (streams.size() >= STREAMS_MAX || totalMapBytes() > TOTAL_MAP_BYTES_MAX) {
            streams.stream()
                    .filter(stream -> !stream.isUsable())
                    .findFirst()
                    .orElse(streams.getLast())
                    .closeGracefully();
        }
        var channel = newChannelBuilder
                .apply(address)
                .flowControlWindow(NettyChannelBuilder.DEFAULT_FLOW_CONTROL_WINDOW)
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                .build();
        var map = ownerNode.newestMap();
        var stream = new Stream(address, channel, map);
        stream.mapBytes = ParsedSize.of(map);
        ControlGrpc.newStub(channel)
                .withExecutor(Runnable::run) // a heartbeat wakes up only the event loop
                .watch(stream)
                .onNext(Announcement.newBuilder()
                        .setNode(ownerNode.ownNode())
                        .setMapVersion(map.getVersion())
                        .setMapChecksum(MapChanges.checksum(map))
                        .build());
        streams.add(stream);
        if (isClosed) {
            channel.shutdownNow();
        }
    }

    private long totalMapBytes() {
        return streams.stream().mapToLong(stream -> stream.mapBytes).sum();
    }

    private void scheduleMaintenance(long delayMs) {
        cancelScheduledMaintenance();
        try {
            scheduledMaintenance = executor.schedule(this::maintainStreams, delayMs, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException ending) {
            // The node is shutting down.
        }
    }

    private void cancelScheduledMaintenance() {
        var scheduled = scheduledMaintenance;
        if (scheduled != null) {
            scheduled.cancel(false);
        }
    }

    private void runOnExecutor(Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException ending) {
            // The node is shutting down.
        }
    }

    private void onMapReceived(Stream stream, ClusterMap map, boolean isFirstUpdate) {
        if (!streams.contains(stream)) {
            return;
        }
        failedConnectCount = 0;
        authFailureReason = "";
        ownerNode.onMapReceived(map);
        sendMapIfSentinelHasNone(stream, map);
        if (isFirstUpdate && stream.isUsable()) {
            maintainStreams();
        }
    }

    /// Sends this node's map to a sentinel that has none, so that sentinels recover after losing their disks.
    private void sendMapIfSentinelHasNone(Stream stream, ClusterMap sentinelMap) {
        if (stream.hasSentOwnMap || sentinelMap.getNodesCount() > 0 || !ownerNode.isInCluster()) {
            return;
        }
        stream.hasSentOwnMap = true;
        var ownMap = ownerNode.newestMap();
        LOG.log(Level.FINE, "The sentinel at {0} has no cluster map yet; this node sends it version {1}", new Object[] {
            stream.address, Long.toString(ownMap.getVersion())
        });
        stream.send(Announcement.newBuilder().setNode(ownerNode.ownNode()).setMap(ownMap));
    }

    private void onStreamFailed(Stream stream, Throwable error) {
        if (!streams.remove(stream)) {
            return;
        }
        stream.channel.shutdownNow();
        lastFailure = error;
        if (isClosed || hasAnySentinelAnswered()) {
            return;
        }
        if (PeerErrors.isMisconfigured(error)) {
            authFailureReason = stream.address + ": " + PeerErrors.describe(error);
        }
        var sentinels = ownerNode.sentinelAddresses();
        if (++failedConnectCount == sentinels.size()) {
            LOG.log(Level.WARNING, "No sentinel of {0} sends the cluster map: {1}", new Object[] {
                sentinels, PeerErrors.describe(error)
            });
        }
        scheduleMaintenance(RECONNECT_DELAY_MS);
    }

    /// Tells the sentinels how the node announces itself now.
    void announceOwnNode() {
        for (var stream : streams) {
            stream.isAnnouncementDue = true;
            stream.announceIfDue();
        }
    }

    /// Opens a stream at once if the node has none, or needs a second one since it has joined a cluster.
    void connectIfNeeded() {
        if (streams.size() < streamsNeeded()) {
            maintainStreams();
        }
    }

    /// The channel for a request; null if there is no stream. If none is usable, it is that of the sentinel that was
    /// heard last. Safe for any thread.
    @Nullable
    Channel channelForRequest() {
        var currentStreams = List.copyOf(streams);
        return currentStreams.stream()
                .filter(Stream::isUsable)
                .findFirst()
                .or(() -> currentStreams.stream()
                        .max(Comparator.<Stream, Boolean>comparing(stream -> stream.hasAnswered)
                                .thenComparingLong(stream -> stream.lastUpdateAtNs)))
                .map(stream -> stream.channel)
                .orElse(null);
    }

    /// Why the last stream has ended. Safe for any thread.
    Throwable lastFailure() {
        return lastFailure;
    }

    /// Which sentinel has refused the login or the certificate of this node, and why; empty if a sentinel has answered
    /// since then. Safe for any thread.
    String authFailureReason() {
        return authFailureReason;
    }

    /// Closes all streams, which may belong to a cluster that this node has left.
    void disconnect() {
        streams.forEach(stream -> stream.channel.shutdownNow());
        streams.clear();
        nextAddressIndex = 0;
    }

    /// Safe for any thread.
    @Override
    public void close() {
        isClosed = true;
        cancelScheduledMaintenance();
        streams.forEach(stream -> stream.channel.shutdownNow());
    }

    /// The stream to one sentinel, with a channel of its own. Its callbacks run on an event loop.
    private final class Stream implements ClientResponseObserver<Announcement, MapUpdate> {
        final HostAndPort address;
        final ManagedChannel channel;
        boolean hasSentOwnMap;
        boolean isAnnouncementDue;
        private @Nullable ClientCallStreamObserver<Announcement> announcementStream;

        /// The map to which the next change applies. Used only by the callbacks.
        private ClusterMap lastReceivedMap;

        /// See [#UPDATE_PROCESSING_DEBT_NS_MAX]. Used only by the callbacks.
        private long processingDebtNs;

        /// When the last update was done. Used only by the callbacks.
        private long updateHandledAtNs = clock.nowNs();

        /// The map that waits for the thread. A newer one replaces it.
        private final AtomicReference<@Nullable ClusterMap> undeliveredMap = new AtomicReference<>();

        /// The time of the last update, or of the start.
        volatile long lastUpdateAtNs = clock.nowNs();

        volatile String sentinelId = "";
        volatile boolean hasAnswered;
        volatile long mapBytes;
        private volatile boolean sentinelHasLeader;

        Stream(HostAndPort address, ManagedChannel channel, ClusterMap lastReceivedMap) {
            this.address = address;
            this.channel = channel;
            this.lastReceivedMap = lastReceivedMap;
        }

        boolean isUsable() {
            return sentinelHasLeader && clock.nowNs() - lastUpdateAtNs < HEARTBEAT_TIMEOUT_NS;
        }

        boolean isOpening() {
            return !hasAnswered && clock.nowNs() - lastUpdateAtNs < HEARTBEAT_TIMEOUT_NS;
        }

        /// Waits while the sentinel does not read, and then sends only the newest announcement.
        void announceIfDue() {
            if (isAnnouncementDue && announcementStream != null && announcementStream.isReady()) {
                isAnnouncementDue = false;
                send(Announcement.newBuilder().setNode(ownerNode.ownNode()));
            }
        }

        void send(Announcement.Builder announcement) {
            if (announcementStream != null && streams.contains(this)) {
                announcementStream.onNext(announcement.build());
            }
        }

        /// Closes the stream, and the channel as soon as its requests have their replies.
        void closeGracefully() {
            streams.remove(this);
            if (announcementStream != null) {
                announcementStream.cancel("no longer needed", null);
            }
            channel.shutdown();
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<Announcement> requestStream) {
            announcementStream = requestStream;
            requestStream.setOnReadyHandler(() -> runOnExecutor(this::announceIfDue));
        }

        /// If a change does not fit, gRPC ends the stream with that exception.
        @Override
        public void onNext(MapUpdate update) {
            boolean isFirstUpdate = !hasAnswered;
            long beganNs = clock.nowNs();
            processingDebtNs = Math.max(0, processingDebtNs - (beganNs - updateHandledAtNs));
            if (processingDebtNs > UPDATE_PROCESSING_DEBT_NS_MAX) {
                throw new IllegalStateException("the sentinel sends changes faster than this node can apply them");
            }
            if (update.hasMap()) {
                lastReceivedMap = update.getMap();
            } else if (update.hasChange()) {
                lastReceivedMap = MapChanges.apply(lastReceivedMap, update.getChange());
            }
            if (isFirstUpdate) {
                sentinelId = Ids.isValid(update.getSentinelId()) ? update.getSentinelId() : "";
            }
            lastUpdateAtNs = beganNs;
            sentinelHasLeader = update.getHasLeader();
            hasAnswered = true;
            boolean hasNewMap = isFirstUpdate || update.hasMap() || update.hasChange();
            if (hasNewMap) {
                validateAndMeasureMap();
            }
            updateHandledAtNs = clock.nowNs();
            processingDebtNs += Math.min(DEBT_PER_UPDATE_NS_MAX, updateHandledAtNs - beganNs);
            if (hasNewMap && undeliveredMap.getAndSet(lastReceivedMap) == null) {
                runOnExecutor(() ->
                        onMapReceived(this, Objects.requireNonNull(undeliveredMap.getAndSet(null)), isFirstUpdate));
            }
        }

        private void validateAndMeasureMap() {
            mapBytes = MapCheck.validateAndEstimateHeapBytes(lastReceivedMap);
            if (totalMapBytes() - mapBytes > TOTAL_MAP_BYTES_MAX) {
                mapBytes = 0;
                lastReceivedMap = ClusterMap.getDefaultInstance();
                throw new IllegalStateException("the heap of this node has no room for another copy of the map");
            }
        }

        @Override
        public void onError(Throwable error) {
            sentinelHasLeader = false;
            runOnExecutor(() -> onStreamFailed(this, error));
        }

        @Override
        public void onCompleted() {
            onError(Status.UNAVAILABLE
                    .withDescription("the sentinel has ended the stream")
                    .asRuntimeException());
        }
    }
}
