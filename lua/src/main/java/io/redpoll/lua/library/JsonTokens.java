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

        final String nameInErrors;

        Type(String nameInErrors) {
            this.nameInErrors = nameInErrors;
        }
    }

    private final LuaRun run;
    private final JsonSettings settings;
    private final byte[] json;
    /// A buffer for strings with escapes, as long as the text.
    private byte[] unescapedBytes = new byte[0];
    private int unescapedLength;
    private int readOffset;
    private int index;
    private Type tokenType = Type.END;
    private @Nullable Object tokenValue;
    private String errorText = "";

    JsonTokens(LuaRun run, JsonSettings settings, byte[] json) {
        this.run = run;
        this.settings = settings;
        this.json = json;
    }

    Type tokenType() {
        return tokenType;
    }

    /// The value of a string, number or boolean.
    @Nullable
    Object tokenValue() {
        return tokenValue;
    }

    /// The index in the text at which the token begins, or at which the error was found.
    int index() {
        return index;
    }

    /// The index after the token.
    int readOffset() {
        return readOffset;
    }

    String tokenDescription() {
        return tokenType == Type.ERROR ? errorText : tokenType.nameInErrors;
    }

    private int peek(int bytesAhead) {
        return readOffset + bytesAhead < json.length ? json[readOffset + bytesAhead] & 0xff : 0;
    }

    void readNextToken() {
        while (peek(0) == ' ' || peek(0) == '\t' || peek(0) == '\n' || peek(0) == '\r') {
            readOffset++;
        }
        index = readOffset;
        switch (peek(0)) {
            case '{' -> readPunctuation(Type.OBJECT_BEGIN);
            case '}' -> readPunctuation(Type.OBJECT_END);
            case '[' -> readPunctuation(Type.ARRAY_BEGIN);
            case ']' -> readPunctuation(Type.ARRAY_END);
            case ':' -> readPunctuation(Type.COLON);
            case ',' -> readPunctuation(Type.COMMA);
            case 0 -> tokenType = Type.END;
            case '"' -> readString();
            case '-', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9' -> {
                if (!settings.decodesInvalidNumbers() && isAtNonJsonNumber()) {
                    setErrorToken("invalid number");
                } else {
                    readNumber();
                }
            }
            case 'f', 'i', 'I', 'n', 'N', 't', '+' -> readKeywordOrSpecialNumber();
            default -> setErrorToken("invalid token");
        }
    }

    private void readPunctuation(Type tokenKind) {
        tokenType = tokenKind;
        readOffset++;
    }

    private void setErrorToken(String message) {
        tokenType = Type.ERROR;
        index = readOffset;
        errorText = message;
    }

    private void readKeywordOrSpecialNumber() {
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

    private void readConstant(Type tokenKind, @Nullable Object constantValue, int length) {
        tokenType = tokenKind;
        tokenValue = constantValue;
        readOffset += length;
    }

    /// Whether it is a number that C can parse but JSON does not allow.
    private boolean isAtNonJsonNumber() {
        if (peek(0) == '+') {
            return true;
        }
        int signLength = peek(0) == '-' ? 1 : 0;
        int first = peek(signLength);
        if (first == '0') {
            int second = peek(signLength + 1);
            return (second | 0x20) == 'x' || (second >= '0' && second <= '9');
        }
        return first > '9' && (matchesIgnoringCase(signLength, "inf") || matchesIgnoringCase(signLength, "nan"));
    }

    private boolean matchesIgnoringCase(int bytesAhead, String word) {
        for (int i = 0; i < word.length(); i++) {
            if ((peek(bytesAhead + i) | 0x20) != word.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    private void readNumber() {
        var number = new NumberScan(json, readOffset, json.length);
        if (number.hasNumber()) {
            tokenType = Type.NUMBER;
            tokenValue = number.value();
            readOffset = number.indexAfterNumber();
        } else {
            setErrorToken("invalid number");
        }
    }

    private void readString() {
        readOffset++;
        int stringStartOffset = readOffset;
        while (readOffset < json.length
                && json[readOffset] != '"'
                && json[readOffset] != '\\'
                && json[readOffset] != 0) {
            readOffset++;
        }
        if (peek(0) == '"') {
            finishString(json, stringStartOffset, readOffset);
        } else {
            readStringWithEscapes(stringStartOffset);
        }
    }

    private void finishString(byte[] bytes, int from, int to) {
        run.chargeString(to - from);
        tokenType = Type.STRING;
        tokenValue = LuaString.copyOf(bytes, from, to);
        readOffset++;
    }

    /// Reads the rest of a string, from the first escape on.
    private void readStringWithEscapes(int stringStartOffset) {
        if (unescapedBytes.length == 0) {
            run.chargeAndHold(json.length);
            unescapedBytes = new byte[json.length];
        }
        unescapedLength = readOffset - stringStartOffset;
        System.arraycopy(json, stringStartOffset, unescapedBytes, 0, unescapedLength);
        while (peek(0) != '"') {
            if (peek(0) == 0) {
                setErrorToken("unexpected end of string");
                return;
            }
            if (peek(0) != '\\') {
                appendUnescapedByte(json[readOffset++]);
            } else if (!tryReadEscape()) {
                return;
            }
        }
        finishString(unescapedBytes, 0, unescapedLength);
    }

    private void appendUnescapedByte(int c) {
        unescapedBytes[unescapedLength++] = (byte) c;
    }

    private boolean tryReadEscape() {
        int c = peek(1);
        switch (c) {
            case '"', '\\', '/' -> appendUnescapedByte(c);
            case 'b' -> appendUnescapedByte('\b');
            case 't' -> appendUnescapedByte('\t');
            case 'n' -> appendUnescapedByte('\n');
            case 'f' -> appendUnescapedByte('\f');
            case 'r' -> appendUnescapedByte('\r');
            case 'u' -> {
                return tryReadUnicodeEscape();
            }
            default -> {
                setErrorToken("invalid escape code");
                return false;
            }
        }
        readOffset += 2;
        return true;
    }

    private boolean tryReadUnicodeEscape() {
        int codePoint = peekFourHexDigits(2);
        int escapeLength = 6;
        if ((codePoint & 0xf800) == 0xd800) {
            int lowSurrogate =
                    (codePoint & 0x400) == 0 && peek(6) == '\\' && peek(7) == 'u' ? peekFourHexDigits(8) : -1;
            if (lowSurrogate < 0 || (lowSurrogate & 0xfc00) != 0xdc00) {
                codePoint = -1;
            } else {
                codePoint = (((codePoint & 0x3ff) << 10) | (lowSurrogate & 0x3ff)) + 0x10000;
                escapeLength = 12;
            }
        }
        if (codePoint < 0) {
            setErrorToken("invalid unicode escape code");
            return false;
        }
        appendUtf8(codePoint);
        readOffset += escapeLength;
        return true;
    }

    /// Parses four hexadecimal digits that begin `bytesAhead` bytes after the current position; -1 if they are not
    /// valid.
    private int peekFourHexDigits(int bytesAhead) {
        int result = 0;
        for (int i = 0; i < 4; i++) {
            int digit = Character.digit(peek(bytesAhead + i), 16);
            if (digit < 0) {
                return -1;
            }
            result = result << 4 | digit;
        }
        return result;
    }

    private void appendUtf8(int codePoint) {
        if (codePoint < 0x80) {
            appendUnescapedByte(codePoint);
            return;
        }
        int continuationBytes = codePoint < 0x800 ? 1 : codePoint < 0x10000 ? 2 : 3;
        appendUnescapedByte((0xf80 >> continuationBytes) | (codePoint >> (6 * continuationBytes)));
        for (int i = continuationBytes - 1; i >= 0; i--) {
            appendUnescapedByte(0x80 | ((codePoint >> (6 * i)) & 0x3f));
        }
    }
}
