package io.redpoll.node.replication;

import static io.redpoll.node.replication.FakeMaster.command;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Data that is larger than a message is sent to a replica in several parts.
@Tag("slow")
class ValuesInPartsTest {
    private static final String LIBRARY = "#!lua name=%s\nredis.register_function{function_name='%s',"
            + " callback=function() return 1 end, flags={'no-writes'}}";

    @TempDir
    Path directory;

    @Test
    void replicaGetsTheSameDataForAnyPartSize() {
        try (var a = new TestNode(directory.resolve("a"), Ports.take());
                var b = new TestNode(directory.resolve("b"), Ports.take())) {
            var value = "0123456789".repeat(50);
            for (int size : new int[] {1, 2, 7, 8, 9, 100, 1000}) {
                a.member.replicas().setMessageBytesMax(size);
                a.call("SET before " + value + size);
                a.call("HSET hash field " + value + " other " + size);
                b.replicaOf(a);
                assertEquals(value + size, b.call("GET before"));
                assertEquals("[" + value + ", " + size + "]", b.call("HMGET hash field other"));
                a.call("SET after " + value + size);
                a.call("MULTI");
                a.call("SET one " + value);
                a.call("SET other " + size);
                a.call("EXEC");
                b.awaitSync(a);
                assertEquals(value + size, b.call("GET after"));
                assertEquals(value, b.call("GET one"));
                assertEquals("" + size, b.call("GET other"));
                b.call("REPLICAOF NO ONE");
            }
        }
    }

    @Test
    void replicaKeepsItsDataAndFunctionsUntilTheNewOnesAreComplete() throws Exception {
        try (var master = new FakeMaster();
                var node = TestServers.start();
                var peer = new RespClient(node.port())) {
            peer.ask("SET own 1");
            loadFunction(peer, "old");
            peer.ask("REPLICAOF 127.0.0.1 " + master.port);
            var first = master.next();
            first.welcome();
            var library = LIBRARY.formatted("new", "new");
            first.snapshot(command("FUNCTION", "LOAD", library), false, false);
            var set = command("SET", "key", "value");
            first.snapshot(set.substring(0, 20), true, false);
            first.hangUp();

            var second = master.next();
            assertEquals("$1", peer.ask("GET own"));
            assertEquals(":1", peer.ask("FCALL_RO old 0"));
            second.welcome();
            second.snapshot(command("FUNCTION", "LOAD", library) + set.substring(0, 20), true, false);
            second.snapshot(set.substring(20), false, true);
            Await.until("the new data", () -> peer.ask("GET key").equals("$value"));
            assertEquals("$nil", peer.ask("GET own"));
            assertEquals(":1", peer.ask("FCALL_RO new 0"));
            assertEquals("-ERR Function not found", peer.ask("FCALL_RO old 0"));
        }
    }

    @Test
    void connectionMayBreakWithinARecord() throws Exception {
        try (var master = new FakeMaster();
                var node = TestServers.start();
                var peer = new RespClient(node.port())) {
            peer.ask("REPLICAOF 127.0.0.1 " + master.port);
            var first = master.next();
            first.welcome();
            first.snapshot("", false, true);
            var record = FakeMaster.frame(command("SET", "key", "value"));
            first.frames(1000, record.substring(0, 24), true);
            first.hangUp();

            var second = master.next();
            assertEquals(1000, second.hello().getOffset());
            second.goOn();
            second.frames(1000, record.substring(0, 16), true);
            second.frames(1016, record.substring(16), false);
            Await.until("the record", () -> peer.ask("GET key").equals("$value"));
        }
    }

    private static void loadFunction(RespClient peer, String name) throws IOException {
        peer.ask("FUNCTION LOAD \"" + LIBRARY.formatted(name, name).replace("\n", "\\n") + "\"");
    }
}
