package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.redpoll.node.dispatch.ModelNode;
import io.redpoll.node.rdb.Lzf;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.io.ByteArrayOutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/// Small payloads for RESTORE that expand to much more than their size, and payloads with empty collections.
class ExpandingDumpTest {
    private static final String BAD_DATA = "-ERR Bad data format";

    private static final int ENTRIES = 200_000;

    /// The heap that RESTORE may use: less than an object for each entry.
    private static final long HEAP_BYTES_MAX = 3 << 20;

    private static final String EMPTY_LISTPACK = "07 07000000 0000 ff";
    private static final String EMPTY_ZIPLIST = "0b 0b000000 0a000000 0000 ff";

    private static byte[] hex(String text) {
        return HexFormat.of().parseHex(text.replace(" ", ""));
    }

    private static byte[] joined(byte[]... parts) {
        var all = new ByteArrayOutputStream();
        for (var part : parts) {
            all.writeBytes(part);
        }
        return all.toByteArray();
    }

    private static byte[] repeated(String entry, int times) {
        var one = hex(entry);
        var all = new byte[one.length * times];
        for (int i = 0; i < all.length; i++) {
            all[i] = one[i % one.length];
        }
        return all;
    }

    /// Joins the parts into a payload with RDB version 10 and no checksum.
    private static byte[] payload(byte[]... parts) {
        return joined(joined(parts), hex("0a00 0000000000000000"));
    }

    private static byte[] compressed(byte[] bytes) {
        try (var arena = Arena.ofConfined()) {
            long from = arena.allocate(bytes.length).address();
            var to = arena.allocate(bytes.length);
            Memory.copy(bytes, 0, from, bytes.length);
            int length = new Lzf().compress(from, bytes.length, to.address(), bytes.length);
            return joined(header(length, bytes.length), to.asSlice(0, length).toArray(ValueLayout.JAVA_BYTE));
        }
    }

    /// The header of a compressed string.
    private static byte[] header(int packed, int length) {
        return ByteBuffer.allocate(11)
                .put((byte) 0xc3)
                .put((byte) 0x80)
                .putInt(packed)
                .put((byte) 0x80)
                .putInt(length)
                .array();
    }

    private static byte[] listpack(byte[]... entries) {
        var content = joined(entries);
        var header = ByteBuffer.allocate(6).order(ByteOrder.LITTLE_ENDIAN);
        header.putInt(content.length + 7).putShort((short) -1);
        return compressed(joined(header.array(), content, hex("ff")));
    }

    private static byte[] ziplist(byte[] entries) {
        var header = ByteBuffer.allocate(10).order(ByteOrder.LITTLE_ENDIAN);
        header.putInt(entries.length + 11).putInt(10).putShort((short) -1);
        return compressed(joined(header.array(), entries, hex("ff")));
    }

    private static void restores(ModelNode node, String type, byte[] payload) {
        var bean = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        assertTrue(payload.length < ENTRIES / 10, payload.length + " bytes are no small payload");
        long before = bean.getCurrentThreadAllocatedBytes();
        assertEquals("+OK", node.ask("RESTORE", "k", "0", payload));
        long allocated = bean.getCurrentThreadAllocatedBytes() - before;
        assertTrue(allocated < HEAP_BYTES_MAX, () -> type + ": " + allocated + " bytes of heap");
        assertEquals("+" + type, node.ask("TYPE", "k"));
        assertEquals(":1", node.ask("DEL", "k"));
    }

    @Test
    @Rotates
    void packedElementsTakeNoHeap() {
        try (var node = new ModelNode()) {
            var numbers = repeated("01 01", ENTRIES);
            restores(node, "list", payload(hex("12 01 02"), listpack(numbers)));
            restores(node, "set", payload(hex("14"), listpack(numbers)));
            restores(node, "hash", payload(hex("10"), listpack(numbers)));
            restores(node, "zset", payload(hex("11"), listpack(numbers)));
            restores(node, "list", payload(hex("0a"), ziplist(repeated("02 f2", ENTRIES))));
            restores(node, "list", payload(hex("0e 01"), ziplist(repeated("02 f2", ENTRIES))));
            restores(node, "hash", payload(hex("0d"), ziplist(repeated("02 f2", ENTRIES))));
            restores(
                    node,
                    "hash",
                    payload(hex("09"), compressed(joined(hex("fe"), repeated("0000 00", ENTRIES), hex("ff")))));
        }
    }

    /// In a packed set, each repetition would take as long as parsing all scores.
    @Test
    void duplicateMemberConvertsASortedSetToSkiplist() {
        try (var node = new ModelNode()) {
            assertEquals("+OK", node.ask("RESTORE", "k", "0", payload(hex("11"), listpack(repeated("01 01", 400)))));

            assertEquals(":1", node.ask("ZCARD", "k"));
            assertEquals("$skiplist", node.ask("OBJECT", "ENCODING", "k"));
        }
    }

