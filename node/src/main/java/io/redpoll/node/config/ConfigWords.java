package io.redpoll.node.config;

import com.google.common.base.CharMatcher;
import io.redpoll.platform.bytes.LosslessUtf8;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The words of a configuration line, quoted and unquoted as Redis does (sds.c, sdssplitargs and sdscatrepr).
///
/// Words are separated by blanks. Between double quotes `\n`, `\r`, `\t`, `\b`, `\a`, `\xHH` and `\` before any other
/// character are escapes; between single quotes only `\'` is. A closing quote ends the word. Consecutive `\xHH` are the
/// bytes of a text in [LosslessUtf8].
public final class ConfigWords {
    private static final CharMatcher ESCAPED =
            CharMatcher.inRange(' ', '~').negate().or(CharMatcher.anyOf("\"\\")).precomputed();

    private final String line;
    private int at;

    private ConfigWords(String line) {
        this.line = line;
    }

    /// The words, or null if a quote is not closed or is followed by more of a word.
    public static @Nullable List<String> split(String line) {
        var words = new ConfigWords(line);
        var found = new ArrayList<String>();
        while (words.skipBlanks()) {
            var word = words.next();
            if (word == null) {
                return null;
            }
            found.add(word);
        }
        return found;
    }

    /// Like [#split(String)], for words that may be binary: each `\xHH` is one byte, and all other text is UTF-8.
    public static @Nullable List<byte[]> splitBytes(String line) {
        var words = split(line);
        return words == null ? null : words.stream().map(LosslessUtf8::encode).toList();
    }

    /// The word as it is written in a line: in quotes if it needs them.
    public static String quoteIfNeeded(String word) {
        boolean isPlain = !word.isEmpty()
                && word.chars().allMatch(c -> c > ' ' && c < 0x7f && c != '"' && c != '\'' && c != '\\' && c != '#');
        return isPlain ? word : quote(word);
    }

    /// The most characters that escapes add to a word when it is quoted.
    public static long escapeLength(String word) {
        return 3L * ESCAPED.countIn(word);
    }

    /// The word in double quotes.
    public static String quote(String word) {
        var quoted = new StringBuilder("\"");
        for (int i = 0; i < word.length(); i++) {
            char c = word.charAt(i);
            switch (c) {
                case '"', '\\' -> quoted.append('\\').append(c);
                case '\n' -> quoted.append("\\n");
                case '\r' -> quoted.append("\\r");
                case '\t' -> quoted.append("\\t");
                case 7 -> quoted.append("\\a");
                case '\b' -> quoted.append("\\b");
                default -> {
                    if (c < ' ' || c == 0x7f || LosslessUtf8.isRawByte(word, i)) {
                        quoted.append("\\x").append(HexFormat.of().toHexDigits((byte) c));
                    } else {
                        quoted.append(c);
                    }
                }
            }
        }
        return quoted.append('"').toString();
    }

    private boolean skipBlanks() {
        while (at < line.length() && isBlank(line.charAt(at))) {
            at++;
        }
        return at < line.length();
    }

    private @Nullable String next() {
        var word = new StringBuilder();
        while (at < line.length()) {
            char c = line.charAt(at++);
            if (isBlank(c)) {
                break;
            }
            if (c == '"' || c == '\'') {
                boolean isClosed = c == '"' ? doubleQuoted(word) : singleQuoted(word);
                return isClosed && (at == line.length() || isBlank(line.charAt(at))) ? word.toString() : null;
            }
            word.append(c);
        }
        return word.toString();
    }

    private boolean doubleQuoted(StringBuilder word) {
        while (at < line.length()) {
            if (isByte()) {
                word.append(bytes());
                continue;
            }
            char c = line.charAt(at++);
            if (c == '"') {
                return true;
            }
            if (c == '\\' && at < line.length()) {
                word.append(escaped());
            } else {
                word.append(c);
            }
        }
        return false;
    }

    private boolean isByte() {
        return at + 3 < line.length()
                && line.startsWith("\\x", at)
                && HexFormat.isHexDigit(line.charAt(at + 2))
                && HexFormat.isHexDigit(line.charAt(at + 3));
    }

    private String bytes() {
        var bytes = new ByteArrayOutputStream();
        for (; isByte(); at += 4) {
            bytes.write(HexFormat.fromHexDigits(line, at + 2, at + 4));
        }
        return LosslessUtf8.decode(bytes.toByteArray());
    }

    private char escaped() {
        char c = line.charAt(at++);
        return switch (c) {
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'b' -> '\b';
            case 'a' -> 7;
            default -> c;
        };
    }

    private boolean singleQuoted(StringBuilder word) {
        while (at < line.length()) {
            char c = line.charAt(at++);
            if (c == '\'') {
                return true;
            }
            if (c == '\\' && at < line.length() && line.charAt(at) == '\'') {
                at++;
                word.append('\'');
            } else {
                word.append(c);
            }
        }
        return false;
    }

    private static boolean isBlank(char c) {
        return c == ' ' || (c >= '\t' && c <= '\r') || c == 0;
    }
}
