package io.redpoll.sentinel;

import static io.redpoll.sentinel.Deployment.ask;
import static io.redpoll.sentinel.Deployment.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusException;
import io.redpoll.proto.cluster.MapChanges;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.DissolveRequest;
import io.redpoll.proto.rpc.DissolveRequest.Step;
import io.redpoll.proto.rpc.GetMapRequest;
import io.redpoll.proto.rpc.JoiningGrpc;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// New nodes form one cluster, whatever the order of their CLUSTER MEET commands.
@Tag("slow")
class MeetOrderTest {
    private static final String OPTIONS = " --cluster-enabled yes --cluster-require-full-coverage no";
    private static final String MEET = "CLUSTER MEET 127.0.0.1 ";

    @Test
    void ringOfConcurrentMeetCommandsCreatesOneCluster(@TempDir Path directory) throws Exception {
        try (var all = new Deployment(directory)) {
            var nodes = List.of(all.node(OPTIONS), all.node(OPTIONS), all.node(OPTIONS));
            try (var first = new RespClient(nodes.get(0));
                    var second = new RespClient(nodes.get(1));
                    var third = new RespClient(nodes.get(2))) {
                first.send(MEET + nodes.get(1));
                second.send(MEET + nodes.get(2));
                third.send(MEET + nodes.get(0));

                assertEquals(List.of("+OK", "+OK", "+OK"), List.of(first.read(), second.read(), third.read()));
            }
            nodes.forEach(node -> await(node, "CLUSTER INFO", "cluster_known_nodes:3"));
        }
    }

    @Test
    void clusterContinuesIfItAbandonsJoiningAnotherCluster(@TempDir Path directory) throws Exception {
        try (var all = new Deployment(directory)) {
            int host = all.node(OPTIONS);
            assertEquals("+OK", ask(all.node(OPTIONS), MEET + host));

            Await.until("the sentinel has stopped", () -> stopSentinelAndDisconnect(host));

            assertEquals("+OK", ask(host, "CLUSTER ADDSLOTS 1"));
        }
    }

    private static boolean stopSentinelAndDisconnect(int node) throws InterruptedException {
        var channel = PeerChannels.anonymous().builderFor("127.0.0.1", node).build();
        try {
            var map = ControlGrpc.newBlockingV2Stub(channel).getMap(GetMapRequest.getDefaultInstance());
            var request = DissolveRequest.newBuilder().setMapChecksum(MapChanges.checksum(map));
            var call = JoiningGrpc.newBlockingV2Stub(channel).dissolve();
            for (var step : List.of(Step.LOCK, Step.STOP_SENTINEL)) {
                call.write(request.setStep(step).build());
                call.read();
            }
            return true;
        } catch (StatusException notYet) {
            return false;
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    @Rotates
    void smallerClusterJoinsWithItsSlotsUnlessItHasKeys(@TempDir Path directory) throws Exception {
        try (var all = new Deployment(directory)) {
            int small = all.node(OPTIONS);
            int smallHost = all.node(OPTIONS);
            int large = all.node(OPTIONS);
            int largeHost = all.node(OPTIONS);
            ask(small, "CLUSTER ADDSLOTSRANGE 0 3999");
            ask(large, "CLUSTER ADDSLOTSRANGE 4000 16383");
            assertEquals("+OK", ask(small, MEET + smallHost));
            assertEquals("+OK", ask(large, MEET + largeHost));
            await(small, "SET b small", "+OK");
            await(large, "SET a large", "+OK");

            var refusal = ask(largeHost, MEET + smallHost);
            assertTrue(refusal.endsWith("has keys"), refusal);
            assertEquals(":1", ask(small, "DEL b"));
            assertEquals("+OK", ask(smallHost, MEET + largeHost));

            for (int node : List.of(small, smallHost, large, largeHost)) {
                await(node, "CLUSTER INFO", "cluster_known_nodes:4");
            }
            await(small, "SET b again", "+OK");
            assertEquals("$large", ask(large, "GET a"));
        }
    }
}
