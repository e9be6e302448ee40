package io.redpoll.lua;

import io.redpoll.lua.Expression.Kind;
import org.jspecify.annotations.Nullable;

/// Parses the expressions of a function and emits their code.
final class ExpressionParser {
    private final Lexer lexer;
    private final TokenChecks tokens;
    private final FunctionBuilder function;

    ExpressionParser(Lexer lexer, TokenChecks tokens, FunctionBuilder function) {
        this.lexer = lexer;
        this.tokens = tokens;
        this.function = function;
    }

    Expression parseExpression() throws LuaSyntaxError {
        var e = new Expression();
        parseExpression(e);
        return e;
    }

    void parseExpression(Expression e) throws LuaSyntaxError {
        parseSubexpression(e, 0);
    }

    /// Parses a list of expressions and returns their number. The code of the last expression is not complete yet.
    int parseExpressionList(Expression last) throws LuaSyntaxError {
        int count = 1;
        parseExpression(last);
        while (tokens.skipIf(',')) {
            function.emitToNextRegister(last);
            last.set(Kind.VOID, 0);
            parseExpression(last);
            count++;
        }
        return count;
    }

    /// Parses an expression as long as its binary operators have a higher precedence than `priorityLimit`. Returns
    /// the first operator that does not, or null if no operator follows.
    private @Nullable Operator parseSubexpression(Expression e, int priorityLimit) throws LuaSyntaxError {
        tokens.enterLevel();
        switch (lexer.token) {
            case Token.NOT -> {
                parseUnaryOperand(e);
                function.emitNot(e);
            }
            case '-' -> {
                parseUnaryOperand(e);
                function.negate(e);
            }
            case '#' -> {
                parseUnaryOperand(e);
                function.length(e);
            }
            default -> parseSimpleExpression(e);
        }
        var operator = Operator.of(lexer.token);
        while (operator != null && operator.leftPriority > priorityLimit) {
            lexer.nextToken();
            function.prepareLeftOperand(operator, e);
            var right = new Expression();
            var next = parseSubexpression(right, operator.rightPriority);
            function.emitBinaryOperator(operator, e, right);
            operator = next;
        }
        tokens.leaveLevel();
        return operator;
    }

    private void parseUnaryOperand(Expression e) throws LuaSyntaxError {
        lexer.nextToken();
        parseSubexpression(e, Operator.UNARY_PRIORITY);
    }

    private void parseSimpleExpression(Expression e) throws LuaSyntaxError {
        switch (lexer.token) {
            case Token.NUMBER -> e.set(Kind.NUMBER, 0).number = lexer.tokenNumber;
            case Token.STRING -> e.set(Kind.CONSTANT, function.addConstant(lexer.tokenString));
            case Token.NIL -> e.set(Kind.NIL, 0);
            case Token.TRUE -> e.set(Kind.TRUE, 0);
            case Token.FALSE -> e.set(Kind.FALSE, 0);
            case Token.DOTS -> {
                if (!function.isVararg) {
                    throw lexer.error("cannot use '...' outside a vararg function");
                }
                function.needsArgTable = false;
                e.set(Kind.VARARG, function.code.emit(Op.encodeAbc(Op.VARARG, 0, 1, 0)));
            }
            case '{' -> {
                new TableParser(lexer, tokens, function, this).parse(e);
                return;
            }
            case Token.FUNCTION -> {
                lexer.nextToken();
                Parser.parseNestedFunction(lexer, tokens, function, e, false, lexer.line);
                return;
            }
            default -> {
                parsePrimaryExpression(e);
                return;
            }
        }
        lexer.nextToken();
    }

    void parsePrimaryExpression(Expression e) throws LuaSyntaxError {
        parsePrefixExpression(e);
        while (true) {
            switch (lexer.token) {
                case '.' -> field(e);
                case '[' -> {
                    function.emitToAnyRegister(e);
                    function.makeIndexed(e, parseBracketedKey());
                }
                case ':' -> {
                    lexer.nextToken();
                    function.emitMethodLookup(e, parseNameAsKey());
                    parseCallArguments(e);
                }
                case '(', Token.STRING, '{' -> {
                    function.emitToNextRegister(e);
                    parseCallArguments(e);
                }
                default -> {
                    return;
                }
            }
        }
    }

    private void parsePrefixExpression(Expression e) throws LuaSyntaxError {
        switch (lexer.token) {
            case '(' -> {
                int line = lexer.line;
                lexer.nextToken();
                parseExpression(e);
                tokens.expectClosing(')', '(', line);
                function.emitVariableRead(e);
            }
            case Token.NAME -> parseVariable(e);
            default -> throw lexer.error("unexpected symbol");
        }
    }

    void parseVariable(Expression e) throws LuaSyntaxError {
        var found = tokens.expectName();
        if (!function.resolveVariable(found, e, true)) {
            e.set(Kind.GLOBAL, function.addConstant(found));
        }
    }

    void field(Expression e) throws LuaSyntaxError {
        function.emitToAnyRegister(e);
        lexer.nextToken();
        function.makeIndexed(e, parseNameAsKey());
    }

    Expression parseNameAsKey() throws LuaSyntaxError {
        return new Expression().set(Kind.CONSTANT, function.addConstant(tokens.expectName()));
    }

    Expression parseBracketedKey() throws LuaSyntaxError {
        lexer.nextToken();
        var key = parseExpression();
        function.emitAsValue(key);
        tokens.expectAndSkip(']');
        return key;
    }

    private void parseCallArguments(Expression callee) throws LuaSyntaxError {
        var last = new Expression();
        int line = lexer.line;
        switch (lexer.token) {
            case '(' -> {
                if (line != lexer.previousTokenLine) {
                    throw lexer.error("ambiguous syntax (function call x new statement)");
                }
                lexer.nextToken();
                if (lexer.token != ')') {
                    parseExpressionList(last);
                    function.setResultCount(last, FunctionBuilder.ALL_RESULTS);
                }
                tokens.expectClosing(')', '(', line);
            }
            case '{' -> new TableParser(lexer, tokens, function, this).parse(last);
            case Token.STRING -> {
                last.set(Kind.CONSTANT, function.addConstant(lexer.tokenString));
                lexer.nextToken();
            }
            default -> throw lexer.error("function arguments expected");
        }
        int base = callee.registerOrIndex;
        int count;
        if (last.mayHaveMultipleResults()) {
            count = FunctionBuilder.ALL_RESULTS;
        } else {
            if (last.kind != Kind.VOID) {
                function.emitToNextRegister(last);
            }
            count = function.firstFreeRegister - (base + 1);
        }
        callee.set(Kind.CALL, function.code.emit(Op.encodeAbc(Op.CALL, base, count + 1, 2)));
        function.code.setLastLine(line);
        function.firstFreeRegister = base + 1;
    }
}
