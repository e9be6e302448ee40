package io.redpoll.platform.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;

/// A handshake in memory. It finds combinations of key, protocols and ciphers that the TLS library accepts, although no
/// client could connect with them.
final class TrialHandshake {
    private static final int BUFFER_BYTES = 128 << 10;

    /// Each step handles at most one record in each direction; a handshake has about a dozen.
    private static final int HANDSHAKE_STEPS_MAX = 200;

    private TrialHandshake() {}

    /// @param serverBuilder must not ask for a certificate
    /// @param clientBuilder has the same protocols and ciphers; it is made to trust every certificate
    /// @throws SSLException if the handshake fails
    static void run(SslContextBuilder serverBuilder, SslContextBuilder clientBuilder) throws SSLException {
        clientBuilder.trustManager(InsecureTrustManagerFactory.INSTANCE).endpointIdentificationAlgorithm("");
        var objectsToRelease = new ArrayList<Object>();
        try {
            exchangeMessages(
                    startEngine(serverBuilder, objectsToRelease), startEngine(clientBuilder, objectsToRelease));
        } finally {
            objectsToRelease.reversed().forEach(ReferenceCountUtil::release);
        }
    }

    private static SSLEngine startEngine(SslContextBuilder builder, List<Object> objectsToRelease) throws SSLException {
        var context = builder.build();
        objectsToRelease.add(context);
        var engine = context.newEngine(ByteBufAllocator.DEFAULT);
        objectsToRelease.add(engine);
        engine.beginHandshake();
        return engine;
    }

    private static void exchangeMessages(SSLEngine server, SSLEngine client) throws SSLException {
        var toServer = ByteBuffer.allocate(BUFFER_BYTES);
        var toClient = ByteBuffer.allocate(BUFFER_BYTES);
        var plaintextBuffer = ByteBuffer.allocate(BUFFER_BYTES);
        for (int i = 0; i < HANDSHAKE_STEPS_MAX; i++) {
            advanceHandshake(client, toClient, toServer, plaintextBuffer);
            advanceHandshake(server, toServer, toClient, plaintextBuffer);
            if (server.isOutboundDone() || client.isOutboundDone()) {
                break;
            }
            if (server.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING
                    && client.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING) {
                return;
            }
        }
        throw new SSLException("the handshake does not end");
    }

    private static void advanceHandshake(SSLEngine engine, ByteBuffer in, ByteBuffer out, ByteBuffer plaintextBuffer)
            throws SSLException {
        switch (engine.getHandshakeStatus()) {
            case NEED_TASK -> engine.getDelegatedTask().run();
            case NEED_WRAP -> engine.wrap(ByteBuffer.allocate(0), out);
            default -> {
                engine.unwrap(in.flip(), plaintextBuffer);
                in.compact();
            }
        }
    }
}
