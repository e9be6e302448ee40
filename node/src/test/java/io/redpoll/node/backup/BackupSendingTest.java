package io.redpoll.node.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.stub.ServerCallStreamObserver;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.replication.TestNode;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.BackupReply;
import io.redpoll.proto.rpc.BackupRequest;
import io.redpoll.proto.rpc.MakeCut;
import io.redpoll.proto.rpc.PrepareCut;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class BackupSendingTest {
    private static final BackupRequest PREPARE = BackupRequest.newBuilder()
            .setPrepare(PrepareCut.getDefaultInstance())
            .build();
    private static final BackupRequest CUT =
            BackupRequest.newBuilder().setCut(MakeCut.getDefaultInstance()).build();

    @TempDir
    Path directory;

    /// The test's clock advances by a minute each time it is read.
    @Test
    void backupClientGetsHeartbeatsWhileTheFileIsWritten() throws Exception {
        var minutes = new AtomicLong();
        var replies = new Replies();
        try (var node = new TestNode(directory, Ports.take())) {
            assertEquals("OK", node.call("SET k v"));
            var sending = new BackupSending(
                    node.member,
                    node.saver,
                    Clock.SYSTEM,
                    replies,
                    () -> TimeUnit.MINUTES.toNanos(minutes.incrementAndGet()));
            sending.onNext(PREPARE);
            sending.onNext(CUT);
            Await.until("the end of the file", () -> replies.completed);
        }
        assertTrue(replies.all.get(0).hasReady());
        assertTrue(replies.all.get(1).hasCut());
        assertTrue(replies.all.get(2).getPart().getBytes().isEmpty(), "a sign of life");
        assertTrue(replies.all.getLast().getPart().getLast());
        assertTrue(replies.all.getLast().getPart().getBytes().size() > 0);
    }

    @Test
    void preparedBackupDoesNotDelayTheFinalSave() {
        var replies = new Replies();
        try (var node = new TestNode(directory, Ports.take())) {
            var sending = new BackupSending(node.member, node.saver, Clock.SYSTEM, replies, MonotonicClock.SYSTEM);
            sending.onNext(PREPARE);
            Await.until("the backup is prepared", () -> !replies.all.isEmpty());

            assertTrue(node.saver.saveBeforeShutdown());

            Await.until("the backup fails", () -> replies.failure != null);
            assertFalse(
                    String.valueOf(replies.failure).contains("did not request"), "it must not wait for its timeout");
        }
    }

    @Test
    void backupThatIsNotReadFails() {
        var minutes = new AtomicLong();
        var replies = new Replies();
        replies.isReady = false;
        try (var node = new TestNode(directory, Ports.take())) {
            var sending = new BackupSending(
                    node.member,
                    node.saver,
                    Clock.SYSTEM,
                    replies,
                    () -> TimeUnit.MINUTES.toNanos(minutes.incrementAndGet()));
            sending.onNext(PREPARE);
            sending.onNext(CUT);

            Await.until("the backup fails", () -> replies.failure != null);
            assertTrue(String.valueOf(replies.failure).contains("does not read"));
        }
    }

    private static final class Replies extends ServerCallStreamObserver<BackupReply> {
        final List<BackupReply> all = new CopyOnWriteArrayList<>();
        volatile boolean isReady = true;
        volatile boolean completed;
        volatile @Nullable Throwable failure;

        @Override
        public void onNext(BackupReply reply) {
            all.add(reply);
        }

        @Override
        public void onError(Throwable failure) {
            this.failure = failure;
        }

        @Override
        public void onCompleted() {
            completed = true;
        }

        @Override
        public boolean isReady() {
            return isReady;
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public void setOnCancelHandler(Runnable handler) {}

        @Override
        public void setOnReadyHandler(Runnable handler) {}

        @Override
        public void setCompression(String compression) {}

        @Override
        public void setMessageCompression(boolean enable) {}

        @Override
        public void disableAutoInboundFlowControl() {}

        @Override
        public void request(int count) {}
    }
}
