package io.redpoll.node.server;

import static io.redpoll.testing.Need.PROCESS;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Requests with very many arguments, on a node with a small heap and many event loops.
@Needs(PROCESS)
@Rotates
class ManyArgumentsTest {
    private static final int LOOPS = 10;

    @Test
    void postponedRequestsCountAsMemoryWhenTheyAreParsedAgain(@TempDir Path directory) throws IOException {
        var request = ("*270001\r\n$3\r\nDEL\r\n" + "$0\r\n\r\n".repeat(270_000)).getBytes(US_ASCII);
        var clients = new ArrayList<RespClient>();
        try (var node = NodeProcess.limitedTo(256, directory, "--io-threads", Integer.toString(LOOPS));
                var operator = new RespClient(node.port)) {
            operator.ask("HOTKEYS START METRICS 1 CPU");
            operator.ask("CLIENT PAUSE 600000 WRITE");
            for (int i = 0; i < LOOPS; i++) {
                clients.add(new RespClient(node.port));
                clients.getLast().ask("PING");
                sendUnlessClosed(clients.getLast(), request);
                Await.until(
                        "the client waits or is closed",
                        () -> operator.infoNumber("blocked_clients") == operator.infoNumber("connected_clients") - 1);
            }

            operator.ask("CLIENT UNPAUSE");

            Await.until(
                    "all requests have ended",
                    () -> operator.infoNumber("client_recent_max_input_buffer") < request.length
                            && operator.infoNumber("blocked_clients") == 0);
            assertEquals("+OK", operator.ask("SET k v"));
        } finally {
            for (var client : clients) {
                client.close();
            }
        }
    }

    private static void sendUnlessClosed(RespClient client, byte[] request) {
        try {
            client.sendRaw(request);
        } catch (IOException closed) {
            // The node may close a client that holds so much.
        }
    }
}
