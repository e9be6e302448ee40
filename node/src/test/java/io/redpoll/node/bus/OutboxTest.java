package io.redpoll.node.bus;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.redpoll.proto.rpc.Publication;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OutboxTest {
    private final LongAdder dropped = new LongAdder();
    private final Outbox outbox = new Outbox(dropped);

    private static Publication of(int bytes) {
        return Publication.newBuilder()
                .setPayload(ByteString.copyFrom(new byte[bytes]))
                .build();
    }

    @Test
    void messageThatDoesNotFitIsDroppedAndCounted() {
        var half = of(Publications.QUEUED_BYTES_PER_RECEIVER_MAX / 2);
        assertTrue(outbox.offer(half));
        assertFalse(outbox.offer(half));
        assertTrue(outbox.offer(of(1000)), "there is room for a smaller one");
        assertEquals(1, dropped.sum());
        assertNotNull(outbox.pollDroppingIfMemoryIsLow());
        assertTrue(outbox.offer(half), "there is room again");
        outbox.dropAll();
        assertEquals(3, dropped.sum());
        assertNull(outbox.pollDroppingIfMemoryIsLow());
    }

    @Test
    void allOutboxesShareOneLimitAndAMessageCountsOnce() {
        var all = new QueuedPublications(100_000);
        var outboxes =
                Stream.generate(() -> new Outbox(dropped, all)).limit(100).toList();
        var shared = of(60_000);
        outboxes.forEach(each -> assertTrue(each.offer(shared)));
        var other = new Outbox(dropped, all);
        assertFalse(other.offer(of(60_000)));
        outboxes.forEach(Outbox::close);
        outboxes.getFirst().offer(shared);
        assertTrue(other.offer(of(60_000)), "a closed outbox keeps nothing");
        other.close();
    }
}
