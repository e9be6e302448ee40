package io.redpoll.platform.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Ports;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class HttpPortTest {
    @Test
    void oldestUnreadPageIsDropped() throws IOException {
        var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), Ports.take());
        var page = new HttpPort.Page("text/plain", "x".repeat(16 << 20));
        try (var port = new HttpPort(address, null)) {
            port.addPage("/", HttpPort.Login.NONE, _ -> page);
            try (var slow = request(address)) {
                assertEquals('H', slow.getInputStream().read());
                for (int i = 0; i < 5; i++) {
                    try (var fast = request(address)) {
                        assertTrue(readAll(fast) > page.body().length);
                    }
                }
                assertTrue(readAll(slow) < page.body().length);
            }
        }
    }

    private static Socket request(InetSocketAddress address) throws IOException {
        var socket = new Socket(address.getAddress(), address.getPort());
        socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private static long readAll(Socket socket) throws IOException {
        return socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    }
}
