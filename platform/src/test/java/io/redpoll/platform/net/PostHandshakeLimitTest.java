package io.redpoll.platform.net;

import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class PostHandshakeLimitTest {
    private static final int KEY_UPDATE_BYTES = 43;
    private static final int RECORD_BYTES_MIN = 23;

    private final PostHandshakeLimit limit = new PostHandshakeLimit(PostHandshakeLimit.FROM_CLIENT_BYTES_MAX);

    @Test
    void busyConnectionMayUpdateItsKeysIndefinitely() throws IOException {
        for (int i = 0; i < 100_000; i++) {
            limit.countAndCheckRecord(RECORD_BYTES_MIN << 24, true);
            limit.countAndCheckRecord(KEY_UPDATE_BYTES, false);
        }
    }

    @Test
    void interleavedDataDoesNotResetTheLimit() throws IOException {
        limit.countAndCheckRecord(PostHandshakeLimit.FROM_CLIENT_BYTES_MAX, false);
        limit.countAndCheckRecord(16 << 10, true);

        assertThrows(IOException.class, () -> limit.countAndCheckRecord(KEY_UPDATE_BYTES, false));
    }
}
