package io.redpoll.platform.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.security.Provider;
import java.security.Security;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertPath;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateFactorySpi;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.bouncycastle.util.encoders.DecoderException;
import org.bouncycastle.util.io.pem.PemReader;

/// Checks the [shape][CertificateShape] of each certificate of a peer before the JDK parses it, and returns a
/// [CompactCertificate]. Leaves all other work to the JDK. Safe for any thread.
///
/// A trust manager would be too late. But the JDK's TLS and Netty's BoringSSL both ask the first provider for a
/// factory, and give it each certificate in a `ByteArrayInputStream` of its own.
final class BoundedCertificateFactory extends CertificateFactorySpi {
    private static final String CERTIFICATE_TYPE = "X.509";
    private static final Provider JDK_PROVIDER = Security.getProvider("SUN");

    /// The JDK caches 750 certificates, and no garbage collection frees them until the heap is full. So the cache is
    /// cleared after this many bytes, which take up to 70 times as much when they are parsed.
    private static final int JDK_CACHE_BYTES_MAX = 64 << 10;

    private static final AtomicLong BYTES_PARSED_SINCE_CACHE_CLEAR = new AtomicLong();

    /// Applies the limits to the whole process. Further calls have no effect.
    static void installAsFirstProvider() {
        Security.insertProviderAt(new FirstProvider(), 1);
    }

    /// Parses a certificate without any limit.
    static X509Certificate parseTrusted(byte[] encoded) throws CertificateException {
        return (X509Certificate) jdkFactory().generateCertificate(new ByteArrayInputStream(encoded));
    }

    private static CertificateFactory jdkFactory() {
        try {
            return CertificateFactory.getInstance(CERTIFICATE_TYPE, JDK_PROVIDER);
        } catch (CertificateException missing) {
            throw new AssertionError(missing);
        }
    }

    @Override
    public Certificate engineGenerateCertificate(InputStream in) throws CertificateException {
        if (!(in instanceof ByteArrayInputStream received)) {
            return jdkFactory().generateCertificate(in); // a file
        }
        var encoded = decodeIfPem(received.readAllBytes());
        CertificateShape.check(encoded);
        if (BYTES_PARSED_SINCE_CACHE_CLEAR.addAndGet(encoded.length) > JDK_CACHE_BYTES_MAX) {
            BYTES_PARSED_SINCE_CACHE_CLEAR.set(0);
            clearJdkCertificateCache();
        }
        return new CompactCertificate(parseTrusted(encoded).getEncoded());
    }

    private static void clearJdkCertificateCache() {
        try {
            jdkFactory().generateCertificate(null);
        } catch (CertificateException expected) {
            // The JDK has no other way to clear its cache.
        }
    }

    /// Netty passes a certificate of its own as PEM, and so could a peer.
    private static byte[] decodeIfPem(byte[] received) throws CertificateException {
        if (received.length == 0 || received[0] != '-') {
            return received;
        }
        try (var pemReader = new PemReader(new StringReader(new String(received, StandardCharsets.US_ASCII)))) {
            var pemBlock = pemReader.readPemObject();
            return pemBlock == null ? received : pemBlock.getContent();
        } catch (IOException | DecoderException invalid) {
            throw new CertificateException(invalid);
        }
    }

    @Override
    public Collection<? extends Certificate> engineGenerateCertificates(InputStream in) throws CertificateException {
        return jdkFactory().generateCertificates(in);
    }

    @Override
    public CertPath engineGenerateCertPath(List<? extends Certificate> certificates) throws CertificateException {
        return jdkFactory().generateCertPath(certificates);
    }

    @Override
    public CRL engineGenerateCRL(InputStream in) throws CRLException {
        return jdkFactory().generateCRL(in);
    }

    @Override
    public Collection<? extends CRL> engineGenerateCRLs(InputStream in) throws CRLException {
        return jdkFactory().generateCRLs(in);
    }

    private static final class FirstProvider extends Provider {
        private static final long serialVersionUID = 1;

        FirstProvider() {
            super("RedpollCertificates", "1", "limits the certificates of peers");
            var factoryClassName = BoundedCertificateFactory.class.getName();
            putService(
                    new Service(this, "CertificateFactory", CERTIFICATE_TYPE, factoryClassName, List.of(), Map.of()) {
                        @Override
                        public Object newInstance(Object unused) {
                            return new BoundedCertificateFactory();
                        }
                    });
        }
    }
}
