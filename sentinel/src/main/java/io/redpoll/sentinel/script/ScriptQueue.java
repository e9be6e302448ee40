package io.redpoll.sentinel.script;

import io.redpoll.sentinel.event.Events;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Runs scripts in the order in which they were added, by the rules of Redis Sentinel. Safe for any thread.
///
/// A script that exits with 1, or is ended by a signal, is run again later, with a delay that doubles each time. A
/// script that takes too long is killed. If the queue is full, the oldest waiting script is dropped.
public final class ScriptQueue implements AutoCloseable {
    static final int QUEUED_SCRIPTS_MAX = 256;
    static final int RUNNING_SCRIPTS_MAX = 16;
    static final int ATTEMPTS_MAX = 10;

    private static final int EXIT_CODE_RETRY = 1;

    /// The exit code that Redis reports for a script that cannot be started.
    private static final int EXIT_CODE_NOT_STARTED = 2;

    /// Java reports the end by a signal as this number plus that of the signal.
    private static final int EXIT_CODE_SIGNAL_BASE = 128;

    private static final int SIGNAL_NUMBER_MAX = 64;

    private final Path workingDirectory;
    private final Timing timing;
    private final Events events;
    private final List<Job> jobs = new ArrayList<>();

    /// So that a flood of events queues only one task.
    private boolean isStartTaskQueued;

    /// Starts the processes. Its thread exists only while there is work.
    private final ScheduledThreadPoolExecutor scheduler = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().name("scripts").daemon().factory(), (task, closed) -> {});

    /// The time limits for scripts.
    ///
    /// @param runTimeout after which a script is killed
    /// @param firstRetryDelay the delay before the second run
    public record Timing(Duration runTimeout, Duration firstRetryDelay) {
        public static final Timing DEFAULT = new Timing(Duration.ofSeconds(60), Duration.ofSeconds(30));
    }

    /// A script in the queue.
    ///
    /// @param pid 0 unless it is running
    /// @param runOrWaitMs how long it has been running, or else how long it will still wait
    /// @param runCount how often it was started
    public record Pending(List<String> arguments, boolean isRunning, long pid, long runOrWaitMs, int runCount) {}

    private static final class Job {
        final List<String> arguments;
        int runCount;
        boolean isRunning;
        long pid;

        /// When it started, or when it may start.
        long startedOrDueAtNs = System.nanoTime();

        Job(List<String> arguments) {
            this.arguments = arguments;
        }
    }

    /// @param workingDirectory the working directory of the scripts, against which their paths are resolved
    public ScriptQueue(Path workingDirectory, Timing timing, Events events) {
        this.workingDirectory = workingDirectory;
        this.timing = timing;
        this.events = events;
        scheduler.setRemoveOnCancelPolicy(true);
        scheduler.setKeepAliveTime(1, TimeUnit.MINUTES);
        scheduler.allowCoreThreadTimeOut(true);
    }

    /// Adds a script; does not block.
    ///
    /// @param arguments the path first
    public synchronized void add(List<String> arguments) {
        jobs.add(new Job(List.copyOf(arguments)));
        if (jobs.size() > QUEUED_SCRIPTS_MAX) {
            jobs.stream().filter(job -> !job.isRunning).findFirst().ifPresent(jobs::remove);
        }
        if (!isStartTaskQueued) {
            isStartTaskQueued = true;
            scheduler.execute(this::runQueuedStartTask);
        }
    }

    private void runQueuedStartTask() {
        synchronized (this) {
            isStartTaskQueued = false;
        }
        startDueJobs();
    }

    public synchronized List<Pending> pendingScripts() {
        long nowNs = System.nanoTime();
        return jobs.stream()
                .map(job -> new Pending(
                        job.arguments,
                        job.isRunning,
                        job.pid,
                        TimeUnit.NANOSECONDS.toMillis(Math.max(
                                0, job.isRunning ? nowNs - job.startedOrDueAtNs : job.startedOrDueAtNs - nowNs)),
                        job.runCount))
                .toList();
    }

    private void startDueJobs() {
        for (var job = takeDueJob(); job != null; job = takeDueJob()) {
            start(job);
        }
    }

    private synchronized @Nullable Job takeDueJob() {
        if (jobs.stream().filter(job -> job.isRunning).count() >= RUNNING_SCRIPTS_MAX) {
            return null;
        }
        long nowNs = System.nanoTime();
        for (var job : jobs) {
            if (!job.isRunning && nowNs - job.startedOrDueAtNs >= 0) {
                job.isRunning = true;
                job.startedOrDueAtNs = nowNs;
                job.runCount++;
                return job;
            }
        }
        return null;
    }

    private void start(Job job) {
        var command = new ArrayList<>(job.arguments);
        command.set(0, workingDirectory.resolve(command.getFirst()).toString());
        Process process;
        try {
            process = new ProcessBuilder(command)
                    .directory(workingDirectory.toFile())
                    .redirectInput(Path.of("/dev/null").toFile())
                    .redirectOutput(Redirect.INHERIT)
                    .redirectError(Redirect.INHERIT)
                    .start();
        } catch (IOException e) {
            events.logNotice("Cannot run a script: " + e.getMessage());
            onJobExit(job, EXIT_CODE_NOT_STARTED);
            return;
        }
        synchronized (this) {
            job.pid = process.pid();
        }
        var timeoutTask = scheduler.schedule(
                () -> {
                    events.publish("-script-timeout", job.arguments.getFirst() + " " + process.pid());
                    process.destroyForcibly();
                },
                timing.runTimeout().toNanos(),
                TimeUnit.NANOSECONDS);
        var _ = process.onExit()
                .thenRunAsync(
                        () -> {
                            timeoutTask.cancel(false);
                            onJobExit(job, process.exitValue());
                            startDueJobs();
                        },
                        scheduler);
    }

    private void onJobExit(Job job, int exitCode) {
        int signalNumber = exitCode > EXIT_CODE_SIGNAL_BASE && exitCode <= EXIT_CODE_SIGNAL_BASE + SIGNAL_NUMBER_MAX
                ? exitCode - EXIT_CODE_SIGNAL_BASE
                : 0;
        synchronized (this) {
            if ((signalNumber != 0 || exitCode == EXIT_CODE_RETRY) && job.runCount < ATTEMPTS_MAX) {
                long delayNs = timing.firstRetryDelay().toNanos() << (job.runCount - 1);
                job.isRunning = false;
                job.pid = 0;
                job.startedOrDueAtNs = System.nanoTime() + delayNs;
                var _ = scheduler.schedule(this::startDueJobs, delayNs, TimeUnit.NANOSECONDS);
                return;
            }
            jobs.remove(job);
        }
        if (exitCode != 0) {
            events.publish(
                    "-script-error",
                    job.arguments.getFirst() + " " + signalNumber + " " + (signalNumber == 0 ? exitCode : 0));
        }
    }

    /// Drops the waiting scripts. Running ones continue, as in Redis.
    @Override
    public void close() {
        scheduler.shutdownNow();
    }
}
