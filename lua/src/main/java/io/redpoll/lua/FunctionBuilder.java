package io.redpoll.lua;

import io.redpoll.lua.Expression.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// One function while it is being compiled: its variables, constants and registers, and the code of its expressions in
/// a [CodeBuffer].
final class FunctionBuilder {
    static final int ALL_RESULTS = -1;
    static final int UPVALUES_MAX = 60;
    private static final int LOCALS_MAX = 200;
    private static final int REGISTERS_MAX = 250;
    private static final int ITEMS_PER_SETLIST = 50;
    private static final int GLOBAL_VARIABLE_INDEX = -1;
    private static final Prototype[] NO_FUNCTIONS = {};

    /// A block with its local variables.
    static final class Block {
        final @Nullable Block enclosing;
        final boolean isLoop;
        final int activeLocalCount;
        int breakJumps = CodeBuffer.NO_JUMP;
        boolean hasCapturedLocals;

        Block(@Nullable Block enclosing, boolean isLoop, int activeLocalCount) {
            this.enclosing = enclosing;
            this.isLoop = isLoop;
            this.activeLocalCount = activeLocalCount;
        }
    }

    /// A captured variable of the enclosing function: one of its locals, or one that it has captured itself.
    private record Capture(boolean isLocal, int index) {}

    /// A local variable and the range of instructions in which it exists, as far as it is known.
    private static final class Variable {
        final LuaString name;
        int startPc;
        int endPc;

        Variable(LuaString name) {
            this.name = name;
        }
    }

    final @Nullable FunctionBuilder enclosing;
    final Lexer lexer;
    final LuaString source;
    final int lineDefined;
    int parameterCount;
    boolean isVararg;
    boolean declaresArgLocal;
    boolean needsArgTable;

    final CodeBuffer code;

    private final ArrayList<@Nullable Object> constants = new ArrayList<>();
    private final HashMap<Object, Integer> indexByConstant = new HashMap<>();

    /// Apart from the strings, because a map searches colliding keys quickly only if it can compare them.
    private final HashMap<Object, Integer> constantIndexByNumber = new HashMap<>();

    private final ArrayList<Prototype> nestedFunctions = new ArrayList<>();
    private final ArrayList<Variable> locals = new ArrayList<>();
    private final ArrayList<Variable> activeLocals = new ArrayList<>();
    private final ArrayList<Capture> captures = new ArrayList<>();
    private final ArrayList<LuaString> upvalueNames = new ArrayList<>();

    /// Caches what each non-local name refers to: the index of an upvalue, or [#GLOBAL_VARIABLE_INDEX]. The result
    /// does not change while the function is compiled, and a search through all enclosing functions is slow.
    private final HashMap<LuaString, Integer> upvalueIndexByName = new HashMap<>();

    int activeLocalCount;
    int firstFreeRegister;
    private int stackSize = 2;

    @Nullable
    Block currentBlock;

    FunctionBuilder(@Nullable FunctionBuilder enclosing, Lexer lexer, LuaString source, int lineDefined) {
        this.enclosing = enclosing;
        this.lexer = lexer;
        this.source = source;
        this.lineDefined = lineDefined;
        this.code = new CodeBuffer(lexer);
        lexer.chargeMemory(Prototype.OBJECT_BYTES);
    }

    Prototype finish() throws LuaSyntaxError {
        removeLocals(0);
        emitReturn(0, 0);
        lexer.chargeMemory(Integer.BYTES * (2L * code.instructionCount() + upvalueNames.size()));
        var spans = new Prototype.Local[locals.size()];
        for (int i = 0; i < spans.length; i++) {
            var local = locals.get(i);
            spans[i] = new Prototype.Local(local.name, local.startPc, local.endPc);
        }
        return new Prototype(
                source,
                lineDefined,
                parameterCount,
                isVararg,
                needsArgTable,
                stackSize,
                code.copyCode(),
                code.copyLines(),
                constants.toArray(),
                nestedFunctions.toArray(NO_FUNCTIONS),
                spans,
                upvalueNames.toArray(new LuaString[0]));
    }

    void checkLimit(int value, int limit, String what) throws LuaSyntaxError {
        if (value > limit) {
            throw lexer.errorWithoutToken((lineDefined == 0 ? "main function" : "function at line " + lineDefined)
                    + " has more than " + limit + " " + what);
        }
    }

    // Variables and blocks

