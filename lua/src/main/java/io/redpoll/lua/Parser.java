package io.redpoll.lua;

/// Parses a program and generates its code in one pass.
final class Parser {
    private final Lexer lexer;
    private final TokenChecks tokens;
    private final FunctionBuilder function;
    private final StatementParser body;

    /// @param level the nesting depth at which parsing starts; it counts towards the limit on syntax levels
    Parser(LuaString source, LuaString name, int level, CompilerMemoryCheck check) {
        this.lexer = new Lexer(source, name, check);
        this.tokens = new TokenChecks(lexer, level);
        this.function = new FunctionBuilder(null, lexer, name, 0);
        this.body = new StatementParser(lexer, tokens, function);
    }

    private Parser(Lexer lexer, TokenChecks tokens, FunctionBuilder function) {
        this.lexer = lexer;
        this.tokens = tokens;
        this.function = function;
        this.body = new StatementParser(lexer, tokens, function);
    }

    /// The main function of the text.
    Prototype chunk() throws LuaSyntaxError {
        function.isVararg = true;
        lexer.next();
        body.statements();
        tokens.check(Token.END_OF_SOURCE);
        return function.finish();
    }

    /// Parses a function within another one, from its parameters to its end.
    ///
    /// @param e set to the new closure
    static void function(
            Lexer lexer, TokenChecks tokens, FunctionBuilder outer, Expression e, boolean isMethod, int line)
            throws LuaSyntaxError {
        var inner = new FunctionBuilder(outer, lexer, outer.source, line);
        new Parser(lexer, tokens, inner).function(isMethod, line);
        outer.closure(inner, inner.finish(), e);
    }

    private void function(boolean isMethod, int line) throws LuaSyntaxError {
        tokens.checkNext('(');
        if (isMethod) {
            function.declare(LuaString.of("self"), 0);
            function.activate(1);
        }
        parameters();
        tokens.checkNext(')');
        body.statements();
        tokens.checkMatch(Token.END, Token.FUNCTION, line);
    }

    private void parameters() throws LuaSyntaxError {
        int count = 0;
        if (lexer.token != ')') {
            do {
                switch (lexer.token) {
                    case Token.NAME -> function.declare(tokens.checkName(), count++);
                    case Token.DOTS -> {
                        lexer.next();
                        function.declare(LuaString.of("arg"), count++);
                        function.isVararg = true;
                        function.hasArg = true;
                        function.needsArg = true;
                    }
                    default -> throw lexer.error("<name> or '...' expected");
                }
            } while (!function.isVararg && tokens.testNext(','));
        }
        function.activate(count);
        function.parameterCount = function.activeCount - (function.hasArg ? 1 : 0);
        function.reserve(function.activeCount);
    }
}
