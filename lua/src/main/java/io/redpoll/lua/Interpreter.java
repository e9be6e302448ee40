package io.redpoll.lua;

import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Executes instructions. The calls of Lua functions in progress are frames of a coroutine, not of Java's stack: only
/// metamethods, callbacks of host functions, and nested coroutines use Java's stack, up to a limit.
final class Interpreter {
    static final int ALL_RESULTS = -1;

    /// The possible outcomes of starting a call.
    static final int CALL_ENTERED = 0;

    static final int CALL_RETURNED = 1;
    static final int CALL_YIELDED = 2;

    /// How many compiled functions may call one another on Java's stack; further ones are interpreted.
    private static final int COMPILED_CALL_DEPTH_MAX = 150;

    private Interpreter() {}

    /// Calls the function at the stack index `functionIndex`, and returns when the call has returned. The
    /// arguments are above the function, up to the top of the stack. The results replace the function and its
    /// arguments.
    static void call(LuaRun run, Coroutine coroutine, int functionIndex, int wantedResults) {
        run.checkpoint();
        run.enterJavaCall();
        int entryDepth = coroutine.callDepth + 1;
        if (enterCall(run, coroutine, functionIndex, wantedResults) == CALL_ENTERED) {
            execute(run, coroutine, entryDepth);
        }
        run.javaCallDepth--;
    }

    /// Called by compiled functions: returns when the call is complete, or when the coroutine yields.
    static int callFromCompiled(LuaRun run, Coroutine coroutine, int functionIndex, int wantedResults) {
        run.checkpoint();
        int entryDepth = coroutine.callDepth + 1;
        int outcome = enterCall(run, coroutine, functionIndex, wantedResults);
        if (outcome == CALL_ENTERED) {
            execute(run, coroutine, entryDepth);
            return coroutine.isYielding ? CALL_YIELDED : CALL_RETURNED;
        }
        return outcome;
    }

    /// Starts or resumes a suspended coroutine; the arguments are on top of its stack. When this method returns, the
    /// coroutine has yielded or ended, and its results are in its stack from [Coroutine#firstResultIndex] to the
    /// top.
    static void resume(LuaRun run, Coroutine coroutine, int argumentCount) {
        int firstArgumentIndex = coroutine.top - argumentCount;
        if (coroutine.callDepth == 0) {
            coroutine.firstResultIndex = firstArgumentIndex - 1;
            if (enterCall(run, coroutine, firstArgumentIndex - 1, ALL_RESULTS) != CALL_ENTERED) {
                return;
            }
        } else if (!leaveCall(coroutine, firstArgumentIndex)) {
            coroutine.top = coroutine.currentFrame().top;
        }
        execute(run, coroutine, 1);
        if (!coroutine.isYielding) {
            coroutine.firstResultIndex = 1;
        }
    }

    /// Begins a call of the function at the stack index `functionIndex`; its arguments are above it. A call of a
    /// host function is complete when this method returns, and so is usually a call of a compiled function.
    static int enterCall(LuaRun run, Coroutine coroutine, int functionIndex, int wantedResults) {
        int outcome = prepareCall(run, coroutine, functionIndex, wantedResults);
        return outcome == CALL_ENTERED ? runIfCompiled(run, coroutine) : outcome;
    }

    /// Runs the innermost call if its function is compiled.
    private static int runIfCompiled(LuaRun run, Coroutine coroutine) {
        var frame = coroutine.frames[coroutine.callDepth];
        var closure = closureOf(coroutine, frame);
        var compiled = closure.profile.compiledFunction;
        if (compiled == null) {
            closure.profile.countCall(run);
            return CALL_ENTERED;
        }
        return mayEnterCompiled(run) ? runCompiled(run, coroutine, frame, closure, compiled) : CALL_ENTERED;
    }

    /// The Lua function that a frame runs.
    private static LuaClosure closureOf(Coroutine coroutine, CallFrame frame) {
        var closure = (LuaClosure) Objects.requireNonNull(coroutine.stack[frame.functionIndex]);
        assert closure.prototype == frame.prototype;
        return closure;
    }

    private static boolean mayEnterCompiled(LuaRun run) {
        return run.compiledCallDepth < COMPILED_CALL_DEPTH_MAX && !CompiledFunction.isPaused;
    }