    /// Declares a local variable, which is not in scope yet. `position` is its zero-based position in the
    /// statement.
    void declareLocal(LuaString name, int position) throws LuaSyntaxError {
        checkLimit(activeLocalCount + position + 1, LOCALS_MAX, "local variables");
        while (activeLocals.size() > activeLocalCount + position) {
            activeLocals.removeLast();
        }
        lexer.chargeMemory(Lexer.SYMBOL_ENTRY_BYTES);
        var local = new Variable(name);
        locals.add(local);
        activeLocals.add(local);
    }

    /// Brings the next `count` declared variables into scope.
    void activateLocals(int count) {
        for (int i = 0; i < count; i++) {
            activeLocals.get(activeLocalCount++).startPc = code.instructionCount();
        }
    }

    /// Starts the debug range of the newest variable at the next instruction, so that error messages name it only from
    /// there on.
    void startDebugRangeOfLastLocal() {
        activeLocals.get(activeLocalCount - 1).startPc = code.instructionCount();
    }

    private void removeLocals(int toCount) {
        while (activeLocalCount > toCount) {
            activeLocals.get(--activeLocalCount).endPc = code.instructionCount();
        }
    }

    void enterBlock(boolean isLoop) {
        currentBlock = new Block(currentBlock, isLoop, activeLocalCount);
    }

    void leaveBlock() throws LuaSyntaxError {
        var left = Objects.requireNonNull(currentBlock);
        currentBlock = left.enclosing;
        removeLocals(left.activeLocalCount);
        if (left.hasCapturedLocals) {
            code.emit(Op.encodeAbc(Op.CLOSE, left.activeLocalCount, 0, 0));
        }
        firstFreeRegister = activeLocalCount;
        code.patchToHere(left.breakJumps);
    }

    /// Finds a variable by name; false if it is global.
    boolean resolveVariable(LuaString name, Expression result, boolean isUsedInThisFunction) throws LuaSyntaxError {
        for (int i = activeLocalCount - 1; i >= 0; i--) {
            if (activeLocals.get(i).name.equals(name)) {
                result.set(Kind.LOCAL, i);
                if (!isUsedInThisFunction) {
                    markCaptured(i);
                }
                return true;
            }
        }
        if (enclosing == null) {
            return false;
        }
        var cached = upvalueIndexByName.get(name);
        if (cached == null) {
            cached = enclosing.resolveVariable(name, result, false)
                    ? findOrAddUpvalue(name, new Capture(result.kind == Kind.LOCAL, result.registerOrIndex))
                    : GLOBAL_VARIABLE_INDEX;
            lexer.chargeMemory(Lexer.SYMBOL_ENTRY_BYTES / 2);
            upvalueIndexByName.put(name, cached);
        }
        if (cached == GLOBAL_VARIABLE_INDEX) {
            return false;
        }
        result.set(Kind.UPVALUE, cached);
        return true;
    }

    private void markCaptured(int register) {
        var at = currentBlock;
        while (at != null && at.activeLocalCount > register) {
            at = at.enclosing;
        }
        if (at != null) {
            at.hasCapturedLocals = true;
        }
    }

    private int findOrAddUpvalue(LuaString name, Capture capture) throws LuaSyntaxError {
        int cached = captures.indexOf(capture);
        if (cached >= 0) {
            return cached;
        }
        checkLimit(captures.size() + 1, UPVALUES_MAX, "upvalues");
        captures.add(capture);
        upvalueNames.add(name);
        return captures.size() - 1;
    }

    /// Emits the code that creates the closure of a nested function.
    void emitClosure(FunctionBuilder inner, Prototype prototype, Expression result) throws LuaSyntaxError {
        if (nestedFunctions.size() > Op.BX_MAX) {
            throw lexer.errorWithoutToken("constant table overflow");
        }
        nestedFunctions.add(prototype);
        result.set(Kind.RELOCATABLE, code.emit(Op.encodeAbx(Op.CLOSURE, 0, nestedFunctions.size() - 1)));
        for (var capture : inner.captures) {
            code.emit(Op.encodeAbc(capture.isLocal ? Op.MOVE : Op.GETUPVAL, 0, capture.index, 0));
        }
    }

    void emitLoadNil(int from, int count) throws LuaSyntaxError {
        int previousPc = code.instructionCount() - 1;
        if (code.mayMergeWithPrevious()) {
            if (previousPc < 0) {
                if (from >= activeLocalCount) {
                    return;
                }
            } else if (Op.opcodeOf(code.instructionAt(previousPc)) == Op.LOADNIL) {
                int first = Op.a(code.instructionAt(previousPc));
                int last = Op.b(code.instructionAt(previousPc));
                if (first <= from && from <= last + 1) {
                    code.set(previousPc, Op.withB(code.instructionAt(previousPc), Math.max(last, from + count - 1)));
                    return;
                }
            }
        }
        code.emit(Op.encodeAbc(Op.LOADNIL, from, from + count - 1, 0));
    }

