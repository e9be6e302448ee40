package io.redpoll.node.differential;

import io.redpoll.testing.Reply;
import java.math.BigDecimal;
import java.util.regex.Pattern;

/// How far two replies may be apart and still count as equal.
///
/// @param clockMs the most that two times may differ, because the servers do not run a command at the same instant
/// @param allowsRounding whether decimal numbers may differ in their last digits
record Tolerance(long clockMs, boolean allowsRounding) {
    static final Tolerance NONE = new Tolerance(0, false);

    private static final Pattern DECIMAL = Pattern.compile("-?[0-9]+(\\.[0-9]+)?(e[+-]?[0-9]{1,3})?");

    /// Integers up to 18 digits are exact on every server.
    private static final Pattern EXACT = Pattern.compile("-?[0-9]{1,18}");

    private static final BigDecimal RELATIVE_ERROR = new BigDecimal("1e-14");
    private static final BigDecimal ABSOLUTE_ERROR = new BigDecimal("1e-15");

    Tolerance withRounding() {
        return new Tolerance(clockMs, true);
    }

    boolean accepts(Reply theirs, Reply ours) {
        if (theirs.type() != ours.type()
                || theirs.items().size() != ours.items().size()) {
            return false;
        }
        for (int i = 0; i < theirs.items().size(); i++) {
            if (!accepts(theirs.items().get(i), ours.items().get(i))) {
                return false;
            }
        }
        return theirs.text().equals(ours.text())
                || switch (theirs.type()) {
                    case ReplyRules.MILLISECONDS -> Math.abs(theirs.number() - ours.number()) <= clockMs;
                    case ReplyRules.SECONDS -> Math.abs(theirs.number() - ours.number()) <= clockMs / 1000 + 1;
                    case '$', ',' -> allowsRounding && areClose(theirs.text(), ours.text());
                    default -> false;
                };
    }

    private static boolean areClose(String theirs, String ours) {
        if (!DECIMAL.matcher(theirs).matches()
                || !DECIMAL.matcher(ours).matches()
                || (EXACT.matcher(theirs).matches() && EXACT.matcher(ours).matches())) {
            return false;
        }
        var expected = new BigDecimal(theirs);
        var error = expected.subtract(new BigDecimal(ours)).abs();
        return error.compareTo(expected.abs().multiply(RELATIVE_ERROR).add(ABSOLUTE_ERROR)) <= 0;
    }
}
