package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Streams are restored from the append-only file: from the journal, which replaces commands that depend on the time or
/// the state, and from a snapshot.
class StreamReplayTest {
    private static final int KEYS = 4;

    @TempDir
    Path directory;

    private Node node() {
        return TestServers.start(
                "--dir", directory.toString(), "--appendonly", "yes", "--stream-node-max-entries", "7");
    }

    @Test
    void onlyEntryOfARebuiltChunkIsFoundByItsId() throws IOException {
        try (var node = node();
                var peer = new RespClient(node.port())) {
            peer.ask("XADD s 1-1 f " + "x".repeat(200));
            peer.ask("XADD s 2-1 f y");
            peer.ask("XDEL s 1-1");
        }
        try (var node = node();
                var peer = new RespClient(node.port())) {
            assertEquals(":1", peer.ask("XDEL s 2-1"));
        }
    }

    @Test
    void replayFreesMostOfManySmallDeletedEntries() throws IOException {
        String[] directives = {"--dir", directory.toString(), "--appendonly", "yes"};
        String entries;
        long bytes;
        try (var node = TestServers.start(directives);
                var peer = new RespClient(node.port())) {
            for (int i = 1; i <= 100; i++) {
                peer.ask("XADD s " + i + "-1 f v");
                peer.ask("XDEL s " + (i == 2 || i == 51 ? 0 : i - 1) + "-1");
            }
            entries = peer.ask("XRANGE s - +");
            bytes = Long.parseLong(peer.ask("MEMORY USAGE s").substring(1));
        }
        try (var node = TestServers.start(directives);
                var peer = new RespClient(node.port())) {
            assertEquals(entries, peer.ask("XRANGE s - +"));
            assertTrue(Long.parseLong(peer.ask("MEMORY USAGE s").substring(1)) < bytes / 2);
        }
    }

    /// A replay may store more than a chunk that was rebuilt on its master.
    @Test
    void importingClientKeepsDeletedEntriesLikeOtherClients() throws IOException {
        try (var node = TestServers.start("--import-mode", "yes");
                var peer = new RespClient(node.port())) {
            assertEquals("+OK", peer.ask("CLIENT IMPORT-SOURCE ON"));
            peer.ask("XADD s 1-1 f " + "x".repeat(200));
            peer.ask("XADD s 2-1 f y");
            var bytes = peer.ask("MEMORY USAGE s");

            assertEquals(":1", peer.ask("XDEL s 1-1"));

            assertEquals(bytes, peer.ask("MEMORY USAGE s"));
        }
    }

    @Test
    void replayRestoresEntriesAndPendingEntries() throws IOException {
        var random = new SplittableRandom(Seed.get());
        Map<String, String> before;
        try (var node = node();
                var peer = new RespClient(node.port())) {
            for (int i = 0; i < 4000; i++) {
                peer.ask(command(random));
            }
            before = content(peer);
        }
        try (var node = node();
                var peer = new RespClient(node.port())) {
            assertEquals(before, content(peer));
            for (int i = 0; i < 500; i++) {
                peer.ask(command(random));
            }
            // XAUTOCLAIM removes pending entries whose stream entries were deleted, because no command can restore
            // those.
            for (int key = 0; key < KEYS; key++) {
                for (int group = 0; group < 2; group++) {
                    peer.ask("XAUTOCLAIM s" + key + " g" + group + " c0 0 0 COUNT 100000 JUSTID");
                }
            }
            peer.ask("XADD empty 9-9 a b");
            peer.ask("XDEL empty 9-9");
            before = content(peer);
            peer.ask("BGREWRITEAOF");
            Await.until("the file is rewritten", () -> {
                var info = peer.ask("INFO persistence");
                return info.contains("aof_rewrite_in_progress:0") && info.contains("aof_rewrite_scheduled:0");
            });
        }
        try (var node = node();
                var peer = new RespClient(node.port())) {
            assertEquals(before, content(peer));
        }
    }

    /// Everything except the times at which consumers were seen, which are those of the replay.
    private static Map<String, String> content(RespClient peer) throws IOException {
        var content = new TreeMap<String, String>();
        for (var key : new String[] {"s0", "s1", "s2", "s3", "empty"}) {
            content.put(
                    key,
                    peer.ask("XINFO STREAM " + key + " FULL COUNT 0")
                            .replaceAll("\\$(seen|active)-time, :-?\\d+, ", "")
                            .replaceAll("\\$radix-tree-(keys|nodes), :\\d+, ", ""));
        }
        return content;
    }

    private static String command(SplittableRandom random) {
        var key = "s" + random.nextInt(KEYS);
        var group = " g" + random.nextInt(2);
        var consumer = " c" + random.nextInt(3);
        int number = random.nextInt(40);
        return switch (random.nextInt(24)) {
            case 0, 1, 2, 3, 4 -> "XADD " + key + " * a " + number;
            case 5 -> "XADD " + key + " MAXLEN ~ " + number + " * a 1 b " + number;
            case 6 -> "XADD " + key + " MAXLEN " + number + " * c " + number;
            case 7 -> "XADD " + key + " MINID ~ 5 LIMIT 20 * a " + number;
            case 8 -> "XTRIM " + key + " MAXLEN ~ " + number + " LIMIT 14";
            case 9 -> "XADD " + key + " MAXLEN ~ " + number + " ACKED * a 1";
            case 10 -> "XADD " + key + " MAXLEN " + number + " DELREF * a 1";
            case 11, 12, 13 -> "XREADGROUP GROUP" + group + consumer + " COUNT " + number + " STREAMS " + key + " >";
            case 14 -> "XREADGROUP GROUP" + group + consumer + " COUNT " + number + " NOACK STREAMS " + key + " >";
            case 15 -> "XREADGROUP GROUP" + group + consumer + " COUNT 3 STREAMS " + key + " 0";
            case 16 -> "XGROUP CREATE " + key + group + (random.nextBoolean() ? " $ MKSTREAM" : " 0");
            case 17 -> "XAUTOCLAIM " + key + group + consumer + " 0 0 COUNT 5";
            case 18 -> "XGROUP SETID " + key + group + (random.nextBoolean() ? " $" : " 0");
            case 19 ->
                number == 0 ? "XGROUP DESTROY " + key + group : "XGROUP CREATECONSUMER " + key + group + consumer;
            case 20 -> number < 4 ? "XGROUP DELCONSUMER " + key + group + consumer : "PING";
            case 21 -> "XSETID " + key + " 99999999999999-" + number;
            case 22 -> number < 3 ? "DEL " + key : "PING";
            default -> number < 2 ? "COPY " + key + " s0 REPLACE" : "PING";
        };
    }
}
