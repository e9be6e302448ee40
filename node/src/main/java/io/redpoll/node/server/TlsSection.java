package io.redpoll.node.server;

import com.google.common.base.Ascii;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.platform.tls.TlsContext;
import java.security.cert.X509Certificate;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// INFO tls: when the certificates expire, as in Valkey 9.1.
public final class TlsSection implements InfoSection {
    private final TlsContext tlsContext;
    private final Clock clock;

    public TlsSection(TlsContext tlsContext, Clock clock) {
        this.tlsContext = tlsContext;
        this.clock = clock;
    }

    @Override
    public String title() {
        return "TLS";
    }

    @Override
    public void writeFields(InfoLines infoLines) {
        long nowMs = clock.nowMs();
        var certificates = tlsContext.certificatesOrNull();
        writeCertificateFields(
                "server",
                certificates == null
                        ? null
                        : certificates.serverIdentity().chain().getFirst(),
                nowMs,
                infoLines);
        writeCertificateFields(
                "client",
                certificates == null
                        ? null
                        : certificates.clientIdentity().chain().getFirst(),
                nowMs,
                infoLines);
        writeCertificateFields(
                "ca", certificates == null ? null : firstToExpire(certificates.authorities()), nowMs, infoLines);
    }

    /// The certificate that expires first; null if the list is empty.
    private static @Nullable X509Certificate firstToExpire(List<X509Certificate> authorities) {
        return authorities.stream()
                .min(Comparator.comparing(X509Certificate::getNotAfter))
                .orElse(null);
    }

    private static void writeCertificateFields(
            String certificateRole, @Nullable X509Certificate certificate, long nowMs, InfoLines infoLines) {
        infoLines.addField(
                "tls_" + certificateRole + "_cert_serial",
                certificate == null
                        ? "none"
                        : Ascii.toUpperCase(certificate.getSerialNumber().toString(16)));
        infoLines.addField(
                "tls_" + certificateRole + "_cert_expires_in_seconds",
                certificate == null ? 0 : (certificate.getNotAfter().toInstant().toEpochMilli() - nowMs) / 1000);
    }
}
