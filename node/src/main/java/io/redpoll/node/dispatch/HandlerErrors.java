package io.redpoll.node.dispatch;

import io.redpoll.node.command.Command;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.ReplicaFullException;
import io.redpoll.node.store.StoreException;
import io.redpoll.platform.bytes.BufferTooLongException;
import io.redpoll.platform.bytes.TextTooLongException;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Converts the exceptions that command handlers throw to error replies.
public final class HandlerErrors {
    private static final Logger LOG = Logger.getLogger(HandlerErrors.class.getName());

    private HandlerErrors() {}

    /// The error that the caller sees. An unexpected exception is logged, and becomes
    /// [CommandException#INTERNAL_ERROR].
    public static CommandException toErrorReply(Command command, Throwable thrown) {
        return switch (thrown) {
            case CommandException error -> error;
            case StoreException refusal -> CommandException.fromStoreException(refusal);
            case ReplicaFullException full -> CommandException.error(String.valueOf(full.getMessage()));
            case BufferTooLongException _ -> CommandException.REPLY_TOO_LONG;
            case TextTooLongException _ -> CommandException.ARGUMENT_TOO_LONG;
            default -> {
                LOG.log(Level.SEVERE, "Command " + command + " failed because of a bug in Redpoll", thrown);
                yield CommandException.INTERNAL_ERROR;
            }
        };
    }
}
