package io.redpoll.platform.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.handler.ssl.JdkSslContext;
import io.redpoll.testing.TestAuthority;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JdkSessionsTest {
    private SSLContext server;
    private SSLContext client;

    @BeforeEach
    void configure(@TempDir Path directory) throws Exception {
        var authority = new TestAuthority(directory, "authority");
        var own = authority.issue("server");
        var config = new TlsConfig(
                0,
                own.certificate().toString(),
                own.key().toString(),
                "",
                "",
                "",
                "",
                authority.certificate().toString(),
                "",
                TlsConfig.Clients.YES,
                TlsConfig.ClientName.OFF,
                List.of("TLSv1.2", "TLSv1.3"),
                "",
                "TLS_AES_128_GCM_SHA256",
                false,
                true,
                20_480,
                300,
                false);
        var certificates = TlsFiles.readPeerCertificates(config);
        server = ((JdkSslContext) TlsFiles.createServerContext(config, certificates)).context();
        client = TlsFiles.createOutgoingContext(config, certificates).context();
    }

    @Test
    void clientSessionIsCachedInsteadOfSentAsATicket() throws Exception {
        connect("TLSv1.2");

        assertEquals(
                1, Collections.list(server.getServerSessionContext().getIds()).size());
    }

    /// Returns when the client has read all that the server has sent.
    private void connect(String protocol) throws Exception {
        var loopback = InetAddress.getLoopbackAddress();
        try (var listener = server.getServerSocketFactory().createServerSocket(0, 1, loopback);
                var socket = (SSLSocket) client.getSocketFactory().createSocket(loopback, listener.getLocalPort())) {
            var served = new FutureTask<>(() -> {
                try (var accepted = listener.accept()) {
                    accepted.getOutputStream().write(1);
                    return accepted.getInputStream().read();
                }
            });
            Thread.ofVirtual().start(served);
            socket.setEnabledProtocols(new String[] {protocol});
            assertEquals(1, socket.getInputStream().read());
            socket.getOutputStream().write(2);
            assertEquals(2, served.get());
        }
    }
}
