package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.journal.FileProgress;
import io.redpoll.node.journal.MemoryDisk;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Nodes whose simulated disk is filled by another program. [FullDiskTest] uses a real file system.
class DiskReserveTest {
    private static final String NO_SPACE = "MISCONF Errors writing to the AOF file: No space left on device";

    /// More than a node reserves on a [MemoryDisk].
    private static final String LARGE = "x".repeat(5 << 20);

    private final List<AutoCloseable> open = new ArrayList<>();
    private final List<IOException> fatal = new CopyOnWriteArrayList<>();

    @TempDir
    Path root;

    private final class Server {
        final MemoryDisk disk = new MemoryDisk();
        final Path directory = Files.createTempDirectory(root, "node");
        final Node node;
        final RespClient client;

        Server(String directives) throws IOException {
            var words =
                    ("--bind 127.0.0.1 --appendonly yes " + directives).strip().split(" ", -1);
            node = TestServers.start(disk, directory, fatal::add, words);
            open.add(node);
            open.add(this::makeRoom);
            client = connect();
        }

        RespClient connect() throws IOException {
            var connected = new RespClient(node.port());
            open.add(connected);
            return connected;
        }

        ManagedChannel channel() {
            var channel = PeerChannels.anonymous()
                    .builderFor("127.0.0.1", node.port())
                    .build();
            open.add(channel::shutdownNow);
            return channel;
        }

        Server replica(String directives) throws IOException {
            var replica = new Server("--replicaof 127.0.0.1 " + node.port() + " " + directives);
            Await.infoContains(replica.client, "replication", "master_link_status:up");
            Await.until("the replica has its file", () -> {
                var info = replica.client.ask("INFO persistence");
                return info.contains("aof_rewrite_in_progress:0") && !info.contains("aof_durable_offset:0");
            });
            return replica;
        }

        /// The node notices the full disk only after it has accepted the write.
        void fill(RespClient master) throws IOException {
            takeAllRoom();
            assertEquals("+OK", master.ask("SET last accepted"));
            Await.infoContains(client, "persistence", "aof_last_write_status:err");
        }

        /// Waits for earlier records, such as that of the first epoch, so that they do not meet the full disk.
        void takeAllRoom() {
            Await.infoContains(client, "persistence", "aof_buffer_length:0");
            disk.room(0);
        }

        /// The content of all increments.
        String log() {
            var files = directory.resolve("appendonlydir");
            return disk.list(files).stream()
                    .filter(name -> name.endsWith(".incr.aof") && !name.startsWith("temp-"))
                    .map(name -> new String(disk.bytes(files.resolve(name)), StandardCharsets.ISO_8859_1))
                    .collect(Collectors.joining());
        }

        void makeRoom() {
            disk.room(1L << 40);
        }
    }

    @AfterEach
    void close() throws Exception {
        var errors = List.copyOf(fatal);
        for (var each : open.reversed()) {
            each.close();
        }
        assertEquals(List.of(), errors);
    }

