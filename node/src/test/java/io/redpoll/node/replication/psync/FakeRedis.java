package io.redpoll.node.replication.psync;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespCommands;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/// A fake master with Redis's replication protocol, whose stream the test writes.
public final class FakeRedis implements AutoCloseable {
    static final String ID = "0123456789".repeat(4);

    private final ServerSocket server = new ServerSocket(Ports.take(), 10, InetAddress.getLoopbackAddress());
    private final BlockingQueue<Link> links = new LinkedBlockingQueue<>();
    private final List<Socket> sockets = new ArrayList<>();
    private final List<Long> switchTimesNs = new CopyOnWriteArrayList<>();
    private final AtomicBoolean hasAnsweredReplconf = new AtomicBoolean();
    private volatile boolean claimsToBeANode;

    public FakeRedis() throws IOException {
        Thread.ofVirtual().start(this::accept);
    }

    public int port() {
        return server.getLocalPort();
    }

    /// From now on, answers REPLCONF as a Redpoll node does, but still refuses UPGRADE.
    public void claimToBeANode() {
        claimsToBeANode = true;
    }

    /// The value of `System.nanoTime()` for each change from PSYNC to gRPC so far.
    public List<Long> switchTimesNs() {
        return List.copyOf(switchTimesNs);
    }

    /// A replica that has sent PSYNC.
    public record Link(Socket socket, String id, String offset) implements AutoCloseable {
        /// Sends an empty data set as of offset 0.
        public Link sendEmptyFile() throws IOException {
            return sendFile("");
        }

        /// Sends an RDB file as of offset 0.
        ///
        /// @param content the bytes between the header and the end
        Link sendFile(String content) throws IOException {
            var file = "REDIS0009" + content + "\u00ff" + "\0".repeat(8);
            send("+FULLRESYNC " + ID + " 0\r\n$" + file.length() + "\r\n" + file);
            return this;
        }

        public void send(String text) throws IOException {
            socket.getOutputStream().write(text.getBytes(ISO_8859_1));
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }

    /// Encodes a command for the stream. Arguments have no blanks, except for the last one, which may begin with a
    /// quote.
    static String command(String line) {
        var quote = line.indexOf('"');
        var words = new ArrayList<>(List.of((quote < 0 ? line : line.substring(0, quote)).split(" ")));
        if (quote >= 0) {
            words.add(line.substring(quote + 1));
        }
        return RespCommands.encodeAsText(words);
    }

    public Link nextLink() {
        return Await.resultOf("the replica asks for data", links::remove);
    }

    private void accept() {
        try {
            while (true) {
                var socket = server.accept();
                synchronized (sockets) {
                    sockets.add(socket);
                }
                Thread.ofVirtual().start(() -> serve(socket));
            }
        } catch (IOException closed) {
            // The test has ended.
        }
    }

    private void serve(Socket socket) {
        try {
            var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
            for (var line = in.readLine(); line != null; line = in.readLine()) {
                if (!line.startsWith("*")) {
                    continue; // a heartbeat
                }
                var words = new ArrayList<String>();
                for (int i = Integer.parseInt(line.substring(1)); i > 0; i--) {
                    in.readLine();
                    words.add(in.readLine());
                }
                if (words.getFirst().equals("PSYNC")) {
                    links.add(new Link(socket, words.get(1), words.get(2)));
                } else if (words.getFirst().equals("UPGRADE")) {
                    if (hasAnsweredReplconf.getAndSet(false)) {
                        switchTimesNs.add(System.nanoTime());
                    }
                    socket.getOutputStream().write("-ERR unknown command 'UPGRADE'\r\n".getBytes(ISO_8859_1));
                } else if (!words.get(1).equals("ACK")) {
                    hasAnsweredReplconf.set(true);
                    socket.getOutputStream().write(reply(words.get(1)).getBytes(ISO_8859_1));
                }
            }
        } catch (IOException closed) {
            // The replica will connect again.
        }
    }

    private String reply(String option) {
        if (claimsToBeANode) {
            return "+OK\r\n";
        }
        return switch (option) {
            case "listening-port", "ip-address", "capa" -> "+OK\r\n";
            default -> "-ERR Unrecognized REPLCONF option: " + option + "\r\n";
        };
    }

    @Override
    public void close() throws IOException {
        server.close();
        synchronized (sockets) {
            for (var socket : sockets) {
                socket.close();
            }
        }
    }
}
