package io.redpoll.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Free ports for servers under test.
///
/// All are below 32768, because systems use the higher ones for outgoing connections, which could prevent the restart
/// of a server on its port. Another process must not use a port between its reservation here and the start of the
/// server. So each process has its own range of ports, and keeps the first port of the range open while it runs.
///
/// Single ports are from 14000 to 19999, and consecutive ones from 11000 to 11999.
public final class Ports {
    private static final Ports SINGLE_PORTS = new Ports(14_000, 12, 500);
    private static final Ports CONSECUTIVE_PORTS = new Ports(11_000, 10, 100);

    private final int firstPort;
    private final int rangeCount;
    private final int rangeSize;

    private @Nullable ServerSocket rangeLockSocket;
    private int nextOffset;

    private Ports(int firstPort, int rangeCount, int rangeSize) {
        this.firstPort = firstPort;
        this.rangeCount = rangeCount;
        this.rangeSize = rangeSize;
    }

    /// Reserves a port for a node or a redis-server.
    public static int take() {
        return SINGLE_PORTS.takeConsecutive(1);
    }

    /// Reserves `count` consecutive ports, each for a node or a sentinel, and returns the first.
    public static int take(int count) {
        return CONSECUTIVE_PORTS.takeConsecutive(count);
    }

    private synchronized int takeConsecutive(int count) {
        var first = rangeLockSocket;
        if (first == null) {
            first = reserveRange();
            rangeLockSocket = first;
        }
        for (int tries = 0; tries < rangeSize; tries++) {
            if (nextOffset + count >= rangeSize) {
                nextOffset = 0;
            }
            int port = first.getLocalPort() + 1 + nextOffset;
            nextOffset += count;
            if (IntStream.range(port, port + count).allMatch(Ports::isFree)) {
                return port;
            }
        }
        throw new IllegalStateException("no " + count + " free ports from " + first.getLocalPort() + " on");
    }

    private ServerSocket reserveRange() {
        for (int range = 0; range < rangeCount; range++) {
            var first = tryListen(firstPort + range * rangeSize);
            if (first != null) {
                return first;
            }
        }
        throw new IllegalStateException("no free range of ports from " + firstPort + " on");
    }

    private static boolean isFree(int port) {
        try (var socket = tryListen(port)) {
            return socket != null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Null if another process listens there.
    private static @Nullable ServerSocket tryListen(int port) {
        try {
            return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
        } catch (IOException taken) {
            return null;
        }
    }
}
