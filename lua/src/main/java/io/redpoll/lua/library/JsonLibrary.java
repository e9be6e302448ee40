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
    private final boolean isSharedByAllScripts;
    private volatile JsonSettings settings = new JsonSettings();

    private JsonLibrary(boolean isSharedByAllScripts) {
        this.isSharedByAllScripts = isSharedByAllScripts;
    }

    /// The settings that a running script has changed.
    private record Change(JsonLibrary library, JsonSettings changedSettings) implements Runnable {
        @Override
        public void run() {
            library.settings = changedSettings;
        }
    }

    /// Creates the library's table, which runs on any thread may share.
    public static LuaTable createSharedLibraryTable(LuaRun run) {
        return new JsonLibrary(true).table(run);
    }

    private LuaTable table(LuaRun run) {
        return new LibraryTable(run, 0)
                .add("encode", this::encode)
                .add("decode", this::decode)
                .add("encode_sparse_array", call -> writableSettings(call).configureSparseArrays(call))
                .add("encode_max_depth", call -> writableSettings(call).configureEncodeDepth(call))
                .add("decode_max_depth", call -> writableSettings(call).configureDecodeDepth(call))
                .add(
                        "decode_array_with_array_mt",
                        call -> writableSettings(call).configureArrayMarking(call))
                .add("encode_number_precision", call -> writableSettings(call).configurePrecision(call))
                .add("encode_keep_buffer", call -> writableSettings(call).configureKeepBuffer(call))
                .add("encode_invalid_numbers", call -> writableSettings(call).configureEncodeInvalidNumbers(call))
                .add("decode_invalid_numbers", call -> writableSettings(call).configureDecodeInvalidNumbers(call))
                .add("new", call -> call.push(new JsonLibrary(false).table(call.run())))
                .add("null", LuaNull.VALUE)
                .add("_NAME", run.newString("cjson"))
                .add("_VERSION", run.newString("2.1.0"))
                .table();
    }

    private JsonSettings currentSettings(HostCall call) {
        return isSharedByAllScripts && call.run().pendingSharedStateUpdate() instanceof Change pendingChange
                ? pendingChange.changedSettings
                : settings;
    }

    /// The settings for a function that changes them if it has arguments.
    private JsonSettings writableSettings(HostCall call) {
        if (isSharedByAllScripts && call.argumentCount() > 0 && call.run().pendingSharedStateUpdate() == null) {
            call.run().setPendingSharedStateUpdate(new Change(this, settings.copy()));
        }
        return currentSettings(call);
    }

    private static void checkOneArgument(HostCall call) {
        if (call.argumentCount() != 1) {
            throw call.argumentError(1, "expected 1 argument");
        }
    }

    private void encode(HostCall call) {
        checkOneArgument(call);
        call.push(new JsonWriter(call, currentSettings(call)).encode(call.at(1)));
    }

    private void decode(HostCall call) {
        checkOneArgument(call);
        new JsonReader(call, currentSettings(call), call.stringArgument(1).bytes()).decodeAndPushValue();
    }
}
