package io.redpoll.chaos.container;

import io.redpoll.testing.ReplyReader;
import io.redpoll.testing.RespCommands;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// The connections of an [Attack] to one port, which are closed together.
final class Sockets implements AutoCloseable {
    private static final int TIMEOUT_MS = 3_000;

    private final InetSocketAddress address;
    private final List<Socket> sockets = new ArrayList<>();

    Sockets(String host, int port) {
        address = new InetSocketAddress(host, port);
    }

    Socket open() throws IOException {
        var socket = new Socket();
        sockets.add(socket);
        socket.setSoTimeout(TIMEOUT_MS);
        socket.setTcpNoDelay(true);
        socket.setSoLinger(true, 0); // so that thousands of closed connections do not use up the local ports
        socket.connect(address, TIMEOUT_MS);
        return socket;
    }

    /// Sends a command, and does not read its reply.
    ///
    /// @param words in Latin-1; a list stands for its elements
    static void send(Socket socket, Object... words) throws IOException {
        var all = new ArrayList<Object>();
        for (var word : words) {
            all.addAll(word instanceof List<?> list ? list : List.of(word));
        }
        var command = RespCommands.encodeWords(
                all.stream().map(word -> latin(word.toString())).toList());
        socket.getOutputStream().write(command);
    }

    /// Like [#send], and waits for the reply. No other reply may be under way.
    static void ask(Socket socket, Object... words) throws IOException {
        send(socket, words);
        ReplyReader.skipReply(new BufferedInputStream(socket.getInputStream()));
    }

    static byte[] latin(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    @Override
    public void close() throws IOException {
        for (var socket : sockets) {
            socket.close();
        }
    }
}
