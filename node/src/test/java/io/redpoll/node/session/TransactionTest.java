package io.redpoll.node.session;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.proto.resp.RespWriter;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class TransactionTest {
    /// Growing must be rare, because it may copy the whole queue.
    @Test
    void aLargeQueueIsRarelyReallocated() {
        var pool = ByteBufAllocator.DEFAULT;
        var session = new Session(1, new DiscardingConnection("here"), new RespWriter(pool), 0);
        var transaction = new Transaction(session);
        var command = new RespWriter(pool);
        command.bulk("x".repeat(100_000));
        int growths = 0;
        int capacity = 0;
        for (int i = 0; i < 1000; i++) {
            transaction.queueRequest(pool, command.address(), command.size(), 1);
            int now = Objects.requireNonNull(transaction.queuedRequests()).capacity();
            growths += now > capacity ? 1 : 0;
            capacity = now;
        }
        transaction.release();
        command.truncate(0);
        command.takeBuffer();
        assertTrue(growths < 20);
    }
}
