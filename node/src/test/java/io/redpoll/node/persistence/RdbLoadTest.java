package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.netty.buffer.ByteBufUtil;
import io.redpoll.node.config.EvictionPolicy;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.rdb.Crc64;
import io.redpoll.node.rdb.LoadProgress;
import io.redpoll.node.rdb.RdbLoad;
import io.redpoll.node.server.LogWatch;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Strings;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.testing.Seed;
import io.redpoll.testing.Tier;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Files that are damaged or come from other servers, byte by byte.
@Tag("slow")
class RdbLoadTest {
    private static final Slab SLAB = new Slab(1L << 34);
    private static final long NOW_MS = 1_800_000_000_000L;
    private static final int FLIPS = Tier.current().pick(80, 80, 250);
    private static final int FLIPS_OF_A_SUM = Tier.current().pick(80, 80, 15_000);

    /// The memory that loading an invalid file may use regardless of the file's size.
    private static final long FIXED_BYTES = 4 << 20;

    private static final Logger LOG = Logger.getLogger(RdbLoad.class.getName());

    private final long before = SLAB.exactUsedBytes();
    private final Keyspace keyspace = newKeyspace();

    private static Keyspace newKeyspace() {
        return new Keyspace(new KeyspaceConfig(), SLAB, () -> NOW_MS);
    }

    /// Otherwise each of hundreds of loads would log which server has written the file.
    @BeforeAll
    static void quiet() {
        LOG.setLevel(Level.OFF);
    }

    @AfterAll
    static void loud() {
        LOG.setLevel(null);
    }

    @AfterEach
    void assertNothingLeaks() {
        keyspace.close();
        assertEquals(before, SLAB.exactUsedBytes(), "leaked");
    }

    @Test
    void everyTruncationIsDetected() {
        var whole = file();
        for (int length = 9; length < whole.length; length += length < whole.length - 60 ? 61 : 1) {
            var cut = Arrays.copyOf(whole, length);
            var error = assertThrows(IOException.class, () -> load(cut, true), "cut to " + length + " bytes");
            assertTrue(Objects.requireNonNull(error.getMessage()).contains(" byte "), error.getMessage());
        }
    }

    @Test
    void everyFlippedBitIsDetected() throws IOException {
        var random = new SplittableRandom(Seed.get());
        var whole = file();
        var bean = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        load(whole, true);
        long began = bean.getCurrentThreadAllocatedBytes();
        load(whole, true);
        long allowed = bean.getCurrentThreadAllocatedBytes() - began + 4L * whole.length + FIXED_BYTES;
        for (int i = 0; i < FLIPS_OF_A_SUM; i++) {
            var flipped = flip(whole, random);
            long before = bean.getCurrentThreadAllocatedBytes();
            var error = assertThrows(IOException.class, () -> load(flipped, true));
            long allocated = bean.getCurrentThreadAllocatedBytes() - before;
            assertTrue(allocated <= allowed, () -> allocated + " bytes of " + allowed + ": " + error.getMessage());
        }
    }

    @Test
    void hugeKeyCountAllocatesNoMemory() throws IOException {
        // database 0 claims to have 2^56 keys, and has one
        var file = bytes("REDIS0010", 0xfe, 0, 0xfb, 0x81, "\1\0\0\0\0\0\0\0", 0, 0, 1, "k", 1, "v", 0xff);
        long before = SLAB.exactUsedBytes();
        load(file, false, keyspace);
        assertEquals(1, keyspace.keyCount(0));
        assertTrue(SLAB.exactUsedBytes() - before < 1024, "bytes: " + (SLAB.exactUsedBytes() - before));
    }

    @Test
    void damagedLengthAllocatesNoMemory() {
        // a compressed string of 3 bytes that claims to expand to 250 million; a list with as many elements
        var string = bytes("REDIS0010", 0, 1, "k", 0xc3, 3, 0x80, 0x0f, 0, 0, 0, 1, "ab", 0xff);
        var list = bytes("REDIS0010", 1, 1, "k", 0x80, 0x0f, 0, 0, 0, 1, "a", 0xff);
        for (var file : List.of(string, list)) {
            long before = SLAB.exactUsedBytes();
            assertThrows(IOException.class, () -> load(file, false));
            assertEquals(before, SLAB.exactUsedBytes());
        }
    }

