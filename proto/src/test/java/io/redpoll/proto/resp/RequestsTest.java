package io.redpoll.proto.resp;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RequestsTest {
    @Test
    void growingInlineCommandsReplaceTheirMemoryRarely() {
        var requests = new Requests();
        assertTrue(LongStream.range(4096, 8192).map(requests::room).distinct().count() <= 2);
    }
}
