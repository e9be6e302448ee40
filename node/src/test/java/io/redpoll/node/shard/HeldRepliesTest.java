package io.redpoll.node.shard;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.session.ReplyGate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class HeldRepliesTest {
    @Test
    void repliesOfClosedConnectionsAreDropped() {
        var isSafe = new AtomicBoolean();
        var sent = new ArrayList<Integer>();
        var held = new HeldReplies((_, _) -> isSafe.get());
        IntStream.range(0, 100).forEach(i -> {
            var reply = held.newCondition(1, i, 0);
            reply.notifyWhenMet(new ReplyGate.Waiter() {
                @Override
                public void onConditionMet() {
                    sent.add(i);
                }

                @Override
                public void onReplyLost() {}
            });
            if (i != 7) {
                reply.cancel();
            }
        });
        isSafe.set(true);
        held.releaseSafeReplies();
        assertEquals(List.of(7), sent);
    }
}
