package io.redpoll.node.bus;

import io.grpc.stub.StreamObserver;
import io.redpoll.node.pubsub.Channels;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.rpc.BusGrpc;
import io.redpoll.proto.rpc.DeliverySummary;
import io.redpoll.proto.rpc.Publication;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/// Receives messages that other nodes publish, for the subscribers on this node.
public final class BusService extends BusGrpc.BusImplBase {
    private static final HeapAccount MESSAGE_COPIES_HEAP = HeapBudget.COMMANDS.openAccount();

    /// Smaller copies are not charged, so that they are never dropped.
    private static final int CHARGED_MESSAGE_BYTES_MIN = 16 << 10;

    /// Each call has its own thread, and a delivery keeps an uncharged list of the patterns that match.
    static final int CONCURRENT_DELIVERIES_MAX = 4;

    private final Semaphore deliveryPermits = new Semaphore(CONCURRENT_DELIVERIES_MAX, true);
    private final Consumer<Publication> deliverToSubscribers;

    public BusService(Channels pubSubChannels) {
        this(publication -> deliverIfHeapHasRoom(publication, () -> publishLocally(pubSubChannels, publication)));
    }

    BusService(Consumer<Publication> deliverToSubscribers) {
        this.deliverToSubscribers = deliverToSubscribers;
    }

    /// Delivers a message from this node's master to all subscribers here, without delaying the replication for long.
    ///
    /// @param forwardToReplicas gets a copy. The original may keep its whole encoded message, which can be much
    ///     larger
    public static void deliverFromMaster(
            Channels pubSubChannels, Publication publication, Consumer<Publication> forwardToReplicas) {
        deliverIfHeapHasRoom(publication, () -> {
            var channel = publication.getChannel().toByteArray();
            var payload = publication.getPayload().toByteArray();
            pubSubChannels.publishFromMaster(channel, payload, publication.getSharded());
            forwardToReplicas.accept(Publications.wrap(channel, payload, publication.getSharded()));
        });
    }

    /// Drops the message if the heap has no room for a copy.
    private static void deliverIfHeapHasRoom(Publication publication, Runnable delivery) {
        int bytes = publication.getSerializedSize();
        if (bytes < CHARGED_MESSAGE_BYTES_MIN) {
            delivery.run();
        } else if (MESSAGE_COPIES_HEAP.tryCharge(bytes)) {
            try {
                delivery.run();
            } finally {
                MESSAGE_COPIES_HEAP.release(bytes);
            }
        }
    }

    private static void publishLocally(Channels pubSubChannels, Publication publication) {
        var channel = publication.getChannel().toByteArray();
        var payload = publication.getPayload().toByteArray();
        if (publication.getSharded()) {
            pubSubChannels.publishInShard(channel, payload);
        } else {
            pubSubChannels.publish(channel, payload);
        }
    }

    @Override
    public StreamObserver<Publication> deliver(StreamObserver<DeliverySummary> reply) {
        return new StreamObserver<>() {
            private long receivedCount;

            @Override
            public void onNext(Publication publication) {
                receivedCount++;
                deliveryPermits.acquireUninterruptibly();
                try {
                    deliverToSubscribers.accept(publication);
                } finally {
                    deliveryPermits.release();
                }
            }

            @Override
            public void onError(Throwable gone) {}

            @Override
            public void onCompleted() {
                reply.onNext(
                        DeliverySummary.newBuilder().setReceived(receivedCount).build());
                reply.onCompleted();
            }
        };
    }
}
