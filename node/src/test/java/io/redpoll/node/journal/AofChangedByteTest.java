package io.redpoll.node.journal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.JournalConfigs;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A small log with a manifest, a base, two increments and every kind of line, in which bytes are changed.
class AofChangedByteTest {
    private static final Path LOG = AofNode.CONFIG.aofDirectoryPath();
    private static final Path LAST = LOG.resolve("appendonly.aof.3.incr.aof");
    private static final String ACCEPT = "cluster-cli aof accept /data/appendonlydir/appendonly.aof.manifest";
    private static final CommandSink NOTHING = (_, _, _) -> {};

    private final MemoryDisk disk = new MemoryDisk();
    private final List<String> commands = new ArrayList<>();
    private long end;

    @BeforeEach
    void write() throws IOException {
        var timed = JournalConfigs.like(AofNode.CONFIG).timed().build();
        try (var node = new AofNode(disk, timed, false)) {
            node.journal.beginEpoch(4, "sentinel one");
            node.set(0, "base", "in the base");
            node.rewrite();
            node.set(1, "early", "in the first increment");
            node.beginRewrite().abort();
            node.step();
            node.set(0, "kept", "before a crash");
            node.setBoth(1, "one", 2, "other", "x".repeat(99));
            node.set(0, "torn", "x".repeat(1000));
        }
        disk.put(LAST, Arrays.copyOf(disk.bytes(LAST), disk.bytes(LAST).length - 5));
        try (var node = AofNode.on(disk)) {
            node.journal.beginEpoch(5, "sentinel two");
            node.append(0, Frame.FLAG_NOOP, "12345");
            node.step();
            node.setBoth(1, "left", 2, "right", "both");
            node.set(0, "last", "in the last record");
        }
        var loaded = AofNode.load(disk, AofNode.CONFIG, commands);
        assertEquals(List.of(), loaded.warnings());
        end = loaded.endPosition();
        assertEquals(4, disk.list(LOG).size());
    }

    @Test
    @Rotates
    void everyChangedByteIsRefusedOrHarmless() throws IOException {
        var wrong = new ArrayList<String>();
        for (var name : disk.list(LOG)) {
            var file = LOG.resolve(name);
            var bytes = disk.bytes(file);
            for (int at = 0; at < bytes.length; at++) {
                int was = bytes[at];
                for (int value : new int[] {0, was ^ 1, was ^ 0x20, was ^ 0x83, '9', '#', '*', '\n'}) {
                    var outcome = value == was ? "" : outcome(file, at, value);
                    if (!outcome.isEmpty()) {
                        wrong.add("byte %d of %s set to %d: %s".formatted(at, name, value, outcome));
                    }
                }
            }
        }
        assertEquals(List.of(), wrong.stream().limit(10).toList(), wrong.size() + " in all");
    }

    /// Changes one byte and loads the log. Returns what is wrong with the result; empty if nothing is.
    private String outcome(Path file, int at, int value) throws IOException {
        var changed = disk.copy();
        var bytes = disk.bytes(file);
        bytes[at] = (byte) value;
        changed.put(file, bytes);
        var found = new ArrayList<String>();
        AofLoadResult loaded;
        try {
            loaded = AofNode.load(changed, AofNode.CONFIG, found);
        } catch (JournalException refused) {
            var message = String.valueOf(refused.getMessage());
            assertTrue(Arrays.equals(bytes, changed.bytes(file)), "a refused file is not changed");
            assertFalse(AofCheck.checkAllFiles(AofNode.CONFIG, changed, NOTHING)
                    .problems()
                    .isEmpty());
            return message.contains(ACCEPT) ? "" : message;
        }
        if (file.equals(LAST) && at == bytes.length - 1 && value == 0) {
            // A power failure can leave exactly this file, so the last record counts as incomplete.
            assertEquals(commands.subList(0, commands.size() - 1), found);
            assertTrue(loaded.warnings().getFirst().contains("cut off"), loaded.warnings()::toString);
            return "";
        }
        boolean isHarmless = found.equals(commands)
                && loaded.endPosition() == end
                && loaded.warnings().isEmpty();
        return isHarmless ? "" : "loaded " + loaded.warnings();
    }

    @ParameterizedTest
    @ValueSource(strings = {"in the base", "in the first increment", "before a crash", "in the last record"})
    void editedValueIsLoadedOnceItIsAccepted(String value) throws IOException {
        var other = value.toUpperCase(Locale.ROOT);
        edit(value, other);
        assertRefused();
        assertEquals(1, accept().size());
        try (var node = AofNode.on(disk)) {
            assertTrue(node.keys.containsValue(other));
            assertTrue(node.loaded.wasExternallyEdited());
            assertEquals(5, node.loaded.lastEpoch());
            node.journal.beginEpoch(6, "me");
            node.set(0, "after", "the edit");
        }
        try (var node = AofNode.on(disk)) {
            assertEquals("the edit", node.keys.get("0/after"));
            node.rewrite();
        }
        assertEquals(List.of(), load().warnings());
        assertEquals(3, disk.list(LOG).size(), "a manifest, a base and an increment");
    }

