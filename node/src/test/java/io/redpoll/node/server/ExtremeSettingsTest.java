package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExtremeSettingsTest {
    @Test
    void clientsConnectWithTheLongestKeepalive() throws IOException {
        try (var node = TestServers.start("--tcp-keepalive", "2147483647");
                var client = new RespClient(node.port())) {
            assertEquals("+PONG", client.ask("PING"));
        }
    }

    @Test
    void bindAddressesAreLimited() throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            var reply = client.ask("CONFIG SET bind \"" + "-127.0.0.1 ".repeat(17) + "\"");
            assertTrue(reply.contains("Too many bind addresses"), reply);
        }
    }

    @Test
    void optionalBindAddressDoesNotConflictWithARequiredOne() throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("CONFIG SET bind \"-127.0.0.1 0.0.0.0\""));
        }
    }

    @Test
    void certificateIsNotReadFromADevice(@TempDir Path directory) throws IOException {
        try (var server = new TlsServer(directory, "--enable-protected-configs", "yes");
                var client = server.operator()) {
            var reply = client.ask("CONFIG SET tls-cert-file /dev/null");
            assertTrue(reply.contains("not a regular file"), reply);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"port 0", "bind -203.0.113.1"})
    void rewriteIsRefusedIfTheNodeListensNowhere(String setting, @TempDir Path directory) throws Exception {
        var file = Files.writeString(directory.resolve("redis.conf"), "");
        try (var node = TestServers.start(file);
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("CONFIG SET " + setting));

            assertTrue(client.ask("CONFIG REWRITE").contains("would listen nowhere"));
            assertEquals("", Files.readString(file));
        }
    }

    @Test
    void rewriteIsRefusedIfBothPortsAreTheSame(@TempDir Path directory) throws Exception {
        try (var node = TestServers.start(fileWithCertificate(directory));
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("CONFIG SET bind -127.0.0.1 tls-port " + node.port()));

            assertTrue(client.ask("CONFIG REWRITE").contains("would not start again: port and tls-port are the same"));
        }
    }

    /// The command line has `bind`, so the next start would try the new port at the former address.
    @Test
    void configRewriteRefusesToSaveANewPortWithoutItsBindAddress(@TempDir Path directory) throws Exception {
        try (var node = TestServers.start(fileWithCertificate(directory));
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("CONFIG SET bind 0.0.0.0"));
            assertEquals("+OK", client.ask("CONFIG REWRITE"));

            assertEquals("+OK", client.ask("CONFIG SET tls-port " + Ports.take()));
            assertTrue(client.ask("CONFIG REWRITE").contains("only some of them"));

            assertEquals("+OK", client.ask("CONFIG SET bind 127.0.0.1"));
            assertEquals("+OK", client.ask("CONFIG REWRITE"));
        }
    }

    @Test
    void configRewriteIsRefusedUntilTheAofIsInTheNewDir(@TempDir Path directory, @TempDir Path other) throws Exception {
        var text = "enable-protected-configs yes\nappendonly yes";
        try (var node = TestServers.start(Files.writeString(directory.resolve("redis.conf"), text));
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("CONFIG SET dir " + other));
            assertTrue(client.ask("CONFIG REWRITE").contains("the append-only file is still in " + directory));

            assertEquals("+OK", client.ask("CONFIG SET appendonly no"));
            assertEquals("+OK", client.ask("CONFIG SET appendonly yes"));
            assertEquals("+OK", client.ask("CONFIG REWRITE"));
            assertTrue(Files.isDirectory(other.resolve("appendonlydir")));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"aclfile", "include"})
    void rewriteIsRefusedIfItMakesTheRulesOfAUserInvalid(String directive, @TempDir Path directory) throws Exception {
        var users = Files.writeString(directory.resolve("users"), "user app on nopass &news:* +@all");
        try (var node = TestServers.start(Files.writeString(directory.resolve("redis.conf"), directive + " " + users));
                var client = new RespClient(node.port())) {
            assertEquals("+OK", client.ask("CONFIG SET acl-pubsub-default allchannels"));
            assertTrue(client.ask("CONFIG REWRITE")
                    .contains("would not start again: Error in ACL SETUSER modifier '&news:*'"));

            Files.writeString(users, "user app on nopass resetchannels &news:* +@all");
            assertEquals("+OK", client.ask("CONFIG REWRITE"));
        }
    }

    private static Path fileWithCertificate(Path directory) throws IOException {
        var issued = new TestAuthority(directory, "authority").issue("server");
        var text = "tls-auth-clients no\ntls-cert-file " + issued.certificate() + "\ntls-key-file " + issued.key();
        return Files.writeString(directory.resolve("redis.conf"), text);
    }

    @ParameterizedTest
    @ValueSource(strings = {"tls-auth-clients no\ntls-port ", "metrics-tls yes\nmetrics-port "})
    void rewriteIsRefusedIfTheKeyWouldNotMatchTheCertificate(String listener, @TempDir Path directory)
            throws Exception {
        var authority = new TestAuthority(directory, "authority");
        var first = authority.issue("first");
        var second = authority.issue("second");
        var text = listener + Ports.take() + "\ntls-key-file " + first.key();
        var file = Files.writeString(directory.resolve("redis.conf"), text);
        try (var node = TestServers.start(
                        file, "--tls-cert-file", first.certificate().toString());
                var client = new RespClient(node.port())) {
            var change = "CONFIG SET tls-cert-file " + second.certificate() + " tls-key-file " + second.key();
            assertEquals("+OK", client.ask(change));

            assertTrue(client.ask("CONFIG REWRITE").contains("is not the key of the certificate"));
            assertEquals(text, Files.readString(file));
        }
    }

    @Test
    void sentinelsDoNotChangeWhileTheNodeRuns() throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            assertTrue(client.ask("CONFIG SET cluster-sentinels 127.0.0.1:0").startsWith("-ERR CONFIG SET failed"));
        }
    }
}
