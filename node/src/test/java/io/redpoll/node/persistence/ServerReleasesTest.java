package io.redpoll.node.persistence;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotation;
import io.redpoll.testing.SampleData;
import io.redpoll.testing.ServerRelease;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A node takes over the data of each release of Redis and Valkey: from its files, as its replica, and with RESTORE.
@Needs(REAL_SERVER)
class ServerReleasesTest {
    @TempDir
    Path sourceDirectory;

    @TempDir
    Path directory;

    /// All releases, unless `-Dcases` selects some.
    static List<ServerRelease> releases() {
        return Rotation.sample(List.of(ServerRelease.values()), Integer.MAX_VALUE);
    }

    @ParameterizedTest
    @MethodSource("releases")
    void rdbFileIsLoadedAndKeptForTheWayBack(ServerRelease release) throws IOException {
        try (var source = release.start(sourceDirectory, "--maxmemory-policy", "allkeys-lfu");
                var client = new RespClient(source.port())) {
            SampleData.write(source.port(), "saved_");
            assertEquals("+OK", client.ask("SAVE"));
            copyFiles(sourceDirectory, directory);

            try (var node = startNode("no");
                    var ours = new RespClient(node.port())) {
                SampleData.assertSameData(source.port(), node.port());
                assertEquals("+OK", ours.ask("FLUSHALL"));
                assertEquals("+OK", ours.ask("SAVE"));
            }
            try (var returned = release.start(directory.resolve("before-redpoll"))) {
                SampleData.assertSameData(source.port(), returned.port());
            }
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void appendOnlyFileWithRdbPreambleIsLoadedAndKeptForTheWayBack(ServerRelease release) throws IOException {
        assertAppendOnlyFileIsLoaded(release, "yes");
    }

    @ParameterizedTest
    @MethodSource("releases")
    void appendOnlyFileOfCommandsIsLoadedAndKeptForTheWayBack(ServerRelease release) throws IOException {
        assertAppendOnlyFileIsLoaded(release, "no");
    }

    private void assertAppendOnlyFileIsLoaded(ServerRelease release, String usesPreamble) throws IOException {
        try (var source = release.start(
                        sourceDirectory,
                        "--appendonly",
                        "yes",
                        "--appendfsync",
                        "no",
                        "--aof-use-rdb-preamble",
                        usesPreamble);
                var client = new RespClient(source.port())) {
            SampleData.write(source.port(), "rewritten_");
            rewrite(client);
            SampleData.write(source.port(), "appended_");
            assertEquals("+OK", client.ask("CONFIG SET appendonly no")); // the files no longer change
            copyFiles(sourceDirectory, directory);

            try (var node = startNode("yes");
                    var ours = new RespClient(node.port())) {
                SampleData.assertSameData(source.port(), node.port());
                assertEquals("+OK", ours.ask("FLUSHALL"));
                rewrite(ours);
            }
            var originals = release == ServerRelease.REDIS_6_2 ? directory : directory.resolve("before-redpoll");
            try (var returned = release.start(originals, "--appendonly", "yes")) {
                SampleData.assertSameData(source.port(), returned.port());
            }
        }
    }

    private static void rewrite(RespClient client) {
        Await.until("a rewrite begins", () -> client.ask("BGREWRITEAOF").startsWith("+"));
        Await.until(
                "the rewrite ends",
                () -> client.infoNumber("aof_rewrite_scheduled") == 0
                        && client.infoNumber("aof_rewrite_in_progress") == 0);
    }

    @ParameterizedTest
    @MethodSource("releases")
    void replicaGetsTheSnapshotAndAllLaterWrites(ServerRelease release) throws IOException {
        try (var source = release.start(sourceDirectory);
                var client = new RespClient(source.port());
                var node = startNode("no");
                var ours = new RespClient(node.port())) {
            SampleData.write(source.port(), "saved_");
            assertEquals("+OK", ours.ask("REPLICAOF 127.0.0.1 " + source.port()));
            Await.infoContains(ours, "replication", "master_link_status:up");
            SampleData.write(source.port(), "streamed_");
            assertEquals("+OK", client.ask("SET last write"));
            Await.until("the last write arrives", () -> ours.ask("GET last").equals("$write"));

            SampleData.assertSameData(source.port(), node.port());
            assertEquals(1, client.infoNumber("sync_full"));
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void dumpedValuesAreRestored(ServerRelease release) throws IOException {
        try (var source = release.start(sourceDirectory);
                var node = startNode("no")) {
            SampleData.write(source.port(), "dumped_");
            SampleData.copyKeys(source.port(), node.port());
            SampleData.assertSameKeys(source.port(), node.port());
        }
    }

    private Node startNode(String isAppendOnly) {
        return TestServers.start("--dir", directory.toString(), "--save", "", "--appendonly", isAppendOnly);
    }

    private static void copyFiles(Path from, Path to) throws IOException {
        try (var tree = Files.walk(from)) {
            for (var path : tree.skip(1).toList()) {
                Files.copy(path, to.resolve(from.relativize(path)));
            }
        }
    }
}
