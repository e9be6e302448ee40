package io.redpoll.node.security;

import com.google.common.base.Ascii;
import io.redpoll.node.command.Category;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Flag;
import io.redpoll.node.config.ConfigWords;
import io.redpoll.proto.resp.Arguments;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The commands that a user may run: the result of rules such as `+@read -keys +config|get`. Immutable.
///
/// Each rule is applied to the whole command table at once, so that a check is one lookup by the command's id.
final class CommandRules {
    private static final String ALL_CATEGORY = "@all";

    /// The heap size of a string in a collection, without its text.
    private static final long STRING_OVERHEAD_BYTES = 56;

    static final CommandRules NONE =
            new CommandRules(false, new BitSet(), Map.of(), List.of(new Rule("-" + ALL_CATEGORY)));
    static final CommandRules EVERYTHING =
            new CommandRules(true, new BitSet(), Map.of(), List.of(new Rule("+" + ALL_CATEGORY)));

    /// @param heapBytes its heap size, kept so that later rules need not scan a long text again
    private record Rule(String text, long heapBytes) {
        Rule(String text) {
            this(text, heapBytesOf(text));
        }
    }

    private final boolean allowsAll;
    private final long heapBytes;

    /// The ids of the allowed commands; not used if all are allowed.
    private final BitSet allowedCommandIds;

    /// The first arguments for which a command is allowed, by the command's id.
    private final Map<Integer, List<String>> allowedFirstArguments;

    /// A short list of rules that produces these permissions. The first rule is `+@all` or `-@all`.
    private final List<Rule> rules;

    private CommandRules(
            boolean allowsAll,
            BitSet allowedCommandIds,
            Map<Integer, List<String>> allowedFirstArguments,
            List<Rule> rules) {
        this.allowsAll = allowsAll;
        this.allowedCommandIds = allowedCommandIds;
        this.allowedFirstArguments = allowedFirstArguments;
        this.rules = rules;
        this.heapBytes = rules.stream().mapToLong(Rule::heapBytes).sum();
    }

    boolean allowsAll() {
        return allowsAll;
    }

    /// Whether the command may run. The commands that a client needs to log in are always allowed.
    boolean allowsCall(Command command, Arguments call) {
        if (allowsWithAnyArguments(command)) {
            return true;
        }
        var firstArguments = allowedFirstArguments.get(command.id());
        return firstArguments != null
                && call.count() > 1
                && firstArguments.stream().anyMatch(word -> call.at(1).is(word));
    }

    /// Whether a command is allowed with any arguments.
    boolean allowsWithAnyArguments(Command command) {
        return allowsAll || command.has(Flag.NO_AUTH) || allowedCommandIds.get(command.id());
    }

    /// Returns these rules with one more rule applied.
    ///
    /// @param rule a plus or a minus, then the name of a command, of a subcommand or of a category
    CommandRules withRule(String rule, CommandTable table) throws RuleException {
        boolean isAllowRule = rule.charAt(0) == '+';
        var name = Ascii.toLowerCase(rule.substring(1));
        if (name.equals(ALL_CATEGORY)) {
            return isAllowRule ? EVERYTHING : NONE;
        }
        var newAllowedIds = new BitSet();
        if (allowsAll) {
            newAllowedIds.set(0, table.allCommands().size());
        } else {
            newAllowedIds.or(allowedCommandIds);
        }
        var firstArguments = new HashMap<>(allowedFirstArguments);
        var category = findCategory(name);
        var command = table.find(name);
        if (category != null) {
            table.allCommands().stream()
                    .filter(member -> member.categories().contains(category))
                    .forEach(member -> setAllowed(member, isAllowRule, newAllowedIds, firstArguments));
        } else if (command != null) {
            setAllowed(command, isAllowRule, newAllowedIds, firstArguments);
            command.subcommands()
                    .forEach(subcommand -> setAllowed(subcommand, isAllowRule, newAllowedIds, firstArguments));
        } else if (AbsentCommands.contains(name, table)) {
            Permissions.requireBelowRuleLimit(rules.size()); // the rule has no effect here, but is listed
        } else {
            allowFirstArgument(name, isAllowRule, table, firstArguments);
            // Rules that a later one has revoked count, too, because they are saved and loaded again.
            var addedRule = "+" + name;
            var otherFirstArgumentRules =
                    rules.stream().filter(known -> known.text.contains("|") && !known.text.equals(addedRule));
            Permissions.requireBelowRuleLimit((int) otherFirstArgumentRules.count());
        }
        var newRules = rulesWith((isAllowRule ? "+" : "-") + name);
        // The first rule is about all commands.
        boolean allowsEveryCommand = newRules.stream().allMatch(known -> known.text.startsWith("+"));
        return new CommandRules(allowsEveryCommand, newAllowedIds, Map.copyOf(firstArguments), newRules);
    }

