package io.redpoll.platform.net;

import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import org.junit.jupiter.api.Test;

class OutgoingSocketTest {
    @Test
    void socketClosesWithATcpReset() throws IOException {
        try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var socket = new OutgoingSocket();
            socket.connect(listener.getLocalSocketAddress());
            try (var accepted = listener.accept()) {
                socket.close();

                assertThrows(SocketException.class, accepted.getInputStream()::read);
            }
        }
    }
}
