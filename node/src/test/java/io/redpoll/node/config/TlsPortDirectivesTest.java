package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The effects of CONFIG SET on TLS.
@Tag("slow")
class TlsPortDirectivesTest {
    private static final String AES_128 = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
    private static final String AES_256 = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";

    @TempDir
    Path directory;

    private TestAuthority authority;
    private SSLContext client;
    private ProbedNode node;

    @BeforeEach
    void startNode() throws IOException {
        authority = new TestAuthority(directory, "authority");
        client = authority.clientContext(authority.issue("client"));
        var server = authority.issue("server");
        node = new ProbedNode(
                "--tls-replication yes --tls-port %d --tls-cert-file %s --tls-key-file %s --tls-ca-cert-file %s"
                        .formatted(Ports.take(), server.certificate(), server.key(), authority.certificate()));
    }

    @AfterEach
    void closeNode() throws IOException {
        node.close();
    }

    /// @param suites those of TLS 1.2 that the client offers; none for all versions and suites
    private SSLSession handshake(SSLContext context, String... suites) throws IOException {
        try (var socket = connect(context)) {
            if (suites.length > 0) {
                socket.setEnabledProtocols(new String[] {"TLSv1.2"});
                socket.setEnabledCipherSuites(suites);
            }
            assertEquals("+PONG", new RespClient(socket).ask("PING"));
            return socket.getSession();
        }
    }

    private SSLSocket connect(SSLContext context) throws IOException {
        return (SSLSocket)
                context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), node.node.tlsPort());
    }

    private String ask(SSLContext context, String command) {
        try (var connection = new RespClient(connect(context))) {
            return connection.ask(command);
        } catch (IOException refused) {
            return "(closed)";
        }
    }

    /// Replaces the file of a key by one that is encrypted with the password `secret`.
    private static Path encryptedKey(TestAuthority.Identity identity) throws Exception {
        var scheme = "PBEWithSHA1AndDESede";
        var cipher = Cipher.getInstance(scheme);
        cipher.init(
                Cipher.ENCRYPT_MODE,
                SecretKeyFactory.getInstance(scheme).generateSecret(new PBEKeySpec("secret".toCharArray())));
        var info = new EncryptedPrivateKeyInfo(
                cipher.getParameters(), cipher.doFinal(identity.privateKey().getEncoded()));
        return Files.writeString(
                identity.key(),
                "-----BEGIN ENCRYPTED PRIVATE KEY-----\n"
                        + Base64.getMimeEncoder().encodeToString(info.getEncoded())
                        + "\n-----END ENCRYPTED PRIVATE KEY-----\n");
    }

    @Test
    @EffectOf({"tls-port", "tls-cert-file", "tls-key-file", "tls-key-file-pass"})
    void clientsSeeTheNewCertificateAtTheNewPort() throws Exception {
        var renewed = authority.issue("renewed");
        int port = Ports.take();
        node.set("tls-port %d tls-cert-file %s tls-key-file %s tls-key-file-pass secret"
                .formatted(port, renewed.certificate(), encryptedKey(renewed)));

        var session = handshake(client);
        assertEquals(port, session.getPeerPort());
        assertEquals("CN=renewed", session.getPeerPrincipal().getName());
    }

    @Test
    @EffectOf({"tls-client-cert-file", "tls-client-key-file", "tls-client-key-file-pass"})
    void masterSeesTheNewClientCertificate() throws Exception {
        var outgoing = authority.issue("outgoing");
        node.set("tls-client-cert-file %s tls-client-key-file %s tls-client-key-file-pass secret"
                .formatted(outgoing.certificate(), encryptedKey(outgoing)));

        try (var master = (SSLServerSocket)
                client.getServerSocketFactory().createServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            master.setNeedClientAuth(true);
            master.setSoTimeout(20_000);
            node.ask("REPLICAOF 127.0.0.1 " + master.getLocalPort());
            try (var link = (SSLSocket) master.accept()) {
                assertEquals("CN=outgoing", link.getSession().getPeerPrincipal().getName());
            }
        }
    }

    @Test
    @EffectOf({"tls-ca-cert-file", "tls-ca-cert-dir", "tls-auth-clients", "tls-auth-clients-user"})
    void otherClientsAreAccepted() throws IOException {
        node.ask("ACL SETUSER client on >password +@all");
        assertEquals("$default", ask(client, "ACL WHOAMI"));
        node.set("tls-auth-clients-user CN");
        assertEquals("$client", ask(authority.clientContext(authority.issue("client")), "ACL WHOAMI"));

        var other = new TestAuthority(directory, "other");
        var stranger = authority.clientContext(other.issue("stranger"));
        assertEquals("(closed)", ask(stranger, "PING"));
        var hashed = Files.createDirectory(directory.resolve("hashed"));
        Files.copy(other.certificate(), hashed.resolve("01234567.0"));
        node.set("tls-ca-cert-dir " + hashed);
        assertEquals("+PONG", ask(stranger, "PING"));

        node.set("tls-ca-cert-file " + other.certificate());
        assertEquals("(closed)", ask(client, "PING"));
        node.set("tls-auth-clients no");
        assertEquals("+PONG", ask(client, "PING"));
    }

    @Test
    @EffectOf({"tls-protocols", "tls-ciphers", "tls-ciphersuites", "tls-prefer-server-ciphers"})
    void otherVersionsAndSuitesAreNegotiated() throws IOException {
        node.set("tls-ciphers ECDHE-ECDSA-AES256-GCM-SHA384");
        assertEquals(AES_256, handshake(client, AES_128, AES_256).getCipherSuite());
        node.set("tls-ciphers ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-ECDSA-AES128-GCM-SHA256");
        assertEquals(
                AES_128,
                handshake(authority.clientContext(authority.issue("second")), AES_128, AES_256)
                        .getCipherSuite());
        node.set("tls-prefer-server-ciphers yes");
        assertEquals(
                AES_256,
                handshake(authority.clientContext(authority.issue("third")), AES_128, AES_256)
                        .getCipherSuite());

        node.set("tls-ciphersuites TLS_CHACHA20_POLY1305_SHA256");
        assertEquals("TLS_CHACHA20_POLY1305_SHA256", handshake(client).getCipherSuite());
        node.set("tls-protocols TLSv1.2");
        assertEquals(
                "TLSv1.2",
                handshake(authority.clientContext(authority.issue("fourth"))).getProtocol());
    }

    @ParameterizedTest
    @ValueSource(strings = {"tls-session-caching no", "tls-session-cache-timeout 0"})
    @EffectOf({"tls-session-caching", "tls-session-cache-timeout"})
    void sessionsAreNotResumed(String assignment) throws IOException {
        assertTrue(isSessionResumed());
        node.set(assignment);
        assertFalse(isSessionResumed());
    }

    private boolean isSessionResumed() throws IOException {
        var first = handshake(client, AES_128).getId();
        return first.length > 0
                && Arrays.equals(first, handshake(client, AES_128).getId());
    }
}
