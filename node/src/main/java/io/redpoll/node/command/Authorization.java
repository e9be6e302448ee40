package io.redpoll.node.command;

import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.User;
import org.jspecify.annotations.Nullable;

/// Checks a call against the permissions of its session's user. The arity of the call must have been checked.
public final class Authorization {
    /// How a command was received.
    public enum Context {
        TOPLEVEL,

        /// Queued after MULTI, not run yet.
        MULTI,

        /// After MULTI, when EXEC runs it.
        EXEC,

        LUA
    }

    /// A user whose rules decide about each call. Any other user must be [unrestricted][User#isUnrestricted()].
    public interface UserWithRules extends User {
        /// See [Authorization#permissionError(Call, Context)].
        @Nullable
        CommandException permissionError(Call call, Context context);

        /// See [Authorization#mayRun(Call)].
        boolean mayRun(Call call);

        /// See [Authorization#mayReadEveryKey(Call)].
        boolean mayReadEveryKey(Call call);
    }

    private Authorization() {}

    /// Why the user may not run a command with these arguments; null if the user may. A refusal is noted in the ACL
    /// log.
    public static @Nullable CommandException permissionError(Call call, Context context) {
        var user = call.session().user();
        if (user.isUnrestricted()) {
            return null;
        }
        return user instanceof UserWithRules rules
                ? rules.permissionError(call, context)
                : CommandException.INTERNAL_ERROR;
    }

    /// Whether the user may run a command with these arguments. A refusal is not logged.
    public static boolean mayRun(Call call) {
        var user = call.session().user();
        return user instanceof UserWithRules rules ? rules.mayRun(call) : user.isUnrestricted();
    }

    /// Whether the user may run the command even if it reads keys that are not among its arguments.
    public static boolean mayReadEveryKey(Call call) {
        var user = call.session().user();
        return user instanceof UserWithRules rules ? rules.mayReadEveryKey(call) : user.isUnrestricted();
    }
}