    @Test
    void flippedBitWithoutAChecksumCausesAnErrorOrAChangedValue() {
        var random = new SplittableRandom(Seed.get());
        var whole = file();
        int errors = 0;
        for (int i = 0; i < FLIPS; i++) {
            try {
                load(flip(whole, random), false);
            } catch (IOException e) {
                errors++;
            }
        }
        assertTrue(errors > 0 && errors < FLIPS, errors + " errors");
    }

    private static byte[] flip(byte[] whole, SplittableRandom random) {
        var flipped = whole.clone();
        flipped[random.nextInt(9, whole.length)] ^= (byte) (1 << random.nextInt(8));
        return flipped;
    }

    @Test
    void extraDataOfOtherServersIsSkipped() throws IOException {
        // from Redis 7.4: the number of keys in a slot; and a library of functions
        var keys = load(bytes("REDIS0012", 0xfe, 0, 0xf4, 5, 1, 0, 0xf5, 3, "lib", 0, 1, "k", 1, "v", 0xff), false);
        assertEquals(1, keys);
        assertEquals(1, load(bytes("VALKEY080", 0xfe, 0, 0xfb, 1, 0, 0, 1, "k", 1, "v", 0xff), false));
    }

    @Test
    void newerVersionsAreLoaded() throws IOException {
        for (var header : List.of("REDIS0014", "REDIS0042", "VALKEY081")) {
            assertEquals(1, load(bytes(header, 0, 1, "k", 1, "v", 0xff), false));
        }
    }

    @Test
    void errorNamesUnsupportedData() {
        assertRefused(bytes("REDIS0010", 0xfe, 16, 0xff), "it has keys in database 16, and there are 16 here");
        assertRefused(bytes("REDIS0000", 0xff), "the version of the format is not a positive number");
        assertRefused(bytes("REDIS0010", 77, 1, "k"), "key 'k' in database 0: values of type 77 are not supported");
        assertRefused(bytes("VALKEY081", 24, 1, "k"), "key 'k' in database 0: values of type 24 are not supported");
        assertRefused(bytes("REDIS0015", 242, 1, "k"), "records with the opcode 242 are not supported");
        assertRefused(bytes("REDIS0010", 11, 1, "k", 1, "x", 0xff), "key 'k' in database 0: an intset is damaged");
    }

    private void assertRefused(byte[] file, String reason) {
        var error = assertThrows(IOException.class, () -> load(file, false));
        assertTrue(Objects.requireNonNull(error.getMessage()).contains(reason), error.getMessage());
    }

    @Test
    void encodingsOfOlderVersionsAreRead() throws IOException {
        // a zipmap, with an unused byte after the value
        int[] zipmap = {1, 1, 'f', 1, 1, 'v', 0, 0xff};
        // a ziplist: size, last entry, count, then "a" and 12
        int[] ziplist = {16, 0, 0, 0, 13, 0, 0, 0, 2, 0, 0, 1, 'a', 3, 0xfd, 0xff};
        var out = new ByteArrayOutputStream();
        out.writeBytes(bytes("REDIS0003", 0xfe, 0, 9, 1, "m", zipmap.length));
        for (int each : zipmap) {
            out.write(each);
        }
        for (int type : new int[] {10, 12, 13}) {
            out.writeBytes(bytes("", type, 1, String.valueOf(type).substring(1), ziplist.length));
            for (int each : ziplist) {
                out.write(each);
            }
        }
        // a score as text, and an expiry time in seconds
        out.writeBytes(bytes("", 0xfd, 0xff, 0xff, 0xff, 0x7f, 3, 1, "z", 1, 1, "a", 3, "2.5", 0xff));
        assertEquals(5, load(out.toByteArray(), true));
    }

    /// A replay would otherwise find the key expired.
    @Test
    void keyWithExpiryTimeZeroIsNotExpiredDuringReplay() throws IOException {
        load(bytes("REDIS0003", 0xfe, 0, 0xfd, 0, 0, 0, 0, 1, 1, "l", 1, 1, "v", 0xff), false, keyspace, false);

        var access = keyspace.openAccess();
        access.beginCommand(0, Access.BEFORE_ANY_EXPIRY);
        assertTrue(access.keys().exists(Slice.of("l")));
    }

