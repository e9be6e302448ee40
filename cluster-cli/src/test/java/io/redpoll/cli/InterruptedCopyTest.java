package io.redpoll.cli;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.testing.Await;
import io.redpoll.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// `backup` and `import` leave no files if they are interrupted.
@Needs(PROCESS)
class InterruptedCopyTest {
    @TempDir
    Path directory;

    private final FakeSentinel sentinel = new FakeSentinel();
    private final FakeNode node = new FakeNode('a');

    /// The node blocks on this latch until the test ends, for every command that has no built-in reply.
    private final CountDownLatch end = new CountDownLatch(1);

    InterruptedCopyTest() throws IOException {
        node.sentinels = sentinel.address().displayText();
        node.onCommand = words -> {
            try {
                end.await();
            } catch (InterruptedException closing) {
                Thread.currentThread().interrupt();
            }
            return "";
        };
    }

    @AfterEach
    void close() throws IOException {
        end.countDown();
        node.close();
        sentinel.close();
    }

    private List<Path> files() throws IOException {
        try (var files = Files.list(directory)) {
            return files.toList();
        }
    }

    private void interrupt(String... words) throws Exception {
        var command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                ClusterCli.class.getName()));
        command.addAll(List.of(words));
        var process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            Await.until("it has made a directory", () -> !files().isEmpty());
            process.destroy(); // the same as Ctrl-C
            assertTrue(process.waitFor(1, TimeUnit.MINUTES));
            assertEquals(List.of(), files());
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void interruptedBackupLeavesNothingBehind() throws Exception {
        sentinel.map = ClusterMap.newBuilder()
                .setVersion(1)
                .addNodes(NodeEntry.newBuilder()
                        .setId(node.id())
                        .setHost("127.0.0.1")
                        .setPort(node.address().port())
                        .setPeerPort(node.status.getPeerPort()))
                .addShards(ShardEntry.newBuilder().setId(node.id()).setMaster(node.id()))
                .build();
        interrupt(
                "backup",
                "--keep",
                "1",
                "--attempts",
                "1000",
                "--to",
                directory.toString(),
                node.address().displayText());
    }

    @Test
    void interruptedImportLeavesNothingBehind() throws Exception {
        node.info = "redis_mode:standalone\ncluster_enabled:0\nrole:master\n";
        try (var target = new FakeNode('b')) {
            target.info = node.info;
            interrupt(
                    "import",
                    "--from",
                    "redis://" + node.address().displayText(),
                    "--work-dir",
                    directory.toString(),
                    target.address().displayText());
        }
    }
}
