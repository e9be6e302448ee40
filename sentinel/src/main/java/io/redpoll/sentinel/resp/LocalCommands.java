package io.redpoll.sentinel.resp;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.PUBSUB;

import com.google.common.base.Ascii;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.config.ConfigException;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Glob;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.sentinel.config.LocalSettings;
import io.redpoll.sentinel.config.SentinelConfig;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.script.ScriptQueue;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;

/// The commands that concern only the sentinel that receives them: its settings, its file and its scripts.
final class LocalCommands implements Family {
    private static final String HELLO_CHANNEL = "__sentinel__:hello";

    private final SentinelConfig configuration;
    private final LocalSettings settings;
    private final ScriptQueue scriptQueue;
    private final AnnouncedHosts announcedHosts;
    private final Events events;

    LocalCommands(SentinelConfig configuration, ScriptQueue scriptQueue, AnnouncedHosts announcedHosts, Events events) {
        this.configuration = configuration;
        this.settings = configuration.localSettings();
        this.scriptQueue = scriptQueue;
        this.announcedHosts = announcedHosts;
        this.events = events;
    }

    @Override
    public Group group() {
        return Group.SENTINEL;
    }

    final Command config = runs("sentinel|config <GET|SET> argument [argument ...]", ADMIN)
            .does("Shows or changes the settings of this sentinel itself.")
            .since("6.2.0", "O(N) where N is the number of settings")
            .arity(-4)
            .by(this::config);

    /// GET replies with a map of the settings whose names match a pattern. SET replies with OK.
    void config(Call call) {
        if (call.at(2).is("GET")) {
            configGet(call);
        } else if (call.at(2).is("SET") && call.count() > 4) {
            configSet(call);
        } else {
            throw CommandException.error("Only SENTINEL CONFIG GET <param> [<param> <param> ...] / SET <param> <value>"
                    + " [<param> <value> ...] are supported.");
        }
    }

    private void configGet(Call call) {
        var parameters = settings.configValuesByName();
        var matchingParameters = new Fields();
        for (int i = 3; i < call.count(); i++) {
            for (var parameter : parameters.entrySet()) {
                if (Glob.matches(call.at(i), call.scratch(parameter.getKey()), true)) {
                    matchingParameters.with(parameter.getKey(), parameter.getValue());
                }
            }
        }
        matchingParameters.writeTo(call.reply());
    }

    private void configSet(Call call) {
        call.markSecretFrom(4);
        var changes = parseChanges(call);
        DeferredWork.runInBackgroundAndReply(call, () -> {
            applyChanges(changes);
            return RespWriter::ok;
        });
    }

    private void applyChanges(Map<String, String> changes) {
        var previousParameters = settings.configValuesByName();
        try {
            settings.set(changes);
        } catch (ConfigException invalid) {
            throw CommandException.error(invalid.reason());
        }
        announcedHosts.updateResolvers();
        changes.forEach((name, value) -> {
            if (name.matches("announce-(ip|port)")
                    && !value.equals(previousParameters.get(name))
                    && !configuration.configuredPeers().isEmpty()) {
                events.logNotice("The new " + name + " takes effect when this sentinel is restarted");
            }
        });
        try {
            configuration.configRewrite().writeFile();
        } catch (IOException e) {
            events.logNotice(
                    "The settings of SENTINEL CONFIG SET are lost at the next start: cannot write " + ErrorText.of(e));
        }
    }

    private Map<String, String> parseChanges(Call call) {
        var knownParameters = settings.configValuesByName();
        var changes = new LinkedHashMap<String, String>();
        for (int i = 3; i < call.count(); i += 2) {
            var name = Ascii.toLowerCase(call.at(i).toString());
            if (!knownParameters.containsKey(name)) {
                throw CommandException.error("Invalid argument '" + call.at(i) + "' to SENTINEL CONFIG SET");
            }
            if (i + 1 == call.count()) {
                throw CommandException.error("Missing argument '" + name + "' value");
            }
            if (changes.put(name, call.at(i + 1).toString()) != null) {
                throw CommandException.error("Duplicate argument '" + name + "' to SENTINEL CONFIG SET");
            }
        }
        return changes;
    }

    final Command flushconfig = runs("sentinel|flushconfig", ADMIN)
            .does("Rewrites the configuration file.")
            .since("2.8.4", "O(N) where N is the number of masters")
            .by(this::flushconfig);

    /// Replies with OK when the file is on disk.
    void flushconfig(Call call) {
        DeferredWork.runInBackgroundAndReply(call, () -> {
            try {
                configuration.configRewrite().writeFile();
            } catch (IOException e) {
                throw CommandException.error("Failed to save config file: " + ErrorText.of(e));
            }
            return RespWriter::ok;
        });
    }

    final Command pendingScripts = runs("sentinel|pending-scripts", ADMIN)
            .does("Lists the scripts that are running or waiting.")
            .since("2.8.4", "O(N) where N is the number of scripts")
            .by(this::pendingScripts);

    /// Replies with an array of maps.
    void pendingScripts(Call call) {
        var pending = scriptQueue.pendingScripts();
        var reply = call.reply();
        reply.array(pending.size());
        for (var script : pending) {
            reply.map(5);
            reply.bulk("argv");
            reply.array(script.arguments().size());
            script.arguments().forEach(reply::bulk);
            reply.bulk("flags");
            reply.bulk(script.isRunning() ? "running" : "scheduled");
            reply.bulk("pid");
            reply.bulk(Long.toString(script.pid()));
            reply.bulk(script.isRunning() ? "run-time" : "run-delay");
            reply.bulk(Long.toString(script.runOrWaitMs()));
            reply.bulk("retry-num");
            reply.bulk(Integer.toString(script.runCount()));
        }
    }

    final Command publish = runs("publish channel message", PUBSUB, FAST)
            .does("Accepts a hello message. Subscribers get only the events of the sentinel itself.")
            .since("2.8.4", "O(1)")
            .by(this::publish);

    /// Replies with 1. The message is not used, because sentinels find each other through their masters.
    void publish(Call call) {
        if (!call.at(1).toString().equals(HELLO_CHANNEL)) {
            throw CommandException.error("Only HELLO messages are accepted by Sentinel instances.");
        }
        call.reply().integer(1);
    }
}
