package io.redpoll.node.server;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.redpoll.node.session.SurplusConnections;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Random;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TlsTest {
    @TempDir
    Path directory;

    /// A client with a certificate of another authority is refused even if no certificate is required.
    @ParameterizedTest
    @CsvSource({"yes, (closed), (closed)", "optional, +PONG, (closed)", "no, +PONG, +PONG"})
    void certificatesOfClientsAreChecked(String required, String withoutCertificate, String withWrongOne)
            throws IOException {
        try (var server = new TlsServer(directory, "--tls-auth-clients", required)) {
            assertEquals("+PONG", server.ping(server.client()));
            assertEquals(withoutCertificate, server.ping(server.authority.clientContext(null)));
            var other = new TestAuthority(Files.createDirectory(directory.resolve("other")), "authority");
            assertEquals(withWrongOne, server.ping(server.authority.clientContext(other.issue("client"))));
            var expired = server.authority.issue("expired", Duration.ofDays(-1));
            assertEquals(withWrongOne, server.ping(server.authority.clientContext(expired)));
        }
    }

    @Test
    void chainWithManyNeedlessCertificatesIsRefused() throws IOException {
        try (var server = new TlsServer(directory)) {
            assertEquals("+PONG", server.ping(clientWithChain(server.authority, 2)));
            assertEquals("(closed)", server.ping(clientWithChain(server.authority, 100)));
        }
    }

    private static SSLContext clientWithChain(TestAuthority authority, int addedCount) throws IOException {
        var client = authority.issue("padded");
        var added = Files.readString(authority.certificate()).repeat(addedCount);
        Files.writeString(client.certificate(), added, StandardOpenOption.APPEND);
        var context = (JdkSslContext) SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .keyStoreType("JKS")
                .keyManager(client.certificate().toFile(), client.key().toFile())
                .trustManager(authority.certificate().toFile())
                .build();
        return context.context();
    }

    @Test
    void changedTlsSettingsApplyToNewClients() throws IOException {
        try (var server = new TlsServer(directory);
                var operator = server.operator();
                var earlier = server.connect(server.client(), "TLSv1.3")) {
            assertEquals("+PONG", earlier.ask("PING"));
            assertEquals("+OK", operator.ask("CONFIG SET tls-protocols TLSv1.2"));
            assertEquals("(closed)", server.ping(server.client(), "TLSv1.3"));
            assertEquals("+PONG", server.ping(server.client(), "TLSv1.2"));
            assertEquals("+OK", operator.ask("CONFIG SET tls-protocols \"\" tls-auth-clients no"));
            assertEquals("+PONG", server.ping(server.authority.clientContext(null), "TLSv1.3"));
            assertEquals("+PONG", earlier.ask("PING"));
        }
    }

    /// The client keeps a session that it can resume, under the same id.
    @Test
    void reconnectingClientResumesItsSession() throws IOException {
        try (var server = new TlsServer(directory);
                var operator = server.operator()) {
            var client = server.client();
            assertTrue(resumes(server, client));
            assertEquals("+OK", operator.ask("CONFIG SET tls-session-caching no"));
            assertFalse(resumes(server, client));
        }
    }

    private static boolean resumes(TlsServer server, SSLContext client) throws IOException {
        var first = sessionId(server, client);
        return first.length > 0 && Arrays.equals(first, sessionId(server, client));
    }

    private static byte[] sessionId(TlsServer server, SSLContext client) throws IOException {
        try (var socket = server.socket(client, "TLSv1.2")) {
            assertEquals("+PONG", new RespClient(socket).ask("PING"));
            return socket.getSession().getId();
        }
    }

    @Test
    void infoReportsWhenCertificatesExpire() throws IOException {
        try (var server = new TlsServer(directory);
                var operator = server.operator()) {
            var info = operator.ask("INFO tls");
            assertTrue(info.matches("(?s).*tls_server_cert_serial:[0-9A-F]+\\\\r.*"), info);
            var seconds = info.replaceAll("(?s).*tls_server_cert_expires_in_seconds:(-?[0-9]+).*", "$1");
            assertTrue(Long.parseLong(seconds) > 86_000 && Long.parseLong(seconds) <= 86_400, info);
        }
    }

    @Test
    void invalidSettingChangesNothing() throws IOException {
        try (var server = new TlsServer(directory);
                var operator = server.operator()) {
            var before = operator.ask("CONFIG GET tls-*");
            var other = server.authority.issue("other");
            for (var wrong : new String[] {
                "tls-cert-file /not/there",
                "tls-cert-file /not/there.crt",
                "tls-cert-file " + other.certificate(),
                "tls-key-file " + other.key(),
                "tls-key-file " + other.certificate(),
                "tls-ca-cert-file \"\"",
                "tls-ciphers RC4-MD5",
                "tls-ciphersuites TLS_WITH_NOTHING",
            }) {
                var reply = operator.ask("CONFIG SET " + wrong);
                assertTrue(
                        reply.contains("Unable to update TLS configuration. tls-")
                                || reply.contains("Either tls-ca-cert-file or"),
                        reply);
                assertEquals(before, operator.ask("CONFIG GET tls-*"));
                assertEquals("+PONG", server.ping(server.client()));
            }
            assertTrue(operator.ask("CONFIG SET tls-cert-file \"a\\x00b.crt\"").endsWith("argument must be a path"));
            var both = "CONFIG SET tls-cert-file " + other.certificate() + " tls-key-file " + other.key();
            assertEquals("+OK", operator.ask(both));
            assertEquals("+PONG", server.ping(server.client()));
        }
    }

    /// If a later part of the change fails, the former certificate is restored, even if its file does not exist any
    /// more.
    @Test
    void failedChangeRestoresACertificateWhoseFileIsDeleted() throws IOException {
        try (var server = new TlsServer(directory);
                var operator = server.operator()) {
            var other = server.authority.issue("other");
            Files.delete(directory.resolve("server.crt"));
            var reply = operator.ask("CONFIG SET port " + server.port() + " tls-cert-file " + other.certificate()
                    + " tls-key-file " + other.key());
            assertTrue(reply.contains("Unable to listen on this port."), reply);
            assertEquals("+PONG", server.ping(server.client()));
        }
    }

    @Test
    void plainPortAndTlsPortCanBeSwapped() throws IOException {
        try (var server = new TlsServer(directory);
                var peer = server.connect(server.client())) {
            int port = server.node.port();
            assertEquals("+OK", peer.ask("CONFIG SET port 0"));
            assertEquals(server.port(), server.node.port());
            assertEquals("+OK", peer.ask("CONFIG SET tls-port " + port));
            assertEquals("+PONG", server.ping(server.client()));
            assertEquals("+OK", peer.ask("CONFIG SET tls-port 0 port " + port));
            try (var plain = server.operator()) {
                assertEquals("+PONG", plain.ask("PING"));
            }
            assertEquals("+PONG", peer.ask("PING"));
        }
    }

    /// If a TLS 1.3 cipher suite is configured, the node uses the JDK's TLS implementation.
    @ParameterizedTest
    @CsvSource({"100, ''", "10, TLS_AES_256_GCM_SHA384"})
    @Rotates
    void largeValueIsReturnedUnchanged(int megabytes, String suites) throws IOException {
        var value = new byte[megabytes << 20];
        new Random(1).nextBytes(value);
        try (var server = new TlsServer(directory, "--tls-ciphersuites", suites);
                var peer = server.connect(server.client())) {
            var header = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$" + value.length + "\r\n";
            peer.sendRaw(header.getBytes(StandardCharsets.US_ASCII));
            peer.sendRaw(value);
            peer.sendRaw("\r\n".getBytes(StandardCharsets.US_ASCII));
            assertEquals("+OK", peer.read());
            assertArrayEquals(value, Arrays.copyOf(peer.askBytes("GET a"), value.length));
        }
    }

    /// The client sends everything before it reads.
    @ParameterizedTest
    @ValueSource(strings = {"", "TLS_AES_256_GCM_SHA384"})
    @Needs(TIME)
    void longPipelineIsAnsweredInOrder(String suites) throws IOException {
        int count = 200_000;
        try (var server = new TlsServer(directory, "--tls-ciphersuites", suites);
                var peer = server.connect(server.client())) {
            peer.sendRaw("INCR a\r\n".repeat(count).getBytes(StandardCharsets.US_ASCII));
            for (int i = 1; i <= count; i++) {
                assertEquals(":" + i, peer.read());
            }
        }
    }

    @Test
    void repliesBeforeQuitAreDelivered() throws IOException {
        try (var server = new TlsServer(directory);
                var peer = server.connect(server.client())) {
            assertEquals("+OK", peer.ask("SET a " + "x".repeat(1_000_000)));
            peer.sendRaw("GET a\r\nQUIT\r\nPING\r\n".getBytes(StandardCharsets.US_ASCII));
            assertEquals(1_000_001, peer.read().length());
            assertEquals("+OK", peer.read());
            assertEquals("(closed)", peer.read());
        }
    }

    @Test
    void clientThatReadsNothingIsClosed() throws IOException {
        try (var server = new TlsServer(directory, "--client-output-buffer-limit", "normal", "1mb", "0", "0");
                var operator = server.operator();
                var greedy = server.connect(server.client())) {
            assertEquals("+OK", operator.ask("SET a " + "x".repeat(4_000_000)));
            greedy.sendRaw("GET a\r\n".repeat(20).getBytes(StandardCharsets.US_ASCII));
            Await.infoContains(operator, "stats", "client_output_buffer_limit_disconnections:1\\r");
            Await.infoContains(operator, "clients", "connected_clients:1\\r");
        }
    }

    @Test
    void connectionsInTheHandshakeCountTowardsMaxclients() throws IOException {
        try (var server = new TlsServer(directory, "--maxclients", "3", "--io-threads", "1");
                var operator = server.operator()) {
            assertEquals("+PONG", operator.ask("PING"));
            var admitted = new ArrayList<Socket>();
            while (admitted.size() < 2 + SurplusConnections.WAITING_CONNECTIONS_MAX) {
                admitted.add(silent(server));
            }
            try {
                admitted.add(silent(server));
                Await.infoContains(operator, "stats", "rejected_connections:1");
                var median = admitted.get(admitted.size() / 2);
                median.setSoTimeout(5_000); // before the handshake times out
                assertEquals(-1, median.getInputStream().read());
            } finally {
                for (var socket : admitted) {
                    socket.close();
                }
            }
            Await.until("there is room", () -> server.ping(server.client()).equals("+PONG"));
        }
    }

    private static Socket silent(TlsServer server) throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), server.port());
    }

    @Test
    void clientWithoutTlsIsClosed() throws IOException {
        try (var server = new TlsServer(directory);
                var log = new LogWatch();
                var peer = new RespClient(server.port())) {
            assertEquals("(closed)", afterAlert(peer));
            Await.until("the log says why", () -> log.text().contains("the client does not speak TLS"));
            assertEquals("", log.exceptions());
        }
    }

    /// The server's last message is a TLS alert, which is not a reply.
    private static String afterAlert(RespClient peer) throws IOException {
        peer.send("PING");
        String reply;
        do {
            reply = peer.read();
        } while (!reply.equals("(closed)"));
        return reply;
    }

    @Test
    void clientCertificateCanDetermineTheAclUser() throws Exception {
        try (var server = new TlsServer(directory, "--tls-auth-clients-user", "CN", "--requirepass", "x");
                var admin = server.operator()) {
            admin.ask("AUTH x");
            admin.ask("ACL SETUSER client on >y +acl|whoami");
            try (var client = server.connect(server.client())) {
                assertEquals("$client", client.ask("ACL WHOAMI"));
            }
            admin.ask("ACL SETUSER client off");
            try (var client = server.connect(server.client())) {
                assertEquals("-NOAUTH Authentication required.", client.ask("ACL WHOAMI"));
            }
        }
    }
}
