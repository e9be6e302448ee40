package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.BIT_OFFSET_OUT_OF_RANGE;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Bits;
import io.redpoll.platform.bytes.Numbers;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import java.util.function.LongSupplier;

/// Strings as arrays of whole numbers of any width up to 64 bits.
///
/// A call is read twice: first to check all operations and to find the highest bit that is written, then to run them.
public final class BitFieldCommands implements Family {
    private static final String GET_SYNTAX = "GET encoding offset";

    /// What happens to a number that does not fit.
    private enum Overflow {
        /// Wraps around: the result keeps the lowest bits that fit.
        WRAP,
        /// It becomes the nearest number that fits.
        SAT,
        /// Nothing is written.
        FAIL
    }

    private final LongSupplier stringBytesMax;

    /// @param stringBytesMax the maximum string length, which limits bit offsets: `proto-max-bulk-len`
    public BitFieldCommands(LongSupplier stringBytesMax) {
        this.stringBytesMax = stringBytesMax;
    }

    @Override
    public Group group() {
        return Group.BITMAP;
    }

    final Command bitfield = writes(
                    "bitfield key [" + GET_SYNTAX + "|<[OVERFLOW <WRAP|SAT|FAIL>] "
                            + "<SET encoding offset value:integer|INCRBY encoding offset increment>> ...]",
                    GROWS)
            .does("Reads, sets and increments numbers of any width within a string.")
            .since("3.2.0", "O(1) for each operation")
            .keyAccess(KeyAccess.EXCHANGES)
            .keysFoundBy(BitFieldCommands::findBitfieldKey)
            .by(this::bitfield);

    /// Finds the key of BITFIELD. The key is only read if all operations are GET.
    private static boolean findBitfieldKey(Arguments call, KeyPositions keyPositions) {
        boolean hasWriteOperation = false;
        for (int i = 2; i < call.count(); i++) {
            hasWriteOperation |= call.at(i).is("SET") || call.at(i).is("INCRBY");
        }
        keyPositions.add(1, hasWriteOperation ? KeyAccess.EXCHANGES : KeyAccess.READS);
        return true;
    }

    /// Replies with an array: for GET the number, for SET the old number, for INCRBY the sum; nil if the result did not
    /// fit and OVERFLOW FAIL applies.
    void bitfield(Call call) {
        long writtenEndBit = validateAndFindWriteEndBit(call);
        if (writtenEndBit == 0) {
            runReadOnlyOperations(call);
            return;
        }
        var key = call.at(1);
        StringCommands.requireMemory(call, writtenEndBit >>> 3);
        StringCommands.expectGrowthWork(call, writtenEndBit >>> 3);
        var value = call.bitmaps().beginEdit(key, writtenEndBit);
        int replyStartIndex = call.reply().size();
        int replyCount = 0;
        boolean isChanged = false;
        var overflow = Overflow.WRAP;
        var options = call.optionsFrom(2);
        while (options.next()) {
            if (options.is("OVERFLOW")) {
                overflow = parseOverflow(options.value());
                continue;
            }
            boolean isSet = options.is("SET");
            boolean isIncrement = options.is("INCRBY");
            int signedBitWidth = parseSignedBitWidth(options.value());
            long bitOffset = parseBitOffset(options.value(), signedBitWidth);
            if (isSet || isIncrement) {
                isChanged |= setOrIncrementField(
                        call, value, signedBitWidth, bitOffset, options.nextLong(), isSet, overflow);
            } else {
                call.reply().integer(readField(value, signedBitWidth, bitOffset));
            }
            replyCount++;
        }
        call.bitmaps().endEdit(key, isChanged);
        call.reply().insertArrayHeader(replyStartIndex, replyCount);
    }

    final Command bitfieldRo = reads("bitfield_ro key [" + GET_SYNTAX + " ...]", FAST)
            .does("Reads numbers of any width within a string.")
            .since("6.0.0", "O(1) for each operation")
            .by(this::bitfieldRo);

    /// Replies with an array of numbers.
    void bitfieldRo(Call call) {
        if (validateAndFindWriteEndBit(call) > 0) {
            throw CommandException.error("BITFIELD_RO only supports the GET subcommand");
        }
        runReadOnlyOperations(call);
    }

    /// Checks all operations. Only this pass reads the limit, which CONFIG SET may lower after the first write.
    ///
    /// @return how many bits of the value the writes need; 0 if there are none
    private long validateAndFindWriteEndBit(Call call) {
        long writtenEndBit = 0;
        var options = call.optionsFrom(2);
        while (options.next()) {
            if (options.is("OVERFLOW") && options.hasArgumentsLeft(1)) {
                parseOverflow(options.value());
                continue;
            }
            boolean isWrite = (options.is("SET") || options.is("INCRBY")) && options.hasArgumentsLeft(3);
            if (!isWrite && !(options.is("GET") && options.hasArgumentsLeft(2))) {
                throw SYNTAX;
            }
            int signedBitWidth = parseSignedBitWidth(options.value());
            long bitOffset = BitmapCommands.requireValidOffset(
                    call, parseBitOffset(options.value(), signedBitWidth), stringBytesMax);
            if (isWrite) {
                writtenEndBit = Math.max(writtenEndBit, bitOffset + Math.abs(signedBitWidth));
                options.nextLong();
            }
        }
        return writtenEndBit;
    }

