package io.redpoll.node.migration;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.dispatch.InternalClients;
import io.redpoll.node.dispatch.TooManyClientsException;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.SlotData;
import io.redpoll.proto.rpc.SlotReceiverGrpc;
import io.redpoll.proto.rpc.SlotTransfer;
import io.redpoll.proto.rpc.SlotsReceived;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/// Copies the functions of this node to a master that gets its first slots. Functions must be on every master, and a
/// node that joined by `cluster-shard` has none.
final class FunctionCopy {
    private static final int MESSAGE_BYTES_MAX = 1 << 20;

    /// Enough time to compile many libraries.
    private static final int REPLY_TIMEOUT_SECONDS = 60;

    private FunctionCopy() {}

    /// Sends the functions and waits until the target has them.
    ///
    /// @param clusterMap a cluster map that contains the transfer
    /// @return the reason for the failure; empty on success
    static String sendFunctions(
            InternalClients internalClients, ManagedChannel targetChannel, ClusterMap clusterMap, SlotTransfer transfer)
            throws InterruptedException {
        byte[] restoreCommand;
        try {
            restoreCommand = buildRestoreCommand(internalClients);
        } catch (TooManyClientsException e) {
            return ErrorText.of(e);
        }
        var replyFuture = new CompletableFuture<SlotsReceived>();
        var requestStream = SlotReceiverGrpc.newStub(targetChannel)
                .withDeadlineAfter(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .receive(new Answer(replyFuture));
        requestStream.onNext(SlotData.newBuilder()
                .setMap(clusterMap)
                .setBegan(transfer.getBegan())
                .build());
        for (int offset = 0, length; offset < restoreCommand.length; offset += length) {
            length = Math.min(MESSAGE_BYTES_MAX, restoreCommand.length - offset);
            requestStream.onNext(SlotData.newBuilder()
                    .setCommands(UnsafeByteOperations.unsafeWrap(restoreCommand, offset, length))
                    .setUnfinished(offset + length < restoreCommand.length)
                    .build());
        }
        requestStream.onNext(SlotData.newBuilder().setConfirm(true).build());
        try {
            return replyFuture.get().getRefusal();
        } catch (ExecutionException failed) {
            return PeerErrors.describe(failed);
        } finally {
            // After a half-close, the target could keep the call and its unsent messages until the deadline.
            requestStream.onError(Status.CANCELLED.asException());
        }
    }

    /// Builds a FUNCTION RESTORE command from the reply to FUNCTION DUMP. It uses REPLACE, because an earlier attempt
    /// may have sent the same libraries.
    private static byte[] buildRestoreCommand(InternalClients internalClients)
            throws TooManyClientsException, InterruptedException {
        var command = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
        try (var client = internalClients.open()) {
            client.commandBuffer().array(2);
            client.commandBuffer().bulk("FUNCTION");
            client.commandBuffer().bulk("DUMP");
            var dumpReply = client.runAndCollectReplies(SlotReceiver.CLUSTER_DATABASE);
            command.array(4);
            command.bulk("FUNCTION");
            command.bulk("RESTORE");
            command.raw(dumpReply.address(), dumpReply.size());
            command.bulk("REPLACE");
            var bytes = new byte[command.size()];
            Memory.copy(command.address(), bytes, 0, bytes.length);
            return bytes;
        } finally {
            command.release();
        }
    }

    private record Answer(CompletableFuture<SlotsReceived> replyFuture) implements StreamObserver<SlotsReceived> {
        @Override
        public void onNext(SlotsReceived next) {
            replyFuture.complete(next);
        }

        @Override
        public void onError(Throwable failure) {
            replyFuture.completeExceptionally(failure);
        }

        @Override
        public void onCompleted() {
            replyFuture.complete(SlotsReceived.newBuilder()
                    .setRefusal("the target has not answered")
                    .build());
        }
    }
}
