package io.redpoll.platform.tls;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.handler.ssl.util.LazyX509Certificate;
import io.redpoll.testing.TestAuthority;
import java.io.ByteArrayInputStream;
import java.lang.invoke.MethodHandles;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.security.spec.RSAKeyGenParameterSpec;
import java.util.Base64;
import java.util.HexFormat;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Strings are DER in hexadecimal.
class BoundedCertificateFactoryTest {
    private static final String PSS = "06092a864886f70d01010a";
    private static final String ECDSA_WITH_SPECIFIED = "06072a8648ce3d0403";
    private static final String ED25519 = "300506032b6570";
    private static final String KEY = der("30", ED25519 + der("03", "00" + "01".repeat(32)));
    private static final String NAME = der("30", der("31", der("30", "0603550403" + der("0c", "61"))));
    private static final String TOO_DEEP = "the certificate is nested too deeply";
    private static final String TOO_MANY = "the certificate has more than 2000 elements";
    private static final String NOT_DER = "the certificate is not DER";

    @BeforeAll
    static void install() throws IllegalAccessException {
        MethodHandles.lookup().ensureInitialized(TlsFiles.class);
    }

    @Test
    void nestedSignatureAlgorithmsAreRefused() {
        var algorithm = der("30", ECDSA_WITH_SPECIFIED);
        for (int i = 0; i < 10; i++) {
            algorithm = der("30", ECDSA_WITH_SPECIFIED + algorithm);
        }
        var nested = certificate(algorithm, KEY, names(1));

        assertRefused(TOO_DEEP, nested);
        var ofBoringSsl = assertThrows(IllegalStateException.class, new LazyX509Certificate(nested)::getPublicKey);
        assertTrue(String.valueOf(ofBoringSsl.getCause()).endsWith(TOO_DEEP));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a0", "80"})
    void nestedPssParametersAreRefused(String tag) {
        var algorithm = der("30", PSS);
        for (int i = 0; i < 50; i++) {
            algorithm = der("30", PSS + der("30", der(tag, algorithm)));
        }
        assertRefused(TOO_DEEP, certificate(algorithm, KEY, names(1)));
    }

    @Test
    void algorithmsDisguisedAsAnIntegerAreRefused() {
        var algorithm = der("30", ECDSA_WITH_SPECIFIED);
        for (int i = 0; i < 10; i++) {
            algorithm = der("30", ECDSA_WITH_SPECIFIED + algorithm);
        }
        var oaep = der("30", "06092a864886f70d010107" + der("02", der("a0", algorithm)));

        assertRefused(TOO_DEEP, certificate(oaep, KEY, names(1)));
    }

    @Test
    void elementsInExtensionsAreCounted() throws CertificateException {
        var real = parse(certificate(ED25519, KEY, names(1_900)));
        assertEquals(1_900, real.getSubjectAlternativeNames().size());

        assertRefused(TOO_MANY, certificate(ED25519, KEY, names(2_000)));
    }

    @Test
    void longNamesThatAreNotAsciiAreRefused() throws CertificateException {
        var sigma = "cea3";
        parse(certificate(ED25519, KEY, directoryName(sigma.repeat(128))));
        parse(certificate(ED25519, KEY, directoryName("61".repeat(1_000))));

        assertRefused(
                "a name in the certificate is too long",
                certificate(ED25519, KEY, directoryName("31".repeat(255) + sigma)));
    }

    private static String directoryName(String commonName) {
        var name = der("30", der("31", der("30", "0603550403" + der("0c", commonName))));
        return der("30", "0603551d11" + der("04", der("30", der("a4", name))));
    }

    @Test
    void pemAndNonDerEncodingsCannotBypassTheLimits() {
        var large = Base64.getMimeEncoder().encodeToString(certificate(ED25519, KEY, names(2_000)));
        var pem = "-----BEGIN CERTIFICATE-----\n" + large + "\n-----END CERTIFICATE-----\n";

        assertRefused(TOO_MANY, pem.getBytes(US_ASCII));
        assertRefused(NOT_DER, ("\n" + pem).getBytes(US_ASCII));
        assertRefused(NOT_DER, certificate("308006032b65700000", KEY, names(1)));
    }

    @Test
    void indefiniteLengthsAreFoundInAnyString() {
        var elements = "30800000".repeat(100);
        var split = der("24", der("04", "30") + der("04", "00"));

        assertRefused(NOT_DER, certificate(ED25519, der("30", ED25519 + der("03", "00" + elements)), names(1)));
        assertRefused(NOT_DER, certificate(ED25519, KEY, der("30", "0603551d11" + split)));
    }

    @Test
    void pssKeyAndPolicyWithNoticeAreAccepted() throws Exception {
        var generator = KeyPairGenerator.getInstance("RSASSA-PSS");
        var parameters = new PSSParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA256, 32, 1);
        generator.initialize(new RSAKeyGenParameterSpec(1024, RSAKeyGenParameterSpec.F4, parameters));
        var key = generator.generateKeyPair().getPublic();
        var notice = der("30", der("30", der("0c", "61") + der("30", "020101")));
        var policy = der("30", "06022a03" + der("30", der("30", "06082b06010505070202" + notice)));
        var policies = der("30", "0603551d20" + der("04", der("30", policy)));

        var parsed = parse(certificate(ED25519, HexFormat.of().formatHex(key.getEncoded()), policies));

        assertEquals(key, parsed.getPublicKey());
    }

