package io.redpoll.cli.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.cluster.HostAndPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Pauses the writes of several masters at the same time, by CLIENT PAUSE. Each master ends its pause after the
/// timeout, even if this tool crashes.
final class WritePause implements AutoCloseable {
    private static final byte[] CLIENT = "CLIENT".getBytes(US_ASCII);

    private final List<ServerConnection> masters = new ArrayList<>();
    private boolean isPaused;

    /// Connects; does not pause anything yet.
    WritePause(List<HostAndPort> addresses, Credentials credentials) {
        try {
            addresses.forEach(address -> masters.add(new ServerConnection(address, credentials)));
        } catch (OperatorException e) {
            close();
            throw e;
        }
    }

    /// Returns when all masters have begun their pause. The first ones may have ended it by then.
    void begin(Duration time) {
        isPaused = true;
        sendClientCommandToAll(
                "PAUSE".getBytes(US_ASCII),
                Long.toString(time.toMillis()).getBytes(US_ASCII),
                "WRITE".getBytes(US_ASCII));
    }

    /// Ends the pause. A master that does not answer ends it after the timeout.
    void end() {
        if (!isPaused) {
            return;
        }
        isPaused = false;
        for (var master : masters) {
            try {
                master.call(List.of("CLIENT", "UNPAUSE"));
            } catch (OperatorException unreachable) {
                // The master ends the pause by itself after the timeout.
            }
        }
    }

    private void sendClientCommandToAll(byte[]... words) {
        var command = new byte[words.length + 1][];
        command[0] = CLIENT;
        System.arraycopy(words, 0, command, 1, words.length);
        masters.forEach(master -> master.send(command));
        for (var master : masters) {
            var reply = master.readReplies(1).getFirst();
            if (!"OK".equals(reply)) {
                throw new OperatorException(master.address().displayText() + " does not pause writes: " + reply);
            }
        }
    }

    @Override
    public void close() {
        end();
        masters.forEach(ServerConnection::close);
    }
}
