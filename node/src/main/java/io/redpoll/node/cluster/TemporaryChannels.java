package io.redpoll.node.cluster;

import io.grpc.Channel;
import io.grpc.Status;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.NodeEntry;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Opens a channel for each request to another node, but only a few at once, because their heap is not charged. Safe
/// for any thread.
///
/// Each kind of request needs its own object. Otherwise requests that cause other requests could wait for each other.
final class TemporaryChannels {
    static final int OPEN_CHANNELS_MAX = 16;

    private static final int PERMIT_WAIT_SECONDS_MAX = 10;

    private final PeerChannels peerChannels;
    private final Semaphore channelPermits = new Semaphore(OPEN_CHANNELS_MAX, true);

    TemporaryChannels(PeerChannels peerChannels) {
        this.peerChannels = peerChannels;
    }

    /// Runs a blocking call, and closes its channel afterwards.
    ///
    /// @throws io.grpc.StatusRuntimeException if the call fails, or if it has not got its turn in time
    <R> R callNode(NodeEntry node, Function<Channel, R> rpc) {
        awaitPermit();
        try {
            var channel = peerChannels.builderFor(node).build();
            try {
                return rpc.apply(channel);
            } finally {
                channel.shutdownNow();
            }
        } finally {
            channelPermits.release();
        }
    }

    private void awaitPermit() {
        try {
            if (!channelPermits.tryAcquire(PERMIT_WAIT_SECONDS_MAX, TimeUnit.SECONDS)) {
                throw Status.RESOURCE_EXHAUSTED
                        .withDescription("too many such requests are in progress")
                        .asRuntimeException();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Status.CANCELLED.withCause(e).asRuntimeException();
        }
    }
}
