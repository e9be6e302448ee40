package io.redpoll.node.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.stub.StreamObserver;
import io.redpoll.node.FakePeer;
import io.redpoll.node.TestDispatch;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.store.Keyspace;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.SlotData;
import io.redpoll.proto.rpc.SlotReceiverGrpc;
import io.redpoll.proto.rpc.SlotTransfer;
import io.redpoll.proto.rpc.SlotsReceived;
import io.redpoll.testing.Ports;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FunctionCopyTest {
    @Test
    void targetCannotHoldTheRpcOpenAfterItsReply() throws Exception {
        var slab = new Slab(1L << 30);
        var keyspace = new Keyspace(new KeyspaceConfig(), slab, Clock.SYSTEM);
        var journal = new Journal(JournalConfig.defaults(Path.of(".")));
        var target = new RefusingTarget();
        int port = Ports.take();
        var channel = PeerChannels.anonymous().builderFor("127.0.0.1", port).build();
        try (var _ = new FakePeer(port, target);
                var dispatch =
                        new TestDispatch(new ServingState(false, "source"), keyspace, journal, slab, Clock.SYSTEM)) {
            dispatch.commands(CommandTable.of());

            var refusal = FunctionCopy.sendFunctions(
                    dispatch.internalClients(),
                    channel,
                    ClusterMap.getDefaultInstance(),
                    SlotTransfer.getDefaultInstance());

            assertEquals("no room", refusal);
            assertEquals("cancelled", target.end.get(30, TimeUnit.SECONDS));
        } finally {
            channel.shutdownNow();
            keyspace.close();
        }
    }

    /// Answers without reading the functions, and never ends the call.
    private static final class RefusingTarget extends SlotReceiverGrpc.SlotReceiverImplBase {
        final CompletableFuture<String> end = new CompletableFuture<>();

        @Override
        public StreamObserver<SlotData> receive(StreamObserver<SlotsReceived> replies) {
            replies.onNext(SlotsReceived.newBuilder().setRefusal("no room").build());
            return new StreamObserver<>() {
                @Override
                public void onNext(SlotData data) {}

                @Override
                public void onError(Throwable failure) {
                    end.complete("cancelled");
                }

                @Override
                public void onCompleted() {
                    end.complete("half-closed");
                }
            };
        }
    }
}
