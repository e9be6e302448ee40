package io.redpoll.sentinel.control;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.redpoll.proto.cluster.MapChanges;
import io.redpoll.proto.rpc.Announcement;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.MapUpdate;
import io.redpoll.sentinel.raft.StateListener;
import io.redpoll.sentinel.state.ControlState;
import java.lang.ref.SoftReference;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Sends the changes of the cluster map to all connected nodes, and heartbeats while nothing changes. Safe for use by
/// any thread.
///
/// A node gets the difference to the map that it got last. So a node that reads slowly skips versions, but never the
/// newest one. A thread of this object sends, so that the Raft log does not wait for many nodes.
public final class MapWatchers implements StateListener, AutoCloseable {
    /// Nodes turn to another sentinel after a second of silence.
    private static final long HEARTBEAT_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(600);

    /// The pause after a change was sent, for each connected node. If many masters fail at once, a large cluster thus
    /// gets several changes in one message.
    private static final long SEND_PAUSE_NS_PER_NODE = 250_000;

    /// While the map keeps changing, the pause doubles up to this factor, so that the elections get the processor.
    private static final int SEND_PAUSE_FACTOR_MAX = 8;

    /// A node that connects with one of this many last versions gets only the changes since.
    private static final int RECENT_VERSIONS_MAX = 1_000;

    private static final int CACHED_UPDATES_MAX = 8;

    private final String sentinelId;
    private final BooleanSupplier hasRaftLeaderCheck;
    private final Set<Watcher> watchers = ConcurrentHashMap.newKeySet();

    /// Versions usually share most of their data, but need not. If the heap runs short, a node gets the whole map.
    private final Deque<SoftReference<Version>> recentVersions = new ConcurrentLinkedDeque<>();

    /// Released by each change of the map.
    private final Semaphore mapChangeSignal = new Semaphore(0);

    private final Thread senderThread =
            Thread.ofPlatform().name("map updates").daemon().unstarted(this::runSendLoop);
    private final AtomicBoolean isSenderStarted = new AtomicBoolean();
    private volatile Version newestVersion = new Version(0, ClusterMap.getDefaultInstance());
    private volatile boolean hasLeftGroup;
    private volatile boolean isClosed;

    /// @param sentinelId the id of this sentinel
    /// @param hasRaftLeaderCheck whether this sentinel knows a leader of its group
    public MapWatchers(String sentinelId, BooleanSupplier hasRaftLeaderCheck) {
        this.sentinelId = sentinelId;
        this.hasRaftLeaderCheck = hasRaftLeaderCheck;
    }

    @Override
    public void onApplied(ControlState before, ControlState after, ControlEntry entry) {
        var previousVersion = newestVersion;
        if (!previousVersion.map.equals(after.map())) {
            var newVersion = new Version(previousVersion.serialNumber + 1, after.map());
            newestVersion = newVersion;
            previousVersion.updatesByFormerSerial.clear();
            recentVersions.addFirst(new SoftReference<>(newVersion));
            if (newVersion.serialNumber > RECENT_VERSIONS_MAX) {
                recentVersions.removeLast();
            }
            mapChangeSignal.release();
        }
    }

    private void runSendLoop() {
        long sentAtNs = System.nanoTime();
        long pauseNs = 0;
        int pauseFactor = 1;
        try {
            while (!isClosed) {
                for (; pauseNs > HEARTBEAT_INTERVAL_NS; pauseNs -= HEARTBEAT_INTERVAL_NS) {
                    TimeUnit.NANOSECONDS.sleep(sentAtNs + HEARTBEAT_INTERVAL_NS - System.nanoTime());
                    sentAtNs = System.nanoTime();
                    boolean hasRaftLeader = hasRaftLeaderCheck.getAsBoolean();
                    watchers.forEach(watcher -> watcher.sendHeartbeat(hasRaftLeader));
                }
                TimeUnit.NANOSECONDS.sleep(sentAtNs + pauseNs - System.nanoTime());
                boolean hasChanged = mapChangeSignal.tryAcquire(
                        sentAtNs + HEARTBEAT_INTERVAL_NS - System.nanoTime(), TimeUnit.NANOSECONDS);
                mapChangeSignal.drainPermits();
                sentAtNs = System.nanoTime();
                boolean hasRaftLeader = hasRaftLeaderCheck.getAsBoolean();
                watchers.forEach(watcher -> watcher.sendUpdate(hasRaftLeader));
                pauseNs = hasChanged ? pauseFactor * SEND_PAUSE_NS_PER_NODE * watchers.size() : 0;
                pauseFactor = hasChanged ? Math.min(SEND_PAUSE_FACTOR_MAX, 2 * pauseFactor) : 1;
            }
        } catch (InterruptedException closing) {
            // The sentinel is shutting down.
        }
    }

    /// Disconnects all nodes, so that they connect to another sentinel: this one gets no changes of the map any more.
    public void disconnectAll() {
        hasLeftGroup = true;
        watchers.forEach(Watcher::disconnect);
    }

    /// Takes a new call of a node, which gets nothing before its first announcement. When the call is over,
    /// the caller must [remove][Watcher#unregister()] the watcher.
    Watcher newWatcher(ServerCallStreamObserver<MapUpdate> call) {
        var watcher = new Watcher(call);
        call.setOnReadyHandler(watcher::sendUpdateIfBehind);
        return watcher;
    }

