package io.redpoll.node.dispatch;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Flag;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.dispatch.CommandLogs.Limits;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.metrics.HotKeys;
import io.redpoll.node.metrics.LoopCounters;
import io.redpoll.node.metrics.SlotCounters;
import io.redpoll.node.session.Session;
import org.jspecify.annotations.Nullable;

/// Counts the calls of each command on one event loop, measures their time, and logs slow or large calls.
///
/// Reading the clock costs a tenth of a GET. So the clock is read only once between two commands, and up to
/// [#COMMANDS_PER_MEASUREMENT_MAX] consecutive quick commands share one measurement, each counted with the mean.
/// Commands that may be slow are measured individually. All commands are measured individually if the threshold of the
/// slow log is below [#EXACT_TIMING_THRESHOLD_NS], and during a search for hot keys.
final class CommandTimer {
    static final int COMMANDS_PER_MEASUREMENT_MAX = 8;
    private static final long EXACT_TIMING_THRESHOLD_NS = 1_000_000;

    /// Commands whose requests and replies are larger than this do not count as quick.
    private static final long QUICK_COMMAND_BYTES_MAX = 4096;

    private final LoopCounters counters;
    private final CommandLogs commandLogs;
    private final Monitors monitors;
    private final boolean[] isQuickByCommandId;
    private final int[] untimedCommandIds = new int[COMMANDS_PER_MEASUREMENT_MAX];
    private final int[] untimedCommandSlots = new int[COMMANDS_PER_MEASUREMENT_MAX];
    private final KeyPositions keyPositions = new KeyPositions();
    private int untimedCommandCount;
    private long untimedCommandBytes;
    private long measurementStartNs;
    private Limits logLimits = Limits.NONE;

    /// The search for hot keys that is running; null if there is none.
    private @Nullable HotKeys hotKeySearch;

    /// The cost of commands for each slot; null if it is not counted.
    private @Nullable SlotCounters slotCounters;

    /// How deeply commands are nested: EXEC and scripts run other commands.
    private int nestingDepth;

    CommandTimer(LoopCounters counters, CommandLogs commandLogs, Monitors monitors, CommandTable table) {
        this.counters = counters;
        this.commandLogs = commandLogs;
        this.monitors = monitors;
        int commandCount = table.allCommands().size();
        this.isQuickByCommandId = new boolean[commandCount];
        table.allCommands().forEach(command -> isQuickByCommandId[command.id()] = isQuickCommand(command));
        counters.commandCounters.resize(commandCount);
    }

    /// Whether the command takes well under a microsecond regardless of the stored data, unless its request or reply is
    /// large.
    private static boolean isQuickCommand(Command command) {
        return command.hasOneKey()
                && (command.has(Flag.FAST) || command.group() == Group.STRING)
                && !command.has(Flag.BLOCKING);
    }

    /// Called before the first command of a batch.
    void beginBatch() {
        logLimits = commandLogs.logLimits();
        measurementStartNs = System.nanoTime();
        hotKeySearch = commandLogs.runningHotKeySearch(measurementStartNs);
        slotCounters = counters.slotCounters();
    }

    /// Called before each command. A command that is not quick does not share a measurement with those before it.
    ///
    /// @param previousCall the previous call
    void beforeCommand(Command command, @Nullable Call previousCall) {
        if (untimedCommandCount > 0 && command.id() >= 0 && !isQuickByCommandId[command.id()]) {
            endMeasurement(previousCall);
        }
    }

