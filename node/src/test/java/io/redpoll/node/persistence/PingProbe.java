package io.redpoll.node.persistence;

import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// Measures how long PING takes while other clients keep the node busy: the elapsed time, and the processor time that
/// an event loop of the node uses meanwhile. The latter does not depend on other work on the machine.
final class PingProbe implements Runnable {
    private static final long PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(2);

    private final NodeProcess node;
    private final long deadlineNs;
    private final List<Path> loops = new ArrayList<>();

    /// The last script that ran for longer than `busy-reply-threshold`, with its name in FUNCTION STATS.
    private String busy = "none";

    private long[] tookNs = new long[1 << 12];
    private long[] workedNs = new long[1 << 12];
    private int count;
    private volatile @Nullable String failure;

    PingProbe(NodeProcess node, long deadlineNs) {
        this.node = node;
        this.deadlineNs = deadlineNs;
    }

    /// The reply if it was neither PONG nor BUSY; null if there was none.
    @Nullable
    String failure() {
        return failure;
    }

    @Override
    public void run() {
        try (var peer = new RespClient(node.port)) {
            findLoops();
            while (System.nanoTime() - deadlineNs < 0) {
                measure(peer);
                LockSupport.parkNanos(PAUSE_NS);
            }
        } catch (IOException e) {
            failure = e.toString();
        }
    }

    private void findLoops() throws IOException {
        try (var threads = Files.list(Path.of("/proc", Long.toString(node.pid()), "task"))) {
            for (var thread : threads.toList()) {
                if (Files.readString(thread.resolve("comm")).startsWith("loop-")) {
                    loops.add(thread.resolve("schedstat"));
                }
            }
        }
    }

    private void measure(RespClient peer) throws IOException {
        var before = processorNs();
        long began = System.nanoTime();
        var reply = peer.ask("PING");
        if (reply.startsWith("-BUSY")) {
            busy = peer.ask("FUNCTION STATS");
        } else if (!reply.equals("+PONG")) {
            throw new IOException(reply);
        }
        if (count == tookNs.length) {
            tookNs = Arrays.copyOf(tookNs, 2 * count);
            workedNs = Arrays.copyOf(workedNs, 2 * count);
        }
        tookNs[count] = System.nanoTime() - began;
        var after = processorNs();
        for (int i = 0; i < before.length; i++) {
            workedNs[count] = Math.max(workedNs[count], after[i] - before[i]);
        }
        count++;
    }

    /// The first number of schedstat is the time on a processor in nanoseconds.
    private long[] processorNs() throws IOException {
        var spent = new long[loops.size()];
        for (int i = 0; i < spent.length; i++) {
            spent[i] = Long.parseLong(Files.readString(loops.get(i)).split(" ", 2)[0]);
        }
        return spent;
    }

    private double percentileMs(long[] times, double percent) {
        var sorted = Arrays.copyOf(times, count);
        Arrays.sort(sorted);
        return count == 0 ? 0 : sorted[(int) Math.min(count - 1, count * percent / 100)] / 1e6;
    }

    /// Call only after [#run()] has ended.
    @Override
    public String toString() {
        return "%d PINGs; by the clock %s; processor time of an event loop meanwhile %s; long script: %s"
                .formatted(count, text(tookNs), text(workedNs), busy);
    }

    private String text(long[] times) {
        return "median %.1f ms, 99th percentile %.1f ms, 99.9th %.1f ms, longest %.1f ms"
                .formatted(
                        percentileMs(times, 50),
                        percentileMs(times, 99),
                        percentileMs(times, 99.9),
                        percentileMs(times, 100));
    }
}
