package io.redpoll.lua;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;

/// Splits a text into tokens, with one token of lookahead.
final class Lexer {
    private static final int END_OF_INPUT = -1;
    private static final int NO_TOKEN = 0;
    private static final int BYTES_BETWEEN_MEMORY_CHECKS = 64 << 10;

    /// The heap memory of a string, constant or variable, with its entries in the compiler's lists and maps.
    static final int HEAP_BYTES_PER_SYMBOL = 80;

    private final byte[] source;
    private final String chunkName;
    private final CompilerMemoryCheck memoryCheck;
    private int sourceOffset;
    /// The next character; END after the last one.
    private int currentChar;

    private final ByteArrayOutputStream tokenText = new ByteArrayOutputStream();
    private final HashMap<LuaString, LuaString> internedStrings = new HashMap<>();

    int line = 1;
    /// The line of the previous token.
    int previousTokenLine = 1;

    /// The current token with its value.
    int currentToken = NO_TOKEN;

    LuaString tokenString = LuaString.EMPTY;
    double tokenNumber;

    /// The compiler's memory so far, and the amount that the last check has allowed.
    private long chargedHeapBytes;

    private long grantedHeapBytes;

    private int lookaheadToken = NO_TOKEN;
    private LuaString lookaheadString = LuaString.EMPTY;
    private double lookaheadNumber;

    Lexer(LuaString source, LuaString name, CompilerMemoryCheck memoryCheck) {
        this.memoryCheck = memoryCheck;
        this.source = source.bytes();
        this.chunkName = DebugInfo.formatChunkName(name, DebugInfo.LONG_CHUNK_NAME_LENGTH_MAX);
        advance();
    }

    /// Takes the next token as the current one.
    void nextToken() throws LuaSyntaxError {
        previousTokenLine = line;
        if (lookaheadToken != NO_TOKEN) {
            currentToken = lookaheadToken;
            tokenString = lookaheadString;
            tokenNumber = lookaheadNumber;
            lookaheadToken = NO_TOKEN;
        } else {
            currentToken = readToken();
        }
    }

    /// The kind of the token after the current one.
    int peekNextToken() throws LuaSyntaxError {
        var currentString = tokenString;
        double currentNumber = tokenNumber;
        lookaheadToken = readToken();
        lookaheadString = tokenString;
        lookaheadNumber = tokenNumber;
        tokenString = currentString;
        tokenNumber = currentNumber;
        return lookaheadToken;
    }

    /// Counts memory that any part of the compiler is about to allocate.
    void chargeMemory(long bytes) {
        chargedHeapBytes += bytes;
        if (chargedHeapBytes > grantedHeapBytes) {
            long nextCheckBytes = chargedHeapBytes + Math.min(chargedHeapBytes, BYTES_BETWEEN_MEMORY_CHECKS);
            memoryCheck.beforeGrowth(nextCheckBytes, nextCheckBytes - grantedHeapBytes);
            grantedHeapBytes = nextCheckBytes;
        }
    }

    /// An error at the current token.
    LuaSyntaxError error(String message) {
        return errorNear(message, currentToken);
    }

    /// An error whose message does not name a token.
    LuaSyntaxError errorWithoutToken(String message) {
        return new LuaSyntaxError(DebugInfo.fromLatin1(chunkName + ":" + line + ": " + message));
    }

    private LuaSyntaxError errorNear(String message, int nearToken) {
        if (nearToken == 0) {
            return errorWithoutToken(message);
        }
        String nearText = switch (nearToken) {
            case Token.NAME, Token.STRING, Token.NUMBER -> {
                String text = tokenText.toString(StandardCharsets.ISO_8859_1);
                int nulIndex = text.indexOf(0);
                yield text.substring(0, Math.min(nulIndex < 0 ? text.length() : nulIndex, LuaString.EXCERPT_BYTES_MAX));
            }
            default -> Token.text(nearToken);
        };
        return errorWithoutToken(message + " near '" + nearText + "'");
    }

