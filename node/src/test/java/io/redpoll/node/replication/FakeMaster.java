package io.redpoll.node.replication;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.FakePeer;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.EpochStart;
import io.redpoll.proto.rpc.Frames;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.MasterMessage;
import io.redpoll.proto.rpc.ReplicaMessage;
import io.redpoll.proto.rpc.ReplicationGrpc;
import io.redpoll.proto.rpc.SnapshotChunk;
import io.redpoll.proto.rpc.StandbyHeartbeat;
import io.redpoll.proto.rpc.StandbyRequest;
import io.redpoll.proto.rpc.Welcome;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespCommands;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// A fake master, whose messages the test writes one by one.
final class FakeMaster extends ReplicationGrpc.ReplicationImplBase implements AutoCloseable {
    private static final long START = 1000;

    final int port = Ports.take();
    private final FakePeer server;
    private final BlockingQueue<Stream> streams = new LinkedBlockingQueue<>();

    FakeMaster() throws IOException {
        server = new FakePeer(port, this);
    }

    /// Answers like a version that has no standby connection.
    @Override
    public void standby(StandbyRequest request, StreamObserver<StandbyHeartbeat> heartbeats) {
        heartbeats.onError(PeerErrors.METHOD_NOT_OFFERED_STATUS.asRuntimeException());
    }

    /// One connection of a replica, which has introduced itself.
    record Stream(Hello hello, StreamObserver<MasterMessage> down) {
        /// Accepts the replica and announces a full resynchronization.
        void welcome() {
            send(Welcome.newBuilder().setFull(true).setStartOffset(START));
        }

        /// Accepts the replica and lets it continue from its position.
        void goOn() {
            send(Welcome.newBuilder().setStartOffset(hello.getOffset()).setCommonOffset(hello.getOffset()));
        }

        private void send(Welcome.Builder welcome) {
            down.onNext(MasterMessage.newBuilder()
                    .setWelcome(welcome.setMasterId("a".repeat(40))
                            .setShardId("b".repeat(40))
                            .setEpoch(7)
                            .setKeys(1)
                            .addHistory(EpochStart.newBuilder().setEpoch(7).setCoordinator("test")))
                    .build());
        }

        void snapshot(String commands, boolean more, boolean last) {
            down.onNext(MasterMessage.newBuilder()
                    .setSnapshot(SnapshotChunk.newBuilder()
                            .setCommands(ByteString.copyFromUtf8(commands))
                            .setMore(more)
                            .setLast(last))
                    .build());
        }

        void frames(long offset, ByteString bytes, boolean more) {
            down.onNext(MasterMessage.newBuilder()
                    .setFrames(Frames.newBuilder()
                            .setOffset(offset)
                            .setEpoch(7)
                            .setBytes(bytes)
                            .setMore(more))
                    .build());
        }

        void hangUp() {
            down.onCompleted();
        }
    }

    /// Waits for the next connection.
    Stream next() throws InterruptedException {
        var stream = streams.poll(20, TimeUnit.SECONDS);
        if (stream == null) {
            throw new AssertionError("no replica connects");
        }
        return stream;
    }

    /// A journal record with a command.
    static ByteString frame(String command) {
        var payload = command.getBytes(StandardCharsets.ISO_8859_1);
        var frame = ByteBuffer.allocate((8 + payload.length + 7) & ~7).order(ByteOrder.LITTLE_ENDIAN);
        frame.putInt(payload.length).putShort((short) -1).putShort((short) 0).put(payload);
        return ByteString.copyFrom(frame.clear());
    }

    /// Encodes a command like a client.
    static String command(String... words) {
        return RespCommands.encodeAsText(List.of(words));
    }

    @Override
    public StreamObserver<ReplicaMessage> stream(StreamObserver<MasterMessage> down) {
        return new StreamObserver<>() {
            @Override
            public void onNext(ReplicaMessage message) {
                if (message.hasHello()) {
                    streams.add(new Stream(message.getHello(), down));
                }
            }

            @Override
            public void onError(Throwable broken) {
                // The replica has disconnected, which a test may intend.
            }

            @Override
            public void onCompleted() {
                // The replica has disconnected, which a test may intend.
            }
        };
    }

    @Override
    public void close() {
        server.close();
    }
}
