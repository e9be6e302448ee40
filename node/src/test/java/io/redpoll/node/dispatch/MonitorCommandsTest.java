package io.redpoll.node.dispatch;

import static io.redpoll.node.Transcript.transcript;
import static io.redpoll.node.Transcript.transcriptOfOurs;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.TestServers;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.session.DiscardingConnection;
import io.redpoll.node.session.Session;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class MonitorCommandsTest {
    @Test
    void monitorSeesCommandsOfOtherClients() {
        transcript("""
                > PING
                < +PONG
                m> MONITOR
                m< +OK
                > SET k "a \\"\\x01\\n"
                < +OK
                m< +1….… [0 127.0.0.1:…] "SET" "k" "a \\"\\x01\\n"
                > SELECT 3
                < +OK
                m< +1….… [3 127.0.0.1:…] "SELECT" "3"
                > CONFIG GET nonsense
                < []
                > AUTH user password
                < -WRONGPASS invalid username-password pair or user is disabled.
                m< +1….… [3 127.0.0.1:…] "AUTH" "(redacted)" "(redacted)"
                > HELLO 3 AUTH user password
                < -WRONGPASS invalid username-password pair or user is disabled.
                m< +1….… [3 127.0.0.1:…] "HELLO" "3" "AUTH" "(redacted)" "(redacted)"
                """);
    }

    /// Redis shows them.
    @Test
    void argumentsOfCommandGetkeysAreRedacted() {
        transcriptOfOurs("""
                > PING
                < +PONG
                m> MONITOR
                m< +OK
                > COMMAND GETKEYS AUTH password
                < -ERR The command has no key arguments
                m< +1…"COMMAND" "GETKEYS" "AUTH" "(redacted)"
                """);
    }

    @Test
    void monitorSeesQueuedCommandsAtExec() {
        transcript("""
                > PING
                < +PONG
                m> MONITOR
                m< +OK
                > MULTI
                < +OK
                m< +1…"MULTI"
                > SET k v
                < +QUEUED
                > EXEC
                < [+OK]
                m< +1…"SET" "k" "v"
                m< +1…"EXEC"
                """);
    }

    @Test
    void monitorSeesAScriptBeforeItsCommands() {
        transcript("""
                > PING
                < +PONG
                m> MONITOR
                m< +OK
                > EVAL "return redis.call('SET', KEYS[1], 'v')" 1 k
                < +OK
                m< +1…"EVAL" …
                m< +1….… [0 lua] "SET" "k" "v"
                """);
    }

    @Test
    void monitorCannotUseKeysUntilReset() {
        transcript("""
                > MONITOR
                < +OK
                > GET k
                < -ERR Replica can't interact with the keyspace
                > CLIENT LIST
                < $…flags=O …
                > RESET
                < +RESET
                > GET k
                < $nil
                """);
    }

    /// A script with large arguments runs on a worker thread.
    @Test
    void aScriptWithLargeArgumentsIsSeenOnce() throws IOException {
        try (var monitor = new RespClient(TestServers.nodePort());
                var peer = new RespClient(TestServers.nodePort())) {
            monitor.ask("MONITOR");
            peer.ask("EVAL \"return #ARGV[1]\" 0 " + "x".repeat(3_000_000));
            peer.ask("ECHO next");
            assertTrue(monitor.read().contains("\"EVAL\""));
            assertTrue(monitor.read().contains("\"ECHO\""));
        }
    }

    @Test
    void closedMonitorIsRemovedAtOnce() {
        var monitors = new Monitors(Clock.SYSTEM, () -> 0);
        var session =
                new Session(1, new DiscardingConnection("here"), new RespWriter(UnpooledByteBufAllocator.DEFAULT), 0);
        monitors.add(session);
        session.runDisconnectTasks();
        assertFalse(monitors.hasMonitors());
    }
}