    private void advance() {
        currentChar = sourceOffset < source.length ? source[sourceOffset++] & 0xff : END_OF_INPUT;
    }

    private void saveAndAdvance() {
        tokenText.write(currentChar);
        advance();
    }

    private boolean saveIfEither(char first, char second) {
        if (currentChar != first && currentChar != second) {
            return false;
        }
        saveAndAdvance();
        return true;
    }

    private boolean isAtNewline() {
        return currentChar == '\n' || currentChar == '\r';
    }

    private static boolean isDigit(int c) {
        return c >= '0' && c <= '9';
    }

    private static boolean isLetter(int c) {
        return ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') || c == '_';
    }

    private void skipNewline() {
        int firstNewlineChar = currentChar;
        advance();
        if (isAtNewline() && currentChar != firstNewlineChar) {
            advance();
        }
        line++;
    }

    private int readToken() throws LuaSyntaxError {
        tokenText.reset();
        while (true) {
            switch (currentChar) {
                case '\n', '\r' -> skipNewline();
                case ' ', '\t', 0x0b, '\f' -> advance();
                case '-' -> {
                    advance();
                    if (currentChar != '-') {
                        return '-';
                    }
                    advance();
                    skipComment();
                }
                case '[' -> {
                    int bracketLevel = readBracketLevel();
                    if (bracketLevel >= 0) {
                        readLongString(bracketLevel, false);
                        return Token.STRING;
                    }
                    if (bracketLevel == -1) {
                        return '[';
                    }
                    throw errorNear("invalid long string delimiter", Token.STRING);
                }
                case '=' -> {
                    return readOptionalEqualSign('=', Token.EQ);
                }
                case '<' -> {
                    return readOptionalEqualSign('<', Token.LE);
                }
                case '>' -> {
                    return readOptionalEqualSign('>', Token.GE);
                }
                case '~' -> {
                    return readOptionalEqualSign('~', Token.NE);
                }
                case '"', '\'' -> {
                    readQuotedString(currentChar);
                    return Token.STRING;
                }
                case '.' -> {
                    return readDotToken();
                }
                case END_OF_INPUT -> {
                    return Token.END_OF_SOURCE;
                }
                default -> {
                    return readOtherToken();
                }
            }
        }
    }

    private int readOptionalEqualSign(int tokenIfAlone, int tokenWithEqualSign) {
        advance();
        if (currentChar != '=') {
            return tokenIfAlone;
        }
        advance();
        return tokenWithEqualSign;
    }

    private int readDotToken() throws LuaSyntaxError {
        saveAndAdvance();
        if (saveIfEither('.', '.')) {
            return saveIfEither('.', '.') ? Token.DOTS : Token.CONCAT;
        }
        if (!isDigit(currentChar)) {
            return '.';
        }
        readNumber();
        return Token.NUMBER;
    }

    private int readOtherToken() throws LuaSyntaxError {
        if (isDigit(currentChar)) {
            readNumber();
            return Token.NUMBER;
        }
        if (isLetter(currentChar)) {
            do {
                saveAndAdvance();
            } while (isLetter(currentChar) || isDigit(currentChar));
            tokenString = intern(tokenText.toByteArray(), 0, tokenText.size());
            return Token.ofWord(tokenString);
        }
        int singleCharToken = currentChar;
        advance();
        return singleCharToken;
    }

    private void readNumber() throws LuaSyntaxError {
        while (isDigit(currentChar) || currentChar == '.') {
            saveAndAdvance();
        }
        if (saveIfEither('e', 'E')) {
            saveIfEither('+', '-');
        }
        while (isLetter(currentChar) || isDigit(currentChar)) {
            saveAndAdvance();
        }
        var value = LuaNumbers.parse(LuaString.wrap(tokenText.toByteArray()));
        if (value == null) {
            throw errorNear("malformed number", Token.NUMBER);
        }
        tokenNumber = value;
    }

