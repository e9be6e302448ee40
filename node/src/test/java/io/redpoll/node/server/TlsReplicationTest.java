package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Nodes with certificates, and without a port for plain connections.
class TlsReplicationTest {
    @TempDir
    Path directory;

    @Test
    void replicaConnectsEvenIfMaxclientsIsReached() throws IOException {
        var authority = new TestAuthority(directory, "authority");
        try (var master = start(authority, "--maxclients", "1");
                var writer = served(connect(authority, master));
                var replica = start(authority, "--replicaof", "127.0.0.1", "" + master.port());
                var reader = connect(authority, replica)) {
            writer.ask("SET key value");
            Await.until("the replica has the value", () -> reader.ask("GET key").equals("$value"));
            var line = "slave0:ip=127.0.0.1,port=" + replica.port();
            Await.until(
                    "the master names the replica",
                    () -> writer.ask("INFO replication").contains(line));
        }
    }

    private static RespClient served(RespClient client) throws IOException {
        assertEquals("+PONG", client.ask("PING"));
        return client;
    }

    @Test
    void replicationWorksWithAServerOnlyCertificate() throws IOException {
        var authority = new TestAuthority(directory, "authority");
        var own = authority.issueOnlyForServers("public");
        var directives = new ArrayList<>(List.of(
                "--tls-cert-file",
                own.certificate().toString(),
                "--tls-key-file",
                own.key().toString(),
                "--tls-client-cert-file",
                "",
                "--tls-client-key-file",
                "",
                "--tls-auth-clients",
                "no"));
        try (var master = start(authority, directives.toArray(String[]::new))) {
            directives.addAll(List.of("--replicaof", "127.0.0.1 " + master.port()));
            try (var replica = start(authority, directives.toArray(String[]::new));
                    var client = connect(authority, replica)) {
                Await.infoContains(client, "replication", "master_link_status:up");
            }
        }
    }

    @Test
    void replicaWithWrongTlsSettingsNamesTheDirective() throws IOException {
        var authority = new TestAuthority(directory, "authority");
        var other = new TestAuthority(Files.createDirectory(directory.resolve("other")), "other");
        try (var master = start(authority);
                var plain = TestServers.start("--replicaof", "127.0.0.1 " + master.port());
                var atPlain = new RespClient(plain.port());
                var distrusting = start(other, "--replicaof", "127.0.0.1 " + master.port());
                var atDistrusting = connect(other, distrusting)) {
            Await.infoContains(atPlain, "replication", "set tls-replication or tls-cluster");
            Await.infoContains(atDistrusting, "replication", "tls-ca-cert-file");
        }
    }

    @Test
    void keysMigrateOverTls() throws IOException {
        var authority = new TestAuthority(directory, "authority");
        try (var from = start(authority);
                var to = start(authority);
                var here = connect(authority, from);
                var there = connect(authority, to)) {
            here.ask("SET key value");
            assertEquals("+OK", here.ask("MIGRATE 127.0.0.1 " + to.port() + " key 0 5000"));
            assertEquals("$value", there.ask("GET key"));
            assertEquals("$nil", here.ask("GET key"));
        }
    }

    @Test
    void outgoingConnectionsOfferOnlyTheConfiguredSuites() throws IOException {
        var authority = new TestAuthority(directory, "authority");
        try (var from = start(authority, "--tls-ciphersuites", "TLS_AES_256_GCM_SHA384");
                var to = start(authority, "--tls-ciphersuites", "TLS_AES_128_GCM_SHA256");
                var here = connect(authority, from)) {
            here.ask("SET key value");
            here.ask("MIGRATE 127.0.0.1 " + to.port() + " key 0 5000");
            assertEquals("$value", here.ask("GET key"));

            here.ask("REPLICAOF 127.0.0.1 " + to.port());
            Await.infoContains(here, "replication", "handshake_failure");
        }
    }

    private static Node start(TestAuthority authority, String... more) {
        var own = authority.issue("node");
        var client = authority.issue("client of others");
        var words = new ArrayList<>(List.of(
                "--port",
                "0",
                "--tls-port",
                "" + Ports.take(),
                "--tls-replication",
                "yes",
                "--tls-cert-file",
                own.certificate().toString(),
                "--tls-key-file",
                own.key().toString(),
                "--tls-client-cert-file",
                client.certificate().toString(),
                "--tls-client-key-file",
                client.key().toString(),
                "--tls-ca-cert-file",
                authority.certificate().toString()));
        words.addAll(List.of(more));
        return TestServers.start(words.toArray(String[]::new));
    }

    private static RespClient connect(TestAuthority authority, Node node) throws IOException {
        return new RespClient(authority
                .clientContext(authority.issue("client"))
                .getSocketFactory()
                .createSocket(InetAddress.getLoopbackAddress(), node.port()));
    }
}
