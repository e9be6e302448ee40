package io.redpoll.sentinel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.GroupPeer;
import io.redpoll.proto.rpc.GroupReply;
import io.redpoll.proto.rpc.Monitor;
import io.redpoll.proto.rpc.OpinionsReply;
import io.redpoll.proto.rpc.OpinionsRequest;
import io.redpoll.proto.rpc.PeersGrpc;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.channel.Probe;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.discovery.GroupView;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.testing.Ports;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// What forged addresses and nodes can make [RpcChannels] keep.
class ChannelLimitsTest {
    private final HostAndPort master = new HostAndPort("127.0.0.1", Ports.take());
    private final RpcChannels channels = TestChannels.anonymous();

    @AfterEach
    void close() {
        channels.close();
    }

    /// An exception would end the health checks of the other nodes, too.
    @Test
    void invalidHostIsTreatedLikeAnUnknownHost() {
        for (var host : List.of("", "a b", "[", "a_?b", "a_ %", "a\nb")) {
            assertFalse(channels.channelToSentinel(host, 1).isShutdown());
        }
    }

    @Test
    void channelsToAddressesOutsideTheStateAreClosed() {
        channels.configureChannelRetention(this::state, 10);
        var ofMaster = channels.channelToSentinel(master.host(), master.port());
        var ofStranger = channels.channelToSentinel("stranger", 1);
        for (int i = 0; i < 100; i++) {
            channels.channelToSentinel("stranger" + i, 1);
        }
        assertTrue(ofStranger.isShutdown());
        assertFalse(ofMaster.isShutdown());
    }

    /// gRPC would keep the connection of an idle channel for 5 seconds, but not after a shutdown.
    @Test
    void deniedCheckClosesItsChannelAndNextCheckOpensANewOne() throws Exception {
        try (var port = new PeerPort(master)) {
            port.server().offerServices(new PeersGrpc.PeersImplBase() {
                @Override
                public StreamObserver<OpinionsRequest> opinions(StreamObserver<OpinionsReply> replies) {
                    replies.onError(Status.PERMISSION_DENIED.asRuntimeException());
                    return new StreamObserver<>() {
                        @Override
                        public void onNext(OpinionsRequest request) {}

                        @Override
                        public void onError(Throwable failure) {}

                        @Override
                        public void onCompleted() {}
                    };
                }
            });
            var breaks = new Semaphore(0);
            var other = SentinelEntry.newBuilder().setHost(master.host()).setPort(master.port());
            var probe = channels.newOpinionsProbe(other.build(), new Probe.Listener<>() {
                @Override
                public void onReply(OpinionsReply reply) {}

                @Override
                public void onDisconnect(boolean refused) {
                    breaks.release();
                }
            });
            for (int i = 0; i < 3; i++) {
                var channel = channels.channelToSentinel(master.host(), master.port());
                assertFalse(channel.isShutdown());
                channels.probeLoop().execute(probe::sendRequest);
                assertTrue(breaks.tryAcquire(30, TimeUnit.SECONDS));
                assertTrue(channel.awaitTermination(4, TimeUnit.SECONDS));
            }
        }
    }

    @Test
    void replyOfAnotherGroupIsTrimmedOrRefused() {
        var own = state();
        var reply = GroupReply.newBuilder()
                .addAllMonitored(Collections.nCopies(1_000, own.snapshot().getMonitored(0)));
        assertEquals(1, GroupView.ofReply(reply.build(), own).reply().getMonitoredCount());
        var large = reply.setSentinelId("x".repeat(100_000)).build();
        assertThrows(StatusRuntimeException.class, () -> GroupView.ofReply(large, own));
    }

    @Test
    void groupWithARepeatedIdIsRefused() {
        var peer = GroupPeer.newBuilder().setId("a_1").setHost("a").setPort(1);
        var reply = GroupReply.newBuilder().addPeers(peer);
        GroupView.ofReply(reply.build(), state());

        reply.addPeers(peer.setPort(2));

        assertThrows(StatusRuntimeException.class, () -> GroupView.ofReply(reply.build(), state()));
    }

    private ControlState state() {
        var monitor = Monitor.newBuilder().setName("m").setHost(master.host()).setPort(master.port());
        return ControlState.empty()
                .apply(ControlEntry.newBuilder().setMonitor(monitor).build())
                .state();
    }
}
