package io.redpoll.node.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.testing.Await;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TemporaryChannelsTest {
    @Test
    void callAboveTheChannelLimitWaitsForAChannelToClose() throws InterruptedException {
        var channels = new TemporaryChannels(PeerChannels.anonymous());
        var node = NodeEntry.newBuilder().setHost("127.0.0.1").setPeerPort(1).build();
        var begun = new AtomicInteger();
        var reply = new CompletableFuture<String>();
        Runnable caller = () -> channels.callNode(node, _ -> begun.incrementAndGet() + reply.join());

        var callers = Stream.generate(() -> Thread.startVirtualThread(caller))
                .limit(TemporaryChannels.OPEN_CHANNELS_MAX + 1)
                .toList();

        Await.until("all but one have begun", () -> begun.get() >= TemporaryChannels.OPEN_CHANNELS_MAX);
        Await.until(
                "one waits for its turn",
                () -> callers.stream().anyMatch(thread -> thread.getState() == Thread.State.TIMED_WAITING));
        assertEquals(TemporaryChannels.OPEN_CHANNELS_MAX, begun.get());
        reply.complete("");
        for (var thread : callers) {
            thread.join();
        }
        assertEquals(callers.size(), begun.get());
    }
}
