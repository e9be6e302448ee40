package io.redpoll.cli.connection;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.node.config.ConfigFileException;
import io.redpoll.node.config.ConfigSources;
import io.redpoll.node.config.TlsDirectives;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.platform.tls.TlsException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// Whether the tool connects with TLS, and with which certificate. The options have the same names as in redis-cli.
final class TlsOptions {
    @Option(names = "--tls", description = "Connect with TLS. Needs --cacert.")
    private boolean isTlsEnabled;

    @Option(
            names = "--cert",
            paramLabel = "FILE",
            description = "With --tls: the certificate of this tool, if the servers ask for one.")
    private @Nullable Path certificateFile;

    @Option(names = "--key", paramLabel = "FILE", description = "With --tls: its private key.")
    private @Nullable Path privateKeyFile;

    @Option(
            names = "--cacert",
            paramLabel = "FILE",
            description = "With --tls: certificates of the authorities that signed those of the servers.")
    private @Nullable Path caCertificateFile;

    private @Nullable Supplier<@Nullable JdkSslContext> contextSupplier;

    /// The same certificates for another server, which may or may not use TLS.
    TlsOptions withEnabled(boolean isEnabled) {
        var copy = new TlsOptions();
        copy.isTlsEnabled = isEnabled;
        copy.certificateFile = certificateFile;
        copy.privateKeyFile = privateKeyFile;
        copy.caCertificateFile = caCertificateFile;
        return copy;
    }

    /// The TLS context; null if TLS is not used.
    ///
    /// @throws OperatorException if a file is missing or not valid
    @Nullable
    synchronized JdkSslContext context() {
        if (isTlsEnabled && contextSupplier == null) {
            contextSupplier = loadCertificates();
        }
        return contextSupplier == null ? null : contextSupplier.get();
    }

    private Supplier<@Nullable JdkSslContext> loadCertificates() {
        if (caCertificateFile == null) {
            throw new OperatorException("TLS needs --cacert");
        }
        if (certificateFile == null && privateKeyFile == null) {
            var context = contextWithoutCertificate(caCertificateFile);
            return () -> context;
        }
        if (certificateFile == null || privateKeyFile == null) {
            throw new OperatorException("give both --cert and --key, or neither");
        }
        return contextWithCertificate(certificateFile, privateKeyFile, caCertificateFile)::outgoingContext;
    }

    /// Like the servers and redis-cli, it does not check the host names in certificates.
    private static JdkSslContext contextWithoutCertificate(Path caFile) {
        try {
            return (JdkSslContext) SslContextBuilder.forClient()
                    .trustManager(caFile.toFile())
                    .sslProvider(SslProvider.JDK)
                    .endpointIdentificationAlgorithm("")
                    .build();
        } catch (SSLException | IllegalArgumentException e) {
            throw new OperatorException("--cacert: " + e.getMessage());
        }
    }

    /// The result reads the files again when they change, because the console outlives a certificate.
    private static TlsContext contextWithCertificate(Path certificatePath, Path key, Path caFile) {
        var directives = List.of(
                "--tls-cert-file",
                certificatePath.toString(),
                "--tls-key-file",
                key.toString(),
                "--tls-ca-cert-file",
                caFile.toString(),
                "--tls-cluster",
                "yes");
        try {
            var tlsContext = new TlsContext();
            tlsContext.configure(TlsDirectives.read(
                    ConfigSources.read(directives), Path.of("").toAbsolutePath()));
            return tlsContext;
        } catch (TlsException | ConfigFileException e) {
            throw new OperatorException(String.valueOf(e.getMessage()));
        }
    }
}
