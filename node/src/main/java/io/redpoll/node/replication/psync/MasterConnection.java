package io.redpoll.node.replication.psync;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.shard.Master;
import io.redpoll.node.tls.TlsContext;
import io.redpoll.platform.bytes.LosslessUtf8;
import io.redpoll.platform.net.HostLookups;
import io.redpoll.platform.net.OutgoingSocket;
import io.redpoll.proto.resp.SnapshotTransfer;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;

/// The connection of a replica to its master's port for clients.
///
/// One thread reads; any thread may send and close.
final class MasterConnection implements AutoCloseable {

    private static final int BUFFER_BYTES = 64 << 10;

    private final Socket plain;
    private final OutgoingSocket.Streams streams;
    private final InputStream in;

    /// Connects, and logs in if there is a password (`masteruser`, `masterauth`).
    ///
    /// @param plain a socket that is not connected yet; another thread can close it to cancel the attempt
    /// @param tls encrypts the connection if `tls-replication` is on
    /// @param timeoutMs the timeout for connecting and for each reply
    MasterConnection(OutgoingSocket plain, Master master, ReplicationConfig config, TlsContext tls, int timeoutMs)
            throws IOException {
        this.plain = plain;
        try {
            plain.connect(HostLookups.MEMBERS.resolve(master.host(), master.port(), timeoutMs), timeoutMs);
            plain.setTcpNoDelay(true);
            plain.setSoTimeout(timeoutMs);
            streams = tls.toServer(plain, master.host(), master.port());
            in = new BufferedInputStream(streams.in(), BUFFER_BYTES);
            login(config);
        } catch (IOException | RuntimeException e) {
            plain.close();
            throw e;
        }
    }

    private void login(ReplicationConfig config) throws IOException {
        if (config.masterPassword().isEmpty()) {
            return;
        }
        var reply = config.masterUser().isEmpty()
                ? ask("AUTH", config.masterPassword())
                : ask("AUTH", config.masterUser(), config.masterPassword());
        if (reply.startsWith("-")) {
            throw new IOException(
                    "Unable to AUTH to MASTER: " + reply.substring(1)); // operators search the log for these words
        }
    }

    /// Sends a command and returns the reply, which is one line.
    String ask(String... words) throws IOException {
        send(words);
        return SnapshotTransfer.line(in);
    }

    void send(String... words) throws IOException {
        var command = new ByteArrayOutputStream();
        command.writeBytes(("*" + words.length + "\r\n").getBytes(UTF_8));
        for (var word : words) {
            var bytes = LosslessUtf8.encode(word);
            command.writeBytes(("$" + bytes.length + "\r\n").getBytes(UTF_8));
            command.writeBytes(bytes);
            command.writeBytes("\r\n".getBytes(UTF_8));
        }
        send(command.toByteArray());
    }

    /// Sends a heartbeat: an empty line, which is not a command.
    void sendSignOfLife() throws IOException {
        send("\n".getBytes(UTF_8));
    }

    private synchronized void send(byte[] bytes) throws IOException {
        streams.out().write(bytes);
    }

    /// The data from the master.
    InputStream in() {
        return in;
    }

    /// @param timeoutMs after this time without data, reading fails
    void timeoutMs(int timeoutMs) throws IOException {
        plain.setSoTimeout(timeoutMs);
    }

    @Override
    public void close() {
        try {
            streams.close();
        } catch (IOException e) {
            // The socket is closed even if this fails.
        }
    }
}
