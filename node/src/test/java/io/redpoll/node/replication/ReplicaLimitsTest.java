package io.redpoll.node.replication;

import static io.redpoll.testing.Need.TIME;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Status;
import io.grpc.StatusException;
import io.redpoll.node.TestPeer;
import io.redpoll.node.TestServers;
import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.node.replication.psync.PsyncReplicas;
import io.redpoll.node.replication.stream.ConnectedReplicas;
import io.redpoll.proto.rpc.BackupGrpc;
import io.redpoll.proto.rpc.BackupRequest;
import io.redpoll.proto.rpc.FollowRequest;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.PrepareCut;
import io.redpoll.proto.rpc.PromiseRequest;
import io.redpoll.proto.rpc.ReplicaMessage;
import io.redpoll.proto.rpc.ReplicationGrpc;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaLimitsTest {
    private static final BackupRequest PREPARE = BackupRequest.newBuilder()
            .setPrepare(PrepareCut.getDefaultInstance())
            .build();

    @Test
    void concurrentBackupsAreLimited() throws Exception {
        try (var node = TestServers.start();
                var tool = new TestPeer(node.port())) {
            try (var hostile = new TestPeer(node.port())) {
                Await.until("a backup is refused", () -> {
                    try {
                        return BackupGrpc.newBlockingV2Stub(hostile.channel)
                                        .snapshot()
                                        .read(50, TimeUnit.MILLISECONDS)
                                != null;
                    } catch (TimeoutException admitted) {
                        return false;
                    } catch (StatusException refused) {
                        return refused.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED;
                    }
                });
            }
            Await.until("there is room again", () -> prepareBackup(tool));
        }
    }

    /// Other snapshots wait from now on.
    private static boolean prepareBackup(TestPeer tool) throws InterruptedException, StatusException {
        var call = BackupGrpc.newBlockingV2Stub(tool.channel).snapshot();
        call.write(PREPARE);
        return Objects.requireNonNull(call.read()).hasReady();
    }

    @Test
    void waitingFullSyncsAreLimited() throws Exception {
        var replicas = new ArrayList<RespClient>();
        try (var node = TestServers.start();
                var tool = new TestPeer(node.port());
                var client = new RespClient(node.port())) {
            assertTrue(prepareBackup(tool));
            while (replicas.size() < PsyncReplicas.CONCURRENT_FULL_SYNCS_MAX) {
                replicas.add(new RespClient(node.port()));
                replicas.getLast().send("PSYNC ? -1");
            }
            Await.infoContains(client, "stats", "sync_full:" + replicas.size());
            client.send("PSYNC ? -1");
            assertEquals("(closed)", client.read());
        } finally {
            for (var replica : replicas) {
                replica.close();
            }
        }
    }

    @Test
    @Tag("slow")
    void clientThatDoesNotReadItsRdbFileIsDisconnected() throws Exception {
        try (var node = TestServers.start("--repl-timeout", "1", "--rdbcompression", "no");
                var client = new RespClient(node.port());
                var stalled = new RespClient(node.port())) {
            client.ask("SETRANGE large 30000000 x");
            assertEquals("+OK", stalled.ask("REPLCONF rdb-only 1"));

            stalled.send("SYNC");

            Await.infoContains(client, "stats", "sync_full:1");
            Await.infoContains(client, "replication", "connected_slaves:0");
        }
    }

    /// The file fits into the node's queue, but not into the buffer of a Unix socket.
    @Test
    void slowClientGetsTheWholeFileBeforeItIsClosed(@TempDir Path directory) throws Exception {
        var socket = directory.resolve("s");
        try (var node = TestServers.start("--rdbcompression", "no", "--unixsocket", socket.toString());
                var client = new RespClient(node.port());
                var slow = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            client.ask("SETRANGE large 900000 x");

            slow.write(ISO_8859_1.encode("REPLCONF rdb-only 1\r\nSYNC\r\n"));
            Await.until("the file is sent", () -> client.ask("INFO replication").contains("state=send_bulk"));

            var received = new String(Channels.newInputStream(slow).readAllBytes(), ISO_8859_1).split("\r\n", 3);
            assertEquals(received[1].strip(), "$" + received[2].length());
        }
    }

    @Test
    void replicationStreamsAreLimited() throws Exception {
        try (var node = TestServers.start();
                var hostile = new TestPeer(node.port());
                var other = new TestPeer(node.port());
                var client = new RespClient(node.port())) {
            assertTrue(prepareBackup(other));
            for (int i = 0; i < ConnectedReplicas.REPLICAS_MAX; i++) {
                ReplicationGrpc.newBlockingV2Stub(hostile.channel).stream().write(hello(i));
            }
            Await.infoContains(client, "replication", "connected_slaves:" + ConnectedReplicas.REPLICAS_MAX);
            var excess = ReplicationGrpc.newBlockingV2Stub(other.channel).stream();
            excess.write(hello(ConnectedReplicas.REPLICAS_MAX));
            assertEquals(
                    ConnectedReplicas.TOO_MANY_REPLICAS_ERROR,
                    Objects.requireNonNull(excess.read()).getRefusal().getReason());
        }
    }

    private static ReplicaMessage hello(int number) {
        return ReplicaMessage.newBuilder()
                .setHello(Hello.newBuilder().setNodeId("%040d".formatted(number)))
                .build();
    }

    @Test
    @Rotates
    void replicaThatDoesNotReadDoesNotBlockOtherSnapshots() throws Exception {
        try (var node = TestServers.start("--repl-timeout", "1");
                var hostile = new TestPeer(node.port());
                var client = new RespClient(node.port())) {
            client.ask("SETRANGE k 30000000 x");
            ReplicationGrpc.newBlockingV2Stub(hostile.channel).stream().write(hello(0));
            Await.infoContains(client, "replication", "send_bulk");
            assertEquals("+OK", client.ask("SAVE"));
        }
    }

    @Test
    @Needs(TIME)
    void replicaThatDoesNotReadDoesNotStopSavePoints() throws Exception {
        try (var node = TestServers.start("--repl-timeout", "1");
                var hostile = new TestPeer(node.port());
                var client = new RespClient(node.port())) {
            client.ask("SETRANGE k 30000000 x");
            ReplicationGrpc.newBlockingV2Stub(hostile.channel).stream().write(hello(0));
            Await.infoContains(client, "stats", "sync_full:1");

            assertEquals("+OK", client.ask("CONFIG SET save \"1 1\""));

            Await.infoContains(client, "replication", "connected_slaves:0");
            Await.infoContains(client, "persistence", "rdb_changes_since_last_save:0");
        }
    }

    @Test
    @Needs(TIME)
    void replicaThatDoesNotReadDoesNotDelayTheFinalSnapshot(@TempDir Path directory) throws Exception {
        try (var node = new NodeProcess(directory, "--repl-timeout", "600");
                var hostile = new TestPeer(node.port);
                var client = new RespClient(node.port)) {
            client.ask("SETRANGE k 30000000 x");
            var stream = ReplicationGrpc.newBlockingV2Stub(hostile.channel).stream();
            stream.write(hello(0));
            Await.until(
                    "the value is being sent",
                    () -> Objects.requireNonNull(stream.read()).hasSnapshot());

            client.send("SHUTDOWN SAVE NOW");

            Await.until("the snapshot is saved", () -> Files.exists(directory.resolve("dump.rdb")));
        }
    }

    /// The file for a replica is a pipe that nobody empties. Like a stalled disk, it keeps the final snapshot
    /// waiting.
    @Test
    @Rotates
    void shutdownNosaveEndsAnEarlierWaitForTheFinalSnapshot(@TempDir Path directory) throws Exception {
        try (var node = new NodeProcess(directory, "--rdbcompression", "no");
                var replica = new RespClient(node.port);
                var first = new RespClient(node.port);
                var second = new RespClient(node.port)) {
            first.ask("SETRANGE k 10000000 x");
            var pipe = directory.resolve("temp-replica-" + node.pid() + ".rdb");
            assertEquals(
                    0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
            try (var reading = new RandomAccessFile(pipe.toFile(), "rw")) {
                replica.send("SYNC");
                reading.readFully(new byte[1000]);
            }
            first.send("SHUTDOWN SAVE");
            Await.until("the node saves", () -> node.log().contains("Saving the final RDB snapshot"));

            second.send("SHUTDOWN NOSAVE");

            Await.until("the node gives up", () -> node.log().contains("Exiting without the final snapshot"));
        }
    }

    @Test
    @Rotates
    void replyToAReplicaIsLimited(@TempDir Path directory) throws IOException {
        try (var node = NodeProcess.limitedTo(256, directory);
                var replica = new RespClient(node.port);
                var client = new RespClient(node.port)) {
            client.ask("SETRANGE k 1000000 x");
            replica.send("PSYNC ? -1");
            Await.infoContains(client, "replication", "connected_slaves:1");
            replica.send("MGET" + " k".repeat(400));
            Await.infoContains(client, "replication", "connected_slaves:0");
            assertTrue(node.peakMib() < 256, node.peakMib() + " MiB");
        }
    }

    @Test
    void replicaThatSubscribesIsClosedByTheFirstMessage() throws IOException {
        try (var node = TestServers.start();
                var replica = new RespClient(node.port());
                var client = new RespClient(node.port())) {
            replica.ask("HELLO 3");
            replica.ask("SUBSCRIBE channel");
            replica.send("PSYNC ? -1");
            Await.infoContains(client, "replication", "connected_slaves:1");
            client.ask("PUBLISH channel x");
            Await.infoContains(client, "replication", "connected_slaves:0");
        }
    }

    @Test
    void hostsAndEpochsThatCannotBePersistedAreRefused() throws IOException {
        try (var node = TestServers.start();
                var peer = new TestPeer(node.port());
                var client = new RespClient(node.port())) {
            assertEquals("-ERR Invalid master host", client.ask("REPLICAOF \"a\\nb\" 1"));
            assertEquals("-ERR Invalid master host", client.ask("REPLICAOF \"\\xe2\\x80\\x83\" 1")); // an em space
            var promise = PromiseRequest.newBuilder().setEpoch(Long.MAX_VALUE);
            assertFalse(peer.shard().promise(promise.build()).getGranted());
            var follow = FollowRequest.newBuilder().setEpoch(9).setMasterHost("a\nb");
            assertFalse(peer.shard().follow(follow.build()).getFollowing());
        }
    }
}
