package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;

/// `cmsgpack`: converts values to MessagePack and back.
public final class MessagePackLibrary {
    private MessagePackLibrary() {}

    public static LuaTable createLibraryTable(LuaRun run) {
        return new LibraryTable(run, 0)
                .add("pack", MessagePackLibrary::pack)
                .add("unpack", call -> unpack(call, 0, 0, call.argumentCount()))
                .add("unpack_one", call -> unpack(call, 1, call.integerArgument(2, 0), 1))
                .add("unpack_limit", MessagePackLibrary::unpackLimit)
                .add("_NAME", LuaString.of("cmsgpack"))
                .add("_VERSION", LuaString.of("lua-cmsgpack 0.4.0"))
                .add("_COPYRIGHT", LuaString.of("Copyright (C) 2012, Salvatore Sanfilippo"))
                .add("_DESCRIPTION", LuaString.of("MessagePack C implementation for Lua"))
                .table();
    }

    private static void pack(HostCall call) {
        if (call.argumentCount() == 0) {
            throw call.argumentError(0, "MessagePack pack needs input.");
        }
        if (!call.tryReserveResults(call.argumentCount())) {
            throw call.argumentError(0, "Too many arguments for MessagePack pack.");
        }
        var writer = new MessagePackWriter(call.run());
        for (int i = 1; i <= call.argumentCount(); i++) {
            writer.write(call.at(i), 0);
        }
        call.push(writer.output().toLuaString());
    }

    private static void unpackLimit(HostCall call) {
        long valueCountMax = call.integerArgument(2);
        unpack(call, valueCountMax, call.integerArgument(3, 0), 1);
    }

    /// Unpacks up to `valueCountMax` values, starting at `startOffset`. If both are 0, unpacks all values, and
    /// does not return the next offset.
    ///
    /// @param argumentCount number of arguments on the reference implementation's stack
    private static void unpack(HostCall call, long valueCountMax, long startOffset, int argumentCount) {
        var packed = call.stringArgument(1);
        int length = packed.length();
        if (startOffset < 0 || valueCountMax < 0) {
            throw call.error(
                    "Invalid request to unpack with offset of " + (int) startOffset + " and limit of " + length + ".");
        }
        if (startOffset > length) {
            throw call.error("Start offset " + (int) startOffset + " greater than input length " + length + ".");
        }
        boolean unpacksAll = valueCountMax == 0 && startOffset == 0;
        var reader = new MessagePackReader(call, packed.bytes(), (int) startOffset, argumentCount);
        long countMax = unpacksAll ? Integer.MAX_VALUE : valueCountMax;
        for (int i = 0; i < countMax && reader.hasMore(); i++) {
            reader.pushNextValue();
        }
        if (!unpacksAll) {
            call.prependResult(reader.hasMore() ? (double) reader.readOffset() : -1.0);
        }
    }
}
