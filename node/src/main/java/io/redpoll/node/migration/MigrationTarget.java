package io.redpoll.node.migration;

import io.netty.buffer.ByteBuf;
import io.redpoll.platform.net.HostLookups;
import io.redpoll.platform.net.OutgoingSocket;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.resp.CommandEncoder;
import io.redpoll.proto.resp.RespClient;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import jdk.net.ExtendedSocketOptions;

/// A connection to the server that keys move to. Blocks, and is used by one thread at a time.
final class MigrationTarget implements AutoCloseable {
    /// No database was selected yet, or it is unknown which one.
    static final int NONE = -1;

    /// The approximate heap memory of a connection, with its buffers and TLS.
    static final int HEAP_BYTES = 112 << 10;

    /// After a reset of the other machine, only a probe shows that the connection has ended. Unanswered probes prove
    /// nothing, so there are as many as Linux allows.
    private static final int KEEP_ALIVE_SECONDS = 5;

    private static final int KEEP_ALIVE_PROBES = 127;

    private static final int LINE_BYTES_MAX = 4096;
    private static final int PART_BYTES = 1 << 20;
    private static final RespClient.Buffers BUFFERS = new RespClient.Buffers(8 << 10, 64 << 10);

    /// The connection below TLS, if there is TLS.
    private final Socket plain;

    private final RespClient client;
    private final ScheduledExecutorService timer;
    private long timeoutMs;
    private int database = NONE;
    private boolean reading;
    private volatile long usedAtNs;

    private MigrationTarget(Socket plain, RespClient client, long timeoutMs, ScheduledExecutorService timer) {
        this.plain = plain;
        this.client = client;
        this.timeoutMs = timeoutMs;
        this.timer = timer;
    }

    /// @param timer ends a write if the other server stops reading
    static MigrationTarget connect(HostAndPort address, TlsContext tls, long timeoutMs, ScheduledExecutorService timer)
            throws IOException {
        var socket = new OutgoingSocket();
        try {
            socket.limitReceiveBuffer();
            socket.setKeepAlive(true);
            socket.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, KEEP_ALIVE_SECONDS);
            socket.setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, KEEP_ALIVE_SECONDS);
            socket.setOption(ExtendedSocketOptions.TCP_KEEPCOUNT, KEEP_ALIVE_PROBES);
            var client = RespClient.connect(
                    socket, HostLookups.UNTRUSTED_HOSTS, address, (int) timeoutMs, tls::encryptIfConfigured, BUFFERS);
            return new MigrationTarget(socket, client, timeoutMs, timer);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /// Sets how long each step may take.
    void timeoutMs(long milliseconds) throws IOException {
        timeoutMs = milliseconds;
        client.setTimeoutMs((int) milliseconds);
    }

    int database() {
        return database;
    }

    void database(int chosen) {
        database = chosen;
    }

    /// Whether the last step was a read.
    boolean isReading() {
        return reading;
    }

    long usedAtNs() {
        return usedAtNs;
    }

    void usedNow() {
        usedAtNs = System.nanoTime();
    }

    /// Sends a command, at the latest with the next [#read()].
    void send(List<byte[]> words) throws IOException {
        reading = false;
        var guard = guard();
        try {
            CommandEncoder.write(client.out(), words);
        } finally {
            guard.cancel(false);
        }
    }

    /// Sends a command that has one large argument. The timeout applies to each part of that argument.
    ///
    /// @param word the large argument, encoded as a bulk string with its length prefix; the caller keeps ownership
    void send(List<byte[]> before, ByteBuf word, List<byte[]> behind) throws IOException {
        reading = false;
        var out = client.out();
        int end = word.writerIndex();
        for (int at = word.readerIndex(), length; at < end; at += length) {
            length = Math.min(PART_BYTES, end - at);
            var guard = guard();
            try {
                if (at == word.readerIndex()) {
                    CommandEncoder.writeLine(out, "*" + (before.size() + 1 + behind.size()));
                    CommandEncoder.writeArguments(out, before);
                }
                word.getBytes(at, out, length);
                if (at + length == end) {
                    CommandEncoder.writeArguments(out, behind);
                }
            } finally {
                guard.cancel(false);
            }
        }
    }

    private ScheduledFuture<?> guard() {
        return timer.schedule(this::endOutput, timeoutMs, TimeUnit.MILLISECONDS);
    }

    /// The next reply, which is one line.
    String read() throws IOException {
        var guard = guard();
        try {
            client.out().flush();
            reading = true;
            return client.replyReader().readLine(LINE_BYTES_MAX);
        } finally {
            guard.cancel(false);
        }
    }

    /// Ends a write in progress, and lets all later ones fail.
    private void endOutput() {
        try {
            plain.shutdownOutput();
        } catch (IOException alreadyEnded) {
            return;
        }
    }

    /// Stops sending, and waits until the other server has closed the connection. By then it has run or dropped every
    /// command that was sent. Replies are dropped.
    ///
    /// @return false if the connection is still open after this time, or after some replies
    boolean awaitEnd(int milliseconds) {
        endOutput();
        try {
            plain.setSoTimeout(milliseconds);
            return plain.getInputStream().read(new byte[LINE_BYTES_MAX]) < 0;
        } catch (SocketTimeoutException silent) {
            return false;
        } catch (IOException reset) {
            return true;
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
