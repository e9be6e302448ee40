package io.redpoll.lua.library;

import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.NumberScan;
import org.jspecify.annotations.Nullable;

/// The tokens of a JSON text. A zero byte counts as the end of the text.
final class JsonTokens {
    /// The kinds of tokens, with their names in error messages.
    enum Type {
        OBJECT_BEGIN("T_OBJ_BEGIN"),
        OBJECT_END("T_OBJ_END"),
        ARRAY_BEGIN("T_ARR_BEGIN"),
        ARRAY_END("T_ARR_END"),
        STRING("T_STRING"),
        NUMBER("T_NUMBER"),
        BOOLEAN("T_BOOLEAN"),
        NULL("T_NULL"),
        COLON("T_COLON"),
        COMMA("T_COMMA"),
        END("T_END"),
        ERROR("T_ERROR");

        final String description;

        Type(String description) {
            this.description = description;
        }
    }

    private final LuaRun run;
    private final JsonSettings settings;
    private final byte[] json;
    /// A buffer for strings with escapes, as long as the text.
    private byte[] unescapedBytes = new byte[0];
    private int unescapedLength;
    private int position;
    private int index;
    private Type type = Type.END;
    private @Nullable Object value;
    private String errorText = "";

    JsonTokens(LuaRun run, JsonSettings settings, byte[] json) {
        this.run = run;
        this.settings = settings;
        this.json = json;
    }

    Type type() {
        return type;
    }

    /// The value of a string, number or boolean.
    @Nullable
    Object value() {
        return value;
    }

    /// The index in the text at which the token begins, or at which the error was found.
    int index() {
        return index;
    }

    /// The index after the token.
    int position() {
        return position;
    }

    String description() {
        return type == Type.ERROR ? errorText : type.description;
    }

    private int peek(int ahead) {
        return position + ahead < json.length ? json[position + ahead] & 0xff : 0;
    }

