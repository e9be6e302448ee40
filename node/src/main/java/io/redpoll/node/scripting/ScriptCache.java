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
/// Scripts from SCRIPT LOAD stay until SCRIPT FLUSH. Of those that were only used by EVAL, [#EVICTABLE_SCRIPTS_MAX]
/// are kept, as in Redis since 7.4, because a client with a new text for each call would fill the memory. The oldest
/// one that was not used since the last check is removed first (second-chance algorithm).
public final class ScriptCache {
    /// The same as in Redis (eval.c, LRU_LIST_LENGTH).
    static final int EVICTABLE_SCRIPTS_MAX = 500;

    /// The longest script. Its compiled form needs several times as much heap.
    static final int SOURCE_BYTES_MAX = 1024 * 1024;

    /// A longer text is compiled on a worker thread, because that takes about a millisecond.
    static final int EVENT_LOOP_COMPILE_BYTES_MAX = 16 * 1024;

    /// The maximum length of the first line that declares a script's flags.
    private static final int SHEBANG_BYTES_MAX = 1024;

    /// The limit for all scripts together: texts and compiled code.
    private static final long TOTAL_BYTES_MAX = 32L << 20;

    /// Written under this object's monitor.
    private final ConcurrentHashMap<Sha1, Script> scriptsBySha = new ConcurrentHashMap<>();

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
        return sha1 == null ? null : scriptsBySha.get(sha1);
    }

    /// The script with that text; null if it is not in the cache.
    @Nullable
    Script findBySource(Call call, Slice sourceText) {
        return scriptsBySha.get(Sha1.ofContent(ScriptQuota.copySourceToHeap(call, sourceText, SOURCE_BYTES_MAX)));
    }

    /// Parses the flags that a script's first line declares. The rest of the text need not be a valid script.
    ///
    /// @throws CommandException if the declaration is wrong
    static ScriptFlags parseFlags(Slice sourceText) {
        var sourcePrefix = new Slice().point(sourceText.address(), Math.min(sourceText.length(), SHEBANG_BYTES_MAX));
        var prefixString = LuaString.wrap(sourcePrefix.toBytes());
        return parseFlags(prefixString, shebangEnd(prefixString));
    }

    /// The script with that text, compiled if it is new.
    ///
    /// @throws CommandException if it cannot be compiled
    Script findOrCompile(Call call, Slice sourceText) {
        var source = ScriptQuota.copySourceToHeap(call, sourceText, SOURCE_BYTES_MAX);
        var sha = Sha1.ofContent(source);
        var cached = scriptsBySha.get(sha);
        return cached == null ? store(compile(call, sha, LuaString.wrap(source)), false) : cached;
    }

    /// Like [#findOrCompile], but the script stays until SCRIPT FLUSH.
    ///
    /// @throws CommandException if it cannot be compiled
    Script loadPermanently(Call call, Slice sourceText) {
        return store(findOrCompile(call, sourceText), true);
    }

    /// @return the script in the cache; the given one if the heap is too full to keep it
    private synchronized Script store(Script script, boolean isPermanent) {
        if (!scriptsBySha.containsKey(script.sha1)
                && !MeasuredHeap.allowsGrowth(heapAccount.usedBytes() + script.heapBytes, script.heapBytes)) {
            if (isPermanent) {
                throw CommandException.NEEDS_TOO_MUCH_MEMORY;
            }
            return script;
        }
        var existing = scriptsBySha.putIfAbsent(script.sha1, script);
        if (existing == null) {
            heapAccount.forceCharge(script.heapBytes);
        }
        var cachedScript = existing == null ? script : existing;
        if (isPermanent) {
            evictionQueue.remove(cachedScript);
        } else if (existing == null) {
            evictionQueue.add(cachedScript);
        }
        while (evictionQueue.size() > EVICTABLE_SCRIPTS_MAX
                || (heapAccount.usedBytes() > heapAccount.bytesMax() && !evictionQueue.isEmpty())) {
            evictOldestUnlessRecentlyUsed();
        }
        if (heapAccount.usedBytes() > heapAccount.bytesMax() && scriptsBySha.remove(cachedScript.sha1) != null) {
            heapAccount.release(cachedScript.heapBytes);
            throw CommandException.error("the scripts that were loaded take too much memory: use SCRIPT FLUSH");
        }
        return cachedScript;
    }

    @GuardedBy("this")
    private void evictOldestUnlessRecentlyUsed() {
        var oldest = evictionQueue.remove();
        if (oldest.getAndClearRecentlyUsed()) {
            evictionQueue.add(oldest);
            return;
        }
        scriptsBySha.remove(oldest.sha1);
        heapAccount.release(oldest.heapBytes);
        evictedCount.increment();
    }

    private static Script compile(Call call, Sha1 sha, LuaString source) {
        int shebangEndIndex = shebangEnd(source);
        var flags = parseFlags(source, shebangEndIndex);
        // The line break stays, so that line numbers do not change.
        var body = source.substring(shebangEndIndex, source.length());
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
        int shebangEndIndex = 0;
        while (shebangEndIndex < source.length() && source.byteAt(shebangEndIndex) != '\n') {
            shebangEndIndex++;
        }
        if (shebangEndIndex == source.length() || shebangEndIndex > Slice.TEXT_BYTES_MAX) {
            throw CommandException.error("Invalid script shebang");
        }
        return shebangEndIndex;
    }

    private static ScriptFlags parseFlags(LuaString source, int shebangEndIndex) {
        return shebangEndIndex == 0
                ? ScriptFlags.UNDECLARED
                : ScriptFlags.parseShebang(source.substring(0, shebangEndIndex).toString());
    }

    synchronized void flush() {
        scriptsBySha.clear();
        evictionQueue.clear();
        heapAccount.release(heapAccount.usedBytes());
    }

    public int count() {
        return scriptsBySha.size();
    }

    /// The heap memory of their texts and their code.
    public long heapBytes() {
        return heapAccount.usedBytes();
    }
}
