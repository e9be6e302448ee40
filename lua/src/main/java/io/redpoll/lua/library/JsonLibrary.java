package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaNull;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaTable;

/// `cjson`: converts values to JSON and back.
///
/// As in Redis, a change of the settings holds for all later scripts. Scripts run on several threads, so a script
/// changes a copy, which replaces the shared settings when the script ends.
public final class JsonLibrary {
    private final boolean isShared;
    private volatile JsonSettings settings = new JsonSettings();

    private JsonLibrary(boolean isShared) {
        this.isShared = isShared;
    }

    /// The settings that a running script has changed.
    private record Change(JsonLibrary library, JsonSettings changed) implements Runnable {
        @Override
        public void run() {
            library.settings = changed;
        }
    }

    /// Creates the library's table, which runs on any thread may share.
    public static LuaTable open(LuaRun run) {
        return new JsonLibrary(true).table(run);
    }

    private LuaTable table(LuaRun run) {
        return new LibraryTable(run, 0)
                .add("encode", this::encode)
                .add("decode", this::decode)
                .add("encode_sparse_array", call -> settingsToChange(call).sparseArray(call))
                .add("encode_max_depth", call -> settingsToChange(call).encodeDepth(call))
                .add("decode_max_depth", call -> settingsToChange(call).decodeDepth(call))
                .add("encode_number_precision", call -> settingsToChange(call).precision(call))
                .add("encode_keep_buffer", call -> settingsToChange(call).keepBuffer(call))
                .add("encode_invalid_numbers", call -> settingsToChange(call).encodesInvalid(call))
                .add("decode_invalid_numbers", call -> settingsToChange(call).decodesInvalid(call))
                .add("new", call -> call.push(new JsonLibrary(false).table(call.run())))
                .add("null", LuaNull.VALUE)
                .add("_NAME", run.string("cjson"))
                .add("_VERSION", run.string("2.1.0"))
                .table();
    }

    private JsonSettings current(HostCall call) {
        return isShared && call.run().pendingChange() instanceof Change own ? own.changed : settings;
    }

    /// The settings for a function that changes them if it has arguments.
    private JsonSettings settingsToChange(HostCall call) {
        if (isShared && call.count() > 0 && call.run().pendingChange() == null) {
            call.run().setPendingChange(new Change(this, settings.copy()));
        }
        return current(call);
    }

    private static void checkSingle(HostCall call) {
        if (call.count() != 1) {
            throw call.argumentError(1, "expected 1 argument");
        }
    }

    private void encode(HostCall call) {
        checkSingle(call);
        call.push(new JsonWriter(call, current(call)).write(call.at(1)));
    }

    private void decode(HostCall call) {
        checkSingle(call);
        new JsonReader(call, current(call), call.string(1).bytes()).read();
    }
}
