package io.redpoll.node.replication.stream;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.netty.channel.SingleThreadEventLoop;
import io.redpoll.node.bus.Outbox;
import io.redpoll.node.persistence.SnapshotStarter;
import io.redpoll.node.shard.Feed;
import io.redpoll.node.shard.ReplicaProgress;
import io.redpoll.node.shard.ReplicationChain;
import io.redpoll.proto.rpc.Ack;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.MasterMessage;
import io.redpoll.proto.rpc.Publication;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// A node that follows this one: drives a [Feed] over a gRPC stream.
///
/// A thread of this object greets the replica and sends the snapshot. After that, only the event loop of the
/// connection sends, at most once in each of its turns. While gRPC's buffer is full, nothing is sent. So memory use
/// has three parts, and each is bounded: gRPC's buffer; the journal (a reader that falls too far behind loses its
/// position); and the records that writers add to a snapshot (see [SnapshotSender]).
public final class GrpcReplica implements Replica, Feed.Transport {
    private static final Logger LOG = Logger.getLogger(GrpcReplica.class.getName());
    private static final long HEARTBEAT_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
    private static final int PUBLICATIONS_PER_TURN_MAX = 64;

    private final LocalData localDataset;
    private final SnapshotStarter snapshotStarter;
    private final ConnectedReplicas replicas;
    private final Hello replicaHello;
    private final String host;
    private final ServerCallStreamObserver<MasterMessage> replicaStream;
    private final SingleThreadEventLoop loop;
    private final Supplier<@Nullable ReplicationChain> upstreamChain;
    private final Feed feed;
    private final Thread syncThread;
    private final Outbox pubSubOutbox;
    private final AtomicBoolean hasWarnedOfLostPublications = new AtomicBoolean();
    private final Runnable sendPendingTask = this::sendPending;
    private final Runnable afterLoopIterationTask = this::afterLoopIteration;

    /// Whether [#sendPending()] runs in this or the next turn of the event loop, or has run in this one.
    private final AtomicBoolean isSendScheduled = new AtomicBoolean();

    /// Whether [#wake()] was called since [#sendPending()] last began.
    private volatile boolean isWakeRequested;

    private volatile Stage stage = Stage.WAIT_BGSAVE;

    /// Whether the event loop has taken over from the thread.
    private volatile boolean isStreaming;

    /// When [#wakePeriodically()] should run next.
    private volatile long nextWakeAtNs;

    private volatile @Nullable Future<?> wakeTimer;
    private volatile boolean isClosed;
    private long replicationTimeoutNs;

    /// @param host address of the replica: the one that it announces, otherwise that of the connection
    /// @param loop the event loop of the connection
    /// @param upstreamChain the source of this node's journal; null while it is a replica that has lost its master
    public GrpcReplica(
            LocalData localDataset,
            SnapshotStarter snapshotStarter,
            ConnectedReplicas replicas,
            Feed.Term term,
            Hello replicaHello,
            String host,
            ServerCallStreamObserver<MasterMessage> replicaStream,
            SingleThreadEventLoop loop,
            Supplier<@Nullable ReplicationChain> upstreamChain) {
        this.localDataset = localDataset;
        this.snapshotStarter = snapshotStarter;
        this.replicas = replicas;
        this.replicaHello = replicaHello;
        this.host = host;
        this.replicaStream = replicaStream;
        this.loop = loop;
        this.upstreamChain = upstreamChain;
        this.nextWakeAtNs = localDataset.monotonicClock().nowNs();
        this.pubSubOutbox = new Outbox(replicas.droppedPubSubMessageCount());
        var limits = new Feed.Limits(replicas.messageBytesMax(), HEARTBEAT_INTERVAL_NS);
        this.feed = new Feed(
                new Source(),
                this,
                localDataset.journal(),
                replicas.quorum(),
                term,
                replicaHello,
                limits,
                localDataset.monotonicClock());
        this.syncThread = Thread.ofPlatform()
                .name("feed " + host + ":" + replicaHello.getPort())
                .daemon()
                .unstarted(this::runPartialOrFullSync);
    }

    /// Begins the resynchronization on a thread of its own.
    ///
    /// @param timeoutSeconds `repl-timeout`
    public void start(int timeoutSeconds) {
        replicationTimeoutNs = TimeUnit.SECONDS.toNanos(timeoutSeconds);
        syncThread.start();
    }

    Feed feed() {
        return feed;
    }

    public String nodeId() {
        return replicaHello.getNodeId();
    }

    /// Whether it had `replica-priority 0` when it connected.
    boolean hasZeroPriority() {
        return replicaHello.getNeverElected();
    }

    public ReplicaProgress progress() {
        return feed.progress();
    }

    public String name() {
        return "replica " + host + ":" + replicaHello.getPort();
    }

    @Override
    public String host() {
        return host;
    }

    @Override
    public int port() {
        return replicaHello.getPort();
    }

    @Override
    public Stage stage() {
        return feed.isOnline() ? Stage.ONLINE : stage;
    }

    @Override
    public boolean isOnline() {
        return feed.isOnline();
    }

    @Override
    public long receivedPosition() {
        return progress().receivedPosition();
    }

    @Override
    public long durablePosition() {
        return progress().durablePosition();
    }

    @Override
    public long lastHeardAtNs() {
        return progress().lastHeardAtNs();
    }

    @Override
    public void disconnect(String reason) {
        feed.disconnect(reason);
    }

    public void onAck(Ack ack) {
        feed.onAck(ack);
        replicas.notifyAckListeners();
    }

