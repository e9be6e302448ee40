package io.redpoll.node.scripting;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests scripts that use an undeclared key after they have already written, as the scripts of BullMQ and Bull do when
/// jobs are due.
class UndeclaredKeysTest {
    /// The number of different scripts. Each runs first without jobs, so that its second run locks only the declared
    /// keys. Each round needs a new script, because after its second run a script always locks all slots.
    private static final int SCRIPTS = 300;

    @ParameterizedTest
    @ValueSource(strings = {"'HGET', 'job', 'priority'", "'DBSIZE'", "'KEYS', 'n*'", "'SCAN', 0", "'RANDOMKEY'"})
    @Rotates
    void scriptsWithUndeclaredKeysFinishWhileOthersLockAllSlots(String read) throws Exception {
        try (var node = TestServers.start("--io-threads", "2");
                var client = new RespClient(node.port())) {
            var isDone = new AtomicBoolean();
            var others = CompletableFuture.runAsync(() -> useAllKeys(node.port(), isDone));
            for (int i = 0; i < SCRIPTS; i++) {
                // The slot of the undeclared key (2906) is below that of the declared ones (9976), so others lock it
                // first.
                var script = ("EVAL \"local job = redis.call('LPOP', KEYS[1]) if job then redis.call(%s)"
                                + " redis.call('RPUSH', KEYS[2], job) end return %d\" 2 {high}delayed {high}waiting")
                        .formatted(read, i);
                assertEquals(":" + i, client.ask(script));
                client.ask("RPUSH {high}delayed " + i);
                assertEquals(":" + i, client.ask(script));
            }
            isDone.set(true);
            others.get();
            assertEquals(":" + SCRIPTS, client.ask("LLEN {high}waiting"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis.call('GET', 'undeclared')", "redis.call('DBSIZE')"})
    void scriptThatHasPublishedDoesNotRestart(String reason) throws IOException {
        try (var node = TestServers.start();
                var client = new RespClient(node.port());
                var subscriber = new RespClient(node.port())) {
            subscriber.ask("SUBSCRIBE news");
            var script = "EVAL \"redis.call('PUBLISH', 'news', ARGV[1]) if ARGV[1] == 'last' then " + reason
                    + " end\" 1 key ";

            var texts = List.of("first", "second", "last");
            for (var text : texts) {
                client.ask(script + text);
            }

            for (var text : texts) {
                assertEquals("[$message, $news, $" + text + "]", subscriber.read());
            }
            assertEquals("[$pong, $]", subscriber.ask("PING"));
        }
    }

    private static void useAllKeys(int port, AtomicBoolean isDone) {
        try (var other = new RespClient(port)) {
            while (!isDone.get()) {
                other.ask("EVAL \"return redis.call('DBSIZE')\" 0");
            }
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
