package io.redpoll.sentinel.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.Monitor;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.TestChannels;
import io.redpoll.sentinel.discovery.GroupDiscovery;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.event.SentinelLog;
import io.redpoll.sentinel.state.Shard;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FailedMoveTest {
    private final HostAndPort self = new HostAndPort("127.0.0.1", Ports.take());
    private final SentinelEntry entry = SentinelEntry.newBuilder()
            .setId("a".repeat(40))
            .setHost(self.host())
            .setPort(self.port())
            .build();

    @Test
    void sentinelKeepsItsMastersAndAcceptsChangesAgain(@TempDir Path directory) throws Exception {
        var events = new Events(new SentinelLog(System.out, Clock.systemUTC()));
        try (var member = new TestMember(directory, self, List.of(self));
                var channels = TestChannels.anonymous();
                var discovery = new GroupDiscovery(
                        () -> entry, true, List.of(), member.group, channels, new TlsContext(), events)) {
            var group = member.group;
            group.commitAndAwaitApplied(monitor("before"));
            failHalfWay(group);

            discovery.surveyAndMoveToBetterGroup();
            group.commitAndAwaitApplied(monitor("after"));

            assertEquals(Set.of("before", "after"), masters(group));
        }
    }

    @Test
    @Tag("slow")
    void recoveryOfTheNewLogDropsNoMasters(@TempDir Path directory) throws Exception {
        try (var member = new TestMember(directory, self, List.of(self))) {
            var group = member.group;
            group.commitAndAwaitApplied(monitor("before"));
            failHalfWay(group);
            group.suspend();
            group.resume();
            Await.until("it is elected", () -> group.leaderAddress().isPresent());

            assertThrows(IOException.class, new LogRecovery(group, directory)::check);

            assertEquals(Set.of("before"), masters(group));
        }
    }

    private void failHalfWay(ControlGroup group) {
        assertThrows(
                IOException.class,
                () -> group.switchGroupWithNewId(() -> {
                    group.startAlone(entry.getId());
                    throw new IOException("the masters are not in the new log");
                }));
    }

    private static Set<String> masters(ControlGroup group) {
        return group.state().shards().stream().map(Shard::name).collect(Collectors.toSet());
    }

    private static ControlEntry.Builder monitor(String name) {
        return ControlEntry.newBuilder()
                .setMonitor(
                        Monitor.newBuilder().setName(name).setHost("127.0.0.1").setPort(Ports.take()));
    }
}
