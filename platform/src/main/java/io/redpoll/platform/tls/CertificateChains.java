package io.redpoll.platform.tls;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Builds the chain that a process presents to its peers.
final class CertificateChains {
    private CertificateChains() {}

    /// Returns the file's first certificate, followed by its issuers in order. As in OpenSSL, intermediate certificates
    /// that the file lacks are taken from the authorities.
    static List<X509Certificate> buildChain(List<X509Certificate> fileCertificates, List<X509Certificate> authorities) {
        var candidateIssuers = new ArrayList<>(fileCertificates);
        authorities.stream()
                .filter(authority -> !isSelfIssued(authority))
                .sorted(Comparator.comparing(X509Certificate::getNotAfter).reversed())
                .forEach(candidateIssuers::add);
        var chain = new ArrayList<X509Certificate>();
        var nextInChain = Optional.of(fileCertificates.getFirst());
        while (nextInChain.isPresent()) {
            var certificate = nextInChain.get();
            chain.add(certificate);
            candidateIssuers.removeIf(certificate::equals);
            nextInChain = candidateIssuers.stream()
                    .filter(issuer -> hasIssued(issuer, certificate))
                    .findFirst();
        }
        return chain;
    }

    private static boolean isSelfIssued(X509Certificate certificate) {
        return certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal());
    }

    private static boolean hasIssued(X509Certificate issuer, X509Certificate certificate) {
        if (!issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
            return false;
        }
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}
