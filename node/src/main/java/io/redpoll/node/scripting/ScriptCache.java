package io.redpoll.node.scripting;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaSyntaxError;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.ScriptFlags;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MeasuredHeap;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// The scripts that EVALSHA finds. Safe for any thread.
///
/// Scripts from SCRIPT LOAD stay until SCRIPT FLUSH. Of those that were only used by EVAL, [#EVAL_SCRIPTS_MAX] are
/// kept, as in Redis since 7.4, because a client with a new text for each call would fill the memory. The oldest one
/// that was not used since the last check is removed first (second-chance algorithm).
public final class ScriptCache {
    /// The same as in Redis (eval.c, LRU_LIST_LENGTH).
    static final int EVAL_SCRIPTS_MAX = 500;

    /// The longest script. Its compiled form needs several times as much heap.
    static final int SOURCE_BYTES_MAX = 1024 * 1024;

    /// A longer text is compiled on a worker thread, because that takes about a millisecond.
    static final int INLINE_COMPILE_BYTES_MAX = 16 * 1024;

    /// The maximum length of the first line that declares a script's flags.
    private static final int SHEBANG_BYTES_MAX = 1024;

    /// The limit for all scripts together: texts and compiled code.
    private static final long TOTAL_BYTES_MAX = 32L << 20;

    /// Written under this object's monitor.
    private final ConcurrentHashMap<Sha1, Script> scripts = new ConcurrentHashMap<>();

    /// Scripts that were only used by EVAL.
    @GuardedBy("this")
    private final Queue<Script> evictionQueue = new ArrayDeque<>();

    private final HeapAccount heapAccount = HeapBudget.SCRIPTS.openAccount(TOTAL_BYTES_MAX);
    private final LongAdder evictedCount;

    /// @param evictedCount counts the scripts that were removed for newer ones
    public ScriptCache(LongAdder evictedCount) {
        this.evictedCount = evictedCount;
    }

    /// The script with that SHA1, in any case; null if there is none.
    @Nullable
    Script findBySha(Slice sha) {
        var sha1 = Sha1.parseHex(sha);
        return sha1 == null ? null : scripts.get(sha1);
    }

    /// The script with that text; null if it is not in the cache.
    @Nullable
    Script findBySource(Call call, Slice text) {
        return scripts.get(Sha1.ofContent(ScriptQuota.copySourceToHeap(call, text, SOURCE_BYTES_MAX)));
    }

    /// Parses the flags that a script's first line declares. The rest of the text need not be a valid script.
    ///
    /// @throws CommandException if the declaration is wrong
    static ScriptFlags parseFlags(Slice text) {
        var first = new Slice().point(text.address(), Math.min(text.length(), SHEBANG_BYTES_MAX));
        var begin = LuaString.wrap(first.toBytes());
        return parseFlags(begin, shebangEnd(begin));
    }

    /// The script with that text, compiled if it is new.
    ///
    /// @throws CommandException if it cannot be compiled
    Script findOrCompile(Call call, Slice text) {
        var source = ScriptQuota.copySourceToHeap(call, text, SOURCE_BYTES_MAX);
        var sha = Sha1.ofContent(source);
        var cached = scripts.get(sha);
        return cached == null ? store(compile(call, sha, LuaString.wrap(source)), false) : cached;
    }

    /// Like [#findOrCompile], but the script stays until SCRIPT FLUSH.
    ///
    /// @throws CommandException if it cannot be compiled
    Script loadPermanently(Call call, Slice text) {
        return store(findOrCompile(call, text), true);
    }

    /// @return the script in the cache; the given one if the heap is too full to keep it
    private synchronized Script store(Script script, boolean isPermanent) {
        if (!scripts.containsKey(script.sha1)
                && !MeasuredHeap.allowsGrowth(heapAccount.usedBytes() + script.heapBytes, script.heapBytes)) {
            if (isPermanent) {
                throw CommandException.NEEDS_TOO_MUCH_MEMORY;
            }
            return script;
        }
        var existing = scripts.putIfAbsent(script.sha1, script);
        if (existing == null) {
            heapAccount.forceCharge(script.heapBytes);
        }
        var kept = existing == null ? script : existing;
        if (isPermanent) {
            evictionQueue.remove(kept);
        } else if (existing == null) {
            evictionQueue.add(kept);
        }
        while (evictionQueue.size() > EVAL_SCRIPTS_MAX
                || (heapAccount.usedBytes() > heapAccount.bytesMax() && !evictionQueue.isEmpty())) {
            evictOne();
        }
        if (heapAccount.usedBytes() > heapAccount.bytesMax() && scripts.remove(kept.sha1) != null) {
            heapAccount.release(kept.heapBytes);
            throw CommandException.error("the scripts that were loaded take too much memory: use SCRIPT FLUSH");
        }
        return kept;
    }

    @GuardedBy("this")
    private void evictOne() {
        var oldest = evictionQueue.remove();
        if (oldest.getAndClearUsed()) {
            evictionQueue.add(oldest);
            return;
        }
        scripts.remove(oldest.sha1);
        heapAccount.release(oldest.heapBytes);
        evictedCount.increment();
    }

    private static Script compile(Call call, Sha1 sha, LuaString source) {
        int end = shebangEnd(source);
        var flags = parseFlags(source, end);
        // The line break stays, so that line numbers do not change.
        var body = source.substring(end, source.length());
        try {
            return new Script(
                    sha, source, ScriptQuota.compile(body, "@user_script", call.isReplicatedOrReplayed()), flags);
        } catch (LuaSyntaxError error) {
            throw CommandException.error(
                    "Error compiling script (new function): " + error.text().toString());
        }
    }

    /// The end of a first line with flags, which is not part of the program; 0 if there is none.
    private static int shebangEnd(LuaString source) {
        if (source.length() < 2 || source.byteAt(0) != '#' || source.byteAt(1) != '!') {
            return 0;
        }
        int end = 0;
        while (end < source.length() && source.byteAt(end) != '\n') {
            end++;
        }
        if (end == source.length() || end > Slice.TEXT_BYTES_MAX) {
            throw CommandException.error("Invalid script shebang");
        }
        return end;
    }

    private static ScriptFlags parseFlags(LuaString source, int end) {
        return end == 0
                ? ScriptFlags.UNDECLARED
                : ScriptFlags.parseShebang(source.substring(0, end).toString());
    }

    synchronized void flush() {
        scripts.clear();
        evictionQueue.clear();
        heapAccount.release(heapAccount.usedBytes());
    }

    public int count() {
        return scripts.size();
    }

    /// The heap memory of their texts and their code.
    public long heapBytes() {
        return heapAccount.usedBytes();
    }
}
