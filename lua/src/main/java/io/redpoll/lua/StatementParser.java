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
    private final ExpressionParser expressions;

    StatementParser(Lexer lexer, TokenChecks tokens, FunctionBuilder function) {
        this.lexer = lexer;
        this.tokens = tokens;
        this.function = function;
        this.expressions = new ExpressionParser(lexer, tokens, function);
    }

    private boolean isBlockEnd() {
        return switch (lexer.token) {
            case Token.ELSE, Token.ELSEIF, Token.END, Token.UNTIL, Token.END_OF_SOURCE -> true;
            default -> false;
        };
    }

    /// Parses all statements up to the end of a block.
    void statements() throws LuaSyntaxError {
        boolean isLast = false;
        tokens.enterLevel();
        while (!isLast && !isBlockEnd()) {
            isLast = statement();
            tokens.testNext(';');
            function.freeRegister = function.activeCount;
        }
        tokens.leaveLevel();
    }

    private void block() throws LuaSyntaxError {
        function.enterBlock(false);
        statements();
        function.leaveBlock();
    }

    /// Parses a statement; returns whether it must be the last one of its block.
    private boolean statement() throws LuaSyntaxError {
        int line = lexer.line;
        switch (lexer.token) {
            case Token.IF -> ifStatement(line);
            case Token.WHILE -> whileStatement(line);
            case Token.DO -> {
                lexer.next();
                block();
                tokens.checkMatch(Token.END, Token.DO, line);
            }
            case Token.FOR -> forStatement(line);
            case Token.REPEAT -> repeatStatement(line);
            case Token.FUNCTION -> functionStatement(line);
            case Token.LOCAL -> {
                lexer.next();
                if (tokens.testNext(Token.FUNCTION)) {
                    localFunction();
                } else {
                    localStatement();
                }
            }
            case Token.RETURN -> {
                returnStatement();
                return true;
            }
            case Token.BREAK -> {
                lexer.next();
                breakLoop();
                return true;
            }
            default -> expressionStatement();
        }
        return false;
    }

    private void ifStatement(int line) throws LuaSyntaxError {
        int exits = CodeBuffer.NO_JUMP;
        int otherwise = testThenBlock();
        while (lexer.token == Token.ELSEIF) {
            exits = function.code.join(exits, function.code.jump());
            function.code.patchToHere(otherwise);
            otherwise = testThenBlock();
        }
        if (lexer.token == Token.ELSE) {
            exits = function.code.join(exits, function.code.jump());
            function.code.patchToHere(otherwise);
            lexer.next();
            block();
        } else {
            exits = function.code.join(exits, otherwise);
        }
        function.code.patchToHere(exits);
        tokens.checkMatch(Token.END, Token.IF, line);
    }

    private int testThenBlock() throws LuaSyntaxError {
        lexer.next();
        int exit = condition();
        tokens.checkNext(Token.THEN);
        block();
        return exit;
    }

    /// The jumps taken if the condition is false.
    private int condition() throws LuaSyntaxError {
        var e = expressions.expression();
        if (e.kind == Kind.NIL) {
            e.kind = Kind.FALSE;
        }
        function.goIfTrue(e);
        return e.whenFalse;
    }

    private void whileStatement(int line) throws LuaSyntaxError {
        lexer.next();
        int start = function.code.label();
        int exit = condition();
        function.enterBlock(true);
        tokens.checkNext(Token.DO);
        block();
        function.code.patch(function.code.jump(), start);
        tokens.checkMatch(Token.END, Token.WHILE, line);
        function.leaveBlock();
        function.code.patchToHere(exit);
    }

    private void repeatStatement(int line) throws LuaSyntaxError {
        int start = function.code.label();
        function.enterBlock(true);
        function.enterBlock(false);
        var scope = Objects.requireNonNull(function.block);
        lexer.next();
        statements();
        tokens.checkMatch(Token.UNTIL, Token.REPEAT, line);
        int exit = condition();
        if (scope.hasCaptured) {
            breakLoop();
            function.code.patchToHere(exit);
            function.leaveBlock();
            function.code.patch(function.code.jump(), start);
        } else {
            function.leaveBlock();
            function.code.patch(exit, start);
        }
        function.leaveBlock();
    }

    private void breakLoop() throws LuaSyntaxError {
        var at = function.block;
        boolean hasCaptured = false;
        while (at != null && !at.isLoop) {
            hasCaptured |= at.hasCaptured;
            at = at.enclosing;
        }
        if (at == null) {
            throw lexer.error("no loop to break");
        }
        if (hasCaptured) {
            function.code.emit(Op.abc(Op.CLOSE, at.activeCount, 0, 0));
        }
        at.breaks = function.code.join(at.breaks, function.code.jump());
    }

    private void forStatement(int line) throws LuaSyntaxError {
        function.enterBlock(true);
        lexer.next();
        var variable = tokens.checkName();
        switch (lexer.token) {
            case '=' -> numericFor(variable, line);
            case ',', Token.IN -> genericFor(variable);
            default -> throw lexer.error("'=' or 'in' expected");
        }
        tokens.checkMatch(Token.END, Token.FOR, line);
        function.leaveBlock();
    }

    private void numericFor(LuaString variable, int line) throws LuaSyntaxError {
        int base = function.freeRegister;
        declareHidden("(for index)", 0);
        declareHidden("(for limit)", 1);
        declareHidden("(for step)", 2);
        function.declare(variable, 3);
        tokens.checkNext('=');
        function.toNextRegister(expressions.expression());
        tokens.checkNext(',');
        function.toNextRegister(expressions.expression());
        if (tokens.testNext(',')) {
            function.toNextRegister(expressions.expression());
        } else {
            function.code.emit(Op.abx(Op.LOADK, function.freeRegister, function.constant(1)));
            function.reserve(1);
        }
        forBody(base, line, 1, true);
    }

    private void declareHidden(String text, int number) throws LuaSyntaxError {
        function.declare(LuaString.of(text), number);
    }

    private void genericFor(LuaString first) throws LuaSyntaxError {
        int base = function.freeRegister;
        declareHidden("(for generator)", 0);
        declareHidden("(for state)", 1);
        declareHidden("(for control)", 2);
        function.declare(first, 3);
        int count = 1;
        while (tokens.testNext(',')) {
            function.declare(tokens.checkName(), 3 + count++);
        }
        tokens.checkNext(Token.IN);
        int line = lexer.line;
        var e = new Expression();
        adjust(3, expressions.expressions(e), e);
        function.checkStack(3);
        forBody(base, line, count, false);
    }

    private void forBody(int base, int line, int variableCount, boolean isNumeric) throws LuaSyntaxError {
        function.activate(3);
        tokens.checkNext(Token.DO);
        int entry = isNumeric
                ? function.code.emit(Op.withJump(Op.abx(Op.FORPREP, base, 0), CodeBuffer.NO_JUMP))
                : function.code.jump();
        function.enterBlock(false);
        function.activate(variableCount);
        function.reserve(variableCount);
        block();
        function.leaveBlock();
        function.code.patchToHere(entry);
        int end = isNumeric
                ? function.code.emit(Op.withJump(Op.abx(Op.FORLOOP, base, 0), CodeBuffer.NO_JUMP))
                : function.code.emit(Op.abc(Op.TFORLOOP, base, 0, variableCount));
        function.code.fixLine(line);
        function.code.patch(isNumeric ? end : function.code.jump(), entry + 1);
    }

    private void functionStatement(int line) throws LuaSyntaxError {
        lexer.next();
        var variable = new Expression();
        expressions.singleVariable(variable);
        boolean isMethod = false;
        while (lexer.token == '.') {
            expressions.field(variable);
        }
        if (lexer.token == ':') {
            isMethod = true;
            expressions.field(variable);
        }
        var body = new Expression();
        Parser.function(lexer, tokens, function, body, isMethod, line);
        function.store(variable, body);
        function.code.fixLine(line);
    }

    private void localFunction() throws LuaSyntaxError {
        function.declare(tokens.checkName(), 0);
        var variable = new Expression().set(Kind.LOCAL, function.freeRegister);
        function.reserve(1);
        function.activate(1);
        var body = new Expression();
        Parser.function(lexer, tokens, function, body, false, lexer.line);
        function.store(variable, body);
        function.startLastLocalHere();
    }

    private void localStatement() throws LuaSyntaxError {
        int count = 0;
        do {
            function.declare(tokens.checkName(), count++);
        } while (tokens.testNext(','));
        var e = new Expression();
        adjust(count, tokens.testNext('=') ? expressions.expressions(e) : 0, e);
        function.activate(count);
    }

    private void returnStatement() throws LuaSyntaxError {
        lexer.next();
        if (isBlockEnd() || lexer.token == ';') {
            function.returns(0, 0);
            return;
        }
        var e = new Expression();
        int count = expressions.expressions(e);
        if (e.hasManyResults()) {
            function.setResults(e, FunctionBuilder.ALL_RESULTS);
            if (e.kind == Kind.CALL && count == 1) {
                int call = function.code.at(e.info);
                function.code.set(e.info, (call & ~0x3f) | Op.TAILCALL);
            }
            function.returns(function.activeCount, FunctionBuilder.ALL_RESULTS);
        } else if (count == 1) {
            function.returns(function.toAnyRegister(e), 1);
        } else {
            function.toNextRegister(e);
            function.returns(function.activeCount, count);
        }
    }

    private void expressionStatement() throws LuaSyntaxError {
        var e = new Expression();
        expressions.primaryExpression(e);
        if (e.kind == Kind.CALL) {
            function.code.set(e.info, Op.withC(function.code.at(e.info), 1));
        } else {
            assignment(e);
        }
    }

    private void assignment(Expression first) throws LuaSyntaxError {
        var last = target(null, first);
        int count = 1;
        while (tokens.testNext(',')) {
            var next = new Expression();
            expressions.primaryExpression(next);
            if (next.kind == Kind.LOCAL) {
                avoidConflict(last, next);
            }
            function.checkLimit(count++, tokens.levelsLeft(), "variables in assignment");
            last = target(last, next);
        }
        tokens.checkNext('=');
        var e = new Expression();
        int values = expressions.expressions(e);
        if (values == count) {
            function.setOneResult(e);
            function.store(last.variable, e);
            last = last.previous;
        } else {
            adjust(count, values, e);
        }
        for (; last != null; last = last.previous) {
            function.store(last.variable, new Expression().set(Kind.FIXED, function.freeRegister - 1));
        }
    }

    private Target target(@Nullable Target previous, Expression variable) throws LuaSyntaxError {
        if (variable.kind.compareTo(Kind.LOCAL) < 0 || variable.kind.compareTo(Kind.INDEXED) > 0) {
            throw lexer.error("syntax error");
        }
        return new Target(previous, variable);
    }

    /// Handles a multiple assignment such as `t[i], i = 1, 2`, which assigns to a local variable that an earlier target
    /// uses as its table or key. The earlier target then uses a copy of the variable.
    private void avoidConflict(Target targets, Expression local) throws LuaSyntaxError {
        int copy = function.freeRegister;
        boolean hasConflict = false;
        for (var target = targets; target != null; target = target.previous) {
            var variable = target.variable;
            if (variable.kind == Kind.INDEXED) {
                if (variable.info == local.info) {
                    hasConflict = true;
                    variable.info = copy;
                }
                if (variable.aux == local.info) {
                    hasConflict = true;
                    variable.aux = copy;
                }
            }
        }
        if (hasConflict) {
            function.code.emit(Op.abc(Op.MOVE, copy, local.info, 0));
            function.reserve(1);
        }
    }

    /// Adjusts the number of values in an expression list to the number of variables. The code for the last expression
    /// has not been completed yet.
    private void adjust(int variables, int values, Expression last) throws LuaSyntaxError {
        int extra = variables - values;
        if (last.hasManyResults()) {
            extra = Math.max(extra + 1, 0);
            function.setResults(last, extra);
            if (extra > 1) {
                function.reserve(extra - 1);
            }
        } else {
            if (last.kind != Kind.VOID) {
                function.toNextRegister(last);
            }
            if (extra > 0) {
                int register = function.freeRegister;
                function.reserve(extra);
                function.nil(register, extra);
            }
        }
        function.freeRegister -= Math.max(0, values - variables);
    }
}