    private static int runCompiled(
            LuaRun run, Coroutine coroutine, CallFrame frame, LuaClosure closure, CompiledFunction compiled) {
        run.compiledCallDepth++;
        int outcome = compiled.run(run, coroutine, frame, closure);
        run.compiledCallDepth--;
        return outcome;
    }

    /// Like `enterCall`, but for a Lua function it only sets up the frame and does not start running it.
    private static int prepareCall(LuaRun run, Coroutine coroutine, int functionIndex, int wantedResults) {
        Object callee = coroutine.stack[functionIndex];
        if (callee instanceof LuaClosure closure) {
            pushLuaFrame(coroutine, closure, functionIndex, wantedResults);
            return CALL_ENTERED;
        }
        if (callee instanceof HostFunction host) {
            return runHostFunction(run, coroutine, host, functionIndex, wantedResults);
        }
        var handler = Metamethod.CALL.handlerFor(run, callee);
        if (!(handler instanceof LuaFunction)) {
            int base = coroutine.currentFrame().base;
            int register = functionIndex - base;
            throw Operations.typeError(
                    run, callee, register >= 0 && functionIndex < coroutine.currentFrame().top ? register : -1, "call");
        }
        coroutine.reserveStack(1);
        var stack = coroutine.stack;
        System.arraycopy(stack, functionIndex, stack, functionIndex + 1, coroutine.top - functionIndex);
        coroutine.top++;
        stack[functionIndex] = handler;
        return prepareCall(run, coroutine, functionIndex, wantedResults);
    }

    private static int runHostFunction(
            LuaRun run, Coroutine coroutine, HostFunction hostFunction, int functionIndex, int wantedResults) {
        run.checkpoint();
        var frame = coroutine.pushFrame();
        frame.functionIndex = functionIndex;
        frame.base = functionIndex + 1;
        frame.top = coroutine.top;
        frame.wantedResults = wantedResults;
        frame.prototype = null;
        frame.tailCallCount = 0;
        var call = run.acquireHostCall();
        call.begin(coroutine, functionIndex + 1, coroutine.top - functionIndex - 1);
        long heldBytesBeforeCall = run.bytesHeldByHostFunctions;
        hostFunction.body.run(call);
        run.bytesHeldByHostFunctions = heldBytesBeforeCall;
        run.activeHostCallCount--;
        if (coroutine.isYielding) {
            return CALL_YIELDED;
        }
        leaveCall(coroutine, call.firstResultIndex());
        return CALL_RETURNED;
    }

    private static void pushLuaFrame(Coroutine coroutine, LuaClosure closure, int functionIndex, int wantedResults) {
        var prototype = closure.prototype;
        int parameterCount = prototype.parameterCount;
        int base = functionIndex + 1;
        coroutine.reserveStack(prototype.registerCount + parameterCount + 1);
        var stack = coroutine.stack;
        if (prototype.isVararg) {
            base = moveParametersAboveVarargs(coroutine, prototype, functionIndex);
        } else if (coroutine.top > base + parameterCount) {
            coroutine.top = base + parameterCount;
        }
        var frame = coroutine.pushFrame();
        frame.functionIndex = functionIndex;
        frame.base = base;
        frame.pc = 0;
        frame.wantedResults = wantedResults;
        frame.prototype = prototype;
        frame.tailCallCount = 0;
        int top = base + prototype.registerCount;
        for (int i = coroutine.top; i < top; i++) {
            stack[i] = null;
        }
        frame.top = top;
        coroutine.top = top;
    }

    /// Moves the named parameters above all arguments, so that the variable arguments remain below. Returns the index
    /// of the first register.
    private static int moveParametersAboveVarargs(Coroutine coroutine, Prototype prototype, int functionIndex) {
        int parameterCount = prototype.parameterCount;
        var stack = coroutine.stack;
        int argumentCount = coroutine.top - functionIndex - 1;
        while (argumentCount < parameterCount) {
            stack[coroutine.top++] = null;
            argumentCount++;
        }
        int base = coroutine.top;
        int firstArgumentIndex = base - argumentCount;
        LuaTable argTable = null;
        if (prototype.needsArgTable) {
            argTable = new LuaTable(coroutine.run(), argumentCount - parameterCount, 1);
            for (int i = parameterCount; i < argumentCount; i++) {
                argTable.put(coroutine.run(), i - parameterCount + 1, stack[firstArgumentIndex + i]);
            }
            argTable.put(coroutine.run(), "n", (double) (argumentCount - parameterCount));
        }
        for (int i = 0; i < parameterCount; i++) {
            stack[coroutine.top++] = stack[firstArgumentIndex + i];
            stack[firstArgumentIndex + i] = null;
        }
        if (argTable != null) {
            stack[coroutine.top++] = argTable;
        }
        return base;
    }

