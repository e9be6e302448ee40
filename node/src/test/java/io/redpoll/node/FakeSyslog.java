package io.redpoll.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The socket of a syslog daemon that reads only when the test asks.
final class FakeSyslog implements AutoCloseable {
    private final Path path;
    private final Socket socket;
    private final ByteBuffer datagram = ByteBuffer.allocateDirect(64 << 10);

    FakeSyslog(Path path) throws IOException {
        this.path = path;
        Epoll.ensureAvailability();
        socket = Socket.newSocketDomainDgram();
        socket.bind(new DomainSocketAddress(path.toString()));
    }

    /// The messages that have arrived since the last call.
    List<String> takeMessages() throws IOException {
        var messages = new ArrayList<String>();
        for (int bytes = receive(); bytes > 0; bytes = receive()) {
            messages.add(UTF_8.decode(datagram.slice(0, bytes)).toString());
        }
        return messages;
    }

    private int receive() throws IOException {
        return socket.recv(datagram, 0, datagram.capacity());
    }

    @Override
    public void close() throws IOException {
        socket.close();
        Files.delete(path);
    }
}
