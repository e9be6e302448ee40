package io.redpoll.platform.tls;

import java.util.List;

/// Settings of TLS for clients.
///
/// @param port `tls-port`: the port on which clients connect with TLS; 0 disables it
/// @param certificateFile `tls-cert-file`: the server's certificate, with the intermediate certificates
/// @param keyFile `tls-key-file`: the certificate's private key
/// @param keyPassword `tls-key-file-pass`: the password of the key file; empty for none
/// @param clientCertificateFile `tls-client-cert-file`: the certificate for connections to other servers; empty to
///     use the server's certificate
/// @param clientKeyFile `tls-client-key-file`: the private key of that certificate
/// @param clientKeyPassword `tls-client-key-file-pass`: the password of that key file
/// @param caCertificateFile `tls-ca-cert-file`: the certificate authorities (CAs) that are trusted for client
///     certificates
/// @param caCertificateDirectory `tls-ca-cert-dir`: a directory of such CAs, one per file, named by `openssl rehash`
/// @param clientAuth `tls-auth-clients`: whether clients must present a certificate
/// @param userNameSource `tls-auth-clients-user`: which field of a client's certificate contains its user name
/// @param protocols `tls-protocols`: the TLS versions, such as `TLSv1.3`
/// @param tls12Ciphers `tls-ciphers`: the ciphers for TLS 1.2 and earlier, in OpenSSL's syntax; empty for the default
/// @param tls13CipherSuites `tls-ciphersuites`: the cipher suites for TLS 1.3, separated by colons; empty for the
///     default
/// @param prefersServerCiphers `tls-prefer-server-ciphers`: whether the server's order of preference counts, not the
///     client's
/// @param cachesSessions `tls-session-caching`: whether a client that reconnects may shorten the handshake
/// @param cachedSessionsMax `tls-session-cache-size`; 0 is unlimited
/// @param sessionTimeoutSeconds `tls-session-cache-timeout`
/// @param isUsedBetweenServers `tls-replication` or `tls-cluster`: whether servers also use mutual TLS with each other
public record TlsConfig(
        int port,
        String certificateFile,
        String keyFile,
        String keyPassword,
        String clientCertificateFile,
        String clientKeyFile,
        String clientKeyPassword,
        String caCertificateFile,
        String caCertificateDirectory,
        Clients clientAuth,
        ClientName userNameSource,
        List<String> protocols,
        String tls12Ciphers,
        String tls13CipherSuites,
        boolean prefersServerCiphers,
        boolean cachesSessions,
        int cachedSessionsMax,
        int sessionTimeoutSeconds,
        boolean isUsedBetweenServers) {
    /// Whether clients must present a certificate.
    public enum Clients {
        NO,
        YES,
        OPTIONAL
    }

    /// The part of a certificate that names a user.
    public enum ClientName {
        /// The certificate names no user: the client logs in as usual.
        OFF,
        /// The common name of the subject.
        CN,
        /// The first alternative name that is a URI.
        URI
    }

    public TlsConfig {
        protocols = List.copyOf(protocols);
    }

    /// Whether certificates are needed.
    public boolean isEnabled() {
        return port != 0 || isUsedBetweenServers;
    }

    /// Omits the password.
    @Override
    public String toString() {
        return "TlsConfig[port=" + port + ", certificate=" + certificateFile + ", key=" + keyFile + "]";
    }
}
