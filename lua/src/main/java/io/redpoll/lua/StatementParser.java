package io.redpoll.lua;

import io.redpoll.lua.Expression.Kind;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Parses the statements of a function and generates their code.
final class StatementParser {
    /// The left sides of an assignment, the last one first.
    private record Target(@Nullable Target previous, Expression variable) {}

    private final Lexer lexer;
    private final TokenChecks tokens;
    private final FunctionBuilder function;
    private final ExpressionParser expressionParser;

    StatementParser(Lexer lexer, TokenChecks tokens, FunctionBuilder function) {
        this.lexer = lexer;
        this.tokens = tokens;
        this.function = function;
        this.expressionParser = new ExpressionParser(lexer, tokens, function);
    }

    private boolean isBlockEnd() {
        return switch (lexer.token) {
            case Token.ELSE, Token.ELSEIF, Token.END, Token.UNTIL, Token.END_OF_SOURCE -> true;
            default -> false;
        };
    }

    /// Parses all statements up to the end of a block.
    void parseStatements() throws LuaSyntaxError {
        boolean isLast = false;
        tokens.enterLevel();
        while (!isLast && !isBlockEnd()) {
            isLast = parseStatement();
            tokens.skipIf(';');
            function.firstFreeRegister = function.activeLocalCount;
        }
        tokens.leaveLevel();
    }

    private void parseBlock() throws LuaSyntaxError {
        function.enterBlock(false);
        parseStatements();
        function.leaveBlock();
    }