    @Test
    void emptyCollectionsAreSkippedAndLoggedOnce() throws IOException {
        LOG.setLevel(null);
        try (var log = new LogWatch()) {
            assertEquals(
                    1, load(bytes("REDIS0003", 0xfe, 0, 1, 1, "l", 0, 4, 1, "h", 0, 0, 1, "s", 1, "v", 0xff), true));
            assertEquals(
                    List.of("Skipped 2 keys whose collection has no elements in the RDB file, as Redis does"),
                    log.messages().stream()
                            .filter(message -> message.startsWith("Skipped "))
                            .toList());
        } finally {
            quiet();
        }
    }

    /// Most of the announced keys may have one hash tag, so the other slots must not get room for their average.
    @Test
    void theAnnouncedNumberOfKeysTakesNoMemory() throws IOException {
        var file = new ByteArrayOutputStream();
        file.writeBytes(bytes("REDIS0007", 0xfe, 0, 0xfb, 0x80, 1, 0, 0, 0, 0));
        for (int i = 10_000; i < 20_000; i++) {
            file.writeBytes(bytes(0, 5, "" + i, 1, "v"));
        }
        file.writeBytes(bytes(0, 1, "k", 0x80, 0, 0x80, 0, 0, "v".repeat(8 << 20), 0xff));

        load(file.toByteArray(), true, keyspace);

        assertEquals(10_001, keyspace.keyCount(0));
        assertTrue(SLAB.exactUsedBytes() - before < 12 << 20, SLAB.exactUsedBytes() - before + " bytes");
    }

    private static byte[] bytes(Object... parts) {
        var out = new ByteArrayOutputStream();
        for (var part : parts) {
            if (part instanceof Integer each) {
                out.write(each);
            } else {
                out.writeBytes(String.valueOf(part).getBytes(StandardCharsets.US_ASCII));
            }
        }
        if (parts[parts.length - 1].equals(0xff)) {
            out.writeBytes(new byte[8]);
        }
        return out.toByteArray();
    }

    /// Loads a file into a new keyspace, and returns the number of keys.
    private static long load(byte[] file, boolean checksums) throws IOException {
        var into = newKeyspace();
        try {
            load(file, checksums, into);
            return into.keyCount(0);
        } finally {
            into.close();
        }
    }

    private static void load(byte[] file, boolean checksums, Keyspace into) throws IOException {
        load(file, checksums, into, true);
    }

    private static void load(byte[] file, boolean checksums, Keyspace into, boolean dropsExpired) throws IOException {
        try (var arena = Arena.ofConfined()) {
            long address = arena.allocate(Math.max(1, file.length)).address();
            Memory.copy(file, 0, address, file.length);
            new RdbLoad(
                            Path.of("dump.rdb"),
                            address,
                            file.length,
                            into,
                            NOW_MS,
                            dropsExpired,
                            checksums,
                            new LoadProgress(NOW_MS, file.length))
                    .loadFile(_ -> {});
        }
    }

    /// A file with a value of each type, in several encodings.
    private byte[] file() {
        fill(keyspace.openAccess());
        var out = new ByteArrayOutputStream();
        try (var rdb = new RdbSnapshotEncoder(
                keyspace, EvictionPolicy.ALLKEYS_LRU, true, RdbVersion.AUTO, Path.of("."), MemoryCeiling.PROCESS)) {
            var cut = keyspace.beginSnapshot(rdb, () -> rdb.writeHeader("7.2.4", NOW_MS, null, "", List.of()));
            assertTrue(cut.saveRemainingRecords());
            rdb.writeTrailer();
            var piece = Objects.requireNonNull(rdb.takePendingBytes());
            long checksum = Crc64.update(0, piece.memoryAddress(), piece.readableBytes());
            out.writeBytes(ByteBufUtil.getBytes(piece));
            piece.release();
            for (int i = 0; i < 8; i++) {
                out.write((int) (checksum >>> (8 * i)));
            }
        }
        return out.toByteArray();
    }

