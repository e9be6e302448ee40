package io.redpoll.node.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A stream is not much larger after a load. Otherwise a node with a memory limit might not start again.
class StreamLoadTest {
    private static final String LONG_NAME = "n".repeat(1344);

    @TempDir
    private Path directory;

    @Test
    void loadedEntriesShareFieldNamesRegardlessOfLimits() throws IOException {
        assertNoGrowthInRestart("no", client -> {
            client.ask("CONFIG SET stream-node-max-bytes 0 stream-node-max-entries 0");
            for (int i = 0; i < 200; i++) {
                client.ask("XADD s * " + LONG_NAME.repeat(4) + " v");
            }
        });
    }

    @Test
    void entriesShareTheFieldNamesOfADeletedEntry() throws IOException {
        assertNoGrowthInRestart("no", client -> {
            for (int i = 0; i < 400; i++) {
                client.ask("XADD s 0-* " + (i % 4 < 3 ? LONG_NAME : "short") + " v");
            }
            client.ask("XTRIM s MINID 0-4");
        });
    }

    @Test
    void replayCapsProducerIdsAtTheDefaultLimit() throws IOException {
        assertNoGrowthInRestart("yes", client -> {
            client.ask("CONFIG SET stream-idmp-maxsize 100");
            for (int i = 0; i < 400; i++) {
                client.ask("XADD s IDMP p " + i + LONG_NAME + " MAXLEN 1 * f v");
            }
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 300})
    void replayFreesDeletedEntriesThatHadTheirOwnChunks(int entries) throws IOException {
        assertNoGrowthInRestart("yes", client -> {
            client.ask("CONFIG SET stream-node-max-entries 1");
            for (int i = 1; i <= entries; i++) {
                client.ask("XADD s " + i + "-1 " + LONG_NAME + " v");
                client.ask("XADD s " + i + "-2 f v");
                client.ask("XADD s " + i + "-3 f " + LONG_NAME);
                client.ask("XDEL s " + i + "-1 " + i + "-3");
            }
        });
    }

    @Test
    void replayFreesTrimmedEntriesThatHadTheirOwnChunks() throws IOException {
        assertNoGrowthInRestart("yes", client -> {
            client.ask("CONFIG SET stream-node-max-entries 1");
            client.ask("XADD s * f " + LONG_NAME);
            client.ask("XADD s MAXLEN 1 * f v");
        });
    }

    /// A replay rebuilds the first chunk, so that its next chunks would begin with the short name.
    @Test
    void replaySharesLongNamesAfterADeletion() throws IOException {
        assertGrowthInRestartAtMost(1.5, "yes", client -> {
            client.ask("XADD s 1-* " + LONG_NAME + " 1");
            client.ask("XADD s 1-* a 1");
            client.ask("XDEL s 1-0");
            client.ask("XADD s 1-* " + LONG_NAME + " 1");
            client.ask("XADD s 1-* " + LONG_NAME + " 1");
            client.ask("XADD s 1-* a " + "v".repeat(1320));
            client.ask("XADD s 1-* a 1");
            addMostlyLongNames(client);
        });
    }

    /// The first chunk is full, but not after a load, which drops its deleted entries.
    @Test
    void replaySharesLongNamesAfterARewrite() throws IOException {
        assertGrowthInRestartAtMost(1.5, "yes", client -> {
            for (int i = 0; i < 100; i++) {
                client.ask("XADD s 1-* a 1");
            }
            client.ask("XTRIM s MAXLEN 1");
            long rewrites = client.infoNumber("aof_rewrites");
            client.ask("BGREWRITEAOF");
            Await.until(
                    "the file is rewritten",
                    () -> client.infoNumber("aof_rewrites") > rewrites
                            && client.infoNumber("aof_rewrite_in_progress") == 0);
            addMostlyLongNames(client);
        });
    }

    @Test
    void shortFieldNamesDoNotSplitAChunkThatSharesALongName() throws IOException {
        assertNoGrowthInRestart("yes", client -> {
            for (int i = 0; i < 1_000; i++) {
                var shortName = (i / 3 % 2 == 0 ? "x" : "y").repeat(14);
                client.ask("XADD s 1-* " + (i % 100 % 3 == 0 ? "n".repeat(1_000) : shortName) + " 1");
            }
        });
    }

    /// Three entries with the long name fill a chunk, unless it shares that name.
    private static void addMostlyLongNames(RespClient client) throws IOException {
        for (int i = 0; i < 2_000; i++) {
            client.ask("XADD s 1-* " + (i % 4 < 3 ? LONG_NAME : "a") + " 1");
        }
    }

    @FunctionalInterface
    private interface Writes {
        void send(RespClient client) throws IOException;
    }

    private void assertNoGrowthInRestart(String appendOnly, Writes writes) throws IOException {
        assertGrowthInRestartAtMost(1, appendOnly, writes);
    }

    private void assertGrowthInRestartAtMost(double factor, String appendOnly, Writes writes) throws IOException {
        String[] directives = {
            "--dir", directory.toString(), "--appendonly", appendOnly, "--stream-idmp-maxsize", "1000"
        };
        String entries;
        long bytes;
        try (var node = TestServers.start(directives);
                var client = new RespClient(node.port())) {
            writes.send(client);
            entries = client.ask("XRANGE s - +");
            bytes = usage(client);
            assertEquals("+OK", client.ask("SAVE"));
        }

        try (var node = TestServers.start(directives);
                var client = new RespClient(node.port())) {
            assertEquals(entries, client.ask("XRANGE s - +"));
            assertTrue(usage(client) <= factor * bytes, usage(client) + " bytes instead of " + bytes);
        }
    }

    private static long usage(RespClient client) throws IOException {
        return Long.parseLong(client.ask("MEMORY USAGE s SAMPLES 0").substring(1));
    }
}
