package io.redpoll.node.command;

import io.redpoll.node.session.Session;
import io.redpoll.platform.time.ThreadCpuMeter;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Limits the time that the calls of one command take in a turn of an event loop. A turn serves every client that has
/// sent something, so it would take minutes if thousands of them sent CLIENT LIST. Calls above the limit wait for a
/// later turn, and other commands run meanwhile. One for each event loop, and used by it.
public final class TurnLimit {
    private static final long COMMAND_NS_PER_ITERATION_MAX = TimeUnit.MILLISECONDS.toNanos(50);

    /// Shorter calls take about a second together, even if 10,000 clients send them.
    private static final long UNCOUNTED_CALL_NS_MAX = TimeUnit.MICROSECONDS.toNanos(100);

    /// Commands on data leave the event loop if they are slow, unless their work is underestimated.
    private static final long UNCOUNTED_DATA_CALL_NS_MAX = TimeUnit.MILLISECONDS.toNanos(5);

    private static final long RETRY_DELAY_MS = 1;

    private static final long CPU_METER_RESTART_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final ThreadCpuMeter cpuMeter = new ThreadCpuMeter();
    private long cpuMeterRestartedAtNs = System.nanoTime() - CPU_METER_RESTART_NS;

    /// The time of each command since its calls last had to wait.
    private final Map<Command, AtomicLong> usedNsByCommand = new ConcurrentHashMap<>();

    /// Saves most calls the lookup.
    private volatile boolean isAnyCommandOverLimit;

    /// Called before a batch of requests, so that a pause of the thread is not mistaken for a slow command on
    /// data. Deferring the next such command would split its pipeline.
    public void beginBatch(long nowNs) {
        if (nowNs - cpuMeterRestartedAtNs >= CPU_METER_RESTART_NS) {
            cpuMeterRestartedAtNs = nowNs;
            cpuMeter.restart();
        }
    }

    /// Makes the session wait for a later turn if the command has used up its time.
    ///
    /// @return whether the session waits; it then continues with the same request
    public boolean deferIfOverLimit(Session session, Command command) {
        var usedNs = isAnyCommandOverLimit ? usedNsByCommand.get(command) : null;
        if (usedNs == null
                || usedNs.get() <= COMMAND_NS_PER_ITERATION_MAX
                || !session.connection().sharesThread()) {
            return false;
        }
        session.beginWait(() -> {});
        Runnable retry = () -> {
            usedNsByCommand.remove(command, usedNs); // only the first session of a turn starts a new count
            updateIsAnyCommandOverLimit();
            session.endWaitAndResume();
        };
        session.connection().schedule(retry, RETRY_DELAY_MS);
        return true;
    }

    /// Counts a call that has ended or was refused.
    public void recordElapsedTime(Session session, Command command, long elapsedNs) {
        if (elapsedNs > UNCOUNTED_CALL_NS_MAX
                && (isSlowDataCall(elapsedNs) || mayBlockLoop(command))
                && session.connection().sharesThread()
                && usedNsByCommand
                                .computeIfAbsent(command, _ -> new AtomicLong())
                                .addAndGet(elapsedNs)
                        > COMMAND_NS_PER_ITERATION_MAX) {
            updateIsAnyCommandOverLimit();
        }
    }

    private boolean isSlowDataCall(long elapsedNs) {
        return elapsedNs > UNCOUNTED_DATA_CALL_NS_MAX && cpuMeter.usedNs() > UNCOUNTED_DATA_CALL_NS_MAX;
    }

    /// Whether a command may be slow without leaving the event loop. EXEC can contain any command. ROLE has the
    /// flag of a fast command, but lists all replicas, or all masters of a sentinel.
    private static boolean mayBlockLoop(Command command) {
        boolean isFast = command.has(Flag.FAST) && !command.name.equals("role");
        return (!command.replyDependsOnData() || command.group() == Group.TRANSACTIONS) && !isFast;
    }

    private synchronized void updateIsAnyCommandOverLimit() {
        isAnyCommandOverLimit =
                usedNsByCommand.values().stream().anyMatch(used -> used.get() > COMMAND_NS_PER_ITERATION_MAX);
    }
}
