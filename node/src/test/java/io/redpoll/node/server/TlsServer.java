package io.redpoll.node.server;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/// A node with a TLS port, the authority of its certificate, and clients for it.
final class TlsServer implements AutoCloseable {
    final TestAuthority authority;
    final Node node;

    /// @param directory the directory for the certificates
    /// @param directives additional directives; they override the default ones for TLS
    TlsServer(Path directory, String... directives) {
        authority = new TestAuthority(directory, "authority");
        var server = authority.issue("server");
        var tls = Stream.of(
                "--tls-port",
                Integer.toString(Ports.take()),
                "--tls-cert-file",
                server.certificate().toString(),
                "--tls-key-file",
                server.key().toString(),
                "--tls-ca-cert-file",
                authority.certificate().toString());
        node = TestServers.start(Stream.concat(tls, Arrays.stream(directives)).toArray(String[]::new));
    }

    int port() {
        return node.tlsPort();
    }

    /// The TLS settings of a client with a certificate of this authority.
    SSLContext client() {
        return authority.clientContext(authority.issue("client"));
    }

    /// A client over the port without TLS.
    RespClient operator() throws IOException {
        return new RespClient(node.port());
    }

    RespClient connect(SSLContext client, String... protocols) throws IOException {
        return new RespClient(socket(client, protocols));
    }

    /// @param protocols such as `TLSv1.3`; none for the JDK's defaults
    SSLSocket socket(SSLContext client, String... protocols) throws IOException {
        var socket = (SSLSocket) client.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port());
        if (protocols.length > 0) {
            socket.setEnabledProtocols(protocols);
        }
        return socket;
    }

    /// The reply to PING; `(closed)` if the handshake fails.
    String ping(@Nullable SSLContext client, String... protocols) {
        try (var peer = client == null ? new RespClient(port()) : connect(client, protocols)) {
            return peer.ask("PING");
        } catch (IOException e) {
            return "(closed)";
        }
    }

    @Override
    public void close() {
        node.close();
    }
}
