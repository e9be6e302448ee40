package io.redpoll.node.server;

import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.server.Shutdown.Saving;

/// The options of SHUTDOWN, on a node or a sentinel.
public record ShutdownOptions(Saving saveMode, boolean skipsReplicaWait, boolean isForced, boolean isAbort) {
    /// Throws a syntax error if an option is unknown, or contradicts another one.
    public static ShutdownOptions parse(Call call) {
        var saving = Saving.AS_CONFIGURED;
        boolean now = false;
        boolean force = false;
        boolean abort = false;
        var options = call.optionsFrom(1);
        while (options.next()) {
            if (options.is("SAVE") && saving != Saving.NO) {
                saving = Saving.YES;
            } else if (options.is("NOSAVE") && saving != Saving.YES) {
                saving = Saving.NO;
            } else if (options.is("NOW")) {
                now = true;
            } else if (options.is("FORCE")) {
                force = true;
            } else if (options.is("ABORT")) {
                abort = true;
            } else {
                throw SYNTAX;
            }
        }
        if (abort && (saving != Saving.AS_CONFIGURED || now || force)) {
            throw SYNTAX;
        }
        return new ShutdownOptions(saving, now, force, abort);
    }
}
