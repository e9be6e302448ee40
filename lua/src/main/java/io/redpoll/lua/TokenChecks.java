package io.redpoll.lua;

/// Reads the tokens that the grammar expects next, and limits the nesting depth of a program.
final class TokenChecks {
    private static final int LEVELS_MAX = 200;

    private final Lexer lexer;
    private int level;

    /// @param level the nesting depth at which parsing starts
    TokenChecks(Lexer lexer, int level) {
        this.lexer = lexer;
        this.level = level;
    }

    void enterLevel() throws LuaSyntaxError {
        if (++level > LEVELS_MAX) {
            throw lexer.errorWithoutToken("chunk has too many syntax levels");
        }
    }

    void leaveLevel() {
        level--;
    }

    /// How many more levels of nesting are allowed.
    int levelsLeft() {
        return LEVELS_MAX - level;
    }

    /// Skips the current token if it is of this kind; returns whether it was.
    boolean testNext(int token) throws LuaSyntaxError {
        if (lexer.token != token) {
            return false;
        }
        lexer.next();
        return true;
    }

    void check(int token) throws LuaSyntaxError {
        if (lexer.token != token) {
            throw lexer.error("'" + Token.text(token) + "' expected");
        }
    }

    void checkNext(int token) throws LuaSyntaxError {
        check(token);
        lexer.next();
    }

    /// Skips the closing token `what`, which matches the token `opener` in `line`. A missing token is a syntax error.
    void checkMatch(int what, int opener, int line) throws LuaSyntaxError {
        if (!testNext(what)) {
            if (line == lexer.line) {
                check(what);
            }
            throw lexer.error(
                    "'" + Token.text(what) + "' expected (to close '" + Token.text(opener) + "' at line " + line + ")");
        }
    }

    LuaString checkName() throws LuaSyntaxError {
        check(Token.NAME);
        var found = lexer.string;
        lexer.next();
        return found;
    }
}
