package io.redpoll.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.cli.FakeNode;
import io.redpoll.cli.FakeResp;
import io.redpoll.cli.FakeSentinel;
import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.SlotRange;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.node.ObjectNode;

/// With a fake cluster of one master and one replica.
@Tag("slow")
@Timeout(60)
class SessionsTest {
    private static final String PASSWORD = "secret";

    private FakeSentinel sentinel;
    private FakeNode one;
    private FakeNode other;
    private Sessions sessions;

    @BeforeEach
    void start() throws IOException {
        sentinel = new FakeSentinel();
        one = new FakeNode('a');
        other = new FakeNode('b');
        for (var node : List.of(one, other)) {
            node.sentinels = sentinel.address().displayText();
            node.onCommand =
                    words -> words.getFirst().equals("PING") || words.getLast().equals(PASSWORD)
                            ? "OK"
                            : new FakeResp.Refusal("WRONGPASS invalid username-password pair or user is disabled.");
        }
        promote(one, other);
        sessions = new Sessions(new ClusterAccess(new ClusterOptions(), one.address()));
    }

    @AfterEach
    void stop() throws IOException {
        sessions.close();
        one.close();
        other.close();
        sentinel.close();
    }

    private void promote(FakeNode master, FakeNode replica) {
        master.status = master.status.toBuilder().setRole(Role.MASTER).build();
        replica.status =
                replica.status.toBuilder().setRole(Role.REPLICA).setLinkUp(true).build();
        one.slots = List.of(
                List.of(0L, 16383L, List.of("127.0.0.1", (long) master.address().port(), master.id())));
        other.slots = one.slots;
        sentinel.map = ClusterMap.newBuilder()
                .setVersion(sentinel.map.getVersion() + 1)
                .addNodes(entry(one))
                .addNodes(entry(other))
                .addShards(ShardEntry.newBuilder()
                        .setId("s")
                        .setName("shard-1")
                        .setMaster(master.id())
                        .addReplicas(replica.id())
                        .addSlots(SlotRange.newBuilder().setLast(16383)))
                .build();
    }

    private static NodeEntry entry(FakeNode node) {
        return NodeEntry.newBuilder()
                .setId(node.id())
                .setHost("127.0.0.1")
                .setPort(node.address().port())
                .setPeerPort(node.status.getPeerPort())
                .build();
    }

    private Session logIn(String user, String password) throws InterruptedException {
        return Objects.requireNonNull(sessions.findAndMarkUsed(sessions.logIn(user, password)));
    }

    private static ObjectNode await(Session session, Predicate<ObjectNode> wanted) throws InterruptedException {
        var state = session.clusterMonitor.awaitNextState(0);
        while (!wanted.test(state.json())) {
            state = session.clusterMonitor.awaitNextState(state.sequenceNumber());
        }
        return state.json();
    }

    @Test
    void failoversAreRecordedWhileNoUserIsLoggedIn() throws InterruptedException {
        var id = sessions.logIn("default", "");
        var first = Objects.requireNonNull(sessions.findAndMarkUsed(id));
        await(first, state -> state.path("version").asInt(0) == 1);
        sessions.logOut(id);
        assertThrows(OperatorException.class, first::requireActiveAndMarkUsed);
        promote(other, one);

        var state = await(logIn("default", ""), now -> now.path("version").asInt(0) == 2);
        assertEquals(
                other.address().displayText(),
                state.get("failovers").get(0).get("to").asString());
    }

    @Test
    void problemsStayVisibleDuringTheNextCheck() throws InterruptedException {
        var session = logIn("default", "");
        await(session, state -> state.has("findings") && !state.get("checking").asBoolean());
        promote(other, one);
        assertNotNull(
                await(session, state -> state.path("version").asInt(0) == 2).get("findings"));
    }

    @Test
    void aDeletedUserIsLoggedOut() throws InterruptedException {
        var id = sessions.logIn("reader", PASSWORD);
        sessions.endInvalidSessions();
        assertNotNull(sessions.findAndMarkUsed(id));

        one.onCommand = words -> new FakeResp.Refusal("WRONGPASS invalid username-password pair or user is disabled.");
        other.onCommand = one.onCommand;
        sessions.endInvalidSessions();
        assertNull(sessions.findAndMarkUsed(id));
    }

    @Test
    void userRefusedByTheSentinelsStillSeesTheCluster() throws InterruptedException {
        sentinel.refusal = "NOPERM Not for this user";
        for (var node : List.of(one, other)) {
            node.status = node.status.toBuilder().setMap(sentinel.map).build();
        }
        var state = await(logIn("reader", PASSWORD), now -> now.has("findings"));
        assertEquals(2, state.get("nodes").size());
        assertEquals(
                List.of("WARNING"),
                state.get("findings").findValuesAsString("kind").stream()
                        .filter(kind -> !kind.equals("WELL"))
                        .toList());
    }

    @Test
    void overviewNeedsPermissionForClusterNodes() {
        one.nodesReply =
                new FakeResp.Refusal("NOPERM User reader has no permissions to run the 'cluster|nodes' command");
        other.nodesReply = one.nodesReply;
        assertThrows(OperatorException.class, () -> sessions.logIn("default", ""));
    }

    @Test
    void nodesAreStillPolledWithoutSentinels() throws Exception {
        var session = logIn("default", "");
        await(session, state -> state.path("version").asInt(0) == 1);
        for (var node : List.of(one, other)) {
            node.status = node.status.toBuilder()
                    .setMap(sentinel.map.toBuilder().setVersion(7))
                    .build();
        }
        sentinel.close();
        assertEquals(
                2,
                await(session, state -> state.path("version").asInt(0) == 7)
                        .get("nodes")
                        .size());
    }
}
