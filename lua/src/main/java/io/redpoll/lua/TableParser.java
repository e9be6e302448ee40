package io.redpoll.lua;

import io.redpoll.lua.Expression.Kind;

/// Parses one table constructor and generates its code.
final class TableParser {
    private final Lexer lexer;
    private final TokenChecks tokenChecks;
    private final FunctionBuilder functionBuilder;
    private final ExpressionParser expressionParser;

    private final Expression table = new Expression();
    /// The last item of the list, which is not in a register yet.
    private final Expression lastItem = new Expression();

    private int listItemCount;
    private int keyedFieldCount;
    /// Number of items that are in registers, but not in the table yet.
    private int pendingItemCount;

    TableParser(
            Lexer lexer, TokenChecks tokenChecks, FunctionBuilder functionBuilder, ExpressionParser expressionParser) {
        this.lexer = lexer;
        this.tokenChecks = tokenChecks;
        this.functionBuilder = functionBuilder;
        this.expressionParser = expressionParser;
    }

    void parse(Expression result) throws LuaSyntaxError {
        int line = lexer.line;
        int newTablePc = functionBuilder.codeBuffer.emit(Op.encodeAbc(Op.NEWTABLE, 0, 0, 0));
        functionBuilder.emitToNextRegister(result.set(Kind.RELOCATABLE, newTablePc));
        table.set(result);
        tokenChecks.expectAndSkip('{');
        do {
            if (lexer.currentToken == '}') {
                break;
            }
            moveLastItemToRegister();
            if (lexer.currentToken == '[' || (lexer.currentToken == Token.NAME && lexer.peekNextToken() == '=')) {
                parseKeyedField();
            } else {
                expressionParser.parseExpression(lastItem);
                listItemCount++;
                pendingItemCount++;
            }
        } while (tokenChecks.skipIf(',') || tokenChecks.skipIf(';'));
        tokenChecks.expectClosing('}', '{', line);
        storeLastItems();
        int instruction = functionBuilder.codeBuffer.instructionAt(newTablePc);
        functionBuilder.codeBuffer.set(
                newTablePc,
                Op.withOperandC(
                        Op.withOperandB(instruction, Op.packTableSize(listItemCount)),
                        Op.packTableSize(keyedFieldCount)));
    }

    private void parseKeyedField() throws LuaSyntaxError {
        int savedFirstFreeRegister = functionBuilder.firstFreeRegister;
        var key = lexer.currentToken == Token.NAME
                ? expressionParser.parseNameAsKey()
                : expressionParser.parseBracketedKey();
        keyedFieldCount++;
        tokenChecks.expectAndSkip('=');
        int keyOperand = functionBuilder.emitAsOperand(key);
        var value = expressionParser.parseExpression();
        functionBuilder.codeBuffer.emit(
                Op.encodeAbc(Op.SETTABLE, table.registerOrIndex, keyOperand, functionBuilder.emitAsOperand(value)));
        functionBuilder.firstFreeRegister = savedFirstFreeRegister;
    }

    private void moveLastItemToRegister() throws LuaSyntaxError {
        if (lastItem.kind == Kind.VOID) {
            return;
        }
        functionBuilder.emitToNextRegister(lastItem);
        lastItem.set(Kind.VOID, 0);
        if (FunctionBuilder.isSetListBatchFull(pendingItemCount)) {
            functionBuilder.setList(table.registerOrIndex, listItemCount, pendingItemCount);
            pendingItemCount = 0;
        }
    }

    private void storeLastItems() throws LuaSyntaxError {
        if (pendingItemCount == 0) {
            return;
        }
        if (lastItem.mayHaveMultipleResults()) {
            functionBuilder.setResultCount(lastItem, FunctionBuilder.ALL_RESULTS);
            functionBuilder.setList(table.registerOrIndex, listItemCount, FunctionBuilder.ALL_RESULTS);
            listItemCount--;
        } else {
            if (lastItem.kind != Kind.VOID) {
                functionBuilder.emitToNextRegister(lastItem);
            }
            functionBuilder.setList(table.registerOrIndex, listItemCount, pendingItemCount);
        }
    }
}
