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
    private static final byte[] CLIENT_COMMAND_NAME = "CLIENT".getBytes(US_ASCII);

    private final List<ServerConnection> masterConnections = new ArrayList<>();
    private boolean isPaused;

    /// Connects; does not pause anything yet.
    WritePause(List<HostAndPort> masterAddresses, Credentials credentials) {
        try {
            masterAddresses.forEach(address -> masterConnections.add(new ServerConnection(address, credentials)));
        } catch (OperatorException e) {
            close();
            throw e;
        }
    }

    /// Returns when all masters have begun their pause. The first ones may have ended it by then.
    void begin(Duration pauseDuration) {
        isPaused = true;
        sendClientCommandToAll(
                "PAUSE".getBytes(US_ASCII),
                Long.toString(pauseDuration.toMillis()).getBytes(US_ASCII),
                "WRITE".getBytes(US_ASCII));
    }

    /// Ends the pause. A master that does not answer ends it after the timeout.
    void end() {
        if (!isPaused) {
            return;
        }
        isPaused = false;
        for (var master : masterConnections) {
            try {
                master.call(List.of("CLIENT", "UNPAUSE"));
            } catch (OperatorException unreachable) {
                // The master ends the pause by itself after the timeout.
            }
        }
    }

    private void sendClientCommandToAll(byte[]... arguments) {
        var command = new byte[arguments.length + 1][];
        command[0] = CLIENT_COMMAND_NAME;
        System.arraycopy(arguments, 0, command, 1, arguments.length);
        masterConnections.forEach(master -> master.send(command));
        for (var master : masterConnections) {
            var reply = master.readReplies(1).getFirst();
            if (!"OK".equals(reply)) {
                throw new OperatorException(master.address().displayText() + " does not pause writes: " + reply);
            }
        }
    }

    @Override
    public void close() {
        end();
        masterConnections.forEach(ServerConnection::close);
    }
}
