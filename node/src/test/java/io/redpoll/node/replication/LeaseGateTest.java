package io.redpoll.node.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.rpc.LeaseRequest;
import io.redpoll.proto.rpc.LeaseTerms;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// When clients get the replies of a master whose replica does not answer.
class LeaseGateTest {
    @ParameterizedTest
    @ValueSource(strings = {"everysec", "always"})
    void writeIsAcknowledgedOnlyWithALease(String fsync, @TempDir Path directory) {
        try (var master = new TestNode(directory, Ports.take(), "--appendonly", "yes", "--appendfsync", fsync);
                var writer = new TestClient(master.port);
                var blocked = new TestClient(master.port)) {
            var terms = LeaseTerms.newBuilder().addSuccessors("silent");
            master.member
                    .sentinelRequests()
                    .applyLeaseTerms(terms.setDurationMs(600_000).build());
            blocked.send("BLPOP list 0");
            writer.send("RPUSH list a b");
            Await.until("reads go on", () -> master.call("LRANGE list 0 -1").equals("[b]"));
            assertEquals("OK", master.call("SELECT 0"));
            assertFalse(writer.hasReply() || blocked.hasReply());

            master.member
                    .sentinelRequests()
                    .onLeaseGranted(LeaseRequest.newBuilder()
                            .setFromNs(System.nanoTime())
                            .build());
            assertEquals("2", writer.read());
            assertEquals("[list, a]", blocked.read());

            master.member
                    .sentinelRequests()
                    .applyLeaseTerms(terms.setDurationMs(1).build());
            long shortenedAtNs = System.nanoTime();
            Await.until("the lease has expired", () -> System.nanoTime() - shortenedAtNs > 1_000_000);
            writer.send("SET key lost");
            Await.until("the write has run", () -> master.call("GET key").equals("lost"));
            assertTrue(master.promise(9, "sentinel").getGranted());
            assertTrue(writer.isClosedByNode());
        }
    }
}
