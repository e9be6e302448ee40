package io.redpoll.chaos.container;

import static io.redpoll.testing.Need.DOCKER;
import static io.redpoll.testing.Need.OTHER_PROGRAMS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.cluster.Programs;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A container with a memory limit, whose Unix socket is used from outside.
@Needs({DOCKER, OTHER_PROGRAMS})
@Rotates
class UnixSocketTest {
    /// Moves the last byte of each reply into a pipe that is never read. The replies add up to 360 MB.
    private static final String SPLICING_CLIENT = """
            import fcntl, os, socket, sys
            client = socket.socket(socket.AF_UNIX)
            client.connect(sys.argv[1])
            for _ in range(40):
                _, pipe = os.pipe()
                fcntl.fcntl(pipe, fcntl.F_SETPIPE_SZ, 1 << 20)
                for _ in range(250):
                    client.sendall(b"GET large\\r\\n")
                    assert client.recv(36009, socket.MSG_WAITALL).endswith(b"x\\r")
                    os.splice(client.fileno(), pipe, 1)
            """;

    @Test
    void nodeSurvivesClientThatKeepsRepliesInPipes(@TempDir Path shared) throws IOException {
        Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxrwx"));
        var socket = shared.resolve("socket").toString();
        var options = List.of("--memory=256m", "--memory-swap=256m", "--volume=" + shared + ":" + shared);
        try (var node = Container.start(options, "--unixsocket", socket, "--unixsocketperm", "777");
                var client = node.awaitServer("").client("")) {
            assertEquals(":36000", client.ask("SETRANGE large 35999 x"));

            var outcome = Programs.run(Duration.ofMinutes(1), "/usr/bin/python3", "-c", SPLICING_CLIENT, socket);

            node.assertRuns();
            assertEquals(0, outcome.code(), outcome.output());
        }
    }
}
