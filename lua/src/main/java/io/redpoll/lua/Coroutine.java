package io.redpoll.lua;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A thread of Lua: a stack of values and the calls in progress on it. It runs on the Java thread that resumes it.
/// While it is suspended, it uses neither a thread nor Java's stack.
public final class Coroutine extends LuaObject {
    /// The names that `coroutine.status` returns.
    enum Status {
        SUSPENDED,
        RUNNING,
        NORMAL,
        DEAD
    }

    /// The limit on nested calls before the first stack overflow; `FRAMES_MAX_AFTER_OVERFLOW` is the limit after
    /// it. Both are as in the reference implementation, whose array of calls doubles from 8 up to 16384. The next
    /// doubling would exceed its limit of 20000, so it is an overflow; after that, the array has exactly 20000
    /// entries.
    private static final int FRAMES_MAX_BEFORE_OVERFLOW = 16384;

    private static final int FRAMES_MAX_AFTER_OVERFLOW = 20000;
    /// The limit on nested calls while a stack overflow is being handled. It leaves room for the calls of error
    /// handlers.
    private static final int FRAMES_MAX_IN_OVERFLOW = 32768;

    /// A reference, and the number that it may refer to.
    private static final int HEAP_BYTES_PER_SLOT = 20;

    private static final int HEAP_BYTES_PER_FRAME = 56;

    /// The run that executes this coroutine; null while it is suspended, because another run may resume it.
    private @Nullable LuaRun run;

    @Nullable
    Object[] stack = new Object[24];

    int top;
    CallFrame[] frames = new CallFrame[4];
    int callDepth;
    private int framesMax = FRAMES_MAX_BEFORE_OVERFLOW;
    private final ArrayList<Upvalue> openUpvalues = new ArrayList<>();

    Status status = Status.SUSPENDED;
    /// True from a call of `coroutine.yield` until control is back in the resumer.
    boolean isYielding;
    /// Stack index of the first value that the coroutine yielded or returned.
    int firstResultIndex;
    /// Number of nested calls through Java when the coroutine was resumed. It can yield only at that depth.
    int javaCallDepthAtResume;
    /// The coroutine that resumed this one, as long as this one is not suspended; null for the main coroutine of a run.
    @Nullable
    Coroutine resumer;

    Coroutine(LuaRun run) {
        this.run = run;
        frames[0] = new CallFrame();
        stack[0] = null;
        frames[0].base = 1;
        top = 1;
        run.charge(stackBytes());
    }

    LuaRun run() {
        return Objects.requireNonNull(run);
    }

    void setRun(@Nullable LuaRun owner) {
        run = owner;
    }

    CallFrame currentFrame() {
        return frames[callDepth];
    }

    /// `name:line: ` of the function this many levels above the innermost one, or an empty text if it is not a Lua
    /// function.
    String sourcePosition(int stackLevel) {
        var frame = frameAt(stackLevel);
        return frame == null ? "" : frame.sourcePosition();
    }

    /// The frame this many levels above the innermost call. Null if there is no such level, or if its function was
    /// replaced by a tail call.
    private @Nullable CallFrame frameAt(int stackLevel) {
        int levelsLeft = stackLevel;
        int frameIndex = callDepth;
        for (; levelsLeft > 0 && frameIndex > 0; frameIndex--) {
            levelsLeft--;
            var frame = frames[frameIndex];
            if (frame.isLua()) {
                levelsLeft -= frame.tailCallCount;
            }
        }
        return levelsLeft == 0 && frameIndex > 0 ? frames[frameIndex] : null;
    }

    /// The name by which the innermost function was called; null if unknown.
    DebugInfo.@Nullable Name calleeName() {
        if (callDepth < 2 || (currentFrame().isLua() && currentFrame().tailCallCount > 0)) {
            return null;
        }
        return frames[callDepth - 1].calleeName();
    }

