package io.redpoll.lua;

import io.redpoll.lua.Expression.Kind;
import org.jspecify.annotations.Nullable;

/// Parses the expressions of a function and emits their code.
final class ExpressionParser {
    private final Lexer lexer;
    private final TokenChecks tokenChecks;
    private final FunctionBuilder functionBuilder;

    ExpressionParser(Lexer lexer, TokenChecks tokenChecks, FunctionBuilder functionBuilder) {
        this.lexer = lexer;
        this.tokenChecks = tokenChecks;
        this.functionBuilder = functionBuilder;
    }

    Expression parseExpression() throws LuaSyntaxError {
        var expression = new Expression();
        parseExpression(expression);
        return expression;
    }

    void parseExpression(Expression result) throws LuaSyntaxError {
        parseSubexpression(result, 0);
    }

    /// Parses a list of expressions and returns their number. The code of the last expression is not complete yet.
    int parseExpressionList(Expression lastExpression) throws LuaSyntaxError {
        int count = 1;
        parseExpression(lastExpression);
        while (tokenChecks.skipIf(',')) {
            functionBuilder.emitToNextRegister(lastExpression);
            lastExpression.set(Kind.VOID, 0);
            parseExpression(lastExpression);
            count++;
        }
        return count;
    }

    /// Parses an expression as long as its binary operators have a higher precedence than `priorityLimit`. Returns
    /// the first operator that does not, or null if no operator follows.
    private @Nullable Operator parseSubexpression(Expression result, int priorityLimit) throws LuaSyntaxError {
        tokenChecks.enterNestingLevel();
        switch (lexer.currentToken) {
            case Token.NOT -> {
                parseUnaryOperand(result);
                functionBuilder.emitNot(result);
            }
            case '-' -> {
                parseUnaryOperand(result);
                functionBuilder.negate(result);
            }
            case '#' -> {
                parseUnaryOperand(result);
                functionBuilder.length(result);
            }
            default -> parseSimpleExpression(result);
        }
        var operator = Operator.of(lexer.currentToken);
        while (operator != null && operator.leftPriority > priorityLimit) {
            lexer.nextToken();
            functionBuilder.prepareLeftOperand(operator, result);
            var right = new Expression();
            var nextOperator = parseSubexpression(right, operator.rightPriority);
            functionBuilder.emitBinaryOperator(operator, result, right);
            operator = nextOperator;
        }
        tokenChecks.leaveNestingLevel();
        return operator;
    }

    private void parseUnaryOperand(Expression result) throws LuaSyntaxError {
        lexer.nextToken();
        parseSubexpression(result, Operator.UNARY_PRIORITY);
    }

    private void parseSimpleExpression(Expression result) throws LuaSyntaxError {
        switch (lexer.currentToken) {
            case Token.NUMBER -> result.set(Kind.NUMBER, 0).numberValue = lexer.tokenNumber;
            case Token.STRING -> result.set(Kind.CONSTANT, functionBuilder.addConstant(lexer.tokenString));
            case Token.NIL -> result.set(Kind.NIL, 0);
            case Token.TRUE -> result.set(Kind.TRUE, 0);
            case Token.FALSE -> result.set(Kind.FALSE, 0);
            case Token.DOTS -> {
                if (!functionBuilder.isVararg) {
                    throw lexer.error("cannot use '...' outside a vararg function");
                }
                functionBuilder.needsArgTable = false;
                result.set(Kind.VARARG, functionBuilder.codeBuffer.emit(Op.encodeAbc(Op.VARARG, 0, 1, 0)));
            }
            case '{' -> {
                new TableParser(lexer, tokenChecks, functionBuilder, this).parse(result);
                return;
            }
            case Token.FUNCTION -> {
                lexer.nextToken();
                Parser.parseNestedFunction(lexer, tokenChecks, functionBuilder, result, false, lexer.line);
                return;
            }
            default -> {
                parsePrimaryExpression(result);
                return;
            }
        }
        lexer.nextToken();
    }

