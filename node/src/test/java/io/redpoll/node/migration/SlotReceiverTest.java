package io.redpoll.node.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.server.StallingDisk;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.DeleteCopiesRequest;
import io.redpoll.proto.rpc.SlotData;
import io.redpoll.proto.rpc.SlotReceiverGrpc;
import io.redpoll.proto.rpc.SlotsReceived;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespCommands;
import io.redpoll.testing.Rotates;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SlotReceiverTest {
    /// The slot of `{k}`.
    private static final int SLOT = 7629;

    /// The source deletes its copy of the keys after the last confirmation.
    @ParameterizedTest
    @CsvSource(textBlock = """
            GET {k},                  '-MOVED 7629 127.0.0.1:%d', ''
            FLUSHALL,                 +OK, the database of the target was emptied meanwhile
            FLUSHDB,                  +OK, the database of the target was emptied meanwhile
            CLUSTER FLUSHSLOT 7629,   '-ERR Hash slot 7629 is moving to this node, try again later', ''
            """)
    @Rotates
    void keysDeletedByAClientAreNotConfirmed(String command, String reply, String refusal) throws Exception {
        try (var cluster = new TwoMasterCluster()) {
            var channel = channelToTarget(cluster);
            var answers = new LinkedBlockingQueue<SlotsReceived>();
            var source = begin(cluster, channel, answers);
            source.onNext(commands("SET {k} v"));
            assertEquals("", refusal(answers));
            assertEquals(reply.formatted(cluster.source.port()), cluster.atTarget.ask(command));
            source.onNext(SlotData.newBuilder().setConfirm(true).build());
            assertEquals(refusal, refusal(answers));
            channel.shutdownNow();
        }
    }

    /// The source may still send a PERSIST, or a write that needs the old value.
    @Test
    void arrivingKeysAreNeitherEvictedNorExpired() throws Exception {
        try (var cluster = new TwoMasterCluster()) {
            var channel = channelToTarget(cluster);
            var answers = new LinkedBlockingQueue<SlotsReceived>();
            begin(cluster, channel, answers).onNext(commands("SET {k} v PXAT 1"));
            assertEquals("", refusal(answers));
            assertEquals("+OK", cluster.atTarget.ask("CONFIG SET maxmemory-policy allkeys-random maxmemory 1"));
            assertEquals("+OK", cluster.atTarget.ask("CONFIG SET maxmemory 0"));
            assertEquals(":1", cluster.atTarget.ask("DBSIZE"));

            cluster.commitTransfer();

            Await.infoContains(cluster.atTarget, "stats", "expired_keys:1");
            channel.shutdownNow();
        }
    }

    /// The source may get the new map first, and redirect its clients. They must not be sent back.
    @Test
    void clientWaitsForTheMapOnceTheKeysAreConfirmed() throws Exception {
        try (var cluster = new TwoMasterCluster()) {
            var channel = channelToTarget(cluster);
            var answers = new LinkedBlockingQueue<SlotsReceived>();
            long beganNs = System.nanoTime();
            begin(cluster, channel, answers).onNext(commands("SET {k} v"));
            assertEquals("", refusal(answers));
            cluster.atTarget.sendRaw("PING\r\nGET {k}\r\n".getBytes(StandardCharsets.US_ASCII));
            assertEquals("+PONG", cluster.atTarget.read());
            cluster.commitTransfer();
            var reply = cluster.atTarget.read();
            boolean isWaitOver = System.nanoTime() - beganNs >= TimeUnit.SECONDS.toNanos(2);
            assertTrue(reply.equals("$v") || (isWaitOver && reply.startsWith("-MOVED")), reply);
            channel.shutdownNow();
        }
    }

    /// The source has failed, and its successor sends the slot again while the target still has commands of the first
    /// attempt to run.
    @Test
    void commandsOfAnInterruptedTransferDoNotAffectItsRetry() throws Exception {
        try (var cluster = new TwoMasterCluster()) {
            var channel = channelToTarget(cluster);
            assertEquals("+OK", cluster.atTarget.ask("CLIENT PAUSE 600000 WRITE"));
            begin(cluster, channel, new LinkedBlockingQueue<>()).onNext(commands("LLEN {k}", "RPUSH {k} old"));
            Await.infoContains(cluster.atTarget, "stats", "keyspace_misses:1");

            var answers = new LinkedBlockingQueue<SlotsReceived>();
            begin(cluster, channel, answers).onNext(commands("RPUSH {k} new", "LMOVE {k} {k}moved LEFT LEFT"));
            assertEquals("+OK", cluster.atTarget.ask("CLIENT UNPAUSE"));
            assertEquals("", refusal(answers));
            assertEquals("[${k}moved]", cluster.atTarget.ask("CLUSTER GETKEYSINSLOT 7629 10"));
            channel.shutdownNow();
        }
    }

    /// If the target crashed after such a confirmation, no node would have the keys.
    @Test
    void targetWithoutReplicasConfirmsOnlyKeysInItsAof(@TempDir Path directory) throws Exception {
        var disk = new StallingDisk();
        try (var cluster = new TwoMasterCluster(directives -> disk.node(directory, directives));
                disk) {
            var channel = channelToTarget(cluster);
            var answers = new LinkedBlockingQueue<SlotsReceived>();
            disk.stall("write");
            begin(cluster, channel, answers).onNext(commands("SET {k} v"));
            var refusal = refusal(answers);
            assertTrue(refusal.contains("its disk are too slow"), refusal);
            channel.shutdownNow();
        }
    }

    @Test
    void pendingEntryOfANewConsumerReachesTheAppendOnlyFile() throws Exception {
        try (var cluster = new TwoMasterCluster(SlotReceiverTest::startWithDebugCommand)) {
            var channel = channelToTarget(cluster);
            var answers = new LinkedBlockingQueue<SlotsReceived>();
            begin(cluster, channel, answers)
                    .onNext(commands(
                            "XGROUP CREATE {k} g 0 MKSTREAM", "XCLAIM {k} g new 0 1-1 RETRYCOUNT 1 FORCE FORCE"));
            assertEquals("", refusal(answers));
            cluster.commitTransfer();

            assertEquals("+OK", cluster.atTarget.ask("DEBUG LOADAOF"));

            assertEquals("[:1, $1-1, $1-1, [[$new, $1]]]", cluster.atTarget.ask("XPENDING {k} g"));
            channel.shutdownNow();
        }
    }

    private static Node startWithDebugCommand(String... directives) {
        var all = new ArrayList<>(List.of(directives));
        all.addAll(List.of("--appendonly", "yes", "--enable-debug-command", "yes"));
        return TestServers.start(all.toArray(String[]::new));
    }

    @Test
    void incompleteCommandIsRefused() throws Exception {
        try (var cluster = new TwoMasterCluster()) {
            var channel = channelToTarget(cluster);
            var answers = new LinkedBlockingQueue<SlotsReceived>();
            begin(cluster, channel, answers)
                    .onNext(SlotData.newBuilder()
                            .setCommands(ByteString.copyFromUtf8("*2\r\n"))
                            .build());
            var refusal = refusal(answers);
            assertTrue(refusal.contains("incomplete"), refusal);
            channel.shutdownNow();
        }
    }

    @Test
    void connectionCommandIsRefused() throws Exception {
        try (var cluster = new TwoMasterCluster()) {
            var channel = channelToTarget(cluster);
            var answers = new LinkedBlockingQueue<SlotsReceived>();

            begin(cluster, channel, answers).onNext(commands("QUIT"));

            var refusal = refusal(answers);
            assertTrue(refusal.contains("not allowed"), refusal);
            channel.shutdownNow();
        }
    }

    @Test
    void transferEndsSoonAfterItsFirstError() throws Exception {
        try (var cluster = new TwoMasterCluster()) {
            var channel = channelToTarget(cluster);
            var answers = new LinkedBlockingQueue<SlotsReceived>();
            var failing = Collections.nCopies(1_000, "RENAME {k}missing {k}").toArray(String[]::new);

            begin(cluster, channel, answers).onNext(commands(failing));

            assertEquals("ERR no such key", refusal(answers));
            assertTrue(cluster.atTarget.infoNumber("total_error_replies") < failing.length);
            channel.shutdownNow();
        }
    }

    /// The target waits for a newer map before it redirects this command.
    @Test
    void delayedCommandIsRetried() throws Exception {
        try (var cluster = new TwoMasterCluster()) {
            var channel = channelToTarget(cluster);
            var answers = new LinkedBlockingQueue<SlotsReceived>();

            begin(cluster, channel, answers).onNext(commands("RESTORE-ASKING b 0 x"));

            var refusal = refusal(answers);
            assertTrue(refusal.startsWith("MOVED"), refusal);
            channel.shutdownNow();
        }
    }

    /// The replies to one message could otherwise be thousands of times as large as the data.
    @Test
    void resultsOfWritesAreNotKept() throws Exception {
        try (var cluster = new TwoMasterCluster()) {
            var channel = channelToTarget(cluster);
            var answers = new LinkedBlockingQueue<SlotsReceived>();
            assertEquals("+OK", cluster.atTarget.ask("CONFIG SET commandlog-reply-larger-than 10000"));

            begin(cluster, channel, answers).onNext(commands("RPUSH {k} " + "x".repeat(20_000), "RPOPLPUSH {k} {k}"));

            assertEquals("", refusal(answers));
            assertEquals(":0", cluster.atTarget.ask("COMMANDLOG LEN LARGE-REPLY"));
            channel.shutdownNow();
        }
    }

    @Test
    @Rotates
    void endlessLibraryIsRefused() throws Exception {
        try (var cluster = new TwoMasterCluster()) {
            var channel = channelToTarget(cluster);
            var answers = new LinkedBlockingQueue<SlotsReceived>();

            begin(cluster, channel, answers).onNext(commands("FUNCTION LOAD #!lua\tname=a\nwhile\ttrue\tdo\tend"));

            assertEquals("ERR Error registering functions: FUNCTION LOAD timeout", refusal(answers));
            channel.shutdownNow();
        }
    }

    /// Otherwise two calls could each be the earlier one, and wait for each other.
    @Test
    void callCannotBeginASecondTransfer() throws Exception {
        try (var cluster = new TwoMasterCluster()) {
            var channel = channelToTarget(cluster);
            var answers = new LinkedBlockingQueue<SlotsReceived>();
            var map = cluster.beginTransfer(SLOT);
            cluster.awaitMap();
            var first = SlotData.newBuilder().setMap(map).setBegan(map.getVersion());
            var source = SlotReceiverGrpc.newStub(channel).receive(into(answers));

            source.onNext(first.build());
            source.onNext(first.setConfirm(true).build());

            assertEquals("the call has already begun a transfer", refusal(answers));
            channel.shutdownNow();
        }
    }

    @Test
    void openTransfersAreLimited() throws Exception {
        try (var cluster = new TwoMasterCluster()) {
            var answers = new LinkedBlockingQueue<SlotsReceived>();
            var map = cluster.beginTransfer(SLOT);
            cluster.awaitMap();
            var first = SlotData.newBuilder()
                    .setMap(map)
                    .setBegan(map.getVersion())
                    .setConfirm(true)
                    .build();
            var channels = List.of(channelToTarget(cluster), channelToTarget(cluster));

            var refusal = "";
            for (int i = 0; i < 200 && refusal.isEmpty(); i++) {
                SlotReceiverGrpc.newStub(channels.get(i % 2))
                        .receive(into(answers))
                        .onNext(first);
                refusal = refusal(answers);
            }

            assertEquals("too many migrations are in progress, try again later", refusal);
            channels.forEach(ManagedChannel::shutdownNow);
        }
    }

    private static ManagedChannel channelToTarget(TwoMasterCluster cluster) {
        return PeerChannels.anonymous()
                .builderFor("127.0.0.1", cluster.target.port())
                .build();
    }

    /// Begins a transfer of the slot, as a source does.
    private static StreamObserver<SlotData> begin(
            TwoMasterCluster cluster, ManagedChannel channel, BlockingQueue<SlotsReceived> answers) {
        var source = SlotReceiverGrpc.newStub(channel).receive(into(answers));
        var map = cluster.beginTransfer(SLOT);
        cluster.awaitMap();
        source.onNext(
                SlotData.newBuilder().setMap(map).setBegan(map.getVersion()).build());
        return source;
    }

    /// A message with commands, which the target must confirm.
    private static SlotData commands(String... lines) {
        return SlotData.newBuilder()
                .setCommands(ByteString.copyFrom(RespCommands.encode(lines)))
                .setConfirm(true)
                .build();
    }

    private static String refusal(BlockingQueue<SlotsReceived> answers) throws InterruptedException {
        var answer = answers.poll(1, TimeUnit.MINUTES);
        return answer == null ? "no answer" : answer.getRefusal();
    }

    private static StreamObserver<SlotsReceived> into(BlockingQueue<SlotsReceived> answers) {
        return new StreamObserver<>() {
            @Override
            public void onNext(SlotsReceived received) {
                answers.add(received);
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {}
        };
    }

    @Test
    void receiverWaitsUntilAShortageOfMemoryIsOver() {
        var readings = new AtomicInteger();
        var ceiling =
                new MemoryCeiling(256 << 20, () -> readings.incrementAndGet() < 3 ? 256 << 20 : 0, System::nanoTime);

        assertTrue(SlotReceiver.awaitMemoryRoom(ceiling, 1 << 20));
    }

    @Test
    void shortCommandThatExceedsTheTargetsMemoryIsRefused() throws Exception {
        try (var cluster = new TwoMasterCluster()) {
            var channel = channelToTarget(cluster);
            var answers = new LinkedBlockingQueue<SlotsReceived>();
            assertEquals("+OK", cluster.atTarget.ask("CONFIG SET maxmemory 10mb"));

            begin(cluster, channel, answers).onNext(commands("SETRANGE {k} 300000000 x"));

            assertNotEquals("", refusal(answers));
            assertTrue(cluster.atTarget.infoNumber("used_memory") < 10 << 20);
            channel.shutdownNow();
        }
    }

    @Test
    void invalidSlotIsRefused() throws Exception {
        try (var cluster = new TwoMasterCluster()) {
            var channel = channelToTarget(cluster);
            var request = DeleteCopiesRequest.newBuilder().setSlot(16_384).build();

            var error = assertThrows(
                    StatusRuntimeException.class,
                    () -> SlotReceiverGrpc.newBlockingStub(channel).deleteCopies(request));
            assertEquals(Status.Code.INVALID_ARGUMENT, error.getStatus().getCode());
            channel.shutdownNow();
        }
    }
}
