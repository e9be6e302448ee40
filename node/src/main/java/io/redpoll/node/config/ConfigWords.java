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
    private static final CharMatcher CHARS_TO_ESCAPE =
            CharMatcher.inRange(' ', '~').negate().or(CharMatcher.anyOf("\"\\")).precomputed();

    private final String line;
    private int readOffset;

    private ConfigWords(String line) {
        this.line = line;
    }

    /// The words, or null if a quote is not closed or is followed by more of a word.
    public static @Nullable List<String> split(String line) {
        var parser = new ConfigWords(line);
        var words = new ArrayList<String>();
        while (parser.skipBlanksAndCheckForWord()) {
            var word = parser.readWord();
            if (word == null) {
                return null;
            }
            words.add(word);
        }
        return words;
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
    public static long escapeOverheadCharsMax(String word) {
        return 3L * CHARS_TO_ESCAPE.countIn(word);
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
                    if (c < ' ' || c == 0x7f || LosslessUtf8.isEscapedByte(word, i)) {
                        quoted.append("\\x").append(HexFormat.of().toHexDigits((byte) c));
                    } else {
                        quoted.append(c);
                    }
                }
            }
        }
        return quoted.append('"').toString();
    }

    private boolean skipBlanksAndCheckForWord() {
        while (readOffset < line.length() && isBlank(line.charAt(readOffset))) {
            readOffset++;
        }
        return readOffset < line.length();
    }

    private @Nullable String readWord() {
        var word = new StringBuilder();
        while (readOffset < line.length()) {
            char c = line.charAt(readOffset++);
            if (isBlank(c)) {
                break;
            }
            if (c == '"' || c == '\'') {
                boolean isClosed = c == '"' ? tryReadDoubleQuoted(word) : tryReadSingleQuoted(word);
                return isClosed && (readOffset == line.length() || isBlank(line.charAt(readOffset)))
                        ? word.toString()
                        : null;
            }
            word.append(c);
        }
        return word.toString();
    }

    private boolean tryReadDoubleQuoted(StringBuilder word) {
        while (readOffset < line.length()) {
            if (isAtHexEscape()) {
                word.append(readHexEscapes());
                continue;
            }
            char c = line.charAt(readOffset++);
            if (c == '"') {
                return true;
            }
            if (c == '\\' && readOffset < line.length()) {
                word.append(readEscapedChar());
            } else {
                word.append(c);
            }
        }
        return false;
    }

    private boolean isAtHexEscape() {
        return readOffset + 3 < line.length()
                && line.startsWith("\\x", readOffset)
                && HexFormat.isHexDigit(line.charAt(readOffset + 2))
                && HexFormat.isHexDigit(line.charAt(readOffset + 3));
    }

    private String readHexEscapes() {
        var bytes = new ByteArrayOutputStream();
        for (; isAtHexEscape(); readOffset += 4) {
            bytes.write(HexFormat.fromHexDigits(line, readOffset + 2, readOffset + 4));
        }
        return LosslessUtf8.decode(bytes.toByteArray());
    }

    private char readEscapedChar() {
        char c = line.charAt(readOffset++);
        return switch (c) {
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'b' -> '\b';
            case 'a' -> 7;
            default -> c;
        };
    }

    private boolean tryReadSingleQuoted(StringBuilder word) {
        while (readOffset < line.length()) {
            char c = line.charAt(readOffset++);
            if (c == '\'') {
                return true;
            }
            if (c == '\\' && readOffset < line.length() && line.charAt(readOffset) == '\'') {
                readOffset++;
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
