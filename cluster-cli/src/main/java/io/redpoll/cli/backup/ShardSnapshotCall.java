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

    private final HostAndPort masterAddress;
    private final Replies replyObserver = new Replies();

    ShardSnapshotCall(HostAndPort masterAddress, ManagedChannel channel) {
        this.masterAddress = masterAddress;
        BackupGrpc.newStub(channel).snapshot(replyObserver);
        replyObserver.send(BackupRequest.newBuilder()
                .setPrepare(PrepareCut.getDefaultInstance())
                .build());
    }

    /// Waits until the node is ready, which means that it is not making another snapshot.
    void awaitReady(long deadlineNs) {
        if (!replyObserver.awaitReply(deadlineNs).hasReady()) {
            throw unexpectedReplyException();
        }
    }

    /// Asks for the snapshot; [#awaitSnapshotStart(long)] waits for it to begin.
    void startSnapshot() {
        replyObserver.send(
                BackupRequest.newBuilder().setCut(MakeCut.getDefaultInstance()).build());
    }

    CutMade awaitSnapshotStart(long deadlineNs) {
        var reply = replyObserver.awaitReply(deadlineNs);
        if (!reply.hasCut()) {
            throw unexpectedReplyException();
        }
        return reply.getCut();
    }

    /// The next part of the file.
    FilePart awaitFilePart(long deadlineNs) {
        var reply = replyObserver.awaitReply(deadlineNs);
        if (!reply.hasPart()) {
            throw unexpectedReplyException();
        }
        return reply.getPart();
    }

    private OperatorException unexpectedReplyException() {
        return new OperatorException(masterAddress.displayText() + " sent an unexpected reply");
    }

    /// Cancels the call to the node if it is still running.
    @Override
    public void close() {
        replyObserver.cancel();
    }

    /// The messages from the node, in order: replies, and finally the reason for the end of the call.
    private final class Replies implements ClientResponseObserver<BackupRequest, BackupReply> {
        private final BlockingQueue<Object> repliesAndErrors = new LinkedBlockingQueue<>();
        private volatile @Nullable ClientCallStreamObserver<BackupRequest> requestStream;

        @Override
        public void beforeStart(ClientCallStreamObserver<BackupRequest> stream) {
            requestStream = stream;
            stream.disableAutoRequestWithInitial(PARTS_IN_FLIGHT_MAX);
        }

        /// The stream of requests to the node. Available once the call has started.
        private ClientCallStreamObserver<BackupRequest> requestStream() {
            return Objects.requireNonNull(requestStream);
        }

        void send(BackupRequest request) {
            requestStream().onNext(request);
        }

        BackupReply awaitReply(long deadlineNs) {
            try {
                var replyOrError =
                        repliesAndErrors.poll(Math.max(0, deadlineNs - System.nanoTime()), TimeUnit.NANOSECONDS);
                if (replyOrError instanceof BackupReply reply) {
                    requestStream().request(1);
                    return reply;
                }
                throw new OperatorException(
                        replyOrError == null
                                ? masterAddress.displayText() + " does not answer in time"
                                : masterAddress.displayText() + " has cancelled: " + replyOrError);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new OperatorException("interrupted");
            }
        }

        void cancel() {
            requestStream().cancel("no more is needed", null);
        }

        @Override
        public void onNext(BackupReply reply) {
            repliesAndErrors.add(reply);
        }

        @Override
        public void onError(Throwable failure) {
            repliesAndErrors.add(
                    failure instanceof StatusRuntimeException status
                            ? RpcChannels.failureReason(status)
                            : String.valueOf(failure.getMessage()));
        }

        @Override
        public void onCompleted() {
            repliesAndErrors.add("the stream has ended");
        }
    }
}
