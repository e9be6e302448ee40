package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/// Values of CONFIG SET that could end a node, or keep it from starting.
class ExtremeSettingsTest {
    @Test
    void standaloneNodeStartsWithUnusableSentinels() throws IOException {
        try (var node = TestServers.startEverywhere("--cluster-sentinels", "127.0.0.1:0");
                var client = new RespClient(node.port())) {
            assertEquals("+PONG", client.ask("PING"));
        }
    }
}
