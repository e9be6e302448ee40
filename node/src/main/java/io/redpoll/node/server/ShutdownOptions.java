package io.redpoll.node.server;

import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.server.Shutdown.Saving;

/// The options of SHUTDOWN, on a node or a sentinel.
public record ShutdownOptions(Saving saveMode, boolean skipsReplicaWait, boolean isForced, boolean isAbort) {
    /// Throws a syntax error if an option is unknown, or contradicts another one.
    public static ShutdownOptions parse(Call call) {
        var saveMode = Saving.AS_CONFIGURED;
        boolean skipsReplicaWait = false;
        boolean isForced = false;
        boolean isAbort = false;
        var options = call.optionsFrom(1);
        while (options.next()) {
            if (options.is("SAVE") && saveMode != Saving.NO) {
                saveMode = Saving.YES;
            } else if (options.is("NOSAVE") && saveMode != Saving.YES) {
                saveMode = Saving.NO;
            } else if (options.is("NOW")) {
                skipsReplicaWait = true;
            } else if (options.is("FORCE")) {
                isForced = true;
            } else if (options.is("ABORT")) {
                isAbort = true;
            } else {
                throw SYNTAX;
            }
        }
        if (isAbort && (saveMode != Saving.AS_CONFIGURED || skipsReplicaWait || isForced)) {
            throw SYNTAX;
        }
        return new ShutdownOptions(saveMode, skipsReplicaWait, isForced, isAbort);
    }
}
