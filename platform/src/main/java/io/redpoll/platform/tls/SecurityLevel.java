package io.redpoll.platform.tls;

import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.Certificate;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathChecker;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/// Checks certificates for `@SECLEVEL=2` in `tls-ciphers`. Of the rules of that level, the TLS libraries lack only
/// these two: RSA keys have 2048 bits or more, and no certificate is signed with SHA-1.
final class SecurityLevel extends PKIXCertPathChecker {
    private static final int RSA_KEY_BITS_MIN = 2048;

    /// Whether these ciphers ask for level 2.
    static boolean isLevel2Required(String cipherList) {
        return cipherList.contains("@SECLEVEL=2");
    }

    /// Trusts peers whose certificates were issued by these authorities and meet the level that `cipherList` asks
    /// for.
    static X509ExtendedTrustManager createTrustManager(List<X509Certificate> authorities, String cipherList)
            throws GeneralSecurityException {
        var anchors = authorities.stream()
                .map(authority -> new TrustAnchor(authority, null))
                .collect(Collectors.toSet());
        var parameters = new PKIXBuilderParameters(anchors, null);
        parameters.setRevocationEnabled(false);
        if (isLevel2Required(cipherList)) {
            parameters.addCertPathChecker(new SecurityLevel());
        }
        var factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(new CertPathTrustManagerParameters(parameters));
        return new ChainLimit((X509ExtendedTrustManager) factory.getTrustManagers()[0]);
    }

    /// @throws CertPathValidatorException if the certificate is too weak
    static void requireLevel2(X509Certificate certificate) throws CertPathValidatorException {
        var subject = certificate.getSubjectX500Principal();
        boolean isRoot = subject.equals(certificate.getIssuerX500Principal());
        if ((certificate.getPublicKey() instanceof RSAKey key
                        && key.getModulus().bitLength() < RSA_KEY_BITS_MIN)
                || (!isRoot && certificate.getSigAlgName().startsWith("SHA1"))) {
            throw new CertPathValidatorException("the certificate of " + subject
                    + " has a key or signature that is too weak for @SECLEVEL=2 in tls-ciphers");
        }
    }

    @Override
    public void check(Certificate certificate, Collection<String> unresolvedExtensions)
            throws CertPathValidatorException {
        requireLevel2((X509Certificate) certificate);
    }

    @Override
    public void init(boolean isForward) {}

    @Override
    public boolean isForwardCheckingSupported() {
        return true;
    }

    @Override
    public Set<String> getSupportedExtensions() {
        return Set.of();
    }
}
