package io.redpoll.proto.resp;

import io.redpoll.platform.net.HostLookups;
import io.redpoll.platform.net.OutgoingSocket;
import io.redpoll.proto.cluster.HostAndPort;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;

/// A blocking connection to a server's port for clients. One thread reads; any thread may [#send] and close.
public final class RespClient implements AutoCloseable {
    /// Prepares a connected socket, for instance by starting TLS.
    @FunctionalInterface
    public interface Handshake {
        OutgoingSocket.Streams run(OutgoingSocket connectedSocket, String host, int port) throws IOException;
    }

    /// The sizes of a connection's buffers on the heap.
    ///
    /// @param outputBytes 0 if only [#send] is used, which needs no buffer
    public record Buffers(int inputBytes, int outputBytes) {}

    private final Socket socket;
    private final InputStream in;
    private final OutputStream out;
    private final ReplyReader replyReader;

    /// A client on streams that are connected already.
    ///
    /// @param socket gets the timeouts, and is closed with the client
    public RespClient(Socket socket, InputStream in, OutputStream out, Buffers bufferSizes) {
        this.socket = socket;
        this.in = new BufferedInputStream(in, bufferSizes.inputBytes);
        this.out = bufferSizes.outputBytes == 0 ? out : new BufferedOutputStream(out, bufferSizes.outputBytes);
        this.replyReader = new ReplyReader(this.in);
    }

    /// Connects a socket, and closes it if that fails. Another thread can close it to cancel the attempt.
    ///
    /// @param timeoutMs the timeout for the lookup, for connecting, and for each read
    public static RespClient connect(
            OutgoingSocket socket,
            HostLookups lookups,
            HostAndPort serverAddress,
            int timeoutMs,
            Handshake handshake,
            Buffers bufferSizes)
            throws IOException {
        try {
            socket.connect(lookups.resolve(serverAddress.host(), serverAddress.port(), timeoutMs), timeoutMs);
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(timeoutMs);
            var streams = handshake.run(socket, serverAddress.host(), serverAddress.port());
            return new RespClient(socket, streams.in(), streams.out(), bufferSizes);
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    /// Sends a command at once, in one piece.
    public void send(String... arguments) throws IOException {
        sendRaw(CommandEncoder.encode(arguments));
    }

    /// Like [#send], for bytes that need no encoding.
    public synchronized void sendRaw(byte[] bytes) throws IOException {
        out.write(bytes);
        out.flush();
    }

    /// The stream for [CommandEncoder], to pipeline commands. The caller flushes it, and no other thread may send.
    public OutputStream out() {
        return out;
    }

    public ReplyReader replyReader() {
        return replyReader;
    }

    /// The data after the last reply, such as an RDB file.
    public InputStream in() {
        return in;
    }

    /// Sets the time without data after which reading fails.
    public void setTimeoutMs(int timeoutMs) throws IOException {
        socket.setSoTimeout(timeoutMs);
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is closed even if this fails.
        }
    }
}
