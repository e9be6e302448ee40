package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// CLIENT REPLY with commands that wait before they reply.
class MutedRepliesTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "SAVE",
                "BGSAVE",
                "WAIT 1 1",
                "BLPOP list 0.001",
                "MIGRATE 127.0.0.1 1 key 0 1000",
                "REPLICAOF 127.0.0.1 1"
            })
    void mutedCommandSendsNoReply(String command) throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("SET key value"));
            client.send("CLIENT REPLY SKIP");
            client.send(command);
            assertEquals("+PONG", client.ask("PING"));

            client.send("CLIENT REPLY OFF");
            client.send(command);
            assertEquals("+OK", client.ask("CLIENT REPLY ON"));
            assertEquals("+PONG", client.ask("PING"));
        }
    }
}
