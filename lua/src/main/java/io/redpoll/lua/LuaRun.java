package io.redpoll.lua;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// One execution of scripts: its globals, limits and coroutines. Used by one thread at a time, except for [#stop] and
/// [#runAtNextCheckpoint].
public final class LuaRun {
    /// The default limit of a run's live memory, in bytes.
    public static final long DEFAULT_MEMORY_BYTES_MAX = 64L << 20;

    /// The limit for nested calls that go through Java's stack: metamethods, `pcall`, and callbacks of library
    /// functions.
    static final int JAVA_CALL_DEPTH_MAX = 200;
    /// The most values that a host function may have on the stack.
    static final int HOST_STACK_SLOTS_MAX = 8000;

    /// How much a run may allocate to handle "not enough memory", before its quota must agree again. Further refusals
    /// do not renew it, because the run may keep what it allocates where [LiveMemory] does not find it.
    private static final int OUT_OF_MEMORY_GRACE_BYTES = 16 << 10;

    private final LuaTable globals;
    private final long memoryBytesMax;
    private final ArrayList<HostCall> hostCallPool = new ArrayList<>();
    int activeHostCallCount;
    int javaCallDepth;
    /// Number of nested compiled functions on Java's stack.
    int compiledCallDepth;
    /// See [#makeRepeatable()].
    boolean isRepeatable;

    Coroutine currentCoroutine;
    private @Nullable LuaTable stringMetatable;
    private @Nullable Object hostAttachment;
    private @Nullable Runnable pendingSharedStateUpdate;

    /// Whether a checkpoint has anything to do. Written by any thread, read at every checkpoint.
    private volatile boolean hasCheckpointRequests;
    private volatile boolean isStopped;
    private final AtomicReference<@Nullable Runnable> interruptAction = new AtomicReference<>();

    private long usedBytes;

    /// The bytes that counts of the live memory have removed from `usedBytes`.
    private long garbageBytesFound;
    /// Bytes that only the Java variables of host functions refer to.
    long bytesHeldByHostFunctions;

    /// See [#retainFunction].
    private List<LuaFunction> retainedFunctions = List.of();

    private long retainedFunctionBytes;
    /// When `usedBytes` exceeds this threshold, the live memory is counted again.
    private long recountThresholdBytes;

    private @Nullable MemoryQuota memoryQuota;

    /// Whether memory was refused since the quota last agreed.
    private boolean wasMemoryRefused;

    public LuaRun(LuaTable globals) {
        this(globals, DEFAULT_MEMORY_BYTES_MAX);
    }

    /// @param memoryBytesMax bytes of live memory beyond which a script gets "not enough memory"
    public LuaRun(LuaTable globals, long memoryBytesMax) {
        this.globals = globals;
        this.memoryBytesMax = memoryBytesMax;
        this.recountThresholdBytes = memoryBytesMax;
        this.currentCoroutine = new Coroutine(this);
        currentCoroutine.status = Coroutine.Status.RUNNING;
    }

    /// A run for building shared tables: without limits and globals.
    public static LuaRun unlimitedForSetup() {
        return new LuaRun(new LuaTable(), Long.MAX_VALUE);
    }

    /// Makes the run ask for its memory, in addition to its own limit.
    ///
    /// @param grantedBytes how much it may use before it asks
    public void setQuota(MemoryQuota sharedQuota, long grantedBytes) {
        memoryQuota = sharedQuota;
        recountThresholdBytes = Math.min(recountThresholdBytes, grantedBytes);
    }

    /// Makes the run have the same results and need the same memory in every process.
    ///
    /// - A new key never reuses the node of a removed one. That depends on the random hashes of tables and
    ///   functions, and a script can observe it with `#`.
    /// - No function is compiled, because compiled code keeps values alive that were overwritten by numbers.
    /// - Patterns do not come from the cache, which would save their memory.
    /// - The operator `^` has the same last bit on all processors.
    /// - [#asString] hides the sign of NaN, which depends on the processor and on the JVM's compiler.
    public void makeRepeatable() {
        isRepeatable = true;
    }

    /// Like [LuaNumbers#asString], for code that a [repeatable][#makeRepeatable()] run can call.
    public @Nullable LuaString asString(@Nullable Object value) {
        return LuaNumbers.asString(
                isRepeatable && value instanceof Double number ? (Object) withRepeatableNanSign(number) : value);
    }

    /// The number as this run may show it: a [repeatable][#makeRepeatable()] run hides the sign of NaN.
    public double withRepeatableNanSign(double number) {
        return isRepeatable && Double.isNaN(number) ? Double.NaN : number;
    }

    public boolean isRepeatable() {
        return isRepeatable;
    }

