package io.redpoll.node.server;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsCertificateTest {
    @TempDir
    Path directory;

    private static Certificate certificate(TlsServer server) throws IOException {
        try (var socket = server.socket(server.client())) {
            socket.startHandshake();
            return socket.getSession().getPeerCertificates()[0];
        }
    }

    /// Active clients see no error, whether they stay connected or connect again for each request.
    @Test
    @Rotates
    void certificateIsReplacedUnderLoad() throws Exception {
        try (var server = new TlsServer(directory)) {
            var client = server.client();
            var isOver = new AtomicBoolean();
            var requests = new AtomicLong();
            var failures = new ArrayList<Exception>();
            var threads = new ArrayList<Thread>();
            for (int i = 0; i < 4; i++) {
                boolean isComingAnew = i == 0;
                threads.add(Thread.startVirtualThread(() -> {
                    try {
                        var peer = server.connect(client);
                        while (!isOver.get()) {
                            assertEquals("+PONG", peer.ask("PING"));
                            requests.incrementAndGet();
                            if (isComingAnew) {
                                peer.close();
                                peer = server.connect(client);
                            }
                        }
                        peer.close();
                    } catch (IOException | AssertionError e) {
                        synchronized (failures) {
                            failures.add(new IOException(e));
                        }
                    }
                }));
            }
            for (int round = 0; round < 2; round++) {
                var before = certificate(server);
                server.authority.issue("server");
                Await.until(
                        "new connections see the new certificate",
                        () -> !certificate(server).equals(before));
            }
            long sofar = requests.get();
            Await.until("clients go on", () -> requests.get() > sofar + 100 || !failures.isEmpty());
            isOver.set(true);
            for (var thread : threads) {
                thread.join();
            }
            assertEquals("[]", failures.toString());
        }
    }

    /// The former files are used until the key matches the certificate, and if a file is damaged.
    @Test
    @Needs(TIME)
    void certificateIsNotUsedUntilItsKeyMatches() throws Exception {
        try (var server = new TlsServer(directory);
                var log = new LogWatch()) {
            var before = certificate(server);
            var next = server.authority.issue("next");
            Files.copy(next.certificate(), directory.resolve("server.crt"), StandardCopyOption.REPLACE_EXISTING);
            Await.until("the log says why", () -> log.text().contains("Keeping the former TLS certificate: tls-key"));
            assertEquals(before, certificate(server));
            Files.copy(next.key(), directory.resolve("server.key"), StandardCopyOption.REPLACE_EXISTING);
            Await.until("both are used", () -> !certificate(server).equals(before));
        }
    }
}
