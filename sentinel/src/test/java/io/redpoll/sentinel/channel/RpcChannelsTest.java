package io.redpoll.sentinel.channel;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.GroupRequest;
import io.redpoll.sentinel.PeerPort;
import io.redpoll.sentinel.TestChannels;
import io.redpoll.testing.Ports;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Tier;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

@Rotates
class RpcChannelsTest {
    private static final int CALLERS = 8;

    private final HostAndPort peer = new HostAndPort("127.0.0.1", Ports.take(1));

    /// Ratis waits for such callers when it closes, so the sentinel would never stop.
    @Test
    void callsStartedDuringCloseDoNotHang() throws Exception {
        for (int round = 0; round < Tier.current().pick(50, 200, 3_000); round++) {
            closeDuringCalls();
        }
    }

    private void closeDuringCalls() throws InterruptedException {
        var callers = new ArrayList<Thread>();
        var calls = new CountDownLatch(4 * CALLERS);
        var isClosed = new AtomicBoolean();
        try (var channels = TestChannels.anonymous();
                var _ = new PeerPort(peer)) {
            for (int i = 0; i < CALLERS; i++) {
                callers.add(Thread.ofPlatform().daemon().start(() -> {
                    while (!isClosed.get()) {
                        call(channels);
                        calls.countDown();
                    }
                }));
            }
            calls.await();
        }
        isClosed.set(true);
        for (var caller : callers) {
            assertTrue(caller.join(Duration.ofSeconds(20)), () -> Arrays.toString(caller.getStackTrace()));
        }
    }

    private void call(RpcChannels channels) {
        try {
            var ignored =
                    channels.sentinelPeerStub(peer.host(), peer.port(), 1_000).group(GroupRequest.getDefaultInstance());
        } catch (StatusRuntimeException expected) {
            // The peer offers no service, or the channels are closed.
        }
    }
}