    void next() {
        while (peek(0) == ' ' || peek(0) == '\t' || peek(0) == '\n' || peek(0) == '\r') {
            position++;
        }
        index = position;
        switch (peek(0)) {
            case '{' -> readPunctuation(Type.OBJECT_BEGIN);
            case '}' -> readPunctuation(Type.OBJECT_END);
            case '[' -> readPunctuation(Type.ARRAY_BEGIN);
            case ']' -> readPunctuation(Type.ARRAY_END);
            case ':' -> readPunctuation(Type.COLON);
            case ',' -> readPunctuation(Type.COMMA);
            case 0 -> type = Type.END;
            case '"' -> readString();
            case '-', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9' -> {
                if (!settings.decodesInvalidNumbers() && isAtNonJsonNumber()) {
                    setErrorToken("invalid number");
                } else {
                    readNumber();
                }
            }
            case 'f', 'i', 'I', 'n', 'N', 't', '+' -> readWord();
            default -> setErrorToken("invalid token");
        }
    }

    private void readPunctuation(Type found) {
        type = found;
        position++;
    }

    private void setErrorToken(String message) {
        type = Type.ERROR;
        index = position;
        errorText = message;
    }

    private void readWord() {
        if (isAtWord("true", 4)) {
            readConstant(Type.BOOLEAN, true, 4);
        } else if (isAtWord("false", 5)) {
            readConstant(Type.BOOLEAN, false, 5);
        } else if (isAtWord("null", 4)) {
            readConstant(Type.NULL, null, 4);
        } else if (settings.decodesInvalidNumbers() && isAtNonJsonNumber()) {
            readNumber();
        } else {
            setErrorToken("invalid token");
        }
    }

    private boolean isAtWord(String word, int length) {
        for (int i = 0; i < length; i++) {
            if (peek(i) != word.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    private void readConstant(Type found, @Nullable Object constantValue, int length) {
        type = found;
        value = constantValue;
        position += length;
    }

    /// Whether it is a number that C can parse but JSON does not allow.
    private boolean isAtNonJsonNumber() {
        if (peek(0) == '+') {
            return true;
        }
        int from = peek(0) == '-' ? 1 : 0;
        int first = peek(from);
        if (first == '0') {
            int second = peek(from + 1);
            return (second | 0x20) == 'x' || (second >= '0' && second <= '9');
        }
        return first > '9' && (matchesIgnoringCase(from, "inf") || matchesIgnoringCase(from, "nan"));
    }

    private boolean matchesIgnoringCase(int from, String word) {
        for (int i = 0; i < word.length(); i++) {
            if ((peek(from + i) | 0x20) != word.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    private void readNumber() {
        var number = new NumberScan(json, position, json.length);
        if (number.hasNumber()) {
            type = Type.NUMBER;
            value = number.value();
            position = number.end();
        } else {
            setErrorToken("invalid number");
        }
    }

    private void readString() {
        position++;
        int from = position;
        while (position < json.length && json[position] != '"' && json[position] != '\\' && json[position] != 0) {
            position++;
        }
        if (peek(0) == '"') {
            finishString(json, from, position);
        } else {
            readStringWithEscapes(from);
        }
    }

    private void finishString(byte[] bytes, int from, int to) {
        run.chargeString(to - from);
        type = Type.STRING;
        value = LuaString.copyOf(bytes, from, to);
        position++;
    }

    /// Reads the rest of a string, from the first escape on.
    private void readStringWithEscapes(int from) {
        if (unescapedBytes.length == 0) {
            run.chargeAndHold(json.length);
            unescapedBytes = new byte[json.length];
        }
        unescapedLength = position - from;
        System.arraycopy(json, from, unescapedBytes, 0, unescapedLength);
        while (peek(0) != '"') {
            if (peek(0) == 0) {
                setErrorToken("unexpected end of string");
                return;
            }
            if (peek(0) != '\\') {
                append(json[position++]);
            } else if (!readEscape()) {
                return;
            }
        }
        finishString(unescapedBytes, 0, unescapedLength);
    }

    private void append(int c) {
        unescapedBytes[unescapedLength++] = (byte) c;
    }

    private boolean readEscape() {
        int c = peek(1);
        switch (c) {
            case '"', '\\', '/' -> append(c);
            case 'b' -> append('\b');
            case 't' -> append('\t');
            case 'n' -> append('\n');
            case 'f' -> append('\f');
            case 'r' -> append('\r');
            case 'u' -> {
                return readUnicodeEscape();
            }
            default -> {
                setErrorToken("invalid escape code");
                return false;
            }
        }
        position += 2;
        return true;
    }

    private boolean readUnicodeEscape() {
        int unit = peekFourHexDigits(2);
        int length = 6;
        if ((unit & 0xf800) == 0xd800) {
            int low = (unit & 0x400) == 0 && peek(6) == '\\' && peek(7) == 'u' ? peekFourHexDigits(8) : -1;
            if (low < 0 || (low & 0xfc00) != 0xdc00) {
                unit = -1;
            } else {
                unit = (((unit & 0x3ff) << 10) | (low & 0x3ff)) + 0x10000;
                length = 12;
            }
        }
        if (unit < 0) {
            setErrorToken("invalid unicode escape code");
            return false;
        }
        appendUtf8(unit);
        position += length;
        return true;
    }

    /// Parses four hexadecimal digits that begin `ahead` bytes after the current position; -1 if they are not valid.
    private int peekFourHexDigits(int ahead) {
        int result = 0;
        for (int i = 0; i < 4; i++) {
            int digit = Character.digit(peek(ahead + i), 16);
            if (digit < 0) {
                return -1;
            }
            result = result << 4 | digit;
        }
        return result;
    }

    private void appendUtf8(int codePoint) {
        if (codePoint < 0x80) {
            append(codePoint);
            return;
        }
        int continuationBytes = codePoint < 0x800 ? 1 : codePoint < 0x10000 ? 2 : 3;
        append((0xf80 >> continuationBytes) | (codePoint >> (6 * continuationBytes)));
        for (int i = continuationBytes - 1; i >= 0; i--) {
            append(0x80 | ((codePoint >> (6 * i)) & 0x3f));
        }
    }
}
