package io.redpoll.node.security;

import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.redpoll.node.Node;
import io.redpoll.node.TestPeer;
import io.redpoll.node.TestServers;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.peer.PeerLogin;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ClusterUsers;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.LeadRequest;
import io.redpoll.proto.rpc.MasterMessage;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.ReplicaMessage;
import io.redpoll.proto.rpc.ReplicationGrpc;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.testing.Await;
import io.redpoll.testing.GrpcMethods;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Which user may call which gRPC method of a node.
class PeerRightsTest {
    private static final Set<String> NONE = Set.of();
    private static final Set<String> WITH_PING = Set.of("Shard/Status", "Shard/Watch");
    private static final Set<String> WITH_PSYNC =
            Set.of("Replication/Stream", "Replication/Standby", "Backup/Snapshot", "Shard/TakeOver");

    /// What sentinels ask of a node.
    private static final Set<String> WITH_REPLICAOF = Set.of(
            "Shard/Promise",
            "Shard/Lead",
            "Shard/Follow",
            "Shard/Pause",
            "Shard/Agree",
            "Shard/ReportHandOver",
            "Shard/GrantLease",
            "Shard/EndLease",
            "SlotBalance/Loads",
            "SlotBalance/Move",
            "SlotBalance/Progress");

    private static final String SECRET = "s3cret";

    /// The users that Redis documents, each with its name as the password.
    private static final List<String> USERS = List.of(
            "app on >app ~* &* +@all -@dangerous",
            "replica on >replica +psync +replconf +ping",
            "sentinel on >sentinel &* +multi +slaveof +ping +exec +subscribe +config|rewrite +role +publish +info"
                    + " +client|setname +client|kill +script|kill",
            "reader on >reader ~* +get");

    private static Node start(String... directives) {
        var all = new ArrayList<>(List.of("--requirepass", "admin"));
        USERS.forEach(user -> all.addAll(List.of("--user", user)));
        all.addAll(List.of(directives));
        return TestServers.start(all.toArray(String[]::new));
    }

    private static RespClient admin(Node node) throws IOException {
        var client = new RespClient(node.port());
        assertEquals("+OK", client.ask("AUTH admin"));
        return client;
    }

    private static Set<String> union(Set<String> some, Set<String> others) {
        return Stream.concat(some.stream(), others.stream()).collect(toSet());
    }

    private static void assertAllows(Node node, String user, String password, Set<String> allowed) {
        try (var peer = new TestPeer(node.port(), user, password);
                var admin = new TestPeer(node.port(), "", "admin")) {
            var before = admin.status();
            assertEquals(
                    List.of(),
                    GrpcMethods.findAccessViolations(peer.channel, allowed, PeerErrors::isAccessDenied),
                    user);
            assertEquals(before, admin.status(), user);
        }
    }

