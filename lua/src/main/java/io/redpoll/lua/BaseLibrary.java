package io.redpoll.lua;

import java.io.ByteArrayOutputStream;
import org.jspecify.annotations.Nullable;

/// The global functions of every script: those of Lua 5.1, except for access to files, bytecode and the environments of
/// functions.
public final class BaseLibrary {
    /// What `collectgarbage` returns for "setpause" and "setstepmul". The reference implementation returns the previous
    /// setting.
    private static final double REPORTED_GC_PAUSE_AND_STEPMUL = 200;
    private static final double BYTES_PER_KILOBYTE = 1024;

    /// The buffer of `load` doubles as it grows, and is copied at the end.
    private static final long HEAP_BYTES_PER_LOADED_BYTE = 3;

    private BaseLibrary() {}

    /// Adds the functions, `_VERSION` and `_G` to a table of globals.
    public static void install(LuaRun run, LuaTable globals) {
        globals.put(run, "_G", globals);
        globals.put(run, "_VERSION", LuaString.of("Lua 5.1"));
        putFunction(run, globals, "assert", BaseLibrary::assertTrue);
        putFunction(run, globals, "collectgarbage", BaseLibrary::collectGarbage);
        putFunction(run, globals, "error", BaseLibrary::error);
        putFunction(run, globals, "gcinfo", call -> call.push(Math.floor(usedKilobytes(call))));
        putFunction(run, globals, "getmetatable", BaseLibrary::getMetatable);
        putFunction(run, globals, "ipairs", BaseLibrary::ipairs);
        putFunction(run, globals, "load", BaseLibrary::load);
        putFunction(run, globals, "loadstring", BaseLibrary::loadString);
        globals.put(run, "next", TableIterators.PAIRS_ITERATOR);
        putFunction(run, globals, "pairs", BaseLibrary::pairs);
        putFunction(run, globals, "pcall", BaseLibrary::pcall);
        putFunction(run, globals, "rawequal", BaseLibrary::rawEqual);
        putFunction(run, globals, "rawget", BaseLibrary::rawGet);
        putFunction(run, globals, "rawset", BaseLibrary::rawSet);
        putFunction(run, globals, "select", BaseLibrary::select);
        putFunction(run, globals, "setmetatable", BaseLibrary::setMetatable);
        putFunction(run, globals, "tonumber", BaseLibrary::toNumber);
        putFunction(run, globals, "tostring", BaseLibrary::toText);
        putFunction(
                run,
                globals,
                "type",
                call -> call.push(call.run().newString(LuaValues.typeName(call.requireArgument(1)))));
        putFunction(run, globals, "unpack", BaseLibrary::unpack);
        putFunction(run, globals, "xpcall", BaseLibrary::xpcall);
        globals.put(run, "coroutine", CoroutineLibrary.table(run));
    }

    private static void putFunction(LuaRun run, LuaTable table, String name, HostFunction.Body body) {
        table.put(run, name, new HostFunction(body));
    }

    private static void assertTrue(HostCall call) {
        if (!LuaValues.isTrue(call.requireArgument(1))) {
            var message = call.stringArgument(2, LuaString.of("assertion failed!"));
            call.run().charge(3L * message.length()); // the copies made here
            throw call.error(DebugInfo.fromLatin1(DebugInfo.toLatin1(message)));
        }
        call.setResultsFrom(call.base());
    }

    private static double usedKilobytes(HostCall call) {
        return call.run().usedBytes() / BYTES_PER_KILOBYTE;
    }

    private static void collectGarbage(HostCall call) {
        String option = call.stringArgument(1, LuaString.of("collect")).excerpt();
        call.int32Argument(2, 0);
        switch (option) {
            case "stop", "restart", "collect" -> call.push(0);
            case "count" -> call.push(usedKilobytes(call));
            case "step" -> call.push(false);
            case "setpause", "setstepmul" -> call.push(REPORTED_GC_PAUSE_AND_STEPMUL);
            default -> throw call.argumentError(1, "invalid option '" + option + "'");
        }
    }

    private static void error(HostCall call) {
        int stackLevel = call.int32Argument(2, 1);
        var value = call.at(1);
        var text = LuaNumbers.asString(value);
        if (text == null || stackLevel <= 0) {
            throw new LuaError(value);
        }
        call.run().charge(text.length());
        throw new LuaError(LuaText.concat(LuaString.of(call.coroutine().sourcePosition(stackLevel)), text));
    }

