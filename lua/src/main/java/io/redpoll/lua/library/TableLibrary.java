package io.redpoll.lua.library;

import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaCalls;
import io.redpoll.lua.LuaError;
import io.redpoll.lua.LuaNumbers;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import io.redpoll.lua.LuaValues;

/// `table`.
public final class TableLibrary {
    private TableLibrary() {}

    public static LuaTable createLibraryTable(LuaRun run) {
        return new LibraryTable(run, 9)
                .add("concat", TableLibrary::concat)
                .add("foreach", TableLibrary::foreach)
                .add("foreachi", TableLibrary::foreachi)
                .add("getn", call -> call.push((double) call.table(1).length()))
                .add("maxn", TableLibrary::maxn)
                .add("insert", TableLibrary::insert)
                .add("remove", TableLibrary::remove)
                .add("setn", TableLibrary::setn)
                .add("sort", TableSort::sort)
                .table();
    }

    private static void concat(HostCall call) {
        var separator = call.stringArgument(2, LuaString.EMPTY);
        var table = call.table(1);
        int first = call.int32Argument(3, 1);
        int last = call.at(4) == null ? table.length() : call.int32Argument(4);
        var text = new ByteText(call.run());
        for (int i = first; i < last; i++) {
            call.run().checkpoint();
            text.add(field(call, table, i)).add(separator);
        }
        if (first <= last) {
            text.add(field(call, table, last));
        }
        call.push(text.toLuaString());
    }

    private static LuaString field(HostCall call, LuaTable table, int index) {
        var value = table.get(index);
        var string = LuaNumbers.asString(value);
        if (string == null) {
            throw call.error(
                    "invalid value (" + LuaValues.typeName(value) + ") at index " + index + " in table for 'concat'");
        }
        return string;
    }

    private static void foreach(HostCall call) {
        var table = call.table(1);
        var function = call.functionArgument(2);
        for (int slot = table.nextOccupiedSlot(-1); slot >= 0; ) {
            var key = table.keyAt(slot);
            call.push(key); // so that its memory counts if the function removes it
            var result = LuaCalls.callFromHost(call, function, key, table.valueAt(slot));
            call.pop();
            if (result != null) {
                call.push(result);
                return;
            }
            int currentSlot = table.slotOf(key);
            if (currentSlot < 0) {
                throw new LuaError("invalid key to 'next'");
            }
            slot = table.nextOccupiedSlot(currentSlot);
        }
    }

    private static void foreachi(HostCall call) {
        var table = call.table(1);
        int count = table.length();
        var function = call.functionArgument(2);
        for (int i = 1; i <= count; i++) {
            var result = LuaCalls.callFromHost(call, function, Double.valueOf(i), table.get(i));
            if (result != null) {
                call.push(result);
                return;
            }
        }
    }

    private static void maxn(HostCall call) {
        var table = call.table(1);
        double max = 0;
        for (int slot = table.nextOccupiedSlot(-1); slot >= 0; slot = table.nextOccupiedSlot(slot)) {
            call.run().checkpoint();
            if (table.keyAt(slot) instanceof Double key && key > max) {
                max = key;
            }
        }
        call.push(max);
    }

    private static void insert(HostCall call) {
        var table = call.table(1);
        int indexAfterLast = table.length() + 1;
        switch (call.argumentCount()) {
            case 2 -> table.put(call.run(), indexAfterLast, call.at(2));
            case 3 -> {
                int position = call.int32Argument(2);
                for (int i = Math.max(indexAfterLast, position); i > position; i--) {
                    call.run().checkpoint();
                    table.put(call.run(), i, table.get(i - 1));
                }
                table.put(call.run(), position, call.at(3));
            }
            default -> throw call.error("wrong number of arguments to 'insert'");
        }
    }

    private static void remove(HostCall call) {
        var table = call.table(1);
        int lastIndex = table.length();
        int position = call.int32Argument(2, lastIndex);
        if (position < 1 || position > lastIndex) {
            return;
        }
        call.push(table.get(position));
        for (int i = position; i < lastIndex; i++) {
            call.run().checkpoint();
            table.put(call.run(), i, table.get(i + 1));
        }
        table.put(call.run(), lastIndex, null);
    }

    private static void setn(HostCall call) {
        call.table(1);
        throw call.error("'setn' is obsolete");
    }
}
