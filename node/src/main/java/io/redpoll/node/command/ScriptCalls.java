package io.redpoll.node.command;

import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;

/// Runs the commands of a script. Used by the thread that runs the script, until its body returns.
public interface ScriptCalls {
    /// What a script may do.
    ///
    /// @param isReadOnlyCommand whether a read-only command runs the script (EVAL_RO, FCALL_RO)
    /// @param locksAllSlots whether the script holds the locks of all slots, not only those of its declared keys
    /// @param scriptVariables the variables that outlive the script
    record Bounds(ScriptFlags flags, boolean isReadOnlyCommand, boolean locksAllSlots, Variables scriptVariables) {
        /// Whether its writes are refused.
        public boolean isReadOnly() {
            return isReadOnlyCommand || flags.noWrites();
        }

        /// Whether it may write although memory is short.
        public boolean allowsOom() {
            return flags.areFlagsDeclared() && flags.allowOom();
        }
    }

    /// The variables that a library of functions keeps between calls.
    interface Variables {
        /// Whether the running script has certainly not changed them. May be slow.
        boolean areUnchanged();
    }

    /// Runs a command; its reply is in [#commandReply()] until the next one.
    ///
    /// @throws CommandException the command's error, or the reason why a script may not run it
    /// @throws UndeclaredKeyException if its keys are not locked, and the script [may
    ///     restart][#mayRestartScript()]
    void run(Slice[] arguments, int argumentCount);

    /// Whether the user that runs the script may run a command.
    ///
    /// @throws CommandException if there is no such command, or not with this many arguments
    boolean isCommandPermitted(Slice[] arguments, int argumentCount);

    /// The last command's reply. The writer's protocol version decides the format of replies; it is RESP2 when a script
    /// begins.
    RespWriter commandReply();

    /// Sets whether the following commands go to the journal, and so to the append-only file and to replicas. This is
    /// on when a script begins.
    void setWritesReplicated(boolean isReplicated);

    /// Makes all further writes of the script fail, so that it can be killed. Safe for any thread.
    ///
    /// @return false, without any effect, if a write has begun
    boolean tryForbidWrites();

    /// Whether the script can be aborted and run again without doing anything twice.
    boolean mayRestartScript();

    /// Whether all commands so far used declared keys only.
    boolean usedOnlyDeclaredKeys();

    /// When the script began, by `System.nanoTime()`.
    long startedAtNs();

    /// Nanoseconds since the script began, including the time of its commands so far.
    long elapsedNs();
}
