package io.redpoll.lua;

import io.redpoll.lua.Expression.Kind;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Parses the statements of a function and generates their code.
final class StatementParser {
    /// The left sides of an assignment, the last one first.
    private record Target(@Nullable Target previous, Expression variable) {}

    private final Lexer lexer;
    private final TokenChecks tokenChecks;
    private final FunctionBuilder functionBuilder;
    private final ExpressionParser expressionParser;

    StatementParser(Lexer lexer, TokenChecks tokenChecks, FunctionBuilder functionBuilder) {
        this.lexer = lexer;
        this.tokenChecks = tokenChecks;
        this.functionBuilder = functionBuilder;
        this.expressionParser = new ExpressionParser(lexer, tokenChecks, functionBuilder);
    }

    private boolean isAtBlockEnd() {
        return switch (lexer.currentToken) {
            case Token.ELSE, Token.ELSEIF, Token.END, Token.UNTIL, Token.END_OF_SOURCE -> true;
            default -> false;
        };
    }

    /// Parses all statements up to the end of a block.
    void parseStatements() throws LuaSyntaxError {
        boolean mustEndBlock = false;
        tokenChecks.enterNestingLevel();
        while (!mustEndBlock && !isAtBlockEnd()) {
            mustEndBlock = parseStatement();
            tokenChecks.skipIf(';');
            functionBuilder.firstFreeRegister = functionBuilder.activeLocalCount;
        }
        tokenChecks.leaveNestingLevel();
    }

    private void parseBlock() throws LuaSyntaxError {
        functionBuilder.enterBlock(false);
        parseStatements();
        functionBuilder.leaveBlock();
    }

    /// Parses a statement; returns whether it must be the last one of its block.
    private boolean parseStatement() throws LuaSyntaxError {
        int line = lexer.line;
        switch (lexer.currentToken) {
            case Token.IF -> parseIf(line);
            case Token.WHILE -> parseWhile(line);
            case Token.DO -> {
                lexer.nextToken();
                parseBlock();
                tokenChecks.expectClosing(Token.END, Token.DO, line);
            }
            case Token.FOR -> parseFor(line);
            case Token.REPEAT -> parseRepeat(line);
            case Token.FUNCTION -> parseFunctionStatement(line);
            case Token.LOCAL -> {
                lexer.nextToken();
                if (tokenChecks.skipIf(Token.FUNCTION)) {
                    parseLocalFunction();
                } else {
                    parseLocalStatement();
                }
            }
            case Token.RETURN -> {
                parseReturn();
                return true;
            }
            case Token.BREAK -> {
                lexer.nextToken();
                emitBreak();
                return true;
            }
            default -> parseCallOrAssignment();
        }
        return false;
    }

    private void parseIf(int line) throws LuaSyntaxError {
        int jumpsToEnd = CodeBuffer.NO_JUMP;
        int jumpsIfFalse = parseConditionAndBlock();
        while (lexer.currentToken == Token.ELSEIF) {
            jumpsToEnd = functionBuilder.codeBuffer.joinJumpLists(jumpsToEnd, functionBuilder.codeBuffer.emitJump());
            functionBuilder.codeBuffer.patchJumpsToNextInstruction(jumpsIfFalse);
            jumpsIfFalse = parseConditionAndBlock();
        }
        if (lexer.currentToken == Token.ELSE) {
            jumpsToEnd = functionBuilder.codeBuffer.joinJumpLists(jumpsToEnd, functionBuilder.codeBuffer.emitJump());
            functionBuilder.codeBuffer.patchJumpsToNextInstruction(jumpsIfFalse);
            lexer.nextToken();
            parseBlock();
        } else {
            jumpsToEnd = functionBuilder.codeBuffer.joinJumpLists(jumpsToEnd, jumpsIfFalse);
        }
        functionBuilder.codeBuffer.patchJumpsToNextInstruction(jumpsToEnd);
        tokenChecks.expectClosing(Token.END, Token.IF, line);
    }

    private int parseConditionAndBlock() throws LuaSyntaxError {
        lexer.nextToken();
        int jumpsIfFalse = parseCondition();
        tokenChecks.expectAndSkip(Token.THEN);
        parseBlock();
        return jumpsIfFalse;
    }

    /// The jumps taken if the condition is false.
    private int parseCondition() throws LuaSyntaxError {
        var condition = expressionParser.parseExpression();
        if (condition.kind == Kind.NIL) {
            condition.kind = Kind.FALSE;
        }
        functionBuilder.fallThroughIfTrue(condition);
        return condition.jumpListIfFalse;
    }

