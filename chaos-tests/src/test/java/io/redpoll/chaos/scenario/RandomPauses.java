package io.redpoll.chaos.scenario;

import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.ServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Suspends each process for 0.1 to 3 s at random moments, for about a quarter of the time, and records when. All times
/// are those of [System#nanoTime()].
final class RandomPauses {
    private record Pause(ClusterServer server, long fromNs, long untilNs) {}

    private final Collection<Pause> pauses = new ConcurrentLinkedQueue<>();

    /// Returns after about `length`, when each process has been paused at least once, and runs again.
    void run(List<ServerProcess> processes, Duration length, Random seeds) throws Exception {
        long endNs = System.nanoTime() + length.toNanos();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var results = new ArrayList<Future<?>>();
            for (var process : processes) {
                var random = new Random(seeds.nextLong());
                results.add(threads.submit(() -> pauseUntil(endNs, process, random)));
            }
            for (var result : results) {
                result.get();
            }
        }
    }

    private void pauseUntil(long endNs, ServerProcess process, Random random) {
        for (boolean isFirst = true; ; isFirst = false) {
            var running = Duration.ofMillis(random.nextInt(10_000));
            var paused = Duration.ofMillis(random.nextInt(100, 3_000));
            if (!isFirst && endNs - System.nanoTime() < running.plus(paused).toNanos()) {
                return;
            }
            ClientThreads.pause(running);
            long fromNs = System.nanoTime();
            process.pause();
            ClientThreads.pause(paused);
            process.resume();
            pauses.add(new Pause(process.member(), fromNs, System.nanoTime()));
        }
    }

    /// The part of a period during which none of these servers was paused.
    Duration timeRunning(Collection<ClusterServer> servers, long fromNs, long untilNs) {
        long runningNs = 0;
        long resumedNs = fromNs;
        for (var pause : during(fromNs, untilNs)) {
            if (servers.contains(pause.server())) {
                runningNs += Math.max(0, pause.fromNs() - resumedNs);
                resumedNs = Math.max(resumedNs, pause.untilNs());
            }
        }
        return Duration.ofNanos(runningNs + Math.max(0, untilNs - resumedNs));
    }

    /// The pauses of a period, in milliseconds since its beginning.
    List<String> describe(long fromNs, long untilNs) {
        return during(fromNs, untilNs).stream()
                .map(pause -> "%s from %d to %d"
                        .formatted(
                                pause.server().name(),
                                Duration.ofNanos(pause.fromNs() - fromNs).toMillis(),
                                Duration.ofNanos(pause.untilNs() - fromNs).toMillis()))
                .toList();
    }

    private List<Pause> during(long fromNs, long untilNs) {
        return pauses.stream()
                .filter(pause -> pause.fromNs() < untilNs && pause.untilNs() > fromNs)
                .sorted(Comparator.comparingLong(Pause::fromNs))
                .toList();
    }
}
