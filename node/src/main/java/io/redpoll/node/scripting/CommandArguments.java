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

    private final RespWriter argumentBytes = new RespWriter(ByteBufAllocator.DEFAULT);
    private final MemoryReservation memoryReservation = new MemoryReservation(MemoryCeiling.PROCESS);
    private Slice[] argumentSlices = new Slice[16];
    private int[] argumentOffsets = new int[16];

    CommandArguments() {
        argumentBytes.setGrowthCheck(bytes -> {
            if (bytes > Slice.VALUE_BYTES_MAX) {
                throw CommandException.ARGUMENT_TOO_LONG;
            }
            if (!memoryReservation.releaseAndTryReserve(bytes)) {
                throw CommandException.NEEDS_TOO_MUCH_MEMORY;
            }
        });
        Arrays.setAll(argumentSlices, _ -> new Slice());
    }

    /// Copies the arguments into the buffer, and points [#argumentSlices()] at them. Call [#clear()] after using
    /// them.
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
            argumentOffsets[i] = argumentBytes.size();
            switch (call.at(i + 1)) {
                case LuaString string -> argumentBytes.rawBytes(string.bytes());
                case Double number -> writeNumber(number);
                case null, default -> {
                    return false;
                }
            }
        }
        memoryReservation.close();
        argumentOffsets[count] = argumentBytes.size();
        for (int i = 0; i < count; i++) {
            argumentSlices[i].point(
                    argumentBytes.address() + argumentOffsets[i], argumentOffsets[i + 1] - argumentOffsets[i]);
        }
        return true;
    }

    /// One slice for each argument, valid until [#clear()]. The array may be longer.
    Slice[] argumentSlices() {
        return argumentSlices;
    }

    void clear() {
        memoryReservation.close();
        argumentBytes.clear();
        if (argumentSlices.length > RETAINED_ARGUMENTS_MAX) {
            Arrays.fill(
                    argumentSlices,
                    RETAINED_ARGUMENTS_MAX,
                    argumentSlices.length,
                    argumentSlices[0]); // the last call still refers to this array
            argumentSlices = Arrays.copyOf(argumentSlices, RETAINED_ARGUMENTS_MAX);
            argumentOffsets = Arrays.copyOf(argumentOffsets, RETAINED_ARGUMENTS_MAX);
        }
    }

    private void ensureCapacity(int count) {
        if (count <= argumentSlices.length) {
            return;
        }
        int oldCapacity = argumentSlices.length;
        int capacity = Math.max(count, Math.min(oldCapacity * 2, RETAINED_ARGUMENTS_MAX));
        argumentSlices = Arrays.copyOf(argumentSlices, capacity);
        argumentOffsets = Arrays.copyOf(argumentOffsets, capacity);
        for (int i = oldCapacity; i < capacity; i++) {
            argumentSlices[i] = new Slice();
        }
    }

    /// Writes whole numbers without a point, and others in their shortest exact form.
    private void writeNumber(double number) {
        long whole = (long) number;
        if (whole == number && Math.abs(number) <= 0x1p62) {
            argumentBytes.rawBytes(Long.toString(whole).getBytes(StandardCharsets.US_ASCII));
        } else if (Double.isNaN(number)) {
            argumentBytes.rawBytes(LuaNumbers.format(number, 17).getBytes(StandardCharsets.US_ASCII));
        } else {
            argumentBytes.rawNumber(number);
        }
    }
}
