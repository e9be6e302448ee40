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
    private static final int COMPILED_DEPTH_MAX = 150;

    private Interpreter() {}

    /// Calls the function at the stack index `function`, and returns when the call has returned. The arguments are
    /// above the function, up to the top of the stack. The results replace the function and its arguments.
    static void call(LuaRun run, Coroutine coroutine, int function, int wantedResults) {
        run.checkpoint();
        run.enterJavaCall();
        int entryDepth = coroutine.callDepth + 1;
        if (enterCall(run, coroutine, function, wantedResults) == CALL_ENTERED) {
            execute(run, coroutine, entryDepth);
        }
        run.javaCallDepth--;
    }

    /// Called by compiled functions: returns when the call is complete, or when the coroutine yields.
    static int callFromCompiled(LuaRun run, Coroutine coroutine, int function, int wantedResults) {
        run.checkpoint();
        int entryDepth = coroutine.callDepth + 1;
        int outcome = enterCall(run, coroutine, function, wantedResults);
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
        int first = coroutine.top - argumentCount;
        if (coroutine.callDepth == 0) {
            coroutine.firstResultIndex = first - 1;
            if (enterCall(run, coroutine, first - 1, ALL_RESULTS) != CALL_ENTERED) {
                return;
            }
        } else if (!leaveCall(coroutine, first)) {
            coroutine.top = coroutine.currentFrame().top;
        }
        execute(run, coroutine, 1);
        if (!coroutine.isYielding) {
            coroutine.firstResultIndex = 1;
        }
    }

    /// Begins a call of the function at the stack index `function`; its arguments are above it. A call of a host
    /// function is complete when this method returns, and so is usually a call of a compiled function.
    static int enterCall(LuaRun run, Coroutine coroutine, int function, int wantedResults) {
        int outcome = prepareCall(run, coroutine, function, wantedResults);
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
        return run.compiledCallDepth < COMPILED_DEPTH_MAX && !CompiledFunction.isPaused;
    }

    private static int runCompiled(
            LuaRun run, Coroutine coroutine, CallFrame frame, LuaClosure closure, CompiledFunction compiled) {
        run.compiledCallDepth++;
        int outcome = compiled.run(run, coroutine, frame, closure);
        run.compiledCallDepth--;
        return outcome;
    }

    /// Like `enterCall`, but for a Lua function it only sets up the frame and does not start running it.
    private static int prepareCall(LuaRun run, Coroutine coroutine, int function, int wantedResults) {
        Object callee = coroutine.stack[function];
        if (callee instanceof LuaClosure closure) {
            pushLuaFrame(coroutine, closure, function, wantedResults);
            return CALL_ENTERED;
        }
        if (callee instanceof HostFunction host) {
            return runHostFunction(run, coroutine, host, function, wantedResults);
        }
        var handler = Metamethod.CALL.handlerFor(run, callee);
        if (!(handler instanceof LuaFunction)) {
            int base = coroutine.currentFrame().base;
            int register = function - base;
            throw Operations.typeError(
                    run, callee, register >= 0 && function < coroutine.currentFrame().top ? register : -1, "call");
        }
        coroutine.reserveStack(1);
        var stack = coroutine.stack;
        System.arraycopy(stack, function, stack, function + 1, coroutine.top - function);
        coroutine.top++;
        stack[function] = handler;
        return prepareCall(run, coroutine, function, wantedResults);
    }

    private static int runHostFunction(
            LuaRun run, Coroutine coroutine, HostFunction host, int function, int wantedResults) {
        run.checkpoint();
        var frame = coroutine.pushFrame();
        frame.functionIndex = function;
        frame.base = function + 1;
        frame.top = coroutine.top;
        frame.wantedResults = wantedResults;
        frame.prototype = null;
        frame.tailCallCount = 0;
        var call = run.acquireHostCall();
        call.begin(coroutine, function + 1, coroutine.top - function - 1);
        long heldBytes = run.hostHeldBytes;
        host.body.run(call);
        run.hostHeldBytes = heldBytes;
        run.activeHostCalls--;
        if (coroutine.isYielding) {
            return CALL_YIELDED;
        }
        leaveCall(coroutine, call.firstResultIndex());
        return CALL_RETURNED;
    }

    private static void pushLuaFrame(Coroutine coroutine, LuaClosure closure, int function, int wantedResults) {
        var prototype = closure.prototype;
        int parameters = prototype.parameterCount;
        int base = function + 1;
        coroutine.reserveStack(prototype.stackSize + parameters + 1);
        var stack = coroutine.stack;
        if (prototype.isVararg) {
            base = moveParameters(coroutine, prototype, function);
        } else if (coroutine.top > base + parameters) {
            coroutine.top = base + parameters;
        }
        var frame = coroutine.pushFrame();
        frame.functionIndex = function;
        frame.base = base;
        frame.pc = 0;
        frame.wantedResults = wantedResults;
        frame.prototype = prototype;
        frame.tailCallCount = 0;
        int top = base + prototype.stackSize;
        for (int i = coroutine.top; i < top; i++) {
            stack[i] = null;
        }
        frame.top = top;
        coroutine.top = top;
    }

    /// Moves the named parameters above all arguments, so that the variable arguments remain below. Returns the index
    /// of the first register.
    private static int moveParameters(Coroutine coroutine, Prototype prototype, int function) {
        int parameters = prototype.parameterCount;
        var stack = coroutine.stack;
        int count = coroutine.top - function - 1;
        while (count < parameters) {
            stack[coroutine.top++] = null;
            count++;
        }
        int base = coroutine.top;
        int first = base - count;
        LuaTable rest = null;
        if (prototype.needsArgTable) {
            rest = new LuaTable(coroutine.run(), count - parameters, 1);
            for (int i = parameters; i < count; i++) {
                rest.put(coroutine.run(), i - parameters + 1, stack[first + i]);
            }
            rest.put(coroutine.run(), "n", (double) (count - parameters));
        }
        for (int i = 0; i < parameters; i++) {
            stack[coroutine.top++] = stack[first + i];
            stack[first + i] = null;
        }
        if (rest != null) {
            stack[coroutine.top++] = rest;
        }
        return base;
    }

    /// Ends the innermost call: its results, from `firstResult` to the top of the stack, replace the function.
    ///
    /// @return whether the caller wants all results, in which case the top of the stack shows their number
    static boolean leaveCall(Coroutine coroutine, int firstResult) {
        var frame = coroutine.frames[coroutine.callDepth--];
        var stack = coroutine.stack;
        int to = frame.functionIndex;
        int from = firstResult;
        int wantedResults = frame.wantedResults;
        int left = wantedResults;
        for (; left != 0 && from < coroutine.top; left--) {
            stack[to++] = stack[from++];
        }
        for (; left > 0; left--) {
            stack[to++] = null;
        }
        coroutine.top = to;
        return wantedResults == ALL_RESULTS;
    }

    /// Ends a call from compiled code.
    static void returnFromCompiled(Coroutine coroutine, CallFrame frame, int firstResult) {
        coroutine.run().checkpoint();
        if (coroutine.hasOpenUpvalues()) {
            coroutine.closeUpvalues(frame.base);
        }
        leaveCall(coroutine, firstResult);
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
            int[] code = prototype.code;
            var constants = prototype.constants;
            int base = frame.base;
            int pc = frame.pc;
            var stack = coroutine.stack;
            inFunction:
            while (true) {
                run.checkpoint(); // with long strings, even code without calls and loops can take hours
                int i = code[pc++];
                int a = base + (i >>> 6 & 0xff);
                switch (i & 0x3f) {
                    case Op.MOVE -> stack[a] = stack[base + (i >>> 23)];
                    case Op.LOADK -> stack[a] = constants[i >>> 14];
                    case Op.LOADBOOL -> {
                        stack[a] = i >>> 23 != 0;
                        if ((i >>> 14 & 0x1ff) != 0) {
                            pc++;
                        }
                    }
                    case Op.LOADNIL -> {
                        for (int to = base + (i >>> 23); to >= a; to--) {
                            stack[to] = null;
                        }
                    }
                    case Op.GETUPVAL -> stack[a] = closure.upvalues[i >>> 23].get();
                    case Op.GETGLOBAL -> {
                        var key = (LuaString) Objects.requireNonNull(constants[i >>> 14]);
                        var value = globals.get(key);
                        if (value == null && globals.metatable != null) {
                            frame.pc = pc;
                            value = Operations.index(run, globals, key, -1);
                            stack = coroutine.stack;
                        }
                        stack[a] = value;
                    }
                    case Op.GETTABLE -> {
                        var key = operandValue(stack, constants, base, i >>> 14 & 0x1ff);
                        var table = stack[base + (i >>> 23)];
                        Object value = null;
                        if (!(table instanceof LuaTable direct)
                                || ((value = direct.get(key)) == null && direct.metatable != null)) {
                            frame.pc = pc;
                            value = Operations.index(run, table, key, i >>> 23);
                            stack = coroutine.stack;
                        }
                        stack[a] = value;
                    }
                    case Op.SETGLOBAL -> {
                        frame.pc = pc;
                        Operations.setIndex(run, globals, constants[i >>> 14], stack[a], -1);
                        stack = coroutine.stack;
                    }
                    case Op.SETUPVAL -> closure.upvalues[i >>> 23].set(stack[a]);
                    case Op.SETTABLE -> {
                        var key = operandValue(stack, constants, base, i >>> 23);
                        var value = operandValue(stack, constants, base, i >>> 14 & 0x1ff);
                        frame.pc = pc;
                        if (stack[a] instanceof LuaTable table && table.metatable == null) {
                            table.put(run, key, value);
                        } else {
                            Operations.setIndex(run, stack[a], key, value, a - base);
                            stack = coroutine.stack;
                        }
                    }
                    case Op.NEWTABLE -> {
                        frame.pc = pc;
                        stack[a] = new LuaTable(run, Op.unpackSize(i >>> 23), Op.unpackSize(i >>> 14 & 0x1ff));
                    }
                    case Op.SELF -> {
                        var object = stack[base + (i >>> 23)];
                        stack[a + 1] = object;
                        frame.pc = pc;
                        var value = Operations.index(
                                run, object, operandValue(stack, constants, base, i >>> 14 & 0x1ff), i >>> 23);
                        stack = coroutine.stack;
                        stack[a] = value;
                    }
                    case Op.ADD -> {
                        if (operandValue(stack, constants, base, i >>> 23) instanceof Double x
                                && operandValue(stack, constants, base, i >>> 14 & 0x1ff) instanceof Double y) {
                            stack[a] = x + y;
                        } else {
                            frame.pc = pc;
                            executeArithmetic(run, coroutine, constants, base, i);
                            stack = coroutine.stack;
                        }
                    }
                    case Op.SUB -> {
                        if (operandValue(stack, constants, base, i >>> 23) instanceof Double x
                                && operandValue(stack, constants, base, i >>> 14 & 0x1ff) instanceof Double y) {
                            stack[a] = x - y;
                        } else {
                            frame.pc = pc;
                            executeArithmetic(run, coroutine, constants, base, i);
                            stack = coroutine.stack;
                        }
                    }
                    case Op.MUL -> {
                        if (operandValue(stack, constants, base, i >>> 23) instanceof Double x
                                && operandValue(stack, constants, base, i >>> 14 & 0x1ff) instanceof Double y) {
                            stack[a] = x * y;
                        } else {
                            frame.pc = pc;
                            executeArithmetic(run, coroutine, constants, base, i);
                            stack = coroutine.stack;
                        }
                    }
                    case Op.DIV, Op.MOD, Op.POW -> {
                        frame.pc = pc;
                        executeArithmetic(run, coroutine, constants, base, i);
                        stack = coroutine.stack;
                    }
                    case Op.UNM -> {
                        var value = stack[base + (i >>> 23)];
                        if (value instanceof Double x) {
                            stack[a] = -x;
                        } else {
                            frame.pc = pc;
                            var result = Operations.arithmetic(run, Op.UNM, value, value, i >>> 23, i >>> 23);
                            stack = coroutine.stack;
                            stack[a] = result;
                        }
                    }
                    case Op.NOT -> {
                        var value = stack[base + (i >>> 23)];
                        stack[a] = value == null || value == Boolean.FALSE;
                    }
                    case Op.LEN -> {
                        frame.pc = pc;
                        var result = Operations.length(run, stack[base + (i >>> 23)], i >>> 23);
                        stack = coroutine.stack;
                        stack[a] = result;
                    }
                    case Op.CONCAT -> {
                        frame.pc = pc;
                        int first = base + (i >>> 23);
                        Operations.concat(run, coroutine, base, first, base + (i >>> 14 & 0x1ff));
                        stack = coroutine.stack;
                        stack[a] = stack[first];
                    }
                    case Op.JMP -> {
                        int offset = (i >>> 14) - Op.JUMP_MAX;
                        int at = pc - 1;
                        pc += offset;
                        if (offset < 0) {
                            var compiled = closure.profile.compiledCodeAt(pc);
                            if (compiled == null) {
                                closure.profile.countIteration(run, pc, at);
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
                        var x = operandValue(stack, constants, base, i >>> 23);
                        var y = operandValue(stack, constants, base, i >>> 14 & 0x1ff);
                        frame.pc = pc;
                        if (Operations.equals(run, x, y) != ((i >>> 6 & 0xff) != 0)) {
                            pc++;
                        }
                        stack = coroutine.stack;
                    }
                    case Op.LT -> {
                        var x = operandValue(stack, constants, base, i >>> 23);
                        var y = operandValue(stack, constants, base, i >>> 14 & 0x1ff);
                        frame.pc = pc;
                        if (Operations.isLess(run, x, y) != ((i >>> 6 & 0xff) != 0)) {
                            pc++;
                        }
                        stack = coroutine.stack;
                    }
                    case Op.LE -> {
                        var x = operandValue(stack, constants, base, i >>> 23);
                        var y = operandValue(stack, constants, base, i >>> 14 & 0x1ff);
                        frame.pc = pc;
                        if (Operations.isLessOrEqual(run, x, y) != ((i >>> 6 & 0xff) != 0)) {
                            pc++;
                        }
                        stack = coroutine.stack;
                    }
                    case Op.TEST -> {
                        var value = stack[a];
                        if ((value != null && value != Boolean.FALSE) != ((i >>> 14 & 0x1ff) != 0)) {
                            pc++;
                        }
                    }
                    case Op.TESTSET -> {
                        var value = stack[base + (i >>> 23)];
                        if ((value != null && value != Boolean.FALSE) == ((i >>> 14 & 0x1ff) != 0)) {
                            stack[a] = value;
                        } else {
                            pc++;
                        }
                    }
                    case Op.CALL -> {
                        int count = i >>> 23;
                        if (count != 0) {
                            coroutine.top = a + count;
                        }
                        frame.pc = pc;
                        int wantedResults = (i >>> 14 & 0x1ff) - 1;
                        int outcome = enterCall(run, coroutine, a, wantedResults);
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
                        int count = i >>> 23;
                        if (count != 0) {
                            coroutine.top = a + count;
                        }
                        frame.pc = pc;
                        int outcome = prepareCall(run, coroutine, a, ALL_RESULTS);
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
                        int count = i >>> 23;
                        if (count != 0) {
                            coroutine.top = a + count - 1;
                        }
                        if (coroutine.hasOpenUpvalues()) {
                            coroutine.closeUpvalues(base);
                        }
                        boolean wantsAllResults = leaveCall(coroutine, a);
                        if (coroutine.callDepth < entryDepth) {
                            return;
                        }
                        if (!wantsAllResults) {
                            coroutine.top = coroutine.frames[coroutine.callDepth].top;
                        }
                        break inFunction;
                    }
                    case Op.FORLOOP -> {
                        double step = (Double) Objects.requireNonNull(stack[a + 2]);
                        double index = (Double) Objects.requireNonNull(stack[a]) + step;
                        double limit = (Double) Objects.requireNonNull(stack[a + 1]);
                        if (step > 0 ? index <= limit : limit <= index) {
                            int at = pc - 1;
                            pc += (i >>> 14) - Op.JUMP_MAX;
                            Double boxed = index;
                            stack[a] = boxed;
                            stack[a + 3] = boxed;
                            var compiled = closure.profile.compiledCodeAt(pc);
                            if (compiled == null) {
                                closure.profile.countIteration(run, pc, at);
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
                        Operations.prepareLoop(run, stack, a);
                        pc += (i >>> 14) - Op.JUMP_MAX;
                    }
                    case Op.TFORLOOP -> {
                        frame.pc = pc;
                        iterate(run, coroutine, a, i >>> 14 & 0x1ff);
                        coroutine.top = frame.top;
                        stack = coroutine.stack;
                        if (stack[a + 3] == null) {
                            pc++;
                        } else {
                            stack[a + 2] = stack[a + 3];
                        }
                    }
                    case Op.SETLIST -> {
                        int batch = i >>> 14 & 0x1ff;
                        frame.pc = pc;
                        setList(run, coroutine, frame, a, i >>> 23, batch == 0 ? code[pc++] : batch);
                    }
                    case Op.CLOSE -> coroutine.closeUpvalues(a);
                    case Op.CLOSURE -> {
                        var inner = prototype.nestedFunctions[i >>> 14];
                        frame.pc = pc;
                        stack[a] = createClosure(run, coroutine, closure, pc - 1, base);
                        pc += inner.upvalueNames.length;
                    }
                    default -> {
                        frame.pc = pc;
                        copyVarargs(coroutine, frame, a, (i >>> 23) - 1);
                        stack = coroutine.stack;
                    }
                }
            }
        }
    }

    /// Continues the innermost call in compiled code: in `loop` if it is not null, otherwise in the compiled function,
    /// if there is one. Returns whether the interpreter must continue.
    private static boolean continueCompiled(
            LuaRun run, Coroutine coroutine, CallFrame frame, int entryDepth, @Nullable CompiledFunction loop) {
        int outcome = loop == null
                ? runIfCompiled(run, coroutine)
                : runCompiled(run, coroutine, frame, closureOf(coroutine, frame), loop);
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
        int b = Op.b(instruction);
        int c = Op.c(instruction);
        var x = operandValue(coroutine.stack, constants, base, b);
        var y = operandValue(coroutine.stack, constants, base, c);
        Object result = x instanceof Double left && y instanceof Double right
                ? (Object) Arithmetic.compute(Op.opcodeOf(instruction), left, right, run.isRepeatable())
                : Operations.arithmetic(
                        run,
                        Op.opcodeOf(instruction),
                        x,
                        y,
                        b < Op.FIRST_CONSTANT_OPERAND ? b : -1,
                        c < Op.FIRST_CONSTANT_OPERAND ? c : -1);
        coroutine.stack[base + Op.a(instruction)] = result;
    }

    /// Makes the new function replace its caller, for a tail call.
    private static void replaceCallerForTailCall(Coroutine coroutine, CallFrame caller) {
        var callee = coroutine.frames[coroutine.callDepth];
        coroutine.closeUpvalues(caller.base);
        int shift = callee.functionIndex - caller.functionIndex;
        System.arraycopy(
                coroutine.stack,
                callee.functionIndex,
                coroutine.stack,
                caller.functionIndex,
                coroutine.top - callee.functionIndex);
        caller.base = callee.base - shift;
        caller.top = callee.top - shift;
        caller.pc = 0;
        caller.prototype = callee.prototype;
        caller.tailCallCount++;
        coroutine.top = caller.top;
        coroutine.callDepth--;
    }

    /// Calls the iterator of a generic `for` loop. Its results become the loop's variables, which follow the loop's
    /// three internal values in the stack.
    static void iterate(LuaRun run, Coroutine coroutine, int at, int wantedResults) {
        int function = at + 3;
        var stack = coroutine.stack;
        if (stack[at] instanceof HostFunction host
                && stack[at + 1] instanceof LuaTable table
                && TableIterators.tryAdvance(host, table, stack, at + 2, wantedResults)) {
            return;
        }
        System.arraycopy(stack, at, stack, function, 3);
        coroutine.top = function + 3;
        call(run, coroutine, function, wantedResults);
    }

    static void setList(LuaRun run, Coroutine coroutine, CallFrame frame, int at, int count, int batch) {
        int size = count == 0 ? coroutine.top - at - 1 : count;
        var stack = coroutine.stack;
        var table = (LuaTable) Objects.requireNonNull(stack[at]);
        int last = (batch - 1) * 50 + size;
        if (last > table.array.length) {
            table.resizeArray(run, last);
        }
        for (int i = size; i > 0; i--) {
            table.put(run, last--, stack[at + i]);
        }
        coroutine.top = frame.top; // only now, because a count of the memory clears the stack above the top
    }

    /// Creates the closure for the CLOSURE instruction at `pc`.
    static LuaClosure createClosure(LuaRun run, Coroutine coroutine, LuaClosure outer, int pc, int base) {
        int[] code = outer.prototype.code;
        var inner = outer.profile.nestedProfiles[Op.bx(code[pc])];
        run.charge(LuaClosure.heapBytes(inner.prototype));
        var closure = new LuaClosure(inner);
        for (int i = 0; i < closure.upvalues.length; i++) {
            int capture = code[pc + 1 + i];
            closure.upvalues[i] = Op.opcodeOf(capture) == Op.GETUPVAL
                    ? outer.upvalues[Op.b(capture)]
                    : coroutine.findOrCreateUpvalue(base + Op.b(capture));
        }
        return closure;
    }

    static void copyVarargs(Coroutine coroutine, CallFrame frame, int at, int wantedResults) {
        int first = frame.functionIndex + 1 + Objects.requireNonNull(frame.prototype).parameterCount;
        int available = frame.base - first;
        int count = wantedResults;
        if (wantedResults == ALL_RESULTS) {
            count = available;
            coroutine.top = at;
            coroutine.reserveStack(count);
            coroutine.top = at + count;
        }
        var stack = coroutine.stack;
        for (int i = 0; i < count; i++) {
            stack[at + i] = i < available ? stack[first + i] : null;
        }
    }
}