    void emitReturn(int first, int count) throws LuaSyntaxError {
        code.emit(Op.encodeAbc(Op.RETURN, first, count + 1, 0));
    }

    // Registers

    void ensureStackSize(int count) throws LuaSyntaxError {
        int size = firstFreeRegister + count;
        if (size > stackSize) {
            if (size >= REGISTERS_MAX) {
                throw lexer.error("function or expression too complex");
            }
            stackSize = size;
        }
    }

    void reserveRegisters(int count) throws LuaSyntaxError {
        ensureStackSize(count);
        firstFreeRegister += count;
    }

    private void releaseRegister(int register) {
        if (register < Op.FIRST_CONSTANT_OPERAND && register >= activeLocalCount) {
            firstFreeRegister--;
        }
    }

    void releaseRegisterOf(Expression e) {
        if (e.kind == Kind.FIXED) {
            releaseRegister(e.registerOrIndex);
        }
    }

    // Constants

    int addConstant(LuaString value) throws LuaSyntaxError {
        return addConstant(value, value);
    }

    int addConstant(double value) throws LuaSyntaxError {
        return addConstant(value == 0 ? (Object) 0.0 : (Object) value, value);
    }

    private int addConstant(Object key, @Nullable Object value) throws LuaSyntaxError {
        var index = key instanceof Double ? constantIndexByNumber : indexByConstant;
        var cached = index.get(key);
        if (cached != null) {
            return cached;
        }
        if (constants.size() > Op.BX_MAX) {
            throw lexer.errorWithoutToken("constant table overflow");
        }
        lexer.chargeMemory(Lexer.SYMBOL_ENTRY_BYTES);
        constants.add(value);
        index.put(key, constants.size() - 1);
        return constants.size() - 1;
    }

    // Expressions

    void setResultCount(Expression e, int count) throws LuaSyntaxError {
        if (e.kind == Kind.CALL) {
            code.set(e.registerOrIndex, Op.withC(code.instructionAt(e.registerOrIndex), count + 1));
        } else if (e.kind == Kind.VARARG) {
            code.set(
                    e.registerOrIndex,
                    Op.withA(Op.withB(code.instructionAt(e.registerOrIndex), count + 1), firstFreeRegister));
            reserveRegisters(1);
        }
    }

    void setOneResult(Expression e) {
        if (e.kind == Kind.CALL) {
            e.kind = Kind.FIXED;
            e.registerOrIndex = Op.a(code.instructionAt(e.registerOrIndex));
        } else if (e.kind == Kind.VARARG) {
            code.set(e.registerOrIndex, Op.withB(code.instructionAt(e.registerOrIndex), 2));
            e.kind = Kind.RELOCATABLE;
        }
    }

    /// Generates the code that reads a variable, or takes one result of a call.
    void emitVariableRead(Expression e) throws LuaSyntaxError {
        switch (e.kind) {
            case LOCAL -> e.kind = Kind.FIXED;
            case UPVALUE -> emitRelocatable(e, Op.encodeAbc(Op.GETUPVAL, 0, e.registerOrIndex, 0));
            case GLOBAL -> emitRelocatable(e, Op.encodeAbx(Op.GETGLOBAL, 0, e.registerOrIndex));
            case INDEXED -> {
                releaseRegister(e.keyOperand);
                releaseRegister(e.registerOrIndex);
                emitRelocatable(e, Op.encodeAbc(Op.GETTABLE, 0, e.registerOrIndex, e.keyOperand));
            }
            case VARARG, CALL -> setOneResult(e);
            default -> {}
        }
    }

    private void emitRelocatable(Expression e, int instruction) throws LuaSyntaxError {
        e.registerOrIndex = code.emit(instruction);
        e.kind = Kind.RELOCATABLE;
    }