    private void skipComment() throws LuaSyntaxError {
        if (currentChar == '[') {
            int bracketLevel = readBracketLevel();
            tokenText.reset();
            if (bracketLevel >= 0) {
                readLongString(bracketLevel, true);
                tokenText.reset();
                return;
            }
        }
        while (!isAtNewline() && currentChar != END_OF_INPUT) {
            advance();
        }
    }

    /// Reads a bracket and the equal signs after it. Returns the number n of equal signs if the same bracket follows,
    /// otherwise -n - 1.
    private int readBracketLevel() {
        int bracketChar = currentChar;
        int equalSignCount = 0;
        saveAndAdvance();
        while (currentChar == '=') {
            saveAndAdvance();
            equalSignCount++;
        }
        return currentChar == bracketChar ? equalSignCount : -equalSignCount - 1;
    }

    private void readLongString(int bracketLevel, boolean isComment) throws LuaSyntaxError {
        saveAndAdvance();
        if (isAtNewline()) {
            skipNewline();
        }
        while (true) {
            switch (currentChar) {
                case END_OF_INPUT ->
                    throw errorNear(
                            isComment ? "unfinished long comment" : "unfinished long string", Token.END_OF_SOURCE);
                case ']' -> {
                    if (readBracketLevel() == bracketLevel) {
                        saveAndAdvance();
                        if (!isComment) {
                            tokenString = intern(
                                    tokenText.toByteArray(), 2 + bracketLevel, tokenText.size() - 2 - bracketLevel);
                        }
                        return;
                    }
                }
                case '\n', '\r' -> {
                    tokenText.write('\n');
                    skipNewline();
                    if (isComment) {
                        tokenText.reset();
                    }
                }
                default -> {
                    if (isComment) {
                        advance();
                    } else {
                        saveAndAdvance();
                    }
                }
            }
        }
    }

    private void readQuotedString(int quote) throws LuaSyntaxError {
        saveAndAdvance();
        while (currentChar != quote) {
            switch (currentChar) {
                case END_OF_INPUT -> throw errorNear("unfinished string", Token.END_OF_SOURCE);
                case '\n', '\r' -> throw errorNear("unfinished string", Token.STRING);
                case '\\' -> readEscape();
                default -> saveAndAdvance();
            }
        }
        saveAndAdvance();
        tokenString = intern(tokenText.toByteArray(), 1, tokenText.size() - 1);
    }

    private void readEscape() throws LuaSyntaxError {
        advance();
        switch (currentChar) {
            case 'a' -> saveEscapedByte(7);
            case 'b' -> saveEscapedByte('\b');
            case 'f' -> saveEscapedByte('\f');
            case 'n' -> saveEscapedByte('\n');
            case 'r' -> saveEscapedByte('\r');
            case 't' -> saveEscapedByte('\t');
            case 'v' -> saveEscapedByte(11);
            case '\n', '\r' -> {
                tokenText.write('\n');
                skipNewline();
            }
            case END_OF_INPUT -> {}
            default -> {
                if (isDigit(currentChar)) {
                    readDecimalEscape();
                } else {
                    saveAndAdvance();
                }
            }
        }
    }

    private void saveEscapedByte(int value) {
        tokenText.write(value);
        advance();
    }

    private void readDecimalEscape() throws LuaSyntaxError {
        int value = 0;
        for (int i = 0; i < 3 && isDigit(currentChar); i++) {
            value = 10 * value + currentChar - '0';
            advance();
        }
        if (value > 255) {
            throw errorNear("escape sequence too large", Token.STRING);
        }
        tokenText.write(value);
    }

    /// Returns the same object for all equal strings of a chunk, so that keys of tables are usually found by identity.
    private LuaString intern(byte[] bytes, int from, int to) {
        var value = LuaString.copyOf(bytes, from, to);
        var existing = internedStrings.putIfAbsent(value, value);
        if (existing != null) {
            return existing;
        }
        chargeMemory((long) HEAP_BYTES_PER_SYMBOL + value.length());
        return value;
    }
}
