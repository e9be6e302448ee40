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
    private static final int NOT_AN_UPVALUE = -1;
    private static final Prototype[] NO_FUNCTIONS = {};

    /// A block with its local variables.
    static final class Block {
        final @Nullable Block enclosingBlock;
        final boolean isLoop;
        final int activeLocalCountAtEntry;
        int breakJumpList = CodeBuffer.NO_JUMP;
        boolean hasCapturedLocals;

        Block(@Nullable Block enclosingBlock, boolean isLoop, int activeLocalCountAtEntry) {
            this.enclosingBlock = enclosingBlock;
            this.isLoop = isLoop;
            this.activeLocalCountAtEntry = activeLocalCountAtEntry;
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

    final @Nullable FunctionBuilder enclosingFunction;
    final Lexer lexer;
    final LuaString chunkName;
    final int lineDefined;
    int parameterCount;
    boolean isVararg;
    boolean declaresArgLocal;
    boolean needsArgTable;

    final CodeBuffer codeBuffer;

    private final ArrayList<@Nullable Object> constants = new ArrayList<>();
    private final HashMap<Object, Integer> indexByConstant = new HashMap<>();

    /// Apart from the strings, because a map searches colliding keys quickly only if it can compare them.
    private final HashMap<Object, Integer> constantIndexByNumber = new HashMap<>();

    private final ArrayList<Prototype> nestedFunctions = new ArrayList<>();
    private final ArrayList<Variable> allLocals = new ArrayList<>();
    private final ArrayList<Variable> activeLocals = new ArrayList<>();
    private final ArrayList<Capture> upvalueSources = new ArrayList<>();
    private final ArrayList<LuaString> upvalueNames = new ArrayList<>();

    /// Caches what each non-local name refers to: the index of an upvalue, or [#NOT_AN_UPVALUE]. The result
    /// does not change while the function is compiled, and a search through all enclosing functions is slow.
    private final HashMap<LuaString, Integer> upvalueIndexByName = new HashMap<>();

    int activeLocalCount;
    int firstFreeRegister;
    private int registerCountMax = 2;

    @Nullable
    Block currentBlock;

    FunctionBuilder(@Nullable FunctionBuilder enclosingFunction, Lexer lexer, LuaString chunkName, int lineDefined) {
        this.enclosingFunction = enclosingFunction;
        this.lexer = lexer;
        this.chunkName = chunkName;
        this.lineDefined = lineDefined;
        this.codeBuffer = new CodeBuffer(lexer);
        lexer.chargeMemory(Prototype.OBJECT_OVERHEAD_BYTES);
    }

    Prototype finish() throws LuaSyntaxError {
        removeLocals(0);
        emitReturn(0, 0);
        lexer.chargeMemory(Integer.BYTES * (2L * codeBuffer.instructionCount() + upvalueNames.size()));
        var localScopes = new Prototype.Local[allLocals.size()];
        for (int i = 0; i < localScopes.length; i++) {
            var local = allLocals.get(i);
            localScopes[i] = new Prototype.Local(local.name, local.startPc, local.endPc);
        }
        return new Prototype(
                chunkName,
                lineDefined,
                parameterCount,
                isVararg,
                needsArgTable,
                registerCountMax,
                codeBuffer.copyInstructions(),
                codeBuffer.copySourceLines(),
                constants.toArray(),
                nestedFunctions.toArray(NO_FUNCTIONS),
                localScopes,
                upvalueNames.toArray(new LuaString[0]));
    }

    void checkLimit(int value, int limit, String countedItemsName) throws LuaSyntaxError {
        if (value > limit) {
            throw lexer.errorWithoutToken((lineDefined == 0 ? "main function" : "function at line " + lineDefined)
                    + " has more than " + limit + " " + countedItemsName);
        }
    }

    // Variables and blocks

    /// Declares a local variable, which is not in scope yet. `indexInDeclaration` is its zero-based position in
    /// the statement.
    void declareLocal(LuaString name, int indexInDeclaration) throws LuaSyntaxError {
        checkLimit(activeLocalCount + indexInDeclaration + 1, LOCALS_MAX, "local variables");
        while (activeLocals.size() > activeLocalCount + indexInDeclaration) {
            activeLocals.removeLast();
        }
        lexer.chargeMemory(Lexer.HEAP_BYTES_PER_SYMBOL);
        var local = new Variable(name);
        allLocals.add(local);
        activeLocals.add(local);
    }

    /// Brings the next `count` declared variables into scope.
    void activateLocals(int count) {
        for (int i = 0; i < count; i++) {
            activeLocals.get(activeLocalCount++).startPc = codeBuffer.instructionCount();
        }
    }

    /// Starts the debug range of the newest variable at the next instruction, so that error messages name it only from
    /// there on.
    void startDebugRangeOfLastLocal() {
        activeLocals.get(activeLocalCount - 1).startPc = codeBuffer.instructionCount();
    }

    private void removeLocals(int remainingCount) {
        while (activeLocalCount > remainingCount) {
            activeLocals.get(--activeLocalCount).endPc = codeBuffer.instructionCount();
        }
    }

    void enterBlock(boolean isLoop) {
        currentBlock = new Block(currentBlock, isLoop, activeLocalCount);
    }

    void leaveBlock() throws LuaSyntaxError {
        var endedBlock = Objects.requireNonNull(currentBlock);
        currentBlock = endedBlock.enclosingBlock;
        removeLocals(endedBlock.activeLocalCountAtEntry);
        if (endedBlock.hasCapturedLocals) {
            codeBuffer.emit(Op.encodeAbc(Op.CLOSE, endedBlock.activeLocalCountAtEntry, 0, 0));
        }
        firstFreeRegister = activeLocalCount;
        codeBuffer.patchJumpsToNextInstruction(endedBlock.breakJumpList);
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
        if (enclosingFunction == null) {
            return false;
        }
        var upvalueIndex = upvalueIndexByName.get(name);
        if (upvalueIndex == null) {
            upvalueIndex = enclosingFunction.resolveVariable(name, result, false)
                    ? findOrAddUpvalue(name, new Capture(result.kind == Kind.LOCAL, result.registerOrIndex))
                    : NOT_AN_UPVALUE;
            lexer.chargeMemory(Lexer.HEAP_BYTES_PER_SYMBOL / 2);
            upvalueIndexByName.put(name, upvalueIndex);
        }
        if (upvalueIndex == NOT_AN_UPVALUE) {
            return false;
        }
        result.set(Kind.UPVALUE, upvalueIndex);
        return true;
    }

    private void markCaptured(int register) {
        var block = currentBlock;
        while (block != null && block.activeLocalCountAtEntry > register) {
            block = block.enclosingBlock;
        }
        if (block != null) {
            block.hasCapturedLocals = true;
        }
    }

    private int findOrAddUpvalue(LuaString name, Capture capture) throws LuaSyntaxError {
        int existingIndex = upvalueSources.indexOf(capture);
        if (existingIndex >= 0) {
            return existingIndex;
        }
        checkLimit(upvalueSources.size() + 1, UPVALUES_MAX, "upvalues");
        upvalueSources.add(capture);
        upvalueNames.add(name);
        return upvalueSources.size() - 1;
    }

    /// Emits the code that creates the closure of a nested function.
    void emitClosure(FunctionBuilder nestedBuilder, Prototype prototype, Expression result) throws LuaSyntaxError {
        if (nestedFunctions.size() > Op.OPERAND_BX_MAX) {
            throw lexer.errorWithoutToken("constant table overflow");
        }
        nestedFunctions.add(prototype);
        result.set(Kind.RELOCATABLE, codeBuffer.emit(Op.encodeAbx(Op.CLOSURE, 0, nestedFunctions.size() - 1)));
        for (var capture : nestedBuilder.upvalueSources) {
            codeBuffer.emit(Op.encodeAbc(capture.isLocal ? Op.MOVE : Op.GETUPVAL, 0, capture.index, 0));
        }
    }

    void emitLoadNil(int firstRegister, int count) throws LuaSyntaxError {
        int previousPc = codeBuffer.instructionCount() - 1;
        if (codeBuffer.mayMergeWithPrevious()) {
            if (previousPc < 0) {
                if (firstRegister >= activeLocalCount) {
                    return;
                }
            } else if (Op.opcodeOf(codeBuffer.instructionAt(previousPc)) == Op.LOADNIL) {
                int previousFirstRegister = Op.operandA(codeBuffer.instructionAt(previousPc));
                int previousLastRegister = Op.operandB(codeBuffer.instructionAt(previousPc));
                if (previousFirstRegister <= firstRegister && firstRegister <= previousLastRegister + 1) {
                    codeBuffer.set(
                            previousPc,
                            Op.withOperandB(
                                    codeBuffer.instructionAt(previousPc),
                                    Math.max(previousLastRegister, firstRegister + count - 1)));
                    return;
                }
            }
        }
        codeBuffer.emit(Op.encodeAbc(Op.LOADNIL, firstRegister, firstRegister + count - 1, 0));
    }

    void emitReturn(int firstRegister, int resultCount) throws LuaSyntaxError {
        codeBuffer.emit(Op.encodeAbc(Op.RETURN, firstRegister, resultCount + 1, 0));
    }

    // Registers

    void ensureStackSize(int moreRegisters) throws LuaSyntaxError {
        int neededRegisters = firstFreeRegister + moreRegisters;
        if (neededRegisters > registerCountMax) {
            if (neededRegisters >= REGISTERS_MAX) {
                throw lexer.error("function or expression too complex");
            }
            registerCountMax = neededRegisters;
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

    void releaseRegisterOf(Expression expression) {
        if (expression.kind == Kind.FIXED) {
            releaseRegister(expression.registerOrIndex);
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
        var indexByKey = key instanceof Double ? constantIndexByNumber : indexByConstant;
        var existingIndex = indexByKey.get(key);
        if (existingIndex != null) {
            return existingIndex;
        }
        if (constants.size() > Op.OPERAND_BX_MAX) {
            throw lexer.errorWithoutToken("constant table overflow");
        }
        lexer.chargeMemory(Lexer.HEAP_BYTES_PER_SYMBOL);
        constants.add(value);
        indexByKey.put(key, constants.size() - 1);
        return constants.size() - 1;
    }

    // Expressions

    void setResultCount(Expression expression, int count) throws LuaSyntaxError {
        if (expression.kind == Kind.CALL) {
            codeBuffer.set(
                    expression.registerOrIndex,
                    Op.withOperandC(codeBuffer.instructionAt(expression.registerOrIndex), count + 1));
        } else if (expression.kind == Kind.VARARG) {
            codeBuffer.set(
                    expression.registerOrIndex,
                    Op.withOperandA(
                            Op.withOperandB(codeBuffer.instructionAt(expression.registerOrIndex), count + 1),
                            firstFreeRegister));
            reserveRegisters(1);
        }
    }

    void setOneResult(Expression expression) {
        if (expression.kind == Kind.CALL) {
            expression.kind = Kind.FIXED;
            expression.registerOrIndex = Op.operandA(codeBuffer.instructionAt(expression.registerOrIndex));
        } else if (expression.kind == Kind.VARARG) {
            codeBuffer.set(
                    expression.registerOrIndex,
                    Op.withOperandB(codeBuffer.instructionAt(expression.registerOrIndex), 2));
            expression.kind = Kind.RELOCATABLE;
        }
    }

    /// Generates the code that reads a variable, or takes one result of a call.
    void emitVariableRead(Expression expression) throws LuaSyntaxError {
        switch (expression.kind) {
            case LOCAL -> expression.kind = Kind.FIXED;
            case UPVALUE -> emitRelocatable(expression, Op.encodeAbc(Op.GETUPVAL, 0, expression.registerOrIndex, 0));
            case GLOBAL -> emitRelocatable(expression, Op.encodeAbx(Op.GETGLOBAL, 0, expression.registerOrIndex));
            case INDEXED -> {
                releaseRegister(expression.keyOperand);
                releaseRegister(expression.registerOrIndex);
                emitRelocatable(
                        expression, Op.encodeAbc(Op.GETTABLE, 0, expression.registerOrIndex, expression.keyOperand));
            }
            case VARARG, CALL -> setOneResult(expression);
            default -> {}
        }
    }

    private void emitRelocatable(Expression expression, int instruction) throws LuaSyntaxError {
        expression.registerOrIndex = codeBuffer.emit(instruction);
        expression.kind = Kind.RELOCATABLE;
    }

    private void loadIntoRegister(Expression expression, int register) throws LuaSyntaxError {
        emitVariableRead(expression);
        switch (expression.kind) {
            case NIL -> emitLoadNil(register, 1);
            case FALSE, TRUE ->
                codeBuffer.emit(Op.encodeAbc(Op.LOADBOOL, register, expression.kind == Kind.TRUE ? 1 : 0, 0));
            case CONSTANT -> codeBuffer.emit(Op.encodeAbx(Op.LOADK, register, expression.registerOrIndex));
            case NUMBER -> codeBuffer.emit(Op.encodeAbx(Op.LOADK, register, addConstant(expression.numberValue)));
            case RELOCATABLE ->
                codeBuffer.set(
                        expression.registerOrIndex,
                        Op.withOperandA(codeBuffer.instructionAt(expression.registerOrIndex), register));
            case FIXED -> {
                if (register != expression.registerOrIndex) {
                    codeBuffer.emit(Op.encodeAbc(Op.MOVE, register, expression.registerOrIndex, 0));
                }
            }
            default -> {
                return;
            }
        }
        expression.registerOrIndex = register;
        expression.kind = Kind.FIXED;
    }

    private void loadIntoAnyRegister(Expression expression) throws LuaSyntaxError {
        if (expression.kind != Kind.FIXED) {
            reserveRegisters(1);
            loadIntoRegister(expression, firstFreeRegister - 1);
        }
    }

    private int emitLoadBoolean(int register, int value, int skipNextFlag) throws LuaSyntaxError {
        codeBuffer.markJumpTarget();
        return codeBuffer.emit(Op.encodeAbc(Op.LOADBOOL, register, value, skipNextFlag));
    }

    private void emitToRegister(Expression expression, int register) throws LuaSyntaxError {
        loadIntoRegister(expression, register);
        if (expression.kind == Kind.JUMP) {
            expression.jumpListIfTrue = codeBuffer.joinJumpLists(expression.jumpListIfTrue, expression.registerOrIndex);
        }
        if (expression.hasJumps()) {
            int loadFalsePc = CodeBuffer.NO_JUMP;
            int loadTruePc = CodeBuffer.NO_JUMP;
            if (codeBuffer.hasJumpWithoutValue(expression.jumpListIfTrue)
                    || codeBuffer.hasJumpWithoutValue(expression.jumpListIfFalse)) {
                int skipJump = expression.kind == Kind.JUMP ? CodeBuffer.NO_JUMP : codeBuffer.emitJump();
                loadFalsePc = emitLoadBoolean(register, 0, 1);
                loadTruePc = emitLoadBoolean(register, 1, 0);
                codeBuffer.patchJumpsToNextInstruction(skipJump);
            }
            int endPc = codeBuffer.markJumpTarget();
            codeBuffer.patchJumpsWithValues(expression.jumpListIfFalse, endPc, register, loadFalsePc);
            codeBuffer.patchJumpsWithValues(expression.jumpListIfTrue, endPc, register, loadTruePc);
        }
        expression.set(Kind.FIXED, register);
    }

    void emitToNextRegister(Expression expression) throws LuaSyntaxError {
        emitVariableRead(expression);
        releaseRegisterOf(expression);
        reserveRegisters(1);
        emitToRegister(expression, firstFreeRegister - 1);
    }

    int emitToAnyRegister(Expression expression) throws LuaSyntaxError {
        emitVariableRead(expression);
        if (expression.kind == Kind.FIXED) {
            if (!expression.hasJumps()) {
                return expression.registerOrIndex;
            }
            if (expression.registerOrIndex >= activeLocalCount) {
                emitToRegister(expression, expression.registerOrIndex);
                return expression.registerOrIndex;
            }
        }
        emitToNextRegister(expression);
        return expression.registerOrIndex;
    }

    void emitAsValue(Expression expression) throws LuaSyntaxError {
        if (expression.hasJumps()) {
            emitToAnyRegister(expression);
        } else {
            emitVariableRead(expression);
        }
    }

    int emitAsOperand(Expression expression) throws LuaSyntaxError {
        emitAsValue(expression);
        switch (expression.kind) {
            case NUMBER, TRUE, FALSE, NIL -> {
                if (constants.size() < Op.FIRST_CONSTANT_OPERAND) {
                    expression.registerOrIndex = switch (expression.kind) {
                        case NIL -> addConstant(Kind.NIL, null);
                        case NUMBER -> addConstant(expression.numberValue);
                        default -> addConstant(expression.kind == Kind.TRUE, expression.kind == Kind.TRUE);
                    };
                    expression.kind = Kind.CONSTANT;
                    return expression.registerOrIndex + Op.FIRST_CONSTANT_OPERAND;
                }
            }
            case CONSTANT -> {
                if (expression.registerOrIndex < Op.FIRST_CONSTANT_OPERAND) {
                    return expression.registerOrIndex + Op.FIRST_CONSTANT_OPERAND;
                }
            }
            default -> {}
        }
        return emitToAnyRegister(expression);
    }

    void emitAssignment(Expression variable, Expression value) throws LuaSyntaxError {
        switch (variable.kind) {
            case LOCAL -> {
                releaseRegisterOf(value);
                emitToRegister(value, variable.registerOrIndex);
                return;
            }
            case UPVALUE ->
                codeBuffer.emit(Op.encodeAbc(Op.SETUPVAL, emitToAnyRegister(value), variable.registerOrIndex, 0));
            case GLOBAL ->
                codeBuffer.emit(Op.encodeAbx(Op.SETGLOBAL, emitToAnyRegister(value), variable.registerOrIndex));
            default ->
                codeBuffer.emit(
                        Op.encodeAbc(Op.SETTABLE, variable.registerOrIndex, variable.keyOperand, emitAsOperand(value)));
        }
        releaseRegisterOf(value);
    }

    void emitMethodLookup(Expression receiver, Expression key) throws LuaSyntaxError {
        emitToAnyRegister(receiver);
        releaseRegisterOf(receiver);
        int methodRegister = firstFreeRegister;
        reserveRegisters(2);
        codeBuffer.emit(Op.encodeAbc(Op.SELF, methodRegister, receiver.registerOrIndex, emitAsOperand(key)));
        releaseRegisterOf(key);
        receiver.registerOrIndex = methodRegister;
        receiver.kind = Kind.FIXED;
    }

    void makeIndexed(Expression table, Expression key) throws LuaSyntaxError {
        table.keyOperand = emitAsOperand(key);
        table.kind = Kind.INDEXED;
    }

    private void invertCondition(Expression condition) {
        int controlPc = codeBuffer.jumpControlPc(condition.registerOrIndex);
        codeBuffer.set(
                controlPc,
                Op.withOperandA(
                        codeBuffer.instructionAt(controlPc),
                        Op.operandA(codeBuffer.instructionAt(controlPc)) == 0 ? 1 : 0));
    }

    private int emitJumpIf(Expression expression, boolean condition) throws LuaSyntaxError {
        if (expression.kind == Kind.RELOCATABLE
                && Op.opcodeOf(codeBuffer.instructionAt(expression.registerOrIndex)) == Op.NOT) {
            int instruction = codeBuffer.instructionAt(expression.registerOrIndex);
            codeBuffer.removeLast();
            return codeBuffer.emitConditionalJump(Op.TEST, Op.operandB(instruction), 0, condition ? 0 : 1);
        }
        loadIntoAnyRegister(expression);
        releaseRegisterOf(expression);
        return codeBuffer.emitConditionalJump(
                Op.TESTSET, Op.NO_REGISTER, expression.registerOrIndex, condition ? 1 : 0);
    }

    void fallThroughIfTrue(Expression condition) throws LuaSyntaxError {
        emitVariableRead(condition);
        int jumpPc = switch (condition.kind) {
            case CONSTANT, NUMBER, TRUE -> CodeBuffer.NO_JUMP;
            case JUMP -> {
                invertCondition(condition);
                yield condition.registerOrIndex;
            }
            default -> emitJumpIf(condition, false);
        };
        condition.jumpListIfFalse = codeBuffer.joinJumpLists(condition.jumpListIfFalse, jumpPc);
        codeBuffer.patchJumpsToNextInstruction(condition.jumpListIfTrue);
        condition.jumpListIfTrue = CodeBuffer.NO_JUMP;
    }

    private void fallThroughIfFalse(Expression condition) throws LuaSyntaxError {
        emitVariableRead(condition);
        int jumpPc = switch (condition.kind) {
            case NIL, FALSE -> CodeBuffer.NO_JUMP;
            case JUMP -> condition.registerOrIndex;
            default -> emitJumpIf(condition, true);
        };
        condition.jumpListIfTrue = codeBuffer.joinJumpLists(condition.jumpListIfTrue, jumpPc);
        codeBuffer.patchJumpsToNextInstruction(condition.jumpListIfFalse);
        condition.jumpListIfFalse = CodeBuffer.NO_JUMP;
    }

    // Operators

    void emitNot(Expression operand) throws LuaSyntaxError {
        emitVariableRead(operand);
        switch (operand.kind) {
            case NIL, FALSE -> operand.kind = Kind.TRUE;
            case CONSTANT, NUMBER, TRUE -> operand.kind = Kind.FALSE;
            case JUMP -> invertCondition(operand);
            default -> {
                loadIntoAnyRegister(operand);
                releaseRegisterOf(operand);
                emitRelocatable(operand, Op.encodeAbc(Op.NOT, 0, operand.registerOrIndex, 0));
            }
        }
        int formerFalseJumps = operand.jumpListIfFalse;
        operand.jumpListIfFalse = operand.jumpListIfTrue;
        operand.jumpListIfTrue = formerFalseJumps;
        codeBuffer.removeJumpValues(operand.jumpListIfFalse);
        codeBuffer.removeJumpValues(operand.jumpListIfTrue);
    }

    void negate(Expression operand) throws LuaSyntaxError {
        if (!operand.isNumberLiteral()) {
            emitToAnyRegister(operand);
        }
        emitArithmetic(Op.UNM, operand, zeroConstant());
    }

    void length(Expression operand) throws LuaSyntaxError {
        emitToAnyRegister(operand);
        emitArithmetic(Op.LEN, operand, zeroConstant());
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
                if (!left.isNumberLiteral()) {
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
                right.jumpListIfFalse = codeBuffer.joinJumpLists(right.jumpListIfFalse, left.jumpListIfFalse);
                left.set(right);
            }
            case OR -> {
                emitVariableRead(right);
                right.jumpListIfTrue = codeBuffer.joinJumpLists(right.jumpListIfTrue, left.jumpListIfTrue);
                left.set(right);
            }
            case CONCAT -> {
                emitAsValue(right);
                if (right.kind == Kind.RELOCATABLE
                        && Op.opcodeOf(codeBuffer.instructionAt(right.registerOrIndex)) == Op.CONCAT) {
                    releaseRegisterOf(left);
                    codeBuffer.set(
                            right.registerOrIndex,
                            Op.withOperandB(codeBuffer.instructionAt(right.registerOrIndex), left.registerOrIndex));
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

    private static boolean tryFoldConstants(int opcode, Expression left, Expression right) {
        if (!left.isNumberLiteral() || !right.isNumberLiteral()) {
            return false;
        }
        double leftNumber = left.numberValue;
        double rightNumber = right.numberValue;
        if ((opcode == Op.DIV || opcode == Op.MOD) && rightNumber == 0) {
            return false;
        }
        if (opcode == Op.LEN || opcode == Op.CONCAT) {
            return false;
        }
        double result = Arithmetic.compute(opcode, leftNumber, rightNumber, true);
        if (Double.isNaN(result)) {
            return false;
        }
        if (opcode == Op.POW && (result != Math.rint(result) || Math.abs(result) > 0x1p53)) {
            return false; // the last bit depends on whether the run is repeatable
        }
        left.numberValue = result;
        return true;
    }

    private void emitArithmetic(int opcode, Expression left, Expression right) throws LuaSyntaxError {
        if (tryFoldConstants(opcode, left, right)) {
            return;
        }
        int rightOperand = opcode == Op.UNM || opcode == Op.LEN ? 0 : emitAsOperand(right);
        int leftOperand = emitAsOperand(left);
        if (leftOperand > rightOperand) {
            releaseRegisterOf(left);
            releaseRegisterOf(right);
        } else {
            releaseRegisterOf(right);
            releaseRegisterOf(left);
        }
        emitRelocatable(left, Op.encodeAbc(opcode, 0, leftOperand, rightOperand));
    }

    private void emitComparison(int opcode, boolean condition, Expression left, Expression right)
            throws LuaSyntaxError {
        int leftOperand = emitAsOperand(left);
        int rightOperand = emitAsOperand(right);
        releaseRegisterOf(right);
        releaseRegisterOf(left);
        boolean isSwapped = !condition && opcode != Op.EQ;
        left.registerOrIndex = codeBuffer.emitConditionalJump(
                opcode,
                isSwapped || condition ? 1 : 0,
                isSwapped ? rightOperand : leftOperand,
                isSwapped ? leftOperand : rightOperand);
        left.kind = Kind.JUMP;
    }

    /// Emits a SETLIST, which moves the values in the registers above a table into the table.
    void setList(int tableRegister, int totalItemCount, int pendingItemCount) throws LuaSyntaxError {
        int batchNumber = (totalItemCount - 1) / ITEMS_PER_SETLIST + 1;
        int itemCountOperand = pendingItemCount == ALL_RESULTS ? 0 : pendingItemCount;
        if (batchNumber <= Op.OPERAND_C_MAX) {
            codeBuffer.emit(Op.encodeAbc(Op.SETLIST, tableRegister, itemCountOperand, batchNumber));
        } else {
            codeBuffer.emit(Op.encodeAbc(Op.SETLIST, tableRegister, itemCountOperand, 0));
            codeBuffer.emit(batchNumber);
            codeBuffer.markJumpTarget(); // that number is no instruction to merge with
        }
        firstFreeRegister = tableRegister + 1;
    }

    static boolean isSetListBatchFull(int pendingItemCount) {
        return pendingItemCount == ITEMS_PER_SETLIST;
    }
}
