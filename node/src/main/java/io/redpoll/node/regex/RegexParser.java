package io.redpoll.node.regex;

import com.google.common.base.Ascii;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;

/// Compiles a pattern in one pass, without recursion.
///
/// The syntax is that of POSIX's extended regular expressions, with the additions of the library TRE, which Redis uses:
/// `\d`, `\s`, `\w`, `\b`, `\<`, `\>`, `\xff`, `\Q…\E`, `(?:…)`, `(?i)`, `(?#…)` and lazy repetitions.
final class RegexParser {
    private static final int REPETITIONS_MAX = 255;
    private static final int END = -1;

    /// An open parenthesis, or the whole pattern.
    private static final class Group {
        final int start;
        final boolean ignoredCaseBefore;

        /// Whether `(?i)` or the like began the group, so that it has no parenthesis of its own to end it.
        final boolean endsWithParent;

        final List<Integer> jumpsToEnd = new ArrayList<>();
        int branchStart;

        Group(int start, boolean ignoredCaseBefore, boolean endsWithParent) {
            this.start = start;
            this.ignoredCaseBefore = ignoredCaseBefore;
            this.endsWithParent = endsWithParent;
            this.branchStart = start;
        }
    }

    private final String pattern;
    private final Program program;
    private final Deque<Group> openGroups = new ArrayDeque<>();
    private boolean ignoresCase;
    private int position;
    private int parenthesisDepth;
    private int capturingGroupCount;
    private int highestBackReference = -1;

    /// The first instruction of what a repetition would apply to.
    private int atomStart;

    /// @param program receives the instructions
    RegexParser(byte[] pattern, boolean ignoresCase, Program program) {
        this.pattern = new String(pattern, StandardCharsets.ISO_8859_1);
        this.ignoresCase = ignoresCase;
        this.program = program;
    }

    void parse() throws RegexException {
        if (pattern.isEmpty()) {
            throw new RegexException("regular expression is empty");
        }
        openGroups.push(new Group(0, ignoresCase, false));
        while (peek() != END) {
            parseToken(pattern.charAt(position++));
        }
        if (parenthesisDepth > 0) {
            throw RegexException.invalid("Missing ')'");
        }
        closeGroup();
        if (highestBackReference > capturingGroupCount) {
            throw RegexException.invalid("Invalid back reference");
        }
        if (highestBackReference >= 0) {
            throw new RegexException("regular expression backreferences are not supported");
        }
    }

    private void parseToken(char token) throws RegexException {
        switch (token) {
            case '*' -> repeat(0, Program.UNLIMITED);
            case '+' -> repeat(1, Program.UNLIMITED);
            case '?' -> repeat(0, 1);
            case '{' -> parseBounds();
            case '|' -> beginBranch();
            case '(' -> parseGroupStart();
            case ')' -> {
                if (parenthesisDepth == 0) {
                    addByte(token);
                } else {
                    parenthesisDepth--;
                    closeGroup();
                }
            }
            case '[' -> parseBrackets();
            case '.' -> addClass(ByteClasses.negate(new BitSet()));
            case '^' -> addAnchor(Anchor.TEXT_START);
            case '$' -> addAnchor(Anchor.TEXT_END);
            case '\\' -> parseEscape();
            default -> addByte(token);
        }
    }

    private void repeat(int min, int max) throws RegexException {
        // Lazy and greedy repetitions match the same texts.
        if (!tryConsume("?") && (peek() == '*' || peek() == '+')) {
            throw RegexException.invalid("Invalid use of repetition operators");
        }
        program.repeat(atomStart, min, max);
    }

    private void parseBounds() throws RegexException {
        int start = position;
        int min = parseCount();
        int max = tryConsume(",") ? parseCount() : min;
        if (max != Program.UNLIMITED && min > max) {
            throw RegexException.invalid("Invalid contents of {}");
        }
        if (Math.max(min, max) > REPETITIONS_MAX) {
            throw RegexException.invalid("Maximum repetition in {} larger than " + REPETITIONS_MAX);
        }
        if (peek() == END) {
            throw RegexException.invalid("Missing '}'");
        }
        if (position == start || !tryConsume("}")) {
            throw RegexException.invalid("Invalid contents of {}");
        }
        repeat(Math.max(min, 0), max);
    }

    /// Returns [Program#UNLIMITED] if there is no digit.
    private int parseCount() {
        int count = Program.UNLIMITED;
        while (peek() >= '0' && peek() <= '9') {
            count = Math.clamp(10L * Math.max(count, 0) + (pattern.charAt(position++) - '0'), 0, Integer.MAX_VALUE);
        }
        return count;
    }

    private void beginBranch() throws RegexException {
        var group = openGroups.element();
        program.insert(group.branchStart, Program.FORK, program.size() - group.branchStart + 2);
        group.jumpsToEnd.add(program.size());
        program.add(Program.JUMP, 0);
        group.branchStart = program.size();
        atomStart = program.size();
    }

    private void parseGroupStart() throws RegexException {
        atomStart = program.size();
        boolean ignoredCase = ignoresCase;
        boolean endsWithParent = false;
        if (tryConsume("?")) {
            endsWithParent = parseFlags();
        } else {
            capturingGroupCount++;
        }
        parenthesisDepth += endsWithParent ? 0 : 1;
        openGroups.push(new Group(program.size(), ignoredCase, endsWithParent));
    }

