package io.redpoll.node.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.error.CommandException;
import io.redpoll.proto.resp.RespWriter;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClientBudgetTest {
    private static final int HEAP_BYTES_MAX = 1000;

    /// The value of `maxmemory-clients`: more than all tests of this process use for buffers.
    private static final long CONFIGURED_BYTES_MAX = 1L << 40;

    private final List<String> closed = new ArrayList<>();

    /// Bytes of unfinished requests, by client.
    private final Map<String, Long> received = new HashMap<>();

    private boolean isHeapExhausted;

    private final Sessions sessions = new Sessions(new ClientBudget.Limits() {
        @Override
        public boolean pollHeapExhaustion() {
            return isHeapExhausted;
        }

        @Override
        public long clientHeapBytesMax() {
            return HEAP_BYTES_MAX;
        }

        @Override
        public long maxmemoryClientsBytes() {
            return CONFIGURED_BYTES_MAX;
        }

        @Override
        public long clientBufferBytesMax() {
            return 4 * CONFIGURED_BYTES_MAX;
        }
    });

    private Session client(String name) {
        var connection = (Connection) Proxy.newProxyInstance(
                Connection.class.getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("close")) {
                        closed.add(name);
                    }
                    if (method.getName().equals("inputBytes")) {
                        return received.getOrDefault(name, 0L);
                    }
                    return method.getReturnType() == long.class ? 0L : name;
                });
        var session = new Session(
                sessions.nextClientId(),
                connection,
                new RespWriter(UnpooledByteBufAllocator.DEFAULT),
                0,
                sessions.budget());
        sessions.add(session);
        return session;
    }

    @Test
    void clientThatUsesMostMemoryIsRefused() {
        var greedy = client("greedy");
        greedy.chargeHeap(900);
        client("other").chargeHeap(50);
        assertSame(
                CommandException.CLIENT_HOLDS_TOO_MUCH_MEMORY,
                assertThrows(CommandException.class, () -> greedy.chargeHeap(100)));
        assertEquals(900, greedy.chargedHeapBytes());
        assertEquals(List.of(), closed);
    }

    @Test
    void clientThatUsesMostMemoryIsClosedToMakeRoom() {
        var greedy = client("greedy");
        var other = client("other");
        greedy.chargeHeap(900);
        client("third").chargeHeap(50);
        other.chargeHeap(100);
        other.chargeHeap(200);

        assertEquals(List.of("greedy"), closed);
        greedy.releaseHeap();
        other.chargeHeap(600);
        assertThrows(CommandException.class, () -> other.chargeHeap(100));
    }

    @Test
    void memoryOfClosingClientsStillCounts() {
        var other = client("other");
        client("first").chargeHeap(1000);
        client("second").chargeHeap(150);
        assertEquals(List.of("first"), closed);
        assertThrows(CommandException.class, () -> other.chargeHeap(101));
        assertEquals(List.of("first"), closed);
    }

    @Test
    void disconnectedClientHoldsNoMemory() {
        var gone = client("gone");
        gone.chargeHeap(1000);
        gone.releaseHeap();
        gone.chargeHeap(-1000);
        client("other").chargeHeap(1000);
        assertEquals(List.of(), closed);
    }

    @Test
    void replyAboveTheConfiguredMemoryLimitIsRefused() {
        var client = client("client");
        assertTrue(sessions.budget().tryMakeRoomForReply(client, CONFIGURED_BYTES_MAX / 2));
        assertFalse(sessions.budget().tryMakeRoomForReply(client, CONFIGURED_BYTES_MAX + 1));
        client.options().setNoEvict(true);
        assertTrue(sessions.budget().tryMakeRoomForReply(client, CONFIGURED_BYTES_MAX + 1));
    }

    /// After SYNC a client can still send requests. Its output has a separate limit, but its input has none.
    @Test
    void replicaWithLargeInputIsClosed() {
        client("small").becomeReplica();
        var replica = client("replica");
        replica.becomeReplica();
        received.put("replica", 4 * CONFIGURED_BYTES_MAX);
        sessions.budget().tryMakeRoomForReply(client("client"), CONFIGURED_BYTES_MAX + 1);
        assertEquals(List.of("replica"), closed);
    }

    @Test
    void longMessageIsNotCopiedForAClientThatHasNoRoomForIt() {
        var small = new Sessions(new ClientBudget.Limits() {
            @Override
            public long clientBufferBytesMax() {
                return 1 << 20;
            }
        });
        var session = new Session(
                small.nextClientId(),
                DiscardingConnection.INSTANCE,
                new RespWriter(UnpooledByteBufAllocator.DEFAULT),
                0,
                small.budget());
        small.add(session);
        var copies = new AtomicInteger();

        session.mailbox().put(new LongMessage(new Mailbox.SharedBytes(0), copies), 0);

        assertEquals(0, copies.get());
        assertEquals(0, session.mailbox().queuedBytes());
    }

    private record LongMessage(Mailbox.SharedBytes sharedHeapCharge, AtomicInteger copies)
            implements Mailbox.PushMessage {
        @Override
        public int encodedBytes() {
            return 2 << 20;
        }

        @Override
        public void writeTo(ByteBuf out, Session to) {
            copies.incrementAndGet();
            out.writeZero(encodedBytes());
        }
    }

    @Test
    void exhaustedHeapClosesTheLargestOfManyClients() {
        isHeapExhausted = true;
        IntStream.range(0, 1_000).forEach(_ -> client("idle"));
        sessions.budget().enforceLimits();
        assertEquals(List.of(), closed);

        received.put("busy", 10L);
        IntStream.range(0, 600).forEach(_ -> client("busy"));
        sessions.budget().enforceLimits();

        assertEquals(Collections.nCopies(200, "busy"), closed);
    }
}