    @Test
    void changeAfterAnAcceptedEditIsRefused() throws IOException {
        edit("last record", "LAST record");
        accept();
        edit("LAST record", "LAST RECORD");
        assertRefused();
    }

    @Test
    void recordRemovedFromAnEarlierFileCanBeAccepted() throws IOException {
        edit(AofNode.resp("SET", "early", "in the first increment"), "");
        assertRefused();
        accept();
        assertEquals(commands.size() - 1, load().commandCount());
    }

    @Test
    void acceptedEditStaysAcceptedAfterATornTailIsTruncated() throws IOException {
        edit("before a crash", "BEFORE A CRASH");
        disk.put(LAST, Arrays.copyOf(disk.bytes(LAST), disk.bytes(LAST).length - 5));
        accept();
        assertTrue(load().truncatedBytes() > 0);
        assertEquals(0, load().truncatedBytes());
    }

    @Test
    void editedManifestCanBeAccepted() throws IOException {
        edit("file appendonly.aof.3.incr.aof seq 3 type i\n", "");
        assertRefused();
        accept();
        assertEquals(2, load().commandCount());
    }

    @Test
    void bytesThatAreNotCommandsCannotBeAccepted() throws IOException {
        edit("in the base", "too long for its length");
        assertThrows(JournalException.class, this::accept);
        assertRefused();
    }

    @Test
    void lastRecordCanBeRemovedByTruncatingTheFile() throws IOException {
        edit(AofNode.resp("SET", "last", "in the last record"), "");
        assertEquals(commands.size() - 1, load().commandCount());
        assertEquals(List.of(), load().warnings());
    }

    @Test
    void commandsThatAnotherServerAppendedAreLoaded() throws IOException {
        var last = AofNode.resp("SET", "last", "in the last record");
        edit(last, last + AofNode.resp("SET", "from", "redis"));
        assertEquals(commands.size() + 1, load().commandCount());
        assertTrue(load().wasExternallyEdited());
        edit("last record", "LAST record");
        assertRefused();
    }

    /// A changed digit can turn the version of an RDB file into one that has no checksum.
    @Test
    void rdbBaseThatEndsBeforeItsChecksumIsRefused() throws IOException {
        var base = "REDIS0000\u00fa\fredpoll-base\u0010offset=0 epoch=3\u00ffchecksum";
        disk.put(LOG.resolve("appendonly.aof.1.base.aof"), base.getBytes(ISO_8859_1));
        var sink = new CommandSink() {
            @Override
            public void onCommand(int db, Slice[] arguments, int count) {}

            @Override
            public long loadSnapshot(Path path, long address, long size) {
                return size - Long.BYTES;
            }
        };
        var refused = assertThrows(JournalException.class, () -> new AofLoader(AofNode.CONFIG, disk).load(sink));
        assertTrue(String.valueOf(refused.getMessage()).contains("after the end of the RDB"), refused.getMessage());
    }

    @Test
    void changedFileIsNeitherRolledBackNorCopied() throws IOException {
        edit("first increment", "FIRST increment");
        var copy =
                new AofTruncatedCopy(AofNode.CONFIG, JournalConfigs.in("/copy").build(), disk, NOTHING);
        assertThrows(JournalException.class, () -> copy.copyUpToPosition(end));
        assertThrows(
                JournalException.class, () -> new AofRollback(AofNode.CONFIG, disk).truncateAndSaveRemovedRecords(end));
    }

    private AofLoadResult load() throws IOException {
        return AofNode.load(disk, AofNode.CONFIG, new ArrayList<>());
    }

    private List<Path> accept() throws IOException {
        return AofEdits.acceptEditedFiles(AofNode.CONFIG, disk, NOTHING);
    }

    private void assertRefused() {
        var message =
                String.valueOf(assertThrows(JournalException.class, this::load).getMessage());
        assertTrue(message.contains(ACCEPT), message);
    }

    private void edit(String from, String to) throws IOException {
        for (var name : disk.list(LOG)) {
            var text = new String(disk.bytes(LOG.resolve(name)), ISO_8859_1);
            disk.put(LOG.resolve(name), text.replace(from, to).getBytes(ISO_8859_1));
        }
    }
}
