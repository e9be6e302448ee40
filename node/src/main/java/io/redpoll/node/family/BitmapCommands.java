package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.BIT_OFFSET_OUT_OF_RANGE;
import static io.redpoll.node.error.CommandException.BIT_OUT_OF_RANGE;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.BitOperation;
import io.redpoll.node.store.Bits;
import io.redpoll.platform.bytes.Slice;
import java.util.function.LongSupplier;

/// Strings as arrays of bits, the highest bit of each byte first. BITFIELD is in [BitFieldCommands].
public final class BitmapCommands implements Family {
    private static final int BYTES_PER_WORK_STEP = 1000;

    private static final String UNIT_SYNTAX = "[BYTE|BIT]";

    private static final BitOperation[] OPERATIONS = BitOperation.values();

    private final LongSupplier stringBytesMax;

    /// @param stringBytesMax the maximum string length, which limits bit offsets: `proto-max-bulk-len`
    public BitmapCommands(LongSupplier stringBytesMax) {
        this.stringBytesMax = stringBytesMax;
    }

    @Override
    public Group group() {
        return Group.BITMAP;
    }

    final Command setbit = writes("setbit key offset value:integer", GROWS)
            .does("Sets a bit of a string, which is made longer if necessary.")
            .since("2.2.0", "O(1)")
            .keyAccess(KeyAccess.EXCHANGES)
            .by(this::setbit);

    /// Replies with the former bit.
    void setbit(Call call) {
        long bitOffset = parseBitOffset(call);
        var bit = call.at(3);
        if (!bit.isLong() || (bit.toLong() & ~1) != 0) {
            throw BIT_OUT_OF_RANGE;
        }
        StringCommands.requireMemory(call, bitOffset >>> 3);
        StringCommands.expectGrowthWork(call, bitOffset >>> 3);
        call.reply().integer(call.bitmaps().setBit(call.at(1), bitOffset, (int) bit.toLong()));
    }

    final Command getbit = reads("getbit key offset", FAST)
            .does("Returns a bit of a string.")
            .since("2.2.0", "O(1)")
            .by(this::getbit);

    /// Replies with the bit; 0 after the end of the string, and if there is no key.
    void getbit(Call call) {
        long bitOffset = parseBitOffset(call);
        var value = call.strings().get(call.at(1));
        if (value == null || bitOffset >>> 3 >= value.length()) {
            call.reply().integer(0);
        } else {
            call.reply().integer(Bits.get(value.address(), bitOffset));
        }
    }

    private long parseBitOffset(Call call) {
        var text = call.at(2);
        if (!text.isLong()) {
            throw BIT_OFFSET_OUT_OF_RANGE;
        }
        return requireValidOffset(call, text.toLong(), stringBytesMax);
    }

    /// Checks the position of a bit within a string of at most `bytesMax` bytes.
    static long requireValidOffset(Call call, long bitOffset, LongSupplier bytesMax) {
        if (bitOffset < 0
                || bitOffset >>> 3 >= (call.isReplicatedOrReplayed() ? Slice.VALUE_BYTES_MAX : bytesMax.getAsLong())) {
            throw BIT_OFFSET_OUT_OF_RANGE;
        }
        return bitOffset;
    }

    final Command bitcount = reads("bitcount key [start [end " + UNIT_SYNTAX + "]]")
            .does("Counts the bits that are 1 in a string or a part of it.")
            .since("2.6.0", "O(N) where N is the length of the part")
            .by(this::bitcount);

    /// Replies with the count; 0 if there is no key. As in Valkey 9, the end is optional and defaults to the string's
    /// end.
    void bitcount(Call call) {
        if (call.count() > 5 || (call.count() == 3 && call.dialect().has(Behavior.BITCOUNT_REQUIRES_END))) {
            throw SYNTAX;
        }
        long start = call.count() > 2 ? call.longAt(2) : 0;
        long end = call.count() > 3 ? call.longAt(3) : -1;
        int bitsPerUnit = parseBitsPerUnit(call, 4);
        var value = call.strings().get(call.at(1));
        if (value == null || (start < 0 && end < 0 && start > end)) {
            call.reply().integer(0);
            return;
        }
        expectWorkForBytes(call, value.length());
        long lengthInUnits = value.length() * 8L / bitsPerUnit;
        call.reply()
                .integer(Bits.countSetBits(
                        value.address(),
                        normalizeStart(start, lengthInUnits) * bitsPerUnit,
                        (normalizeEnd(end, lengthInUnits) + 1) * bitsPerUnit));
    }

