package io.redpoll.platform.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.testing.TestAuthority;
import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChainLimitTest {
    @TempDir
    private Path directory;

    @Test
    void chainMayHaveTenCertificates() throws Exception {
        validate(10, i -> "subject" + i);

        var refusal = assertThrows(CertificateException.class, () -> validate(11, i -> "subject" + i));
        assertEquals("the chain has more than 10 certificates", refusal.getMessage());
    }

    @Test
    void onlyTwoCertificatesMayHaveTheSameSubject() throws Exception {
        validate(2, _ -> "same");

        var refusal = assertThrows(CertificateException.class, () -> validate(3, _ -> "same"));
        assertEquals("the chain has more than 2 certificates with the same subject", refusal.getMessage());
    }

    @Test
    void unknownAlgorithmIsRefusedBeforeTheJdkCachesItsName() throws Exception {
        var authority = new TestAuthority(directory, "authority");
        var valid = read(authority.issue("client").certificate());
        var ecdsaWithSha256 = "2a8648ce3d040302";
        var changed = HexFormat.of().formatHex(valid.getEncoded()).replace(ecdsaWithSha256, "2a8648ce3d04037f");
        var unknown = (X509Certificate) CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(HexFormat.of().parseHex(changed)));
        var trust = SecurityLevel.createTrustManager(List.of(read(authority.certificate())), "");

        var refusal = assertThrows(
                CertificateException.class,
                () -> trust.checkClientTrusted(new X509Certificate[] {valid, unknown}, "EC"));

        assertEquals("a certificate of the chain has an unknown algorithm", refusal.getMessage());
    }

    private void validate(int count, IntFunction<String> subject) throws Exception {
        var authority = new TestAuthority(directory, "authority");
        var chain = new X509Certificate[count];
        for (int i = 0; i < count; i++) {
            chain[i] = read(authority.issue(subject.apply(i)).certificate());
        }
        SecurityLevel.createTrustManager(List.of(read(authority.certificate())), "")
                .checkClientTrusted(chain, "EC");
    }

    private static X509Certificate read(Path file) throws Exception {
        try (var text = Files.newInputStream(file)) {
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(text);
        }
    }
}
