package io.redpoll.sentinel;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Context;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.event.SentinelLog;
import io.redpoll.sentinel.raft.Member;
import io.redpoll.testing.Ports;
import java.time.Clock;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupSearchTest {

    @Test
    void waitForASilentSentinelEndsWithTheCall() {
        var events = new Events(new SentinelLog(System.out, Clock.systemUTC()));
        try (var channels = TestChannels.anonymous();
                var call = Context.current().withCancellation()) {
            var search = new GroupSearch(List.of(new Member("127.0.0.1", Ports.take(1))), List.of(), channels);

            call.cancel(null);

            assertThrows(InterruptedException.class, () -> call.call(() -> search.await(events, false)));
        }
    }
}
