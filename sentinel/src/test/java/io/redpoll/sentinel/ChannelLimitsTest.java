package io.redpoll.sentinel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.GroupReply;
import io.redpoll.proto.rpc.Monitor;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.discovery.GroupView;
import io.redpoll.sentinel.raft.Member;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.testing.Ports;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// What forged addresses and nodes can make [RpcChannels] keep.
class ChannelLimitsTest {
    private final Member master = new Member("127.0.0.1", Ports.take());
    private final RpcChannels channels = TestChannels.anonymous();

    @AfterEach
    void close() {
        channels.close();
    }

    /// An exception would end the health checks of the other nodes, too.
    @Test
    void invalidHostGetsAChannelLikeAnUnknownOne() {
        for (var host : List.of("", "a b", "[", "a_?b", "a_ %", "a\nb")) {
            assertFalse(channels.sentinel(host, 1).isShutdown());
        }
    }

    @Test
    void channelsToAddressesOutsideTheStateAreClosed() {
        channels.keepChannelsOf(this::state, 10);
        var ofMaster = channels.sentinel(master.host(), master.port());
        var ofStranger = channels.sentinel("stranger", 1);
        for (int i = 0; i < 100; i++) {
            channels.sentinel("stranger" + i, 1);
        }
        assertTrue(ofStranger.isShutdown());
        assertFalse(ofMaster.isShutdown());
    }

    @Test
    void littleOfAnotherGroupIsKept() {
        var own = state();
        var reply = GroupReply.newBuilder()
                .addAllMonitored(Collections.nCopies(1_000, own.snapshot().getMonitored(0)));
        assertEquals(1, GroupView.ofReply(reply.build(), own).reply().getMonitoredCount());
        var large = reply.setSentinelId("x".repeat(100_000)).build();
        assertThrows(StatusRuntimeException.class, () -> GroupView.ofReply(large, own));
    }

    private ControlState state() {
        var monitor = Monitor.newBuilder().setName("m").setHost(master.host()).setPort(master.port());
        return ControlState.empty()
                .apply(ControlEntry.newBuilder().setMonitor(monitor).build())
                .state();
    }
}
