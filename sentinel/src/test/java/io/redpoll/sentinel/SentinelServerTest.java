package io.redpoll.sentinel;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.peer.PeerLogin;
import io.redpoll.sentinel.event.SentinelLog;
import io.redpoll.testing.Await;
import io.redpoll.testing.GrpcMethods;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.Inet4Address;
import java.net.NetworkInterface;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// One sentinel as a server: its users, its limits, its file and its scripts.
@Tag("slow")
class SentinelServerTest {
    private final int port = Ports.take(3);
    private final int masterPort = port + 1;
    private final int replicaPort = port + 2;
    private final ByteArrayOutputStream log = new ByteArrayOutputStream();
    private @Nullable Sentinel sentinel;

    @TempDir
    Path directory;

    @AfterEach
    void stop() throws IOException {
        if (sentinel != null) {
            sentinel.close();
            sentinel = null;
        }
    }

    @Test
    void aclRulesApplyAndChangedUsersAreSaved() throws Exception {
        start("""
                user default on nopass &* -@all +ping +subscribe +sentinel|get-master-addr-by-name
                user admin on >secret &* +@all -@write
                audit-log audit.log
                sentinel monitor mymaster 127.0.0.1 %d 1
                """.formatted(masterPort));
        try (var client = new RespClient(port);
                var admin = new RespClient(port)) {
            assertEquals("+OK", admin.ask("AUTH admin secret"));
            awaitMonitoring();
            assertEquals(address(masterPort), client.ask("SENTINEL get-master-addr-by-name mymaster"));
            assertContains("-NOPERM", client.ask("SENTINEL REMOVE mymaster"));
            assertContains("$sentinel|remove", admin.ask("ACL LOG"));
            assertContains("$sentinel|masters", admin.ask("COMMAND LIST"));

            assertEquals("+OK", admin.ask("SENTINEL SET mymaster auth-pass chosen"));
            assertContains("-WRONGPASS", client.ask("AUTH admin chosen"));
            assertContains("-WRONGPASS", client.ask("AUTH \"" + PeerLogin.CLUSTER_USER + "\" chosen"));

            assertEquals("+OK", admin.ask("ACL SETUSER added on nopass +ping"));
            assertEquals("+OK", admin.ask("SENTINEL FLUSHCONFIG"));
            assertContains("\nuser added on ", file());
            assertContains("\nuser admin on >secret ", file());
        }
        stop();
        var audit = Files.readString(directory.resolve("audit.log"));
        assertContains("auth-pass", audit);
        assertFalse(audit.contains("chosen"), audit);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Rotates
    void grpcIsOnlyForUsersThatMayFailOver(boolean hasSecret) throws Exception {
        start("""
                requirepass admin
                user app on >app &* +@all -sentinel +sentinel|get-master-addr-by-name
                user probe on >probe +ping +info +role
                user peer on >peer +sentinel|failover
                """ + (hasSecret ? "cluster-secret first\nsecond-cluster-secret second\n" : ""));
        var ofSentinels = GrpcMethods.names().stream()
                .filter(name -> name.matches("(Control|Peers|Attachment|Raft)/.*"))
                .collect(Collectors.toSet());
        assertAllows("", "", Set.of());
        assertAllows("peer", "wrong", Set.of());
        assertAllows("app", "app", Set.of());
        assertAllows("probe", "probe", Set.of());
        assertAllows("peer", "peer", hasSecret ? Set.of() : ofSentinels);
        assertAllows("", "admin", hasSecret ? Set.of() : ofSentinels);
        assertAllows(PeerLogin.CLUSTER_USER, "second", hasSecret ? GrpcMethods.names() : Set.of());
    }

    private void assertAllows(String user, String password, Set<String> allowed) {
        var channel = PeerChannels.anonymous()
                .withLogin(new PeerLogin(user, password, "the test's login"))
                .builderFor("127.0.0.1", port)
                .build();
        try {
            assertEquals(
                    List.of(), GrpcMethods.findAccessViolations(channel, allowed, PeerErrors::isAccessDenied), user);
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void clientsCannotPublishEvents() throws Exception {
        start("");
        try (var subscriber = new RespClient(port);
                var client = new RespClient(port)) {
            subscriber.ask("PSUBSCRIBE *");
            assertEquals(
                    "-ERR Only HELLO messages are accepted by Sentinel instances.",
                    client.ask("PUBLISH +switch-master \"mymaster 10.0.0.1 6379 10.6.6.6 6379\""));
            assertContains("-ERR unknown command", client.ask("SPUBLISH +switch-master x"));
            assertEquals(":1", client.ask("PUBLISH __sentinel__:hello x"));
            assertEquals("[$pong, $]", subscriber.ask("PING"));
        }
    }

    @Test
    void nodeDirectivesAlsoApplyToASentinel() throws Exception {
        Files.writeString(directory.resolve("users.acl"), "user default on >secret +@all\n");
        start("""
                aclfile users.acl
                maxclients 77
                unixsocket sentinel.sock
                log-format json
                rename-command SHUTDOWN ""
                sentinel auth-pass * nodes
                """);
        try (var client = new RespClient(port);
                var local = SocketChannel.open(UnixDomainSocketAddress.of(directory.resolve("sentinel.sock")))) {
            assertTrue(local.isConnected());
            assertContains("-NOAUTH", client.ask("PING"));
            assertEquals("+OK", client.ask("AUTH secret"));
            assertContains("maxclients:77", client.ask("INFO clients"));
            assertEquals("[$nil]", client.ask("COMMAND INFO shutdown"));
        }
        assertContains("\"role\":\"sentinel\"", logged());
        assertFalse(logged().contains("has no password"), logged());
    }

    @Test
    @Rotates
    void protectedModeRefusesOtherMachinesIfItIsSet() throws Exception {
        var outward = NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
                .findFirst();
        start("protected-mode yes\nsentinel auth-pass * nodes\n");
        assertFalse(logged().contains("has no password"), logged());
        if (outward.isPresent()) {
            try (var client = new RespClient(outward.get(), port)) {
                assertContains("-DENIED", client.read());
            }
        }
    }

    @Test
    void settingsOfTheSentinelAreChangedTogetherAndSaved() throws Exception {
        start("sentinel sentinel-user old\nsentinel auth-pass * nodes\n");
        assertContains("this sentinel has no password", logged());
        try (var client = new RespClient(port)) {
            assertEquals(
                    "-ERR Invalid value 'x' to SENTINEL CONFIG SET 'announce-port'",
                    client.ask("SENTINEL CONFIG SET sentinel-user new announce-port x"));
            assertEquals(
                    "-ERR Invalid argument 'deny-scripts-reconfig' to SENTINEL CONFIG SET",
                    client.ask("SENTINEL CONFIG SET deny-scripts-reconfig no"));
            assertEquals("[$sentinel-user, $old, $sentinel-pass, $]", client.ask("SENTINEL CONFIG GET sentinel-*"));
            assertContains("denied for security reasons", client.ask("SENTINEL SET * notification-script /bin/sh"));

            assertEquals(
                    "+OK", client.ask("SENTINEL CONFIG SET sentinel-user new sentinel-pass \"a b\" loglevel warning"));
            assertEquals(
                    "[$sentinel-pass, $a b, $loglevel, $warning]",
                    client.ask("SENTINEL CONFIG GET sentinel-pass loglevel"));
            assertContains("""
                    sentinel sentinel-user new
                    sentinel auth-pass * nodes
                    sentinel sentinel-pass "a b"
                    loglevel warning
                    """, file());
        }
    }

    @Test
    void clientsGetAddressesUnlessHostNamesAreAnnounced() throws Exception {
        start("sentinel resolve-hostnames yes\nsentinel monitor mymaster localhost " + masterPort + " 1\n");
        try (var client = new RespClient(port)) {
            var question = "SENTINEL get-master-addr-by-name mymaster";
            Await.until("the name is resolved", () -> client.ask(question).equals(address(masterPort)));
            assertContains("$ip, $127.0.0.1", client.ask("SENTINEL MASTER mymaster"));
            assertContains("address=127.0.0.1:", client.ask("INFO sentinel"));
            assertEquals("+OK", client.ask("SENTINEL CONFIG SET announce-hostnames yes"));
            assertEquals("[$localhost, $" + masterPort + "]", client.ask(question));
        }
    }

    @Test
    void failoverRunsTheScriptsAndRewritesTheFile() throws Exception {
        var script = Files.writeString(directory.resolve("note.sh"), "#!/bin/sh\necho \"$# $*\" >>calls\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        try (var master = new FakeNode(1, masterPort);
                var replica = new FakeNode(2, replicaPort)) {
            master.becomeStandaloneMaster(
                    "role:master\r\nslave0:ip=127.0.0.1,port=" + replicaPort + ",state=online\r\n");
            replica.copy(master);
            start("""
                    # A comment
                    sentinel monitor mymaster 127.0.0.1 %d 1
                    sentinel deny-scripts-reconfig no
                    sentinel client-reconfig-script mymaster note.sh
                    """.formatted(masterPort));
            try (var client = new RespClient(port)) {
                awaitInFile("sentinel known-replica mymaster 127.0.0.1 " + replicaPort);
                assertEquals("+OK", client.ask("SENTINEL SET mymaster notification-script note.sh"));
                assertEquals("+OK", client.ask("SENTINEL FAILOVER mymaster"));
                var addresses = "127.0.0.1 " + masterPort + " 127.0.0.1 " + replicaPort;
                var calls = List.of("7 mymaster leader start " + addresses, "2 +switch-master mymaster " + addresses);
                Await.until(
                        "the scripts have run",
                        () -> Files.readAllLines(directory.resolve("calls")).containsAll(calls));
                Await.until(
                        "no script is left",
                        () -> client.ask("SENTINEL PENDING-SCRIPTS").equals("[]"));
                awaitInFile("# A comment\nsentinel monitor mymaster 127.0.0.1 " + replicaPort + " 1\n");
                assertContains("sentinel notification-script mymaster note.sh", file());
                assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(path())));
            }
            stop();
        }
    }

    @Test
    void metricsCountTheScripts() throws Exception {
        var script = Files.writeString(directory.resolve("slow.sh"), "#!/bin/sh\nexec sleep 60\n");
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        int metricsPort = Ports.take();
        var page = URI.create("http://127.0.0.1:" + metricsPort + "/metrics").toURL();

        start("""
                metrics-port %d
                sentinel monitor mymaster 127.0.0.1 %d 1
                sentinel down-after-milliseconds mymaster 200
                sentinel notification-script mymaster slow.sh
                """.formatted(metricsPort, masterPort));

        Await.until("a script is counted", () -> {
            try (var body = page.openStream()) {
                var metrics = new String(body.readAllBytes(), StandardCharsets.UTF_8);
                return metrics.matches("(?s).*running_scripts [1-9].*scripts_queue_length [1-9].*");
            }
        });
    }

    @Test
    @Needs(TIME)
    void restartWithAnOutdatedFileAppliesOnlyEdits() throws Exception {
        start("""
                sentinel monitor mymaster 127.0.0.1 %d 1
                sentinel parallel-syncs mymaster 2
                """.formatted(masterPort));
        String outdated;
        try (var client = new RespClient(port)) {
            awaitMonitoring();
            assertEquals("+OK", client.ask("SENTINEL SET mymaster failover-timeout 1111 parallel-syncs 3"));
            awaitInFile("sentinel failover-timeout mymaster 1111");
            outdated = file();
            assertEquals("+OK", client.ask("SENTINEL REMOVE mymaster"));
            Await.until("the file lacks the master", () -> !file().contains("mymaster"));
            assertEquals("+OK", client.ask("SENTINEL MONITOR mymaster 127.0.0.1 " + replicaPort + " 1"));
            assertEquals("+OK", client.ask("SENTINEL SET mymaster failover-timeout 2222 parallel-syncs 3"));
            awaitInFile("sentinel failover-timeout mymaster 2222");
        }
        stop();
        Files.writeString(path(), outdated.replace("parallel-syncs mymaster 3", "parallel-syncs mymaster 2"));
        start();
        awaitInFile("sentinel failover-timeout mymaster 2222");
        try (var client = new RespClient(port)) {
            Await.until(
                    "the edit applies",
                    () -> client.ask("SENTINEL MASTER mymaster").contains("$parallel-syncs, $2"));
            assertEquals(address(replicaPort), client.ask("SENTINEL get-master-addr-by-name mymaster"));
            assertContains("$failover-timeout, $2222", client.ask("SENTINEL MASTER mymaster"));
        }
    }

    private void start(String lines) throws Exception {
        Files.writeString(path(), "port " + port + "\ndir " + directory + "\n" + lines);
        Files.setPosixFilePermissions(path(), PosixFilePermissions.fromString("rw-------"));
        start();
    }

    private void start() throws Exception {
        var output = new PrintStream(log, true, StandardCharsets.UTF_8);
        sentinel = new Sentinel(SentinelConfigs.of(path().toString()), new SentinelLog(output, Clock.systemUTC()));
    }

    /// The file is first rewritten when the group has its content.
    private void awaitMonitoring() {
        awaitInFile("# Checksums");
    }

    private void awaitInFile(String text) {
        Await.until("the file has " + text, () -> file().contains(text));
    }

    private Path path() {
        return directory.resolve("sentinel.conf");
    }

    private String file() throws IOException {
        return Files.readString(path());
    }

    private String logged() {
        return log.toString(StandardCharsets.UTF_8);
    }

    private static String address(int port) {
        return "[$127.0.0.1, $" + port + "]";
    }

    private static void assertContains(String part, String text) {
        assertTrue(text.contains(part), text);
    }
}