    private static byte[] streamWithManyFields() {
        var names = ByteBuffer.allocate(6).order(ByteOrder.LITTLE_ENDIAN);
        names.put((byte) 0xf3).putInt(ENTRIES / 2).put((byte) 5);
        var half = repeated("01 01", ENTRIES / 2);
        var master = joined(hex("0101 0001"), names.array(), half, hex("0001"));
        var entry = joined(hex("0201 0001 0001"), half, hex("0001"));
        // One chunk with the id 1-1. After it come the number of entries (1), the last id, and the number of groups
        // (0).
        var chunk = joined(hex("0f 01 10 0000000000000001 0000000000000001"), listpack(master, entry));
        return payload(chunk, hex("01 0101 00"));
    }

    @Test
    void fieldsOfAStreamTakeNoHeap() {
        try (var node = new ModelNode()) {
            restores(node, "stream", streamWithManyFields());
        }
    }

    @Test
    void streamEntryIsRefusedIfItsReplayWouldNotFitInTheHeap() {
        var others = HeapBudget.COMMANDS.openAccount();
        others.forceCharge(others.bytesMax() - ENTRIES);
        try (var node = new ModelNode()) {
            var reply = node.ask("RESTORE", "k", "0", streamWithManyFields());
            assertTrue(reply.startsWith("-OOM"), reply);
        } finally {
            others.release(others.usedBytes());
        }
    }

    @Test
    void aStringLongerThanAnyValueIsRefused() {
        try (var node = new ModelNode()) {
            node.ask("SET", "k", "v");
            for (int length : new int[] {Integer.MAX_VALUE, Slice.VALUE_BYTES_MAX + 1, -1}) {
                var string = payload(hex("00"), header(4, length), hex("00 61 e0 ff"));
                assertEquals(BAD_DATA, node.ask("RESTORE", "k", "0", string, "REPLACE"));
            }
            assertEquals("$v", node.ask("GET", "k"));
        }
    }

    @Test
    void aValueThatIsLargerThanMaxmemoryIsRefused() {
        try (var node = new ModelNode("--maxmemory", "20mb")) {
            var string = payload(hex("00"), compressed(repeated("61", 30_000_000)));
            assertEquals(
                    "-OOM command not allowed when used memory > 'maxmemory'.", node.ask("RESTORE", "k", "0", string));
            assertEquals(":0", node.ask("EXISTS", "k"));
        }
    }

    /// Closing the node checks that its journal leads to the same data.
    @Test
    void anEmptyCollectionIsRefusedAndReplacesNothing() {
        try (var node = new ModelNode()) {
            node.ask("SET", "k", "v");
            for (var empty : new String[] {
                "01 00",
                "02 00",
                "03 00",
                "04 00",
                "05 00",
                "09 02 00ff",
                "0a" + EMPTY_ZIPLIST,
                "0b 08 02000000 00000000",
                "0c" + EMPTY_ZIPLIST,
                "0d" + EMPTY_ZIPLIST,
                "0e 00",
                "0e 01" + EMPTY_ZIPLIST,
                "0e 02" + EMPTY_ZIPLIST + EMPTY_ZIPLIST,
                "10" + EMPTY_LISTPACK,
                "11" + EMPTY_LISTPACK,
                "12 00",
                "12 01 02" + EMPTY_LISTPACK,
                "14" + EMPTY_LISTPACK,
                "16 00",
                "18 0000000000000000 00",
                "19 0000000000000000" + EMPTY_LISTPACK
            }) {
                assertEquals(BAD_DATA, node.ask("RESTORE", "k", "0", payload(hex(empty)), "REPLACE"), empty);
                assertEquals("$v", node.ask("GET", "k"), empty);
            }
            var half = "12 02 02" + EMPTY_LISTPACK + "02 0a 0a000000 0100 816102 ff";
            assertEquals("+OK", node.ask("RESTORE", "k", "0", payload(hex(half)), "REPLACE"));
            assertEquals("[$a]", node.ask("LRANGE", "k", 0, -1));
        }
    }

    @Test
    void alreadyExpiredPayloadReplacesTheKeyAndIsJournalled() {
        try (var node = new ModelNode()) {
            node.ask("SET", "k", "v");
            var string = payload(hex("00 01 61"));
            assertEquals("+OK", node.ask("RESTORE", "k", "1", string, "REPLACE", "ABSTTL"));
            assertEquals(":0", node.ask("EXISTS", "k"));
        }
    }

    @Test
    @Needs(TIME)
    void overheadOfElementsCountsTowardsMaxmemory() {
        try (var node = new ModelNode("--maxmemory", "20mb")) {
            var reply = node.ask("RESTORE", "k", "0", payload(hex("11"), listpack(repeated("01 01", 4_000_000))));
            assertTrue(reply.startsWith("-OOM"), reply);
        }
    }
}
