package io.redpoll.cli.connection;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.proto.cluster.HostAndPort;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// A connection to a node on which many commands are sent before their replies are read. Used by one thread.
public final class Pipeline implements AutoCloseable {
    private static final int UNANSWERED_MAX = 256;
    private static final int UNANSWERED_BYTES_MAX = 1 << 20;

    /// The timeout is long, because a node may pause writes while its disk is behind, and FLUSHALL may be slow.
    private static final int TIMEOUT_MS = 60_000;

    private final ServerConnection client;
    private final BiConsumer<String, String> refused;
    private final List<String> unanswered = new ArrayList<>();
    private long bytes;
    private int database;

    /// @param refused called with the name and the error of each failed command; it should throw if failures are not
    ///     acceptable
    public Pipeline(ServerConnection client, BiConsumer<String, String> refused) {
        this.client = client;
        this.refused = refused;
        client.timeoutMs(TIMEOUT_MS);
    }

    public HostAndPort address() {
        return client.address();
    }

    /// Selects the database for the following commands.
    public void select(int wanted) {
        if (database != wanted) {
            send(words("SELECT", Integer.toString(wanted)));
            database = wanted;
        }
    }

    /// Sends a command. Waits if there are too many commands without a reply.
    public void send(byte[]... words) {
        long length = 0;
        for (var word : words) {
            length += word.length;
        }
        client.send(words);
        sent(words[0], length);
    }

    /// Like [#send(byte[]...)], with an argument that may be large, and is never in memory as a whole.
    ///
    /// @param length size of that argument in bytes
    public void send(List<byte[]> before, long length, ServerConnection.Word large, List<byte[]> behind) {
        if (length >= UNANSWERED_BYTES_MAX) {
            await();
        }
        client.send(before, length, large, behind);
        sent(before.getFirst(), length);
    }

    private void sent(byte[] name, long length) {
        unanswered.add(new String(name, US_ASCII));
        bytes += length;
        if (unanswered.size() >= UNANSWERED_MAX || bytes >= UNANSWERED_BYTES_MAX) {
            await();
        }
    }

    /// Returns when the node has run all commands so far.
    public void await() {
        client.requireReplies(unanswered.size(), (error, index) -> refused.accept(unanswered.get(index), error));
        unanswered.clear();
        bytes = 0;
    }

    /// Waits for all replies so far, then sends a command and returns its reply.
    ///
    /// @return see [ServerConnection#callBytes(int, List)]
    @Nullable
    public Object ask(byte[]... words) {
        await();
        return client.callBytes(TIMEOUT_MS, List.of(words));
    }

    /// Converts numbers and text to arguments of a command; byte arrays stay as they are.
    public static byte[][] words(Object... words) {
        var bytes = new byte[words.length][];
        for (int i = 0; i < words.length; i++) {
            bytes[i] =
                    words[i] instanceof byte[] raw ? raw : words[i].toString().getBytes(US_ASCII);
        }
        return bytes;
    }

    @Override
    public void close() {
        client.close();
    }
}
