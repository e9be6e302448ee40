package io.redpoll.node.server;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SingleThreadIoEventLoop;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// An event loop that a standby thread can run while the loop's own thread finishes a slow task.
///
/// A script that has written cannot restart on a worker thread, and its stack cannot move there. So the loop moves
/// instead, as Go's scheduler hands off a processor during a system call. Only one thread at a time is
/// [in the event loop][#inEventLoop(Thread)], so the state that belongs to the loop still needs no locks.
///
/// Only a task may hand the loop off. During an I/O event, Netty is half-way through its list of ready sockets.
final class HandoffEventLoop extends SingleThreadIoEventLoop {
    /// How long the standby thread runs tasks before it checks the sockets again.
    private static final long TASK_TIME_SLICE_NS = TimeUnit.MILLISECONDS.toNanos(10);

    /// Its thread starts at the first handoff, and is kept because it has buffers of its own.
    private final ExecutorService standbyExecutor = Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("loop-standby").daemon().factory());

    private final Semaphore loopReturnedSignal = new Semaphore(0);
    private volatile boolean isHandedOffToStandby;
    private volatile @Nullable Thread standbyThread;

    /// Used by the standby thread only.
    private boolean isReturnRequested;

    private HandoffEventLoop(IoEventLoopGroup parent, Executor executor, IoHandlerFactory transport) {
        super(parent, executor, transport);
    }

    /// @param loopCount the number of event loops; 0 for two per processor
    static EventLoopGroup newGroup(int loopCount, ThreadFactory threadFactory, IoHandlerFactory transport) {
        return new MultiThreadIoEventLoopGroup(loopCount, threadFactory, transport) {
            @Override
            protected IoEventLoop newChild(Executor executor, IoHandlerFactory factory, Object... unused) {
                var loop = new HandoffEventLoop(this, executor, factory);
                loop.terminationFuture().addListener(_ -> loop.standbyExecutor.shutdown());
                return loop;
            }
        };
    }

    @Override
    public boolean inEventLoop(Thread thread) {
        return isHandedOffToStandby ? thread.equals(standbyThread) : super.inEventLoop(thread);
    }

    boolean mayHandOffToStandby() {
        return !isHandedOffToStandby && !isShuttingDown();
    }

    /// Lets the standby thread run the loop. The calling task must call [#takeBackFromStandby()] before it ends.
    void handOffToStandby() {
        assert inEventLoop() && !isHandedOffToStandby;
        isHandedOffToStandby = true;
        standbyExecutor.execute(this::runLoopOnStandbyThread);
    }

    private void runLoopOnStandbyThread() {
        standbyThread = Thread.currentThread();
        isReturnRequested = false;
        try {
            while (!isReturnRequested) {
                runIo();
                runAllTasks(TASK_TIME_SLICE_NS);
            }
        } finally {
            loopReturnedSignal.release();
        }
    }

    /// Waits until the standby thread has ended its turn. The caller must hold no lock.
    void takeBackFromStandby() {
        execute(() -> isReturnRequested = true);
        loopReturnedSignal.acquireUninterruptibly();
        isHandedOffToStandby = false;
    }
}