    /// Queues a published message for the replica. Its order relative to the journal is not defined. Never blocks;
    /// safe for any thread.
    public void publish(Publication publication) {
        if (!isOnline()) {
            return;
        }
        if (pubSubOutbox.offer(publication)) {
            wake();
        } else if (hasWarnedOfLostPublications.compareAndSet(false, true)) {
            LOG.log(Level.WARNING, "Pub/sub messages for {0} were lost: it reads them too slowly", name());
        }
    }

    @Override
    public boolean isReady() {
        return replicaStream.isReady();
    }

    @Override
    public void send(MasterMessage message) {
        replicaStream.onNext(message);
    }

    @Override
    public void wake() {
        isWakeRequested = true;
        if (!isStreaming) {
            LockSupport.unpark(syncThread);
        } else if (isSendScheduled.compareAndSet(false, true)) {
            try {
                loop.execute(sendPendingTask);
            } catch (RejectedExecutionException stopped) {
                close();
            }
        }
    }

    private void runPartialOrFullSync() {
        try {
            loop.execute(this::wakePeriodically);
            if (!tryPartialSync()) {
                new SnapshotSender(localDataset, snapshotStarter, feed, this, replicationTimeoutNs).run(() -> {
                    replicas.countFullSync();
                    stage = Stage.SEND_BULK;
                });
            }
        } catch (InterruptedException | RuntimeException e) {
            onFailure(e);
        } finally {
            if (feed.isOnline()) {
                stage = Stage.ONLINE;
                isStreaming = true;
                wake();
            } else {
                close();
            }
        }
    }

    private boolean tryPartialSync() {
        long resumePosition = feed.tryPartialSync();
        if (resumePosition >= 0) {
            replicas.countPartialSync();
            LOG.log(Level.INFO, "Partial resynchronization of {0} from position {1}, {2} bytes behind", new Object[] {
                name(),
                Long.toString(resumePosition),
                Long.toString(localDataset.journal().end() - resumePosition)
            });
        }
        return resumePosition >= 0;
    }

    private void onFailure(Exception failure) {
        if (failure instanceof InterruptedException
                || failure instanceof RejectedExecutionException
                || failure instanceof StatusRuntimeException) {
            disconnect("the connection was lost");
        } else {
            LOG.log(Level.SEVERE, "Replication to " + name() + " failed", failure);
            disconnect("an internal error of the master");
        }
    }

    /// Runs whenever a heartbeat may be due.
    private void wakePeriodically() {
        if (!isClosed) {
            wake();
            long untilHeartbeatNs = isStreaming ? feed.timeUntilHeartbeatNs() : 0;
            long delayNs = untilHeartbeatNs > 0 ? untilHeartbeatNs : HEARTBEAT_INTERVAL_NS;
            nextWakeAtNs = localDataset.monotonicClock().nowNs() + delayNs;
            wakeTimer = loop.schedule(this::wakePeriodically, delayNs, TimeUnit.NANOSECONDS);
        }
        if (isClosed) {
            cancelWakeTimer();
        }
    }

    /// The task would keep the replica's request in the heap, which is not charged any more.
    private void cancelWakeTimer() {
        var timerTask = wakeTimer;
        if (timerTask != null) {
            timerTask.cancel(false);
        }
    }

    /// For how long a command has kept the event loop from looking at this stream; not positive if it has not.
    public long eventLoopStallNs() {
        return localDataset.monotonicClock().nowNs() - nextWakeAtNs;
    }

    private void sendPending() {
        isWakeRequested = false;
        if (feed.checkHasEnded()) {
            close(); // `isSendScheduled` stays set, so this does not run again
            return;
        }
        try {
            if (replicaStream.isReady()) {
                sendPublications();
                feed.sendRecordsOrHeartbeat();
            }
        } catch (RuntimeException e) {
            onFailure(e);
        }
        loop.executeAfterEventLoopIteration(afterLoopIterationTask);
    }

    /// The replica does not acknowledge these messages, so they do not postpone the next heartbeat.
    private void sendPublications() {
        for (int count = 0; count < PUBLICATIONS_PER_TURN_MAX && replicaStream.isReady(); count++) {
            var publication = pubSubOutbox.pollDroppingIfMemoryIsLow();
            if (publication == null) {
                hasWarnedOfLostPublications.set(false);
                return;
            }
            replicaStream.onNext(
                    MasterMessage.newBuilder().setPublication(publication).build());
        }
        wake();
    }

    /// Allows the next [#sendPending()] only now, so that the event loop reads its sockets in between.
    private void afterLoopIteration() {
        isSendScheduled.set(false);
        if (isWakeRequested || !feed.trySleepUntilAppend()) {
            wake();
        }
    }

    private void close() {
        isClosed = true;
        cancelWakeTimer();
        pubSubOutbox.close();
        var finalMessage = feed.closeAndBuildRefusal();
        replicas.remove(this);
        try {
            if (!replicaStream.isCancelled()) {
                replicaStream.onNext(finalMessage);
                replicaStream.onCompleted();
            }
        } catch (StatusRuntimeException | IllegalStateException | RejectedExecutionException gone) {
            // The replica has disconnected, so there is nobody to notify.
        }
    }

    private final class Source implements Feed.Node {
        @Override
        public long keyCount() {
            return localDataset.keyCount();
        }

        @Override
        public long usedMemoryBytes() {
            return localDataset.keyspace().usedMemory();
        }

        @Override
        public long oldestResumablePosition() {
            return localDataset.recovery().missingWrites().earliestPartialSyncPosition();
        }

        @Override
        public @Nullable ReplicationChain replicationChain() {
            return upstreamChain.get();
        }
    }
}
