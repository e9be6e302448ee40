package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExtremeSettingsTest {
    @Test
    void clientsConnectWithTheLongestKeepalive() throws IOException {
        try (var node = TestServers.start("--tcp-keepalive", "2147483647");
                var client = new RespClient(node.port())) {
            assertEquals("+PONG", client.ask("PING"));
        }
    }

    @Test
    void bindAddressesAreLimited() throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port())) {
            var reply = client.ask("CONFIG SET bind \"" + "-127.0.0.1 ".repeat(17) + "\"");
            assertTrue(reply.contains("Too many bind addresses"), reply);
        }
    }

    @Test
    void certificateIsNotReadFromADevice(@TempDir Path directory) throws IOException {
        try (var server = new TlsServer(directory, "--enable-protected-configs", "yes");
                var client = server.operator()) {
            var reply = client.ask("CONFIG SET tls-cert-file /dev/null");
            assertTrue(reply.contains("not a regular file"), reply);
        }
    }
}