    /// Makes room for this many more values on the stack.
    void reserveStack(int slotCount) {
        if (top + slotCount > stack.length) {
            int newCapacity = Math.max(top + slotCount + 16, stack.length * 2);
            run().charge((long) (newCapacity - stack.length) * HEAP_BYTES_PER_SLOT);
            var oldStack = stack;
            stack = Arrays.copyOf(oldStack, newCapacity);
            Arrays.fill(oldStack, null); // outer calls still refer to this array, which must keep no values alive
        }
    }

    void push(@Nullable Object value) {
        if (top == stack.length) {
            reserveStack(1);
        }
        stack[top++] = value;
    }

    CallFrame pushFrame() {
        int newDepth = callDepth + 1;
        if (newDepth >= frames.length || newDepth >= framesMax) {
            growFrames(newDepth);
        }
        var frame = frames[newDepth];
        if (frame == null) {
            frame = new CallFrame();
            frames[newDepth] = frame;
        }
        callDepth = newDepth;
        return frame;
    }

    private void growFrames(int newDepth) {
        if (newDepth >= framesMax) {
            if (framesMax == FRAMES_MAX_IN_OVERFLOW) {
                throw LuaError.ofHandlerFailure();
            }
            framesMax = FRAMES_MAX_IN_OVERFLOW;
            throw run().error("stack overflow");
        }
        if (newDepth >= frames.length) {
            run().charge((long) frames.length * HEAP_BYTES_PER_FRAME);
            frames = Arrays.copyOf(frames, frames.length * 2);
        }
    }

    /// Returns to an earlier depth after an error.
    void unwind(int toDepth, int toTop) {
        closeUpvalues(toTop);
        callDepth = toDepth;
        top = toTop;
        if (framesMax == FRAMES_MAX_IN_OVERFLOW) {
            framesMax = FRAMES_MAX_AFTER_OVERFLOW;
        }
    }

    Upvalue findOrCreateUpvalue(int stackIndex) {
        int listIndex = openUpvalues.size();
        while (listIndex > 0 && openUpvalues.get(listIndex - 1).index() >= stackIndex) {
            listIndex--;
            if (openUpvalues.get(listIndex).index() == stackIndex) {
                return openUpvalues.get(listIndex);
            }
        }
        var upvalue = new Upvalue(this, stackIndex);
        run().charge(Upvalue.OBJECT_BYTES);
        openUpvalues.add(listIndex, upvalue);
        return upvalue;
    }

    boolean hasOpenUpvalues() {
        return !openUpvalues.isEmpty();
    }

    /// Closes the upvalues at or above a stack index: moves each captured variable from the stack into its upvalue
    /// object.
    void closeUpvalues(int firstStackIndex) {
        for (int at = openUpvalues.size() - 1; at >= 0 && openUpvalues.get(at).index() >= firstStackIndex; at--) {
            openUpvalues.remove(at).close();
        }
    }

    /// Clears the stack above the top and the frames of ended calls, so that their values can be garbage-collected.
    private void clearUnusedSlotsAndFrames() {
        int usedSlotCount = Math.max(top, callDepth > 0 ? frames[callDepth].top : 0);
        for (int i = 1; i < callDepth; i++) {
            usedSlotCount = Math.max(usedSlotCount, frames[i].top);
        }
        if (usedSlotCount < stack.length) {
            Arrays.fill(stack, usedSlotCount, stack.length, null);
        }
        for (int i = callDepth + 1; i < frames.length && frames[i] != null; i++) {
            frames[i].prototype = null;
        }
    }

    private long stackBytes() {
        long upvalueBytes = (long) openUpvalues.size() * Upvalue.OBJECT_BYTES;
        return 200
                + (long) stack.length * HEAP_BYTES_PER_SLOT
                + (long) frames.length * HEAP_BYTES_PER_FRAME
                + upvalueBytes;
    }

    @Override
    String typeName() {
        return "thread";
    }

    @Override
    void countOwnBytes(LiveMemory memory) {
        memory.addTableOrStackBytes(stackBytes());
    }

    @Override
    void countReferences(LiveMemory memory) {
        clearUnusedSlotsAndFrames();
        for (var value : stack) {
            memory.countValue(value);
        }
    }
}
