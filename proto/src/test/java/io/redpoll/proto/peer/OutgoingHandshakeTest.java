package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.redpoll.platform.net.OutgoingSocket;
import io.redpoll.proto.rpc.GroupRequest;
import io.redpoll.proto.rpc.PeersGrpc;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OutgoingHandshakeTest {
    private static final String HOST = "127.0.0.1";
    private static final String REPLY = "-ERR after the handshake\r\n";
    private static final String TOO_LONG = "the handshake exceeds 40960 bytes";

    private static final String TOO_MANY = "the TLS messages after the handshake exceed 40960 bytes";

    /// So many of the smallest TLS messages exceed the limit.
    private static final int MESSAGE_COUNT = 2_000;

    /// With the padding of the JDK.
    private static final int KEY_UPDATE_BYTES = 43;

    /// The JDK accepts a message of up to 32 KiB, and a handshake has two of this size.
    private static final int HOSTILE_BYTES = 24_000;

    private static final int LARGE_BYTES = 16_000;
    private static final int NAME_BYTES = 200;

    @TempDir
    private Path directory;

    private final JdkSslContext tls = client("TLSv1.2", "TLSv1.3");

    OutgoingHandshakeTest() throws IOException {}

    /// A resumed session has the time of the first one.
    @Test
    void noSessionIsResumed() throws Exception {
        var times = new ConcurrentSkipListSet<Long>();
        try (var server = serve(
                "TLSv1.3",
                NAME_BYTES,
                (client, _) -> times.add(client.getSession().getCreationTime()))) {
            readOverSocket(server);
            readOverSocket(server);
            assertEquals(2, times.size());
            failureOfCall(server);
            assertTrue(times.size() > 2);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void aLargeCertificateAndALongListOfAuthoritiesAreAccepted(String protocol) throws Exception {
        try (var server = serve(protocol, LARGE_BYTES)) {
            assertEquals(REPLY, readOverSocket(server));
            assertEquals("ERR after the handshake", failureOfCall(server));
        }
    }

    @Test
    void socketRefusesAVersionThatIsNotConfigured() throws Exception {
        var strict = client("TLSv1.3");
        try (var server = serve("TLSv1.2", NAME_BYTES);
                var plain = new OutgoingSocket()) {
            plain.connect(server.getLocalSocketAddress());

            assertThrows(IOException.class, () -> plain.startTls(strict, HOST, server.getLocalPort()));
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

    /// Requests for new keys stand in for session tickets, of which the JDK's server sends at most 127.
    @Test
    void endlessKeyUpdatesFailTheConnectionDespiteData() throws Exception {
        try (var server = serve("TLSv1.3", NAME_BYTES, (client, plain) -> {
            for (int i = 0; i < MESSAGE_COUNT; i++) {
                requestNewKeys(client, plain);
                client.getOutputStream().write('+');
            }
        })) {
            var failure = assertThrows(IOException.class, () -> readOverSocket(server, MESSAGE_COUNT));
            assertEquals(TOO_MANY, failure.getMessage());
            var reason = failureOfCall(server);
            assertTrue(reason.contains(TOO_MANY), reason);
        }
    }

    @Test
    void oversizedRecordIsRefusedAtItsHeader() throws Exception {
        byte[] header = {23, 3, 3, 0x50, 0};
        try (var server = serve(
                "TLSv1.3", NAME_BYTES, (_, plain) -> plain.getOutputStream().write(header))) {
            var failure = assertThrows(IOException.class, () -> readOverSocket(server));
            assertEquals("a TLS record has more than 18437 bytes", failure.getMessage());
        }
    }

    @Test
    void someKeyUpdatesAndLotsOfDataAreAccepted() throws Exception {
        var data = new byte[20_000];
        try (var server = serve("TLSv1.3", NAME_BYTES, (client, plain) -> {
            for (int i = 0; i < 100; i++) {
                requestNewKeys(client, plain);
                client.getOutputStream().write(data);
            }
        })) {
            assertTrue(
                    readOverSocket(server, 100 * data.length + REPLY.length()).endsWith(REPLY));
        }
        try (var server = serve("TLSv1.3", NAME_BYTES, OutgoingHandshakeTest::requestNewKeys)) {
            assertEquals("ERR after the handshake", failureOfCall(server));
        }
    }

    @Test
    void encryptedBytesIncludeTheOverheadOfRecords() throws Exception {
        int records = 1000;
        try (var server = serve("TLSv1.3", NAME_BYTES, (client, _) -> {
                    for (int i = 0; i < records; i++) {
                        client.getOutputStream().write('+');
                    }
                });
                var plain = new OutgoingSocket()) {
            plain.connect(server.getLocalSocketAddress());

            plain.startTls(tls, HOST, server.getLocalPort()).in().skipNBytes(records);

            // A header, the byte, its type and an authentication tag (RFC 8446, section 5.2).
            assertTrue(plain.tlsBytesRead() >= records * (5L + 1 + 1 + 16));
        }
    }

    @Test
    void closeDoesNotWaitForAServerThatDoesNotRead() throws Exception {
        var testEnded = new CompletableFuture<Boolean>();
        try (var server = serve("TLSv1.3", NAME_BYTES, (_, _) -> testEnded.join());
                var plain = new OutgoingSocket()) {
            plain.connect(server.getLocalSocketAddress());
            var streams = plain.startTls(tls, HOST, server.getLocalPort());
            var writer = Thread.startVirtualThread(() ->
                    assertThrows(IOException.class, () -> streams.out().write(new byte[32 << 20])));
            Await.until("the socket is full", () -> writer.getState() == Thread.State.WAITING);

            assertTimeoutPreemptively(Duration.ofSeconds(20), streams::close);
        } finally {
            testEnded.complete(true);
        }
    }

    @Test
    void aRenegotiationIsRefused() throws Exception {
        try (var server = serve("TLSv1.2", NAME_BYTES, (client, _) -> client.startHandshake())) {
            assertThrows(IOException.class, () -> readOverSocket(server));
            assertNotEquals("ERR after the handshake", failureOfCall(server));
        }
    }

    /// Waits for the answer, so that the client has no reason to close the connection for unsent ones.
    private static void requestNewKeys(SSLSocket client, Socket plain) throws IOException {
        client.startHandshake();
        plain.getInputStream().skipNBytes(KEY_UPDATE_BYTES);
    }

    private String readOverSocket(ServerSocket server) throws IOException {
        return readOverSocket(server, REPLY.length());
    }

    private String readOverSocket(ServerSocket server, int bytes) throws IOException {
        try (var plain = new OutgoingSocket()) {
            plain.connect(server.getLocalSocketAddress());
            plain.setSoTimeout(60_000);
            var in = plain.startTls(tls, HOST, server.getLocalPort()).in();
            return new String(in.readNBytes(bytes), StandardCharsets.UTF_8);
        }
    }

    private String failureOfCall(ServerSocket server) throws IOException {
        var channel = new PeerChannels(() -> new PeerLogin("", "", ""), () -> tls)
                .builderFor(HOST, server.getLocalPort())
                .build();
        try {
            return PeerErrors.describe(assertThrows(
                    StatusRuntimeException.class,
                    () -> PeersGrpc.newBlockingStub(channel).group(GroupRequest.getDefaultInstance())));
        } finally {
            channel.shutdownNow();
        }
    }

    private static JdkSslContext client(String... protocols) throws IOException {
        return (JdkSslContext) SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .protocols(protocols)
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm("")
                .build();
    }

    /// What the server does between the handshake and its reply.
    private interface Prelude {
        void run(SSLSocket client, Socket plain) throws IOException;
    }

    private ServerSocket serve(String protocol, int bytes) throws Exception {
        return serve(protocol, bytes, (_, _) -> {});
    }

    /// A server whose certificate and whose list of authorities each have about this many bytes.
    private ServerSocket serve(String protocol, int bytes, Prelude prelude) throws Exception {
        var own = new TestAuthority(directory, "authority").issueWithManyNames("server", bytes);
        var authorities = new X509Certificate[bytes / NAME_BYTES];
        for (int i = 0; i < authorities.length; i++) {
            authorities[i] = read(new TestAuthority(directory, i + "a".repeat(NAME_BYTES - 20)).certificate());
        }
        var ofServer = (JdkSslContext) SslContextBuilder.forServer(own.privateKey(), read(own.certificate()))
                .sslProvider(SslProvider.JDK)
                .trustManager(authorities)
                .build();
        var server = new ServerSocket(Ports.take(), 1, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().start(() -> reply(server, ofServer.context(), protocol, prelude));
        return server;
    }

    private static void reply(ServerSocket server, SSLContext ofServer, String protocol, Prelude prelude) {
        while (!server.isClosed()) {
            try (var plain = server.accept()) {
                plain.setTcpNoDelay(true);
                var client = (SSLSocket) ofServer.getSocketFactory().createSocket(plain, null, true);
                client.setEnabledProtocols(new String[] {protocol});
                client.setWantClientAuth(true);
                client.startHandshake();
                prelude.run(client, plain);
                client.getOutputStream().write(REPLY.getBytes(StandardCharsets.UTF_8));
                plain.getInputStream().readAllBytes();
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
