package io.redpoll.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/// The port for clients of a fake node or sentinel, on loopback. After UPGRADE, it forwards a connection to an ordinary
/// gRPC server.
public final class FakeClientPort implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket();
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final int grpcPort;
    private final Function<List<String>, String> replyForCommand;

    /// Accepts every login, and replies with OK to all commands.
    public FakeClientPort(int port, int grpcPort) throws IOException {
        this(port, grpcPort, command -> "+OK\r\n");
    }

    /// @param replyForCommand returns the RESP for each command except UPGRADE; called by one thread for each
    ///     connection
    public FakeClientPort(int port, int grpcPort, Function<List<String>, String> replyForCommand) throws IOException {
        this.grpcPort = grpcPort;
        this.replyForCommand = replyForCommand;
        listener.setReuseAddress(true);
        listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        Thread.startVirtualThread(this::acceptConnections);
    }

    private void acceptConnections() {
        try {
            while (true) {
                var client = listener.accept();
                Thread.startVirtualThread(() -> serve(client));
            }
        } catch (IOException closed) {
            // The test has closed the port.
        }
    }

    private void serve(Socket client) {
        sockets.add(client);
        try (client) {
            client.setTcpNoDelay(true);
            var in = new BufferedInputStream(client.getInputStream());
            var commands = new ReplyReader(in, UTF_8);
            while (!listener.isClosed()) {
                var command = commands.read().items().stream().map(Reply::text).toList();
                if (command.getFirst().equals("UPGRADE")) {
                    forwardToGrpc(client, in);
                    return;
                }
                client.getOutputStream().write(replyForCommand.apply(command).getBytes(UTF_8));
            }
        } catch (IOException closed) {
            // One side has closed the connection.
        } finally {
            sockets.remove(client);
        }
    }

    private void forwardToGrpc(Socket client, InputStream in) throws IOException {
        try (var server = new Socket(InetAddress.getLoopbackAddress(), grpcPort)) {
            server.setTcpNoDelay(true);
            client.getOutputStream().write("+OK\r\n".getBytes(UTF_8));
            Thread.startVirtualThread(() -> {
                try (client) {
                    server.getInputStream().transferTo(client.getOutputStream());
                } catch (IOException closed) {
                    // One side has closed the connection.
                }
            });
            in.transferTo(server.getOutputStream());
        }
    }

    /// Closes the port and all its connections.
    @Override
    public void close() throws IOException {
        listener.close();
        for (var socket : sockets) {
            socket.close();
        }
    }
}