    /// Runs a call that only reads. Its arguments have been checked.
    private void runReadOnlyOperations(Call call) {
        var value = call.strings().get(call.at(1));
        int replyStartIndex = call.reply().size();
        int replyCount = 0;
        var options = call.optionsFrom(2);
        while (options.next()) {
            if (options.is("OVERFLOW")) {
                options.value();
                continue;
            }
            int signedBitWidth = parseSignedBitWidth(options.value());
            long bitOffset = parseBitOffset(options.value(), signedBitWidth);
            call.reply().integer(value == null ? 0 : readField(value, signedBitWidth, bitOffset));
            replyCount++;
        }
        call.reply().insertArrayHeader(replyStartIndex, replyCount);
    }

    /// Runs one SET or INCRBY and writes its reply.
    ///
    /// @return whether a bit has changed
    private static boolean setOrIncrementField(
            Call call,
            Slice value,
            int signedBitWidth,
            long bitOffset,
            long operand,
            boolean isSet,
            Overflow overflow) {
        long oldValue = readField(value, signedBitWidth, bitOffset);
        // SET does not depend on the former value.
        long addendBase = isSet ? 0 : oldValue;
        long sum = addendBase + operand;
        int overflowDirection = overflowDirection(addendBase, operand, sum, signedBitWidth, isSet);
        if (overflowDirection != 0 && overflow == Overflow.FAIL) {
            call.reply().nil();
            return false;
        }
        long newValue = applyOverflowPolicy(sum, overflowDirection, signedBitWidth, overflow);
        Bits.putField(value.address(), bitOffset, Math.abs(signedBitWidth), newValue);
        call.reply().integer(isSet ? oldValue : newValue);
        return newValue != oldValue;
    }

    /// Checks for overflow: returns 1 if the exact sum is too large for the type, -1 if it is too small, otherwise 0.
    private static int overflowDirection(long base, long operand, long sum, int signedBitWidth, boolean isSet) {
        if (((base ^ sum) & (operand ^ sum)) < 0) {
            return operand > 0 ? 1 : -1;
        }
        if (sum > maxValueOf(signedBitWidth)) {
            return 1;
        }
        if (sum < minValueOf(signedBitWidth)) {
            // As in Redis: for an unsigned field, SET treats a negative number as a large one (bitops.c,
            // bitfieldGeneric).
            return isSet && signedBitWidth > 0 ? 1 : -1;
        }
        return 0;
    }

    private static long applyOverflowPolicy(long sum, int overflowDirection, int signedBitWidth, Overflow overflow) {
        if (overflowDirection == 0) {
            return sum;
        }
        if (overflow == Overflow.SAT) {
            return overflowDirection > 0 ? maxValueOf(signedBitWidth) : minValueOf(signedBitWidth);
        }
        int unusedBits = 64 - Math.abs(signedBitWidth);
        return signedBitWidth < 0 ? sum << unusedBits >> unusedBits : sum << unusedBits >>> unusedBits;
    }

    private static long maxValueOf(int signedBitWidth) {
        return signedBitWidth < 0 ? Long.MAX_VALUE >> (64 + signedBitWidth) : Long.MAX_VALUE >> (63 - signedBitWidth);
    }

    private static long minValueOf(int signedBitWidth) {
        return signedBitWidth < 0 ? Long.MIN_VALUE >> (64 + signedBitWidth) : 0;
    }

    private static long readField(Slice value, int signedBitWidth, long bitOffset) {
        int bits = Math.abs(signedBitWidth);
        long field = Bits.getField(value.address(), value.length(), bitOffset, bits);
        return signedBitWidth < 0 ? field << (64 - bits) >> (64 - bits) : field;
    }

    /// Parses a type such as `u8` or `i16`. Returns its number of bits, negated if the type is signed.
    private static int parseSignedBitWidth(Slice text) {
        boolean isSigned = text.length() > 0 && text.at(0) == 'i';
        if (isSigned || (text.length() > 0 && text.at(0) == 'u')) {
            long address = text.address() + 1;
            int length = text.length() - 1;
            long bits = Numbers.isLong(address, length) ? Numbers.toLong(address, length) : 0;
            if (bits > 0 && bits <= (isSigned ? 64 : 63)) {
                return (int) (isSigned ? -bits : bits);
            }
        }
        throw CommandException.INVALID_BITFIELD_TYPE;
    }

    /// Parses an offset and returns it in bits. An offset that begins with `#` is multiplied by the width of the type.
    private static long parseBitOffset(Slice text, int signedBitWidth) {
        int hashPrefixLength = text.length() > 0 && text.at(0) == '#' ? 1 : 0;
        long address = text.address() + hashPrefixLength;
        int length = text.length() - hashPrefixLength;
        if (!Numbers.isLong(address, length)) {
            throw BIT_OFFSET_OUT_OF_RANGE;
        }
        long number = Numbers.toLong(address, length);
        if (hashPrefixLength == 1 && Math.multiplyHigh(number, Math.abs(signedBitWidth)) != 0) {
            throw BIT_OFFSET_OUT_OF_RANGE;
        }
        return hashPrefixLength == 1 ? number * Math.abs(signedBitWidth) : number;
    }

    private static Overflow parseOverflow(Slice word) {
        if (word.is("WRAP")) {
            return Overflow.WRAP;
        }
        if (word.is("SAT")) {
            return Overflow.SAT;
        }
        if (word.is("FAIL")) {
            return Overflow.FAIL;
        }
        throw CommandException.error("Invalid OVERFLOW type specified");
    }
}
