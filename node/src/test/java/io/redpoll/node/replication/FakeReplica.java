package io.redpoll.node.replication;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.Ack;
import io.redpoll.proto.rpc.Frames;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.MasterMessage;
import io.redpoll.proto.rpc.ReplicaMessage;
import io.redpoll.proto.rpc.ReplicationGrpc;
import io.redpoll.testing.Await;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/// A fake replica, which sends acknowledgements only when the test wants it.
final class FakeReplica implements AutoCloseable {
    static final String ID = "c".repeat(40);

    private final ManagedChannel channel;
    private final StreamObserver<ReplicaMessage> up;
    private final List<Frames> written = new CopyOnWriteArrayList<>();
    private volatile boolean isOnline;
    private volatile long end;
    private volatile long sentAtNs;

    /// Returns when it has received and acknowledged all data.
    FakeReplica(TestNode master) {
        this(master, 1);
    }

    /// @param port where it answers calls of other nodes
    FakeReplica(TestNode master, int port) {
        channel = PeerChannels.anonymous()
                .builderForReplication("127.0.0.1", master.port)
                .build();
        up = ReplicationGrpc.newStub(channel).stream(new StreamObserver<>() {
            @Override
            public void onNext(MasterMessage message) {
                take(message);
            }

            @Override
            public void onError(Throwable broken) {
                // The master has disconnected, which a test may intend.
            }

            @Override
            public void onCompleted() {
                // The master has disconnected, which a test may intend.
            }
        });
        up.onNext(ReplicaMessage.newBuilder()
                .setHello(Hello.newBuilder().setNodeId(ID).setHost("127.0.0.1").setPort(port))
                .build());
        Await.until("the replica is sent all data", () -> isOnline);
        confirmDurable();
    }

    String nodeId() {
        return ID;
    }

    private void take(MasterMessage message) {
        if (message.hasWelcome()) {
            end = message.getWelcome().getStartOffset();
            isOnline = !message.getWelcome().getFull();
        } else if (message.hasSnapshot() && message.getSnapshot().getLast()) {
            isOnline = true;
        } else if (message.hasFrames()) {
            take(message.getFrames());
        }
    }

    private void take(Frames frames) {
        end = frames.getOffset() + frames.getBytes().size();
        sentAtNs = frames.getSentAtNs();
        written.add(frames);
    }

    /// Waits until it has received a record that contains a text, and returns that message.
    Frames awaitWrite(String text) {
        Predicate<Frames> hasText = frames ->
                frames.getBytes().toString(StandardCharsets.ISO_8859_1).contains(text);
        Await.until("the replica is sent " + text, () -> written.stream().anyMatch(hasText));
        return written.stream().filter(hasText).findFirst().orElseThrow();
    }

    /// Acknowledges that it has all records in memory, and answers the last message.
    void confirmReceived() {
        acknowledge(0);
    }

    /// Acknowledges that it has all records on disk, and answers the last message.
    void confirmDurable() {
        acknowledge(end);
    }

    private void acknowledge(long durable) {
        up.onNext(ReplicaMessage.newBuilder()
                .setAck(Ack.newBuilder().setReceived(end).setDurable(durable).setSentAtNs(sentAtNs))
                .build());
    }

    /// Answers all messages until the condition is true.
    void confirmUntil(String claim, Callable<Boolean> holds) {
        Await.until(claim, () -> {
            confirmDurable();
            return holds.call();
        });
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
