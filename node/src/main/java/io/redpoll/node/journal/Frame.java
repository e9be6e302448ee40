package io.redpoll.node.journal;

import io.redpoll.platform.bytes.Memory;
import io.redpoll.proto.cluster.Epochs;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/// The format of a record in memory and on its way to replicas. Little-endian, aligned to 8 bytes.
///
/// ```text
///  0        4      6    7       8
/// +--------+------+----+-------+-----------------+---------+
/// | length | slot | db | flags | payload         | 0 to 7  |
/// |        |      |    |       | (length bytes)  | zeros   |
/// +--------+------+----+-------+-----------------+---------+
/// ```
///
/// `length` is written last: while it is 0 the frame is reserved, not published. Hence no payload is empty. The size of
/// a frame follows from the length of its payload alone, so that positions can be computed from a file that contains
/// only payloads.
public final class Frame {
    public static final int HEADER_BYTES = 8;

    /// The largest payload: a frame's size must fit an int.
    public static final int PAYLOAD_BYTES_MAX = Integer.MAX_VALUE - 15;

    /// The highest database in a header. A record for a higher one is a transaction that begins with SELECT.
    public static final int DB_MAX = 0xff;

    /// The slot of a record that does not belong to exactly one: it has several keys, or none.
    public static final int NO_SLOT = 0xffff;

    /// The payload is several commands, to be applied as a unit.
    public static final int FLAG_TRANSACTION = 1;

    /// The payload is the 8 bytes of an epoch's number, then the coordinator's name in UTF-8.
    public static final int FLAG_EPOCH_START = 2;

    /// The payload means nothing; it only moves the position.
    public static final int FLAG_NOOP = 4;

    private static final MemorySegment ALL_MEMORY = MemorySegment.NULL.reinterpret(Long.MAX_VALUE);
    private static final VarHandle PAYLOAD_LENGTH_HANDLE =
            ValueLayout.JAVA_INT.withOrder(ByteOrder.LITTLE_ENDIAN).varHandle().withInvokeExactBehavior();

    private Frame() {}

    /// The size of a frame whose payload has `payloadBytes` bytes, including header and padding.
    public static int frameBytesForPayload(int payloadBytes) {
        return (HEADER_BYTES + payloadBytes + 7) & ~7;
    }

    /// The payload's length; 0 while the frame is not published.
    public static int payloadLength(long frameAddress) {
        return (int) PAYLOAD_LENGTH_HANDLE.getAcquire(ALL_MEMORY, frameAddress);
    }

    /// Bytes from this frame to the next.
    public static int totalBytes(long frameAddress) {
        return frameBytesForPayload(payloadLength(frameAddress));
    }

    /// The record's hash slot: 0–16383, or [#NO_SLOT].
    public static int slot(long frameAddress) {
        return Memory.getShort(frameAddress + 4) & 0xffff;
    }

    public static int db(long frameAddress) {
        return Memory.getByte(frameAddress + 6) & 0xff;
    }

    public static int flags(long frameAddress) {
        return Memory.getByte(frameAddress + 7) & 0xff;
    }

    /// Address of the payload.
    public static long payloadAddress(long frameAddress) {
        return frameAddress + HEADER_BYTES;
    }

    static void writeHeader(long frameAddress, int db, int slot, int flags) {
        assert db <= DB_MAX;
        Memory.putInt(frameAddress + 4, (slot & 0xffff) | (db << 16) | (flags << 24));
    }

    /// Makes the frame visible to readers by writing its length. The rest of the frame must already be written. Pairs
    /// with the acquire in [#payloadLength(long)].
    static void publishToReaders(long frameAddress, int payloadBytes) {
        PAYLOAD_LENGTH_HANDLE.setRelease(ALL_MEMORY, frameAddress, payloadBytes);
    }

    /// Checks the structure of frames from a peer, so that they can be read safely.
    ///
    /// @throws IllegalArgumentException if the bytes are not whole frames
    public static void requireWholeFrames(long address, long length) {
        long offset = 0;
        while (offset < length) {
            int payloadBytes = length - offset < HEADER_BYTES ? 0 : payloadLength(address + offset);
            if (payloadBytes <= 0
                    || payloadBytes > length - offset
                    || frameBytesForPayload(payloadBytes) > length - offset) {
                throw new IllegalArgumentException("no complete frame at byte %d of %d".formatted(offset, length));
            }
            if ((flags(address + offset) & FLAG_EPOCH_START) != 0 && !hasValidEpoch(address + offset)) {
                throw new IllegalArgumentException("no epoch in the frame at byte %d".formatted(offset));
            }
            offset += frameBytesForPayload(payloadBytes);
        }
    }

    private static boolean hasValidEpoch(long frameAddress) {
        int nameBytes = payloadLength(frameAddress) - Long.BYTES;
        if (nameBytes < 0 || nameBytes > EpochTable.COORDINATOR_NAME_BYTES_MAX) {
            return false;
        }
        var start = parseEpochStart(frameAddress, 0);
        return EpochTable.isStorable(start.epoch(), start.coordinator()) && Epochs.isPlausible(start.epoch());
    }

    /// Parses an EPOCH frame.
    static EpochTable.Start parseEpochStart(long frameAddress, long position) {
        long payloadAddress = payloadAddress(frameAddress);
        var coordinatorName = new byte[payloadLength(frameAddress) - Long.BYTES];
        Memory.copy(payloadAddress + Long.BYTES, coordinatorName, 0, coordinatorName.length);
        return new EpochTable.Start(
                Memory.getLong(payloadAddress), position, new String(coordinatorName, StandardCharsets.UTF_8));
    }
}
