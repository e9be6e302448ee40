package io.redpoll.platform.tls;

import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.util.ReferenceCountUtil;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MemoryCeiling;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/// Reads the certificates in the configuration, and creates Netty's TLS contexts from them.
///
/// The TLS library is BoringSSL if Netty includes it (Linux with glibc on x86-64 and AArch64), otherwise the JDK.
/// BoringSSL has no setting for the suites of TLS 1.3, so the JDK is used with `tls-ciphersuites`, too,
/// and with keys that BoringSSL does not negotiate, such as Ed25519.
final class TlsFiles {
    /// A session keeps all certificates of its client on the heap, even needless ones. BoringSSL allows 100 KiB.
    private static final int CERTIFICATE_CHAIN_BYTES_MAX = 16 << 10;

    /// Cached sessions are on the heap. The default heap allows the default of `tls-session-cache-size`.
    /// BoringSSL also keeps their chains outside the heap, which must fit into the margin of the ceiling.
    private static final long CACHED_SESSIONS_MAX = Math.min(
            HeapBudget.CLIENTS.bytesMax() / (5 << 10),
            MemoryCeiling.MEMORY_LIMIT_BYTES == 0
                    ? Long.MAX_VALUE
                    : MemoryCeiling.MEMORY_LIMIT_BYTES / 128 / CERTIFICATE_CHAIN_BYTES_MAX);

    private static final int BORINGSSL_CURVE_BITS_MAX = 384;

    static {
        BoundedCertificateFactory.installAsFirstProvider();
        // The JDK's tickets hold the client's chain compressed, and it parses that chain without any factory.
        System.setProperty("jdk.tls.server.enableSessionTicketExtension", "false");
    }

    private TlsFiles() {}

    /// @throws TlsException with the directive and the reason
    static PeerCertificates readPeerCertificates(TlsConfig config) throws TlsException {
        var authorities = readCaCertificates(config);
        var serverIdentity = readServerIdentity(config, authorities);
        var clientIdentity =
                config.clientCertificateFile().isEmpty() ? serverIdentity : readClientIdentity(config, authorities);
        if (authorities.isEmpty() && (config.isUsedBetweenServers() || config.clientAuth() != TlsConfig.Clients.NO)) {
            throw new TlsException("Either tls-ca-cert-file or tls-ca-cert-dir must be specified when tls-cluster,"
                    + " tls-replication or tls-auth-clients are enabled!");
        }
        return new PeerCertificates(serverIdentity, clientIdentity, authorities);
    }

    /// The certificate and key that the server presents to clients.
    ///
    /// @throws TlsException with the directive and the reason
    static PeerCertificates.Identity readServerIdentity(TlsConfig config) throws TlsException {
        return readServerIdentity(config, readCaCertificates(config));
    }

    private static PeerCertificates.Identity readServerIdentity(TlsConfig config, List<X509Certificate> authorities)
            throws TlsException {
        if (config.certificateFile().isEmpty()) {
            throw new TlsException("No tls-cert-file configured!");
        }
        if (config.keyFile().isEmpty()) {
            throw new TlsException("No tls-key-file configured!");
        }
        return readIdentity("tls", config.certificateFile(), config.keyFile(), config.keyPassword(), authorities);
    }

    private static PeerCertificates.Identity readClientIdentity(TlsConfig config, List<X509Certificate> authorities)
            throws TlsException {
        if (config.clientKeyFile().isEmpty()) {
            throw new TlsException("No tls-client-key-file configured!");
        }
        return readIdentity(
                "tls-client",
                config.clientCertificateFile(),
                config.clientKeyFile(),
                config.clientKeyPassword(),
                authorities);
    }