    @Override
    public void close() {
        isClosed = true;
        senderThread.interrupt();
    }

    /// One version of the map.
    private static final class Version {
        /// Differs for each change, unlike the map's own version, which stays 0 until there is a cluster.
        final long serialNumber;

        final ClusterMap map;

        /// The updates that lead to this version, by the serial number of a former one. Most nodes need the same one.
        final Map<Long, MapUpdate> updatesByFormerSerial = new ConcurrentHashMap<>();

        private volatile @Nullable Integer cachedMapChecksum;

        Version(long serialNumber, ClusterMap map) {
            this.serialNumber = serialNumber;
            this.map = map;
        }

        boolean matchesAnnouncedMap(Announcement announcement) {
            if (map.getVersion() != announcement.getMapVersion()) {
                return false;
            }
            var mapChecksum = cachedMapChecksum;
            if (mapChecksum == null) {
                mapChecksum = MapChanges.checksum(map);
                cachedMapChecksum = mapChecksum;
            }
            return mapChecksum == announcement.getMapChecksum();
        }

        MapUpdate buildUpdateSince(@Nullable Version previousVersion) {
            if (previousVersion != null && previousVersion.serialNumber == serialNumber) {
                return MapUpdate.getDefaultInstance();
            }
            if (previousVersion == null || previousVersion.map.getNodesCount() == 0) {
                return MapUpdate.newBuilder().setMap(map).build();
            }
            if (updatesByFormerSerial.size() > CACHED_UPDATES_MAX) {
                updatesByFormerSerial.clear();
            }
            return updatesByFormerSerial.computeIfAbsent(
                    previousVersion.serialNumber,
                    _ -> MapChanges.computeDiff(previousVersion.map, map)
                            .map(change ->
                                    MapUpdate.newBuilder().setChange(change).build())
                            .orElseGet(() -> buildUpdateSince(null)));
        }
    }

    /// The call of one node.
    final class Watcher {
        private final ServerCallStreamObserver<MapUpdate> call;

        /// The map that the node has; empty if it is not known. Each node that stops reading may have another one.
        @GuardedBy("this")
        private SoftReference<Version> versionKnownToNode = new SoftReference<>(null);

        @GuardedBy("this")
        private boolean hasReceivedAnnouncement;

        @GuardedBy("this")
        private boolean hasSentFirstUpdate;

        @GuardedBy("this")
        private boolean isCallClosed;

        private Watcher(ServerCallStreamObserver<MapUpdate> call) {
            this.call = call;
        }

        /// Begins to send, if this is the node's first announcement.
        void onAnnouncement(Announcement announcement) {
            synchronized (this) {
                if (hasReceivedAnnouncement || isCallClosed) {
                    return;
                }
                hasReceivedAnnouncement = true;
                versionKnownToNode = recentVersions.stream()
                        .flatMap(version -> Stream.ofNullable(version.get()))
                        .filter(version -> version.matchesAnnouncedMap(announcement))
                        .findFirst()
                        .map(SoftReference::new)
                        .orElse(versionKnownToNode);
                watchers.add(this);
            }
            if (isSenderStarted.compareAndSet(false, true)) {
                senderThread.start();
            }
            sendUpdateIfBehind();
            if (hasLeftGroup) {
                disconnect();
            }
        }

        private void sendUpdateIfBehind() {
            if (isBehind()) {
                sendUpdate(hasRaftLeaderCheck.getAsBoolean());
            }
        }

        private synchronized boolean isBehind() {
            var version = versionKnownToNode.get();
            return !hasSentFirstUpdate || version == null || version.serialNumber != newestVersion.serialNumber;
        }

        private synchronized void sendUpdate(boolean hasRaftLeader) {
            if (!hasReceivedAnnouncement || isCallClosed || !call.isReady()) {
                return;
            }
            var version = newestVersion;
            call.onNext(version.buildUpdateSince(versionKnownToNode.get()).toBuilder()
                    .setSentinelId(hasSentFirstUpdate ? "" : sentinelId)
                    .setHasLeader(hasRaftLeader)
                    .build());
            versionKnownToNode = new SoftReference<>(version);
            hasSentFirstUpdate = true;
        }

        private synchronized void sendHeartbeat(boolean hasRaftLeader) {
            if (hasSentFirstUpdate && !isCallClosed && call.isReady()) {
                call.onNext(MapUpdate.newBuilder().setHasLeader(hasRaftLeader).build());
            }
        }

        /// The last map names the sentinels that have taken over.
        private synchronized void disconnect() {
            sendUpdate(false);
            if (unregister()) {
                call.onError(Status.UNAVAILABLE
                        .withDescription("this sentinel has left its group")
                        .asRuntimeException());
            }
        }

        /// Ends the call, because the node has ended its side.
        synchronized void completeCall() {
            if (unregister()) {
                call.onCompleted();
            }
        }

        /// Sends nothing any more. Returns false if that was so before.
        synchronized boolean unregister() {
            boolean wasOpen = !isCallClosed;
            isCallClosed = true;
            watchers.remove(this);
            return wasOpen;
        }
    }
}
