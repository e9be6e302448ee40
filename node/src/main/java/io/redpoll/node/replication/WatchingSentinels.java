package io.redpoll.node.replication;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.LeaseRequest;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// The sentinels that watch this node, as they introduced themselves in their last request. In a cluster the map lists
/// them; without a cluster, a node knows them only from these requests. Safe for any thread.
public final class WatchingSentinels {

    private static final long HEARTBEAT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(10);

    /// The maximum number of sentinels to remember. No real setup has more, so further ones would be an attack.
    private static final int SENTINELS_MAX = 64;

    private static final int HOST_LENGTH_MAX = 255;

    private record Heard(Stream statusStream, long lastHeardAtNs) {}

    /// The stream over which a sentinel asks for the node's state.
    static final class Stream {
        /// Null after the end, because it keeps its whole connection in the heap.
        private @Nullable StreamObserver<StatusReply> replyObserver;

        /// Completed with the outcome of the hand-over that this sentinel was asked for.
        private volatile CompletableFuture<HandOverReply> handOverOutcome =
                CompletableFuture.completedFuture(notConnectedReply());

        Stream(StreamObserver<StatusReply> replyObserver) {
            this.replyObserver = replyObserver;
        }

        synchronized void send(StatusReply reply) {
            try {
                if (replyObserver != null) {
                    replyObserver.onNext(reply);
                }
            } catch (StatusRuntimeException cancelled) {
                end();
            }
        }

        synchronized void end() {
            replyObserver = null;
            handOverOutcome.complete(notConnectedReply());
        }

        private synchronized CompletableFuture<HandOverReply> askForHandOver() {
            handOverOutcome = replyObserver == null
                    ? CompletableFuture.completedFuture(notConnectedReply())
                    : new CompletableFuture<>();
            send(StatusReply.newBuilder().setAsksForHandOver(true).build());
            return handOverOutcome;
        }
    }

    private final Map<HostAndPort, Heard> lastHeartbeatBySentinel = new ConcurrentHashMap<>();
    private final MonotonicClock clock;

    public WatchingSentinels(MonotonicClock clock) {
        this.clock = clock;
    }

    /// Notes which sentinel asked for this node's state.
    void recordHeartbeat(Stream stream, StatusRequest request) {
        var address = new HostAndPort(
                request.getSentinel().getHost(), request.getSentinel().getPort());
        if (address.host().length() <= HOST_LENGTH_MAX
                && (lastHeartbeatBySentinel.size() < SENTINELS_MAX || lastHeartbeatBySentinel.containsKey(address))) {
            lastHeartbeatBySentinel.put(address, new Heard(stream, clock.nowNs()));
        }
    }

    /// Asks all sentinels for a write lease, because this node does not know which of them is their leader.
    void askForLease(long leaseStartNs) {
        var request = StatusReply.newBuilder()
                .setAsksForLease(LeaseRequest.newBuilder().setFromNs(leaseStartNs))
                .build();
        activeStreams().forEach(stream -> stream.send(request));
    }

    /// The streams of the sentinels, the most recently heard first.
    private List<Stream> activeStreams() {
        long nowNs = clock.nowNs();
        lastHeartbeatBySentinel.values().removeIf(heard -> nowNs - heard.lastHeardAtNs() > HEARTBEAT_TIMEOUT_NS);
        return lastHeartbeatBySentinel.values().stream()
                .sorted(Comparator.comparingLong(heard -> nowNs - heard.lastHeardAtNs()))
                .map(Heard::statusStream)
                .toList();
    }

    public boolean isEmpty() {
        return activeStreams().isEmpty();
    }

    /// Asks one sentinel after the other to replace this master, until one has done it or refused.
    ///
    /// @throws TimeoutException if a sentinel has not answered in this time
    HandOverReply requestHandOver(long timeout, TimeUnit unit)
            throws InterruptedException, ExecutionException, TimeoutException {
        long deadlineNs = clock.nowNs() + unit.toNanos(timeout);
        var reply = notConnectedReply();
        for (var stream : activeStreams()) {
            reply = stream.askForHandOver().get(deadlineNs - clock.nowNs(), TimeUnit.NANOSECONDS);
            if (!reply.getNotLeading()) {
                break;
            }
        }
        return reply;
    }

    /// Called when a sentinel reports the outcome of [#requestHandOver].
    void onHandOverOutcome(HandOverReply outcome) {
        lastHeartbeatBySentinel
                .values()
                .forEach(heard -> heard.statusStream().handOverOutcome.complete(outcome));
    }

    private static HandOverReply notConnectedReply() {
        return HandOverReply.newBuilder()
                .setNotLeading(true)
                .setReason("no sentinel is connected to this node")
                .build();
    }
}