    private void loadIntoRegister(Expression e, int register) throws LuaSyntaxError {
        emitVariableRead(e);
        switch (e.kind) {
            case NIL -> emitLoadNil(register, 1);
            case FALSE, TRUE -> code.emit(Op.encodeAbc(Op.LOADBOOL, register, e.kind == Kind.TRUE ? 1 : 0, 0));
            case CONSTANT -> code.emit(Op.encodeAbx(Op.LOADK, register, e.registerOrIndex));
            case NUMBER -> code.emit(Op.encodeAbx(Op.LOADK, register, addConstant(e.number)));
            case RELOCATABLE -> code.set(e.registerOrIndex, Op.withA(code.instructionAt(e.registerOrIndex), register));
            case FIXED -> {
                if (register != e.registerOrIndex) {
                    code.emit(Op.encodeAbc(Op.MOVE, register, e.registerOrIndex, 0));
                }
            }
            default -> {
                return;
            }
        }
        e.registerOrIndex = register;
        e.kind = Kind.FIXED;
    }

    private void loadIntoAnyRegister(Expression e) throws LuaSyntaxError {
        if (e.kind != Kind.FIXED) {
            reserveRegisters(1);
            loadIntoRegister(e, firstFreeRegister - 1);
        }
    }

    private int emitLoadBoolean(int register, int value, int skip) throws LuaSyntaxError {
        code.markJumpTarget();
        return code.emit(Op.encodeAbc(Op.LOADBOOL, register, value, skip));
    }

    private void emitToRegister(Expression e, int register) throws LuaSyntaxError {
        loadIntoRegister(e, register);
        if (e.kind == Kind.JUMP) {
            e.trueJumps = code.joinJumpLists(e.trueJumps, e.registerOrIndex);
        }
        if (e.hasJumps()) {
            int setsFalse = CodeBuffer.NO_JUMP;
            int setsTrue = CodeBuffer.NO_JUMP;
            if (code.hasJumpWithoutValue(e.trueJumps) || code.hasJumpWithoutValue(e.falseJumps)) {
                int skipJump = e.kind == Kind.JUMP ? CodeBuffer.NO_JUMP : code.emitJump();
                setsFalse = emitLoadBoolean(register, 0, 1);
                setsTrue = emitLoadBoolean(register, 1, 0);
                code.patchToHere(skipJump);
            }
            int end = code.markJumpTarget();
            code.patchJumpsWithValues(e.falseJumps, end, register, setsFalse);
            code.patchJumpsWithValues(e.trueJumps, end, register, setsTrue);
        }
        e.set(Kind.FIXED, register);
    }

    void emitToNextRegister(Expression e) throws LuaSyntaxError {
        emitVariableRead(e);
        releaseRegisterOf(e);
        reserveRegisters(1);
        emitToRegister(e, firstFreeRegister - 1);
    }

    int emitToAnyRegister(Expression e) throws LuaSyntaxError {
        emitVariableRead(e);
        if (e.kind == Kind.FIXED) {
            if (!e.hasJumps()) {
                return e.registerOrIndex;
            }
            if (e.registerOrIndex >= activeLocalCount) {
                emitToRegister(e, e.registerOrIndex);
                return e.registerOrIndex;
            }
        }
        emitToNextRegister(e);
        return e.registerOrIndex;
    }

    void emitAsValue(Expression e) throws LuaSyntaxError {
        if (e.hasJumps()) {
            emitToAnyRegister(e);
        } else {
            emitVariableRead(e);
        }
    }

    int emitAsOperand(Expression e) throws LuaSyntaxError {
        emitAsValue(e);
        switch (e.kind) {
            case NUMBER, TRUE, FALSE, NIL -> {
                if (constants.size() < Op.FIRST_CONSTANT_OPERAND) {
                    e.registerOrIndex = switch (e.kind) {
                        case NIL -> addConstant(Kind.NIL, null);
                        case NUMBER -> addConstant(e.number);
                        default -> addConstant(e.kind == Kind.TRUE, e.kind == Kind.TRUE);
                    };
                    e.kind = Kind.CONSTANT;
                    return e.registerOrIndex + Op.FIRST_CONSTANT_OPERAND;
                }
            }
            case CONSTANT -> {
                if (e.registerOrIndex < Op.FIRST_CONSTANT_OPERAND) {
                    return e.registerOrIndex + Op.FIRST_CONSTANT_OPERAND;
                }
            }
            default -> {}
        }
        return emitToAnyRegister(e);
    }

