package io.redpoll.sentinel;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Context;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.event.SentinelLog;
import io.redpoll.sentinel.raft.Peer;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupSearchTest {
    @Test
    void waitForASilentSentinelEndsWhenTheCallIsCancelled() {
        try (var call = Context.current().withCancellation()) {
            call.cancel(null);

            assertThrows(InterruptedException.class, () -> call.call(() -> awaitSilentSentinel(Duration.ofDays(1))));
        }
    }

    @Test
    void waitForASilentSentinelEndsAtItsTimeout() {
        assertThrows(SocketTimeoutException.class, () -> awaitSilentSentinel(Duration.ofMillis(300)));
    }

    private static List<Peer> awaitSilentSentinel(Duration timeout) throws IOException, InterruptedException {
        var events = new Events(new SentinelLog(System.out, Clock.systemUTC()));
        try (var channels = TestChannels.anonymous()) {
            var search = new GroupSearch(List.of(new HostAndPort("127.0.0.1", Ports.take(1))), List.of(), channels);
            return search.awaitGroupOrAllPeersNew(events, false, WaitLimit.startingNow(timeout));
        }
    }
}
