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

    /// The limit on nested calls before the first stack overflow; `FRAMES_MAX` is the limit after it. Both are as
    /// in the reference implementation, whose array of calls doubles from 8 up to 16384. The next doubling would
    /// exceed its limit of 20000, so it is an overflow; after that, the array has exactly 20000 entries.
    private static final int INITIAL_FRAMES_MAX = 16384;

    private static final int FRAMES_MAX = 20000;
    /// The limit on nested calls while a stack overflow is being handled. It leaves room for the calls of error
    /// handlers.
    private static final int FRAMES_MAX_IN_OVERFLOW = 32768;

    /// A reference, and the number that it may refer to.
    private static final int SLOT_BYTES = 20;

    private static final int FRAME_BYTES = 56;

    /// The run that executes this coroutine; null while it is suspended, because another run may resume it.
    private @Nullable LuaRun run;

    @Nullable
    Object[] stack = new Object[24];

    int top;
    CallFrame[] frames = new CallFrame[4];
    int callDepth;
    private int framesMax = INITIAL_FRAMES_MAX;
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
    String sourcePosition(int level) {
        var frame = frameAt(level);
        return frame == null ? "" : frame.sourcePosition();
    }

    /// The frame this many levels above the innermost call. Null if there is no such level, or if its function was
    /// replaced by a tail call.
    private @Nullable CallFrame frameAt(int level) {
        int left = level;
        int at = callDepth;
        for (; left > 0 && at > 0; at--) {
            left--;
            var frame = frames[at];
            if (frame.isLua()) {
                left -= frame.tailCallCount;
            }
        }
        return left == 0 && at > 0 ? frames[at] : null;
    }

    /// The name by which the innermost function was called; null if unknown.
    DebugInfo.@Nullable Name calleeName() {
        if (callDepth < 2 || (currentFrame().isLua() && currentFrame().tailCallCount > 0)) {
            return null;
        }
        return frames[callDepth - 1].calleeName();
    }

    /// Makes room for this many more values on the stack.
    void reserveStack(int count) {
        if (top + count > stack.length) {
            int size = Math.max(top + count + 16, stack.length * 2);
            run().charge((long) (size - stack.length) * SLOT_BYTES);
            var old = stack;
            stack = Arrays.copyOf(old, size);
            Arrays.fill(old, null); // outer calls still refer to this array, which must keep no values alive
        }
    }

    void push(@Nullable Object value) {
        if (top == stack.length) {
            reserveStack(1);
        }
        stack[top++] = value;
    }

    CallFrame pushFrame() {
        int next = callDepth + 1;
        if (next >= frames.length || next >= framesMax) {
            growFrames(next);
        }
        var frame = frames[next];
        if (frame == null) {
            frame = new CallFrame();
            frames[next] = frame;
        }
        callDepth = next;
        return frame;
    }

    private void growFrames(int next) {
        if (next >= framesMax) {
            if (framesMax == FRAMES_MAX_IN_OVERFLOW) {
                throw LuaError.ofHandlerFailure();
            }
            framesMax = FRAMES_MAX_IN_OVERFLOW;
            throw run().error("stack overflow");
        }
        if (next >= frames.length) {
            run().charge((long) frames.length * FRAME_BYTES);
            frames = Arrays.copyOf(frames, frames.length * 2);
        }
    }

    /// Returns to an earlier depth after an error.
    void unwind(int toDepth, int toTop) {
        closeUpvalues(toTop);
        callDepth = toDepth;
        top = toTop;
        if (framesMax == FRAMES_MAX_IN_OVERFLOW) {
            framesMax = FRAMES_MAX;
        }
    }

    Upvalue findOrCreateUpvalue(int index) {
        int at = openUpvalues.size();
        while (at > 0 && openUpvalues.get(at - 1).index() >= index) {
            at--;
            if (openUpvalues.get(at).index() == index) {
                return openUpvalues.get(at);
            }
        }
        var upvalue = new Upvalue(this, index);
        run().charge(Upvalue.OBJECT_BYTES);
        openUpvalues.add(at, upvalue);
        return upvalue;
    }

    boolean hasOpenUpvalues() {
        return !openUpvalues.isEmpty();
    }

    /// Closes the upvalues at or above a stack index: moves each captured variable from the stack into its upvalue
    /// object.
    void closeUpvalues(int from) {
        for (int at = openUpvalues.size() - 1; at >= 0 && openUpvalues.get(at).index() >= from; at--) {
            openUpvalues.remove(at).close();
        }
    }

    /// Clears the stack above the top and the frames of ended calls, so that their values can be garbage-collected.
    private void clearUnusedSlotsAndFrames() {
        int used = Math.max(top, callDepth > 0 ? frames[callDepth].top : 0);
        for (int i = 1; i < callDepth; i++) {
            used = Math.max(used, frames[i].top);
        }
        if (used < stack.length) {
            Arrays.fill(stack, used, stack.length, null);
        }
        for (int i = callDepth + 1; i < frames.length && frames[i] != null; i++) {
            frames[i].prototype = null;
        }
    }

    private long stackBytes() {
        long upvalueBytes = (long) openUpvalues.size() * Upvalue.OBJECT_BYTES;
        return 200 + (long) stack.length * SLOT_BYTES + (long) frames.length * FRAME_BYTES + upvalueBytes;
    }

    @Override
    String typeName() {
        return "thread";
    }

    @Override
    void countSize(LiveMemory memory) {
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
