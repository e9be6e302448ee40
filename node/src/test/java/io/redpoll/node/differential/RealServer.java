package io.redpoll.node.differential;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.redpoll.testing.RedisServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Stream;

/// The servers that a node is compared with: Valkey 9.1 and Redis 8.8.
enum RealServer {
    VALKEY("VALKEY_SERVER", "An"),
    REDIS("REDIS_8_SERVER", "Anoc");

    /// The environment variable that has the path of the program.
    private final String variable;

    private final String eventClasses;

    RealServer(String variable, String eventClasses) {
        this.variable = variable;
        this.eventClasses = eventClasses;
    }

    /// Starts the server.
    RedisServer start(Path directory, String... directives) throws IOException {
        var program = System.getenv().getOrDefault(variable, "");
        assertFalse(program.isEmpty(), variable + " is not set to the path of the server");
        // A server notices the timeout of a blocked client only at its next tick.
        var all = Stream.concat(Stream.of("--hz", "500"), Stream.of(directives));
        return RedisServer.of(program, directory, all.toArray(String[]::new));
    }

    /// The flags of `notify-keyspace-events` for all events but `keymiss`, which shows how a server looks up keys.
    String eventClasses() {
        return eventClasses;
    }

    /// The server's name in the directive `dialect` and in `differential.txt`.
    String dialect() {
        return name().toLowerCase(Locale.ROOT);
    }
}
