package io.redpoll.cli.connection;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.proto.cluster.HostAndPort;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// A connection to a node on which many commands are sent before their replies are read. Used by one thread.
public final class Pipeline implements AutoCloseable {
    private static final int UNANSWERED_COMMANDS_MAX = 256;
    private static final int UNANSWERED_BYTES_MAX = 1 << 20;

    /// The timeout is long, because a node may pause writes while its disk is behind, and FLUSHALL may be slow.
    private static final int TIMEOUT_MS = 60_000;

    private final ServerConnection client;
    private final BiConsumer<String, String> onError;
    private final List<String> unansweredCommands = new ArrayList<>();
    private long unansweredBytes;
    private int database;

    /// @param onError called with the name and the error of each failed command; it should throw if failures are
    ///     not acceptable
    public Pipeline(ServerConnection client, BiConsumer<String, String> onError) {
        this.client = client;
        this.onError = onError;
        client.setTimeoutMs(TIMEOUT_MS);
    }

    public HostAndPort address() {
        return client.address();
    }

    /// Selects the database for the following commands.
    public void selectDatabase(int wanted) {
        if (database != wanted) {
            send(toArguments("SELECT", Integer.toString(wanted)));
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
        recordSent(words[0], length);
    }

    /// Like [#send(byte[]...)], with an argument that may be large, and is never in memory as a whole.
    ///
    /// @param length size of that argument in bytes
    public void send(List<byte[]> before, long length, ServerConnection.Word large, List<byte[]> after) {
        if (length >= UNANSWERED_BYTES_MAX) {
            awaitReplies();
        }
        client.send(before, length, large, after);
        recordSent(before.getFirst(), length);
    }

    private void recordSent(byte[] name, long length) {
        unansweredCommands.add(new String(name, US_ASCII));
        unansweredBytes += length;
        if (unansweredCommands.size() >= UNANSWERED_COMMANDS_MAX || unansweredBytes >= UNANSWERED_BYTES_MAX) {
            awaitReplies();
        }
    }

    /// Returns when the node has run all commands so far.
    public void awaitReplies() {
        client.readRepliesForErrors(
                unansweredCommands.size(), (error, index) -> onError.accept(unansweredCommands.get(index), error));
        unansweredCommands.clear();
        unansweredBytes = 0;
    }

    /// Waits for all replies so far, then sends a command and returns its reply.
    ///
    /// @return see [ServerConnection#callBytes(int, List)]
    @Nullable
    public Object call(byte[]... words) {
        awaitReplies();
        return client.callBytes(TIMEOUT_MS, List.of(words));
    }

    /// Converts numbers and text to arguments of a command; byte arrays stay as they are.
    public static byte[][] toArguments(Object... words) {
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
