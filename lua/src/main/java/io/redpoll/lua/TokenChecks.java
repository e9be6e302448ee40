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

    void enterNestingLevel() throws LuaSyntaxError {
        if (++nestingLevel > NESTING_LEVELS_MAX) {
            throw lexer.errorWithoutToken("chunk has too many syntax levels");
        }
    }

    void leaveNestingLevel() {
        nestingLevel--;
    }

    /// How many more levels of nesting are allowed.
    int nestingLevelsLeft() {
        return NESTING_LEVELS_MAX - nestingLevel;
    }

    /// Skips the current token if it is of this kind; returns whether it was.
    boolean skipIf(int token) throws LuaSyntaxError {
        if (lexer.currentToken != token) {
            return false;
        }
        lexer.nextToken();
        return true;
    }

    void expect(int token) throws LuaSyntaxError {
        if (lexer.currentToken != token) {
            throw lexer.error("'" + Token.text(token) + "' expected");
        }
    }

    void expectAndSkip(int token) throws LuaSyntaxError {
        expect(token);
        lexer.nextToken();
    }

    /// Skips the closing token `closingToken`, which matches the token `openingToken` in `openingLine`. A missing
    /// token is a syntax error.
    void expectClosing(int closingToken, int openingToken, int openingLine) throws LuaSyntaxError {
        if (!skipIf(closingToken)) {
            if (openingLine == lexer.line) {
                expect(closingToken);
            }
            throw lexer.error("'" + Token.text(closingToken) + "' expected (to close '" + Token.text(openingToken)
                    + "' at line " + openingLine + ")");
        }
    }

    LuaString expectName() throws LuaSyntaxError {
        expect(Token.NAME);
        var name = lexer.tokenString;
        lexer.nextToken();
        return name;
    }
}
