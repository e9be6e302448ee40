package io.redpoll.node.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ReloadedStreamTest {
    /// Without the first entry, each chunk would begin with the short name, and be full after three long ones.
    @Test
    void entriesStillShareTheirNames() throws IOException {
        try (var node = TestServers.start("--enable-debug-command", "yes");
                var client = new RespClient(node.port())) {
            client.ask("EVAL \"for i = 1, 10000 do if i % 4 == 2"
                    + " then redis.call('XADD', 's', i, 'b', string.rep('v', 40))"
                    + " else redis.call('XADD', 's', i, string.rep('a', 1320), '') end end\" 0");
            assertEquals(":1", client.ask("XDEL s 1"));
            long before = bytes(client);

            assertEquals("+OK", client.ask("DEBUG RELOAD"));

            long after = bytes(client);
            assertTrue(after < 2 * before, before + " bytes have become " + after);
        }
    }

    private static long bytes(RespClient client) throws IOException {
        return Long.parseLong(client.ask("MEMORY USAGE s SAMPLES 0").substring(1));
    }
}
