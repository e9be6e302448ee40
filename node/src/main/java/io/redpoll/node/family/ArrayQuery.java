package io.redpoll.node.family;

import com.google.common.base.Ascii;
import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.regex.Regex;
import io.redpoll.node.regex.RegexException;
import io.redpoll.platform.bytes.Glob;
import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// The predicates and options of ARGREP, which may come in any order. Valid during its call.
final class ArrayQuery {
    private static final int PREDICATES_MAX = 250;
    private static final int REGEX_BYTES_MAX = 2048;

    /// The limit for all compiled regular expressions of a call.
    private static final int REGEX_HEAP_BYTES_MAX = 4 << 20;

    /// The limit for one element, because [Glob] reports its work only at the end.
    private static final int GLOB_COMPARISONS_MAX = 1 << 28;

    private final SearchWork work;
    private final List<Predicate<Slice>> predicates = new ArrayList<>();
    private boolean needsAllPredicates;
    private boolean ignoresCase;
    private boolean returnsValues;
    private long limit = Long.MAX_VALUE;
    private long regexHeapBytes;

    /// Parses the arguments from a position on.
    ArrayQuery(Call call, int from) {
        work = new SearchWork(call);
        var predicatePositions = new ArrayList<Integer>();
        for (int i = from; i < call.count(); i++) {
            var word = call.at(i);
            boolean hasOperand = i + 1 < call.count();
            if (hasOperand && (word.is("EXACT") || word.is("MATCH") || word.is("GLOB") || word.is("RE"))) {
                if (predicatePositions.size() == PREDICATES_MAX) {
                    throw CommandException.error("too many predicates, maximum is " + PREDICATES_MAX);
                }
                if (word.is("RE") && call.at(i + 1).length() > REGEX_BYTES_MAX) {
                    throw CommandException.error(
                            "regular expression is too long, maximum is " + REGEX_BYTES_MAX + " bytes");
                }
                predicatePositions.add(i++);
            } else if (hasOperand && word.is("LIMIT")) {
                limit = ArrayCalls.limitAt(call, ++i);
            } else if (word.is("AND") || word.is("OR")) {
                needsAllPredicates = word.is("AND");
            } else if (word.is("WITHVALUES")) {
                returnsValues = true;
            } else if (word.is("NOCASE")) {
                ignoresCase = true;
            } else {
                throw CommandException.SYNTAX;
            }
        }
        if (predicatePositions.isEmpty()) {
            throw CommandException.SYNTAX;
        }
        for (int position : predicatePositions) {
            predicates.add(predicateOf(call.at(position), call.at(position + 1)));
        }
        call.memory().reserveHeap(regexHeapBytes);
    }

    private Predicate<Slice> predicateOf(Slice keyword, Slice operand) {
        if (keyword.is("EXACT")) {
            return text -> text.length() == operand.length() && occursAt(text, 0, operand);
        }
        if (keyword.is("MATCH")) {
            return text -> contains(text, operand);
        }
        return keyword.is("GLOB") ? text -> matchesGlob(text, operand) : compile(operand)::occursIn;
    }

    private Regex compile(Slice pattern) {
        try {
            var regex = new Regex(pattern.toBytes(), ignoresCase, work::add);
            regexHeapBytes += regex.heapBytes();
            if (regexHeapBytes > REGEX_HEAP_BYTES_MAX) {
                throw RegexException.tooLarge();
            }
            return regex;
        } catch (RegexException e) {
            throw CommandException.error(String.valueOf(e.getMessage()));
        }
    }

    /// The most elements to return.
    long limit() {
        return limit;
    }

    boolean returnsValues() {
        return returnsValues;
    }

    boolean matches(Slice text) {
        work.beginText(text.length());
        for (var predicate : predicates) {
            work.add(1);
            if (predicate.test(text) != needsAllPredicates) {
                return !needsAllPredicates;
            }
        }
        return needsAllPredicates;
    }

    private boolean contains(Slice text, Slice part) {
        work.add(text.length());
        for (int start = 0; start <= text.length() - part.length(); start++) {
            if (occursAt(text, start, part)) {
                return true;
            }
        }
        return false;
    }

    private boolean occursAt(Slice text, int start, Slice part) {
        int equal = 0;
        while (equal < part.length() && foldCase(text.at(start + equal)) == foldCase(part.at(equal))) {
            equal++;
        }
        if (equal > 0) {
            work.add(equal);
        }
        return equal == part.length();
    }

    private int foldCase(byte value) {
        return ignoresCase ? Ascii.toLowerCase((char) value) : value;
    }

    /// As in Redis, not even `*` matches the empty text.
    private boolean matchesGlob(Slice text, Slice pattern) {
        if (text.isEmpty()) {
            return pattern.isEmpty();
        }
        work.expect((long) text.length() * pattern.length());
        int result = Glob.matchAndCountBytes(pattern, text, ignoresCase, GLOB_COMPARISONS_MAX);
        if (-result > GLOB_COMPARISONS_MAX) {
            throw SearchWork.tooComplexError();
        }
        work.add(Math.abs(result));
        return result > 0;
    }
}