    public LuaTable globals() {
        return globals;
    }

    /// An object that the embedding program has attached to this run, for use by its host functions.
    public @Nullable Object hostAttachment() {
        return hostAttachment;
    }

    public void setHostAttachment(@Nullable Object value) {
        hostAttachment = value;
    }

    /// The change that [#setPendingSharedStateUpdate] has set during the present call; null if there is none.
    public @Nullable Runnable pendingSharedStateUpdate() {
        return pendingSharedStateUpdate;
    }

    /// Sets a change of state that all runs share. It is applied when [LuaCalls#call] returns or throws a
    /// [LuaError], so that other runs never see the intermediate states. It is dropped if the run is aborted.
    public void setPendingSharedStateUpdate(Runnable change) {
        pendingSharedStateUpdate = change;
    }

    /// The metatable of all strings of this run.
    public void setStringMetatable(@Nullable LuaTable table) {
        stringMetatable = table;
    }

    @Nullable
    LuaTable metatableOf(@Nullable Object value) {
        return switch (value) {
            case LuaTable table -> table.metatable;
            case LuaString _ -> stringMetatable;
            case null, default -> null;
        };
    }

    void applyPendingSharedStateUpdate() {
        if (pendingSharedStateUpdate != null) {
            pendingSharedStateUpdate.run();
            pendingSharedStateUpdate = null;
        }
    }

    /// Stops the run permanently at its next checkpoint. Can be called from any thread.
    public void stop() {
        isStopped = true;
        hasCheckpointRequests = true;
    }

    /// Runs a task on the run's own thread at its next checkpoint. Can be called from any thread; if several tasks are
    /// pending, only the last one runs.
    public void runAtNextCheckpoint(Runnable action) {
        interruptAction.set(action);
        hasCheckpointRequests = true;
    }

    /// Handles pending requests to stop or interrupt the run. Any long-running code must call this often.
    ///
    /// @throws LuaStopped if the run was stopped
    public void checkpoint() {
        if (hasCheckpointRequests) {
            handleCheckpointRequests();
        }
    }

    private void handleCheckpointRequests() {
        hasCheckpointRequests = false;
        if (isStopped) {
            hasCheckpointRequests = true;
            throw new LuaStopped();
        }
        var action = interruptAction.getAndSet(null);
        if (action != null) {
            action.run();
        }
    }

    /// Accounts for memory that is about to be allocated.
    ///
    /// The memory that is really live is measured only when the running total reaches the limit or the quota.
    ///
    /// @throws LuaError "not enough memory"
    public void charge(long bytes) {
        assert bytes >= 0;
        usedBytes += bytes;
        if (usedBytes > recountThresholdBytes) {
            enforceMemoryLimit(bytes);
        }
    }

    private void enforceMemoryLimit(long newBytes) {
        if (newBytes > memoryBytesMax) {
            usedBytes -= newBytes;
            throw LuaError.outOfMemory();
        }
        long doubledBytes = Math.min(memoryBytesMax, 2 * usedBytes);
        if (memoryQuota != null
                && usedBytes <= memoryBytesMax
                && memoryQuota.canGrantWithoutRecount(doubledBytes)
                && tryResizeQuota(doubledBytes, newBytes, usedBytes - newBytes)) {
            recountThresholdBytes = doubledBytes;
            return;
        }
        long graceBytes = wasMemoryRefused
                ? Math.clamp(recountThresholdBytes - usedBytes + newBytes, 0, OUT_OF_MEMORY_GRACE_BYTES)
                : OUT_OF_MEMORY_GRACE_BYTES;
        hostCallPool
                .subList(activeHostCallCount, hostCallPool.size())
                .clear(); // an ended call still refers to its coroutine
        var liveMemory = countLiveMemory();
        long liveBytes = liveMemory.liveBytes() + bytesHeldByHostFunctions + retainedFunctionBytes + newBytes;
        garbageBytesFound += Math.max(0, usedBytes - liveBytes);
        usedBytes = liveBytes;
        long nextThresholdBytes = memoryQuota == null
                ? Math.max(memoryBytesMax, usedBytes + memoryBytesMax / 4)
                : usedBytes + Math.max(usedBytes / 4, Math.min(memoryBytesMax, DEFAULT_MEMORY_BYTES_MAX) / 32);
        if (usedBytes > memoryBytesMax
                || !tryResizeQuota(nextThresholdBytes, newBytes, liveMemory.tableAndStackBytes())) {
            usedBytes -= newBytes;
            recountThresholdBytes =
                    Math.min(recountThresholdBytes, memoryQuota == null ? memoryBytesMax : usedBytes + graceBytes);
            wasMemoryRefused = true;
            throw LuaError.outOfMemory();
        }
        recountThresholdBytes = nextThresholdBytes;
    }

