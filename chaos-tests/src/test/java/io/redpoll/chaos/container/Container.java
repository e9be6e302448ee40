package io.redpoll.chaos.container;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// A container of the image under test, in the background. Removed with its volumes when closed.
///
/// @param port port on this machine for the server's port 6379
record Container(String id, int port) implements AutoCloseable {
    private static final Duration START = Duration.ofMinutes(1);

    /// Starts a container.
    ///
    /// @param options the options for `docker run`
    /// @param command the command to run in the container
    static Container start(List<String> options, String... command) {
        int port = Ports.take();
        var words = new ArrayList<>(List.of("run", "--detach", "--label", Docker.LABEL));
        words.addAll(List.of("--publish", "127.0.0.1:" + port + ":6379"));
        words.addAll(options);
        words.add(Docker.image());
        words.addAll(List.of(command));
        return new Container(Docker.output(words.toArray(String[]::new)), port);
    }

    /// Waits until the server has loaded its data and answers.
    ///
    /// @param password empty for none
    Container awaitServer(String password) {
        Await.untilNothingMissing(START, () -> {
            try (var client = client(password)) {
                var reply = client.ask("PING");
                return reply.contains("PONG") ? null : "PING is answered by " + reply + "\n" + log();
            } catch (IOException notYet) {
                return notYet + "\n" + log();
            }
        });
        return this;
    }

    RespClient client(String password) throws IOException {
        var client = new RespClient(port);
        if (!password.isEmpty()) {
            client.ask("AUTH " + password);
        }
        return client;
    }

    /// The output of a command in the container.
    String exec(String... command) {
        var words = new ArrayList<>(List.of("exec", id));
        words.addAll(List.of(command));
        return Docker.output(words.toArray(String[]::new));
    }

    /// Whether the server has mapped a file into its memory, as it does with class caches and native libraries. Only
    /// the server's own user may check that.
    boolean uses(String file) {
        var user = inspect(".Config.User");
        return Docker.output("exec", "--user", user.isEmpty() ? "999:999" : user, id, "cat", "/proc/1/maps")
                .contains(file);
    }

    /// Its address in Docker's network.
    String host() {
        return inspect(".NetworkSettings.IPAddress");
    }

    void assertRuns() {
        assertEquals("true", inspect(".State.Running"), () -> inspect(".State") + log());
    }

    String log() {
        return Docker.run("logs", id).output();
    }

    /// Makes the JVM print the stacks of its platform threads, and returns the log with them.
    String logWithThreads() {
        Docker.run("kill", "--signal", "QUIT", id);
        Await.until("the JVM prints its threads", () -> log().contains("JNI global refs"));
        return log();
    }

    /// Returns a field of the container's description. `field` is in the template language of `docker inspect`.
    String inspect(String field) {
        return Docker.output("inspect", "--format", "{{" + field + "}}", id);
    }

    @Override
    public void close() {
        Docker.run("rm", "--force", "--volumes", id);
    }
}
