package io.redpoll.node.server;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestPeer;
import io.redpoll.node.TestServers;
import io.redpoll.node.session.SurplusConnections;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UpgradeCommandsTest {
    private static final String NOT_NEW = "-ERR UPGRADE is not allowed after SUBSCRIBE, MONITOR or PSYNC";

    @Test
    void upgradeNeedsALoginButNoPermission() throws IOException {
        try (var node = TestServers.start("--requirepass", "hush", "--user", "nobody on nopass -@all");
                var client = new RespClient(node.port())) {
            assertEquals("-NOAUTH Authentication required.", client.ask("UPGRADE"));
            assertEquals("+OK", client.ask("AUTH nobody any"));
            assertEquals("+OK", client.ask("UPGRADE"));
        }
    }

    @Test
    void upgradeIsRefusedInTransactionsAndScripts() throws IOException {
        try (var client = new RespClient(TestServers.nodePort())) {
            assertTrue(client.ask("EVAL \"return redis.call('UPGRADE')\" 0").contains("not allowed from script"));
            client.ask("MULTI");
            assertEquals("-ERR Command not allowed inside a transaction", client.ask("UPGRADE"));
        }
    }

    /// Other threads write to such connections at any time.
    @ParameterizedTest
    @ValueSource(strings = {"SUBSCRIBE channel", "MONITOR"})
    void upgradeIsRefusedForClientsThatReceiveMessages(String command) throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            client.ask("HELLO 3");
            client.ask(command);
            assertEquals(NOT_NEW, client.ask("UPGRADE"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"HELLO 3\r\nCLIENT TRACKING ON BCAST\r\nCLIENT REPLY OFF", "CLIENT REPLY SKIP"})
    void earlierRepliesComeFirstAndLaterRequestsDoNotRun(String before) throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port());
                var other = new RespClient(node.port())) {
            client.sendRaw(
                    ("PING\r\n" + before + "\r\nUPGRADE\r\nSET after 1\r\n").getBytes(StandardCharsets.US_ASCII));
            assertEquals("+PONG", client.read());
            if (before.startsWith("HELLO")) {
                assertTrue(client.read().contains("proto"));
                assertEquals("+OK", client.read());
            }
            assertEquals("+OK", client.read());
            assertEquals("$nil", other.ask("GET after"));
            assertTrue(other.ask("INFO clients").contains("connected_clients:1\\r"), other.ask("CLIENT LIST"));
            assertTrue(other.ask("INFO clients").contains("tracking_clients:0\\r"));
        }
    }

    @Test
    @Needs(TIME)
    void clientLimitsDoNotDisconnectPeers() throws IOException {
        try (var node = TestServers.start("--requirepass", "hush", "--busy-reply-threshold", "1");
                var operator = new RespClient(node.port());
                var script = new RespClient(node.port());
                var peer = new TestPeer(node.port(), "", "hush")) {
            operator.ask("AUTH hush");
            script.ask("AUTH hush");
            var heartbeats = peer.watch();

            script.send("EVAL \"while true do end\" 0");
            Await.until("the script is slow", () -> operator.ask("PING").startsWith("-BUSY"));
            assertConnected(heartbeats, node.port());
            assertEquals("+OK", operator.ask("SCRIPT KILL"));
            assertTrue(script.read().startsWith("-ERR"));

            assertEquals(":1", operator.ask("CLIENT KILL TYPE normal"));
            assertConnected(heartbeats, node.port());

            assertEquals("+OK", operator.ask("CONFIG SET maxclients 1"));
            assertConnected(heartbeats, node.port());

            assertEquals("+OK", operator.ask("CONFIG SET timeout 1"));
            assertEquals("+OK", operator.ask("CLIENT PAUSE 600000 ALL"));
            assertConnected(heartbeats, node.port());
            assertEquals("(closed)", operator.read());
            assertConnected(heartbeats, node.port());
        }
    }

    /// Checks an existing stream and a new connection.
    private static void assertConnected(TestPeer.Heartbeats existing, int port) {
        assertEquals(Role.MASTER, existing.next().getRole());
        Await.until("a new peer connects", () -> {
            try (var another = new TestPeer(port, "", "hush")) {
                return another.watch().next().getRole() == Role.MASTER;
            }
        });
    }

    @Test
    void idleClientsBeyondMaxclientsDoNotLockOutPeers() throws IOException {
        try (var node = TestServers.start("--maxclients", "1");
                var only = new RespClient(node.port())) {
            assertEquals("+PONG", only.ask("PING"));
            Await.until(
                    "the peer is accepted",
                    () -> upgradeAfterSilentClients(node.port()).equals("+OK"));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"*2\r\n$4\r\nAUTH\r\n$1\r\nx\r\n$8\r\nSET k v\n", "*2\r\n$4\r\nAUTH\r\n$1\r\nx\n\nSET k v\n"})
    void clientBeyondMaxclientsCannotHideCommandsInAHandshake(String login) throws IOException {
        try (var node = TestServers.start("--maxclients", "1");
                var only = new RespClient(node.port())) {
            assertEquals("+PONG", only.ask("PING"));
            try (var surplus = new RespClient(node.port())) {
                surplus.sendRaw((login + "\r\n" + PeerServer.UPGRADE_REQUEST).getBytes(StandardCharsets.US_ASCII));
                assertEquals("-ERR max number of clients reached", surplus.read());
            }
            assertEquals("$nil", only.ask("GET k"));
        }
    }

    private static String upgradeAfterSilentClients(int port) throws IOException {
        var connections = new ArrayList<RespClient>();
        try {
            while (connections.size() <= SurplusConnections.WAITING_CONNECTIONS_MAX) {
                connections.add(new RespClient(port));
            }
            return connections.getLast().ask("UPGRADE");
        } finally {
            for (var connection : connections) {
                connection.close();
            }
        }
    }

    @Test
    void repliesToHeartbeatsDoNotPileUpForAPeerThatDoesNotRead() throws Exception {
        int count = 3_000;
        var node = TestServers.start();
        var channel = PeerChannels.anonymous()
                .builderFor("127.0.0.1", node.port())
                .flowControlWindow(1024)
                .build();
        try (node) {
            var stream = ShardGrpc.newBlockingV2Stub(channel)
                    .withDeadlineAfter(30, TimeUnit.SECONDS)
                    .watch();
            for (int i = 0; i < count; i++) {
                stream.write(StatusRequest.getDefaultInstance());
            }
            stream.halfClose();
            int replies = 0;
            while (stream.read() != null) {
                replies++;
            }
            assertTrue(replies > 0 && replies < count, replies + " replies");
        } finally {
            channel.shutdownNow();
        }
    }
}
