package io.redpoll.chaos.cluster;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.redpoll.chaos.history.MastersByEpoch;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerLogin;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.ShardGrpc;
import io.redpoll.proto.rpc.StatusRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Periodically asks every node for its role, and records which node is the master of which shard in which epoch.
public final class MasterWatch implements AutoCloseable {
    private static final long PAUSE_MS = 25;

    private final MastersByEpoch seen = new MastersByEpoch();
    private final List<Thread> threads = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private volatile boolean closed;

    public MasterWatch(List<ClusterServer> nodes) {
        var peers = PeerChannels.anonymous().withLogin(PeerLogin.ofClusterSecret(ClusterUnderTest.SECRET));
        for (var node : nodes) {
            var channel = peers.builderFor(node.host(), node.port()).build();
            channels.add(channel);
            threads.add(Thread.ofPlatform().daemon().name("watch " + node).start(() -> watch(channel)));
        }
    }

    public MastersByEpoch seen() {
        return seen;
    }

    private void watch(ManagedChannel channel) {
        while (!closed) {
            try {
                var status = ShardGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(500, TimeUnit.MILLISECONDS)
                        .status(StatusRequest.getDefaultInstance());
                if (status.getRole() == Role.MASTER) {
                    seen.add(status.getShardId(), status.getPosition().getEpoch(), status.getNodeId());
                }
            } catch (StatusRuntimeException down) {
                channel.resetConnectBackoff();
            }
            try {
                Thread.sleep(PAUSE_MS);
            } catch (InterruptedException ended) {
                return;
            }
        }
    }

    @Override
    public void close() {
        closed = true;
        threads.forEach(Thread::interrupt);
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
