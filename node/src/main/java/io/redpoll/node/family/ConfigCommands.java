package io.redpoll.node.family;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.STALE;
import static io.redpoll.node.error.CommandException.SYNTAX;

import com.google.common.base.Ascii;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.Config.Assignment;
import io.redpoll.node.config.ConfigException;
import io.redpoll.node.config.EventClasses;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.LosslessUtf8;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Set;
import java.util.TreeMap;

/// Shows, changes and saves the settings while the process runs.
public final class ConfigCommands implements Family {
    /// The cost of comparing a pattern with the names of all directives, in steps of [Call#expectWork(long)].
    private static final int STEPS_PER_PATTERN = 100;

    private static final int STEPS_PER_PATTERN_BYTE = 25;

    /// A change of these may wait for the disk, or for the lookup of a sentinel's name.
    private static final Set<String> WAITING_DIRECTIVES =
            Set.of("appendonly", "bind", "cluster-announce-ip", "replica-announce-ip");

    private final Config nodeConfig;
    private final Runnable resetStatistics;

    /// @param resetStatistics resets the counters that INFO shows
    public ConfigCommands(Config nodeConfig, Runnable resetStatistics) {
        this.nodeConfig = nodeConfig;
        this.resetStatistics = resetStatistics;
    }

    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command config = declareContainer("config")
            .does("Commands for the configuration.")
            .since("2.0.0", "Depends on the subcommand.")
            .asContainer();

    final Command configGet = runs("config|get parameter [parameter ...]", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Returns the values of directives, by name or pattern.")
            .since("2.0.0", "O(N) where N is the number of directives")
            .by(this::configGet);

    /// Replies with a map from name to value; empty if nothing matches.
    void configGet(Call call) {
        long workSteps = 0;
        for (int i = 2; i < call.count(); i++) {
            workSteps += STEPS_PER_PATTERN
                    + (long) STEPS_PER_PATTERN_BYTE * call.at(i).length();
        }
        call.expectWork(workSteps);
        var matchingSettings = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
        for (int i = 2; i < call.count(); i++) {
            nodeConfig.collectMatching(call.at(i), matchingSettings);
        }
        if (!call.dialect().has(Behavior.ALL_EVENTS_FLAG_NEEDS_ARRAYS)) {
            matchingSettings.computeIfPresent(
                    "notify-keyspace-events", (_, letters) -> EventClasses.abbreviateWithoutArrays(letters));
        }
        call.reply().map(matchingSettings.size());
        matchingSettings.forEach((name, value) -> {
            call.reply().bulk(name);
            call.reply().bulk(LosslessUtf8.encode(value));
        });
    }

    final Command configSet = runs("config|set parameter value [parameter value ...]", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Changes directives, all or none.")
            .since("2.0.0", "O(N) where N is the number of directives")
            .tips("request_policy:all_nodes", "response_policy:all_succeeded")
            .by(this::configSet);

    /// Replies with OK when all settings have been applied; otherwise with an error, and nothing has changed.
    void configSet(Call call) {
        if (call.count() % 2 != 0) {
            throw SYNTAX;
        }
        call.requireArgumentsFitHeap(2);
        var assignments = new ArrayList<Assignment>();
        for (int i = 2; i < call.count(); i += 2) {
            var name = call.at(i).toString();
            var value = call.at(i + 1).toString();
            if (Config.isSecret(name)) {
                call.markSecret(i + 1);
                value = LosslessUtf8.decode(call.at(i + 1).toBytes()); // a password may have any bytes
            }
            assignments.add(new Assignment(name, value));
        }
        if (assignments.stream()
                .anyMatch(assignment -> WAITING_DIRECTIVES.contains(Ascii.toLowerCase(assignment.name())))) {
            call.expectWork(Long.MAX_VALUE);
        }
        try {
            nodeConfig.applyConfigSet(assignments);
        } catch (ConfigException e) {
            throw CommandException.error(e.reason());
        }
        call.reply().ok();
    }

    final Command configRewrite = runs("config|rewrite", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Writes the settings into the configuration file.")
            .since("2.8.0", "O(N) where N is the number of lines in the file")
            .tips("request_policy:all_nodes", "response_policy:all_succeeded")
            .by(this::configRewrite);

    /// Replies with OK when the file is on disk; an error if there is none or it cannot be written.
    void configRewrite(Call call) {
        call.expectWork(Long.MAX_VALUE); // it waits for the disk
        try {
            nodeConfig.rewrite();
        } catch (ConfigException e) {
            throw CommandException.error(e.reason());
        } catch (IOException e) {
            throw CommandException.error("Rewriting config file: " + e.getMessage());
        }
        call.reply().ok();
    }

    final Command configResetstat = runs("config|resetstat", ADMIN, NOSCRIPT, LOADING, STALE)
            .does("Resets the statistics of INFO.")
            .since("2.0.0", "O(1)")
            .tips("request_policy:all_nodes", "response_policy:all_succeeded")
            .by(this::configResetstat);

    /// Replies with OK.
    void configResetstat(Call call) {
        resetStatistics.run();
        call.reply().ok();
    }

    final Command configHelp = runs("config|help", LOADING, STALE)
            .does(CommandHelp.HELP_SUMMARY)
            .since("5.0.0", "O(1)")
            .by(CommandHelp::replyWithHelp);
}
