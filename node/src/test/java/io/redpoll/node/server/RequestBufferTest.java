package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.netty.buffer.ByteBufAllocator;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class RequestBufferTest {
    @Test
    void smallRequestDoesNotKeepALargeBuffer() {
        int bytes = 1 << 20;
        var input = new RequestBuffer();
        input.appendAndTakeOwnership(ByteBufAllocator.DEFAULT.directBuffer().writeZero(bytes));
        input.compact(ByteBufAllocator.DEFAULT);
        long end = Objects.requireNonNull(input.unprocessedInput()).memoryAddress() + bytes;

        assertNull(input.retainSliceIfLarge(end - bytes / 8, end));
        var large = input.retainSliceIfLarge(end - bytes, end);
        assertNotNull(large);

        large.release();
        input.release();
    }
}
