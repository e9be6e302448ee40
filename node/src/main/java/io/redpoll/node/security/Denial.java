package io.redpoll.node.security;

import com.google.common.base.Ascii;
import io.redpoll.node.command.Authorization;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Slice;
import java.nio.charset.StandardCharsets;

/// Why a user may not run a command.
///
/// @param deniedObject the command, key or channel, with one character for each byte
/// @param argumentIndex index among the arguments; 0 for the command
public record Denial(Reason reason, String deniedObject, int argumentIndex) {
    /// The reasons, ordered by importance: if several selectors refuse a command, ACL LOG shows the last one of this
    /// list.
    public enum Reason {
        COMMAND,
        DATABASE,
        KEY,
        AUTH,
        CHANNEL;

        /// The name in ACL LOG.
        String nameInAclLog() {
            return Ascii.toLowerCase(name());
        }
    }

    private static final String RULES_CHANGED_PREFIX =
            "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This command"
                    + " is no longer allowed for the following reason: ";

    /// How many bytes of a long name are kept.
    private static final int OBJECT_NAME_BYTES_MAX = 1024;

    static Denial of(Reason reason, Slice name, int argumentIndex) {
        var truncatedName = new Slice().point(name.address(), Math.min(name.length(), OBJECT_NAME_BYTES_MAX));
        return new Denial(reason, new String(truncatedName.toBytes(), StandardCharsets.ISO_8859_1), argumentIndex);
    }

    /// Whether this refusal, from another selector, is more important than the given one.
    boolean takesPrecedenceOver(Denial other) {
        int order = reason.compareTo(other.reason);
        return order > 0 || (order == 0 && argumentIndex > other.argumentIndex);
    }

    /// The error for the client.
    ///
    /// @param userName the user's name, with one character for each byte
    CommandException toClientError(String userName, Authorization.Context context) {
        return CommandException.ofLatin1(
                switch (context) {
                    case LUA -> "ERR ACL failure in script: " + errorText(userName);
                    case EXEC -> RULES_CHANGED_PREFIX + errorTextAfterRuleChange();
                    default -> "NOPERM " + errorText(userName);
                });
    }

    private String errorText(String userName) {
        return switch (reason) {
            case KEY -> "No permissions to access a key";
            case CHANNEL -> "No permissions to access a channel";
            case DATABASE -> "No permissions to access database";
            default -> dryRunExplanation(userName);
        };
    }

    private String errorTextAfterRuleChange() {
        return switch (reason) {
            case KEY -> "no permission to touch the specified keys";
            case CHANNEL -> "no permission to access one of the channels used as arguments";
            case DATABASE -> "no permission";
            default -> "no permission to execute the command or subcommand";
        };
    }

    /// The reply of ACL DRYRUN.
    String dryRunExplanation(String userName) {
        return "User " + userName + " has no permissions to "
                + switch (reason) {
                    case KEY -> "access the '" + deniedObject + "' key";
                    case CHANNEL -> "access the '" + deniedObject + "' channel";
                    case DATABASE -> "access database " + deniedObject;
                    default -> "run the '" + deniedObject + "' command";
                };
    }
}