    private static void fill(Access access) {
        access.beginCommand(0, Access.BEFORE_ANY_EXPIRY);
        access.strings().set(Slice.of("short"), Slice.of("value"), Strings.NO_EXPIRY);
        access.strings().set(Slice.of("number"), Slice.of("-1234"), NOW_MS + 5_000);
        access.strings().set(Slice.of("compressed"), Slice.of("abcd".repeat(30)), Strings.NO_EXPIRY);
        for (int count : new int[] {3, 600}) {
            var name = Slice.of("hash" + count);
            access.hashes().openForWrite(name);
            for (int i = 0; i < count; i++) {
                access.hashes().put(Slice.of("field" + i), Slice.of("v" + i));
            }
            access.hashes().finishChanges(Event.HSET);
        }
        access.lists().openForWrite(Slice.of("list"));
        for (int i = 0; i < 20; i++) {
            access.lists().push(false, Slice.of("element" + i));
        }
        access.lists().finishChanges(Event.RPUSH);
        access.sets().openForWrite(Slice.of("numbers"));
        for (int i = 0; i < 10; i++) {
            access.sets().add(Slice.of("" + i * 7_000));
        }
        access.sets().finishChanges(Event.SADD);
        access.sortedSets().openForWrite(Slice.of("sorted"));
        for (int i = 0; i < 200; i++) {
            access.sortedSets().put(Slice.of("member" + i), i / 3.0);
        }
        access.sortedSets().finishChanges(Event.ZADD);
        stream(access);
        access.beginCommand(5, Access.BEFORE_ANY_EXPIRY);
        access.strings().set(Slice.of("in-five"), Slice.of("5"), Strings.NO_EXPIRY);
    }

    private static void stream(Access access) {
        var streams = access.streams();
        streams.openForWrite(Slice.of("stream"));
        streams.createEmptyStream();
        Slice[] words = {Slice.of("f"), Slice.of("v"), Slice.of("g"), Slice.of("12")};
        for (int i = 1; i <= 5; i++) {
            streams.append(new StreamId(i, i), each -> words[each], 0, 2);
        }
        var groups = streams.groups();
        groups.create(Slice.of("group"), new StreamId(3, 3), 3);
        var group = Objects.requireNonNull(streams.content().findGroup(Slice.of("group")));
        var consumer = groups.createConsumer(group, Slice.of("consumer"), NOW_MS);
        groups.recordDelivery(group, consumer, 2, 2, NOW_MS, 1);
        groups.recordDelivery(group, consumer, 3, 3, NOW_MS, 4);
        streams.finishChanges(Event.XADD);
    }

    /// A large value may not fit into one buffer. The test also deletes a second large key during the snapshot, which
    /// adds the old value of that key to the snapshot.
    @Test
    void largeValuesAreWrittenInSeveralPieces() throws IOException {
        var access = keyspace.openAccess();
        access.beginCommand(0, Access.BEFORE_ANY_EXPIRY);
        var megabyte = Slice.of("x".repeat(1 << 20));
        for (var name : List.of("changed", "kept")) {
            access.lists().openForWrite(Slice.of(name));
            for (int i = 0; i < 20; i++) {
                access.lists().push(false, megabyte);
            }
            access.lists().finishChanges(Event.RPUSH);
        }
        var out = new ByteArrayOutputStream();
        try (var rdb = new RdbSnapshotEncoder(
                keyspace, EvictionPolicy.NOEVICTION, false, RdbVersion.AUTO, Path.of("."), MemoryCeiling.PROCESS)) {
            var cut = keyspace.beginSnapshot(rdb, () -> rdb.writeHeader("7.2.4", NOW_MS, null, "", List.of()));
            access.beginCommand(0, Access.BEFORE_ANY_EXPIRY);
            keyspace.locks().lockAll();
            access.keys().delete(Slice.of("changed"));
            keyspace.locks().unlockAll();
            take(rdb, out); // what stands before all keys
            take(rdb, out); // the beginning of the value
            assertTrue(cut.saveRemainingRecords());
            takeAll(rdb, out);
            rdb.writeTrailer();
            takeAll(rdb, out);
        }
        out.writeBytes(new byte[8]);
        var into = newKeyspace();
        try {
            load(out.toByteArray(), false, into);
            var loaded = into.openAccess();
            loaded.beginCommand(0, Access.BEFORE_ANY_EXPIRY);
            for (var name : List.of("changed", "kept")) {
                assertTrue(loaded.lists().open(Slice.of(name)));
                assertEquals(20, loaded.lists().count());
            }
        } finally {
            into.close();
        }
    }

    private static void takeAll(RdbSnapshotEncoder rdb, ByteArrayOutputStream out) {
        while (rdb.pendingBytes() > 0) {
            take(rdb, out);
        }
    }

    private static void take(RdbSnapshotEncoder rdb, ByteArrayOutputStream out) {
        var piece = Objects.requireNonNull(rdb.takePendingBytes());
        assertTrue(piece.readableBytes() < 18 << 20, piece.readableBytes() + " bytes in one piece");
        out.writeBytes(ByteBufUtil.getBytes(piece));
        piece.release();
    }
}
