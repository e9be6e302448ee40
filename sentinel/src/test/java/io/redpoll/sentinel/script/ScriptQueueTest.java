package io.redpoll.sentinel.script;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.event.SentinelLog;
import io.redpoll.testing.Await;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScriptQueueTest {
    private static final Duration LONG = Duration.ofHours(1);

    private final List<String> told = new CopyOnWriteArrayList<>();

    @TempDir
    Path directory;

    @Test
    void onlyExitCodeOneIsRetried() throws Exception {
        try (var queue = queue(LONG, Duration.ofNanos(1))) {
            queue.add(shell("echo >>retried; exit 1"));
            queue.add(shell("echo >>once; exit 3"));
            queue.add(List.of("missing"));
            Await.until("all have failed", () -> told.size() == 3);
            assertEquals(
                    List.of("-script-error /bin/sh 0 1", "-script-error /bin/sh 0 3", "-script-error missing 0 2"),
                    told.stream().sorted().toList());
            assertEquals(ScriptQueue.ATTEMPTS_MAX, Files.size(directory.resolve("retried")));
            assertEquals(1, Files.size(directory.resolve("once")));
            assertEquals(List.of(), queue.pendingScripts());
        }
    }

    @Test
    void slowScriptIsKilledAndRetriedLater() {
        try (var queue = queue(Duration.ofMillis(1), LONG)) {
            queue.add(shell("exec sleep 600"));
            Await.until(
                    "it waits for its second run",
                    () -> queue.pendingScripts().stream()
                            .anyMatch(script -> script.runCount() == 1 && !script.isRunning()));
            assertTrue(queue.pendingScripts().getFirst().runOrWaitMs() > LONG.toMillis() / 2);
            assertTrue(told.getFirst().startsWith("-script-timeout /bin/sh "), told.toString());
        }
    }

    @Test
    void fullQueueDropsTheOldestWaitingScript() {
        List<ScriptQueue.Pending> pending;
        try (var queue = queue(LONG, LONG)) {
            for (int i = 0; i < ScriptQueue.RUNNING_SCRIPTS_MAX; i++) {
                queue.add(shell("exec sleep 600"));
            }
            Await.until("they run", () -> queue.pendingScripts().stream().allMatch(script -> script.pid() != 0));
            for (int i = 0; i < ScriptQueue.QUEUED_SCRIPTS_MAX; i++) {
                queue.add(List.of("script-" + i));
            }
            pending = queue.pendingScripts();
        }
        var running = pending.stream().filter(ScriptQueue.Pending::isRunning).toList();
        running.forEach(script -> ProcessHandle.of(script.pid()).ifPresent(ProcessHandle::destroyForcibly));
        assertEquals(ScriptQueue.RUNNING_SCRIPTS_MAX, running.size());
        assertEquals(ScriptQueue.QUEUED_SCRIPTS_MAX, pending.size());
        assertEquals(
                List.of("script-" + ScriptQueue.RUNNING_SCRIPTS_MAX),
                pending.get(ScriptQueue.RUNNING_SCRIPTS_MAX).arguments());
    }

    private ScriptQueue queue(Duration runTimeMax, Duration firstRetry) {
        var events = new Events(new SentinelLog(new PrintStream(OutputStream.nullOutputStream()), Clock.systemUTC()));
        events.subscribe((event, message) -> told.add(event + " " + message));
        return new ScriptQueue(directory, new ScriptQueue.Timing(runTimeMax, firstRetry), events);
    }

    private static List<String> shell(String command) {
        return List.of("/bin/sh", "-c", command);
    }
}
