package io.redpoll.cli.importing;

import io.redpoll.cli.cluster.TargetMasters;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.Pipeline;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.cluster.HostAndPort;
import java.util.List;

/// Makes the nodes of the target keep expired keys while commands of the source are applied.
///
/// If the source extends the expiry time of a key shortly before it expires, the command may arrive on the target
/// minutes later, when the key has already expired there. The target would have removed the key. In import mode, a key
/// is removed only when the source says so.
final class ImportMode implements AutoCloseable {
    private final TargetMasters targetMasters;
    private final Credentials credentials;
    private final Thread disableOnShutdownHook = new Thread(this::disable);

    ImportMode(TargetMasters targetMasters, Credentials credentials) {
        this.targetMasters = targetMasters;
        this.credentials = credentials;
    }

    void enable() {
        Runtime.getRuntime().addShutdownHook(disableOnShutdownHook);
        targetMasters.nodes().forEach(node -> setImportMode(node, "yes"));
    }

    /// Marks these connections as carrying the commands of the source (CLIENT IMPORT-SOURCE).
    static void markAsImportSource(List<Pipeline> connections) {
        connections.forEach(connection -> connection.send(Pipeline.toArguments("CLIENT", "IMPORT-SOURCE", "ON")));
    }

    private void setImportMode(HostAndPort node, String yesOrNo) {
        try (var client = new ServerConnection(node, credentials)) {
            var reply = client.call(List.of("CONFIG", "SET", "import-mode", yesOrNo));
            if (!"OK".equals(reply)) {
                throw new OperatorException(node.displayText() + " refused CONFIG SET import-mode: " + reply);
            }
        }
    }

    private void disable() {
        for (var node : targetMasters.nodes()) {
            try {
                setImportMode(node, "no");
            } catch (OperatorException e) {
                System.err.println(
                        e.getMessage() + "; expired keys stay there until CONFIG SET import-mode no, or a restart");
            }
        }
    }

    @Override
    public void close() {
        try {
            Runtime.getRuntime().removeShutdownHook(disableOnShutdownHook);
            disable();
        } catch (IllegalStateException alreadyExiting) {
            // The shutdown hook ends the import mode.
        }
    }
}