    /// Ends the innermost call: its results, from `firstResultIndex` to the top of the stack, replace the
    /// function.
    ///
    /// @return whether the caller wants all results, in which case the top of the stack shows their number
    static boolean leaveCall(Coroutine coroutine, int firstResultIndex) {
        var frame = coroutine.frames[coroutine.callDepth--];
        var stack = coroutine.stack;
        int targetIndex = frame.functionIndex;
        int sourceIndex = firstResultIndex;
        int wantedResults = frame.wantedResults;
        int resultsLeft = wantedResults;
        for (; resultsLeft != 0 && sourceIndex < coroutine.top; resultsLeft--) {
            stack[targetIndex++] = stack[sourceIndex++];
        }
        for (; resultsLeft > 0; resultsLeft--) {
            stack[targetIndex++] = null;
        }
        coroutine.top = targetIndex;
        return wantedResults == ALL_RESULTS;
    }

    /// Ends a call from compiled code.
    static void returnFromCompiled(Coroutine coroutine, CallFrame frame, int firstResultIndex) {
        coroutine.run().checkpoint();
        if (coroutine.hasOpenUpvalues()) {
            coroutine.closeUpvalues(frame.base);
        }
        leaveCall(coroutine, firstResultIndex);
    }

    /// Executes the innermost function and those that it calls, until the number of calls is below `entryDepth` or
    /// the coroutine yields.
    @SuppressWarnings("ReferenceEquality") // scripts have only one false
    static void execute(LuaRun run, Coroutine coroutine, int entryDepth) {
        var globals = run.globals();
        while (true) {
            var frame = coroutine.frames[coroutine.callDepth];
            var closure = closureOf(coroutine, frame);
            var prototype = closure.prototype;
            int[] code = prototype.instructions;
            var constants = prototype.constants;
            int base = frame.base;
            int pc = frame.pc;
            var stack = coroutine.stack;
            inFunction:
            while (true) {
                run.checkpoint(); // with long strings, even code without calls and loops can take hours
                int instruction = code[pc++];
                int slotA = base + (instruction >>> 6 & 0xff);
                switch (instruction & 0x3f) {
                    case Op.MOVE -> stack[slotA] = stack[base + (instruction >>> 23)];
                    case Op.LOADK -> stack[slotA] = constants[instruction >>> 14];
                    case Op.LOADBOOL -> {
                        stack[slotA] = instruction >>> 23 != 0;
                        if ((instruction >>> 14 & 0x1ff) != 0) {
                            pc++;
                        }
                    }
                    case Op.LOADNIL -> {
                        for (int to = base + (instruction >>> 23); to >= slotA; to--) {
                            stack[to] = null;
                        }
                    }
                    case Op.GETUPVAL -> stack[slotA] = closure.upvalues[instruction >>> 23].get();
                    case Op.GETGLOBAL -> {
                        var key = (LuaString) Objects.requireNonNull(constants[instruction >>> 14]);
                        var value = globals.get(key);
                        if (value == null && globals.metatable != null) {
                            frame.pc = pc;
                            value = Operations.index(run, globals, key, -1);
                            stack = coroutine.stack;
                        }
                        stack[slotA] = value;
                    }
                    case Op.GETTABLE -> {
                        var key = operandValue(stack, constants, base, instruction >>> 14 & 0x1ff);
                        var table = stack[base + (instruction >>> 23)];
                        Object value = null;
                        if (!(table instanceof LuaTable luaTable)
                                || ((value = luaTable.get(key)) == null && luaTable.metatable != null)) {
                            frame.pc = pc;
                            value = Operations.index(run, table, key, instruction >>> 23);
                            stack = coroutine.stack;
                        }
                        stack[slotA] = value;
                    }
                    case Op.SETGLOBAL -> {
                        frame.pc = pc;
                        Operations.setIndex(run, globals, constants[instruction >>> 14], stack[slotA], -1);
                        stack = coroutine.stack;
                    }
                    case Op.SETUPVAL -> closure.upvalues[instruction >>> 23].set(stack[slotA]);
                    case Op.SETTABLE -> {
                        var key = operandValue(stack, constants, base, instruction >>> 23);
                        var value = operandValue(stack, constants, base, instruction >>> 14 & 0x1ff);
                        frame.pc = pc;
                        if (stack[slotA] instanceof LuaTable table && table.metatable == null) {
                            table.put(run, key, value);
                        } else {
                            Operations.setIndex(run, stack[slotA], key, value, slotA - base);
                            stack = coroutine.stack;
                        }
                    }
                    case Op.NEWTABLE -> {
                        frame.pc = pc;
                        stack[slotA] = new LuaTable(
                                run,
                                Op.unpackTableSize(instruction >>> 23),
                                Op.unpackTableSize(instruction >>> 14 & 0x1ff));
                    }
                    case Op.SELF -> {
                        var object = stack[base + (instruction >>> 23)];
                        stack[slotA + 1] = object;
                        frame.pc = pc;
                        var value = Operations.index(
                                run,
                                object,
                                operandValue(stack, constants, base, instruction >>> 14 & 0x1ff),
                                instruction >>> 23);
                        stack = coroutine.stack;
                        stack[slotA] = value;
                    }
                    case Op.ADD -> {
                        if (operandValue(stack, constants, base, instruction >>> 23) instanceof Double x
                                && operandValue(stack, constants, base, instruction >>> 14 & 0x1ff)
                                        instanceof Double y) {
                            stack[slotA] = x + y;
                        } else {
                            frame.pc = pc;
                            executeArithmetic(run, coroutine, constants, base, instruction);
                            stack = coroutine.stack;
                        }
                    }
                    case Op.SUB -> {
                        if (operandValue(stack, constants, base, instruction >>> 23) instanceof Double x
                                && operandValue(stack, constants, base, instruction >>> 14 & 0x1ff)
                                        instanceof Double y) {
                            stack[slotA] = x - y;
                        } else {
                            frame.pc = pc;
                            executeArithmetic(run, coroutine, constants, base, instruction);
                            stack = coroutine.stack;
                        }
                    }
                    case Op.MUL -> {
                        if (operandValue(stack, constants, base, instruction >>> 23) instanceof Double x
                                && operandValue(stack, constants, base, instruction >>> 14 & 0x1ff)
                                        instanceof Double y) {
                            stack[slotA] = x * y;
                        } else {
                            frame.pc = pc;
                            executeArithmetic(run, coroutine, constants, base, instruction);
                            stack = coroutine.stack;
                        }
                    }
                    case Op.DIV, Op.MOD, Op.POW -> {
                        frame.pc = pc;
                        executeArithmetic(run, coroutine, constants, base, instruction);
                        stack = coroutine.stack;
                    }
                    case Op.UNM -> {
                        var value = stack[base + (instruction >>> 23)];
                        if (value instanceof Double x) {
                            stack[slotA] = -x;
                        } else {
                            frame.pc = pc;
                            var result = Operations.arithmetic(
                                    run, Op.UNM, value, value, instruction >>> 23, instruction >>> 23);
                            stack = coroutine.stack;
                            stack[slotA] = result;
                        }
                    }
                    case Op.NOT -> {
                        var value = stack[base + (instruction >>> 23)];
                        stack[slotA] = value == null || value == Boolean.FALSE;
                    }
                    case Op.LEN -> {
                        frame.pc = pc;
                        var result = Operations.length(run, stack[base + (instruction >>> 23)], instruction >>> 23);
                        stack = coroutine.stack;
                        stack[slotA] = result;
                    }
                    case Op.CONCAT -> {
                        frame.pc = pc;
                        int firstOperandIndex = base + (instruction >>> 23);
                        Operations.concat(run, coroutine, base, firstOperandIndex, base + (instruction >>> 14 & 0x1ff));
                        stack = coroutine.stack;
                        stack[slotA] = stack[firstOperandIndex];
                    }
                    case Op.JMP -> {
                        int jumpOffset = (instruction >>> 14) - Op.JUMP_OFFSET_MAX;
                        int jumpPc = pc - 1;
                        pc += jumpOffset;
                        if (jumpOffset < 0) {
                            var compiled = closure.profile.compiledCodeAt(pc);
                            if (compiled == null) {
                                closure.profile.countIteration(run, pc, jumpPc);
                            } else if (mayEnterCompiled(run)) {
                                frame.pc = pc;
                                if (!continueCompiled(run, coroutine, frame, entryDepth, compiled)) {
                                    return;
                                }
                                break inFunction;
                            }
                        }
                    }
                    case Op.EQ -> {
                        var left = operandValue(stack, constants, base, instruction >>> 23);
                        var right = operandValue(stack, constants, base, instruction >>> 14 & 0x1ff);
                        frame.pc = pc;
                        if (Operations.equals(run, left, right) != ((instruction >>> 6 & 0xff) != 0)) {
                            pc++;
                        }
                        stack = coroutine.stack;
                    }
                    case Op.LT -> {
                        var left = operandValue(stack, constants, base, instruction >>> 23);
                        var right = operandValue(stack, constants, base, instruction >>> 14 & 0x1ff);
                        frame.pc = pc;
                        if (Operations.isLess(run, left, right) != ((instruction >>> 6 & 0xff) != 0)) {
                            pc++;
                        }
                        stack = coroutine.stack;
                    }
                    case Op.LE -> {
                        var left = operandValue(stack, constants, base, instruction >>> 23);
                        var right = operandValue(stack, constants, base, instruction >>> 14 & 0x1ff);
                        frame.pc = pc;
                        if (Operations.isLessOrEqual(run, left, right) != ((instruction >>> 6 & 0xff) != 0)) {
                            pc++;
                        }
                        stack = coroutine.stack;
                    }
                    case Op.TEST -> {
                        var value = stack[slotA];
                        if ((value != null && value != Boolean.FALSE) != ((instruction >>> 14 & 0x1ff) != 0)) {
                            pc++;
                        }
                    }
                    case Op.TESTSET -> {
                        var value = stack[base + (instruction >>> 23)];
                        if ((value != null && value != Boolean.FALSE) == ((instruction >>> 14 & 0x1ff) != 0)) {
                            stack[slotA] = value;
                        } else {
                            pc++;
                        }
                    }
                    case Op.CALL -> {
                        int argumentCountPlusOne = instruction >>> 23;
                        if (argumentCountPlusOne != 0) {
                            coroutine.top = slotA + argumentCountPlusOne;
                        }
                        frame.pc = pc;
                        int wantedResults = (instruction >>> 14 & 0x1ff) - 1;
                        int outcome = enterCall(run, coroutine, slotA, wantedResults);
                        if (outcome == CALL_ENTERED) {
                            break inFunction;
                        }
                        if (outcome == CALL_YIELDED) {
                            return;
                        }
                        if (wantedResults >= 0) {
                            coroutine.top = frame.top;
                        }
                        stack = coroutine.stack;
                    }
                    case Op.TAILCALL -> {
                        int argumentCountPlusOne = instruction >>> 23;
                        if (argumentCountPlusOne != 0) {
                            coroutine.top = slotA + argumentCountPlusOne;
                        }
                        frame.pc = pc;
                        int outcome = prepareCall(run, coroutine, slotA, ALL_RESULTS);
                        if (outcome == CALL_ENTERED) {
                            replaceCallerForTailCall(coroutine, frame);
                            if (!continueCompiled(run, coroutine, frame, entryDepth, null)) {
                                return;
                            }
                            break inFunction;
                        }
                        if (outcome == CALL_YIELDED) {
                            return;
                        }
                        stack = coroutine.stack;
                    }
                    case Op.RETURN -> {
                        int resultCountPlusOne = instruction >>> 23;
                        if (resultCountPlusOne != 0) {
                            coroutine.top = slotA + resultCountPlusOne - 1;
                        }
                        if (coroutine.hasOpenUpvalues()) {
                            coroutine.closeUpvalues(base);
                        }
                        boolean wantsAllResults = leaveCall(coroutine, slotA);
                        if (coroutine.callDepth < entryDepth) {
                            return;
                        }
                        if (!wantsAllResults) {
                            coroutine.top = coroutine.frames[coroutine.callDepth].top;
                        }
                        break inFunction;
                    }
                    case Op.FORLOOP -> {
                        double step = (Double) Objects.requireNonNull(stack[slotA + 2]);
                        double index = (Double) Objects.requireNonNull(stack[slotA]) + step;
                        double limit = (Double) Objects.requireNonNull(stack[slotA + 1]);
                        if (step > 0 ? index <= limit : limit <= index) {
                            int jumpPc = pc - 1;
                            pc += (instruction >>> 14) - Op.JUMP_OFFSET_MAX;
                            Double boxedIndex = index;
                            stack[slotA] = boxedIndex;
                            stack[slotA + 3] = boxedIndex;
                            var compiled = closure.profile.compiledCodeAt(pc);
                            if (compiled == null) {
                                closure.profile.countIteration(run, pc, jumpPc);
                            } else if (mayEnterCompiled(run)) {
                                frame.pc = pc;
                                if (!continueCompiled(run, coroutine, frame, entryDepth, compiled)) {
                                    return;
                                }
                                break inFunction;
                            }
                        }
                    }
                    case Op.FORPREP -> {
                        frame.pc = pc;
                        Operations.prepareLoop(run, stack, slotA);
                        pc += (instruction >>> 14) - Op.JUMP_OFFSET_MAX;
                    }
                    case Op.TFORLOOP -> {
                        frame.pc = pc;
                        iterate(run, coroutine, slotA, instruction >>> 14 & 0x1ff);
                        coroutine.top = frame.top;
                        stack = coroutine.stack;
                        if (stack[slotA + 3] == null) {
                            pc++;
                        } else {
                            stack[slotA + 2] = stack[slotA + 3];
                        }
                    }
                    case Op.SETLIST -> {
                        int batchNumber = instruction >>> 14 & 0x1ff;
                        frame.pc = pc;
                        setList(
                                run,
                                coroutine,
                                frame,
                                slotA,
                                instruction >>> 23,
                                batchNumber == 0 ? code[pc++] : batchNumber);
                    }
                    case Op.CLOSE -> coroutine.closeUpvalues(slotA);
                    case Op.CLOSURE -> {
                        var nestedPrototype = prototype.nestedFunctions[instruction >>> 14];
                        frame.pc = pc;
                        stack[slotA] = createClosure(run, coroutine, closure, pc - 1, base);
                        pc += nestedPrototype.upvalueNames.length;
                    }
                    default -> {
                        frame.pc = pc;
                        copyVarargs(coroutine, frame, slotA, (instruction >>> 23) - 1);
                        stack = coroutine.stack;
                    }
                }
            }
        }
    }