    @Test
    void jdkRootCertificatesAreAccepted() throws Exception {
        var factory = TrustManagerFactory.getInstance("PKIX");
        factory.init((KeyStore) null);
        var authorities = ((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers();

        assertNotEquals(0, authorities.length);
        for (var authority : authorities) {
            assertEquals(authority, parse(authority.getEncoded()));
        }
    }

    @Test
    void certificatesFromFilesHaveNoLimits(@TempDir Path directory) throws Exception {
        var large = new TestAuthority(directory, "authority").issueWithManyNames("server", 40_000);

        try (var file = Files.newInputStream(large.certificate())) {
            var encoded = CertificateFactory.getInstance("X.509")
                    .generateCertificate(file)
                    .getEncoded();
            assertThrows(CertificateException.class, () -> parse(encoded));
        }
    }

    @Test
    void parsedCertificateIsFreedAfterOthersAreParsed() throws CertificateException {
        var certificate = parse(certificate(ED25519, KEY, names(3)));
        var parsedPart = new WeakReference<>(certificate.getPublicKey());
        assertFalse(parsedPart.refersTo(null));

        for (int i = 0; i < 20; i++) {
            parse(certificate(ED25519, KEY, names(1_800 + i)));
        }
        System.gc();

        assertTrue(parsedPart.refersTo(null));
        assertEquals("CN=a", certificate.getSubjectX500Principal().getName());
    }

    private static void assertRefused(String reason, byte[] encoded) {
        assertEquals(
                reason,
                assertThrows(CertificateException.class, () -> parse(encoded)).getMessage());
    }

    private static X509Certificate parse(byte[] encoded) throws CertificateException {
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(encoded));
    }

    private static byte[] certificate(String algorithm, String key, String extension) {
        var time = der("17", HexFormat.of().formatHex("250101000000Z".getBytes(US_ASCII)));
        var signed = "a003020102020101" + algorithm + NAME + der("30", time + time) + NAME + key
                + der("a3", der("30", extension));
        return HexFormat.of().parseHex(der("30", der("30", signed) + algorithm + der("03", "0000")));
    }

    private static String names(int count) {
        return der("30", "0603551d11" + der("04", der("30", der("82", "61").repeat(count))));
    }

    private static String der(String tag, String content) {
        int length = content.length() / 2;
        return tag + (length < 128 ? "%02x" : length < 256 ? "81%02x" : "82%04x").formatted(length) + content;
    }
}
