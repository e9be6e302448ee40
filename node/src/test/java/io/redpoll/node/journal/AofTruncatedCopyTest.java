package io.redpoll.node.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.JournalConfigs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/// Copies of a log up to a position or a time.
class AofTruncatedCopyTest {
    private static final JournalConfig TIMED =
            JournalConfigs.like(AofNode.CONFIG).timed().build();
    private static final CommandSink NOTHING = (db, arguments, count) -> {};

    private final MemoryDisk disk = new MemoryDisk();
    private int copies;

    private JournalConfig target() {
        return JournalConfigs.in("/copy-" + copies++).strict().build();
    }

    private AofTruncatedCopy copyTo(JournalConfig to) {
        return new AofTruncatedCopy(AofNode.CONFIG, to, disk, NOTHING);
    }

    @Test
    void copyCanEndAtEachRecordAndMatchesItsSource() throws IOException {
        var ends = new ArrayList<Long>();
        var keys = new ArrayList<Integer>();
        try (var node = AofNode.on(disk)) {
            node.journal.beginEpoch(3, "one");
            write(node, ends, keys, 0);
            node.rewrite();
            write(node, ends, keys, 10);
            node.beginRewrite().abort();
            node.step();
            write(node, ends, keys, 20);
        }
        // Start at the position of the rewrite, because everything before it is in the base.
        for (int i = 10; i < ends.size(); i++) {
            var to = target();
            var made = copyTo(to).copyUpToPosition(ends.get(i));
            assertEquals(ends.get(i), made.endPosition());
            assertEquals(i == ends.size() - 1, made.hasCopiedEverything());
            assertFalse(AofCheck.checkAllFiles(to, disk, NOTHING).wasExternallyEdited());
            try (var node = new AofNode(disk, to, false)) {
                assertEquals(ends.get(i), node.loaded.endPosition());
                assertEquals(3, node.loaded.epochHistory().epoch());
                assertEquals(keys.get(i), node.keys.size());
                node.set(0, "after", "1");
                node.step();
            }
            try (var again = new AofNode(disk, to, false)) {
                assertEquals("1", again.keys.get("0/after"));
            }
        }
        var between = refusal(() -> copyTo(target()).copyUpToPosition(ends.getLast() - 4));
        assertTrue(between.contains("no record that begins at position"), between);
        var inBase = refusal(() -> copyTo(target()).copyUpToPosition(ends.getFirst()));
        assertTrue(inBase.contains("nothing is copied"), inBase);
    }

    private static void write(AofNode node, List<Long> ends, List<Integer> keys, int from) throws IOException {
        for (int i = from; i < from + 10; i++) {
            ends.add(i % 4 == 3 ? node.setBoth(1, "a" + i, 2, "b" + i, "both") : node.set(i % 3, "k" + i, "value"));
            keys.add(node.keys.size());
            if (i % 3 == 0) {
                node.step();
            }
        }
        node.step();
    }

    @Test
    void onlyDamageBeforeTheCutIsReported() throws IOException {
        long first;
        long second;
        try (var node = AofNode.on(disk)) {
            first = node.set(0, "one", "first");
            node.step();
            second = node.set(0, "two", "second");
            node.step();
            node.set(0, "three", "third");
            node.step();
        }
        var increment = AofNode.CONFIG.aofDirectoryPath().resolve("appendonly.aof.1.incr.aof");
        int at = text(increment).indexOf("second");
        var bytes = disk.bytes(increment);
        bytes[at] ^= 1;
        disk.put(increment, bytes);

        var found = AofCheck.checkAllFiles(AofNode.CONFIG, disk, NOTHING);
        assertEquals(first, found.verifiedEndPosition());
        assertEquals(1, found.problems().size());
        int batchAt = text(increment).lastIndexOf("#REDPOLL batch", at);
        assertTrue(
                found.problems().getFirst().contains("byte " + batchAt + " begins a batch"),
                found.problems().getFirst());

        var refused = refusal(() -> copyTo(target()).copyUpToPosition(second));
        assertTrue(refused.contains("Everything before position " + first), refused);
        var to = target();
        assertEquals(1, copyTo(to).copyUpToPosition(first).commandCount());
        try (var node = new AofNode(disk, to, false)) {
            assertEquals("{0/one=first}", node.keys.toString());
        }
    }

