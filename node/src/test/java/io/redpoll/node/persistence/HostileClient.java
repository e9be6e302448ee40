package io.redpoll.node.persistence;

import io.redpoll.node.command.RandomCalls;
import io.redpoll.proto.resp.CommandEncoder;
import io.redpoll.testing.ReplyReader;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// A client that sends the calls of [RandomCalls]: single ones, in MULTI, in scripts, and pipelined. It reconnects if
/// the node closes its connection, or does not answer for a while. Runs until [#close()].
final class HostileClient implements Runnable, AutoCloseable {
    private static final int REPLY_TIMEOUT_MS = 300;
    private static final int CALLS_OF_A_CONNECTION = 300;
    private static final int AT_A_TIME_MAX = 12;
    private static final int NOTED = 12;
    private static final int NOTED_BYTES = 60;
    private static final byte[] NO_EVICT = "no-evict".getBytes(StandardCharsets.US_ASCII);

    private final int port;
    private final boolean reads;
    private final RandomCalls calls;
    private final SplittableRandom random;
    private final Deque<String> last = new ArrayDeque<>();
    private final AtomicLong sent = new AtomicLong();
    private volatile boolean isClosed;
    private volatile @Nullable Socket connected;

    /// @param reads whether it reads replies
    HostileClient(int port, boolean reads, RandomCalls calls, SplittableRandom random) {
        this.port = port;
        this.reads = reads;
        this.calls = calls;
        this.random = random;
    }

    /// Number of calls that it has sent.
    long sent() {
        return sent.get();
    }

    /// The last calls that it has sent, shortened.
    List<String> last() {
        synchronized (last) {
            return List.copyOf(last);
        }
    }

    @Override
    public void run() {
        while (!isClosed) {
            try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                connected = socket;
                socket.setSoTimeout(REPLY_TIMEOUT_MS);
                talk(socket);
            } catch (IOException closedOrSilent) {
                Thread.onSpinWait(); // and continues with another one
            }
        }
    }

    /// Closes the connection, even if the node is not reading from it.
    @Override
    public void close() throws IOException {
        isClosed = true;
        var socket = connected;
        if (socket != null) {
            socket.close();
        }
    }

    private void talk(Socket socket) throws IOException {
        var out = new BufferedOutputStream(socket.getOutputStream(), 1 << 16);
        var in = new BufferedInputStream(socket.getInputStream(), 1 << 16);
        for (int i = random.nextInt(CALLS_OF_A_CONNECTION); i >= 0 && !isClosed; i--) {
            var batch = batch();
            for (var call : batch) {
                send(call, out);
            }
            out.flush();
            sent.addAndGet(batch.size());
            for (int reply = 0; reads && reply < batch.size(); reply++) {
                ReplyReader.skipReply(in);
            }
        }
    }

    private List<List<byte[]>> batch() {
        var batch = new ArrayList<List<byte[]>>();
        int count = random.nextInt(3) == 0 ? 1 + random.nextInt(AT_A_TIME_MAX) : 1;
        boolean isTransaction = random.nextInt(8) == 0;
        if (isTransaction) {
            batch.add(List.of("MULTI".getBytes(StandardCharsets.US_ASCII)));
        }
        for (int i = 0; i < count; i++) {
            var call = next();
            batch.add(random.nextInt(10) == 0 ? calls.inScript(call) : call);
        }
        if (isTransaction) {
            batch.add(List.of("EXEC".getBytes(StandardCharsets.US_ASCII)));
        }
        return batch;
    }

    /// Leaves out CLIENT NO-EVICT. Its purpose is to exempt a client from `maxmemory-clients`, which the test checks.
    private List<byte[]> next() {
        var call = calls.next();
        return call.size() > 1 && Arrays.equals(call.get(1), NO_EVICT) ? next() : call;
    }

    private void send(List<byte[]> call, BufferedOutputStream out) throws IOException {
        note(call);
        CommandEncoder.write(out, call);
    }

    private void note(List<byte[]> call) {
        var text = new StringBuilder();
        for (var word : call.subList(0, Math.min(call.size(), NOTED))) {
            int shown = Math.min(word.length, NOTED_BYTES);
            text.append(new String(word, 0, shown, StandardCharsets.ISO_8859_1).replaceAll("[^ -~]", "."));
            text.append(shown < word.length ? "…(" + word.length + " bytes) " : " ");
        }
        text.append(call.size() > NOTED ? "…(" + call.size() + " words)" : "");
        synchronized (last) {
            last.add(text.toString());
            if (last.size() > NOTED) {
                last.remove();
            }
        }
    }
}
