package io.redpoll.platform.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.redpoll.platform.net.JdkSslHandler;
import io.redpoll.platform.net.OutgoingSocket;
import io.redpoll.platform.process.MeasuredHeap;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.tls.TlsConfig.ClientName;
import java.io.IOException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// The TLS settings for new connections, from clients and to other servers. It is updated when the configuration or one
/// of its files changes; existing connections keep their certificate. Safe for any thread.
public final class TlsContext implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(TlsContext.class.getName());
    private static final long FILES_PERIOD_MS = 1_000;
    private static final long HANDSHAKE_MS_MAX = 10_000;

    /// The size of the pieces of a reply, each of which is encrypted into one buffer.
    private static final int ENCRYPTED_TOGETHER_BYTES = 128 * 1024;

    /// @param files the [state][TlsFiles#state(TlsConfig)] of the files when they were read
    /// @param ssl for clients
    /// @param tickets null if the JDK manages the sessions
    /// @param toServers null if connections to other servers do not use TLS
    private record Context(
            TlsConfig config,
            String files,
            PeerCertificates certificates,
            SslContext ssl,
            @Nullable SessionTickets tickets,
            @Nullable JdkSslContext toServers) {}

    /// Held while [#current] is used or replaced, but never while files are read.
    private final Object use = new Object();

    private @Nullable Context current;

    /// The state before the last CONFIG SET, kept so that it can be restored even if its files have been deleted.
    private @Nullable Context former;

    /// Whether the last change has turned TLS off. Its undo must not fail either.
    private boolean isOff;

    private @Nullable Thread watch;

    /// Changes the settings for new connections.
    ///
    /// @throws TlsException if they or their files are not valid; then nothing has changed
    public synchronized void configure(TlsConfig config) throws TlsException {
        if (!config.isEnabled()) {
            isOff = true;
            return;
        }
        var before = former;
        Context next;
        try {
            requireMemory();
            next = read(config);
        } catch (TlsException e) {
            var last = current;
            if (isOff && last != null && last.config().equals(config)) {
                isOff = false;
                return;
            }
            if (before == null || !before.config().equals(config)) {
                LOG.log(Level.WARNING, "Failed to configure TLS: {0}", e.getMessage());
                throw new TlsException("Unable to update TLS configuration. " + e.getMessage(), e);
            }
            next = before;
        }
        if (before != null && !before.equals(next)) {
            TlsFiles.release(before.ssl());
        }
        isOff = false;
        former = current;
        use(next);
        if (watch == null) {
            watch = Thread.ofVirtual().name("tls-files").start(this::watchFiles);
        }
    }

    /// Checks that settings and their files work together, without applying them.
    public synchronized void check(TlsConfig next) throws TlsException {
        if (next.isEnabled() && (current == null || !current.config().equals(next))) {
            TlsFiles.release(TlsFiles.serving(next, TlsFiles.read(next)));
        }
    }

    /// A connection keeps the context that has accepted it, and nobody is charged for that.
    private void requireMemory() throws TlsException {
        if (current != null && (!MeasuredHeap.hasRoomForClient(0) || !MemoryCeiling.PROCESS.hasRoom(0))) {
            throw new TlsException("Memory is short. Close the connections that use former TLS settings");
        }
    }

    private static Context read(TlsConfig config) throws TlsException {
        var files = TlsFiles.state(config);
        var certificates = TlsFiles.read(config);
        var ssl = TlsFiles.serving(config, certificates);
        var tickets = ssl.sessionContext() instanceof OpenSslSessionContext sessions
                ? new SessionTickets(sessions, config.cachesSessions() ? config.sessionSeconds() : 0)
                : null;
        var toServers = config.isBetweenServers() ? TlsFiles.connecting(config, certificates) : null;
        logUse(certificates.server().chain().getFirst(), config.certificateFile());
        return new Context(config, files, certificates, ssl, tickets, toServers);
    }

    private static void logUse(X509Certificate certificate, String file) {
        LOG.log(
                isExpired(certificate) ? Level.WARNING : Level.INFO,
                "TLS certificate of {0}, valid until {1}, read from {2}",
                new Object[] {
                    certificate.getSubjectX500Principal(),
                    certificate.getNotAfter().toInstant(),
                    file
                });
    }

    private static boolean isExpired(X509Certificate certificate) {
        try {
            certificate.checkValidity();
            return false;
        } catch (CertificateExpiredException e) {
            return true;
        } catch (CertificateNotYetValidException e) {
            return false;
        }
    }

    private void use(@Nullable Context next) {
        synchronized (use) {
            current = next;
        }
    }

    private void watchFiles() {
        try {
            while (true) {
                TimeUnit.MILLISECONDS.sleep(FILES_PERIOD_MS);
                readAgainIfChanged();
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    /// Reads the files again if they have changed. A certificate and its key are rarely replaced at the same moment, so
    /// the old ones are used until the new ones match.
    private synchronized void readAgainIfChanged() {
        var before = current;
        if (before == null) {
            return;
        }
        var files = TlsFiles.state(before.config());
        if (files.equals(before.files())) {
            return;
        }
        try {
            use(read(before.config()));
            TlsFiles.release(before.ssl());
        } catch (TlsException e) {
            LOG.log(Level.WARNING, "Keeping the former TLS certificate: {0}", e.getMessage());
            use(new Context(
                    before.config(),
                    files, // as they were before the attempt: the key may have arrived since
                    before.certificates(),
                    before.ssl(),
                    before.tickets(),
                    before.toServers()));
        }
    }

    /// The handler that encrypts a new connection.
    ///
    /// @throws IllegalStateException if TLS was never configured
    public SslHandler newHandler(ByteBufAllocator allocator) {
        synchronized (use) {
            var context = context();
            if (context.tickets() != null) {
                context.tickets().renewIfDue();
            }
            var handler = context.ssl() instanceof JdkSslContext jdk
                    ? new JdkSslHandler(jdk.newEngine(allocator))
                    : keepingLittle(context.ssl().newHandler(allocator));
            handler.setHandshakeTimeoutMillis(HANDSHAKE_MS_MAX);
            handler.setWrapDataSize(ENCRYPTED_TOGETHER_BYTES);
            var parameters = handler.engine().getSSLParameters();
            parameters.setUseCipherSuitesOrder(context.config().prefersOwnCiphers());
            handler.engine().setSSLParameters(parameters);
            return handler;
        }
    }

    private Context context() {
        synchronized (use) {
            var context = current;
            if (context == null) {
                throw new IllegalStateException("TLS is not configured");
            }
            return context;
        }
    }

    /// The current certificates.
    ///
    /// @throws IllegalStateException if TLS was never configured
    public PeerCertificates certificates() {
        return context().certificates();
    }

    /// The current certificates; null without TLS.
    public @Nullable PeerCertificates certificatesIfAny() {
        synchronized (use) {
            return current == null ? null : current.certificates();
        }
    }

    /// The TLS settings for connections to the clients' ports of other servers.
    ///
    /// @return null if these connections do not use TLS
    public @Nullable JdkSslContext toServers() {
        synchronized (use) {
            return current == null ? null : current.toServers();
        }
    }

    /// Encrypts a connection to the clients' port of another server, if TLS is used between servers.
    ///
    /// @param connected the plain socket, with a timeout for the handshake; closing the result closes it, too
    public OutgoingSocket.Streams toServer(OutgoingSocket connected, String host, int port) throws IOException {
        var context = toServers();
        return context == null ? connected.plain() : connected.encrypt(context, host, port);
    }

    /// The user name in a client's certificate; null if the certificate has none, or if user names are not taken from
    /// certificates.
    public @Nullable String userOf(SSLSession session) {
        Context context;
        synchronized (use) {
            context = current;
        }
        try {
            return context == null
                            || context.config().clientName() == ClientName.OFF
                            || !(session.getPeerCertificates()[0] instanceof X509Certificate certificate)
                    ? null
                    : CertifiedNames.of(certificate, context.config().clientName());
        } catch (SSLPeerUnverifiedException withoutCertificate) {
            return null;
        }
    }

    /// Makes a handler with BoringSSL copy the incomplete records of the handshake. Otherwise each client that has sent
    /// half a record would keep the event loop's read buffer of 64 KiB. Later, the engine consumes all bytes until
    /// it is closed. The handler then drops them.
    private static SslHandler keepingLittle(SslHandler handler) {
        var engine = handler.engine();
        var handshake = handler.handshakeFuture();
        handler.setCumulator((allocator, kept, received) -> {
            if (engine.isInboundDone()) {
                received.release();
                return kept.skipBytes(kept.readableBytes());
            }
            if (kept.isReadable() || handshake.isDone()) {
                return ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(allocator, kept, received);
            }
            kept.release();
            var copy = allocator.directBuffer(received.readableBytes()).writeBytes(received);
            received.release();
            return copy;
        });
        return handler;
    }

    @Override
    public synchronized void close() {
        if (watch != null) {
            watch.interrupt();
        }
        for (var context : new Context[] {current, former}) {
            if (context != null) {
                TlsFiles.release(context.ssl());
            }
        }
        use(null);
        former = null;
    }
}
