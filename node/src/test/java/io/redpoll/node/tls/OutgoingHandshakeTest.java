package io.redpoll.node.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.redpoll.proto.net.OutgoingSocket;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.peer.PeerLogin;
import io.redpoll.proto.rpc.GroupRequest;
import io.redpoll.proto.rpc.PeersGrpc;
import io.redpoll.testing.Ports;
import io.redpoll.testing.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLServerSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OutgoingHandshakeTest {
    private static final String HOST = "127.0.0.1";
    private static final String REPLY = "-ERR after the handshake\r\n";
    private static final String TOO_LONG = "the handshake exceeds 40960 bytes";

    /// The JDK accepts a message of up to 32 KiB, and a handshake has two of this size.
    private static final int HOSTILE_BYTES = 24_000;

    private static final int LARGE_BYTES = 16_000;
    private static final int NAME_BYTES = 200;

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void aLargeCertificateAndALongListOfAuthoritiesAreAccepted(String protocol) throws Exception {
        try (var server = serve(protocol, LARGE_BYTES)) {
            assertEquals(REPLY, readOverSocket(server));
            assertEquals("ERR after the handshake", failureOfCall(server));
        }
    }

    @Test
    void aHandshakeThatIsTooLongFails() throws Exception {
        try (var server = serve("TLSv1.3", HOSTILE_BYTES)) {
            assertEquals(
                    TOO_LONG,
                    assertThrows(IOException.class, () -> readOverSocket(server))
                            .getMessage());
            var reason = failureOfCall(server);
            assertTrue(reason.contains(TOO_LONG), reason);
        }
    }

    private String readOverSocket(ServerSocket server) throws IOException {
        try (var plain = new OutgoingSocket()) {
            plain.connect(server.getLocalSocketAddress());
            var in = plain.encrypt(client().context(), HOST, server.getLocalPort())
                    .getInputStream();
            return new String(in.readNBytes(REPLY.length()), StandardCharsets.UTF_8);
        }
    }

    private String failureOfCall(ServerSocket server) throws IOException {
        var tls = client();
        var channel = new PeerChannels(() -> new PeerLogin("", "", ""), () -> tls)
                .to(HOST, server.getLocalPort())
                .build();
        try {
            return PeerErrors.reason(assertThrows(
                    StatusRuntimeException.class,
                    () -> PeersGrpc.newBlockingStub(channel).group(GroupRequest.getDefaultInstance())));
        } finally {
            channel.shutdownNow();
        }
    }

    private static JdkSslContext client() throws IOException {
        return (JdkSslContext) SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm("")
                .build();
    }

    /// A server whose certificate and whose list of authorities each have about this many bytes.
    private ServerSocket serve(String protocol, int bytes) throws Exception {
        var own = new TestAuthority(directory, "authority").issueWithManyNames("server", bytes);
        var authorities = new X509Certificate[bytes / NAME_BYTES];
        for (int i = 0; i < authorities.length; i++) {
            authorities[i] = read(new TestAuthority(directory, i + "a".repeat(NAME_BYTES - 20)).certificate());
        }
        var tls = (JdkSslContext) SslContextBuilder.forServer(own.privateKey(), read(own.certificate()))
                .sslProvider(SslProvider.JDK)
                .trustManager(authorities)
                .build();
        var server = (SSLServerSocket) tls.context()
                .getServerSocketFactory()
                .createServerSocket(Ports.take(), 1, InetAddress.getLoopbackAddress());
        server.setEnabledProtocols(new String[] {protocol});
        server.setWantClientAuth(true);
        Thread.ofVirtual().start(() -> reply(server));
        return server;
    }

    private static void reply(ServerSocket server) {
        while (!server.isClosed()) {
            try (var client = server.accept()) {
                client.getOutputStream().write(REPLY.getBytes(StandardCharsets.UTF_8));
                client.getInputStream().readAllBytes();
            } catch (IOException closed) {
                // The client has refused the handshake, or the test is over.
            }
        }
    }

    private static X509Certificate read(Path file) throws Exception {
        try (var text = Files.newInputStream(file)) {
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(text);
        }
    }
}
