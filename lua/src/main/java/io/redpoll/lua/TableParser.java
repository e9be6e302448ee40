package io.redpoll.lua;

import io.redpoll.lua.Expression.Kind;

/// Parses one table constructor and generates its code.
final class TableParser {
    private final Lexer lexer;
    private final TokenChecks tokens;
    private final FunctionBuilder function;
    private final ExpressionParser expressionParser;

    private final Expression table = new Expression();
    /// The last item of the list, which is not in a register yet.
    private final Expression lastItem = new Expression();

    private int listItemCount;
    private int fieldCount;
    /// Number of items that are in registers, but not in the table yet.
    private int pendingItemCount;

    TableParser(Lexer lexer, TokenChecks tokens, FunctionBuilder function, ExpressionParser expressionParser) {
        this.lexer = lexer;
        this.tokens = tokens;
        this.function = function;
        this.expressionParser = expressionParser;
    }

    void parse(Expression e) throws LuaSyntaxError {
        int line = lexer.line;
        int at = function.code.emit(Op.encodeAbc(Op.NEWTABLE, 0, 0, 0));
        function.emitToNextRegister(e.set(Kind.RELOCATABLE, at));
        table.set(e);
        tokens.expectAndSkip('{');
        do {
            if (lexer.token == '}') {
                break;
            }
            moveLastItemToRegister();
            if (lexer.token == '[' || (lexer.token == Token.NAME && lexer.lookahead() == '=')) {
                parseKeyedField();
            } else {
                expressionParser.parseExpression(lastItem);
                listItemCount++;
                pendingItemCount++;
            }
        } while (tokens.skipIf(',') || tokens.skipIf(';'));
        tokens.expectClosing('}', '{', line);
        storeLastItems();
        int instruction = function.code.instructionAt(at);
        function.code.set(at, Op.withC(Op.withB(instruction, Op.packSize(listItemCount)), Op.packSize(fieldCount)));
    }

    private void parseKeyedField() throws LuaSyntaxError {
        int register = function.firstFreeRegister;
        var key = lexer.token == Token.NAME ? expressionParser.parseNameAsKey() : expressionParser.parseBracketedKey();
        fieldCount++;
        tokens.expectAndSkip('=');
        int keyOperand = function.emitAsOperand(key);
        var value = expressionParser.parseExpression();
        function.code.emit(Op.encodeAbc(Op.SETTABLE, table.registerOrIndex, keyOperand, function.emitAsOperand(value)));
        function.firstFreeRegister = register;
    }

    private void moveLastItemToRegister() throws LuaSyntaxError {
        if (lastItem.kind == Kind.VOID) {
            return;
        }
        function.emitToNextRegister(lastItem);
        lastItem.set(Kind.VOID, 0);
        if (FunctionBuilder.isSetListBatchFull(pendingItemCount)) {
            function.setList(table.registerOrIndex, listItemCount, pendingItemCount);
            pendingItemCount = 0;
        }
    }

    private void storeLastItems() throws LuaSyntaxError {
        if (pendingItemCount == 0) {
            return;
        }
        if (lastItem.mayHaveMultipleResults()) {
            function.setResultCount(lastItem, FunctionBuilder.ALL_RESULTS);
            function.setList(table.registerOrIndex, listItemCount, FunctionBuilder.ALL_RESULTS);
            listItemCount--;
        } else {
            if (lastItem.kind != Kind.VOID) {
                function.emitToNextRegister(lastItem);
            }
            function.setList(table.registerOrIndex, listItemCount, pendingItemCount);
        }
    }
}
