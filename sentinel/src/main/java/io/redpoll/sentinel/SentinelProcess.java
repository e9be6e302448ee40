package io.redpoll.sentinel;

import io.redpoll.platform.net.LoopWatch;
import io.redpoll.platform.process.MeasuredHeap;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.sentinel.config.SentinelConfig;
import io.redpoll.sentinel.event.SentinelLog;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Runs the sentinel of a process. Restarts it within the process when an operator moves it to another group.
final class SentinelProcess implements AutoCloseable {
    private static final int EXIT_FAILURE = 1;
    private static final int HEAP_WAIT_SECONDS_MAX = 60;

    private final SentinelConfig config;
    private final SentinelLog log;
    private final LoopWatch eventLoopWatchdog;

    /// Null while the sentinel starts.
    private @Nullable Sentinel sentinel;

    private boolean isRestarting;
    private volatile int exitStatus;

    SentinelProcess(SentinelConfig config, SentinelLog log, LoopWatch eventLoopWatchdog) {
        this.config = config;
        this.log = log;
        this.eventLoopWatchdog = eventLoopWatchdog;
    }

    /// Starts the sentinel, and returns when it serves clients.
    void start() throws IOException, InterruptedException {
        var startedSentinel = new Sentinel(config, log, eventLoopWatchdog, this::restartToJoinGroup);
        synchronized (this) {
            sentinel = startedSentinel;
            notifyAll();
        }
    }

    private synchronized void restartToJoinGroup(HostAndPort newOwnAddress) {
        if (!isRestarting) {
            isRestarting = true;
            // Not a daemon thread: while the sentinel restarts, no other thread keeps the process alive.
            Thread.ofPlatform().daemon(false).name("release").start(() -> restart(newOwnAddress));
        }
    }

    private void restart(HostAndPort newOwnAddress) {
        try {
            awaitStart();
            close();
            awaitFreeHeap();
            config.directives().config().removeListeners();
            AssignedGroup.saveEmptyAssignment(config.directory(), newOwnAddress);
            synchronized (this) {
                isRestarting = false;
            }
            start();
        } catch (IOException | RuntimeException failed) {
            log.warning("Fatal: " + ErrorText.of(failed));
            exitWithFailure();
        } catch (InterruptedException interrupted) {
            exitWithFailure();
        }
    }

    /// Work that a former sentinel has begun keeps all its data in the heap until it ends.
    private static void awaitFreeHeap() throws InterruptedException {
        long requiredFreeBytes = Runtime.getRuntime().maxMemory() / 4;
        for (int seconds = 0; seconds < HEAP_WAIT_SECONDS_MAX && !MeasuredHeap.hasRoom(requiredFreeBytes); seconds++) {
            TimeUnit.SECONDS.sleep(1);
        }
    }

    private void exitWithFailure() {
        exitStatus = EXIT_FAILURE;
        System.exit(EXIT_FAILURE);
    }

    /// The status with which the process must end: 0 unless a restart has failed.
    int exitStatus() {
        return exitStatus;
    }

    private synchronized void awaitStart() throws InterruptedException {
        while (sentinel == null) {
            wait();
        }
    }

    @Override
    public void close() throws IOException {
        Sentinel runningSentinel;
        synchronized (this) {
            runningSentinel = sentinel;
            sentinel = null;
        }
        if (runningSentinel != null) {
            runningSentinel.close();
        }
    }
}
