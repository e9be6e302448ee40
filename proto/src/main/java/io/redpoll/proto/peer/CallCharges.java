package io.redpoll.proto.peer;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/// Runs the calls on virtual threads, and tells [InboundStreams] when each has ended.
final class CallCharges extends ServerStreamTracer.Factory implements Executor {
    /// The connection whose frame the current event loop gives to gRPC.
    static final ScopedValue<InboundStreams> READING = ScopedValue.newInstance();

    /// The heap of a call with a waiting thread.
    private static final int THREAD_BYTES = 8 << 10;

    private final ThreadFactory threads = Thread.ofVirtual().name("rpc-", 0).factory();
    private final AtomicInteger threadCount = new AtomicInteger();

    /// Threads have a limit of their own, because a cancelled call may still have one.
    private final long threadsMax;

    CallCharges(long bytesMax) {
        threadsMax = bytesMax / THREAD_BYTES;
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        var streams = READING.get();
        var end = streams.endOfNewestCall();
        if (threadCount.get() > threadsMax) {
            streams.usage().evict();
        }
        return new ServerStreamTracer() {
            @Override
            public void streamClosed(Status status) {
                end.run();
            }
        };
    }

    @Override
    public void execute(Runnable task) {
        threadCount.incrementAndGet();
        threads.newThread(() -> run(task)).start();
    }

    private void run(Runnable task) {
        try {
            task.run();
        } finally {
            threadCount.decrementAndGet();
        }
    }
}