    /// Continues the innermost call in compiled code: in `compiledLoop` if it is not null, otherwise in the
    /// compiled function, if there is one. Returns whether the interpreter must continue.
    private static boolean continueCompiled(
            LuaRun run, Coroutine coroutine, CallFrame frame, int entryDepth, @Nullable CompiledFunction compiledLoop) {
        int outcome = compiledLoop == null
                ? runIfCompiled(run, coroutine)
                : runCompiled(run, coroutine, frame, closureOf(coroutine, frame), compiledLoop);
        if (outcome == CALL_RETURNED) {
            if (coroutine.callDepth < entryDepth) {
                return false;
            }
            if (frame.wantedResults != ALL_RESULTS) {
                coroutine.top = coroutine.frames[coroutine.callDepth].top;
            }
        }
        return outcome != CALL_YIELDED;
    }

    private static @Nullable Object operandValue(
            @Nullable Object[] stack, @Nullable Object[] constants, int base, int operand) {
        return operand >= Op.FIRST_CONSTANT_OPERAND
                ? constants[operand - Op.FIRST_CONSTANT_OPERAND]
                : stack[base + operand];
    }

    private static void executeArithmetic(
            LuaRun run, Coroutine coroutine, @Nullable Object[] constants, int base, int instruction) {
        int operandB = Op.operandB(instruction);
        int operandC = Op.operandC(instruction);
        var leftValue = operandValue(coroutine.stack, constants, base, operandB);
        var rightValue = operandValue(coroutine.stack, constants, base, operandC);
        Object result = leftValue instanceof Double left && rightValue instanceof Double right
                ? (Object) Arithmetic.compute(Op.opcodeOf(instruction), left, right, run.isRepeatable())
                : Operations.arithmetic(
                        run,
                        Op.opcodeOf(instruction),
                        leftValue,
                        rightValue,
                        operandB < Op.FIRST_CONSTANT_OPERAND ? operandB : -1,
                        operandC < Op.FIRST_CONSTANT_OPERAND ? operandC : -1);
        coroutine.stack[base + Op.operandA(instruction)] = result;
    }

