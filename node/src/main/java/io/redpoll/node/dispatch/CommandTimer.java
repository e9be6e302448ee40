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
    private final CommandLogs logs;
    private final Monitors monitors;
    private final boolean[] isQuickByCommandId;
    private final int[] pendingCommandIds = new int[COMMANDS_PER_MEASUREMENT_MAX];
    private final int[] pendingSlots = new int[COMMANDS_PER_MEASUREMENT_MAX];
    private final KeyPositions keyPositions = new KeyPositions();
    private int pendingCommandCount;
    private long pendingBytes;
    private long measurementStartNs;
    private Limits limits = Limits.NONE;

    /// The search for hot keys that is running; null if there is none.
    private @Nullable HotKeys hotKeySearch;

    /// The cost of commands for each slot; null if it is not counted.
    private @Nullable SlotCounters slotCounters;

    /// How deeply commands are nested: EXEC and scripts run other commands.
    private int nestingDepth;

    CommandTimer(LoopCounters counters, CommandLogs logs, Monitors monitors, CommandTable table) {
        this.counters = counters;
        this.logs = logs;
        this.monitors = monitors;
        int commands = table.allCommands().size();
        this.isQuickByCommandId = new boolean[commands];
        table.allCommands().forEach(command -> isQuickByCommandId[command.id()] = isQuick(command));
        counters.commandCounters.resize(commands);
    }

    /// Whether the command takes well under a microsecond regardless of the stored data, unless its request or reply is
    /// large.
    private static boolean isQuick(Command command) {
        return command.hasOneKey()
                && (command.has(Flag.FAST) || command.group() == Group.STRING)
                && !command.has(Flag.BLOCKING);
    }

    /// Called before the first command of a batch.
    void beginBatch() {
        limits = logs.limits();
        measurementStartNs = System.nanoTime();
        hotKeySearch = logs.runningHotKeySearch(measurementStartNs);
        slotCounters = counters.slotCounters();
    }

    /// Called before each command. A command that is not quick does not share a measurement with those before it.
    ///
    /// @param previousCall the previous call
    void beforeCommand(Command command, @Nullable Call previousCall) {
        if (pendingCommandCount > 0 && command.id() >= 0 && !isQuickByCommandId[command.id()]) {
            endMeasurement(previousCall);
        }
    }

    /// Called after a command has run and written its reply.
    ///
    /// @param requestBytes the size of the request
    /// @param replyBytes the size of the reply, in bytes
    void afterCommand(Command command, Call call, long requestBytes, int replyBytes, boolean failed) {
        int id = command.id();
        if (!isQuickByCommandId[id]) {
            limits = logs.limits(); // read again, because this command may be the CONFIG SET that changes them
            if (command.has(Flag.ADMIN)) {
                logs.writeAuditEntry(call);
            }
        }
        if (failed) {
            countFailure(command);
        }
        if (slotCounters != null) {
            int slot = slotOf(command, call);
            pendingSlots[pendingCommandCount] = slot;
            if (slot != Frame.NO_SLOT) {
                slotCounters.recordTraffic(slot, requestBytes, replyBytes);
            }
        }
        pendingCommandIds[pendingCommandCount++] = id;
        pendingBytes += requestBytes + replyBytes;
        if (hotKeySearch != null) {
            addToHotKeySearch(hotKeySearch, command, call, endMeasurement(call), requestBytes + replyBytes);
        } else if (!isQuickByCommandId[id]
                || pendingCommandCount == COMMANDS_PER_MEASUREMENT_MAX
                || pendingBytes > QUICK_COMMAND_BYTES_MAX
                || limits.slowLogThresholdNs() < EXACT_TIMING_THRESHOLD_NS) {
            endMeasurement(call);
        }
        if (requestBytes >= limits.largeRequestThresholdBytes() || replyBytes >= limits.largeReplyThresholdBytes()) {
            logIfLarge(command, call, requestBytes, replyBytes);
        }
        if (monitors.hasMonitors() && !command.has(Flag.SKIP_MONITOR)) {
            monitors.broadcast(command, call);
        }
        if (!isQuickByCommandId[id]) {
            hotKeySearch = logs.runningHotKeySearch(measurementStartNs);
        }
    }

    /// The slot to which the command's cost is attributed. A script's cost goes to the slot of the script's keys, so
    /// the commands that it calls have no slot.
    private int slotOf(Command command, Call call) {
        if (!command.hasKeys() || call.session().isScriptSession()) {
            return Frame.NO_SLOT;
        }
        if (command.hasOneKey()) {
            return call.at(command.firstKey).slot();
        }
        command.findKeys(call, keyPositions);
        return keyPositions.count() == 0
                ? Frame.NO_SLOT
                : call.at(keyPositions.positionOf(0)).slot();
    }

    /// Adds a command's cost to the search for hot keys. A script's cost is attributed to its declared keys.
    private void addToHotKeySearch(HotKeys search, Command command, Call call, long tookNs, long bytes) {
        if (nestingDepth == 0) {
            search.recordCommand(tookNs, bytes);
        }
        if (!command.hasKeys() || call.session().isScriptSession()) {
            return;
        }
        command.findKeys(call, keyPositions);
        search.recordKeyCommand(tookNs, bytes, i -> call.at(keyPositions.positionOf(i)), keyPositions.count());
    }

    /// Shows a command to MONITOR clients now, so that it appears before the commands that it runs.
    void showToMonitors(Call call) {
        if (monitors.hasMonitors()) {
            monitors.broadcast(call.command(), call);
        }
    }

    /// Called when a blocked command has replied, on the event loop of its client.
    void countUnblocked(Command command) {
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
        counters.commandCounters.recordDurationOnly(command.id(), tookNs, limits.tracksLatency());
        if (tookNs >= limits.slowLogThresholdNs() && !command.has(Flag.SKIP_SLOWLOG)) {
            logs.addEntry(logs.slowLog, call, session, tookNs / 1000, limits.slowLogEntriesMax());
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
    /// @param last the call of that command
    void endBatch(@Nullable Call last) {
        if (pendingCommandCount > 0) {
            endMeasurement(last);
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
        if (pendingCommandCount > 0) {
            endMeasurement(null);
        } else {
            measurementStartNs = System.nanoTime();
        }
        return measurementStartNs;
    }

    /// @return nanoseconds since the measurement began
    private long endMeasurement(@Nullable Call last) {
        long now = System.nanoTime();
        long took = now - measurementStartNs;
        measurementStartNs = now;
        int count = pendingCommandCount;
        long each = count == 1 ? took : took / count;
        boolean track =
                limits.tracksLatency() && (last == null || !last.session().isWaiting());
        counters.clearIfStatsWereReset();
        counters.processedCommands += count;
        boolean isBlocked = last != null && last.session().currentWait() instanceof KeyWait;
        for (int i = 0; i < count; i++) {
            if (isBlocked) {
                counters.commandCounters.recordDurationOnly(
                        pendingCommandIds[i], each, false); // it counts as a call when the wait is over
            } else {
                counters.commandCounters.recordCall(pendingCommandIds[i], each, track);
            }
            if (slotCounters != null && pendingSlots[i] != Frame.NO_SLOT) {
                slotCounters.recordDuration(pendingSlots[i], each);
            }
        }
        pendingCommandCount = 0;
        pendingBytes = 0;
        if (last != null && (took >= limits.slowLogThresholdNs() || took >= limits.latencyThresholdNs())) {
            logIfSlow(last, took);
        }
        return took;
    }

    private void logIfSlow(Call call, long tookNs) {
        if (call.session().isWaiting()) {
            return;
        }
        var command = call.command();
        logs.latencyEvents.recordIfSlow(command.has(Flag.FAST) ? "fast-command" : "command", tookNs);
        if (tookNs >= limits.slowLogThresholdNs() && !command.has(Flag.SKIP_SLOWLOG)) {
            logs.addEntry(logs.slowLog, call, call.session(), tookNs / 1000, limits.slowLogEntriesMax());
        }
    }

    private void logIfLarge(Command command, Call call, long requestBytes, int replyBytes) {
        if (command.has(Flag.SKIP_SLOWLOG)) {
            return;
        }
        if (requestBytes >= limits.largeRequestThresholdBytes()) {
            logs.addEntry(logs.largeRequestLog, call, call.session(), requestBytes, limits.largeRequestEntriesMax());
        }
        if (replyBytes >= limits.largeReplyThresholdBytes()) {
            logs.addEntry(logs.largeReplyLog, call, call.session(), replyBytes, limits.largeReplyEntriesMax());
        }
    }

    /// Called before a command runs other commands, which are counted like all others.
    ///
    /// @return the value to pass to [#leaveNested]
    long enterNested() {
        endBatch(null);
        nestingDepth++;
        long outerSinceNs = measurementStartNs;
        restartMeasurement();
        return outerSinceNs;
    }

    /// Called after the inner commands, with the result of [#enterNested]. The measurement of the outer command
    /// continues and includes them.
    ///
    /// @param last the call of the last inner command
    void leaveNested(long outerStartNs, @Nullable Call last) {
        endBatch(last);
        nestingDepth--;
        measurementStartNs = outerStartNs;
    }
}