    /// Called after a command has run and written its reply.
    ///
    /// @param requestBytes the size of the request
    /// @param replyBytes the size of the reply, in bytes
    void afterCommand(Command command, Call call, long requestBytes, int replyBytes, boolean hasFailed) {
        int commandId = command.id();
        if (!isQuickByCommandId[commandId]) {
            logLimits =
                    commandLogs.logLimits(); // read again, because this command may be the CONFIG SET that changes them
            if (command.has(Flag.ADMIN)) {
                commandLogs.writeAuditEntry(call);
            }
        }
        if (hasFailed) {
            countFailure(command);
        }
        if (slotCounters != null) {
            int slot = slotOf(command, call);
            untimedCommandSlots[untimedCommandCount] = slot;
            if (slot != Frame.NO_SLOT) {
                slotCounters.recordTraffic(slot, requestBytes, replyBytes);
            }
        }
        untimedCommandIds[untimedCommandCount++] = commandId;
        untimedCommandBytes += requestBytes + replyBytes;
        if (hotKeySearch != null) {
            addToHotKeySearch(hotKeySearch, command, call, endMeasurement(call), requestBytes + replyBytes);
        } else if (!isQuickByCommandId[commandId]
                || untimedCommandCount == COMMANDS_PER_MEASUREMENT_MAX
                || untimedCommandBytes > QUICK_COMMAND_BYTES_MAX
                || logLimits.slowLogThresholdNs() < EXACT_TIMING_THRESHOLD_NS) {
            endMeasurement(call);
        }
        if (requestBytes >= logLimits.largeRequestThresholdBytes()
                || replyBytes >= logLimits.largeReplyThresholdBytes()) {
            logIfLarge(command, call, requestBytes, replyBytes);
        }
        if (monitors.hasMonitors() && !command.has(Flag.SKIP_MONITOR)) {
            monitors.broadcast(command, call);
        }
        if (!isQuickByCommandId[commandId]) {
            hotKeySearch = commandLogs.runningHotKeySearch(measurementStartNs);
        }
    }

    /// The slot to which the command's cost is attributed. A script's cost goes to the slot of the script's keys, so
    /// the commands that it calls have no slot.
    private int slotOf(Command command, Call call) {
        if (!command.hasKeys() || call.session().isScriptSession()) {
            return Frame.NO_SLOT;
        }
        if (command.hasOneKey()) {
            return call.at(command.firstKeyIndex).slot();
        }
        command.findKeys(call, keyPositions);
        return keyPositions.count() == 0
                ? Frame.NO_SLOT
                : call.at(keyPositions.positionOf(0)).slot();
    }

    /// Adds a command's cost to the search for hot keys. A script's cost is attributed to its declared keys.
    private void addToHotKeySearch(HotKeys search, Command command, Call call, long tookNs, long trafficBytes) {
        if (nestingDepth == 0) {
            search.recordCommand(tookNs, trafficBytes);
        }
        if (!command.hasKeys() || call.session().isScriptSession()) {
            return;
        }
        command.findKeys(call, keyPositions);
        search.recordKeyCommand(tookNs, trafficBytes, i -> call.at(keyPositions.positionOf(i)), keyPositions.count());
    }

    /// Shows a command to MONITOR clients now, so that it appears before the commands that it runs.
    void sendToMonitors(Call call) {
        if (monitors.hasMonitors()) {
            monitors.broadcast(call.command(), call);
        }
    }

    /// Called when a blocked command has replied, on the event loop of its client.
    void countUnblockedCall(Command command) {
        counters.clearIfStatsWereReset();
        counters.commandCounters.recordCall(command.id(), 0, false);
    }

    /// Records the latency of a command that was blocked or was moved to this thread, once it has been served. The call
    /// itself is counted elsewhere.
    ///
    /// @param call the call, with its arguments
    /// @param session the client's session, which differs from the session of the call
    /// @param tookNs how long it ran; as in Redis, the time for which it was blocked does not count
    void recordDeferredCallLatency(Command command, Call call, Session session, long tookNs) {
        counters.clearIfStatsWereReset();
        counters.commandCounters.recordDurationOnly(command.id(), tookNs, logLimits.tracksLatency());
        if (tookNs >= logLimits.slowLogThresholdNs() && !command.has(Flag.SKIP_SLOWLOG)) {
            counters.countSlowCall(command.id(), tookNs);
            commandLogs.addEntry(commandLogs.slowLog, call, session, tookNs / 1000, logLimits.slowLogEntriesMax());
        }
    }

    /// Nanoseconds since [#beginBatch], provided that no command has been counted since then.
    long nanosSinceBatchStart() {
        return System.nanoTime() - measurementStartNs;
    }

    /// Called when a blocked command ends with an error.
    void countFailure(Command command) {
        counters.clearIfStatsWereReset();
        counters.commandCounters.countFailedCall(command.id());
    }

    /// Called when a command was refused before it ran.
    void countRejection(Command command) {
        counters.clearIfStatsWereReset();
        if (command.id() >= 0) {
            counters.commandCounters.countRejectedCall(command.id());
        }
    }

