package io.redpoll.node.security;

import com.google.common.base.Ascii;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// The keys that a user may read and write: the result of rules such as `~cache:* %R~config:*`. Immutable.
final class KeyRules {
    static final KeyRules NONE = new KeyRules(false, List.of());
    static final KeyRules EVERYTHING = new KeyRules(true, List.of());

    private static final String PATTERN_AFTER_ALLKEYS_ERROR =
            "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid"
                    + " and does not have any effect. Try 'resetkeys' to start with an empty list of patterns";

    private record Rule(GlobPattern pattern, boolean allowsRead, boolean allowsWrite) {
        @Override
        public String toString() {
            return (allowsRead && allowsWrite ? "~" : allowsRead ? "%R~" : "%W~") + pattern.text;
        }
    }

    private final boolean allowsAll;
    private final long heapBytes;
    private final List<Rule> rules;

    private KeyRules(boolean allowsAll, List<Rule> rules) {
        this.allowsAll = allowsAll;
        this.rules = rules;
        this.heapBytes =
                rules.stream().mapToLong(rule -> rule.pattern.heapBytes()).sum();
    }

    boolean allowsAll() {
        return allowsAll;
    }

    /// Whether every key may be read.
    boolean allowsReadingAll() {
        return allowsAll || rules.stream().anyMatch(rule -> rule.allowsRead && rule.pattern.text.equals("*"));
    }

    /// Whether a command may access the key in this way. Any permission for the key is enough to check whether it
    /// exists.
    boolean allowsKey(Slice key, KeyAccess access, PatternMatcher matcher) {
        if (allowsAll || access == KeyAccess.NAMES) {
            return true;
        }
        boolean reads = access.readsData();
        boolean writes = access.changesData();
        for (var rule : rules) {
            if (matcher.matches(rule.pattern, key) && (rule.allowsRead || !reads) && (rule.allowsWrite || !writes)) {
                return true;
            }
        }
        return false;
    }

    /// Returns these rules with one more rule: `~pattern`, `%R~pattern`, `%W~pattern` or `%RW~pattern`.
    KeyRules withRule(String rule) throws RuleException {
        int tildeIndex = rule.indexOf('~');
        if (tildeIndex < 0) {
            return withRule(rule + "~"); // the pattern is empty
        }
        var accessLetters =
                rule.startsWith("%") && tildeIndex > 0 ? Ascii.toUpperCase(rule.substring(1, tildeIndex)) : "";
        if (tildeIndex > 0 && !accessLetters.matches("R|W|RW|WR")) {
            throw RuleException.syntaxError();
        }
        boolean reads = tildeIndex == 0 || accessLetters.contains("R");
        boolean writes = tildeIndex == 0 || accessLetters.contains("W");
        var pattern = rule.substring(tildeIndex + 1);
        if (reads && writes && pattern.equals("*")) {
            return EVERYTHING;
        }
        if (allowsAll) {
            throw new RuleException(PATTERN_AFTER_ALLKEYS_ERROR);
        }
        Permissions.requireValidName(pattern);
        var newRules = new ArrayList<Rule>();
        boolean hasPatternAlready = false;
        for (var existingRule : rules) {
            boolean hasSamePattern = existingRule.pattern.text.equals(pattern);
            hasPatternAlready |= hasSamePattern;
            newRules.add(
                    hasSamePattern
                            ? new Rule(
                                    existingRule.pattern,
                                    existingRule.allowsRead || reads,
                                    existingRule.allowsWrite || writes)
                            : existingRule);
        }
        if (!hasPatternAlready) {
            Permissions.requireBelowRuleLimit(newRules.size());
            newRules.add(new Rule(new GlobPattern(pattern), reads, writes));
        }
        // `%R~*` and `%W~*` together are saved as `~*`, after which no other pattern can be loaded.
        boolean allowsEveryKey = newRules.stream()
                .anyMatch(each -> each.allowsRead && each.allowsWrite && each.pattern.text.equals("*"));
        return allowsEveryKey ? EVERYTHING : new KeyRules(false, List.copyOf(newRules));
    }

    /// An estimate of the heap that the rules take.
    long heapBytes() {
        return heapBytes;
    }

    /// The format of ACL LIST; empty if there are no keys.
    @Override
    public String toString() {
        return allowsAll ? "~*" : rules.stream().map(Rule::toString).collect(Collectors.joining(" "));
    }
}
