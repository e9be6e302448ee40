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
        int tilde = rule.indexOf('~');
        var kinds = rule.startsWith("%") && tilde > 0 ? Ascii.toUpperCase(rule.substring(1, tilde)) : "";
        if (tilde < 0 || (tilde > 0 && !kinds.matches("R|W|RW|WR"))) {
            throw RuleException.syntaxError();
        }
        boolean reads = tilde == 0 || kinds.contains("R");
        boolean writes = tilde == 0 || kinds.contains("W");
        var pattern = rule.substring(tilde + 1);
        if (reads && writes && pattern.equals("*")) {
            return EVERYTHING;
        }
        if (allowsAll) {
            throw new RuleException(PATTERN_AFTER_ALLKEYS_ERROR);
        }
        Permissions.requireValidName(pattern);
        var next = new ArrayList<Rule>();
        boolean isKnown = false;
        for (var known : rules) {
            boolean isSame = known.pattern.text.equals(pattern);
            isKnown |= isSame;
            next.add(isSame ? new Rule(known.pattern, known.allowsRead || reads, known.allowsWrite || writes) : known);
        }
        if (!isKnown) {
            Permissions.requireBelowRuleLimit(next.size());
            next.add(new Rule(new GlobPattern(pattern), reads, writes));
        }
        // `%R~*` and `%W~*` together are saved as `~*`, after which no other pattern can be loaded.
        boolean isAll =
                next.stream().anyMatch(each -> each.allowsRead && each.allowsWrite && each.pattern.text.equals("*"));
        return isAll ? EVERYTHING : new KeyRules(false, List.copyOf(next));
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