    private LiveMemory countLiveMemory() {
        var liveMemory = new LiveMemory(Long.MAX_VALUE);
        liveMemory.enqueueContentOf(globals);
        retainedFunctions.forEach(liveMemory::countValue);
        for (Coroutine coroutine = currentCoroutine; coroutine != null; coroutine = coroutine.resumer) {
            liveMemory.countValue(coroutine);
        }
        while (liveMemory.hasUnvisitedObjects()) {
            checkpoint();
            liveMemory.visitNext();
        }
        return liveMemory;
    }

    private boolean tryResizeQuota(long quotaBytes, long newBytes, long tableAndStackBytes) {
        boolean isGranted = memoryQuota == null
                || memoryQuota.tryResize(quotaBytes, quotaBytes - usedBytes + newBytes, tableAndStackBytes);
        wasMemoryRefused &= !isGranted;
        return isGranted;
    }

    /// Like [#charge(long)], for memory that the present host function [holds][#adjustHostHeldBytes(long)].
    public void chargeAndHold(long bytes) {
        charge(bytes);
        adjustHostHeldBytes(bytes);
    }

    /// Counts bytes that only Java variables refer to as live memory, until the present host function ends. They
    /// were already charged.
    ///
    /// @param bytes negative to release them earlier
    public void adjustHostHeldBytes(long bytes) {
        bytesHeldByHostFunctions += bytes;
    }

    /// Counts a function that the embedding program keeps as live memory, for the rest of the run.
    ///
    /// @param moreBytes what the program keeps with it, which is charged here
    public void retainFunction(LuaFunction function, long moreBytes) {
        charge(moreBytes);
        retainedFunctionBytes += moreBytes;
        if (retainedFunctions.isEmpty()) {
            retainedFunctions = new ArrayList<>();
        }
        retainedFunctions.add(function);
    }

    /// Like [#retainFunction], instead of it, for all functions at once. The list is not copied.
    public void setRetainedFunctions(List<LuaFunction> functions) {
        retainedFunctions = functions;
    }

    /// Bytes in use, including garbage.
    public long usedBytes() {
        return usedBytes;
    }

    /// Like [#usedBytes()], including what the run cannot reach any more. A library of functions may still keep
    /// that.
    public long totalAllocatedBytes() {
        return usedBytes + garbageBytesFound;
    }

    /// Size in bytes of the code and variables that functions keep alive.
    ///
    /// @param bytesMax counting stops above this size, because it needs memory itself
    public static long reachableBytesOf(Collection<LuaFunction> functions, long bytesMax) {
        var liveMemory = new LiveMemory(bytesMax);
        functions.forEach(liveMemory::countValue);
        while (liveMemory.hasUnvisitedObjects()) {
            liveMemory.visitNext();
        }
        return liveMemory.liveBytes();
    }

    /// Like [#charge(long)], for a string of this many bytes.
    public void chargeString(long length) {
        charge(LuaString.OBJECT_OVERHEAD_BYTES + length);
    }

    /// Creates a string from new bytes, and counts its memory. The bytes must not be changed any more.
    public LuaString newString(byte[] bytes) {
        chargeString(bytes.length);
        return LuaString.wrap(bytes);
    }

    /// Like [#newString(byte[])], for a short text.
    public LuaString newString(String text) {
        return newString(text.getBytes(StandardCharsets.UTF_8));
    }

    /// Counts the memory of an error that the script is about to catch, because functions create messages without
    /// counting them. Returns "not enough memory" instead if there is no room for it.
    LuaError chargeError(LuaError error) {
        try {
            if (error.value() instanceof LuaString message) {
                chargeString(message.length());
            }
            return error;
        } catch (LuaError outOfMemory) {
            return outOfMemory;
        }
    }

    /// An error with the position of the innermost function, if that is a Lua function.
    LuaError error(String message) {
        return new LuaError(currentCoroutine.currentFrame().sourcePosition() + message);
    }

    /// Counts a call through Java.
    void enterJavaCall() {
        if (++javaCallDepth >= JAVA_CALL_DEPTH_MAX) {
            if (javaCallDepth == JAVA_CALL_DEPTH_MAX) {
                throw error("C stack overflow");
            }
            if (javaCallDepth >= JAVA_CALL_DEPTH_MAX + JAVA_CALL_DEPTH_MAX / 8) {
                throw LuaError.ofHandlerFailure();
            }
        }
    }

    HostCall acquireHostCall() {
        if (activeHostCallCount == hostCallPool.size()) {
            hostCallPool.add(new HostCall(this));
        }
        return hostCallPool.get(activeHostCallCount++);
    }
}