    private void parseWhile(int line) throws LuaSyntaxError {
        lexer.nextToken();
        int loopStartPc = functionBuilder.codeBuffer.markJumpTarget();
        int exitJumps = parseCondition();
        functionBuilder.enterBlock(true);
        tokenChecks.expectAndSkip(Token.DO);
        parseBlock();
        functionBuilder.codeBuffer.patchJumps(functionBuilder.codeBuffer.emitJump(), loopStartPc);
        tokenChecks.expectClosing(Token.END, Token.WHILE, line);
        functionBuilder.leaveBlock();
        functionBuilder.codeBuffer.patchJumpsToNextInstruction(exitJumps);
    }

    private void parseRepeat(int line) throws LuaSyntaxError {
        int loopStartPc = functionBuilder.codeBuffer.markJumpTarget();
        functionBuilder.enterBlock(true);
        functionBuilder.enterBlock(false);
        var scope = Objects.requireNonNull(functionBuilder.currentBlock);
        lexer.nextToken();
        parseStatements();
        tokenChecks.expectClosing(Token.UNTIL, Token.REPEAT, line);
        int jumpsIfFalse = parseCondition();
        if (scope.hasCapturedLocals) {
            emitBreak();
            functionBuilder.codeBuffer.patchJumpsToNextInstruction(jumpsIfFalse);
            functionBuilder.leaveBlock();
            functionBuilder.codeBuffer.patchJumps(functionBuilder.codeBuffer.emitJump(), loopStartPc);
        } else {
            functionBuilder.leaveBlock();
            functionBuilder.codeBuffer.patchJumps(jumpsIfFalse, loopStartPc);
        }
        functionBuilder.leaveBlock();
    }

    private void emitBreak() throws LuaSyntaxError {
        var block = functionBuilder.currentBlock;
        boolean hasCapturedLocals = false;
        while (block != null && !block.isLoop) {
            hasCapturedLocals |= block.hasCapturedLocals;
            block = block.enclosingBlock;
        }
        if (block == null) {
            throw lexer.error("no loop to break");
        }
        if (hasCapturedLocals) {
            functionBuilder.codeBuffer.emit(Op.encodeAbc(Op.CLOSE, block.activeLocalCountAtEntry, 0, 0));
        }
        block.breakJumpList =
                functionBuilder.codeBuffer.joinJumpLists(block.breakJumpList, functionBuilder.codeBuffer.emitJump());
    }

    private void parseFor(int line) throws LuaSyntaxError {
        functionBuilder.enterBlock(true);
        lexer.nextToken();
        var variableName = tokenChecks.expectName();
        switch (lexer.currentToken) {
            case '=' -> parseNumericFor(variableName, line);
            case ',', Token.IN -> parseGenericFor(variableName);
            default -> throw lexer.error("'=' or 'in' expected");
        }
        tokenChecks.expectClosing(Token.END, Token.FOR, line);
        functionBuilder.leaveBlock();
    }

    private void parseNumericFor(LuaString variableName, int line) throws LuaSyntaxError {
        int baseRegister = functionBuilder.firstFreeRegister;
        declareHiddenLocal("(for index)", 0);
        declareHiddenLocal("(for limit)", 1);
        declareHiddenLocal("(for step)", 2);
        functionBuilder.declareLocal(variableName, 3);
        tokenChecks.expectAndSkip('=');
        functionBuilder.emitToNextRegister(expressionParser.parseExpression());
        tokenChecks.expectAndSkip(',');
        functionBuilder.emitToNextRegister(expressionParser.parseExpression());
        if (tokenChecks.skipIf(',')) {
            functionBuilder.emitToNextRegister(expressionParser.parseExpression());
        } else {
            functionBuilder.codeBuffer.emit(
                    Op.encodeAbx(Op.LOADK, functionBuilder.firstFreeRegister, functionBuilder.addConstant(1)));
            functionBuilder.reserveRegisters(1);
        }
        parseForBody(baseRegister, line, 1, true);
    }

    private void declareHiddenLocal(String name, int indexInDeclaration) throws LuaSyntaxError {
        functionBuilder.declareLocal(LuaString.of(name), indexInDeclaration);
    }

