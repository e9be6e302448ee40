package io.redpoll.sentinel.event;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.proto.rpc.Appoint;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.Installed;
import io.redpoll.proto.rpc.Learn;
import io.redpoll.proto.rpc.Monitor;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.raft.RaftTiming;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SwitchMasterTest {
    private static final int MASTER = 6379;
    private static final int REPLICA = 6380;
    private static final HostAndPort SELF = new HostAndPort("127.0.0.1", Ports.take(3));

    @TempDir
    Path directory;

    private final ConcurrentLinkedQueue<String> told = new ConcurrentLinkedQueue<>();
    private final SwitchMaster listener = newListener("self");

    private SwitchMaster newListener(String self) {
        var events = new Events(new EventLogger() {
            @Override
            public void warning(String text) {}

            @Override
            public void notice(String text) {}
        });
        events.subscribe((event, message) -> {
            if (event.equals("+switch-master")) {
                told.add(message);
            }
        });
        return new SwitchMaster(self, events);
    }

    @Test
    void failoverIsReportedDespiteClockSkew() {
        run(listener, join("self"), monitor(), learn(MASTER), learn(REPLICA), appoint(REPLICA, 1), installed(1));
        assertEquals(List.of("mymaster 127.0.0.1 6379 127.0.0.1 6380"), List.copyOf(told));
    }

    @Test
    void aSentinelThatJoinsDoesNotReportWhatHappenedBefore() {
        run(
                newListener("new"),
                monitor(),
                learn(MASTER),
                learn(REPLICA),
                appoint(REPLICA, 1),
                installed(1),
                join("new"));
        assertEquals(List.of(), List.copyOf(told));
    }

    private static void run(SwitchMaster listener, ControlEntry.Builder... entries) {
        var state = ControlState.empty();
        for (var entry : entries) {
            var before = state;
            state = before.apply(entry.build()).state();
            listener.onApplied(before, state, entry.build());
        }
    }

    @Test
    void aSentinelThatCrashedReportsOnlyWhatIsNew() throws IOException {
        var before = directory.resolve("before");
        var after = directory.resolve("after");
        try (var group = start(before)) {
            propose(group, join("self"), monitor(), learn(MASTER), learn(REPLICA), appoint(REPLICA, 1), installed(1));
            assertEquals(1, told.size());
            copy(before, after); // without the snapshot that a sentinel makes when it ends
        }
        told.clear();
        try (var group = start(after)) {
            propose(group, appoint(MASTER, 2), installed(2));
            assertEquals(List.of("mymaster 127.0.0.1 6380 127.0.0.1 6379"), List.copyOf(told));
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        try (var files = Files.walk(from)) {
            for (var file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file).toString()));
            }
        }
    }

    private ControlGroup start(Path directory) throws IOException {
        var group = new ControlGroup(
                directory.resolve("raft"),
                SELF,
                new PeerServer(0),
                other -> fail("the group has one member"),
                new RaftTiming(50, 100));
        group.addListener(newListener("self"));
        group.start(List.of(SELF), List.of());
        Await.until("it leads", group::isLeader);
        return group;
    }

    private static void propose(ControlGroup group, ControlEntry.Builder... entries) throws IOException {
        for (var entry : entries) {
            var outcome = group.commitAndAwaitApplied(entry);
            assertTrue(outcome.getAccepted(), outcome.getReason());
        }
    }

    private static ControlEntry.Builder join(String id) {
        return ControlEntry.newBuilder()
                .setJoin(SentinelEntry.newBuilder()
                        .setId(id)
                        .setHost("127.0.0.1")
                        .setPort(SELF.port()));
    }

    private static ControlEntry.Builder monitor() {
        return ControlEntry.newBuilder()
                .setMonitor(Monitor.newBuilder()
                        .setName("mymaster")
                        .setHost("127.0.0.1")
                        .setPort(MASTER));
    }

    private static ControlEntry.Builder learn(int port) {
        return ControlEntry.newBuilder()
                .setLearn(Learn.newBuilder()
                        .setShard("mymaster")
                        .setNode(NodeEntry.newBuilder()
                                .setId("node-" + port)
                                .setHost("127.0.0.1")
                                .setPort(port)
                                .setPeerPort(port)));
    }

    private static ControlEntry.Builder appoint(int port, long epoch) {
        return ControlEntry.newBuilder()
                .setAppoint(Appoint.newBuilder()
                        .setShard("mymaster")
                        .setEpoch(epoch)
                        .setMaster("node-" + port)
                        .setAfter(epoch - 1));
    }

    private static ControlEntry.Builder installed(long epoch) {
        return ControlEntry.newBuilder()
                .setInstalled(Installed.newBuilder().setShard("mymaster").setEpoch(epoch));
    }
}
