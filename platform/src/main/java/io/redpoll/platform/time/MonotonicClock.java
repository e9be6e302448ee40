package io.redpoll.platform.time;

import java.util.concurrent.locks.LockSupport;

/// Time that only moves forward, and waiting. It is a constructor argument of all classes with timeouts or retries, so
/// that a test can control the time.
@FunctionalInterface
public interface MonotonicClock {
    MonotonicClock SYSTEM = System::nanoTime;

    /// Nanoseconds since an arbitrary moment; compare by subtraction only.
    long nowNs();

    /// Waits on the calling thread, which may also be woken earlier, by `LockSupport.unpark` or an interrupt.
    default void parkNs(Object blocker, long ns) {
        LockSupport.parkNanos(blocker, ns);
    }
}