    private static void awaitWrites(RespClient client) {
        Await.until("writes continue", () -> client.ask("SET next 1").equals("+OK"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"always", "everysec", "no"})
    void writesStopUntilDiskSpaceIsFreeAndNoneIsLost(String fsync) throws IOException {
        var server = new Server("--appendfsync " + fsync);
        var client = server.client;
        var queued = server.connect();
        queued.ask("MULTI");
        assertEquals("+QUEUED", queued.ask("SET refused 1"));
        server.fill(client);

        assertEquals("-" + NO_SPACE, client.ask("SET refused 1"));
        assertTrue(queued.ask("EXEC").contains(NO_SPACE));
        assertTrue(client.ask("EVAL \"return redis.call('DEL','last')\" 0").contains(NO_SPACE));
        assertEquals("$accepted", client.ask("EVAL \"return redis.call('GET','last')\" 0"));
        assertEquals("+OK", client.ask("CONFIG SET maxmemory 1 maxmemory-policy allkeys-lru"));
        assertEquals("$accepted", client.ask("GET last"), "an eviction is a write");
        Await.infoContains(client, "persistence", "aof_buffer_length:0");
        assertTrue(server.log().contains("accepted"));

        assertEquals("+OK", client.ask("CONFIG SET maxmemory 0"));
        server.makeRoom();
        awaitWrites(client);
        Await.infoContains(client, "persistence", "aof_last_write_status:ok");
    }

    @Test
    void writeBeyondTheReserveWaitsForDiskSpace() throws IOException {
        var server = new Server("");
        var writer = server.connect();
        server.takeAllRoom();
        writer.send("SET large " + LARGE);
        Await.infoContains(server.client, "persistence", "aof_last_write_status:err");
        assertEquals("$nil", server.client.ask("GET other"));
        assertTrue(writer.isSilentFor(50));

        server.client.ask("BGREWRITEAOF");
        Await.infoContains(server.client, "persistence", "aof_last_bgrewrite_status:err");
        server.makeRoom();
        assertEquals("+OK", writer.read());
        awaitWrites(writer);
        Await.until("the file has both", () -> server.log().contains("next"));
        assertTrue(server.log().contains(LARGE));
    }

    @Test
    void rewritesOnAFullDiskDoNotStopTheProcess() throws IOException {
        var server = new Server("");
        var files = server.directory.resolve("appendonlydir");
        server.fill(server.client);

        for (int i = 0; i < 30; i++) {
            server.disk.room(0);
            assertTrue(server.client.ask("BGREWRITEAOF").startsWith("+"));
            Await.infoContains(server.client, "persistence", "aof_rewrite_in_progress:0\\r\\naof_rewrite_scheduled:0");
        }

        server.makeRoom();
        awaitWrites(server.client);
        assertTrue(
                server.disk.list(files).size() < 15,
                () -> server.disk.list(files).toString());
    }

    @Test
    @Rotates
    void repeatedlyFailingRewritesBackOff() throws IOException {
        var server = new Server("");
        assertEquals("+OK", server.client.ask("SET large " + LARGE));
        assertEquals("+OK", server.client.ask("CONFIG SET rdbcompression no"));
        Await.infoContains(server.client, "persistence", "aof_buffer_length:0");
        server.disk.room(1 << 20);

        int attempts = 0;
        while (attempts < 150 && server.client.ask("BGREWRITEAOF").startsWith("+")) {
            attempts++;
            Await.infoContains(server.client, "persistence", "aof_rewrite_in_progress:0\\r\\naof_rewrite_scheduled:0");
        }

        assertTrue(attempts > 100 && attempts < 150, attempts + " attempts");
        server.makeRoom();
        Await.until("it is accepted", () -> server.client.ask("BGREWRITEAOF").startsWith("+"));
        Await.infoContains(server.client, "persistence", "aof_last_bgrewrite_status:ok");
    }

    @Test
    void disablingTheAofLetsWritesContinue() throws IOException {
        var server = new Server("");
        var writer = server.connect();
        server.takeAllRoom();
        writer.send("SET large " + LARGE);
        Await.infoContains(server.client, "persistence", "aof_last_write_status:err");
        assertEquals("+OK", server.client.ask("CONFIG SET appendonly no"));
        assertEquals("+OK", writer.read());
        assertEquals("+OK", writer.ask("SET next 1"));
    }

    @Test
    void replicaWithAFullDiskJoinsElectionsAndCatchesUp() throws IOException {
        var master = new Server("");
        var replica = master.replica("");
        replica.fill(master.client);
        assertEquals("+OK", master.client.ask("SET large " + LARGE));
        Await.until(
                "the replica has it", () -> replica.client.ask("EXISTS large").equals(":1"));
        assertEquals("$accepted", replica.client.ask("GET last"));

        replica.disk.room(0);
        var promise = PromiseRequest.newBuilder().setEpoch(9).setCoordinator("test");
        assertTrue(ShardGrpc.newBlockingStub(replica.channel())
                .promise(promise.build())
                .getGranted());

        replica.makeRoom();
        Await.infoContains(replica.client, "persistence", "aof_last_write_status:ok");
        Await.until("the file has it", () -> replica.log().contains(LARGE));
    }

    @Test
    @Rotates
    void replicaDisconnectsIfTooManyWritesWaitForDiskSpace() throws IOException {
        var master = new Server("--appendonly no");
        var replica = master.replica("");
        replica.fill(master.client);
        for (long bytes = 0; bytes < FileProgress.LAG_BYTES_MAX + 3L * LARGE.length(); bytes += LARGE.length()) {
            assertEquals("+OK", master.client.ask("SET large " + LARGE));
        }
        Await.infoContains(replica.client, "replication", "master_link_status:down");
        assertEquals("$accepted", replica.client.ask("GET last"));
        assertEquals("+OK", master.client.ask("SET next 1"));
        replica.makeRoom();
        Await.until("it has caught up", () -> replica.client.ask("GET next").equals("$1"));
    }

    /// Otherwise the replies to reads would wait for a write that the replica cannot store.
    @Test
    void strictMasterRefusesWritesWhileItsReplicasDiskIsFull() throws IOException {
        var master = new Server("--appendfsync always");
        var replica = master.replica("--appendfsync always");
        assertEquals("+OK", master.client.ask("CONFIG SET replication-mode strict"));
        awaitWrites(master.client);
        replica.fill(master.client);
        Await.until("writes are refused", () -> master.client.ask("DEL other").startsWith("-NOREPLICAS"));
        assertEquals("$accepted", master.client.ask("GET last"));
        replica.makeRoom();
        awaitWrites(master.client);
    }

    @Test
    @Rotates
    void masterRequestsAFailoverIfAReplicaHasDiskSpace() throws IOException {
        var master = new Server("");
        master.replica("");
        var isAsked = new AtomicBoolean();
        var sentinel = ShardGrpc.newStub(master.channel()).watch(new StreamObserver<>() {
            @Override
            public void onNext(StatusReply status) {
                isAsked.compareAndSet(false, status.getAsksForHandOver());
            }

            @Override
            public void onError(Throwable closed) {}

            @Override
            public void onCompleted() {}
        });
        master.fill(master.client);
        Await.until("the master asks", () -> {
            sentinel.onNext(StatusRequest.getDefaultInstance());
            return isAsked.get();
        });
    }
}