    /// @param directivePrefix the part of the directive names before `-cert-file` and `-key-file`
    private static PeerCertificates.Identity readIdentity(
            String directivePrefix,
            String certificateFile,
            String keyFile,
            String keyPassword,
            List<X509Certificate> authorities)
            throws TlsException {
        var chain = readFile(directivePrefix + "-cert-file", certificateFile, TlsFiles::readCertificates);
        var key = readFile(directivePrefix + "-key-file", keyFile, file -> PrivateKeys.read(file, keyPassword));
        if (!isKeyPair(directivePrefix + "-key-file", key, chain.getFirst().getPublicKey())) {
            throw new TlsException(directivePrefix + "-key-file is not the key of the certificate in " + directivePrefix
                    + "-cert-file");
        }
        return new PeerCertificates.Identity(key, CertificateChains.buildChain(chain, authorities));
    }

    /// Parses a file.
    @FunctionalInterface
    private interface Reader<T> {
        T read(Path file) throws IOException, GeneralSecurityException;
    }

    private static <T> T readFile(String directive, String path, Reader<T> reader) throws TlsException {
        try {
            return reader.read(Path.of(path));
        } catch (NoSuchFileException e) {
            throw new TlsException(directive + ": " + path + ": no such file", e);
        } catch (IOException | GeneralSecurityException e) {
            throw new TlsException(directive + ": " + path + ": " + e.getMessage(), e);
        }
    }

    /// All certificates of a file, in its order; at least one.
    private static List<X509Certificate> readCertificates(Path file) throws IOException, GeneralSecurityException {
        var certificates = new ArrayList<X509Certificate>();
        try (var pem = new PemFile(file, "CERTIFICATE")) {
            for (var block = pem.readPemObject(); block != null; block = pem.readPemObject()) {
                certificates.add(BoundedCertificateFactory.parseTrusted(block.getContent()));
            }
        }
        if (certificates.isEmpty()) {
            throw new CertificateException("the file holds no certificate");
        }
        return certificates;
    }

    private static List<X509Certificate> readCaCertificates(TlsConfig config) throws TlsException {
        var authorities = new ArrayList<X509Certificate>();
        if (!config.caCertificateFile().isEmpty()) {
            authorities.addAll(readFile("tls-ca-cert-file", config.caCertificateFile(), TlsFiles::readCertificates));
        }
        if (!config.caCertificateDirectory().isEmpty()) {
            authorities.addAll(
                    readFile("tls-ca-cert-dir", config.caCertificateDirectory(), TlsFiles::readCertificateDirectory));
        }
        return authorities;
    }

    private static List<X509Certificate> readCertificateDirectory(Path directory)
            throws IOException, GeneralSecurityException {
        var certificates = new ArrayList<X509Certificate>();
        for (var file : listRehashLinks(directory)) {
            certificates.addAll(readCertificates(file));
        }
        if (certificates.isEmpty()) {
            throw new CertificateException("no certificate is named by its hash; run openssl rehash");
        }
        return certificates;
    }

