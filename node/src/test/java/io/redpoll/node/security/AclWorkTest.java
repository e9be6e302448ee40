package io.redpoll.node.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// ACL work that cannot leave the event loop has a limit.
@Tag("slow")
class AclWorkTest {
    private static final String PATTERNS =
            IntStream.range(0, 1000).mapToObj(i -> " &tenant:" + i + ":*").collect(Collectors.joining());

    @Test
    void subscriptionThatNeedsTooManyComparisonsIsRefused() throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("ACL SETUSER default resetchannels" + PATTERNS));

            assertEquals(
                    "-ERR Too many keys or channels to compare with the ACL patterns of this user",
                    client.ask("SUBSCRIBE" + " tenant:999:a".repeat(10_000)));
            assertEquals("[$subscribe, $tenant:999:a, :1]", client.ask("SUBSCRIBE tenant:999:a"));
        }
    }

    @Test
    void slowCheckDoesNotLetASubscriberRunOtherCommands() throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("ACL SETUSER default resetkeys" + PATTERNS.replace('&', '~')));
            client.ask("SUBSCRIBE channel");

            var reply = client.ask("DEL" + " tenant:999:a".repeat(100));

            assertTrue(reply.startsWith("-ERR Can't execute 'del'"), reply);
        }
    }

    @Test
    void changeWithTooManyRulesIsRefused() throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            assertEquals(
                    "-ERR Too many ACL rules for one command. Use several commands",
                    client.ask("ACL SETUSER user" + (" resetchannels" + PATTERNS).repeat(10)));
            assertEquals("[$default]", client.ask("ACL USERS"));
        }
    }
}
