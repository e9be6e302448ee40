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
    private static final long BATCH_NS_MAX = TimeUnit.MILLISECONDS.toNanos(1);

    private static final int ARGUMENTS_MAX = 2_000;
    private static final int REQUEST_BYTES_MAX = 256 << 10;

    /// About 10 ms. A sentinel has no worker threads, so it refuses slower commands.
    private static final long WORK_STEPS_PER_COMMAND_MAX = 100_000;

    private final CommandFinder commandFinder;

    /// The state of a node without data and without restrictions, so that commands are admitted as in a node.
    private final ServingState state = new ServingState(false, "");

    private final Clock clock;
    private final AuditLog audit;
    private final TurnLimit turnLimit = new TurnLimit();
    private @Nullable Call reusableCall;
    private long nowMs;

    SentinelRunner(CommandTable table, Clock clock, AuditLog audit) {
        this.commandFinder = new CommandFinder(table, false);
        this.clock = clock;
        this.audit = audit;
    }

    @Override
    public int run(Session session, Requests requests) {
        nowMs = clock.nowMs();
        long beganNs = System.nanoTime();
        long lastNs = beganNs;
        int done = 0;
        while (done < requests.count() && !session.isWaiting() && !session.isClosing()) {
            var command = commandFinder.find(requests, done);
            if (turnLimit.deferIfOverLimit(session, command)) {
                break;
            }
            runCommand(session, command, requests, done);
            done++;
            long endedNs = System.nanoTime();
            turnLimit.recordElapsedTime(session, command, endedNs - lastNs);
            lastNs = endedNs;
            if (session.reply().size() > BATCH_REPLY_BYTES_MAX || endedNs - beganNs > BATCH_NS_MAX) {
                break;
            }
        }
        return done;
    }

    private void runCommand(Session session, Command command, Requests requests, int request) {
        var reply = session.reply();
        int replyStart = reply.size();
        session.info().recordCommand(command.name);
        var next = prepareCall(session, command, requests, request);
        if (command == Command.UNKNOWN && HttpRequestGuard.closeIfHttpRequest(next.at(0), session)) {
            return;
        }
        try {
            var refused = Admission.checkClientCommand(next, state);
            if (refused != null) {
                throw refused;
            }
            requireWithinSizeLimits(next);
            execute(next, replyStart);
            if (audit.isEnabled() && command.has(Flag.ADMIN)) {
                audit.logCommand(session, redactedArguments(next));
            }
        } catch (CommandException error) {
            reply.truncate(replyStart);
            reply.error(error.wireBytes());
        } catch (OffloadException tooSlow) {
            reply.truncate(replyStart);
            reply.error("ERR this command takes too long for a sentinel");
        }
        session.applyReplyMode(replyStart, Admission.repliesByPush(command));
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
        long bytes = 0;
        for (int i = 0; i < call.count(); i++) {
            long length = call.at(i).length();
            if (command.group() == Group.SENTINEL && length > StateLimits.PASSWORD_LENGTH_MAX) {
                throw CommandException.error("argument is longer than " + StateLimits.PASSWORD_LENGTH_MAX + " bytes");
            }
            bytes += length;
        }
        if (bytes > REQUEST_BYTES_MAX) {
            throw CommandException.ARGUMENTS_TOO_LONG_IN_TOTAL;
        }
    }

    private static void execute(Call call, int replyStart) {
        call.session().replyLimit().beginReply(/* isAbortable= */ true, replyStart);
        try {
            call.command().handler.run(call);
        } catch (BufferTooLongException tooLong) {
            throw CommandException.REPLY_TOO_LONG;
        } catch (TextTooLongException tooLong) {
            throw CommandException.ARGUMENT_TOO_LONG;
        } finally {
            call.session().replyLimit().endReplyAndReportIfDropped(replyStart);
            call.memory().release();
        }
    }

    private static List<byte[]> redactedArguments(Call call) {
        return IntStream.range(0, call.count())
                .mapToObj(i -> call.isSecret(i) ? "(redacted)" : call.at(i).toString())
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toList();
    }

    private Call prepareCall(Session session, Command command, Requests requests, int request) {
        var next = reusableCall;
        if (next == null) {
            next = new Call(this, () -> nowMs, session, command);
            reusableCall = next;
        }
        next.resetForRequest(session, command, requests, request);
        return next;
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
