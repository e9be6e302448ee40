package io.redpoll.lua;

/// Parses a program and generates its code in one pass.
final class Parser {
    private final Lexer lexer;
    private final TokenChecks tokens;
    private final FunctionBuilder function;
    private final StatementParser statementParser;

    /// @param level the nesting depth at which parsing starts; it counts towards the limit on syntax levels
    Parser(LuaString source, LuaString name, int level, CompilerMemoryCheck check) {
        this.lexer = new Lexer(source, name, check);
        this.tokens = new TokenChecks(lexer, level);
        this.function = new FunctionBuilder(null, lexer, name, 0);
        this.statementParser = new StatementParser(lexer, tokens, function);
    }

    private Parser(Lexer lexer, TokenChecks tokens, FunctionBuilder function) {
        this.lexer = lexer;
        this.tokens = tokens;
        this.function = function;
        this.statementParser = new StatementParser(lexer, tokens, function);
    }

    /// The main function of the text.
    Prototype parseChunk() throws LuaSyntaxError {
        function.isVararg = true;
        lexer.nextToken();
        statementParser.parseStatements();
        tokens.expect(Token.END_OF_SOURCE);
        return function.finish();
    }

    /// Parses a function within another one, from its parameters to its end.
    ///
    /// @param e set to the new closure
    static void parseNestedFunction(
            Lexer lexer, TokenChecks tokens, FunctionBuilder outer, Expression e, boolean isMethod, int line)
            throws LuaSyntaxError {
        var inner = new FunctionBuilder(outer, lexer, outer.source, line);
        new Parser(lexer, tokens, inner).parseFunctionBody(isMethod, line);
        outer.emitClosure(inner, inner.finish(), e);
    }

    private void parseFunctionBody(boolean isMethod, int line) throws LuaSyntaxError {
        tokens.expectAndSkip('(');
        if (isMethod) {
            function.declareLocal(LuaString.of("self"), 0);
            function.activateLocals(1);
        }
        parseParameters();
        tokens.expectAndSkip(')');
        statementParser.parseStatements();
        tokens.expectClosing(Token.END, Token.FUNCTION, line);
    }

    private void parseParameters() throws LuaSyntaxError {
        int count = 0;
        if (lexer.token != ')') {
            do {
                switch (lexer.token) {
                    case Token.NAME -> function.declareLocal(tokens.expectName(), count++);
                    case Token.DOTS -> {
                        lexer.nextToken();
                        function.declareLocal(LuaString.of("arg"), count++);
                        function.isVararg = true;
                        function.declaresArgLocal = true;
                        function.needsArgTable = true;
                    }
                    default -> throw lexer.error("<name> or '...' expected");
                }
            } while (!function.isVararg && tokens.skipIf(','));
        }
        function.activateLocals(count);
        function.parameterCount = function.activeLocalCount - (function.declaresArgLocal ? 1 : 0);
        function.reserveRegisters(function.activeLocalCount);
    }
}