    /// Parses what follows `(?`. Returns whether it ends with a parenthesis rather than a colon.
    private boolean parseFlags() throws RegexException {
        boolean turnsOn = true;
        while (!tryConsume(":")) {
            if (tryConsume(")")) {
                return true;
            } else if (tryConsume("#") && pattern.indexOf(')', position) >= 0) {
                position = pattern.indexOf(')', position);
            } else if (tryConsume("i")) {
                ignoresCase = turnsOn;
            } else if (tryConsume("-")) {
                turnsOn = false;
            } else if (!tryConsume("r") && !tryConsume("U")) { // these only choose among several matches
                throw RegexException.invalid("Invalid regexp");
            }
        }
        return false;
    }

    private void closeGroup() {
        Group group;
        do {
            group = openGroups.pop();
            group.jumpsToEnd.forEach(program::jumpToEnd);
        } while (group.endsWithParent);
        atomStart = group.start;
        ignoresCase = group.ignoredCaseBefore;
    }

    private void parseBrackets() throws RegexException {
        boolean isNegated = tryConsume("^");
        var bytes = new BitSet();
        int start = position;
        while (position == start || !tryConsume("]")) {
            if (peek() == END) {
                throw RegexException.invalid("Missing ']'");
            }
            if (isAtRange()) {
                if (peek() > pattern.charAt(position + 2)) {
                    throw RegexException.invalid("Invalid character range");
                }
                bytes.set(peek(), pattern.charAt(position + 2) + 1);
                position += 3;
            } else if (tryConsume("[.") || tryConsume("[=")) {
                throw RegexException.invalid("Unknown collating element");
            } else if (tryConsume("[:")) {
                int nameEnd = pattern.indexOf(":]", position);
                bytes.or(ByteClasses.named(nameEnd < 0 ? "" : pattern.substring(position, nameEnd)));
                position = nameEnd + 2;
            } else if (peek() == '-'
                    && position != start
                    && position + 1 < pattern.length()
                    && pattern.charAt(position + 1) != ']') {
                throw RegexException.invalid("Invalid character range");
            } else {
                bytes.set(pattern.charAt(position++));
            }
        }
        if (ignoresCase) {
            ByteClasses.addOtherCase(bytes);
        }
        addClass(isNegated ? ByteClasses.negate(bytes) : bytes);
    }

    private boolean isAtRange() {
        return position + 2 < pattern.length()
                && pattern.charAt(position + 1) == '-'
                && pattern.charAt(position + 2) != ']';
    }

    private void parseEscape() throws RegexException {
        if (peek() == END) {
            throw RegexException.invalid("Trailing backslash");
        }
        char escaped = pattern.charAt(position++);
        switch (escaped) {
            case 'a' -> addByte(7);
            case 'e' -> addByte(27);
            case 'f' -> addByte('\f');
            case 'n' -> addByte('\n');
            case 'r' -> addByte('\r');
            case 't' -> addByte('\t');
            case 'x' -> addByte(parseHexadecimal());
            case 'd' -> addClass(ByteClasses.named("digit"));
            case 'D' -> addClass(ByteClasses.negate(ByteClasses.named("digit")));
            case 's' -> addClass(ByteClasses.named("space"));
            case 'S' -> addClass(ByteClasses.negate(ByteClasses.named("space")));
            case 'w' -> addClass(ByteClasses.word());
            case 'W' -> addClass(ByteClasses.negate(ByteClasses.word()));
            case 'b' -> addAnchor(Anchor.WORD_BOUNDARY);
            case 'B' -> addAnchor(Anchor.NO_WORD_BOUNDARY);
            case '<' -> addAnchor(Anchor.WORD_START);
            case '>' -> addAnchor(Anchor.WORD_END);
            case 'Q' -> {
                while (peek() != END && !tryConsume("\\E")) {
                    addByte(pattern.charAt(position++));
                }
            }
            case '0', '1', '2', '3', '4', '5', '6', '7', '8', '9' ->
                highestBackReference = Math.max(highestBackReference, escaped - '0');
            default -> addByte(escaped);
        }
    }

    /// Parses up to two digits, or any number of them in braces. A value above 255 is returned as 256, which no byte
    /// has.
    private int parseHexadecimal() throws RegexException {
        boolean hasBraces = tryConsume("{");
        int value = 0;
        for (int digits = 0; (hasBraces || digits < 2) && Character.digit(peek(), 16) >= 0; digits++) {
            value = Math.min(16 * value + Character.digit(pattern.charAt(position++), 16), ByteClasses.BYTE_VALUES);
        }
        if (hasBraces && !tryConsume("}")) {
            throw RegexException.invalid("Missing '}'");
        }
        return value;
    }

    private void addByte(int value) throws RegexException {
        if (ignoresCase && Ascii.isLowerCase(Ascii.toLowerCase((char) value))) {
            var bytes = new BitSet();
            bytes.set(Ascii.toLowerCase((char) value));
            bytes.set(Ascii.toUpperCase((char) value));
            addClass(bytes);
        } else {
            atomStart = program.size();
            program.add(Program.BYTE, value);
        }
    }

    private void addClass(BitSet bytes) throws RegexException {
        atomStart = program.size();
        program.addClass(bytes);
    }

    private void addAnchor(Anchor anchor) throws RegexException {
        atomStart = program.size();
        program.addAnchor(anchor);
    }

    private int peek() {
        return position < pattern.length() ? pattern.charAt(position) : END;
    }

    private boolean tryConsume(String text) {
        boolean isNext = pattern.startsWith(text, position);
        position += isNext ? text.length() : 0;
        return isNext;
    }
}