    @Test
    void copyCanEndAtATimestamp() throws IOException {
        long last;
        long end;
        try (var node = new AofNode(disk, TIMED, false)) {
            node.set(0, "one", "1");
            node.step();
            last = node.nowMs / 1000;
            node.nowMs = (last + 1) * 1000;
            end = node.journal.end();
            node.setBoth(0, "two", 1, "three", "later");
            node.step();
        }
        var text = text(AofNode.CONFIG.aofDirectoryPath().resolve("appendonly.aof.1.incr.aof"));
        assertTrue(text.contains("\r\n#TS:" + last + "\r\n"), text);

        var to = target();
        assertEquals(end, copyTo(to).copyUpToSecond(last).endPosition());
        try (var node = new AofNode(disk, to, false)) {
            assertEquals("{0/one=1}", node.keys.toString());
        }
        assertTrue(copyTo(target()).copyUpToSecond(last + 10).hasCopiedEverything());
        var early = refusal(() -> copyTo(target()).copyUpToSecond(last - 10));
        assertTrue(early.contains("has timestamps only from"), early);
    }

    @Test
    void ambiguousTimestampErrorListsTheMatchingPositions() throws IOException {
        long first;
        long second;
        long minute = 60_000;
        long begin;
        try (var node = new AofNode(disk, TIMED, false)) {
            begin = node.nowMs;
            node.set(0, "one", "1");
            node.step();
            node.nowMs = begin + 180 * minute;
            first = node.journal.end();
            node.set(0, "two", "ahead");
            node.step();
            node.nowMs = begin + minute;
            node.set(0, "three", "right again");
            node.step();
            node.nowMs = begin + 120 * minute;
            second = node.journal.end();
            node.set(0, "four", "later");
            node.step();
        }
        long wanted = (begin + 90 * minute) / 1000;
        var refused = refusal(() -> copyTo(target()).copyUpToSecond(wanted));
        var positions = first + " (before 2027-01-15T11:00:00Z), " + second + " (before 2027-01-15T10:00:00Z)";
        assertTrue(refused.endsWith(positions), refused);
        assertEquals(3, copyTo(target()).copyUpToPosition(second).commandCount());
        assertEquals(first, copyTo(target()).copyUpToSecond(begin / 1000).endPosition());
        var atTheEnd = refusal(() -> copyTo(target()).copyUpToSecond((begin + 150 * minute) / 1000));
        assertTrue(atTheEnd.endsWith("(the end)"), atTheEnd);
    }

    /// An interrupted copy leaves files without a manifest, which must not be continued.
    @Test
    void nonEmptyTargetDirectoryIsLeftAlone() throws IOException {
        long end;
        try (var node = AofNode.on(disk)) {
            end = node.set(0, "one", "1");
            node.step();
        }
        var to = target();
        var left = to.aofDirectoryPath().resolve("appendonly.aof.1.incr.aof");
        disk.put(left, new byte[] {1});
        assertTrue(refusal(() -> copyTo(to).copyUpToPosition(end)).contains("is not empty"));
        assertEquals(1, disk.bytes(left).length);
        var withData = target();
        disk.put(withData.dataDirectory().resolve("dump.rdb"), new byte[] {1});
        assertTrue(refusal(() -> copyTo(withData).copyUpToPosition(end)).contains("is not empty"));
    }

    @Test
    void timeIsNotFoundWithoutTimestamps() throws IOException {
        try (var node = AofNode.on(disk)) {
            node.set(0, "one", "1");
            node.step();
        }
        var refused = refusal(() -> copyTo(target()).copyUpToSecond(1_800_000_000));
        assertTrue(refused.contains("aof-timestamp-enabled was not on"), refused);
    }

    @Test
    void editedFileIsNeitherCopiedNorLoadedStrictly() throws IOException {
        try (var node = AofNode.on(disk)) {
            node.set(0, "one", "1");
            node.set(0, "two", "2");
            node.step();
        }
        var increment = AofNode.CONFIG.aofDirectoryPath().resolve("appendonly.aof.1.incr.aof");
        var edited = text(increment).replace(AofNode.resp("SET", "one", "1"), AofNode.resp("SET", "one", "12345"));
        disk.put(increment, edited.getBytes(StandardCharsets.ISO_8859_1));
        AofEdits.acceptEditedFiles(AofNode.CONFIG, disk, NOTHING);
        assertTrue(AofNode.load(disk, AofNode.CONFIG, new ArrayList<>()).wasExternallyEdited());
        var strict = JournalConfigs.like(AofNode.CONFIG).strict().build();
        var refused = refusal(() -> AofNode.load(disk, strict, new ArrayList<>()));
        assertTrue(refused.contains("With aof-verify strict"), refused);
        assertTrue(refusal(() -> copyTo(target()).copyUpToPosition(8)).contains("it was edited"));
        assertTrue(AofCheck.checkAllFiles(AofNode.CONFIG, disk, NOTHING).wasExternallyEdited());
    }

    private static String refusal(Executable attempt) {
        return String.valueOf(assertThrows(JournalException.class, attempt).getMessage());
    }

    private String text(Path path) {
        return new String(disk.bytes(path), StandardCharsets.ISO_8859_1);
    }
}