    /// Makes the new function replace its caller, for a tail call.
    private static void replaceCallerForTailCall(Coroutine coroutine, CallFrame caller) {
        var callee = coroutine.frames[coroutine.callDepth];
        coroutine.closeUpvalues(caller.base);
        int slotShift = callee.functionIndex - caller.functionIndex;
        System.arraycopy(
                coroutine.stack,
                callee.functionIndex,
                coroutine.stack,
                caller.functionIndex,
                coroutine.top - callee.functionIndex);
        caller.base = callee.base - slotShift;
        caller.top = callee.top - slotShift;
        caller.pc = 0;
        caller.prototype = callee.prototype;
        caller.tailCallCount++;
        coroutine.top = caller.top;
        coroutine.callDepth--;
    }

    /// Calls the iterator of a generic `for` loop. Its results become the loop's variables, which follow the loop's
    /// three internal values in the stack.
    static void iterate(LuaRun run, Coroutine coroutine, int iteratorIndex, int wantedResults) {
        int functionIndex = iteratorIndex + 3;
        var stack = coroutine.stack;
        if (stack[iteratorIndex] instanceof HostFunction host
                && stack[iteratorIndex + 1] instanceof LuaTable table
                && TableIterators.tryAdvance(host, table, stack, iteratorIndex + 2, wantedResults)) {
            return;
        }
        System.arraycopy(stack, iteratorIndex, stack, functionIndex, 3);
        coroutine.top = functionIndex + 3;
        call(run, coroutine, functionIndex, wantedResults);
    }

