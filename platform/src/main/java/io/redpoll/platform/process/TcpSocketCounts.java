package io.redpoll.platform.process;

import java.io.UncheckedIOException;

/// Linux's counters of TCP sockets. Each is 0 if the system does not have it. Used by one thread at a time.
public final class TcpSocketCounts {
    private final KernelCounters ipv4 = new KernelCounters("/proc/net/sockstat");
    private final KernelCounters ipv6 = new KernelCounters("/proc/net/sockstat6");

    /// The sockets of the whole machine that their process has closed, and that still wait for the other side.
    public long orphans() {
        return read(ipv4, "TCP:", "orphan ");
    }

    /// The sockets of this network namespace, including orphans.
    public long inUse() {
        return read(ipv4, "TCP:", "inuse ") + read(ipv6, "TCP6:", "inuse ");
    }

    private static long read(KernelCounters file, String line, String field) {
        try {
            return file.read(line, field);
        } catch (UncheckedIOException missing) {
            return 0;
        }
    }
}
