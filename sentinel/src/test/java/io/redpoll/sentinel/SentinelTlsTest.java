package io.redpoll.sentinel;

import io.redpoll.sentinel.event.SentinelLog;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.ZoneId;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A sentinel that only has a TLS port for clients.
@Tag("slow")
class SentinelTlsTest {
    private static final int PORT = Ports.take();

    @TempDir
    Path directory;

    private TestAuthority authority;
    private Sentinel sentinel;

    @BeforeEach
    void start() throws Exception {
        authority = new TestAuthority(directory, "authority");
        var own = authority.issue("sentinel");
        var config = SentinelConfigs.of("--port 0 --tls-port " + PORT
                + " --tls-cert-file " + own.certificate()
                + " --tls-key-file " + own.key()
                + " --tls-ca-cert-file " + authority.certificate()
                + " --dir " + directory
                + " --sentinel monitor mymaster 127.0.0.1 6379 1");
        sentinel = new Sentinel(config, new SentinelLog(System.out, Clock.system(ZoneId.systemDefault())));
    }

    @AfterEach
    void stop() throws IOException {
        sentinel.close();
    }

    @Test
    void clientsWithACertificateGetTheMasterAddress() throws IOException {
        try (var client = new RespClient(socket(authority.clientContext(authority.issue("client"))))) {
            Await.until(
                    "the master is known",
                    () -> client.ask("SENTINEL get-master-addr-by-name mymaster")
                            .equals("[$127.0.0.1, $6379]"));
        }
    }

    @Test
    @Rotates
    void aRenewedCertificateIsUsed() throws IOException {
        var client = authority.clientContext(authority.issue("client"));
        var first = certificate(client);
        authority.issue("sentinel");
        Await.until("the new certificate is shown", () -> !certificate(client).equals(first));
    }

    private static X509Certificate certificate(SSLContext client) throws IOException {
        try (var socket = socket(client)) {
            return (X509Certificate) socket.getSession().getPeerCertificates()[0];
        }
    }

    private static SSLSocket socket(SSLContext client) throws IOException {
        return (SSLSocket) client.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), PORT);
    }
}
