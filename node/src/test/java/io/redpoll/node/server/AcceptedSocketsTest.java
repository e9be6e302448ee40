package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.redpoll.platform.process.HeapBudget;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class AcceptedSocketsTest {
    private final AtomicInteger refusals = new AtomicInteger();

    @Test
    void socketsForABusyLoopAreBounded() {
        var queued = HeapBudget.CLIENTS.openAccount(AcceptedSockets.QUEUED_SOCKET_HEAP_BYTES);
        var sockets = new AcceptedSockets(10_000, queued, refusals::incrementAndGet);
        var acceptor = new EmbeddedChannel(sockets);
        var excess = new EmbeddedChannel();
        acceptor.writeInbound(new EmbeddedChannel(), excess);
        assertFalse(excess.isOpen());
        assertEquals(1, refusals.get());
        sockets.onRegistered(acceptor.readInbound());
        assertEquals(0, queued.usedBytes());
    }

    @Test
    void socketAboveTheDescriptorLimitIsClosedButItsRetryIsAccepted() {
        var sockets = new AcceptedSockets(300, HeapBudget.CLIENTS.openAccount(), refusals::incrementAndGet);
        var acceptor = new EmbeddedChannel(sockets);
        var served = new ArrayList<Channel>();
        while (served.size() < 300 && acceptor.writeInbound(new EmbeddedChannel(new ChannelInboundHandlerAdapter()))) {
            served.add(acceptor.readInbound());
            sockets.onRegistered(served.getLast());
        }
        assertEquals(100, served.size());
        assertTrue(served.getFirst().isOpen());
        assertTrue(acceptor.writeInbound(new EmbeddedChannel()));
        sockets.onRegistered(acceptor.readInbound());
    }
}
