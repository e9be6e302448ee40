package io.redpoll.platform.tls;

import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import javax.net.ssl.SSLException;

/// TLS for the metrics port, with the certificate that clients of `tls-port` see. It is read once.
public final class HttpsContext {
    /// The JDK would keep 20,480.
    private static final int CACHED_SESSIONS_MAX = 64;

    private HttpsContext() {}

    /// Reads the certificate and its key.
    ///
    /// @throws IOException with the directive and the reason
    public static SslContext of(TlsConfig config) throws IOException {
        try {
            var serverIdentity = TlsFiles.readServerIdentity(config);
            var builder = SslContextBuilder.forServer(serverIdentity.key(), serverIdentity.chain())
                    .sslProvider(SslProvider.JDK)
                    .sessionCacheSize(CACHED_SESSIONS_MAX)
                    .protocols(config.protocols());
            TlsFiles.requireWorkingHandshake(
                    builder,
                    SslContextBuilder.forClient().sslProvider(SslProvider.JDK).protocols(config.protocols()));
            return builder.build();
        } catch (TlsException | SSLException e) {
            throw new IOException("metrics-tls: " + e.getMessage(), e);
        }
    }
}
