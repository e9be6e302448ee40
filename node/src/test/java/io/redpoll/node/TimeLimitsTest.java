package io.redpoll.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class TimeLimitsTest {

    @Test
    void pauseEndsWhileAPeriodicTaskWaitsForAScript() throws IOException {
        try (var node = TestServers.start("--busy-reply-threshold", "1000000");
                var script = new RespClient(node.port());
                var operator = new RespClient(node.port());
                var other = new RespClient(node.port());
                var sentinel = new TestPeer(node.port())) {
            script.send("EVAL \"while true do end\" 1 k");
            awaitThreadIn("runScript");
            operator.send("REPLICAOF 127.0.0.1 " + Ports.take());
            Await.until("it steps down", () -> sentinel.status().getRole() == Role.REPLICA);
            var self = SentinelEntry.newBuilder().setHost("127.0.0.1").setPort(Ports.take());
            sentinel.watch().next(StatusRequest.newBuilder().setSentinel(self).build());
            awaitThreadIn("noteSentinels");

            assertEquals("+OK", other.ask("CLIENT PAUSE 1"));

            assertEquals("+PONG", other.ask("PING"));
            assertEquals("+OK", other.ask("SCRIPT KILL"));
            assertEquals("+OK", operator.read());
        }
    }

    private static void awaitThreadIn(String method) {
        Await.until(
                "a thread is in " + method,
                () -> Thread.getAllStackTraces().values().stream()
                        .flatMap(Arrays::stream)
                        .anyMatch(frame -> frame.getMethodName().equals(method)));
    }
}
