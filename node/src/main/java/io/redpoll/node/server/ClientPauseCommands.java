package io.redpoll.node.server;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.dispatch.Pauses;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.time.MonotonicClock;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// CLIENT PAUSE and CLIENT UNPAUSE: hold back the commands of all clients, or only writes.
public final class ClientPauseCommands implements Family {
    /// How often to check whether a pause has ended, because a shorter pause may have replaced it.
    private static final long PAUSE_END_CHECK_PERIOD_MS = 100;

    private final Pauses pauses;
    private final MonotonicClock clock;
    private final ScheduledExecutorService timer;

    /// Whether a check for the end of the pause is scheduled.
    private boolean isPauseEndCheckScheduled;

    /// @param timer ends a pause when it times out
    public ClientPauseCommands(Pauses pauses, MonotonicClock clock, ScheduledExecutorService timer) {
        this.pauses = pauses;
        this.clock = clock;
        this.timer = timer;
    }

    @Override
    public Group group() {
        return Group.CONNECTION;
    }

    final Command clientPause = runs("client|pause timeout:integer [WRITE|ALL]", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Pauses the commands of clients for a time.")
            .since("3.0.0", "O(1)")
            .by(this::clientPause);

    /// Replies with OK. From then on commands wait, CLIENT UNPAUSE included; with WRITE only those that may write. No
    /// key expires or is evicted meanwhile. An existing pause that is longer or stricter stays as it is.
    void clientPause(Call call) {
        if (call.count() > 4 && !call.dialect().has(Behavior.CLIENT_IGNORES_EXTRA_ARGUMENTS)) {
            throw CommandException.error(
                    "unknown subcommand or wrong number of arguments for '" + call.at(1) + "'. Try CLIENT HELP.");
        }
        boolean pausesAllCommands = call.count() != 4 || call.at(3).is("ALL");
        if (!pausesAllCommands && !call.at(3).is("WRITE")) {
            throw CommandException.error("CLIENT PAUSE mode must be WRITE or ALL");
        }
        long pauseDurationMs = call.timeoutMsAt(2);
        pauses.pauseClients(pauseDurationMs, pausesAllCommands, clock.nowNs());
        schedulePauseEndCheck(pauseDurationMs);
        call.reply().ok();
    }

    /// Schedules a check for the end of the pause, unless one is already scheduled. One timer task serves all pauses.
    private synchronized void schedulePauseEndCheck(long remainingPauseMs) {
        if (!isPauseEndCheckScheduled) {
            isPauseEndCheckScheduled = true;
            timer.schedule(
                    this::endPauseIfDue, Math.min(remainingPauseMs, PAUSE_END_CHECK_PERIOD_MS), TimeUnit.MILLISECONDS);
        }
    }

    private synchronized void endPauseIfDue() {
        isPauseEndCheckScheduled = false;
        long remainingPauseMs = pauses.endClientPauseIfDue(clock.nowNs());
        if (remainingPauseMs > 0) {
            schedulePauseEndCheck(remainingPauseMs);
        }
    }

    final Command clientUnpause = runs("client|unpause", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Ends CLIENT PAUSE.")
            .since("6.2.0", "O(N) where N is the number of clients held back")
            .by(this::clientUnpause);

    /// Replies with OK, even if there was no pause.
    void clientUnpause(Call call) {
        pauses.unpauseClients();
        call.reply().ok();
    }
}