    private static void getMetatable(HostCall call) {
        var metatable = call.run().metatableOf(call.requireArgument(1));
        var metatableField = Metamethod.METATABLE.handlerIn(metatable);
        call.push(metatableField == null ? metatable : metatableField);
    }

    private static void setMetatable(HostCall call) {
        var metatable = call.at(2);
        var table = call.table(1);
        if (call.isArgumentAbsent(2) || !(metatable == null || metatable instanceof LuaTable)) {
            throw call.argumentError(2, "nil or table expected");
        }
        if (Metamethod.METATABLE.handlerIn(table.metatable) != null) {
            throw call.error("cannot change a protected metatable");
        }
        if (table.isReadonly()) {
            throw call.run().error("Attempt to modify a readonly table");
        }
        table.setMetatable((LuaTable) metatable);
        call.push(table);
    }

    private static void ipairs(HostCall call) {
        var table = call.table(1);
        call.push(TableIterators.IPAIRS_ITERATOR);
        call.push(table);
        call.push(0);
    }

    private static void pairs(HostCall call) {
        var table = call.table(1);
        call.push(TableIterators.PAIRS_ITERATOR);
        call.push(table);
        call.push(null);
    }

    private static void rawEqual(HostCall call) {
        call.requireArgument(1);
        call.requireArgument(2);
        call.push(LuaValues.rawEquals(call.at(1), call.at(2)));
    }

    private static void rawGet(HostCall call) {
        var table = call.table(1);
        call.push(table.get(call.requireArgument(2)));
    }

    private static void rawSet(HostCall call) {
        var table = call.table(1);
        var key = call.requireArgument(2);
        table.put(call.run(), key, call.requireArgument(3));
        call.push(table);
    }

    private static void select(HostCall call) {
        int argumentCount = call.argumentCount();
        if (call.at(1) instanceof LuaString text && text.length() > 0 && text.byteAt(0) == '#') {
            call.push(argumentCount - 1);
            return;
        }
        int index = call.int32Argument(1);
        if (index < 0) {
            index = argumentCount + index;
        } else if (index > argumentCount) {
            index = argumentCount;
        }
        if (index < 1) {
            throw call.argumentError(1, "index out of range");
        }
        call.setResultsFrom(call.base() + index);
    }

    private static void toNumber(HostCall call) {
        int radix = call.int32Argument(2, 10);
        if (radix == 10) {
            call.push(LuaNumbers.asNumber(call.requireArgument(1)));
            return;
        }
        var text = call.stringArgument(1);
        if (radix < Character.MIN_RADIX || radix > Character.MAX_RADIX) {
            throw call.argumentError(2, "base out of range");
        }
        call.push(LuaNumbers.parseInteger(text, radix));
    }

    private static void toText(HostCall call) {
        var value = call.requireArgument(1);
        var handler = Metamethod.TOSTRING.handlerFor(call.run(), value);
        if (handler != null) {
            call.push(LuaCalls.callFromHost(call, handler, value));
        } else if (value instanceof LuaString) {
            call.push(value);
        } else {
            call.push(call.run().newString(LuaText.of(value).bytes()));
        }
    }

    private static void unpack(HostCall call) {
        var table = call.table(1);
        int firstIndex = call.int32Argument(2, 1);
        int lastIndex = call.at(3) == null ? table.length() : call.int32Argument(3);
        if (firstIndex > lastIndex) {
            return;
        }
        int count = lastIndex - firstIndex + 1;
        if (count <= 0 || !call.tryReserveResults(count)) {
            throw call.error("too many results to unpack");
        }
        for (int i = 0; i < count; i++) {
            call.run().checkpoint();
            call.push(table.get(firstIndex + i));
        }
    }

    private static void loadString(HostCall call) {
        var source = call.stringArgument(1);
        compile(call, source, call.stringArgument(2, source));
    }

    private static void load(HostCall call) {
        var chunkName = call.stringArgument(2, LuaString.of("=(load)"));
        var reader = call.functionArgument(1);
        var run = call.run();
        var savedState = new ProtectedCallState(run, call.coroutine().top);
        LuaString source;
        try {
            source = readChunk(call, reader);
        } catch (LuaError error) {
            savedState.restore();
            call.push(null);
            call.push(run.chargeError(error).value());
            return;
        }
        compile(call, source, chunkName);
    }