    final Command bitpos = reads("bitpos key bit:integer [start [end " + UNIT_SYNTAX + "]]")
            .does("Finds the first bit that is 1, or 0, in a string or a part of it.")
            .since("2.8.7", "O(N) where N is the length of the part")
            .by(this::bitpos);

    /// Replies with the position from the beginning of the string, or -1. If no end is given, zeros are assumed to
    /// follow the string.
    void bitpos(Call call) {
        long wantedBit = call.longAt(2);
        if (wantedBit != 0 && wantedBit != 1) {
            throw CommandException.error("The bit argument must be 1 or 0.");
        }
        int bit = (int) wantedBit;
        if (call.count() > 6) {
            throw SYNTAX;
        }
        long start = call.count() > 3 ? call.longAt(3) : 0;
        int bitsPerUnit = parseBitsPerUnit(call, 5);
        boolean isEndGiven = call.count() > 4;
        long end = isEndGiven ? call.longAt(4) : -1;
        var value = call.strings().get(call.at(1));
        if (value == null) {
            call.reply().integer(bit == 0 ? 0 : -1);
            return;
        }
        expectWorkForBytes(call, value.length());
        long lengthInUnits = value.length() * 8L / bitsPerUnit;
        long firstUnit = normalizeStart(start, lengthInUnits);
        long lastUnit = normalizeEnd(end, lengthInUnits);
        long foundBitIndex =
                Bits.indexOfFirst(value.address(), bit, firstUnit * bitsPerUnit, (lastUnit + 1) * bitsPerUnit);
        boolean isPastEnd = foundBitIndex < 0 && bit == 0 && !isEndGiven && firstUnit <= lastUnit;
        call.reply().integer(isPastEnd ? lengthInUnits * bitsPerUnit : foundBitIndex);
    }

    private static void expectWorkForBytes(Call call, long bytes) {
        call.expectWork(bytes / BYTES_PER_WORK_STEP);
    }

    /// Parses BYTE or BIT at `index`, and returns the size of that unit in bits; 8 if the argument is missing.
    private static int parseBitsPerUnit(Call call, int index) {
        if (call.count() <= index || call.at(index).is("BYTE")) {
            return 8;
        }
        if (call.at(index).is("BIT")) {
            return 1;
        }
        throw SYNTAX;
    }

    /// Converts the start of a range, which counts from the end if it is negative, to a position from 0 to
    /// `lengthInUnits`.
    private static long normalizeStart(long start, long lengthInUnits) {
        return Math.clamp(start < 0 ? start + lengthInUnits : start, 0, lengthInUnits);
    }

    private static long normalizeEnd(long end, long lengthInUnits) {
        return Math.min(lengthInUnits - 1, Math.max(0, end < 0 ? end + lengthInUnits : end));
    }

    final Command bitop = writes("bitop AND|OR|XOR|NOT|DIFF|DIFF1|ANDOR|ONE destkey:key key [key ...]", GROWS)
            .does("Combines the bits of several strings, and stores the result.")
            .since("2.6.0", "O(N) where N is the length of all strings")
            .keyAccess(KeyAccess.REPLACES, KeyAccess.READS)
            .by(this::bitop);

    /// Replies with the length of the result, which is that of the longest string. Shorter strings are padded with
    /// zeros. If the length is 0, the destination key is deleted.
    void bitop(Call call) {
        var operation = parseOperation(call.at(1));
        int sourceCount = call.count() - 3;
        if (operation == BitOperation.NOT && sourceCount != 1) {
            throw CommandException.error("BITOP NOT must be called with a single source key.");
        }
        if (sourceCount < operation.sourceKeyCountMin()) {
            throw CommandException.error("BITOP " + operation + " must be called with at least two source keys.");
        }
        var bitmaps = call.bitmaps();
        bitmaps.clearSources();
        for (int i = 3; i < call.count(); i++) {
            bitmaps.addSource(call.at(i));
        }
        expectWorkForBytes(call, 3L * bitmaps.totalSourceBytes()); // all strings are read, and the result is written
        call.reply().integer(bitmaps.combineSourcesInto(operation, call.at(2)));
    }

    private static BitOperation parseOperation(Slice word) {
        for (var operation : OPERATIONS) {
            if (word.is(operation.name())) {
                return operation;
            }
        }
        throw SYNTAX;
    }
}
