package io.redpoll.sentinel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.AttachmentGrpc;
import io.redpoll.proto.rpc.EnterRequest;
import io.redpoll.proto.rpc.GroupPeer;
import io.redpoll.proto.rpc.ReleaseRequest;
import io.redpoll.sentinel.config.SentinelConfig;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.event.SentinelLog;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Sentinel processes that an operator has detached or attached, on a machine that gets another address.
class AssignedGroupTest {
    private static final HostAndPort FORMER = new HostAndPort("10.0.0.1", 26_379);
    private static final HostAndPort PRESENT = new HostAndPort("10.1.0.1", 26_379);
    private static final HostAndPort OTHER = new HostAndPort("10.0.0.2", 26_379);
    private static final HostAndPort MOVED = new HostAndPort("10.1.0.2", 26_379);

    @TempDir
    Path directory;

    private static SentinelConfig config() throws Exception {
        return SentinelConfigs.of("--sentinel announce-ip " + PRESENT.host() + " --sentinel peers " + MOVED);
    }

    /// Otherwise `attach` would tell the group an address where nobody reaches this sentinel.
    @Test
    void waitingSentinelUsesItsCurrentAddress() throws Exception {
        AssignedGroup.saveEmptyAssignment(directory, FORMER);
        var waiting = Objects.requireNonNull(AssignedGroup.loadFrom(directory)).withConfiguredAddresses(config());
        assertEquals(new AssignedGroup(PRESENT, List.of()), waiting);
    }

    @Test
    void attachedSentinelLooksForOthersAtAllTheirAddresses() throws Exception {
        var attached = new AssignedGroup(FORMER, List.of(OTHER)).withConfiguredAddresses(config());
        assertEquals(new AssignedGroup(PRESENT, List.of(OTHER, MOVED)), attached);
    }

    @Test
    void unparsableAddressIsNotSaved() throws Exception {
        whileWaiting((stub, _) -> {
            assertThrows(StatusRuntimeException.class, () -> stub.enter(request("a\nb", 1)));
            assertNull(AssignedGroup.loadFrom(directory));
        });
    }

    @Test
    void onlyOneOfConcurrentJoinRequestsIsSaved() throws Exception {
        whileWaiting((stub, assigned) -> {
            var accepted = new ConcurrentLinkedQueue<HostAndPort>();
            try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
                for (int port = 1; port <= 30; port++) {
                    var other = new HostAndPort(OTHER.host(), port);
                    var _ = threads.submit(() -> {
                        var _ = stub.enter(request(other.host(), other.port()));
                        accepted.add(other);
                    });
                }
            }

            assertEquals(assigned.get(), AssignedGroup.loadFrom(directory));
            assertTrue(assigned.get().otherMembers().containsAll(accepted), accepted.toString());
        });
    }

    private static EnterRequest request(String host, int port) {
        return EnterRequest.newBuilder()
                .addOthers(GroupPeer.newBuilder().setHost(host).setPort(port))
                .build();
    }

    @FunctionalInterface
    private interface Operator {
        void run(AttachmentGrpc.AttachmentBlockingStub stub, Future<AssignedGroup> assigned) throws Exception;
    }

    private void whileWaiting(Operator operator) throws Exception {
        var self = new HostAndPort("127.0.0.1", Ports.take());
        var channel =
                PeerChannels.anonymous().builderFor(self.host(), self.port()).build();
        try (var port = new PeerPort(self)) {
            var events = new Events(new SentinelLog(System.out, Clock.systemUTC()));
            var waiting = new FutureTask<>(
                    () -> new AssignedGroup(self, List.of()).awaitAssignment(directory, port.server(), events));
            Thread.startVirtualThread(waiting);
            var stub = AttachmentGrpc.newBlockingStub(channel);
            Await.until(
                    "it waits",
                    () -> stub.release(ReleaseRequest.getDefaultInstance()).hasSelf());
            operator.run(stub, waiting);
            waiting.cancel(true);
        } finally {
            channel.shutdownNow();
        }
    }
}
