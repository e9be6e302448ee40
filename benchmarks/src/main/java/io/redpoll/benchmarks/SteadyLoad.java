package io.redpoll.benchmarks;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Recorder;

/// Clients that send a constant number of commands per second. Measures how long each command waits for its reply.
///
/// If a late reply delays the next commands, their latency is counted from when they should have been sent (no
/// coordinated omission). Delays that the client's own machine causes do not count.
///
/// Arguments: port, commands per second, number of clients, the workload, and the scale of a [Dataset], which is loaded
/// first. The workload is `ping`, `set`, `write` for writes to the dataset, or `cluster` for [CountingClient]s. The
/// program ends at the first error.
///
/// For each line on the standard input, the program prints the number of commands since the previous line, and their
/// latency in microseconds: the 50th, 99th and 99.9th percentile, the maximum, and the longest time from sending a
/// command to its reply. If the line has a port, the clients then move to that port; `pause` stops them.
final class SteadyLoad {
    private static final long TIME_MAX_NS = TimeUnit.MINUTES.toNanos(1);
    private static final int SET_KEYS = 100_000;

    /// Sends one command for each call, and waits for its reply.
    @FunctionalInterface
    interface Client {
        void call() throws IOException;
    }

    private final Recorder recorder = new Recorder(TIME_MAX_NS, 3);
    private final LongAccumulator longestCallNs = new LongAccumulator(Math::max, 0);
    private final List<Thread> threads = new ArrayList<>();
    private final long periodNs;
    private volatile boolean isStopping;

    private SteadyLoad(long periodNs) {
        this.periodNs = periodNs;
    }

    static void main(String[] args) throws IOException, InterruptedException {
        int port = Integer.parseInt(args[0]);
        int rate = Integer.parseInt(args[1]);
        int clients = Integer.parseInt(args[2]);
        var workload = args[3];
        var dataset = new Dataset(Double.parseDouble(args[4]));
        try (var connection = workload.equals("cluster") ? new ClusterConnection(port) : new NodeConnection(port)) {
            dataset.fill(connection);
        }
        var load = new SteadyLoad(TimeUnit.SECONDS.toNanos(1) * clients / rate);
        load.start(workload, port, dataset, clients);
        var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        System.out.println("ready");
        for (var line = in.readLine(); line != null; line = in.readLine()) {
            if (!line.isEmpty()) {
                load.stop();
            }
            var times = load.line();
            if (!line.isEmpty() && !line.equals("pause")) {
                load.start(workload, Integer.parseInt(line), dataset, clients);
            }
            System.out.println(times);
        }
    }

    private void start(String workload, int port, Dataset dataset, int clients) throws IOException {
        for (int i = 0; i < clients; i++) {
            var client = connect(workload, port, dataset, i);
            long delayNs = periodNs * i / clients;
            threads.add(Thread.ofPlatform().daemon().start(() -> run(client, delayNs)));
        }
    }

    /// The connections stay open until the server or this program ends.
    private void stop() throws InterruptedException {
        isStopping = true;
        for (var thread : threads) {
            thread.join();
        }
        threads.clear();
        isStopping = false;
    }

    private static Client connect(String workload, int port, Dataset dataset, int number) throws IOException {
        if (workload.equals("cluster")) {
            return new CountingClient(new ClusterConnection(port), dataset, number);
        }
        var connection = new NodeConnection(port);
        var random = new SplittableRandom(number);
        return () -> {
            switch (workload) {
                case "ping" -> connection.add("PING");
                case "set" -> connection.add("SET", "key:" + random.nextInt(SET_KEYS), "value");
                default -> connection.add(dataset.randomWrite(random));
            }
            connection.flush();
        };
    }

    private String line() {
        var times = recorder.getIntervalHistogram();
        return String.format(
                Locale.ROOT,
                "%d %.1f %.1f %.1f %.1f %.1f",
                times.getTotalCount(),
                times.getValueAtPercentile(50) / 1e3,
                times.getValueAtPercentile(99) / 1e3,
                times.getValueAtPercentile(99.9) / 1e3,
                times.getMaxValue() / 1e3,
                longestCallNs.getThenReset() / 1e3);
    }

    private void run(Client client, long delayNs) {
        try {
            for (long due = System.nanoTime() + delayNs; !isStopping; due += periodNs) {
                boolean isLate = System.nanoTime() >= due;
                while (System.nanoTime() < due) {
                    LockSupport.parkNanos(due - System.nanoTime());
                }
                long sent = System.nanoTime();
                client.call();
                long answered = System.nanoTime();
                recorder.recordValue(Math.min(TIME_MAX_NS, answered - (isLate ? due : sent)));
                longestCallNs.accumulate(answered - sent);
            }
        } catch (IOException | RuntimeException e) {
            System.err.println("a client has ended: " + e);
            System.exit(1);
        }
    }
}
