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
    static final int UNKNOWN_DATABASE = -1;

    /// The approximate heap memory of a connection, with its buffers and TLS.
    static final int HEAP_BYTES_PER_CONNECTION = 112 << 10;

    /// After a reset of the other machine, only a probe shows that the connection has ended. Unanswered probes prove
    /// nothing, so there are as many as Linux allows.
    private static final int KEEP_ALIVE_SECONDS = 5;

    private static final int KEEP_ALIVE_PROBES = 127;

    private static final int REPLY_LINE_BYTES_MAX = 4096;
    private static final int WRITE_CHUNK_BYTES = 1 << 20;
    private static final RespClient.Buffers CLIENT_BUFFER_SIZES = new RespClient.Buffers(8 << 10, 64 << 10);

    /// The connection below TLS, if there is TLS.
    private final Socket tcpSocket;

    private final RespClient client;
    private final ScheduledExecutorService timer;
    private long timeoutMs;
    private int selectedDatabase = UNKNOWN_DATABASE;
    private boolean wasLastOperationRead;
    private volatile long lastUsedAtNs;

    private MigrationTarget(Socket tcpSocket, RespClient client, long timeoutMs, ScheduledExecutorService timer) {
        this.tcpSocket = tcpSocket;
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
                    socket,
                    HostLookups.FOR_UNTRUSTED_HOSTS,
                    address,
                    (int) timeoutMs,
                    tls::encryptIfConfigured,
                    CLIENT_BUFFER_SIZES);
            return new MigrationTarget(socket, client, timeoutMs, timer);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /// Sets how long each step may take.
    void setTimeoutMs(long milliseconds) throws IOException {
        timeoutMs = milliseconds;
        client.setTimeoutMs((int) milliseconds);
    }

    int selectedDatabase() {
        return selectedDatabase;
    }

    void setSelectedDatabase(int database) {
        selectedDatabase = database;
    }

    /// Whether the last step was a read.
    boolean wasLastOperationRead() {
        return wasLastOperationRead;
    }

    long lastUsedAtNs() {
        return lastUsedAtNs;
    }

    void markUsed() {
        lastUsedAtNs = System.nanoTime();
    }

    /// Sends a command, at the latest with the next [#readReply()].
    void sendCommand(List<byte[]> words) throws IOException {
        wasLastOperationRead = false;
        var writeTimeoutTask = scheduleWriteTimeout();
        try {
            CommandEncoder.write(client.out(), words);
        } finally {
            writeTimeoutTask.cancel(false);
        }
    }

    /// Sends a command that has one large argument. The timeout applies to each part of that argument.
    ///
    /// @param largeArgument the large argument, encoded as a bulk string with its length prefix; the caller keeps
    ///     ownership
    void sendCommand(List<byte[]> argumentsBefore, ByteBuf largeArgument, List<byte[]> argumentsAfter)
            throws IOException {
        wasLastOperationRead = false;
        var out = client.out();
        int endIndex = largeArgument.writerIndex();
        for (int readIndex = largeArgument.readerIndex(), length; readIndex < endIndex; readIndex += length) {
            length = Math.min(WRITE_CHUNK_BYTES, endIndex - readIndex);
            var writeTimeoutTask = scheduleWriteTimeout();
            try {
                if (readIndex == largeArgument.readerIndex()) {
                    CommandEncoder.writeLine(out, "*" + (argumentsBefore.size() + 1 + argumentsAfter.size()));
                    CommandEncoder.writeArguments(out, argumentsBefore);
                }
                largeArgument.getBytes(readIndex, out, length);
                if (readIndex + length == endIndex) {
                    CommandEncoder.writeArguments(out, argumentsAfter);
                }
            } finally {
                writeTimeoutTask.cancel(false);
            }
        }
    }

    private ScheduledFuture<?> scheduleWriteTimeout() {
        return timer.schedule(this::shutdownOutput, timeoutMs, TimeUnit.MILLISECONDS);
    }

    /// The next reply, which is one line.
    String readReply() throws IOException {
        var writeTimeoutTask = scheduleWriteTimeout();
        try {
            client.out().flush();
            wasLastOperationRead = true;
            return client.replyReader().readLine(REPLY_LINE_BYTES_MAX);
        } finally {
            writeTimeoutTask.cancel(false);
        }
    }

    /// Ends a write in progress, and lets all later ones fail.
    private void shutdownOutput() {
        try {
            tcpSocket.shutdownOutput();
        } catch (IOException alreadyEnded) {
            return;
        }
    }

    /// Stops sending, and waits until the other server has closed the connection. By then it has run or dropped every
    /// command that was sent. Replies are dropped.
    ///
    /// @return false if the connection is still open after this time, or after some replies
    boolean shutDownAndAwaitPeerClose(int waitMs) {
        shutdownOutput();
        try {
            tcpSocket.setSoTimeout(waitMs);
            return tcpSocket.getInputStream().read(new byte[REPLY_LINE_BYTES_MAX]) < 0;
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
