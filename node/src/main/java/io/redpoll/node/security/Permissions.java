package io.redpoll.node.security;

import com.google.common.base.Ascii;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.config.Dialect;
import io.redpoll.proto.resp.Arguments;
import org.jspecify.annotations.Nullable;

/// What one selector of a user allows. A command must be allowed as a whole by one selector. Immutable.
record Permissions(CommandRules commands, KeyRules keys, ChannelRules channels, DatabaseRules databases) {
    /// The maximum number of rules of one kind. It is limited because each command or login scans the rules, and each
    /// new rule is compared with all others.
    private static final int RULES_PER_KIND_MAX = 1000;

    /// The heap size of this object and its parts, without any rule.
    private static final int OBJECT_OVERHEAD_BYTES = 320;

    static final Permissions NONE =
            new Permissions(CommandRules.NONE, KeyRules.NONE, ChannelRules.NONE, DatabaseRules.EVERYTHING);
    static final Permissions EVERYTHING = new Permissions(
            CommandRules.EVERYTHING, KeyRules.EVERYTHING, ChannelRules.EVERYTHING, DatabaseRules.EVERYTHING);

    /// Whether every command may run on all data.
    boolean allowsEverything() {
        return commands.allowsAll() && keys.allowsAll() && channels.allowsAll() && databases.allowsAll();
    }

    /// Why a command may not run; null if it may.
    ///
    /// @param keyPositions scratch space
    @Nullable
    Denial findDenial(
            Command command, Arguments call, int database, KeyPositions keyPositions, PatternMatcher matcher) {
        if (!matcher.trySpendWork(call.count()) || !commands.allowsCall(command, call)) {
            return new Denial(Denial.Reason.COMMAND, command.name, 0);
        }
        if (!databases.allowsCall(command, call, database)) {
            return databases.denialOf(command, call, database);
        }
        if (!keys.allowsAll() && command.hasKeys()) {
            command.findKeys(call, keyPositions);
            for (int i = 0; i < keyPositions.count(); i++) {
                int argumentIndex = keyPositions.positionOf(i);
                if (!keys.allowsKey(call.at(argumentIndex), keyPositions.accessOf(i), matcher)) {
                    return Denial.of(Denial.Reason.KEY, call.at(argumentIndex), argumentIndex);
                }
            }
        }
        return channels.allowsAll() ? null : findChannelDenial(command, call, matcher);
    }

    private @Nullable Denial findChannelDenial(Command command, Arguments call, PatternMatcher matcher) {
        boolean isPattern = command.name.equals("psubscribe");
        int last = switch (command.name) {
            case "publish", "spublish" -> 1;
            case "subscribe", "ssubscribe", "psubscribe" -> call.count() - 1;
            default -> 0;
        };
        for (int argumentIndex = 1; argumentIndex <= last; argumentIndex++) {
            if (!channels.allowsChannel(call.at(argumentIndex), isPattern, matcher)) {
                return Denial.of(Denial.Reason.CHANNEL, call.at(argumentIndex), argumentIndex);
            }
        }
        return null;
    }

    /// Checks the limit before a user gets another pattern, first argument, selector or password.
    ///
    /// @param ruleCount how many rules of this kind the user already has
    static void requireBelowRuleLimit(int ruleCount) throws RuleException {
        if (ruleCount >= RULES_PER_KIND_MAX) {
            throw new RuleException("A user has " + RULES_PER_KIND_MAX + " rules of a kind at most");
        }
    }

    /// Returns these permissions with one more rule applied.
    ///
    /// @param rule the rule, with one character for each byte
    Permissions withRule(String rule, CommandTable table) throws RuleException {
        if (rule.isEmpty()) {
            throw RuleException.syntaxError();
        }
        return switch (rule.charAt(0)) {
            case '+', '-' -> withCommands(commands.withRule(rule, table));
            case '~', '%' -> withKeys(keys.withRule(rule));
            case '&' -> withChannels(channels.withPattern(rule.substring(1)));
            default -> withKeywordRule(rule);
        };
    }

    private Permissions withKeywordRule(String rule) throws RuleException {
        var word = Ascii.toLowerCase(rule);
        return switch (word) {
            case "allcommands" -> withCommands(CommandRules.EVERYTHING);
            case "nocommands" -> withCommands(CommandRules.NONE);
            case "allkeys" -> withKeys(KeyRules.EVERYTHING);
            case "resetkeys" -> withKeys(KeyRules.NONE);
            case "allchannels" -> withChannels(ChannelRules.EVERYTHING);
            case "resetchannels" -> withChannels(ChannelRules.NONE);
            case "alldbs" -> withDatabases(DatabaseRules.EVERYTHING);
            case "resetdbs" -> withDatabases(DatabaseRules.NONE);
            default -> {
                if (!word.startsWith("db=")) {
                    throw RuleException.syntaxError();
                }
                yield withDatabases(DatabaseRules.parse(word.substring("db=".length())));
            }
        };
    }

    private Permissions withCommands(CommandRules newRules) {
        return new Permissions(newRules, keys, channels, databases);
    }

    private Permissions withKeys(KeyRules newRules) {
        return new Permissions(commands, newRules, channels, databases);
    }

    Permissions withChannels(ChannelRules newRules) {
        return new Permissions(commands, keys, newRules, databases);
    }

    private Permissions withDatabases(DatabaseRules newRules) {
        return new Permissions(commands, keys, channels, newRules);
    }

    /// Checks that a name has no spaces, because spaces separate names in files and commands.
    static void requireValidName(String name) throws RuleException {
        if (name.chars().anyMatch(character -> character == 0 || Character.isWhitespace(character))) {
            throw RuleException.syntaxError();
        }
    }

    /// An estimate of the heap that the permissions take.
    long heapBytes() {
        return OBJECT_OVERHEAD_BYTES
                + commands.heapBytes()
                + keys.heapBytes()
                + channels.heapBytes()
                + databases.heapBytes();
    }

    /// The format of ACL LIST: the rules that create these permissions from [#NONE].
    String format(Dialect dialect) {
        var text = new StringBuilder(keys.toString());
        if (!text.isEmpty()) {
            text.append(' ');
        }
        text.append(channels.allowsAll() ? channels : ("resetchannels " + channels).strip());
        if (!databases.allowsAll() || dialect.has(Behavior.ACL_LIST_SHOWS_ALLDBS)) {
            text.append(' ').append(databases);
        }
        return text.append(' ').append(commands).toString();
    }
}