    /// Parses a statement; returns whether it must be the last one of its block.
    private boolean parseStatement() throws LuaSyntaxError {
        int line = lexer.line;
        switch (lexer.token) {
            case Token.IF -> parseIf(line);
            case Token.WHILE -> parseWhile(line);
            case Token.DO -> {
                lexer.nextToken();
                parseBlock();
                tokens.expectClosing(Token.END, Token.DO, line);
            }
            case Token.FOR -> parseFor(line);
            case Token.REPEAT -> parseRepeat(line);
            case Token.FUNCTION -> parseFunctionStatement(line);
            case Token.LOCAL -> {
                lexer.nextToken();
                if (tokens.skipIf(Token.FUNCTION)) {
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
        int exits = CodeBuffer.NO_JUMP;
        int otherwise = parseConditionAndBlock();
        while (lexer.token == Token.ELSEIF) {
            exits = function.code.joinJumpLists(exits, function.code.emitJump());
            function.code.patchToHere(otherwise);
            otherwise = parseConditionAndBlock();
        }
        if (lexer.token == Token.ELSE) {
            exits = function.code.joinJumpLists(exits, function.code.emitJump());
            function.code.patchToHere(otherwise);
            lexer.nextToken();
            parseBlock();
        } else {
            exits = function.code.joinJumpLists(exits, otherwise);
        }
        function.code.patchToHere(exits);
        tokens.expectClosing(Token.END, Token.IF, line);
    }

    private int parseConditionAndBlock() throws LuaSyntaxError {
        lexer.nextToken();
        int exit = parseCondition();
        tokens.expectAndSkip(Token.THEN);
        parseBlock();
        return exit;
    }

    /// The jumps taken if the condition is false.
    private int parseCondition() throws LuaSyntaxError {
        var e = expressionParser.parseExpression();
        if (e.kind == Kind.NIL) {
            e.kind = Kind.FALSE;
        }
        function.fallThroughIfTrue(e);
        return e.falseJumps;
    }

    private void parseWhile(int line) throws LuaSyntaxError {
        lexer.nextToken();
        int start = function.code.markJumpTarget();
        int exit = parseCondition();
        function.enterBlock(true);
        tokens.expectAndSkip(Token.DO);
        parseBlock();
        function.code.patchJumps(function.code.emitJump(), start);
        tokens.expectClosing(Token.END, Token.WHILE, line);
        function.leaveBlock();
        function.code.patchToHere(exit);
    }

    private void parseRepeat(int line) throws LuaSyntaxError {
        int start = function.code.markJumpTarget();
        function.enterBlock(true);
        function.enterBlock(false);
        var scope = Objects.requireNonNull(function.currentBlock);
        lexer.nextToken();
        parseStatements();
        tokens.expectClosing(Token.UNTIL, Token.REPEAT, line);
        int exit = parseCondition();
        if (scope.hasCapturedLocals) {
            emitBreak();
            function.code.patchToHere(exit);
            function.leaveBlock();
            function.code.patchJumps(function.code.emitJump(), start);
        } else {
            function.leaveBlock();
            function.code.patchJumps(exit, start);
        }
        function.leaveBlock();
    }

    private void emitBreak() throws LuaSyntaxError {
        var at = function.currentBlock;
        boolean hasCaptured = false;
        while (at != null && !at.isLoop) {
            hasCaptured |= at.hasCapturedLocals;
            at = at.enclosing;
        }
        if (at == null) {
            throw lexer.error("no loop to break");
        }
        if (hasCaptured) {
            function.code.emit(Op.encodeAbc(Op.CLOSE, at.activeLocalCount, 0, 0));
        }
        at.breakJumps = function.code.joinJumpLists(at.breakJumps, function.code.emitJump());
    }

    private void parseFor(int line) throws LuaSyntaxError {
        function.enterBlock(true);
        lexer.nextToken();
        var variable = tokens.expectName();
        switch (lexer.token) {
            case '=' -> parseNumericFor(variable, line);
            case ',', Token.IN -> parseGenericFor(variable);
            default -> throw lexer.error("'=' or 'in' expected");
        }
        tokens.expectClosing(Token.END, Token.FOR, line);
        function.leaveBlock();
    }

    private void parseNumericFor(LuaString variable, int line) throws LuaSyntaxError {
        int base = function.firstFreeRegister;
        declareHiddenLocal("(for index)", 0);
        declareHiddenLocal("(for limit)", 1);
        declareHiddenLocal("(for step)", 2);
        function.declareLocal(variable, 3);
        tokens.expectAndSkip('=');
        function.emitToNextRegister(expressionParser.parseExpression());
        tokens.expectAndSkip(',');
        function.emitToNextRegister(expressionParser.parseExpression());
        if (tokens.skipIf(',')) {
            function.emitToNextRegister(expressionParser.parseExpression());
        } else {
            function.code.emit(Op.encodeAbx(Op.LOADK, function.firstFreeRegister, function.addConstant(1)));
            function.reserveRegisters(1);
        }
        parseForBody(base, line, 1, true);
    }

    private void declareHiddenLocal(String text, int number) throws LuaSyntaxError {
        function.declareLocal(LuaString.of(text), number);
    }

    private void parseGenericFor(LuaString first) throws LuaSyntaxError {
        int base = function.firstFreeRegister;
        declareHiddenLocal("(for generator)", 0);
        declareHiddenLocal("(for state)", 1);
        declareHiddenLocal("(for control)", 2);
        function.declareLocal(first, 3);
        int count = 1;
        while (tokens.skipIf(',')) {
            function.declareLocal(tokens.expectName(), 3 + count++);
        }
        tokens.expectAndSkip(Token.IN);
        int line = lexer.line;
        var e = new Expression();
        adjustValueCount(3, expressionParser.parseExpressionList(e), e);
        function.ensureStackSize(3);
        parseForBody(base, line, count, false);
    }

    private void parseForBody(int base, int line, int variableCount, boolean isNumeric) throws LuaSyntaxError {
        function.activateLocals(3);
        tokens.expectAndSkip(Token.DO);
        int entry = isNumeric
                ? function.code.emit(Op.withJumpOffset(Op.encodeAbx(Op.FORPREP, base, 0), CodeBuffer.NO_JUMP))
                : function.code.emitJump();
        function.enterBlock(false);
        function.activateLocals(variableCount);
        function.reserveRegisters(variableCount);
        parseBlock();
        function.leaveBlock();
        function.code.patchToHere(entry);
        int end = isNumeric
                ? function.code.emit(Op.withJumpOffset(Op.encodeAbx(Op.FORLOOP, base, 0), CodeBuffer.NO_JUMP))
                : function.code.emit(Op.encodeAbc(Op.TFORLOOP, base, 0, variableCount));
        function.code.setLastLine(line);
        function.code.patchJumps(isNumeric ? end : function.code.emitJump(), entry + 1);
    }

    private void parseFunctionStatement(int line) throws LuaSyntaxError {
        lexer.nextToken();
        var variable = new Expression();
        expressionParser.parseVariable(variable);
        boolean isMethod = false;
        while (lexer.token == '.') {
            expressionParser.field(variable);
        }
        if (lexer.token == ':') {
            isMethod = true;
            expressionParser.field(variable);
        }
        var body = new Expression();
        Parser.parseNestedFunction(lexer, tokens, function, body, isMethod, line);
        function.emitAssignment(variable, body);
        function.code.setLastLine(line);
    }

    private void parseLocalFunction() throws LuaSyntaxError {
        function.declareLocal(tokens.expectName(), 0);
        var variable = new Expression().set(Kind.LOCAL, function.firstFreeRegister);
        function.reserveRegisters(1);
        function.activateLocals(1);
        var body = new Expression();
        Parser.parseNestedFunction(lexer, tokens, function, body, false, lexer.line);
        function.emitAssignment(variable, body);
        function.startDebugRangeOfLastLocal();
    }

    private void parseLocalStatement() throws LuaSyntaxError {
        int count = 0;
        do {
            function.declareLocal(tokens.expectName(), count++);
        } while (tokens.skipIf(','));
        var e = new Expression();
        adjustValueCount(count, tokens.skipIf('=') ? expressionParser.parseExpressionList(e) : 0, e);
        function.activateLocals(count);
    }

    private void parseReturn() throws LuaSyntaxError {
        lexer.nextToken();
        if (isBlockEnd() || lexer.token == ';') {
            function.emitReturn(0, 0);
            return;
        }
        var e = new Expression();
        int count = expressionParser.parseExpressionList(e);
        if (e.mayHaveMultipleResults()) {
            function.setResultCount(e, FunctionBuilder.ALL_RESULTS);
            if (e.kind == Kind.CALL && count == 1) {
                int call = function.code.instructionAt(e.registerOrIndex);
                function.code.set(e.registerOrIndex, (call & ~0x3f) | Op.TAILCALL);
            }
            function.emitReturn(function.activeLocalCount, FunctionBuilder.ALL_RESULTS);
        } else if (count == 1) {
            function.emitReturn(function.emitToAnyRegister(e), 1);
        } else {
            function.emitToNextRegister(e);
            function.emitReturn(function.activeLocalCount, count);
        }
    }

    private void parseCallOrAssignment() throws LuaSyntaxError {
        var e = new Expression();
        expressionParser.parsePrimaryExpression(e);
        if (e.kind == Kind.CALL) {
            function.code.set(e.registerOrIndex, Op.withC(function.code.instructionAt(e.registerOrIndex), 1));
        } else {
            parseAssignment(e);
        }
    }

    private void parseAssignment(Expression first) throws LuaSyntaxError {
        var last = newAssignmentTarget(null, first);
        int count = 1;
        while (tokens.skipIf(',')) {
            var next = new Expression();
            expressionParser.parsePrimaryExpression(next);
            if (next.kind == Kind.LOCAL) {
                copyConflictingLocal(last, next);
            }
            function.checkLimit(count++, tokens.levelsLeft(), "variables in assignment");
            last = newAssignmentTarget(last, next);
        }
        tokens.expectAndSkip('=');
        var e = new Expression();
        int values = expressionParser.parseExpressionList(e);
        if (values == count) {
            function.setOneResult(e);
            function.emitAssignment(last.variable, e);
            last = last.previous;
        } else {
            adjustValueCount(count, values, e);
        }
        for (; last != null; last = last.previous) {
            function.emitAssignment(last.variable, new Expression().set(Kind.FIXED, function.firstFreeRegister - 1));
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
    private void copyConflictingLocal(Target targets, Expression local) throws LuaSyntaxError {
        int copy = function.firstFreeRegister;
        boolean hasConflict = false;
        for (var target = targets; target != null; target = target.previous) {
            var variable = target.variable;
            if (variable.kind == Kind.INDEXED) {
                if (variable.registerOrIndex == local.registerOrIndex) {
                    hasConflict = true;
                    variable.registerOrIndex = copy;
                }
                if (variable.keyOperand == local.registerOrIndex) {
                    hasConflict = true;
                    variable.keyOperand = copy;
                }
            }
        }
        if (hasConflict) {
            function.code.emit(Op.encodeAbc(Op.MOVE, copy, local.registerOrIndex, 0));
            function.reserveRegisters(1);
        }
    }

    /// Adjusts the number of values in an expression list to the number of variables. The code for the last expression
    /// has not been completed yet.
    private void adjustValueCount(int variables, int values, Expression last) throws LuaSyntaxError {
        int extra = variables - values;
        if (last.mayHaveMultipleResults()) {
            extra = Math.max(extra + 1, 0);
            function.setResultCount(last, extra);
            if (extra > 1) {
                function.reserveRegisters(extra - 1);
            }
        } else {
            if (last.kind != Kind.VOID) {
                function.emitToNextRegister(last);
            }
            if (extra > 0) {
                int register = function.firstFreeRegister;
                function.reserveRegisters(extra);
                function.emitLoadNil(register, extra);
            }
        }
        function.firstFreeRegister -= Math.max(0, values - variables);
    }
}