    /// Joins the strings that a function returns, until one is nil or empty.
    private static LuaString readChunk(HostCall call, LuaFunction reader) {
        var run = call.run();
        var sourceBuffer = new ByteArrayOutputStream();
        while (true) {
            var piece = LuaCalls.callFromHost(call, reader);
            if (piece != null && LuaNumbers.asString(piece) == null) {
                throw call.error("reader function must return a string");
            }
            var pieceText = LuaNumbers.asString(piece);
            if (pieceText == null || pieceText.length() == 0) {
                run.adjustHostHeldBytes(
                        -(HEAP_BYTES_PER_LOADED_BYTE - 1) * sourceBuffer.size()); // the result is compiled next
                return LuaString.wrap(sourceBuffer.toByteArray());
            }
            run.chargeAndHold(HEAP_BYTES_PER_LOADED_BYTE * pieceText.length());
            sourceBuffer.writeBytes(pieceText.bytes());
        }
    }

    private static void compile(HostCall call, LuaString source, LuaString chunkName) {
        var run = call.run();
        long expectedBytes = LuaCode.heapBytesForCompiling(source);
        run.charge(expectedBytes);
        CompilerMemoryCheck memoryCheck = (bytes, newBytes) -> {
            if (bytes > expectedBytes) {
                run.adjustHostHeldBytes(bytes - newBytes);
                run.charge(newBytes);
                run.adjustHostHeldBytes(newBytes - bytes);
            }
        };
        try {
            call.push(LuaCode.compile(source, chunkName, run.javaCallDepth, memoryCheck)
                    .createMainClosure(run));
        } catch (LuaSyntaxError error) {
            call.push(null);
            call.push(error.text());
        }
    }

    /// A variant of `pcall` for Redis's error tables: if an error is a table whose `err` is a string, that string
    /// becomes the error; for any other table, `err` becomes a third result.
    public static HostFunction pcallForErrorReplies() {
        var errKey = LuaString.of("err");
        return new HostFunction(call -> {
            if (!callProtected(call) && call.coroutine().stack[call.base()] instanceof LuaTable table) {
                var text = table.get(errKey);
                if (LuaNumbers.asString(text) != null) {
                    call.coroutine().top--;
                }
                call.push(text);
            }
        });
    }

    private static void pcall(HostCall call) {
        callProtected(call);
    }

    /// Calls the first argument in protected mode. Returns false after an error, which is then the second result.
    private static boolean callProtected(HostCall call) {
        call.requireArgument(1);
        var run = call.run();
        var coroutine = call.coroutine();
        int functionIndex = call.base();
        var savedState = new ProtectedCallState(run, functionIndex);
        boolean succeeded = true;
        try {
            Interpreter.call(run, coroutine, functionIndex, Interpreter.ALL_RESULTS);
        } catch (LuaError | StackOverflowError | OutOfMemoryError failure) {
            var errorValue = savedState.toLuaError(failure).value();
            savedState.restore();
            coroutine.push(errorValue);
            succeeded = false;
        }
        coroutine.stack[functionIndex - 1] = succeeded;
        call.setResultsFrom(functionIndex - 1);
        return succeeded;
    }

    private static void xpcall(HostCall call) {
        var handler = call.requireArgument(2);
        var run = call.run();
        var coroutine = call.coroutine();
        int firstArgumentIndex = call.base();
        var savedState = new ProtectedCallState(run, firstArgumentIndex + 2);
        coroutine.top = firstArgumentIndex + 2;
        coroutine.push(call.at(1));
        boolean succeeded = true;
        try {
            Interpreter.call(run, coroutine, firstArgumentIndex + 2, Interpreter.ALL_RESULTS);
        } catch (LuaError | StackOverflowError | OutOfMemoryError failure) {
            var errorValue = callErrorHandler(run, savedState.toLuaError(failure), handler);
            savedState.restore();
            coroutine.push(errorValue);
            succeeded = false;
        }
        coroutine.stack[firstArgumentIndex + 1] = succeeded;
        call.setResultsFrom(firstArgumentIndex + 1);
    }

    /// Calls the error handler while the call stack of the error still exists. If the handler itself raises an error,
    /// it is called again with that error.
    private static @Nullable Object callErrorHandler(LuaRun run, LuaError error, @Nullable Object handler) {
        var latestError = error;
        while (latestError.invokesErrorHandler()) {
            if (!(handler instanceof LuaFunction)) {
                return LuaError.ofHandlerFailure().value();
            }
            try {
                return Operations.callHandler(run, handler, latestError.value());
            } catch (LuaError another) {
                latestError = run.chargeError(another);
            } catch (StackOverflowError _) {
                return LuaError.ofHandlerFailure().value();
            }
        }
        return latestError.value();
    }
}
