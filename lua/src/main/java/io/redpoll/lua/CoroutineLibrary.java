package io.redpoll.lua;

import java.util.Locale;

/// The functions of `coroutine`.
final class CoroutineLibrary {
    private CoroutineLibrary() {}

    static LuaTable table(LuaRun run) {
        var table = new LuaTable(run, 0, 6);
        table.put(run, "create", new HostFunction(call -> call.push(create(call))));
        table.put(run, "resume", new HostFunction(CoroutineLibrary::resume));
        table.put(run, "running", new HostFunction(CoroutineLibrary::running));
        table.put(run, "status", new HostFunction(CoroutineLibrary::status));
        table.put(run, "wrap", new HostFunction(CoroutineLibrary::wrap));
        table.put(run, "yield", new HostFunction(CoroutineLibrary::yieldToResumer));
        return table;
    }

    private static Coroutine create(HostCall call) {
        if (!(call.at(1) instanceof LuaClosure closure)) {
            throw call.argumentError(1, "Lua function expected");
        }
        var coroutine = new Coroutine(call.run());
        coroutine.push(closure);
        coroutine.setRun(null);
        return coroutine;
    }

    private static Coroutine coroutineArgument(HostCall call) {
        if (call.at(1) instanceof Coroutine coroutine) {
            return coroutine;
        }
        throw call.argumentError(1, "coroutine expected");
    }

    private static void resume(HostCall call) {
        var coroutine = coroutineArgument(call);
        boolean succeeded = resume(call, coroutine, 2);
        call.coroutine().stack[call.firstResultIndex() - 1] = succeeded;
        call.setResultsFrom(call.firstResultIndex() - 1);
    }

    /// Resumes a coroutine, passing it the arguments from number `firstArgumentNumber` on. Its results, or its
    /// error, become the results of the call. One stack slot below them is left free.
    private static boolean resume(HostCall call, Coroutine coroutine, int firstArgumentNumber) {
        var resumer = call.coroutine();
        int firstArgumentIndex = call.base() + firstArgumentNumber - 1;
        int argumentCount = Math.max(resumer.top - firstArgumentIndex, 0);
        if (coroutine.status != Coroutine.Status.SUSPENDED) {
            resumer.push(null);
            call.setResultsFrom(resumer.top);
            resumer.push(call.run().newString("cannot resume " + statusOf(coroutine) + " coroutine"));
            return false;
        }
        if (coroutine.top + argumentCount > LuaRun.HOST_STACK_SLOTS_MAX) {
            throw call.error("too many arguments to resume");
        }
        boolean succeeded;
        coroutine.setRun(call.run());
        try {
            coroutine.reserveStack(argumentCount);
            System.arraycopy(resumer.stack, firstArgumentIndex, coroutine.stack, coroutine.top, argumentCount);
            coroutine.top += argumentCount;
            succeeded = run(call.run(), resumer, coroutine, argumentCount);
        } finally {
            coroutine.setRun(null);
        }
        resumer.push(null);
        call.setResultsFrom(resumer.top);
        int firstResultIndex = succeeded ? coroutine.firstResultIndex : coroutine.top - 1;
        int resultCount = coroutine.top - firstResultIndex;
        resumer.reserveStack(resultCount);
        System.arraycopy(coroutine.stack, firstResultIndex, resumer.stack, resumer.top, resultCount);
        resumer.top += resultCount;
        coroutine.top = firstResultIndex;
        return succeeded;
    }

    /// Runs a coroutine until it yields or ends. Returns false after an error, which is then on top of its stack.
    private static boolean run(LuaRun run, Coroutine resumer, Coroutine coroutine, int argumentCount) {
        var savedState = new ProtectedCallState(run, resumer.top);
        boolean succeeded = true;
        resumer.status = Coroutine.Status.NORMAL;
        coroutine.status = Coroutine.Status.RUNNING;
        coroutine.resumer = resumer;
        try {
            if (run.javaCallDepth >= LuaRun.JAVA_CALL_DEPTH_MAX) {
                throw new LuaError("C stack overflow");
            }
            coroutine.javaCallDepthAtResume = ++run.javaCallDepth;
            run.currentCoroutine = coroutine;
            Interpreter.resume(run, coroutine, argumentCount);
            run.javaCallDepth--;
            coroutine.status = coroutine.isYielding ? Coroutine.Status.SUSPENDED : Coroutine.Status.DEAD;
        } catch (LuaError | StackOverflowError | OutOfMemoryError failure) {
            var errorValue = savedState.toLuaError(failure).value();
            coroutine.status = Coroutine.Status.DEAD;
            coroutine.unwind(0, 1);
            coroutine.push(errorValue);
            succeeded = false;
            savedState.restore();
        } finally {
            if (coroutine.status == Coroutine.Status.RUNNING || coroutine.status == Coroutine.Status.NORMAL) {
                coroutine.status = Coroutine.Status.DEAD; // the run was stopped, or the host has thrown
                coroutine.unwind(0, 1);
            }
            coroutine.isYielding = false;
            coroutine.resumer = null;
        }
        run.currentCoroutine = resumer;
        resumer.status = Coroutine.Status.RUNNING;
        return succeeded;
    }

    private static void yieldToResumer(HostCall call) {
        var coroutine = call.coroutine();
        if (coroutine.resumer == null || call.run().javaCallDepth > coroutine.javaCallDepthAtResume) {
            throw call.run().error("attempt to yield across metamethod/C-call boundary");
        }
        coroutine.isYielding = true;
        coroutine.firstResultIndex = call.base();
    }

    private static void running(HostCall call) {
        var coroutine = call.coroutine();
        call.push(coroutine.resumer == null ? null : coroutine);
    }

    private static void status(HostCall call) {
        call.push(call.run().newString(statusOf(coroutineArgument(call))));
    }

    private static String statusOf(Coroutine coroutine) {
        return coroutine.status.name().toLowerCase(Locale.ROOT);
    }

    private static void wrap(HostCall call) {
        var coroutine = create(call);
        HostFunction.Body resumeBody = inner -> {
            if (!resume(inner, coroutine, 1)) {
                var errorValue = inner.coroutine().stack[inner.firstResultIndex()];
                var text = LuaNumbers.asString(errorValue);
                throw text == null ? new LuaError(errorValue) : inner.error(text);
            }
        };
        var wrapper = new HostFunction(resumeBody, coroutine);
        call.push(wrapper);
        call.run().charge(wrapper.heapBytes());
    }
}