    static void setList(
            LuaRun run, Coroutine coroutine, CallFrame frame, int tableIndex, int itemCountOperand, int batchNumber) {
        int itemCount = itemCountOperand == 0 ? coroutine.top - tableIndex - 1 : itemCountOperand;
        var stack = coroutine.stack;
        var table = (LuaTable) Objects.requireNonNull(stack[tableIndex]);
        int lastKey = (batchNumber - 1) * 50 + itemCount;
        if (lastKey > table.arrayPart.length) {
            table.resizeArray(run, lastKey);
        }
        for (int i = itemCount; i > 0; i--) {
            table.put(run, lastKey--, stack[tableIndex + i]);
        }
        coroutine.top = frame.top; // only now, because a count of the memory clears the stack above the top
    }

    /// Creates the closure for the CLOSURE instruction at `pc`.
    static LuaClosure createClosure(LuaRun run, Coroutine coroutine, LuaClosure enclosingClosure, int pc, int base) {
        int[] code = enclosingClosure.prototype.instructions;
        var nestedProfile = enclosingClosure.profile.nestedProfiles[Op.operandBx(code[pc])];
        run.charge(LuaClosure.heapBytes(nestedProfile.prototype));
        var closure = new LuaClosure(nestedProfile);
        for (int i = 0; i < closure.upvalues.length; i++) {
            int captureInstruction = code[pc + 1 + i];
            closure.upvalues[i] = Op.opcodeOf(captureInstruction) == Op.GETUPVAL
                    ? enclosingClosure.upvalues[Op.operandB(captureInstruction)]
                    : coroutine.findOrCreateUpvalue(base + Op.operandB(captureInstruction));
        }
        return closure;
    }

    static void copyVarargs(Coroutine coroutine, CallFrame frame, int targetIndex, int wantedResults) {
        int firstVarargIndex = frame.functionIndex + 1 + Objects.requireNonNull(frame.prototype).parameterCount;
        int varargCount = frame.base - firstVarargIndex;
        int copiedCount = wantedResults;
        if (wantedResults == ALL_RESULTS) {
            copiedCount = varargCount;
            coroutine.top = targetIndex;
            coroutine.reserveStack(copiedCount);
            coroutine.top = targetIndex + copiedCount;
        }
        var stack = coroutine.stack;
        for (int i = 0; i < copiedCount; i++) {
            stack[targetIndex + i] = i < varargCount ? stack[firstVarargIndex + i] : null;
        }
    }
}
