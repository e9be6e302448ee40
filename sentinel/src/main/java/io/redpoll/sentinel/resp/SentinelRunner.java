package io.redpoll.sentinel.resp;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.AwaitedKeys;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandFinder;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.DispatchControl;
import io.redpoll.node.command.Flag;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.OffloadException;
import io.redpoll.node.command.ScriptCalls;
import io.redpoll.node.command.TurnLimit;
import io.redpoll.node.dispatch.Admission;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.security.AuditLog;
import io.redpoll.node.session.HttpRequestGuard;
import io.redpoll.node.session.Runner;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.BufferTooLongException;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.bytes.TextTooLongException;
import io.redpoll.proto.resp.Requests;
import io.redpoll.sentinel.state.StateLimits;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Runs the commands of a sentinel's clients: no keys, no locks, no journal. One for each event loop.
final class SentinelRunner implements Runner, DispatchControl {
    /// A batch ends early when its replies are larger than this, so that they are sent before more are made.
    private static final int BATCH_REPLY_BYTES_MAX = 256 << 10;

    /// A batch also ends after this time, so that the event loop can serve other clients.
    private static final long BATCH_DURATION_NS_MAX = TimeUnit.MILLISECONDS.toNanos(1);

    private static final int ARGUMENTS_MAX = 2_000;
    private static final int REQUEST_BYTES_MAX = 256 << 10;

    /// About 10 ms. A sentinel has no worker threads, so it refuses slower commands.
    private static final long WORK_STEPS_PER_COMMAND_MAX = 100_000;

    private final CommandFinder commandFinder;

    /// The state of a node without data and without restrictions, so that commands are admitted as in a node.
    private final ServingState servingState = new ServingState(false, "");

    private final Clock clock;
    private final AuditLog auditLog;
    private final TurnLimit turnLimit = new TurnLimit();
    private @Nullable Call reusableCall;
    private long batchStartedAtMs;

    SentinelRunner(CommandTable table, Clock clock, AuditLog auditLog) {
        this.commandFinder = new CommandFinder(table, false);
        this.clock = clock;
        this.auditLog = auditLog;
    }

    @Override
    public int run(Session session, Requests requests) {
        batchStartedAtMs = clock.nowMs();
        long batchStartNs = System.nanoTime();
        long commandStartNs = batchStartNs;
        int executedCount = 0;
        while (executedCount < requests.count() && !session.isWaiting() && !session.isClosing()) {
            var command = commandFinder.find(requests, executedCount);
            if (turnLimit.deferIfOverLimit(session, command)) {
                break;
            }
            runCommand(session, command, requests, executedCount);
            executedCount++;
            long commandEndNs = System.nanoTime();
            turnLimit.recordElapsedTime(session, command, commandEndNs - commandStartNs);
            commandStartNs = commandEndNs;
            if (session.reply().size() > BATCH_REPLY_BYTES_MAX || commandEndNs - batchStartNs > BATCH_DURATION_NS_MAX) {
                break;
            }
        }
        return executedCount;
    }

    private void runCommand(Session session, Command command, Requests requests, int requestIndex) {
        var reply = session.reply();
        int replyStartOffset = reply.size();
        session.info().recordCommand(command.name);
        var call = prepareCall(session, command, requests, requestIndex);
        if (command == Command.UNKNOWN && HttpRequestGuard.closeIfHttpRequest(call.at(0), session)) {
            return;
        }
        try {
            var refusal = Admission.checkClientCommand(call, servingState);
            if (refusal != null) {
                throw refusal;
            }
            requireWithinSizeLimits(call);
            execute(call, replyStartOffset);
            if (auditLog.isEnabled() && command.has(Flag.ADMIN)) {
                auditLog.logCommand(session, redactedArguments(call));
            }
        } catch (CommandException error) {
            reply.truncate(replyStartOffset);
            reply.error(error.wireBytes());
        } catch (OffloadException tooSlow) {
            reply.truncate(replyStartOffset);
            reply.error("ERR this command takes too long for a sentinel");
        }
        session.applyReplyMode(replyStartOffset, Admission.repliesByPush(command));
    }

    /// Pub/Sub commands are exempt, because clients subscribe to all their channels at once after a reconnect.
    private static void requireWithinSizeLimits(Call call) {
        var command = call.command();
        if (command.has(Flag.PUBSUB)) {
            return;
        }
        if (call.count() > ARGUMENTS_MAX) {
            throw CommandException.tooManyArguments(command.name, ARGUMENTS_MAX);
        }
        long totalArgumentBytes = 0;
        for (int i = 0; i < call.count(); i++) {
            long length = call.at(i).length();
            if (command.group() == Group.SENTINEL && length > StateLimits.PASSWORD_LENGTH_MAX) {
                throw CommandException.error("argument is longer than " + StateLimits.PASSWORD_LENGTH_MAX + " bytes");
            }
            totalArgumentBytes += length;
        }
        if (totalArgumentBytes > REQUEST_BYTES_MAX) {
            throw CommandException.ARGUMENTS_TOO_LONG_IN_TOTAL;
        }
    }

    private static void execute(Call call, int replyStartOffset) {
        call.session().replyLimit().beginReply(/* isAbortable= */ true, replyStartOffset);
        try {
            call.command().handler.run(call);
        } catch (BufferTooLongException tooLong) {
            throw CommandException.REPLY_TOO_LONG;
        } catch (TextTooLongException tooLong) {
            throw CommandException.ARGUMENT_TOO_LONG;
        } finally {
            call.session().replyLimit().endReplyAndReportIfDropped(replyStartOffset);
            call.memory().release();
        }
    }

    private static List<byte[]> redactedArguments(Call call) {
        return IntStream.range(0, call.count())
                .mapToObj(i -> call.isSecret(i) ? "(redacted)" : call.at(i).toString())
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toList();
    }

    private Call prepareCall(Session session, Command command, Requests requests, int requestIndex) {
        var call = reusableCall;
        if (call == null) {
            call = new Call(this, () -> batchStartedAtMs, session, command);
            reusableCall = call;
        }
        call.resetForRequest(session, command, requests, requestIndex);
        return call;
    }

    @Override
    public long eventLoopWorkStepsMax() {
        return WORK_STEPS_PER_COMMAND_MAX;
    }

    @Override
    public void onSessionClosed(Session session) {}

    @Override
    public void runTransaction(Session session) {
        throw CommandException.EXEC_WITHOUT_MULTI;
    }

    /// Called by RESET; there are no transactions here.
    @Override
    public void discardTransaction(Session session) {}

    @Override
    public void watch(Session session, Slice key) {}

    @Override
    public void unwatch(Session session) {}

    @Override
    public void blockOnKeys(Call call, AwaitedKeys awaited) {
        throw new IllegalStateException("a command cannot wait on a server without data");
    }

    @Override
    public void swapDatabases(int one, int other) {}

    @Override
    public void flush(int database) {}

    @Override
    public void markNonKeyChange() {}

    @Override
    public void runScript(Call call, ScriptCalls.Bounds bounds, Consumer<ScriptCalls> script) {}
}
