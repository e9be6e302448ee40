package io.redpoll.platform.tls;

import io.redpoll.platform.tls.TlsConfig.ClientName;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import org.jspecify.annotations.Nullable;

/// Finds the name of a user in a client's certificate.
final class CertifiedNames {
    /// The type of alternative names that are URIs (RFC 5280, 4.2.1.6).
    private static final int URI_NAME_TYPE = 6;

    private CertifiedNames() {}

    /// The user name of this kind in the certificate; null if the certificate has no such name.
    static @Nullable String userNameOf(X509Certificate certificate, ClientName nameSource) {
        return switch (nameSource) {
            case OFF -> null;
            case CN -> commonName(certificate);
            case URI -> firstUriName(certificate);
        };
    }

    private static @Nullable String commonName(X509Certificate certificate) {
        try {
            for (var part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                if (part.getType().equalsIgnoreCase("CN")) {
                    return part.getValue().toString();
                }
            }
            return null;
        } catch (InvalidNameException e) {
            return null;
        }
    }

    private static @Nullable String firstUriName(X509Certificate certificate) {
        try {
            var alternativeNames = certificate.getSubjectAlternativeNames();
            return alternativeNames == null
                    ? null
                    : alternativeNames.stream()
                            .filter(name -> name.getFirst().equals(URI_NAME_TYPE))
                            .map(name -> String.valueOf(name.get(1)))
                            .findFirst()
                            .orElse(null);
        } catch (CertificateParsingException e) {
            return null;
        }
    }
}
