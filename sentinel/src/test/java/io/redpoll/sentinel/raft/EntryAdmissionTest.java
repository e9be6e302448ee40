package io.redpoll.sentinel.raft;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.process.MeasuredHeap;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.Merge;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Ports;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.SmallHeap;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Rotates
class EntryAdmissionTest {
    @Test
    @Needs(PROCESS)
    void newDataWaitsWhileTheHeapIsFull(@TempDir Path directory) throws Exception {
        SmallHeap.run(FullHeap.class, directory.toString(), String.valueOf(Ports.take(3)));
    }

    /// Fills the heap as tasks do that keep removed masters.
    static final class FullHeap {
        private FullHeap() {}

        static void main(String[] arguments) throws IOException {
            var self = new HostAndPort("127.0.0.1", Integer.parseInt(arguments[1]));
            var merge = Merge.newBuilder();
            var settings = Settings.newBuilder().setAuthPass("x".repeat(4_000));
            for (int i = 0; i < 40; i++) {
                merge.addSettingsBuilder().setName("m" + i).setCurrent(settings);
            }
            var entry = ControlEntry.newBuilder().setMerge(merge);
            try (var member = new TestMember(Path.of(arguments[0]), self, List.of(self));
                    var client = new GroupClient(new RaftTransport(member::channel, 10_000))) {
                Await.until("it leads", member.group::isLeader);
                var members = List.of(Peer.founder(self));
                client.submit(members, GroupClient.noOpEntry());
                var kept = new ConcurrentLinkedQueue<byte[]>();
                while (MeasuredHeap.hasRoom(-1 << 20)) {
                    kept.add(new byte[1 << 20]);
                }
                assertTrue(client.submit(members, GroupClient.noOpEntry()).isSuccess(), "it adds no data");

                var attempts = new AtomicInteger();
                member.network = _ -> {
                    if (attempts.incrementAndGet() == 3) {
                        kept.clear();
                    }
                };
                assertTrue(client.submit(members, entry).isSuccess());
                assertTrue(kept.isEmpty(), "the entry has not waited");
            }
        }
    }
}
