package io.redpoll.node.replication.psync;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.shard.Master;
import io.redpoll.platform.net.HostLookups;
import io.redpoll.platform.net.OutgoingSocket;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.resp.CommandEncoder;
import io.redpoll.proto.resp.RespClient;
import io.redpoll.proto.resp.SnapshotTransfer;
import java.io.IOException;
import java.io.InputStream;

/// The connection of a replica to its master's port for clients.
///
/// One thread reads; any thread may send and close.
final class MasterConnection implements AutoCloseable {
    private static final RespClient.Buffers BUFFERS = new RespClient.Buffers(64 << 10, 0);

    private final RespClient client;

    /// Connects, and logs in if there is a password (`masteruser`, `masterauth`).
    ///
    /// @param plain a socket that is not connected yet; another thread can close it to cancel the attempt
    /// @param tls encrypts the connection if `tls-replication` is on
    /// @param timeoutMs the timeout for connecting and for each reply
    MasterConnection(OutgoingSocket plain, Master master, ReplicationConfig config, TlsContext tls, int timeoutMs)
            throws IOException {
        var address = new HostAndPort(master.host(), master.port());
        client = RespClient.connect(plain, HostLookups.MEMBERS, address, timeoutMs, tls::toServer, BUFFERS);
        try {
            login(config);
        } catch (IOException | RuntimeException e) {
            client.close();
            throw e;
        }
    }

    private void login(ReplicationConfig config) throws IOException {
        if (config.masterPassword().isEmpty()) {
            return;
        }
        var reply = ask(CommandEncoder.auth(config.masterUser(), config.masterPassword()));
        if (reply.startsWith("-")) {
            throw new IOException(
                    "Unable to AUTH to MASTER: " + reply.substring(1)); // operators search the log for these words
        }
    }

    /// Sends a command and returns the reply, which is one line.
    String ask(String... words) throws IOException {
        send(words);
        return SnapshotTransfer.line(client.in());
    }

    void send(String... words) throws IOException {
        client.send(words);
    }

    /// Sends a heartbeat: an empty line, which is not a command.
    void sendSignOfLife() throws IOException {
        client.sendRaw("\n".getBytes(UTF_8));
    }

    /// The data from the master.
    InputStream in() {
        return client.in();
    }

    /// @param timeoutMs after this time without data, reading fails
    void timeoutMs(int timeoutMs) throws IOException {
        client.timeoutMs(timeoutMs);
    }

    @Override
    public void close() {
        client.close();
    }
}
