package io.redpoll.proto.resp;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RequestsTest {
    @Test
    void inlineCommandBufferIsRarelyReallocated() {
        var requests = new Requests();
        assertTrue(LongStream.range(4096, 8192)
                        .map(requests::reserveInlineCopy)
                        .distinct()
                        .count()
                <= 2);
    }

    @Test
    void requestsThatExceedTheHeapAreRefused() {
        assertFalse(new Requests().tryClearAndReserve(Integer.MAX_VALUE, Integer.MAX_VALUE));
    }
}
