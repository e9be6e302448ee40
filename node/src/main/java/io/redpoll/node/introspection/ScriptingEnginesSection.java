package io.redpoll.node.introspection;

import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.scripting.Functions;
import io.redpoll.node.scripting.ScriptCache;

/// INFO scriptingengines: the Lua engine, with the memory of its scripts and functions.
public final class ScriptingEnginesSection implements InfoSection {
    private final ScriptCache scripts;
    private final Functions functions;

    public ScriptingEnginesSection(ScriptCache scripts, Functions functions) {
        this.scripts = scripts;
        this.functions = functions;
    }

    @Override
    public String title() {
        return "Scripting Engines";
    }

    @Override
    public boolean isShownByDefault() {
        return false;
    }

    @Override
    public void writeFields(InfoLines to) {
        long bytes = scripts.heapBytes() + functions.totalSourceBytes();
        to.addField("engines_count", 1)
                .addField("engines_total_used_memory", bytes)
                .addField("engines_total_memory_overhead", 0)
                .addField("engine_0", "name=LUA,module=lua,abi_version=4,used_memory=" + bytes + ",memory_overhead=0");
    }
}