    private void parseGenericFor(LuaString firstVariableName) throws LuaSyntaxError {
        int baseRegister = functionBuilder.firstFreeRegister;
        declareHiddenLocal("(for generator)", 0);
        declareHiddenLocal("(for state)", 1);
        declareHiddenLocal("(for control)", 2);
        functionBuilder.declareLocal(firstVariableName, 3);
        int variableCount = 1;
        while (tokenChecks.skipIf(',')) {
            functionBuilder.declareLocal(tokenChecks.expectName(), 3 + variableCount++);
        }
        tokenChecks.expectAndSkip(Token.IN);
        int line = lexer.line;
        var lastExpression = new Expression();
        adjustValueCount(3, expressionParser.parseExpressionList(lastExpression), lastExpression);
        functionBuilder.ensureStackSize(3);
        parseForBody(baseRegister, line, variableCount, false);
    }

    private void parseForBody(int baseRegister, int line, int variableCount, boolean isNumeric) throws LuaSyntaxError {
        functionBuilder.activateLocals(3);
        tokenChecks.expectAndSkip(Token.DO);
        int entryJumpPc = isNumeric
                ? functionBuilder.codeBuffer.emit(
                        Op.withJumpOffset(Op.encodeAbx(Op.FORPREP, baseRegister, 0), CodeBuffer.NO_JUMP))
                : functionBuilder.codeBuffer.emitJump();
        functionBuilder.enterBlock(false);
        functionBuilder.activateLocals(variableCount);
        functionBuilder.reserveRegisters(variableCount);
        parseBlock();
        functionBuilder.leaveBlock();
        functionBuilder.codeBuffer.patchJumpsToNextInstruction(entryJumpPc);
        int loopInstructionPc = isNumeric
                ? functionBuilder.codeBuffer.emit(
                        Op.withJumpOffset(Op.encodeAbx(Op.FORLOOP, baseRegister, 0), CodeBuffer.NO_JUMP))
                : functionBuilder.codeBuffer.emit(Op.encodeAbc(Op.TFORLOOP, baseRegister, 0, variableCount));
        functionBuilder.codeBuffer.setLastLine(line);
        functionBuilder.codeBuffer.patchJumps(
                isNumeric ? loopInstructionPc : functionBuilder.codeBuffer.emitJump(), entryJumpPc + 1);
    }

    private void parseFunctionStatement(int line) throws LuaSyntaxError {
        lexer.nextToken();
        var variable = new Expression();
        expressionParser.parseVariable(variable);
        boolean isMethod = false;
        while (lexer.currentToken == '.') {
            expressionParser.field(variable);
        }
        if (lexer.currentToken == ':') {
            isMethod = true;
            expressionParser.field(variable);
        }
        var body = new Expression();
        Parser.parseNestedFunction(lexer, tokenChecks, functionBuilder, body, isMethod, line);
        functionBuilder.emitAssignment(variable, body);
        functionBuilder.codeBuffer.setLastLine(line);
    }

    private void parseLocalFunction() throws LuaSyntaxError {
        functionBuilder.declareLocal(tokenChecks.expectName(), 0);
        var variable = new Expression().set(Kind.LOCAL, functionBuilder.firstFreeRegister);
        functionBuilder.reserveRegisters(1);
        functionBuilder.activateLocals(1);
        var body = new Expression();
        Parser.parseNestedFunction(lexer, tokenChecks, functionBuilder, body, false, lexer.line);
        functionBuilder.emitAssignment(variable, body);
        functionBuilder.startDebugRangeOfLastLocal();
    }

    private void parseLocalStatement() throws LuaSyntaxError {
        int variableCount = 0;
        do {
            functionBuilder.declareLocal(tokenChecks.expectName(), variableCount++);
        } while (tokenChecks.skipIf(','));
        var lastExpression = new Expression();
        adjustValueCount(
                variableCount,
                tokenChecks.skipIf('=') ? expressionParser.parseExpressionList(lastExpression) : 0,
                lastExpression);
        functionBuilder.activateLocals(variableCount);
    }

    private void parseReturn() throws LuaSyntaxError {
        lexer.nextToken();
        if (isAtBlockEnd() || lexer.currentToken == ';') {
            functionBuilder.emitReturn(0, 0);
            return;
        }
        var lastExpression = new Expression();
        int resultCount = expressionParser.parseExpressionList(lastExpression);
        if (lastExpression.mayHaveMultipleResults()) {
            functionBuilder.setResultCount(lastExpression, FunctionBuilder.ALL_RESULTS);
            if (lastExpression.kind == Kind.CALL && resultCount == 1) {
                int callInstruction = functionBuilder.codeBuffer.instructionAt(lastExpression.registerOrIndex);
                functionBuilder.codeBuffer.set(lastExpression.registerOrIndex, (callInstruction & ~0x3f) | Op.TAILCALL);
            }
            functionBuilder.emitReturn(functionBuilder.activeLocalCount, FunctionBuilder.ALL_RESULTS);
        } else if (resultCount == 1) {
            functionBuilder.emitReturn(functionBuilder.emitToAnyRegister(lastExpression), 1);
        } else {
            functionBuilder.emitToNextRegister(lastExpression);
            functionBuilder.emitReturn(functionBuilder.activeLocalCount, resultCount);
        }
    }