    void emitAssignment(Expression variable, Expression e) throws LuaSyntaxError {
        switch (variable.kind) {
            case LOCAL -> {
                releaseRegisterOf(e);
                emitToRegister(e, variable.registerOrIndex);
                return;
            }
            case UPVALUE -> code.emit(Op.encodeAbc(Op.SETUPVAL, emitToAnyRegister(e), variable.registerOrIndex, 0));
            case GLOBAL -> code.emit(Op.encodeAbx(Op.SETGLOBAL, emitToAnyRegister(e), variable.registerOrIndex));
            default ->
                code.emit(Op.encodeAbc(Op.SETTABLE, variable.registerOrIndex, variable.keyOperand, emitAsOperand(e)));
        }
        releaseRegisterOf(e);
    }

    void emitMethodLookup(Expression e, Expression key) throws LuaSyntaxError {
        emitToAnyRegister(e);
        releaseRegisterOf(e);
        int function = firstFreeRegister;
        reserveRegisters(2);
        code.emit(Op.encodeAbc(Op.SELF, function, e.registerOrIndex, emitAsOperand(key)));
        releaseRegisterOf(key);
        e.registerOrIndex = function;
        e.kind = Kind.FIXED;
    }

    void makeIndexed(Expression table, Expression key) throws LuaSyntaxError {
        table.keyOperand = emitAsOperand(key);
        table.kind = Kind.INDEXED;
    }

    private void invertCondition(Expression e) {
        int at = code.jumpControlPc(e.registerOrIndex);
        code.set(at, Op.withA(code.instructionAt(at), Op.a(code.instructionAt(at)) == 0 ? 1 : 0));
    }

    private int emitJumpIf(Expression e, boolean condition) throws LuaSyntaxError {
        if (e.kind == Kind.RELOCATABLE && Op.opcodeOf(code.instructionAt(e.registerOrIndex)) == Op.NOT) {
            int instruction = code.instructionAt(e.registerOrIndex);
            code.removeLast();
            return code.emitConditionalJump(Op.TEST, Op.b(instruction), 0, condition ? 0 : 1);
        }
        loadIntoAnyRegister(e);
        releaseRegisterOf(e);
        return code.emitConditionalJump(Op.TESTSET, Op.NO_REGISTER, e.registerOrIndex, condition ? 1 : 0);
    }

    void fallThroughIfTrue(Expression e) throws LuaSyntaxError {
        emitVariableRead(e);
        int jump = switch (e.kind) {
            case CONSTANT, NUMBER, TRUE -> CodeBuffer.NO_JUMP;
            case JUMP -> {
                invertCondition(e);
                yield e.registerOrIndex;
            }
            default -> emitJumpIf(e, false);
        };
        e.falseJumps = code.joinJumpLists(e.falseJumps, jump);
        code.patchToHere(e.trueJumps);
        e.trueJumps = CodeBuffer.NO_JUMP;
    }

    private void fallThroughIfFalse(Expression e) throws LuaSyntaxError {
        emitVariableRead(e);
        int jump = switch (e.kind) {
            case NIL, FALSE -> CodeBuffer.NO_JUMP;
            case JUMP -> e.registerOrIndex;
            default -> emitJumpIf(e, true);
        };
        e.trueJumps = code.joinJumpLists(e.trueJumps, jump);
        code.patchToHere(e.falseJumps);
        e.falseJumps = CodeBuffer.NO_JUMP;
    }

    // Operators

    void emitNot(Expression e) throws LuaSyntaxError {
        emitVariableRead(e);
        switch (e.kind) {
            case NIL, FALSE -> e.kind = Kind.TRUE;
            case CONSTANT, NUMBER, TRUE -> e.kind = Kind.FALSE;
            case JUMP -> invertCondition(e);
            default -> {
                loadIntoAnyRegister(e);
                releaseRegisterOf(e);
                emitRelocatable(e, Op.encodeAbc(Op.NOT, 0, e.registerOrIndex, 0));
            }
        }
        int formerWhenFalse = e.falseJumps;
        e.falseJumps = e.trueJumps;
        e.trueJumps = formerWhenFalse;
        code.removeJumpValues(e.falseJumps);
        code.removeJumpValues(e.trueJumps);
    }

    void negate(Expression e) throws LuaSyntaxError {
        if (!e.isNumeral()) {
            emitToAnyRegister(e);
        }
        emitArithmetic(Op.UNM, e, zeroConstant());
    }

    void length(Expression e) throws LuaSyntaxError {
        emitToAnyRegister(e);
        emitArithmetic(Op.LEN, e, zeroConstant());
    }

    private static Expression zeroConstant() {
        return new Expression().set(Kind.NUMBER, 0);
    }

