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

    private final ServerConnection connection;
    private final BiConsumer<String, String> onError;
    private final List<String> unansweredCommandNames = new ArrayList<>();
    private long unansweredBytes;
    private int selectedDatabase;

    /// @param onError called with the name and the error of each failed command; it should throw if failures are
    ///     not acceptable
    public Pipeline(ServerConnection connection, BiConsumer<String, String> onError) {
        this.connection = connection;
        this.onError = onError;
        connection.setTimeoutMs(TIMEOUT_MS);
    }

    public HostAndPort address() {
        return connection.address();
    }

    /// Selects the database for the following commands.
    public void selectDatabase(int newDatabase) {
        if (selectedDatabase != newDatabase) {
            send(toArguments("SELECT", Integer.toString(newDatabase)));
            selectedDatabase = newDatabase;
        }
    }

    /// Sends a command. Waits if there are too many commands without a reply.
    public void send(byte[]... words) {
        long totalBytes = 0;
        for (var word : words) {
            totalBytes += word.length;
        }
        connection.send(words);
        recordSent(words[0], totalBytes);
    }

    /// Like [#send(byte[]...)], with an argument that may be large, and is never in memory as a whole.
    ///
    /// @param largeArgumentBytes size of that argument in bytes
    public void send(
            List<byte[]> leadingArguments,
            long largeArgumentBytes,
            ServerConnection.Word largeArgument,
            List<byte[]> trailingArguments) {
        if (largeArgumentBytes >= UNANSWERED_BYTES_MAX) {
            awaitReplies();
        }
        connection.send(leadingArguments, largeArgumentBytes, largeArgument, trailingArguments);
        recordSent(leadingArguments.getFirst(), largeArgumentBytes);
    }

    private void recordSent(byte[] commandName, long commandBytes) {
        unansweredCommandNames.add(new String(commandName, US_ASCII));
        unansweredBytes += commandBytes;
        if (unansweredCommandNames.size() >= UNANSWERED_COMMANDS_MAX || unansweredBytes >= UNANSWERED_BYTES_MAX) {
            awaitReplies();
        }
    }

    /// Returns when the node has run all commands so far.
    public void awaitReplies() {
        connection.readRepliesAndReportErrors(
                unansweredCommandNames.size(),
                (error, index) -> onError.accept(unansweredCommandNames.get(index), error));
        unansweredCommandNames.clear();
        unansweredBytes = 0;
    }

    /// Waits for all replies so far, then sends a command and returns its reply.
    ///
    /// @return see [ServerConnection#callForBinaryReply(int, List)]
    @Nullable
    public Object call(byte[]... words) {
        awaitReplies();
        return connection.callForBinaryReply(TIMEOUT_MS, List.of(words));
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
        connection.close();
    }
}
