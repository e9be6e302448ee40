package io.redpoll.node.tls;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.redpoll.testing.TestAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerChainLimitTest {
    private static final String KEY_EXCHANGE = "UNKNOWN"; // as in TLS 1.3

    @Test
    void aValidChainWithManyUnknownCertificatesIsRefused(@TempDir Path directory) throws Exception {
        var authority = new TestAuthority(directory, "authority");
        var known = read(authority.certificate());
        var unknown = read(new TestAuthority(directory, "other").certificate());
        var own = read(authority.issue("server").certificate());
        var limit = new ServerChainLimit(
                (X509TrustManager) SecurityLevel.trust(List.of(known), "").getTrustManagers()[0]);

        limit.checkServerTrusted(chain(own, known, 50), KEY_EXCHANGE);
        limit.checkServerTrusted(chain(own, unknown, 3), KEY_EXCHANGE);
        assertThrows(CertificateException.class, () -> limit.checkServerTrusted(chain(own, unknown, 50), KEY_EXCHANGE));
        assertThrows(
                CertificateException.class, () -> limit.checkServerTrusted(chain(unknown, known, 1), KEY_EXCHANGE));
    }

    private static X509Certificate[] chain(X509Certificate own, X509Certificate added, int addedCount) {
        var chain = new X509Certificate[1 + addedCount];
        Arrays.fill(chain, added);
        chain[0] = own;
        return chain;
    }

    private static X509Certificate read(Path file) throws IOException, GeneralSecurityException {
        try (var text = Files.newInputStream(file)) {
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(text);
        }
    }
}