    /// Prepares the left operand before the right one is parsed.
    void prepareLeftOperand(Operator operator, Expression left) throws LuaSyntaxError {
        switch (operator) {
            case AND -> fallThroughIfTrue(left);
            case OR -> fallThroughIfFalse(left);
            case CONCAT -> emitToNextRegister(left);
            case ADD, SUB, MUL, DIV, MOD, POW -> {
                if (!left.isNumeral()) {
                    emitAsOperand(left);
                }
            }
            default -> emitAsOperand(left);
        }
    }

    /// Applies a binary operator; the left operand becomes the result.
    void emitBinaryOperator(Operator operator, Expression left, Expression right) throws LuaSyntaxError {
        switch (operator) {
            case AND -> {
                emitVariableRead(right);
                right.falseJumps = code.joinJumpLists(right.falseJumps, left.falseJumps);
                left.set(right);
            }
            case OR -> {
                emitVariableRead(right);
                right.trueJumps = code.joinJumpLists(right.trueJumps, left.trueJumps);
                left.set(right);
            }
            case CONCAT -> {
                emitAsValue(right);
                if (right.kind == Kind.RELOCATABLE
                        && Op.opcodeOf(code.instructionAt(right.registerOrIndex)) == Op.CONCAT) {
                    releaseRegisterOf(left);
                    code.set(
                            right.registerOrIndex,
                            Op.withB(code.instructionAt(right.registerOrIndex), left.registerOrIndex));
                    left.kind = Kind.RELOCATABLE;
                    left.registerOrIndex = right.registerOrIndex;
                } else {
                    emitToNextRegister(right);
                    emitArithmetic(Op.CONCAT, left, right);
                }
            }
            case ADD, SUB, MUL, DIV, MOD, POW -> emitArithmetic(operator.opcode, left, right);
            case EQ, LT, LE -> emitComparison(operator.opcode, true, left, right);
            case NE, GT, GE -> emitComparison(operator.opcode, false, left, right);
        }
    }

    private static boolean tryFoldConstants(int operation, Expression left, Expression right) {
        if (!left.isNumeral() || !right.isNumeral()) {
            return false;
        }
        double a = left.number;
        double b = right.number;
        if ((operation == Op.DIV || operation == Op.MOD) && b == 0) {
            return false;
        }
        if (operation == Op.LEN || operation == Op.CONCAT) {
            return false;
        }
        double result = Arithmetic.compute(operation, a, b, true);
        if (Double.isNaN(result)) {
            return false;
        }
        if (operation == Op.POW && (result != Math.rint(result) || Math.abs(result) > 0x1p53)) {
            return false; // the last bit depends on whether the run is repeatable
        }
        left.number = result;
        return true;
    }

    private void emitArithmetic(int operation, Expression left, Expression right) throws LuaSyntaxError {
        if (tryFoldConstants(operation, left, right)) {
            return;
        }
        int b = operation == Op.UNM || operation == Op.LEN ? 0 : emitAsOperand(right);
        int a = emitAsOperand(left);
        if (a > b) {
            releaseRegisterOf(left);
            releaseRegisterOf(right);
        } else {
            releaseRegisterOf(right);
            releaseRegisterOf(left);
        }
        emitRelocatable(left, Op.encodeAbc(operation, 0, a, b));
    }

    private void emitComparison(int operation, boolean condition, Expression left, Expression right)
            throws LuaSyntaxError {
        int a = emitAsOperand(left);
        int b = emitAsOperand(right);
        releaseRegisterOf(right);
        releaseRegisterOf(left);
        boolean isSwapped = !condition && operation != Op.EQ;
        left.registerOrIndex = code.emitConditionalJump(
                operation, isSwapped || condition ? 1 : 0, isSwapped ? b : a, isSwapped ? a : b);
        left.kind = Kind.JUMP;
    }

    /// Emits a SETLIST, which moves the values in the registers above a table into the table.
    void setList(int table, int count, int pendingItemCount) throws LuaSyntaxError {
        int batch = (count - 1) / ITEMS_PER_SETLIST + 1;
        int b = pendingItemCount == ALL_RESULTS ? 0 : pendingItemCount;
        if (batch <= Op.C_MAX) {
            code.emit(Op.encodeAbc(Op.SETLIST, table, b, batch));
        } else {
            code.emit(Op.encodeAbc(Op.SETLIST, table, b, 0));
            code.emit(batch);
            code.markJumpTarget(); // that number is no instruction to merge with
        }
        firstFreeRegister = table + 1;
    }

    static boolean isSetListBatchFull(int pendingItemCount) {
        return pendingItemCount == ITEMS_PER_SETLIST;
    }
}
