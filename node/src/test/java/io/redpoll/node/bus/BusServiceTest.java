package io.redpoll.node.bus;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.pubsub.Channels;
import io.redpoll.proto.rpc.DeliverySummary;
import io.redpoll.proto.rpc.Publication;
import io.redpoll.testing.Await;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BusServiceTest {
    private static final int CALLS = 50;

    @Test
    void concurrentDeliveriesAreLimitedAndNoneIsDropped() throws Exception {
        var begun = new AtomicInteger();
        var mayEnd = new CompletableFuture<Boolean>();
        var service = new BusService(_ -> {
            begun.incrementAndGet();
            mayEnd.join();
        });
        Runnable call = () -> service.deliver(new IgnoredReplies()).onNext(Publication.getDefaultInstance());

        var threads = Stream.generate(() -> Thread.startVirtualThread(call))
                .limit(CALLS)
                .toList();

        Await.until(
                "all calls wait",
                () -> begun.get() >= BusService.CONCURRENT_DELIVERIES_MAX
                        && threads.stream().allMatch(thread -> thread.getState() == Thread.State.WAITING));
        assertEquals(BusService.CONCURRENT_DELIVERIES_MAX, begun.get());
        mayEnd.complete(true);
        Await.until("all messages are delivered", () -> begun.get() == CALLS);
    }

    @Test
    void forwardedMessageDoesNotRetainTheMastersBuffer() {
        var encoded = new byte[1 << 20];
        var received = Publication.newBuilder().setPayload(UnsafeByteOperations.unsafeWrap(encoded, 0, 1));
        var passed = new ArrayList<Publication>();

        BusService.deliverFromMaster(new Channels(), received.build(), passed::add);

        encoded[0] = 1;
        assertEquals(ByteString.copyFrom(new byte[1]), passed.getFirst().getPayload());
    }

    private static final class IgnoredReplies implements StreamObserver<DeliverySummary> {
        @Override
        public void onNext(DeliverySummary summary) {}

        @Override
        public void onError(Throwable error) {}

        @Override
        public void onCompleted() {}
    }
}
