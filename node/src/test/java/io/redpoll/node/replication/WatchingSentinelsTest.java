package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class WatchingSentinelsTest {
    private static final HandOverReply DONE =
            HandOverReply.newBuilder().setDone(true).setMaster("m").build();

    private final AtomicLong nowNs = new AtomicLong();
    private final WatchingSentinels sentinels = new WatchingSentinels(nowNs::get);

    /// The ports of the sentinels that were asked for a hand-over.
    private final List<Integer> asked = new ArrayList<>();

    private static StatusRequest from(int port) {
        return StatusRequest.newBuilder()
                .setSentinel(SentinelEntry.newBuilder().setHost("127.0.0.1").setPort(port))
                .build();
    }

    /// @param onHandOver runs when the sentinel is asked for a hand-over
    private WatchingSentinels.Stream stream(int port, Runnable onHandOver) {
        return new WatchingSentinels.Stream(new StreamObserver<>() {
            @Override
            public void onNext(StatusReply reply) {
                assertTrue(reply.getAsksForHandOver());
                asked.add(port);
                onHandOver.run();
            }

            @Override
            public void onError(Throwable error) {}

            @Override
            public void onCompleted() {}
        });
    }

    private WatchingSentinels.Stream heard(int port, Runnable onHandOver) {
        var stream = stream(port, onHandOver);
        nowNs.incrementAndGet();
        sentinels.recordHeartbeat(stream, from(port));
        return stream;
    }

    private HandOverReply handOver() throws Exception {
        return sentinels.requestHandOver(30, TimeUnit.SECONDS);
    }

    @Test
    void silentSentinelIsForgotten() {
        assertTrue(sentinels.isEmpty());
        heard(1, () -> {});
        assertFalse(sentinels.isEmpty());
        nowNs.addAndGet(TimeUnit.SECONDS.toNanos(11));
        assertTrue(sentinels.isEmpty());
    }

    @Test
    void unreachableOrLeaderlessSentinelsAreSkipped() throws Exception {
        heard(1, () -> sentinels.onHandOverOutcome(DONE));
        heard(2, () -> sentinels.onHandOverOutcome(DONE));
        heard(
                3,
                () -> sentinels.onHandOverOutcome(
                        HandOverReply.newBuilder().setNotLeading(true).build()));
        heard(4, () -> {
            throw Status.CANCELLED.asRuntimeException();
        });
        heard(5, () -> sentinels.onHandOverOutcome(DONE)).end();
        assertEquals(DONE, handOver());
        assertEquals(List.of(4, 3, 2), asked);
    }

    @Test
    void handOverFailsAtOnceWithoutSentinels() throws Exception {
        assertEquals("no sentinel is connected to this node", handOver().getReason());
    }

    @Test
    void sentinelWithAnOverlongHostIsNotRemembered() {
        var sentinel = SentinelEntry.newBuilder().setHost("x".repeat(256));
        sentinels.recordHeartbeat(
                stream(1, () -> {}),
                StatusRequest.newBuilder().setSentinel(sentinel).build());
        assertTrue(sentinels.isEmpty());
    }
}