    void parsePrimaryExpression(Expression result) throws LuaSyntaxError {
        parsePrefixExpression(result);
        while (true) {
            switch (lexer.currentToken) {
                case '.' -> field(result);
                case '[' -> {
                    functionBuilder.emitToAnyRegister(result);
                    functionBuilder.makeIndexed(result, parseBracketedKey());
                }
                case ':' -> {
                    lexer.nextToken();
                    functionBuilder.emitMethodLookup(result, parseNameAsKey());
                    parseCallArguments(result);
                }
                case '(', Token.STRING, '{' -> {
                    functionBuilder.emitToNextRegister(result);
                    parseCallArguments(result);
                }
                default -> {
                    return;
                }
            }
        }
    }

    private void parsePrefixExpression(Expression result) throws LuaSyntaxError {
        switch (lexer.currentToken) {
            case '(' -> {
                int line = lexer.line;
                lexer.nextToken();
                parseExpression(result);
                tokenChecks.expectClosing(')', '(', line);
                functionBuilder.emitVariableRead(result);
            }
            case Token.NAME -> parseVariable(result);
            default -> throw lexer.error("unexpected symbol");
        }
    }

    void parseVariable(Expression result) throws LuaSyntaxError {
        var variableName = tokenChecks.expectName();
        if (!functionBuilder.resolveVariable(variableName, result, true)) {
            result.set(Kind.GLOBAL, functionBuilder.addConstant(variableName));
        }
    }

    void field(Expression tableExpression) throws LuaSyntaxError {
        functionBuilder.emitToAnyRegister(tableExpression);
        lexer.nextToken();
        functionBuilder.makeIndexed(tableExpression, parseNameAsKey());
    }

    Expression parseNameAsKey() throws LuaSyntaxError {
        return new Expression().set(Kind.CONSTANT, functionBuilder.addConstant(tokenChecks.expectName()));
    }

    Expression parseBracketedKey() throws LuaSyntaxError {
        lexer.nextToken();
        var key = parseExpression();
        functionBuilder.emitAsValue(key);
        tokenChecks.expectAndSkip(']');
        return key;
    }

    private void parseCallArguments(Expression callee) throws LuaSyntaxError {
        var lastArgument = new Expression();
        int line = lexer.line;
        switch (lexer.currentToken) {
            case '(' -> {
                if (line != lexer.previousTokenLine) {
                    throw lexer.error("ambiguous syntax (function call x new statement)");
                }
                lexer.nextToken();
                if (lexer.currentToken != ')') {
                    parseExpressionList(lastArgument);
                    functionBuilder.setResultCount(lastArgument, FunctionBuilder.ALL_RESULTS);
                }
                tokenChecks.expectClosing(')', '(', line);
            }
            case '{' -> new TableParser(lexer, tokenChecks, functionBuilder, this).parse(lastArgument);
            case Token.STRING -> {
                lastArgument.set(Kind.CONSTANT, functionBuilder.addConstant(lexer.tokenString));
                lexer.nextToken();
            }
            default -> throw lexer.error("function arguments expected");
        }
        int calleeRegister = callee.registerOrIndex;
        int argumentCount;
        if (lastArgument.mayHaveMultipleResults()) {
            argumentCount = FunctionBuilder.ALL_RESULTS;
        } else {
            if (lastArgument.kind != Kind.VOID) {
                functionBuilder.emitToNextRegister(lastArgument);
            }
            argumentCount = functionBuilder.firstFreeRegister - (calleeRegister + 1);
        }
        callee.set(
                Kind.CALL,
                functionBuilder.codeBuffer.emit(Op.encodeAbc(Op.CALL, calleeRegister, argumentCount + 1, 2)));
        functionBuilder.codeBuffer.setLastLine(line);
        functionBuilder.firstFreeRegister = calleeRegister + 1;
    }
}
