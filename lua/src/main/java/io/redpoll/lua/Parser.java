package io.redpoll.lua;

/// Parses a program and generates its code in one pass.
final class Parser {
    private final Lexer lexer;
    private final TokenChecks tokenChecks;
    private final FunctionBuilder functionBuilder;
    private final StatementParser statementParser;

    /// @param nestingLevel the nesting depth at which parsing starts; it counts towards the limit on syntax levels
    Parser(LuaString source, LuaString chunkName, int nestingLevel, CompilerMemoryCheck memoryCheck) {
        this.lexer = new Lexer(source, chunkName, memoryCheck);
        this.tokenChecks = new TokenChecks(lexer, nestingLevel);
        this.functionBuilder = new FunctionBuilder(null, lexer, chunkName, 0);
        this.statementParser = new StatementParser(lexer, tokenChecks, functionBuilder);
    }

    private Parser(Lexer lexer, TokenChecks tokenChecks, FunctionBuilder functionBuilder) {
        this.lexer = lexer;
        this.tokenChecks = tokenChecks;
        this.functionBuilder = functionBuilder;
        this.statementParser = new StatementParser(lexer, tokenChecks, functionBuilder);
    }

    /// The main function of the text.
    Prototype parseChunk() throws LuaSyntaxError {
        functionBuilder.isVararg = true;
        lexer.nextToken();
        statementParser.parseStatements();
        tokenChecks.expect(Token.END_OF_SOURCE);
        return functionBuilder.finish();
    }

    /// Parses a function within another one, from its parameters to its end.
    ///
    /// @param result set to the new closure
    static void parseNestedFunction(
            Lexer lexer,
            TokenChecks tokenChecks,
            FunctionBuilder enclosingBuilder,
            Expression result,
            boolean isMethod,
            int line)
            throws LuaSyntaxError {
        var nestedBuilder = new FunctionBuilder(enclosingBuilder, lexer, enclosingBuilder.chunkName, line);
        new Parser(lexer, tokenChecks, nestedBuilder).parseFunctionBody(isMethod, line);
        enclosingBuilder.emitClosure(nestedBuilder, nestedBuilder.finish(), result);
    }

    private void parseFunctionBody(boolean isMethod, int line) throws LuaSyntaxError {
        tokenChecks.expectAndSkip('(');
        if (isMethod) {
            functionBuilder.declareLocal(LuaString.of("self"), 0);
            functionBuilder.activateLocals(1);
        }
        parseParameters();
        tokenChecks.expectAndSkip(')');
        statementParser.parseStatements();
        tokenChecks.expectClosing(Token.END, Token.FUNCTION, line);
    }

    private void parseParameters() throws LuaSyntaxError {
        int parameterCount = 0;
        if (lexer.currentToken != ')') {
            do {
                switch (lexer.currentToken) {
                    case Token.NAME -> functionBuilder.declareLocal(tokenChecks.expectName(), parameterCount++);
                    case Token.DOTS -> {
                        lexer.nextToken();
                        functionBuilder.declareLocal(LuaString.of("arg"), parameterCount++);
                        functionBuilder.isVararg = true;
                        functionBuilder.declaresArgLocal = true;
                        functionBuilder.needsArgTable = true;
                    }
                    default -> throw lexer.error("<name> or '...' expected");
                }
            } while (!functionBuilder.isVararg && tokenChecks.skipIf(','));
        }
        functionBuilder.activateLocals(parameterCount);
        functionBuilder.parameterCount = functionBuilder.activeLocalCount - (functionBuilder.declaresArgLocal ? 1 : 0);
        functionBuilder.reserveRegisters(functionBuilder.activeLocalCount);
    }
}