    private static void setAllowed(
            Command command, boolean isAllowRule, BitSet allowedIds, Map<Integer, List<String>> firstArguments) {
        allowedIds.set(command.id(), isAllowRule);
        firstArguments.remove(command.id());
    }

    private static @Nullable Category findCategory(String name) {
        for (var category : Category.values()) {
            if (name.equals("@" + category.protocolName())) {
                return category;
            }
        }
        return null;
    }

    /// Allows a command without subcommands for one first argument, as in `+select|0`.
    private static void allowFirstArgument(
            String name, boolean isAllowRule, CommandTable table, Map<Integer, List<String>> firstArguments)
            throws RuleException {
        int separatorIndex = name.indexOf('|');
        var command = separatorIndex < 0 ? null : table.find(name.substring(0, separatorIndex));
        if (command == null || !isAllowRule) {
            throw new RuleException(RuleException.UNKNOWN_COMMAND_MESSAGE);
        }
        int secondSeparatorIndex = name.indexOf('|', separatorIndex + 1);
        if (secondSeparatorIndex > 0 && table.find(name.substring(0, secondSeparatorIndex)) != null) {
            throw new RuleException("Allowing first-arg of a subcommand is not supported");
        }
        if (secondSeparatorIndex > 0 || command.hasSubcommands()) {
            throw new RuleException(RuleException.UNKNOWN_COMMAND_MESSAGE);
        }
        if (separatorIndex == name.length() - 1) {
            throw RuleException.syntaxError();
        }
        var argument = name.substring(separatorIndex + 1);
        Permissions.requireValidName(argument);
        var allowedArguments = new ArrayList<>(firstArguments.getOrDefault(command.id(), List.of()));
        if (!allowedArguments.contains(argument)) {
            allowedArguments.add(argument);
            firstArguments.put(command.id(), allowedArguments);
        }
    }

    /// Returns the list of rules with one more rule. The new rule replaces earlier rules for the same name and for its
    /// subcommands.
    private List<Rule> rulesWith(String rule) {
        var name = rule.substring(1);
        var newRules = new ArrayList<Rule>();
        for (var earlierRule : rules) {
            boolean isReplaced = earlierRule.text.startsWith(name, 1)
                    && (earlierRule.text.length() == rule.length() || earlierRule.text.charAt(rule.length()) == '|');
            if (!isReplaced) {
                newRules.add(earlierRule);
            }
        }
        newRules.add(new Rule(rule));
        return List.copyOf(newRules);
    }

    /// An estimate of the heap that the rules take.
    long heapBytes() {
        return heapBytes;
    }

    /// A rule for a first argument is also in [#allowedFirstArguments].
    private static long heapBytesOf(String rule) {
        long bytes = STRING_OVERHEAD_BYTES + rule.length();
        return rule.contains("|") ? 3 * bytes + 2 * ConfigWords.escapeOverheadCharsMax(rule) : bytes;
    }

    /// The format of ACL LIST.
    @Override
    public String toString() {
        return rules.stream().map(Rule::text).collect(Collectors.joining(" "));
    }
}
