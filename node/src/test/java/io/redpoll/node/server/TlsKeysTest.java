package io.redpoll.node.server;

import static io.redpoll.testing.Need.OTHER_PROGRAMS;
import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.testing.Needs;
import io.redpoll.testing.OpenSslTool;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Keys, chains and ciphers as OpenSSL's users have them: they work, or the node refuses them.
@Needs(OTHER_PROGRAMS)
class TlsKeysTest {
    private static final String P_256 = "ec -pkeyopt ec_paramgen_curve:P-256";

    @TempDir
    Path directory;

    private TlsServer server;
    private RespClient operator;

    @BeforeEach
    void start() throws Exception {
        server = new TlsServer(directory, "--tls-auth-clients", "no");
        operator = server.operator();
        // Replaces the certificate that the test's clients trust.
        OpenSslTool.run(
                directory,
                "req -x509 -nodes -subj /CN=root -newkey " + P_256 + " -keyout authority.key -out authority.crt");
    }

    @AfterEach
    void stop() throws IOException {
        operator.close();
        server.close();
    }

    private Path issue(String name, String key, String issuer) throws Exception {
        return OpenSslTool.run(
                directory,
                "req -x509 -nodes -subj /CN=%s -newkey %s -CA %s.crt -CAkey %s.key -keyout %s.key -out %s.crt"
                        .formatted(name, key, issuer, issuer, name, name));
    }

    private String use(String name, String more) throws IOException {
        return operator.ask("CONFIG SET tls-cert-file %s.crt tls-key-file %s.key %s"
                .formatted(directory.resolve(name), directory.resolve(name), more));
    }

    private String ping() {
        return server.ping(server.authority.clientContext(null));
    }

    private String pingAs(String name, String algorithm) throws Exception {
        var der = OpenSslTool.run(directory, "pkcs8 -topk8 -nocrypt -outform DER -in " + name + ".key -out der");
        var key = KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(Files.readAllBytes(der)));
        return server.ping(
                server.authority.clientContext(new TestAuthority.Identity(directory.resolve(name + ".crt"), der, key)));
    }

    @ParameterizedTest
    @CsvSource({
        "EdDSA, ed25519",
        "EdDSA, ed448",
        "RSASSA-PSS, rsa-pss -pkeyopt rsa_keygen_bits:2048",
        "EC, ec -pkeyopt ec_paramgen_curve:P-521"
    })
    void serverAndClientAcceptEachSupportedKeyType(String algorithm, String key) throws Exception {
        issue("leaf", key, "authority");
        assertEquals("+OK", use("leaf", "tls-auth-clients yes"));
        assertEquals("+PONG", pingAs("leaf", algorithm));
    }

    @Test
    void intermediateCertificateIsTakenFromTheCaFile() throws Exception {
        var intermediate = issue("intermediate", P_256, "authority");
        issue("leaf", P_256, "intermediate");
        var both = Files.readString(server.authority.certificate()) + Files.readString(intermediate);
        assertEquals("+OK", use("leaf", "tls-ca-cert-file " + Files.writeString(directory.resolve("both.crt"), both)));
        assertEquals("+PONG", ping());
    }

    @Test
    void onePemFileMayHoldTheChainAndKeyInAnyOrder() throws Exception {
        var intermediate = issue("intermediate", P_256, "authority");
        var all = "\uFEFF" + Files.readString(issue("leaf", P_256, "intermediate"))
                + Files.readString(server.authority.certificate())
                + Files.readString(
                        OpenSslTool.run(directory, "genpkey -genparam -algorithm DH -pkeyopt group:ffdhe2048 -out dh"))
                + Files.readString(intermediate)
                + Files.readString(directory.resolve("leaf.key"));
        Files.writeString(directory.resolve("all.crt"), all);
        Files.writeString(directory.resolve("all.key"), all);
        assertEquals("+OK", use("all", ""));
        assertEquals("+PONG", ping());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "tls-ciphersuites TLS_AES_256_GCM_SHA384"})
    void securityLevel2RefusesShortKeys(String library) throws Exception {
        issue("leaf", P_256, "authority");
        issue("short", "rsa:1024", "authority");
        assertEquals("+OK", use("leaf", "tls-auth-clients yes tls-ciphers DEFAULT:@SECLEVEL=1 " + library));
        assertEquals("+PONG", pingAs("short", "RSA"));

        assertEquals("+OK", use("leaf", "tls-ciphers DEFAULT@SECLEVEL=2"));
        assertEquals("+PONG", pingAs("leaf", "EC"));
        assertEquals("(closed)", pingAs("short", "RSA"));
        assertTrue(use("short", "").contains("@SECLEVEL=2"));
    }

    @Test
    void settingsWithWhichNoHandshakeSucceedsAreRefused() throws Exception {
        issue("leaf", P_256, "authority");
        var reply = use("leaf", "tls-protocols TLSv1.2 tls-ciphers ECDHE-RSA-AES128-GCM-SHA256");
        assertTrue(reply.contains("No client could connect"), reply);

        issue("rare", "ec -pkeyopt ec_paramgen_curve:secp256k1", "authority");
        reply = use("rare", "");
        assertTrue(reply.contains("is not supported"), reply);
    }

    @ParameterizedTest
    @ValueSource(strings = {"dump.rdb", "appendonlydir/appendonly.aof.1.incr.aof", "node.log"})
    @Needs(PROCESS)
    @Rotates
    void dataFileWithAClientInjectedTlsKeyIsRefused(String file, @TempDir Path data) throws Exception {
        var blocks = "\n" + Files.readString(issue("leaf", P_256, "authority"))
                + Files.readString(directory.resolve("leaf.key"));
        try (var node = new NodeProcess(
                        data, "--appendonly", "yes", "--appendfsync", "always", "--rdbcompression", "no");
                var client = new RespClient(node.port)) {
            client.ask("EVAL \"redis.log(redis.LOG_WARNING, ARGV[1]) redis.call('SET', 'k', ARGV[1])\" 0 \""
                    + blocks.replace("\n", "\\n") + "\"");
            assertEquals("+OK", client.ask("SAVE"));
            var reply = client.ask(
                    "CONFIG SET tls-port 1 tls-auth-clients no tls-cert-file %s tls-key-file %s".formatted(file, file));
            assertTrue(reply.contains("must end in .pem"), reply);
        }
    }
}