    private void parseCallOrAssignment() throws LuaSyntaxError {
        var expression = new Expression();
        expressionParser.parsePrimaryExpression(expression);
        if (expression.kind == Kind.CALL) {
            functionBuilder.codeBuffer.set(
                    expression.registerOrIndex,
                    Op.withOperandC(functionBuilder.codeBuffer.instructionAt(expression.registerOrIndex), 1));
        } else {
            parseAssignment(expression);
        }
    }

    private void parseAssignment(Expression firstVariable) throws LuaSyntaxError {
        var lastTarget = newAssignmentTarget(null, firstVariable);
        int targetCount = 1;
        while (tokenChecks.skipIf(',')) {
            var nextVariable = new Expression();
            expressionParser.parsePrimaryExpression(nextVariable);
            if (nextVariable.kind == Kind.LOCAL) {
                copyConflictingLocal(lastTarget, nextVariable);
            }
            functionBuilder.checkLimit(targetCount++, tokenChecks.nestingLevelsLeft(), "variables in assignment");
            lastTarget = newAssignmentTarget(lastTarget, nextVariable);
        }
        tokenChecks.expectAndSkip('=');
        var lastExpression = new Expression();
        int valueCount = expressionParser.parseExpressionList(lastExpression);
        if (valueCount == targetCount) {
            functionBuilder.setOneResult(lastExpression);
            functionBuilder.emitAssignment(lastTarget.variable, lastExpression);
            lastTarget = lastTarget.previous;
        } else {
            adjustValueCount(targetCount, valueCount, lastExpression);
        }
        for (; lastTarget != null; lastTarget = lastTarget.previous) {
            functionBuilder.emitAssignment(
                    lastTarget.variable, new Expression().set(Kind.FIXED, functionBuilder.firstFreeRegister - 1));
        }
    }

    private Target newAssignmentTarget(@Nullable Target previous, Expression variable) throws LuaSyntaxError {
        if (variable.kind.compareTo(Kind.LOCAL) < 0 || variable.kind.compareTo(Kind.INDEXED) > 0) {
            throw lexer.error("syntax error");
        }
        return new Target(previous, variable);
    }

    /// Handles a multiple assignment such as `t[i], i = 1, 2`, which assigns to a local variable that an earlier target
    /// uses as its table or key. The earlier target then uses a copy of the variable.
    private void copyConflictingLocal(Target lastTarget, Expression local) throws LuaSyntaxError {
        int copyRegister = functionBuilder.firstFreeRegister;
        boolean hasConflict = false;
        for (var target = lastTarget; target != null; target = target.previous) {
            var variable = target.variable;
            if (variable.kind == Kind.INDEXED) {
                if (variable.registerOrIndex == local.registerOrIndex) {
                    hasConflict = true;
                    variable.registerOrIndex = copyRegister;
                }
                if (variable.keyOperand == local.registerOrIndex) {
                    hasConflict = true;
                    variable.keyOperand = copyRegister;
                }
            }
        }
        if (hasConflict) {
            functionBuilder.codeBuffer.emit(Op.encodeAbc(Op.MOVE, copyRegister, local.registerOrIndex, 0));
            functionBuilder.reserveRegisters(1);
        }
    }

    /// Adjusts the number of values in an expression list to the number of variables. The code for the last expression
    /// has not been completed yet.
    private void adjustValueCount(int variableCount, int valueCount, Expression lastExpression) throws LuaSyntaxError {
        int missingValueCount = variableCount - valueCount;
        if (lastExpression.mayHaveMultipleResults()) {
            missingValueCount = Math.max(missingValueCount + 1, 0);
            functionBuilder.setResultCount(lastExpression, missingValueCount);
            if (missingValueCount > 1) {
                functionBuilder.reserveRegisters(missingValueCount - 1);
            }
        } else {
            if (lastExpression.kind != Kind.VOID) {
                functionBuilder.emitToNextRegister(lastExpression);
            }
            if (missingValueCount > 0) {
                int register = functionBuilder.firstFreeRegister;
                functionBuilder.reserveRegisters(missingValueCount);
                functionBuilder.emitLoadNil(register, missingValueCount);
            }
        }
        functionBuilder.firstFreeRegister -= Math.max(0, valueCount - variableCount);
    }
}