    private static void assertOthersGetNothing(Node node) {
        assertAllows(node, "", "", NONE);
        assertAllows(node, "", "wrong", NONE);
        assertAllows(node, "replica", "wrong", NONE);
        assertAllows(node, PeerLogin.CLUSTER_USER, "admin", NONE);
        assertAllows(node, "reader", "reader", NONE);
        assertAllows(node, "app", "app", WITH_PING);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", SECRET})
    void commandPermissionsDecidePeerRightsOutsideACluster(String secret) {
        try (var node = start("--cluster-secret", secret)) {
            assertOthersGetNothing(node);
            assertAllows(node, "replica", "replica", union(WITH_PING, WITH_PSYNC));
            assertAllows(node, "sentinel", "sentinel", union(WITH_PING, WITH_REPLICAOF));
            assertAllows(node, "", "admin", union(WITH_PING, union(WITH_PSYNC, WITH_REPLICAOF)));
        }
    }

    @Test
    void psyncPermissionGrantsAllPeerRightsInACluster() {
        try (var node = start("--cluster-enabled", "yes")) {
            assertOthersGetNothing(node);
            assertAllows(node, "sentinel", "sentinel", union(WITH_PING, WITH_REPLICAOF));
            assertAllows(node, "replica", "replica", GrpcMethods.names());
        }
    }

    @Test
    void internalServicesRequireTheClusterSecret() throws IOException {
        try (var node = start("--cluster-enabled", "yes", "--cluster-secret", SECRET);
                var client = new RespClient(node.port())) {
            assertOthersGetNothing(node);
            assertAllows(node, "sentinel", "sentinel", WITH_PING);
            assertAllows(node, "replica", "replica", union(WITH_PING, WITH_PSYNC));
            assertAllows(node, "", "admin", union(WITH_PING, WITH_PSYNC));
            assertAllows(node, PeerLogin.CLUSTER_USER, SECRET, GrpcMethods.names());

            assertEquals("+OK", client.ask("AUTH \"cluster member\" " + SECRET));
            assertTrue(client.ask("GET key").startsWith("-NOPERM"));
        }
    }

    @Test
    void removedCommandsAreForbidden() {
        try (var node = start(
                "--rename-command",
                "PSYNC",
                "",
                "--rename-command",
                "SLAVEOF",
                "",
                "--rename-command",
                "REPLICAOF",
                "")) {
            assertAllows(node, "", "admin", WITH_PING);
        }
    }

    @Test
    void defaultUserWithoutDangerousCommandsCannotMakeBackups() throws IOException {
        try (var node = start();
                var admin = admin(node)) {
            assertEquals("+OK", admin.ask("ACL SETUSER default resetkeys ~app:* -@dangerous"));
            assertAllows(node, "", "admin", WITH_PING);
        }
    }

    @Test
    void onlyNodesAndSentinelsSeeTheUsersInTheMap() throws IOException {
        var withMap = StatusRequest.newBuilder().setWithMap(true).build();
        var users = USERS.stream()
                .map(user -> user.replace("-@dangerous", "-@dangerous +cluster|nodes"))
                .toList();
        var map = ClusterMap.newBuilder()
                .setVersion(1)
                .setUsers(ClusterUsers.newBuilder()
                        .setVersion(1)
                        .addAllUsers(users)
                        .addUsers("probe on >probe +ping"));
        try (var node = start("--cluster-enabled", "yes");
                var member = new TestPeer(node.port(), "replica", "replica");
                var app = new TestPeer(node.port(), "app", "app")) {
            var _ = member.shard().lead(LeadRequest.newBuilder().setMap(map).build());
            Await.until(
                    "the node has the map",
                    () -> member.shard().status(withMap).getMap().hasUsers());
            assertEquals(
                    ClusterMap.newBuilder().setVersion(1).build(),
                    app.shard().status(withMap).getMap());
            try (var probe = new TestPeer(node.port(), "probe", "probe")) {
                var _ = probe.status();
                assertTrue(PeerErrors.isAccessDenied(assertThrows(
                        StatusRuntimeException.class, () -> probe.shard().status(withMap))));
            }
        }
    }

    @Test
    void replicationUserWithoutTheSecretCannotActAsAMember() throws Exception {
        try (var node = start("--cluster-enabled", "yes", "--cluster-secret", SECRET);
                var member = new TestPeer(node.port(), PeerLogin.CLUSTER_USER, SECRET);
                var outsider = new TestPeer(node.port(), "replica", "replica")) {
            var replicaId = "b".repeat(40);
            promote(member, replicaId);
            var hello = Hello.newBuilder().setShardId(member.status().getShardId());
            var newer = hello.clone().setNodeId("f".repeat(40)).setPromisedEpoch(7);
            for (var claim : List.of(newer, hello.clone().setNodeId(replicaId))) {
                var refusal = introduce(outsider, claim).getRefusal().getReason();
                assertTrue(refusal.contains("cluster-secret"), refusal);
                assertEquals(Role.MASTER, member.status().getRole());
            }
            assertTrue(introduce(outsider, Hello.newBuilder().setNodeId("f".repeat(40)))
                    .hasWelcome());
        }
    }

    private static void promote(TestPeer member, String replicaId) {
        var shardId = "1".repeat(40);
        var promise = member.shard()
                .promise(PromiseRequest.newBuilder()
                        .setShardId(shardId)
                        .setEpoch(1)
                        .setCoordinator("test")
                        .build());
        var map = ClusterMap.newBuilder()
                .setVersion(1)
                .addNodes(NodeEntry.newBuilder().setId(promise.getNodeId()).setHost("127.0.0.1"))
                .addNodes(NodeEntry.newBuilder()
                        .setId(replicaId)
                        .setHost("127.0.0.1")
                        .setPeerPort(1))
                .addShards(ShardEntry.newBuilder()
                        .setId(shardId)
                        .setEpoch(1)
                        .setMaster(promise.getNodeId())
                        .addReplicas(replicaId));
        var reply = member.shard()
                .lead(LeadRequest.newBuilder()
                        .setShardId(shardId)
                        .setEpoch(1)
                        .setCoordinator("test")
                        .setIncarnation(promise.getIncarnation())
                        .setPosition(promise.getPosition())
                        .setMap(map)
                        .build());
        assertTrue(reply.getPromoted(), reply.getReason());
        Await.until(
                "the node has the map",
                () -> member.shard()
                                .status(StatusRequest.newBuilder()
                                        .setWithMap(true)
                                        .build())
                                .getMap()
                                .getVersion()
                        == 1);
    }

    /// Returns the first message of the master.
    private static MasterMessage introduce(TestPeer replica, Hello.Builder hello) throws Exception {
        var stream =
                ReplicationGrpc.newBlockingV2Stub(replica.channel).withDeadlineAfter(30, TimeUnit.SECONDS).stream();
        stream.write(ReplicaMessage.newBuilder().setHello(hello).build());
        return Objects.requireNonNull(stream.read());
    }

    @ParameterizedTest
    @ValueSource(strings = {"ACL SETUSER app -ping", "ACL DELUSER app"})
    void streamEndsWhenItsUserLosesTheRight(String change) throws IOException {
        try (var node = start();
                var admin = admin(node);
                var app = new TestPeer(node.port(), "app", "app");
                var sentinel = new TestPeer(node.port(), "sentinel", "sentinel")) {
            var ofApp = app.watch();
            var ofSentinel = sentinel.watch();
            admin.ask(change);
            Await.until("the stream ends", ofApp::hasEnded);
            assertEquals(Role.MASTER, ofSentinel.next().getRole());
        }
    }

    @Test
    void peerLogsInAgainAfterItsUserWasDeletedAndCreated() throws IOException {
        try (var node = start();
                var admin = admin(node);
                var peer = new TestPeer(node.port(), "replica", "replica")) {
            var before = peer.status();
            assertEquals(":1", admin.ask("ACL DELUSER replica"));
            assertEquals("+OK", admin.ask("ACL SETUSER replica on >replica +psync"));
            assertEquals(before, Await.resultOf("a status", peer::status));
        }
    }

    @Test
    void sentinelWithoutReplicaofIsToldThatItCannotFailOver() {
        try (var node = start();
                var app = new TestPeer(node.port(), "app", "app");
                var sentinel = new TestPeer(node.port(), "sentinel", "sentinel")) {
            assertEquals(
                    "NOPERM User app has no permissions to run the 'replicaof' command",
                    app.watch().next().getFailoverRefusal());
            assertEquals("", sentinel.watch().next().getFailoverRefusal());
        }
    }

    @Test
    void applicationUserCannotMakeANodeHoldMuchMemory() {
        var large = StatusRequest.newBuilder()
                .setSentinel(SentinelEntry.newBuilder().setHost("x".repeat(200_000)))
                .build();
        try (var node = start();
                var replica = new TestPeer(node.port(), "replica", "replica");
                var app = new TestPeer(node.port(), "app", "app");
                var other = new TestPeer(node.port(), "app", "app")) {
            assertEquals(Role.MASTER, replica.shard().status(large).getRole());
            assertThrows(StatusRuntimeException.class, () -> app.shard().status(large));
            var tooMany = assertThrows(StatusRuntimeException.class, () -> {
                for (int i = 0; i < 20; i++) {
                    other.watch();
                }
            });
            assertEquals(Status.Code.RESOURCE_EXHAUSTED, tooMany.getStatus().getCode());
        }
    }

    @Test
    void applicationUsersCannotLockOutReplicas() throws IOException {
        var connections = new ArrayList<RespClient>();
        try (var node = start();
                var replica = new TestPeer(node.port(), "replica", "replica")) {
            var reply = "+OK";
            while (reply.equals("+OK") && connections.size() < 100) {
                connections.add(new RespClient(node.port()));
                connections.getLast().ask("AUTH app app");
                reply = connections.getLast().ask("UPGRADE");
            }
            assertEquals("-ERR max number of peers reached", reply);
            assertEquals(Role.MASTER, replica.status().getRole());
        } finally {
            for (var connection : connections) {
                connection.close();
            }
        }
    }
}
