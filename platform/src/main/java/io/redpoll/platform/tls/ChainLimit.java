package io.redpoll.platform.tls;

import java.io.IOException;
import java.net.Socket;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.spec.PSSParameterSpec;
import java.util.Arrays;
import java.util.Collections;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/// Limits the chain of a peer before the JDK validates it. Safe for any thread.
///
/// The JDK tries all paths through the chain, and their number is exponential if many certificates have the same
/// subject.
final class ChainLimit extends X509ExtendedTrustManager {
    /// Certificates that nothing verifies may follow the valid ones, and a session keeps an object for each.
    static final int CHAIN_LENGTH_MAX = 10;

    /// An authority may have a second certificate that another authority has signed.
    static final int CERTIFICATES_PER_SUBJECT_MAX = 2;

    private static final String RSA_PSS_ALGORITHM = "RSASSA-PSS";

    private final X509ExtendedTrustManager delegate;

    ChainLimit(X509ExtendedTrustManager delegate) {
        this.delegate = delegate;
    }

    private static X509Certificate[] requireWithinLimits(X509Certificate[] chain) throws CertificateException {
        if (chain.length > CHAIN_LENGTH_MAX) {
            throw new CertificateException("the chain has more than " + CHAIN_LENGTH_MAX + " certificates");
        }
        var subjects = Arrays.stream(chain)
                .distinct()
                .map(X509Certificate::getSubjectX500Principal)
                .toList();
        if (subjects.stream()
                .anyMatch(subject -> Collections.frequency(subjects, subject) > CERTIFICATES_PER_SUBJECT_MAX)) {
            throw new CertificateException(
                    "the chain has more than " + CERTIFICATES_PER_SUBJECT_MAX + " certificates with the same subject");
        }
        for (var certificate : chain) {
            requireKnownAlgorithm(certificate.getPublicKey().getAlgorithm());
            requireKnownAlgorithm(certificate.getSigAlgName());
            if (certificate.getSigAlgName().equals(RSA_PSS_ALGORITHM) && certificate.getSigAlgParams() != null) {
                requireKnownAlgorithm(pssDigestAlgorithm(certificate.getSigAlgParams()));
            }
        }
        return chain;
    }

    /// The JDK names an unknown algorithm by its object identifier, and caches all names without a limit.
    private static void requireKnownAlgorithm(String algorithm) throws CertificateException {
        if (algorithm.contains(".")) {
            throw new CertificateException("a certificate of the chain has an unknown algorithm");
        }
    }

    private static String pssDigestAlgorithm(byte[] encodedParameters) throws CertificateException {
        try {
            var parameters = AlgorithmParameters.getInstance(RSA_PSS_ALGORITHM);
            parameters.init(encodedParameters);
            return parameters.getParameterSpec(PSSParameterSpec.class).getDigestAlgorithm();
        } catch (IOException | GeneralSecurityException e) {
            throw new CertificateException("a certificate of the chain has invalid parameters", e);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        delegate.checkClientTrusted(requireWithinLimits(chain), authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        delegate.checkClientTrusted(requireWithinLimits(chain), authType, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        delegate.checkClientTrusted(requireWithinLimits(chain), authType, engine);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        delegate.checkServerTrusted(requireWithinLimits(chain), authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        delegate.checkServerTrusted(requireWithinLimits(chain), authType, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        delegate.checkServerTrusted(requireWithinLimits(chain), authType, engine);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return delegate.getAcceptedIssuers();
    }
}
