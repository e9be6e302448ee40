package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A client that writes continuously and records when each write was acknowledged, in order to check the data after a
/// crash.
///
/// It pushes 1, 2, 3 and so on to its own list. After a crash, the list must be a prefix of this sequence, which
/// reveals lost, repeated or reordered writes. Every fourth number is pushed in a transaction that also increments a
/// counter, which reveals partial transactions. Some values are long.
final class AcknowledgedWrites implements AutoCloseable {
    private static final int TRANSACTION_EVERY = 4;
    private static final int IN_FLIGHT = 8;

    private final String list;
    private final String count;
    private final RespClient peer;
    private final Thread thread;

    /// When each write was acknowledged. Written by the thread, before `acknowledged`.
    private volatile long[] atNs = new long[1 << 12];

    private volatile int acknowledged;
    private volatile int sent;
    private volatile boolean closed;
    private volatile @Nullable String refusal;

    /// How many writes the last check found; later checks must find them again.
    private int found = -1;

    AcknowledgedWrites(int port, String name) throws IOException {
        list = "{" + name + "}:list";
        count = "{" + name + "}:count";
        peer = new RespClient(port);
        thread = Thread.ofPlatform().name("writes " + name).start(this::write);
    }

    private void write() {
        try {
            while (!closed && refusal == null) {
                var requests = new ByteArrayOutputStream();
                int first = acknowledged + 1;
                int behind = first + IN_FLIGHT;
                for (int number = first; number < behind; number++) {
                    requests.writeBytes(request(number));
                }
                sent = behind - 1;
                peer.sendRaw(requests.toByteArray());
                for (int number = first; number < behind; number++) {
                    if (!isAcknowledged(number)) {
                        return;
                    }
                    note(number);
                }
            }
        } catch (IOException e) {
            return; // the node has stopped
        }
    }

    private byte[] request(int number) {
        boolean isTransaction = number % TRANSACTION_EVERY == 0;
        return ((isTransaction ? "*1\r\n$5\r\nMULTI\r\n" : "")
                        + resp("RPUSH", list, value(number))
                        + (isTransaction ? resp("INCR", count) + "*1\r\n$4\r\nEXEC\r\n" : ""))
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    static String resp(String... words) {
        var text = new StringBuilder("*").append(words.length).append("\r\n");
        for (var word : words) {
            text.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
        }
        return text.toString();
    }

    private static String value(int number) {
        int length = number % 1601 == 0 ? 150_000 : number % 50 == 0 ? 3000 : number % 7;
        return number + ":" + "v".repeat(length);
    }

    private boolean isAcknowledged(int number) throws IOException {
        var expected = ":" + number;
        if (number % TRANSACTION_EVERY == 0) {
            for (var word : new String[] {"+OK", "+QUEUED", "+QUEUED"}) {
                if (!isReply(word)) {
                    return false;
                }
            }
            expected = "[:" + number + ", :" + number / TRANSACTION_EVERY + "]";
        }
        return isReply(expected);
    }

    private boolean isReply(String expected) throws IOException {
        var reply = peer.read();
        if (!reply.equals(expected) && !reply.equals("(closed)") && !reply.equals("(nothing)")) {
            refusal = reply;
        }
        return reply.equals(expected);
    }

    private void note(int number) {
        if (number >= atNs.length) {
            atNs = Arrays.copyOf(atNs, atNs.length * 2);
        }
        atNs[number] = System.nanoTime();
        acknowledged = number;
    }

    /// Number of acknowledged writes so far.
    int acknowledged() {
        return acknowledged;
    }

    /// Number of writes that were acknowledged before a moment.
    int acknowledgedBefore(long ns) {
        int number = acknowledged;
        while (number > 0 && atNs[number] - ns >= 0) {
            number--;
        }
        return number;
    }

    /// The error reply that ended the writing; null if there was none, or if the connection has ended.
    @Nullable
    String refusal() {
        return refusal;
    }

    /// Waits until this many writes are acknowledged, or until writing has ended.
    void awaitSome(int some) {
        Await.until("some writes are acknowledged", () -> acknowledged >= some || !thread.isAlive());
    }

    /// Fails if the list on a node is not a prefix of the written numbers, or if it is too short.
    ///
    /// @param least the minimum length of the list
    void expectIn(RespClient node, int least, String where) throws IOException {
        var text = node.ask("LRANGE " + list + " 0 -1");
        var values = text.equals("[]")
                ? new String[0]
                : text.substring(1, text.length() - 1).split(", ", -1);
        for (int i = 0; i < values.length; i++) {
            assertEquals("$" + value(i + 1), values[i], where);
        }
        assertTrue(
                values.length >= least && values.length <= sent,
                () -> values.length + " of " + sent + " are there, " + least + " must be: " + where);
        var counted = node.ask("GET " + count);
        int transactions = values.length / TRANSACTION_EVERY;
        assertEquals(transactions == 0 ? "nil" : "$" + transactions, counted.replace("$nil", "nil"), where);
        if (found >= 0) {
            assertEquals(found, values.length, () -> "what was found once is found again: " + where);
        }
        found = values.length;
    }

    /// Deletes the written keys.
    void removeFrom(RespClient node) throws IOException {
        node.ask("DEL " + list + " " + count);
    }

    @Override
    public void close() {
        closed = true;
        try {
            peer.close();
            thread.join();
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}
