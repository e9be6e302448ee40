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
    private final TlsContext tls;
    private final Clock clock;

    public TlsSection(TlsContext tls, Clock clock) {
        this.tls = tls;
        this.clock = clock;
    }

    @Override
    public String title() {
        return "TLS";
    }

    @Override
    public void writeFields(InfoLines to) {
        long nowMs = clock.nowMs();
        var all = tls.certificatesOrNull();
        writeCertificateFields(
                "server", all == null ? null : all.serverIdentity().chain().getFirst(), nowMs, to);
        writeCertificateFields(
                "client", all == null ? null : all.clientIdentity().chain().getFirst(), nowMs, to);
        writeCertificateFields("ca", all == null ? null : firstToExpire(all.authorities()), nowMs, to);
    }

    /// The certificate that expires first; null if the list is empty.
    private static @Nullable X509Certificate firstToExpire(List<X509Certificate> authorities) {
        return authorities.stream()
                .min(Comparator.comparing(X509Certificate::getNotAfter))
                .orElse(null);
    }

    private static void writeCertificateFields(
            String name, @Nullable X509Certificate certificate, long nowMs, InfoLines to) {
        to.addField(
                "tls_" + name + "_cert_serial",
                certificate == null
                        ? "none"
                        : Ascii.toUpperCase(certificate.getSerialNumber().toString(16)));
        to.addField(
                "tls_" + name + "_cert_expires_in_seconds",
                certificate == null ? 0 : (certificate.getNotAfter().toInstant().toEpochMilli() - nowMs) / 1000);
    }
}
