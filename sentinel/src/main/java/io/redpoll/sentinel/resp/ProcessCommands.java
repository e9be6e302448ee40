package io.redpoll.sentinel.resp;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.server.Info;
import io.redpoll.node.server.ShutdownOptions;
import java.util.List;
import java.util.function.Supplier;

/// Commands for the sentinel as a process: INFO, ROLE, SHUTDOWN.
final class ProcessCommands implements Family {
    private final Info infoReporter;
    private final Supplier<List<String>> masterNames;
    private final Runnable shutdownAction;

    /// @param masterNames returns the names of the monitored masters
    ProcessCommands(Info infoReporter, Supplier<List<String>> masterNames, Runnable shutdownAction) {
        this.infoReporter = infoReporter;
        this.masterNames = masterNames;
        this.shutdownAction = shutdownAction;
    }

    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command infoCommand = runs("info [section [section ...]]", LOADING, STALE)
            .does("Returns information about the sentinel and its masters.")
            .since("2.8.4", "O(N) where N is the number of masters")
            .by(this::info);

    /// Replies with text, a line `name:value` for each fact.
    void info(Call call) {
        infoReporter.replyWithRequestedSections(call);
    }

    final Command role = runs("role", NOSCRIPT, LOADING, STALE, FAST)
            .does("Returns the role (sentinel) and the names of the monitored masters.")
            .since("2.8.12", "O(N) where N is the number of masters")
            .by(this::role);

    /// Replies with `sentinel` and an array of names.
    void role(Call call) {
        var names = masterNames.get();
        call.reply().array(2);
        call.reply().bulk("sentinel");
        call.reply().array(names.size());
        names.forEach(name -> call.reply().bulk(name));
    }

    final Command shutdownCommand = runs(
                    "shutdown [NOSAVE|SAVE] [NOW] [FORCE] [ABORT]", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Stops the sentinel.")
            .since("2.8.4", "O(1)")
            .by(this::shutdown);

    /// Sends no reply, because the connection ends with the process. ABORT always fails, because a sentinel stops at
    /// once.
    void shutdown(Call call) {
        if (ShutdownOptions.parse(call).isAbort()) {
            throw CommandException.NO_SHUTDOWN_IN_PROGRESS;
        }
        call.session().beginWait(() -> {});
        shutdownAction.run();
    }
}
