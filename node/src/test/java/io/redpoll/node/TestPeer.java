package io.redpoll.node;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerLogin;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusReply;
import io.redpoll.proto.rpc.StatusRequest;
import io.redpoll.testing.Await;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// The gRPC connection of a test to a node on loopback.
public final class TestPeer implements AutoCloseable {
    public final ManagedChannel channel;

    /// Connects without a login.
    public TestPeer(int port) {
        this(port, "", "");
    }

    /// @param user empty for the default user
    public TestPeer(int port, String user, String password) {
        channel = PeerChannels.anonymous()
                .withLogin(new PeerLogin(user, password, "the test's login"))
                .builderFor("127.0.0.1", port)
                .build();
    }

    public ShardGrpc.ShardBlockingStub shard() {
        return ShardGrpc.newBlockingStub(channel).withDeadlineAfter(30, TimeUnit.SECONDS);
    }

    public StatusReply status() {
        return shard().status(StatusRequest.getDefaultInstance());
    }

    /// Opens a stream of heartbeats, and waits for the first reply.
    public Heartbeats watch() {
        var heartbeats = new Heartbeats(channel);
        heartbeats.next();
        return heartbeats;
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }

    /// One stream of heartbeats. It never reconnects.
    public static final class Heartbeats {
        private final BlockingQueue<Supplier<StatusReply>> replies = new LinkedBlockingQueue<>();
        private final StreamObserver<StatusRequest> requests;
        private volatile boolean hasEnded;

        private Heartbeats(ManagedChannel channel) {
            requests = ShardGrpc.newStub(channel).watch(new StreamObserver<>() {
                @Override
                public void onNext(StatusReply reply) {
                    replies.add(() -> reply);
                }

                @Override
                public void onError(Throwable failure) {
                    hasEnded = true;
                    replies.add(() -> {
                        throw Status.fromThrowable(failure).asRuntimeException();
                    });
                }

                @Override
                public void onCompleted() {}
            });
        }

        /// Sends a heartbeat, and waits for its reply.
        public StatusReply next() {
            return next(StatusRequest.getDefaultInstance());
        }

        public StatusReply next(StatusRequest request) {
            requests.onNext(request);
            Await.until("the reply to a heartbeat", () -> !replies.isEmpty());
            return replies.remove().get();
        }

        public boolean hasEnded() {
            return hasEnded;
        }
    }
}
