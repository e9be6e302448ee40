package io.redpoll.platform.process;

import java.io.UncheckedIOException;

/// Linux's counters of TCP sockets. Each is 0 if the system does not have it. Used by one thread at a time.
public final class TcpSocketCounts {
    private final KernelCounters ipv4Counters = new KernelCounters("/proc/net/sockstat");
    private final KernelCounters ipv6Counters = new KernelCounters("/proc/net/sockstat6");

    /// The sockets of the whole machine that their process has closed, and that still wait for the other side.
    public long orphanCount() {
        return readOrZero(ipv4Counters, "TCP:", "orphan ");
    }

    /// The sockets of this network namespace, including orphans.
    public long inUseCount() {
        return readOrZero(ipv4Counters, "TCP:", "inuse ") + readOrZero(ipv6Counters, "TCP6:", "inuse ");
    }

    private static long readOrZero(KernelCounters counters, String linePrefix, String fieldLabel) {
        try {
            return counters.readCounter(linePrefix, fieldLabel);
        } catch (UncheckedIOException missing) {
            return 0;
        }
    }
}
