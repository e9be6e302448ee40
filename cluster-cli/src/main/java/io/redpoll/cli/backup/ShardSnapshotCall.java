package io.redpoll.cli.backup;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.BackupGrpc;
import io.redpoll.proto.rpc.BackupReply;
import io.redpoll.proto.rpc.BackupRequest;
import io.redpoll.proto.rpc.CutMade;
import io.redpoll.proto.rpc.FilePart;
import io.redpoll.proto.rpc.MakeCut;
import io.redpoll.proto.rpc.PrepareCut;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// One master's part in a backup: it is asked to get ready, then to begin the snapshot, then to send the file.
final class ShardSnapshotCall implements AutoCloseable {
    /// How many parts of the file may be in transit while one part is being written to disk.
    private static final int PARTS_IN_FLIGHT_MAX = 4;

    private final HostAndPort master;
    private final Replies replies = new Replies();

    ShardSnapshotCall(HostAndPort master, ManagedChannel channel) {
        this.master = master;
        BackupGrpc.newStub(channel).snapshot(replies);
        replies.send(BackupRequest.newBuilder()
                .setPrepare(PrepareCut.getDefaultInstance())
                .build());
    }

    /// Waits until the node is ready, which means that it is not making another snapshot.
    void awaitReady(long deadlineNs) {
        if (!replies.awaitReply(deadlineNs).hasReady()) {
            throw unexpectedReply();
        }
    }

    /// Asks for the snapshot; [#awaitSnapshotStart(long)] waits for it to begin.
    void startSnapshot() {
        replies.send(
                BackupRequest.newBuilder().setCut(MakeCut.getDefaultInstance()).build());
    }

    CutMade awaitSnapshotStart(long deadlineNs) {
        var reply = replies.awaitReply(deadlineNs);
        if (!reply.hasCut()) {
            throw unexpectedReply();
        }
        return reply.getCut();
    }

    /// The next part of the file.
    FilePart awaitPart(long deadlineNs) {
        var reply = replies.awaitReply(deadlineNs);
        if (!reply.hasPart()) {
            throw unexpectedReply();
        }
        return reply.getPart();
    }

    private OperatorException unexpectedReply() {
        return new OperatorException(master.displayText() + " sent an unexpected reply");
    }

    /// Cancels the call to the node if it is still running.
    @Override
    public void close() {
        replies.cancel();
    }

    /// The messages from the node, in order: replies, and finally the reason for the end of the call.
    private final class Replies implements ClientResponseObserver<BackupRequest, BackupReply> {
        private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();
        private volatile @Nullable ClientCallStreamObserver<BackupRequest> requests;

        @Override
        public void beforeStart(ClientCallStreamObserver<BackupRequest> stream) {
            requests = stream;
            stream.disableAutoRequestWithInitial(PARTS_IN_FLIGHT_MAX);
        }

        /// The stream of requests to the node. Available once the call has started.
        private ClientCallStreamObserver<BackupRequest> requests() {
            return Objects.requireNonNull(requests);
        }

        void send(BackupRequest request) {
            requests().onNext(request);
        }

        BackupReply awaitReply(long deadlineNs) {
            try {
                var next = received.poll(Math.max(0, deadlineNs - System.nanoTime()), TimeUnit.NANOSECONDS);
                if (next instanceof BackupReply reply) {
                    requests().request(1);
                    return reply;
                }
                throw new OperatorException(
                        next == null
                                ? master.displayText() + " does not answer in time"
                                : master.displayText() + " has cancelled: " + next);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new OperatorException("interrupted");
            }
        }

        void cancel() {
            requests().cancel("no more is needed", null);
        }

        @Override
        public void onNext(BackupReply reply) {
            received.add(reply);
        }

        @Override
        public void onError(Throwable broken) {
            received.add(
                    broken instanceof StatusRuntimeException status
                            ? RpcChannels.failureReason(status)
                            : String.valueOf(broken.getMessage()));
        }

        @Override
        public void onCompleted() {
            received.add("the stream has ended");
        }
    }
}
