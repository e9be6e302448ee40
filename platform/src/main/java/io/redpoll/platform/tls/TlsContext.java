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
    private static final long FILE_CHECK_PERIOD_MS = 1_000;
    private static final long HANDSHAKE_TIMEOUT_MS = 10_000;

    /// The size of the pieces of a reply, each of which is encrypted into one buffer.
    private static final int PLAINTEXT_BYTES_PER_WRAP = 128 * 1024;

    /// @param filesFingerprint the [state][TlsFiles#fingerprintFiles(TlsConfig)] of the files when they were read
    /// @param serverContext for clients
    /// @param sessionTickets null if the JDK manages the sessions
    /// @param outgoingContext null if connections to other servers do not use TLS
    private record Context(
            TlsConfig config,
            String filesFingerprint,
            PeerCertificates certificates,
            SslContext serverContext,
            @Nullable SessionTickets sessionTickets,
            @Nullable JdkSslContext outgoingContext) {}

    /// Held while [#currentContext] is used or replaced, but never while files are read.
    private final Object contextLock = new Object();

    private @Nullable Context currentContext;

    /// The state before the last CONFIG SET, kept so that it can be restored even if its files have been deleted.
    private @Nullable Context previousContext;

    /// Whether the last change has turned TLS off. Its undo must not fail either.
    private boolean isTurnedOff;

    private @Nullable Thread fileWatcherThread;

    /// Changes the settings for new connections.
    ///
    /// @throws TlsException if they or their files are not valid; then nothing has changed
    public synchronized void configure(TlsConfig config) throws TlsException {
        if (!config.isEnabled()) {
            isTurnedOff = true;
            return;
        }
        var rollbackContext = previousContext;
        Context newContext;
        try {
            requireMemoryForNewContext();
            newContext = loadContext(config);
        } catch (TlsException e) {
            var turnedOffContext = currentContext;
            if (isTurnedOff
                    && turnedOffContext != null
                    && turnedOffContext.config().equals(config)) {
                isTurnedOff = false;
                return;
            }
            if (rollbackContext == null || !rollbackContext.config().equals(config)) {
                LOG.log(Level.WARNING, "Failed to configure TLS: {0}", e.getMessage());
                throw new TlsException("Unable to update TLS configuration. " + e.getMessage(), e);
            }
            newContext = rollbackContext;
        }
        if (rollbackContext != null && !rollbackContext.equals(newContext)) {
            TlsFiles.release(rollbackContext.serverContext());
        }
        isTurnedOff = false;
        previousContext = currentContext;
        setCurrentContext(newContext);
        if (fileWatcherThread == null) {
            fileWatcherThread = Thread.ofVirtual().name("tls-files").start(this::watchFiles);
        }
    }

    /// Checks that settings and their files work together, without applying them.
    public synchronized void validate(TlsConfig newConfig) throws TlsException {
        if (newConfig.isEnabled()
                && (currentContext == null || !currentContext.config().equals(newConfig))) {
            TlsFiles.release(TlsFiles.createServerContext(newConfig, TlsFiles.readPeerCertificates(newConfig)));
        }
    }

    /// A connection keeps the context that has accepted it, and nobody is charged for that.
    private void requireMemoryForNewContext() throws TlsException {
        if (currentContext != null && (!MeasuredHeap.hasRoomForClient(0) || !MemoryCeiling.PROCESS.hasRoom(0))) {
            throw new TlsException("Memory is short. Close the connections that use former TLS settings");
        }
    }

    private static Context loadContext(TlsConfig config) throws TlsException {
        var filesFingerprint = TlsFiles.fingerprintFiles(config);
        var certificates = TlsFiles.readPeerCertificates(config);
        var serverContext = TlsFiles.createServerContext(config, certificates);
        var tickets = serverContext.sessionContext() instanceof OpenSslSessionContext sessions
                ? new SessionTickets(sessions, config.cachesSessions() ? config.sessionTimeoutSeconds() : 0)
                : null;
        var outgoingContext =
                config.isUsedBetweenServers() ? TlsFiles.createOutgoingContext(config, certificates) : null;
        logLoadedCertificate(certificates.serverIdentity().chain().getFirst(), config.certificateFile());
        return new Context(config, filesFingerprint, certificates, serverContext, tickets, outgoingContext);
    }

    private static void logLoadedCertificate(X509Certificate certificate, String file) {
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

    private void setCurrentContext(@Nullable Context newContext) {
        synchronized (contextLock) {
            currentContext = newContext;
        }
    }

    private void watchFiles() {
        try {
            while (true) {
                TimeUnit.MILLISECONDS.sleep(FILE_CHECK_PERIOD_MS);
                reloadIfFilesChanged();
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    /// Reads the files again if they have changed. A certificate and its key are rarely replaced at the same moment, so
    /// the old ones are used until the new ones match.
    private synchronized void reloadIfFilesChanged() {
        var oldContext = currentContext;
        if (oldContext == null) {
            return;
        }
        var filesFingerprint = TlsFiles.fingerprintFiles(oldContext.config());
        if (filesFingerprint.equals(oldContext.filesFingerprint())) {
            return;
        }
        try {
            setCurrentContext(loadContext(oldContext.config()));
            TlsFiles.release(oldContext.serverContext());
        } catch (TlsException e) {
            LOG.log(Level.WARNING, "Keeping the former TLS certificate: {0}", e.getMessage());
            setCurrentContext(new Context(
                    oldContext.config(),
                    filesFingerprint, // as they were before the attempt: the key may have arrived since
                    oldContext.certificates(),
                    oldContext.serverContext(),
                    oldContext.sessionTickets(),
                    oldContext.outgoingContext()));
        }
    }

    /// The handler that encrypts a new connection.
    ///
    /// @throws IllegalStateException if TLS was never configured
    public SslHandler newServerSslHandler(ByteBufAllocator allocator) {
        synchronized (contextLock) {
            var context = requireCurrentContext();
            if (context.sessionTickets() != null) {
                context.sessionTickets().rotateKeyIfDue();
            }
            var handler = context.serverContext() instanceof JdkSslContext jdk
                    ? new JdkSslHandler(jdk.newEngine(allocator))
                    : withCopyingCumulator(context.serverContext().newHandler(allocator));
            handler.setHandshakeTimeoutMillis(HANDSHAKE_TIMEOUT_MS);
            handler.setWrapDataSize(PLAINTEXT_BYTES_PER_WRAP);
            var sslParameters = handler.engine().getSSLParameters();
            sslParameters.setUseCipherSuitesOrder(context.config().prefersServerCiphers());
            handler.engine().setSSLParameters(sslParameters);
            return handler;
        }
    }

    private Context requireCurrentContext() {
        synchronized (contextLock) {
            var context = currentContext;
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
        return requireCurrentContext().certificates();
    }

    /// The current certificates; null without TLS.
    public @Nullable PeerCertificates certificatesOrNull() {
        synchronized (contextLock) {
            return currentContext == null ? null : currentContext.certificates();
        }
    }

    /// The TLS settings for connections to the clients' ports of other servers.
    ///
    /// @return null if these connections do not use TLS
    public @Nullable JdkSslContext outgoingContext() {
        synchronized (contextLock) {
            return currentContext == null ? null : currentContext.outgoingContext();
        }
    }

    /// Encrypts a connection to the clients' port of another server, if TLS is used between servers.
    ///
    /// @param connectedSocket the plain socket, with a timeout for the handshake; closing the result closes it,
    ///     too
    public OutgoingSocket.Streams encryptIfConfigured(OutgoingSocket connectedSocket, String host, int port)
            throws IOException {
        var context = outgoingContext();
        return context == null ? connectedSocket.plainStreams() : connectedSocket.startTls(context, host, port);
    }

    /// The user name in a client's certificate; null if the certificate has none, or if user names are not taken from
    /// certificates.
    public @Nullable String certifiedUserNameOf(SSLSession session) {
        Context context;
        synchronized (contextLock) {
            context = currentContext;
        }
        try {
            return context == null
                            || context.config().userNameSource() == ClientName.OFF
                            || !(session.getPeerCertificates()[0] instanceof X509Certificate certificate)
                    ? null
                    : CertifiedNames.userNameOf(certificate, context.config().userNameSource());
        } catch (SSLPeerUnverifiedException withoutCertificate) {
            return null;
        }
    }

    /// Makes a handler with BoringSSL copy the incomplete records of the handshake. Otherwise each client that has sent
    /// half a record would keep the event loop's read buffer of 64 KiB. Later, the engine consumes all bytes until
    /// it is closed. The handler then drops them.
    private static SslHandler withCopyingCumulator(SslHandler handler) {
        var engine = handler.engine();
        var handshakeFuture = handler.handshakeFuture();
        handler.setCumulator((allocator, kept, received) -> {
            if (engine.isInboundDone()) {
                received.release();
                return kept.skipBytes(kept.readableBytes());
            }
            if (kept.isReadable() || handshakeFuture.isDone()) {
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
        if (fileWatcherThread != null) {
            fileWatcherThread.interrupt();
        }
        for (var context : new Context[] {currentContext, previousContext}) {
            if (context != null) {
                TlsFiles.release(context.serverContext());
            }
        }
        setCurrentContext(null);
        previousContext = null;
    }
}
