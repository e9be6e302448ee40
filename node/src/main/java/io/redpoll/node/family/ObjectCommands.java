package io.redpoll.node.family;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Category;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import java.util.function.BooleanSupplier;

/// OBJECT: the encoding of a key's value, and how often or when the key was used.
public final class ObjectCommands implements Family {
    private final BooleanSupplier isLfuPolicy;

    /// @param isLfuPolicy whether the eviction policy counts how often keys are used
    public ObjectCommands(BooleanSupplier isLfuPolicy) {
        this.isLfuPolicy = isLfuPolicy;
    }

    final Command object = declareContainer("object")
            .does("Commands about the internal representation of values.")
            .since("2.2.3", "Depends on the subcommand.")
            .asContainer();

    final Command objectEncoding = reads("object|encoding key")
            .does("Returns the encoding of a key's value.")
            .since("2.2.3", "O(1)")
            .tips("nondeterministic_output")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::objectEncoding);

    /// Replies with Redis's name of the encoding, nil if there is no key.
    void objectEncoding(Call call) {
        var encoding = call.keys().encodingName(call.at(2));
        if (encoding == null) {
            call.reply().nil();
        } else {
            call.reply().bulk(encoding);
        }
    }

    final Command objectRefcount = reads("object|refcount key")
            .does("Returns the reference count of a key's value.")
            .since("2.2.3", "O(1)")
            .tips("nondeterministic_output")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::objectRefcount);

    /// Replies with 1, because values are never shared here; nil if there is no key.
    void objectRefcount(Call call) {
        replyIntegerOrNil(call, call.keys().encodingName(call.at(2)) == null ? -1 : 1);
    }

    final Command objectIdletime = reads("object|idletime key")
            .does("Returns the seconds since the last access to a key.")
            .since("2.2.3", "O(1)")
            .tips("nondeterministic_output")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::objectIdletime);

    /// Replies with whole seconds, nil if there is no key.
    void objectIdletime(Call call) {
        long idleSeconds = call.keys().idleSeconds(call.at(2));
        if (idleSeconds >= 0 && isLfuPolicy.getAsBoolean()) {
            throw CommandException.LFU_POLICY_SELECTED;
        }
        replyIntegerOrNil(call, idleSeconds);
    }

    final Command objectFreq = reads("object|freq key")
            .does("Returns the logarithmic access counter of a key.")
            .since("4.0.0", "O(1)")
            .tips("nondeterministic_output")
            .keyAccess(KeyAccess.LOOKS)
            .by(this::objectFreq);

    /// Replies with a number from 0 to 255, nil if there is no key.
    void objectFreq(Call call) {
        int lfuCounter = call.keys().lfuCounter(call.at(2));
        if (lfuCounter >= 0 && !isLfuPolicy.getAsBoolean()) {
            throw CommandException.LFU_POLICY_NOT_SELECTED;
        }
        replyIntegerOrNil(call, lfuCounter);
    }

    private static void replyIntegerOrNil(Call call, long value) {
        if (value < 0) {
            call.reply().nil();
        } else {
            call.reply().integer(value);
        }
    }

    final Command objectHelp = runs("object|help", LOADING, STALE)
            .does(CommandHelp.HELP_SUMMARY)
            .since("6.2.0", "O(1)")
            .extraCategories(Category.KEYSPACE)
            .by(CommandHelp::replyWithHelp);
}