    /// Called after the last command of a batch.
    ///
    /// @param lastCall the call of that command
    void endBatch(@Nullable Call lastCall) {
        if (untimedCommandCount > 0) {
            endMeasurement(lastCall);
        }
    }

    /// When the current measurement began, by `System.nanoTime()`.
    long measurementStartNs() {
        return measurementStartNs;
    }

    /// Counts the pending commands and begins a new measurement.
    ///
    /// @return the current time, by `System.nanoTime()`
    long restartMeasurement() {
        if (untimedCommandCount > 0) {
            endMeasurement(null);
        } else {
            measurementStartNs = System.nanoTime();
        }
        return measurementStartNs;
    }

    /// @return nanoseconds since the measurement began
    private long endMeasurement(@Nullable Call lastCall) {
        long nowNs = System.nanoTime();
        long elapsedNs = nowNs - measurementStartNs;
        measurementStartNs = nowNs;
        int count = untimedCommandCount;
        long nsPerCommand = count == 1 ? elapsedNs : elapsedNs / count;
        boolean tracksLatency = logLimits.tracksLatency()
                && (lastCall == null || !lastCall.session().isWaiting());
        counters.clearIfStatsWereReset();
        counters.processedCommands += count;
        boolean isBlocked = lastCall != null && lastCall.session().currentWait() instanceof KeyWait;
        for (int i = 0; i < count; i++) {
            if (isBlocked) {
                counters.commandCounters.recordDurationOnly(
                        untimedCommandIds[i], nsPerCommand, false); // it counts as a call when the wait is over
            } else {
                counters.commandCounters.recordCall(untimedCommandIds[i], nsPerCommand, tracksLatency);
            }
            if (slotCounters != null && untimedCommandSlots[i] != Frame.NO_SLOT) {
                slotCounters.recordDuration(untimedCommandSlots[i], nsPerCommand);
            }
        }
        untimedCommandCount = 0;
        untimedCommandBytes = 0;
        if (lastCall != null
                && (elapsedNs >= logLimits.slowLogThresholdNs() || elapsedNs >= logLimits.latencyThresholdNs())) {
            logIfSlow(lastCall, elapsedNs);
        }
        return elapsedNs;
    }

    private void logIfSlow(Call call, long tookNs) {
        if (call.session().isWaiting()) {
            return;
        }
        var command = call.command();
        commandLogs.latencyEvents.recordIfSlow(command.has(Flag.FAST) ? "fast-command" : "command", tookNs);
        if (tookNs >= logLimits.slowLogThresholdNs() && !command.has(Flag.SKIP_SLOWLOG)) {
            counters.countSlowCall(command.id(), tookNs);
            commandLogs.addEntry(
                    commandLogs.slowLog, call, call.session(), tookNs / 1000, logLimits.slowLogEntriesMax());
        }
    }

    private void logIfLarge(Command command, Call call, long requestBytes, int replyBytes) {
        if (command.has(Flag.SKIP_SLOWLOG)) {
            return;
        }
        if (requestBytes >= logLimits.largeRequestThresholdBytes()) {
            commandLogs.addEntry(
                    commandLogs.largeRequestLog,
                    call,
                    call.session(),
                    requestBytes,
                    logLimits.largeRequestEntriesMax());
        }
        if (replyBytes >= logLimits.largeReplyThresholdBytes()) {
            commandLogs.addEntry(
                    commandLogs.largeReplyLog, call, call.session(), replyBytes, logLimits.largeReplyEntriesMax());
        }
    }

    /// Called before a command runs other commands, which are counted like all others.
    ///
    /// @return the value to pass to [#endNestedCommands]
    long beginNestedCommands() {
        endBatch(null);
        nestingDepth++;
        long outerStartNs = measurementStartNs;
        restartMeasurement();
        return outerStartNs;
    }

    /// Called after the inner commands, with the result of [#beginNestedCommands]. The measurement of the outer
    /// command continues and includes them.
    ///
    /// @param lastCall the call of the last inner command
    void endNestedCommands(long outerStartNs, @Nullable Call lastCall) {
        endBatch(lastCall);
        nestingDepth--;
        measurementStartNs = outerStartNs;
    }
}
