package io.redpoll.testing;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;

/// The releases of Redis and Valkey that users move from: one for each version of the RDB format. `.ci/run` installs
/// them, and puts their paths into environment variables.
public enum ServerRelease {
    REDIS_6_2("REDIS_6_2_SERVER"),
    /// Debian's `redis-server`.
    REDIS_7_0(""),
    REDIS_7_2("REDIS_7_2_SERVER"),
    REDIS_7_4("REDIS_7_4_SERVER"),
    REDIS_8_6("REDIS_8_6_SERVER"),
    REDIS_8_8("REDIS_8_SERVER"),
    VALKEY_9_1("VALKEY_SERVER");

    private final String variable;

    ServerRelease(String variable) {
        this.variable = variable;
    }

    /// Starts the server, which sends a replica its data without a delay.
    public RedisServer start(Path directory, String... directives) throws IOException {
        var program = variable.isEmpty() ? "redis-server" : System.getenv(variable);
        if (program == null) {
            throw new AssertionError(variable + " is not set to the path of the server");
        }
        var all = Stream.concat(Stream.of("--repl-diskless-sync-delay", "0"), Stream.of(directives));
        return RedisServer.withoutDebugCommand(program, directory, all.toArray(String[]::new));
    }
}
