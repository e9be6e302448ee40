package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.peer.PeerLogin;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The effects of CONFIG SET on connections and logins.
@Tag("slow")
class ConnectionDirectivesTest {
    private static final String TWO_MEGABYTES = "x".repeat(2 << 20);

    private ProbedNode node;

    @BeforeEach
    void startNode() throws IOException {
        node = new ProbedNode("--io-threads 2");
    }

    @AfterEach
    void closeNode() throws IOException {
        node.close();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @EffectOf({"port", "bind"})
    void nodeListensAtTheNewAddress() throws IOException {
        int port = Ports.take();
        node.set("port " + port);
        assertEquals(port, node.status().getPort());

        node.set("bind 127.0.0.2");
        try (var client = new RespClient(InetAddress.ofLiteral("127.0.0.2"), port)) {
            assertEquals("+PONG", client.ask("PING"));
        }
        assertEquals("(closed)", node.askAsNewClient("PING"));
    }

    @Test
    @EffectOf({"requirepass", "second-password", "cluster-secret", "second-cluster-secret"})
    void newPasswordsAreValid() throws IOException {
        node.set("requirepass one");
        assertTrue(node.askAsNewClient("GET k").startsWith("-NOAUTH"));
        assertEquals("+OK", node.ask("AUTH one"));
        for (var directive : List.of("second-password", "cluster-secret", "second-cluster-secret")) {
            var user = directive.endsWith("secret") ? PeerLogin.CLUSTER_USER : "default";
            var login = "AUTH \"" + user + "\" my-" + directive;
            assertTrue(node.askAsNewClient(login).startsWith("-WRONGPASS"), directive);
            node.set(directive + " my-" + directive);
            assertEquals("+OK", node.askAsNewClient(login), directive);
        }
    }

    @Test
    @EffectOf({"maxclients", "timeout"})
    void surplusAndIdleClientsAreClosed() throws IOException {
        node.set("maxclients 1");
        assertNotEquals("+PONG", node.askAsNewClient("PING"));

        node.set("timeout 1");
        assertTrue(node.client.isClosedByServer());
    }

    @ParameterizedTest
    @ValueSource(strings = {"client-query-buffer-limit 1mb", "maxmemory-clients 1mb"})
    @EffectOf({"client-query-buffer-limit", "maxmemory-clients"})
    void clientWithALargeRequestIsClosed(String assignment) throws IOException {
        assertEquals("+OK", node.askAsNewClient("SET k " + TWO_MEGABYTES));
        node.set(assignment);
        try (var client = node.connect()) {
            client.sendInline("*2\r\n$4\r\nECHO\r\n$9000000\r\n" + TWO_MEGABYTES);
            assertNotEquals("+OK", client.read());
        } catch (SocketException reset) {
            // The node has closed the connection before it has read everything.
        }
    }

    @Test
    @EffectOf("client-output-buffer-limit")
    void clientWithALargeReplyIsClosed() throws IOException {
        node.ask("SETRANGE k 20000000 x");
        node.set("client-output-buffer-limit \"normal 1mb 0 0\"");
        try (var client = node.connect()) {
            client.send("GET k");
            node.awaitReplyHas("client_output_buffer_limit_disconnections:1", "INFO stats");
        }
    }

    /// The kernel's table of sockets shows timer 2 for keepalive, with the hundredths of a second that are left.
    @Test
    @EnabledOnOs(OS.LINUX)
    @EffectOf("tcp-keepalive")
    void newConnectionGetsTheKeepaliveTime() throws IOException {
        node.set("tcp-keepalive 10000");
        var socket = new Socket(InetAddress.getLoopbackAddress(), node.port());
        var timer =
                Pattern.compile(":%04X \\w+:%04X \\w+ \\S+ 02:(\\w+)".formatted(node.port(), socket.getLocalPort()));
        try (var client = new RespClient(socket)) {
            client.ask("PING");
            Await.until("the timer runs", () -> {
                var sockets = Files.readString(Path.of("/proc/net/tcp"));
                var ipv6Sockets = Path.of("/proc/net/tcp6");
                var found =
                        timer.matcher(Files.exists(ipv6Sockets) ? sockets + Files.readString(ipv6Sockets) : sockets);
                return found.find() && Long.parseLong(found.group(1), 16) > 900_000;
            });
        }
    }

    @Test
    @EffectOf("notify-keyspace-events")
    void subscriberGetsEvents() throws IOException {
        try (var subscriber = node.connect()) {
            subscriber.ask("SUBSCRIBE __keyevent@0__:set");
            node.ask("SET before v");
            node.set("notify-keyspace-events E$");
            node.ask("SET after v");
            assertEquals("[$message, $__keyevent@0__:set, $after]", subscriber.read());
        }
    }

    @Test
    @EffectOf("busy-reply-threshold")
    void otherClientsGetBusyEarly() throws IOException {
        node.set("busy-reply-threshold 1");
        try (var runner = node.connect()) {
            runner.send("EVAL \"while true do end\" 1 k");
            Await.until(
                    "BUSY comes before the default of 5 s",
                    Duration.ofSeconds(4),
                    () -> node.ask("PING").startsWith("-BUSY"));
            assertEquals("+OK", node.ask("SCRIPT KILL"));
        }
    }
}
