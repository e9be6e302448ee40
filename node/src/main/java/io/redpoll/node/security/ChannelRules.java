package io.redpoll.node.security;

import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/// The channels that a user may publish and subscribe to: the result of rules such as `&news:*`. Immutable.
final class ChannelRules {
    static final ChannelRules NONE = new ChannelRules(false, List.of());
    static final ChannelRules EVERYTHING = new ChannelRules(true, List.of());

    private static final String PATTERN_AFTER_ALLCHANNELS_ERROR =
            "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid"
                    + " and does not have any effect. Try 'resetchannels' to start with an empty list of channels";

    private final boolean allowsAll;
    private final long heapBytes;
    private final List<GlobPattern> patterns;

    private ChannelRules(boolean allowsAll, List<GlobPattern> patterns) {
        this.allowsAll = allowsAll;
        this.patterns = patterns;
        this.heapBytes = patterns.stream().mapToLong(GlobPattern::heapBytes).sum();
    }

    boolean allowsAll() {
        return allowsAll;
    }

    /// @param isPattern whether the name is a pattern to subscribe to: it must be literally allowed, because it is
    ///     unknown which channels it will match
    boolean allowsChannel(Slice channelName, boolean isPattern, PatternMatcher matcher) {
        if (allowsAll) {
            return true;
        }
        for (var pattern : patterns) {
            if (isPattern ? matcher.equalsLiterally(pattern, channelName) : matcher.matches(pattern, channelName)) {
                return true;
            }
        }
        return false;
    }

    /// Returns these rules with one more pattern.
    ChannelRules withPattern(String pattern) throws RuleException {
        if (pattern.equals("*")) {
            return EVERYTHING;
        }
        if (allowsAll) {
            throw new RuleException(PATTERN_AFTER_ALLCHANNELS_ERROR);
        }
        Permissions.requireValidName(pattern);
        if (patterns.stream().anyMatch(known -> known.text.equals(pattern))) {
            return this;
        }
        Permissions.requireBelowRuleLimit(patterns.size());
        var newPatterns = new ArrayList<>(patterns);
        newPatterns.add(new GlobPattern(pattern));
        return new ChannelRules(false, List.copyOf(newPatterns));
    }

    /// An estimate of the heap that the rules take.
    long heapBytes() {
        return heapBytes;
    }

    /// The format of ACL GETUSER; empty if there are no channels.
    @Override
    public String toString() {
        return allowsAll
                ? "&*"
                : patterns.stream().map(pattern -> "&" + pattern.text).collect(Collectors.joining(" "));
    }
}
