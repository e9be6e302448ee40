package io.redpoll.node.replication.psync;

import io.redpoll.testing.ReplyReader;
import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// A test client that receives the replication stream like a replica of Redis, and counts the bytes of commands.
public final class FakePsyncReplica implements AutoCloseable {
    private static final int TIMEOUT_MS = 20_000;
    private static final int EMPTY_MAX = 60;

    private final Socket socket;
    private final Counting in;
    private final ReplyReader commands;

    /// The replication id from `FULLRESYNC` or `CONTINUE`; empty before that.
    public String id = "";

    /// The number of bytes that it has received of the stream.
    public long offset;

    /// The RDB file that it has received first.
    byte[] file = {};

    private static final class Counting extends FilterInputStream {
        private long count;

        Counting(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            int next = super.read();
            count += next < 0 ? 0 : 1;
            return next;
        }

        @Override
        public int read(byte[] to, int at, int length) throws IOException {
            int read = super.read(to, at, length);
            count += Math.max(0, read);
            return read;
        }
    }

    public FakePsyncReplica(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(TIMEOUT_MS);
        in = new Counting(new BufferedInputStream(socket.getInputStream()));
        commands = new ReplyReader(in, StandardCharsets.UTF_8);
    }

    /// Sends SYNC and receives the file.
    FakePsyncReplica sync() throws IOException {
        send("SYNC");
        readFile(line());
        return this;
    }

    /// Sends PSYNC to continue or to get all data, and reads the first reply.
    ///
    /// @return the first word of the reply
    public String psync(String fromId, long from) throws IOException {
        send("PSYNC " + fromId + " " + from);
        var words = List.of(line().split(" ", -1));
        if (words.size() > 1) {
            id = words.get(1);
        }
        if (words.getFirst().equals("+FULLRESYNC")) {
            offset = Long.parseLong(words.get(2));
            readFile(line());
        }
        return words.getFirst();
    }

    private void readFile(String header) throws IOException {
        if (!header.startsWith("$")) {
            throw new IOException("no file: " + header);
        }
        file = in.readNBytes(Integer.parseInt(header.substring(1)));
    }

    /// Reads a line, and skips empty ones, which keep the connection alive once a second.
    private String line() throws IOException {
        var line = new StringBuilder();
        int empty = 0;
        for (int next = in.read(); next != '\n' || line.isEmpty(); next = in.read()) {
            if (next < 0) {
                throw new IOException("closed behind " + line);
            }
            if (next == '\n' && ++empty > EMPTY_MAX) {
                throw new IOException("nothing but empty lines");
            }
            if (next != '\r' && next != '\n') {
                line.append((char) next);
            }
        }
        return line.toString();
    }

    /// Sends an inline command.
    void send(String line) throws IOException {
        socket.getOutputStream().write((line + "\r\n").getBytes(StandardCharsets.US_ASCII));
    }

    /// Sends a line and reads its reply.
    String ask(String line) throws IOException {
        send(line);
        return line();
    }

    /// Reads the next command, as `SET key value`; `(closed)` at the end.
    public String next() throws IOException {
        long before = in.count;
        try {
            var command = commands.readAsText();
            return command.substring(2, command.length() - 1).replace(", $", " ");
        } catch (IOException end) {
            return "(closed)";
        } finally {
            offset += in.count - before;
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
