package io.redpoll.node.scripting;

import io.redpoll.lua.LuaCode;
import io.redpoll.lua.LuaString;
import io.redpoll.node.command.ScriptFlags;

/// A compiled script, shared by all threads.
final class Script {
    private static final int OBJECT_OVERHEAD_BYTES = 400;

    final Sha1 sha1;
    /// The SHA1 in lower-case hexadecimal digits.
    final String sha1Hex;

    final LuaString source;
    final LuaCode compiledCode;
    final ScriptFlags flags;

    /// The approximate size of text and code.
    final long heapBytes;

    final ScriptHistory runHistory = new ScriptHistory();
    private boolean wasRecentlyUsed = true;

    Script(Sha1 sha1, LuaString source, LuaCode compiledCode, ScriptFlags flags) {
        this.sha1 = sha1;
        this.sha1Hex = sha1.toString();
        this.source = source;
        this.compiledCode = compiledCode;
        this.flags = flags;
        this.heapBytes = OBJECT_OVERHEAD_BYTES + 2L * source.length() + compiledCode.heapBytes();
    }

    /// Marks the script as used. Called before it runs.
    void markUsed() {
        if (!wasRecentlyUsed) { // written only if necessary, because all threads share the field
            wasRecentlyUsed = true;
        }
    }

    /// Whether it was used since the last call. Threads may see this slightly late.
    boolean getAndClearRecentlyUsed() {
        boolean wasUsed = wasRecentlyUsed;
        wasRecentlyUsed = false;
        return wasUsed;
    }
}
