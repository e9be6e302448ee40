package io.redpoll.node.dispatch;

import java.util.concurrent.TimeUnit;

/// How much work a command may do while the other clients of an event loop wait for it or for its locks.
public final class LoopLimits {
    /// Commands with more arguments run on a worker thread: each argument may take several hundred nanoseconds.
    public static final int ARGUMENTS_MAX = 2000;

    /// A transaction that runs for longer was underestimated, and hands off its event loop.
    public static final long TRANSACTION_NS_MAX = TimeUnit.MILLISECONDS.toNanos(5);

    private LoopLimits() {}
}
