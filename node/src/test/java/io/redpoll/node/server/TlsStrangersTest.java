package io.redpoll.node.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufAllocatorMetricProvider;
import io.netty.util.ResourceLeakDetector;
import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.testing.Need;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.Seed;
import io.redpoll.testing.TestAuthority;
import io.redpoll.testing.Tier;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Unauthenticated clients may send any data before, during and after the handshake.
class TlsStrangersTest {
    private static final int ROUNDS = Tier.current().pick(200, 200, 20_000);

    @TempDir
    Path directory;

    @Test
    void invalidBytesDoNotAffectOtherClients() throws Exception {
        long seed = Seed.get();
        var random = new Random(seed);
        var level = ResourceLeakDetector.getLevel();
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.PARANOID);
        try (var server = new TlsServer(directory);
                var friend = server.connect(server.client());
                var log = new LogWatch()) {
            assertEquals("+PONG", friend.ask("PING"));
            var client = server.client();
            var hello = hello(client.createSSLEngine("localhost", server.port()));
            for (int round = 0; round < ROUNDS; round++) {
                if (round % 50 == 0) {
                    sendAfterHandshake(server, random);
                } else {
                    send(server.port(), random.nextInt(5) == 0 ? bytes(random, 2000) : changed(hello, random));
                }
            }
            assertEquals("+PONG", friend.ask("PING"));
            assertEquals("+PONG", server.ping(client));
            System.gc(); // Netty reports a leaked buffer when the next one is allocated
            assertEquals("+PONG", server.ping(client));
            assertEquals("", log.exceptions(), "seed " + seed);
            assertEquals(
                    List.of(),
                    log.messages().stream().filter(TlsStrangersTest::isLeak).toList(),
                    "seed " + seed);
        } finally {
            ResourceLeakDetector.setLevel(level);
        }
    }

    /// Whether a log message reports a buffer leak in this test. Such messages list the accesses to the buffer,
    /// because this test tracks all buffers. Leaks of other nodes in this process are ignored: they may have
    /// stopped with open connections.
    private static boolean isLeak(String message) {
        return message.startsWith("LEAK")
                && message.contains("#1:")
                && (message.contains("handler.ssl") || message.contains("node.tls"));
    }

    /// The ClientHello, the first message of a TLS client.
    private static byte[] hello(SSLEngine engine) throws IOException {
        engine.setUseClientMode(true);
        var bytes = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), bytes);
        return Arrays.copyOf(bytes.array(), bytes.position());
    }

    private static byte[] bytes(Random random, int lengthMax) {
        var bytes = new byte[random.nextInt(lengthMax)];
        random.nextBytes(bytes);
        return bytes;
    }

    /// The message with some changed bytes, truncated, or with additional bytes.
    private static byte[] changed(byte[] hello, Random random) {
        var changed = random.nextInt(3) == 0 ? Arrays.copyOf(hello, random.nextInt(2 * hello.length)) : hello.clone();
        for (int i = random.nextInt(4); i > 0 && changed.length > 0; i--) {
            // Most lengths and types are near the start.
            int at = random.nextInt(random.nextBoolean() ? Math.min(60, changed.length) : changed.length);
            changed[at] = (byte) random.nextInt();
        }
        return changed;
    }

    /// Returns when the server has closed the connection.
    private static void send(int port, byte[] bytes) throws IOException {
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream().write(bytes);
            socket.shutdownOutput();
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (IOException reset) {
            assertTrue(reset.getMessage() != null, "the server may close it while bytes are on their way");
        }
    }

    private static void sendAfterHandshake(TlsServer server, Random random) throws IOException {
        var context = server.authority.clientContext(server.authority.issue("client"));
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
                var encrypted = (SSLSocket)
                        context.getSocketFactory().createSocket(socket, "localhost", server.port(), false)) {
            assertEquals("+PONG", new RespClient(encrypted).ask("PING"));
            socket.getOutputStream().write(bytes(random, 2000));
            socket.shutdownOutput();
            drain(socket.getInputStream());
        }
    }

    private static void drain(InputStream in) {
        try {
            in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException reset) {
            assertTrue(reset.getMessage() != null, "the server may close it while bytes are on their way");
        }
    }

    /// TLS 1.0 and 1.1 are refused unless `tls-protocols` enables them. The test sends a TLS 1.2 hello with a changed
    /// version number.
    @Test
    void oldTlsVersionIsRefused() throws Exception {
        try (var server = new TlsServer(directory)) {
            var engine = server.client().createSSLEngine();
            engine.setEnabledProtocols(new String[] {"TLSv1.2"});
            var hello = hello(engine);
            offerTls10(hello);
            try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
                socket.getOutputStream().write(hello);
                var alert = socket.getInputStream().readNBytes(7);
                assertEquals(21, alert[0]);
                assertEquals(70, alert[6], "protocol_version");
                assertEquals(-1, socket.getInputStream().read());
            }
        }
    }

    /// Changes the version in the header, and in the extension that lists versions: 3.3 means TLS 1.2, 3.1 means TLS
    /// 1.0.
    private static void offerTls10(byte[] hello) {
        hello[10] = 1;
        var versions = new byte[] {0, 43, 0, 3, 2, 3, 3};
        for (int i = 0; i <= hello.length - versions.length; i++) {
            if (Arrays.equals(hello, i, i + versions.length, versions, 0, versions.length)) {
                hello[i + versions.length - 1] = 1;
            }
        }
    }

    /// An incomplete hello keeps a buffer of its own size, not the read buffer of the event loop.
    @ParameterizedTest
    @ValueSource(strings = {"TLS_AES_256_GCM_SHA384", ""})
    void unfinishedHandshakesTakeLittleMemory(String suites) throws Exception {
        int count = 1000;
        try (var server = new TlsServer(directory, "--tls-ciphersuites", suites, "--tls-auth-clients", "no")) {
            var hello = hello(server.client().createSSLEngine());
            assertEquals("+PONG", server.ping(server.client()));
            var sockets = new ArrayList<Socket>();
            var memory = ((ByteBufAllocatorMetricProvider) ByteBufAllocator.DEFAULT).metric();
            long before = memory.usedDirectMemory();
            for (int i = 0; i < count; i++) {
                var socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
                sockets.add(socket);
                socket.getOutputStream().write(hello, 0, hello.length / 2);
            }
            assertEquals("+PONG", server.ping(server.client()));
            long bytes = memory.usedDirectMemory() - before;
            assertTrue(bytes < count * 16L * 1024, bytes + " bytes");
            for (var socket : sockets) {
                socket.close();
            }
        }
    }

    /// The JDK keeps each request for new keys, so commands in between do not reset the limit.
    @Test
    void jdkEngineLimitsPostHandshakeMessages() throws IOException {
        try (var server = new TlsServer(directory, "--tls-ciphersuites", "TLS_AES_256_GCM_SHA384");
                var socket = (SSLSocket) server.client().getSocketFactory().createSocket("localhost", server.port())) {
            var client = new RespClient(socket);
            for (int i = 0; i < 90; i++) {
                socket.startHandshake();
                assertEquals("+PONG", client.ask("PING"));
            }
            assertThrows(IOException.class, () -> {
                for (int i = 0; i < 100; i++) {
                    socket.startHandshake();
                    if (client.ask("PING").equals("(closed)")) {
                        throw new EOFException();
                    }
                }
            });
        }
    }

    /// A closed engine consumes nothing, and gRPC's handler delays the close of a connection with a call.
    @Test
    void bytesAfterCloseNotifyEndAPeersConnection() throws IOException {
        try (var server = new TlsServer(directory, "--tls-ciphersuites", "TLS_AES_256_GCM_SHA384");
                var plain = new Socket(InetAddress.getLoopbackAddress(), server.port());
                var encrypted =
                        server.client().getSocketFactory().createSocket(plain, "localhost", server.port(), false)) {
            assertEquals("+OK", new RespClient(encrypted).ask("UPGRADE"));
            encrypted.getOutputStream().write(startOfAWatchCall());

            assertBytesAfterCloseNotifyEnd(encrypted, plain);
        }
    }

    @Test
    void bytesAfterCloseNotifyEndAConnectionToTheHttpsPort() throws IOException {
        int port = Ports.take();
        try (var server = new TlsServer(directory, "--metrics-port", Integer.toString(port), "--metrics-tls", "yes");
                var plain = new Socket(InetAddress.getLoopbackAddress(), port);
                var encrypted = server.client().getSocketFactory().createSocket(plain, "localhost", port, false)) {
            ((SSLSocket) encrypted).startHandshake();

            assertBytesAfterCloseNotifyEnd(encrypted, plain);
        }
    }

    @Test
    void bytesAfterCloseNotifyEndAConnectionToAMaster() throws IOException {
        try (var master = new ServerSocket(Ports.take(), 1, InetAddress.getLoopbackAddress());
                var replica = new TlsServer(
                        directory, "--tls-replication", "yes", "--replicaof", "127.0.0.1 " + master.getLocalPort());
                var plain = master.accept();
                var encrypted = replica.client().getSocketFactory().createSocket(plain, null, false)) {
            ((SSLSocket) encrypted).startHandshake();

            assertBytesAfterCloseNotifyEnd(encrypted, plain);
        }
    }

    private static void assertBytesAfterCloseNotifyEnd(Socket encrypted, Socket plain) throws IOException {
        encrypted.shutdownOutput();
        var record = Arrays.copyOf(new byte[] {23, 3, 3, 0x40, 0}, 5 + 0x4000);
        assertThrows(IOException.class, () -> {
            for (int i = 0; i < 4096; i++) {
                plain.getOutputStream().write(record);
            }
        });
    }

    /// The JDK would normalize the name, in quadratic time, and only then refuse it for its length.
    @Test
    @Needs(Need.PROCESS)
    @Rotates
    void serverNameIsNotParsed() throws IOException {
        var authority = new TestAuthority(directory, "authority");
        int port = Ports.take();
        try (var _ = startWithJdkTls(authority, port);
                var socket = (SSLSocket)
                        authority.clientContext(null).getSocketFactory().createSocket("127.0.0.1", port)) {
            var parameters = socket.getSSLParameters();
            parameters.setServerNames(
                    List.of(new SNIServerName(0, "a".repeat(1000).getBytes(ISO_8859_1)) {}));
            socket.setSSLParameters(parameters);

            assertEquals("+PONG", new RespClient(socket).ask("PING"));
        }
    }

    /// The JDK would keep each resumed session as long as the connection that got the first ticket.
    @Test
    @Needs(Need.PROCESS)
    @Rotates
    void jdkEngineDoesNotResumeTls13Sessions() throws IOException {
        var authority = new TestAuthority(directory, "authority");
        var sockets = authority.clientContext(null).getSocketFactory();
        int port = Ports.take();
        try (var _ = startWithJdkTls(authority, port);
                var first = (SSLSocket) sockets.createSocket("127.0.0.1", port);
                var second = (SSLSocket) sockets.createSocket("127.0.0.1", port)) {
            assertEquals("+PONG", new RespClient(first).ask("PING"));
            assertEquals("+PONG", new RespClient(second).ask("PING"));

            // A resumed session has the creation time of the first one.
            assertTrue(
                    second.getSession().getCreationTime() > first.getSession().getCreationTime());
        }
    }

    private NodeProcess startWithJdkTls(TestAuthority authority, int port) throws IOException {
        var own = authority.issue("server");
        var directives =
                "--tls-port %d --tls-auth-clients no --tls-ciphersuites TLS_AES_256_GCM_SHA384 --tls-cert-file %s --tls-key-file %s"
                        .formatted(port, own.certificate(), own.key());
        return NodeProcess.limitedTo(256, directory, directives.split(" "));
    }

    /// The preface of HTTP/2, empty settings, and the headers of a call (RFC 9113; RFC 7541, section 6.2.2).
    private static byte[] startOfAWatchCall() {
        var headers = Stream.of(
                        ":method POST",
                        ":scheme http",
                        ":path /redpoll.shard.Shard/Watch",
                        "content-type application/grpc",
                        "te trailers")
                .map(header -> header.split(" "))
                .map(words -> "\0" + (char) words[0].length() + words[0] + (char) words[1].length() + words[1])
                .collect(Collectors.joining());
        var start = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";
        return (start + "\0\0" + (char) headers.length() + "\1\4\0\0\0\1" + headers).getBytes(ISO_8859_1);
    }

    /// The client completes the handshake and then gets the same DENIED error as without TLS.
    @Test
    void protectedModeAppliesToTls() throws IOException {
        var outside = NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
                .findFirst();
        assumeTrue(outside.isPresent(), "this machine has loopback only");
        try (var server = new TlsServer(directory, "--bind", "* -::*")) {
            var client = server.client().getSocketFactory();
            try (var stranger = new RespClient(client.createSocket(outside.get(), server.port()))) {
                assertTrue(stranger.read().startsWith("-DENIED "));
                assertEquals("(closed)", stranger.read());
            }
            assertEquals("+PONG", server.ping(server.client()));
        }
    }

    @Test
    void clientWithoutCertificateSeesNothing() throws IOException {
        try (var server = new TlsServer(directory);
                var operator = server.operator()) {
            var other = new TestAuthority(directory, "other");
            assertEquals("(closed)", server.ping(server.authority.clientContext(other.issue("stranger"))));
            assertTrue(operator.ask("INFO stats").contains("total_commands_processed:0\\r"));
        }
    }
}