    private static List<Path> listRehashLinks(Path directory) throws IOException {
        try (var files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().matches(PemFile.REHASH_LINK_NAME_REGEX))
                    .sorted()
                    .toList();
        }
    }

    /// Whether a signature by the private key is valid for the public key.
    ///
    /// @throws TlsException if the key cannot sign
    private static boolean isKeyPair(String directive, PrivateKey key, PublicKey publicKey) throws TlsException {
        var testMessage = new byte[32];
        new SecureRandom().nextBytes(testMessage);
        Signature signer;
        byte[] signature;
        try {
            signer = signatureFor(key);
            signer.initSign(key);
            signer.update(testMessage);
            signature = signer.sign();
        } catch (GeneralSecurityException e) {
            throw new TlsException(directive + ": this kind of key is not supported: " + e.getMessage(), e);
        }
        try {
            signer.initVerify(publicKey);
            signer.update(testMessage);
            return signer.verify(signature);
        } catch (GeneralSecurityException e) {
            return false; // the certificate has another algorithm
        }
    }

    private static Signature signatureFor(PrivateKey key) throws GeneralSecurityException {
        var signature = Signature.getInstance(
                switch (key.getAlgorithm()) {
                    case "RSA" -> "SHA256withRSA";
                    case "EC" -> "SHA256withECDSA";
                    default -> key.getAlgorithm();
                });
        if (key.getAlgorithm().equals("RSASSA-PSS")) {
            signature.setParameter(Objects.requireNonNullElse(
                    key.getParams(), new PSSParameterSpec("SHA-256", "MGF1", MGF1ParameterSpec.SHA256, 32, 1)));
        }
        return signature;
    }

    /// The context for connections from clients.
    ///
    /// @throws TlsException with the directive and the reason
    static SslContext createServerContext(TlsConfig config, PeerCertificates certificates) throws TlsException {
        var serverIdentity = certificates.serverIdentity();
        boolean usesBoringSsl = OpenSsl.isAvailable()
                && config.tls13CipherSuites().isBlank()
                && areKeysSupportedByBoringSsl(certificates);
        try {
            var availableSuites =
                    usesBoringSsl ? List.copyOf(OpenSsl.availableJavaCipherSuites()) : List.of(jdkCipherSuites());
            var suites = new ArrayList<>(Ciphers.selectTls13Suites(config.tls13CipherSuites(), availableSuites));
            suites.addAll(Ciphers.selectTls12Suites(config.tls12Ciphers(), availableSuites));
            UnaryOperator<SslContextBuilder> applyCommonSettings =
                    side -> side.sslProvider(usesBoringSsl ? SslProvider.OPENSSL_REFCNT : SslProvider.JDK)
                            .protocols(config.protocols())
                            .ciphers(suites, IdentityCipherSuiteFilter.INSTANCE);
            if (SecurityLevel.isLevel2Required(config.tls12Ciphers())) {
                for (var certificate : serverIdentity.chain()) {
                    SecurityLevel.requireLevel2(certificate);
                }
            }
            var builder = applyCommonSettings.apply(
                    SslContextBuilder.forServer(serverIdentity.key(), serverIdentity.chain()));
            if (config.port() != 0) {
                requireWorkingHandshake(builder, applyCommonSettings.apply(SslContextBuilder.forClient()));
            }
            long sessionsMax = config.cachedSessionsMax() == 0 ? Integer.MAX_VALUE : config.cachedSessionsMax();
            builder.sessionCacheSize(Math.min(sessionsMax, CACHED_SESSIONS_MAX))
                    .sessionTimeout(usesBoringSsl || config.cachesSessions() ? config.sessionTimeoutSeconds() : 1)
                    .option(OpenSslContextOption.MAX_CERTIFICATE_LIST_BYTES, CERTIFICATE_CHAIN_BYTES_MAX)
                    .clientAuth(toNettyClientAuth(config.clientAuth()));
            if (!certificates.authorities().isEmpty()) {
                builder.trustManager(
                        SecurityLevel.createTrustManager(certificates.authorities(), config.tls12Ciphers()));
            }
            return builder.build();
        } catch (IllegalArgumentException | SSLException | GeneralSecurityException e) {
            throw new TlsException(String.valueOf(e.getMessage()), e);
        }
    }

    /// Whether all known keys are of a kind that BoringSSL negotiates. The clients' keys are not known, but are usually
    /// of the same kind as their authority's.
    private static boolean areKeysSupportedByBoringSsl(PeerCertificates certificates) {
        return Stream.of(
                        certificates.serverIdentity().chain(),
                        certificates.clientIdentity().chain(),
                        certificates.authorities())
                .flatMap(List::stream)
                .map(X509Certificate::getPublicKey)
                .allMatch(key -> key instanceof ECKey elliptic
                        ? elliptic.getParams().getOrder().bitLength() <= BORINGSSL_CURVE_BITS_MAX
                        : key.getAlgorithm().equals("RSA"));
    }

    /// @throws TlsException if a client with the same protocols and ciphers cannot connect
    static void requireWorkingHandshake(SslContextBuilder serverBuilder, SslContextBuilder clientBuilder)
            throws TlsException {
        try {
            TrialHandshake.run(serverBuilder, clientBuilder);
        } catch (SSLException e) {
            throw new TlsException(
                    "No client could connect: tls-protocols and tls-ciphers do not suit the key in tls-key-file: "
                            + e.getMessage(),
                    e);
        }
    }

    /// The context for outgoing connections to the client ports of other servers. As in Redis, the host names in
    /// their certificates are not checked. The context uses the JDK's TLS, because it is also needed for the JDK's
    /// sockets.
    static JdkSslContext createOutgoingContext(TlsConfig config, PeerCertificates certificates) throws TlsException {
        var clientIdentity = certificates.clientIdentity();
        try {
            var availableSuites = List.of(jdkCipherSuites());
            var suites = new ArrayList<>(Ciphers.selectTls13Suites(config.tls13CipherSuites(), availableSuites));
            // TLS 1.3 still works if only BoringSSL has the older suites.
            suites.addAll(Ciphers.selectTls12SuitesOrEmpty(config.tls12Ciphers(), availableSuites));
            return (JdkSslContext) SslContextBuilder.forClient()
                    .keyManager(new SingleKeyManager(clientIdentity.key(), clientIdentity.chain()))
                    .trustManager(SecurityLevel.createTrustManager(certificates.authorities(), config.tls12Ciphers()))
                    .sslProvider(SslProvider.JDK)
                    .protocols(config.protocols())
                    .ciphers(suites, IdentityCipherSuiteFilter.INSTANCE)
                    .endpointIdentificationAlgorithm("")
                    .sessionCacheSize(1) // no session is resumed, and 0 means no limit
                    .build();
        } catch (IllegalArgumentException | SSLException | GeneralSecurityException e) {
            throw new TlsException(String.valueOf(e.getMessage()), e);
        }
    }

    private static String[] jdkCipherSuites() throws GeneralSecurityException {
        return javax.net.ssl.SSLContext.getDefault().getDefaultSSLParameters().getCipherSuites();
    }

    private static ClientAuth toNettyClientAuth(TlsConfig.Clients clientAuthMode) {
        return switch (clientAuthMode) {
            case NO -> ClientAuth.NONE;
            case OPTIONAL -> ClientAuth.OPTIONAL;
            case YES -> ClientAuth.REQUIRE;
        };
    }

    /// The names, sizes, times and inodes of all files, to find out whether one has changed.
    static String fingerprintFiles(TlsConfig config) {
        var fingerprint = new StringBuilder();
        for (var path : List.of(
                config.certificateFile(),
                config.keyFile(),
                config.clientCertificateFile(),
                config.clientKeyFile(),
                config.caCertificateFile())) {
            appendFileFingerprint(fingerprint, path);
        }
        if (!config.caCertificateDirectory().isEmpty()) {
            try {
                listRehashLinks(Path.of(config.caCertificateDirectory()))
                        .forEach(file -> appendFileFingerprint(fingerprint, file.toString()));
            } catch (IOException e) {
                fingerprint.append(e.getMessage());
            }
        }
        return fingerprint.toString();
    }

    private static void appendFileFingerprint(StringBuilder fingerprint, String path) {
        if (!path.isEmpty()) {
            fingerprint.append(path).append(' ');
            try {
                var attributes = Files.readAttributes(Path.of(path), BasicFileAttributes.class);
                fingerprint
                        .append(attributes.fileKey())
                        .append(' ')
                        .append(attributes.size())
                        .append(' ')
                        .append(attributes.lastModifiedTime());
            } catch (IOException e) {
                fingerprint.append("missing");
            }
            fingerprint.append('\n');
        }
    }

    /// Also frees BoringSSL's cached sessions, because a single connection keeps its whole context.
    static void release(SslContext context) {
        if (context.sessionContext() instanceof OpenSslSessionContext sessions) {
            sessions.setSessionCacheEnabled(false);
        }
        ReferenceCountUtil.release(context);
    }
}
