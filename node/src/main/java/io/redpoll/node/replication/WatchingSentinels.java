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

    private static final long SILENCE_NS_MAX = TimeUnit.SECONDS.toNanos(10);

    /// The maximum number of sentinels to remember. No real setup has more, so further ones would be an attack.
    private static final int COUNT_MAX = 64;

    private static final int HOST_LENGTH_MAX = 255;

    private record Heard(Stream stream, long atNs) {}

    /// The stream over which a sentinel asks for the node's state.
    static final class Stream {
        /// Null after the end, because it keeps its whole connection in the heap.
        private @Nullable StreamObserver<StatusReply> replies;

        /// Completed with the outcome of the hand-over that this sentinel was asked for.
        private volatile CompletableFuture<HandOverReply> outcome = CompletableFuture.completedFuture(notConnected());

        Stream(StreamObserver<StatusReply> replies) {
            this.replies = replies;
        }

        synchronized void send(StatusReply reply) {
            try {
                if (replies != null) {
                    replies.onNext(reply);
                }
            } catch (StatusRuntimeException cancelled) {
                end();
            }
        }

        synchronized void end() {
            replies = null;
            outcome.complete(notConnected());
        }

        private synchronized CompletableFuture<HandOverReply> askForHandOver() {
            outcome = replies == null ? CompletableFuture.completedFuture(notConnected()) : new CompletableFuture<>();
            send(StatusReply.newBuilder().setAsksForHandOver(true).build());
            return outcome;
        }
    }

    private final Map<HostAndPort, Heard> sentinels = new ConcurrentHashMap<>();
    private final MonotonicClock clock;

    public WatchingSentinels(MonotonicClock clock) {
        this.clock = clock;
    }

    /// Notes which sentinel asked for this node's state.
    void heard(Stream stream, StatusRequest request) {
        var address = new HostAndPort(
                request.getSentinel().getHost(), request.getSentinel().getPort());
        if (address.host().length() <= HOST_LENGTH_MAX
                && (sentinels.size() < COUNT_MAX || sentinels.containsKey(address))) {
            sentinels.put(address, new Heard(stream, clock.nowNs()));
        }
    }

    /// Asks all sentinels for a write lease, because this node does not know which of them is their leader.
    void askForLease(long fromNs) {
        var request = StatusReply.newBuilder()
                .setAsksForLease(LeaseRequest.newBuilder().setFromNs(fromNs))
                .build();
        activeStreams().forEach(stream -> stream.send(request));
    }

    /// The streams of the sentinels, the most recently heard first.
    private List<Stream> activeStreams() {
        long now = clock.nowNs();
        sentinels.values().removeIf(heard -> now - heard.atNs() > SILENCE_NS_MAX);
        return sentinels.values().stream()
                .sorted(Comparator.comparingLong(heard -> now - heard.atNs()))
                .map(Heard::stream)
                .toList();
    }

    public boolean isEmpty() {
        return activeStreams().isEmpty();
    }

    /// Asks one sentinel after the other to replace this master, until one has done it or refused.
    ///
    /// @throws TimeoutException if a sentinel has not answered in this time
    HandOverReply handOver(long time, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        long deadlineNs = clock.nowNs() + unit.toNanos(time);
        var reply = notConnected();
        for (var stream : activeStreams()) {
            reply = stream.askForHandOver().get(deadlineNs - clock.nowNs(), TimeUnit.NANOSECONDS);
            if (!reply.getNotLeading()) {
                break;
            }
        }
        return reply;
    }

    /// Called when a sentinel reports the outcome of [#handOver].
    void handedOver(HandOverReply outcome) {
        sentinels.values().forEach(heard -> heard.stream().outcome.complete(outcome));
    }

    private static HandOverReply notConnected() {
        return HandOverReply.newBuilder()
                .setNotLeading(true)
                .setReason("no sentinel is connected to this node")
                .build();
    }
}
