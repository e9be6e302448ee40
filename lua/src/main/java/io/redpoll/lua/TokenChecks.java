package io.redpoll.lua;

/// Reads the tokens that the grammar expects next, and limits the nesting depth of a program.
final class TokenChecks {
    private static final int NESTING_LEVELS_MAX = 200;

    private final Lexer lexer;
    private int nestingLevel;

    /// @param nestingLevel the nesting depth at which parsing starts
    TokenChecks(Lexer lexer, int nestingLevel) {
        this.lexer = lexer;
        this.nestingLevel = nestingLevel;
    }

    void enterLevel() throws LuaSyntaxError {
        if (++nestingLevel > NESTING_LEVELS_MAX) {
            throw lexer.errorWithoutToken("chunk has too many syntax levels");
        }
    }

    void leaveLevel() {
        nestingLevel--;
    }

    /// How many more levels of nesting are allowed.
    int levelsLeft() {
        return NESTING_LEVELS_MAX - nestingLevel;
    }

    /// Skips the current token if it is of this kind; returns whether it was.
    boolean skipIf(int token) throws LuaSyntaxError {
        if (lexer.token != token) {
            return false;
        }
        lexer.nextToken();
        return true;
    }

    void expect(int token) throws LuaSyntaxError {
        if (lexer.token != token) {
            throw lexer.error("'" + Token.text(token) + "' expected");
        }
    }

    void expectAndSkip(int token) throws LuaSyntaxError {
        expect(token);
        lexer.nextToken();
    }

    /// Skips the closing token `closer`, which matches the token `opener` in `line`. A missing token is a syntax
    /// error.
    void expectClosing(int closer, int opener, int line) throws LuaSyntaxError {
        if (!skipIf(closer)) {
            if (line == lexer.line) {
                expect(closer);
            }
            throw lexer.error("'" + Token.text(closer) + "' expected (to close '" + Token.text(opener) + "' at line "
                    + line + ")");
        }
    }

    LuaString expectName() throws LuaSyntaxError {
        expect(Token.NAME);
        var found = lexer.tokenString;
        lexer.nextToken();
        return found;
    }
}
