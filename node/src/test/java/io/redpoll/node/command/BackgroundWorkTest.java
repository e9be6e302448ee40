package io.redpoll.node.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.node.bus.FakeControl;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ProposalReply;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackgroundWorkTest {
    @Test
    void commandsAreRefusedWhileTooMuchWorkIsInProgress() throws IOException {
        try (var node = TestServers.start("--cluster-enabled", "yes");
                var client = new RespClient(node.port())) {
            var work = BackgroundWork.chargeHeapOrRefuse(HeapBudget.COMMANDS.bytesMax() / 8);
            try {
                for (var command : List.of("SAVE", "CLUSTER ADDSLOTS 1", "CLUSTER MEET 127.0.0.1 1")) {
                    assertEquals(
                            "-ERR too many administrative commands are in progress, try again later",
                            client.ask(command));
                }
            } finally {
                work.release();
            }
            assertEquals("+OK", client.ask("CLUSTER ADDSLOTS 1"));
        }
    }

    @Test
    void aclLoadInAClusterCountsItsFileTowardsTheLimit(@TempDir Path directory) throws IOException {
        int port = Ports.take();
        var file = Files.createFile(directory.resolve("users.acl"));
        try (var control = new FakeControl(port);
                var node = TestServers.start(
                        "--cluster-enabled",
                        "yes",
                        "--cluster-sentinels",
                        "127.0.0.1:" + port,
                        "--aclfile",
                        file.toString());
                var client = new RespClient(node.port())) {
            Await.until("the node has connected", () -> !control.announced().isEmpty());
            var id = client.ask("CLUSTER MYID").substring(1);
            var map = ClusterMap.newBuilder()
                    .setVersion(1)
                    .addAllNodes(control.announced().values());
            map.addShardsBuilder().setId(id).setMaster(id).addSlotsBuilder().setLast(7);
            control.send(map.build());
            Await.until("it has the map", () -> client.ask("CLUSTER INFO").contains("cluster_slots_assigned:8"));
            Files.write(
                    file,
                    IntStream.range(0, 10)
                            .mapToObj(i -> "user " + i + "x".repeat(30_000))
                            .toList());
            var chargedBytes = new AtomicLong(-HeapBudget.COMMANDS.usedBytes());
            control.onProposal(_ -> {
                chargedBytes.addAndGet(HeapBudget.COMMANDS.usedBytes());
                return ProposalReply.newBuilder().setAccepted(true).build();
            });

            assertEquals("+OK", client.ask("ACL LOAD"));

            assertTrue(chargedBytes.get() > Files.size(file), chargedBytes + " bytes");
        }
    }
}
