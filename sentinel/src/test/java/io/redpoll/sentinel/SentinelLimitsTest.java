package io.redpoll.sentinel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.command.BackgroundWork;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.CreateCluster;
import io.redpoll.proto.rpc.NewShard;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.sentinel.event.SentinelLog;
import io.redpoll.sentinel.state.StateLimits;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Collections;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What one client or peer can make a sentinel keep.
@Tag("slow")
class SentinelLimitsTest {
    private final int port = Ports.take(3);
    private Sentinel sentinel;
    private RespClient client;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        var config = SentinelConfigs.of("--port " + port + " --dir " + directory);
        sentinel = new Sentinel(config, new SentinelLog(System.out, Clock.systemUTC()));
        client = new RespClient(port);
        Await.until(
                "it monitors",
                () -> client.ask("SENTINEL MONITOR m 127.0.0.1 1 1").equals("+OK"));
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        sentinel.close();
    }

    @Test
    void requestsAndRepliesAreLimited() throws IOException {
        assertRefused("arguments", "SENTINEL INFO-CACHE" + " m".repeat(3_000));
        assertRefused("too long", "INFO " + "x".repeat(300_000));
        assertRefused("longer than 4096", "SENTINEL CONFIG SET sentinel-pass " + "x".repeat(5_000));
        assertRefused("", "PUBLISH " + "x".repeat(2 << 20) + " message");
        var reply = client.ask("SENTINEL INFO-CACHE m m");
        assertEquals(reply.indexOf("$m,"), reply.lastIndexOf("$m,"), reply);
    }

    @Test
    void slowCommandsAreAnsweredOrRefused() throws IOException {
        assertTrue(client.ask("COMMAND INFO" + " ping".repeat(500)).startsWith("[[$ping"));

        try (var subscriber = new RespClient(port)) {
            for (int i = 0; i < 400; i++) {
                subscriber.ask("SUBSCRIBE " + "x".repeat(2_000) + i);
            }
            assertRefused("takes too long", "PUBSUB CHANNELS *" + "x".repeat(1_000) + "?z*");
        }
    }

    /// The client's timeout ends the test if the work is the product of the arguments and the size of all users.
    @Test
    @Rotates
    void costOfACommandIsNotArgumentsTimesUsers() throws IOException {
        var names = new StringBuilder();
        for (int i = 0; i < 1_900; i++) {
            assertEquals("+OK", client.ask("ACL SETUSER u" + i));
            names.append(" u").append(i);
        }
        for (int i = 0; i < 150; i++) {
            assertEquals("+OK", client.ask("ACL SETUSER large" + i + " &" + "x".repeat(50_000)));
        }

        assertEquals("[$loglevel, $notice]", client.ask("SENTINEL CONFIG GET" + " loglevel".repeat(1_900)));
        assertEquals(":1900", client.ask("ACL DELUSER" + names));
    }

    @Test
    void pubSubPatternLimitCountsASharedPatternOnce() throws IOException {
        var pattern = "x".repeat(10_000);
        try (var subscriber = new RespClient(port)) {
            subscriber.ask("PSUBSCRIBE " + pattern);

            assertRefused("all patterns together", "PSUBSCRIBE *" + pattern);
            assertTrue(client.ask("PSUBSCRIBE " + pattern).startsWith("[$psubscribe"));
        }
    }

    @Test
    void longNamesAndHostsAreRefused() throws IOException {
        assertRefused("name is longer", "SENTINEL MONITOR " + "x".repeat(513) + " 127.0.0.1 1 1");
        assertRefused("host is longer", "SENTINEL MONITOR n " + "x".repeat(513) + " 1 1");
    }

    @Test
    @Rotates
    void renamedCommandsAreLimited() throws IOException {
        var reply = "+OK";
        for (int i = 0; reply.equals("+OK") && i <= HeapBudget.SCRIPTS.bytesMax() / 3_000_000 + 1; i++) {
            var request = new StringBuilder("SENTINEL SET m");
            for (int k = 0; k < 50; k++) {
                request.append(" rename-command " + i + "-" + k + " " + "x".repeat(4_000));
            }
            reply = client.ask(request.toString());
        }
        assertTrue(reply.contains("too many scripts and renamed commands"), reply);
        assertEquals("+OK", client.ask("SENTINEL SET m rename-command 0-0 0-0"));
    }

    @Test
    void waitingCommandsCountAgainstTheHeapBudget() throws IOException {
        var others = BackgroundWork.chargeHeapOrRefuse(HeapBudget.COMMANDS.bytesMax() / 8);
        try {
            assertRefused("too many administrative commands", "SENTINEL REMOVE m");
        } finally {
            others.release();
        }
        assertEquals("+OK", client.ask("SENTINEL REMOVE m"));
    }

    @Test
    void oversizedClusterIsRefusedBeforeItsNodesAreContacted() {
        var channel = PeerChannels.anonymous().builderFor("127.0.0.1", port).build();
        try {
            var nodes = Collections.nCopies(StateLimits.PROCESS_WIDE.nodesMax(), NodeEntry.getDefaultInstance());
            var create =
                    CreateCluster.newBuilder().addShards(NewShard.newBuilder().addAllReplicas(nodes));
            var reply = Await.resultOf(
                    "a reply",
                    () -> ControlGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(10, TimeUnit.SECONDS)
                            .propose(Proposal.newBuilder().setCreate(create).build()));
            assertTrue(reply.getReason().contains("too small"), reply.getReason());
        } finally {
            channel.shutdownNow();
        }
    }

    private void assertRefused(String reason, String command) throws IOException {
        var reply = client.ask(command);
        assertTrue(reply.startsWith("-ERR") && reply.contains(reason), reply);
    }
}
