package io.redpoll.node.scripting;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.lua.HostCall;
import io.redpoll.lua.LuaNumbers;
import io.redpoll.lua.LuaString;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.process.MemoryReservation;
import io.redpoll.proto.resp.RespWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// The buffer for the arguments of a command that a script calls. Used by one thread.
final class CommandArguments {
    /// Arrays for more arguments are charged to the script, and are not kept for the next command.
    private static final int RETAINED_ARGUMENTS_MAX = 8192;

    /// The heap memory of a slice and its offset.
    private static final int HEAP_BYTES_PER_ARGUMENT = 40;

    private final RespWriter buffer = new RespWriter(ByteBufAllocator.DEFAULT);
    private final MemoryReservation reservation = new MemoryReservation(MemoryCeiling.PROCESS);
    private Slice[] slices = new Slice[16];
    private int[] offsets = new int[16];

    CommandArguments() {
        buffer.setGrowthCheck(bytes -> {
            if (bytes > Slice.VALUE_BYTES_MAX) {
                throw CommandException.ARGUMENT_TOO_LONG;
            }
            if (!reservation.releaseAndTryReserve(bytes)) {
                throw CommandException.NEEDS_TOO_MUCH_MEMORY;
            }
        });
        Arrays.setAll(slices, _ -> new Slice());
    }

    /// Copies the arguments into the buffer, and points [#slices()] at them. Call [#clear()] after using them.
    ///
    /// @return false if an argument is neither a string nor a number
    /// @throws CommandException if the arguments together are too long
    boolean tryCopyFrom(HostCall call) {
        int count = call.argumentCount();
        if (count >= RETAINED_ARGUMENTS_MAX) {
            call.run().chargeAndHold((long) HEAP_BYTES_PER_ARGUMENT * count);
        }
        ensureCapacity(count + 1);
        for (int i = 0; i < count; i++) {
            offsets[i] = buffer.size();
            switch (call.at(i + 1)) {
                case LuaString string -> buffer.rawBytes(string.bytes());
                case Double number -> buffer.rawBytes(formatNumber(number).getBytes(StandardCharsets.US_ASCII));
                case null, default -> {
                    return false;
                }
            }
        }
        reservation.close();
        offsets[count] = buffer.size();
        for (int i = 0; i < count; i++) {
            slices[i].point(buffer.address() + offsets[i], offsets[i + 1] - offsets[i]);
        }
        return true;
    }

    /// One slice for each argument, valid until [#clear()]. The array may be longer.
    Slice[] slices() {
        return slices;
    }

    void clear() {
        reservation.close();
        buffer.clear();
        if (slices.length > RETAINED_ARGUMENTS_MAX) {
            Arrays.fill(
                    slices,
                    RETAINED_ARGUMENTS_MAX,
                    slices.length,
                    slices[0]); // the last call still refers to this array
            slices = Arrays.copyOf(slices, RETAINED_ARGUMENTS_MAX);
            offsets = Arrays.copyOf(offsets, RETAINED_ARGUMENTS_MAX);
        }
    }

    private void ensureCapacity(int count) {
        if (count <= slices.length) {
            return;
        }
        int old = slices.length;
        int capacity = Math.max(count, Math.min(old * 2, RETAINED_ARGUMENTS_MAX));
        slices = Arrays.copyOf(slices, capacity);
        offsets = Arrays.copyOf(offsets, capacity);
        for (int i = old; i < capacity; i++) {
            slices[i] = new Slice();
        }
    }

    /// Formats a number like C: whole numbers without a point, others with 17 digits.
    private static String formatNumber(double number) {
        long whole = (long) number;
        return whole == number ? Long.toString(whole) : LuaNumbers.format(number, 17);
    }
}
