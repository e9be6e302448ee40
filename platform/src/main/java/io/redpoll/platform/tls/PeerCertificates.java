package io.redpoll.platform.tls;

import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;

/// An operator's certificates for the connections between processes.
///
/// @param serverIdentity the certificate presented to processes that connect to this one
/// @param clientIdentity the certificate presented when this process connects to others
/// @param authorities the certificate authorities that are trusted to sign the certificates of peers
public record PeerCertificates(Identity serverIdentity, Identity clientIdentity, List<X509Certificate> authorities) {
    /// A certificate with its private key.
    ///
    /// @param chain the certificate, followed by the intermediate ones
    public record Identity(PrivateKey key, List<X509Certificate> chain) {
        public Identity {
            chain = List.copyOf(chain);
        }

        /// Leaves out the private key.
        @Override
        public String toString() {
            return chain.getFirst().getSubjectX500Principal().toString();
        }
    }

    public PeerCertificates {
        authorities = List.copyOf(authorities);
    }
}
