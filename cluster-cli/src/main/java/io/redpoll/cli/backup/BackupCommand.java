package io.redpoll.cli.backup;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.SeedNode;
import io.redpoll.cli.cluster.Sentinels;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.Cleanup;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Pause;
import io.redpoll.cli.terminal.Tasks;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.CutMade;
import io.redpoll.proto.rpc.FilePart;
import io.redpoll.proto.rpc.ShardEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Copies a consistent snapshot of all shards.
///
/// All masters pause writes, and each begins its snapshot during this pause. So the backup contains every write that
/// was answered before the pause, and none that began after it. If one write was answered before another began, the
/// backup never has the second without the first. The data itself is sent while writes are accepted again.
@Command(
        name = "backup",
        mixinStandardHelpOptions = true,
        description = {
            "Copies the data of a running cluster, as of one point in time, into a directory.",
            "All masters pause writes for a few milliseconds; after that, reads and writes continue while the data"
                    + " is copied."
        },
        footer = {
            "",
            "Examples:",
            "  cluster-cli backup --to /backups/monday 127.0.0.1:7000",
            "  cluster-cli backup --to /backups --keep 7   # for cron"
        })
public final class BackupCommand implements Callable<Integer> {
    private static final Duration READY_TIMEOUT = Duration.ofSeconds(25);
    private static final Duration CHUNK_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration RETRY_PAUSE = Duration.ofMillis(500);

    private final Terminal terminal;

    @Mixin
    private SeedNode seedNode = new SeedNode();

    @Option(
            names = "--to",
            required = true,
            paramLabel = "DIR",
            description = "The directory. Without --keep, it must be empty or not exist.")
    private Path targetDirectory = Path.of("");

    @Option(
            names = "--keep",
            paramLabel = "N",
            description = "Make a new directory inside DIR for this backup, named after the time, and keep only the"
                    + " last N of them.")
    private @Nullable Integer backupsToKeep;

    @Option(
            names = "--hold",
            paramLabel = "MILLISECONDS",
            description = "For how long writes may be paused; if a node needs longer, the command tries again (default:"
                    + " ${DEFAULT-VALUE}).")
    private int writePauseMsMax = 300;

    @Option(names = "--attempts", paramLabel = "N", description = "The number of attempts (default: ${DEFAULT-VALUE}).")
    private int attemptsMax = 5;

    @Option(names = "--dry-run", description = "Show the plan and change nothing.")
    private boolean isDryRun;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public BackupCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    /// The same as `backup --to TO --keep KEEP`.
    public BackupCommand(
            Terminal terminal, ClusterOptions options, Path targetDirectory, int backupsToKeep, boolean isDryRun) {
        this(terminal);
        this.options = options;
        this.targetDirectory = targetDirectory;
        this.backupsToKeep = backupsToKeep;
        this.isDryRun = isDryRun;
    }

    /// A shard that has begun its snapshot and has not sent it yet.
    private record StartedShard(
            ShardEntry entry, String slotsWithCopiedKeys, ShardSnapshotCall snapshotStream, CutMade snapshotStart) {}

    private record Cluster(ClusterMap map, List<StartedShard> startedShards, double writePauseMs) {}

    @Override
    public Integer call() {
        if (backupsToKeep != null && backupsToKeep < 1) {
            throw new OperatorException("--keep must be at least 1: this backup is one of them");
        }
        if (isDryRun) {
            showPlan();
            return 0;
        }
        var series = backupsToKeep == null ? null : new BackupSeries(targetDirectory, backupsToKeep, Instant.now());
        var destination = series == null ? targetDirectory : series.unfinishedDirectory();
        var directory = new BackupDirectory(destination);
        try (var cleanup = new Cleanup(directory::create, () -> removeIncompleteBackup(directory, destination));
                var channels = new RpcChannels(options.credentials())) {
            var clusterSnapshot = startSnapshots(options.findSentinels(seedNode.address(), channels), channels);
            showProgress("writes were paused for %.1f ms".formatted(clusterSnapshot.writePauseMs));
            var manifest = downloadAllShards(clusterSnapshot, directory);
            showProgress("verifying");
            manifest.shards().forEach(directory::verifyShardFile);
            directory.writeManifest(manifest);
            cleanup.cancel();
            if (series == null) {
                printResult(manifest, targetDirectory, List.of());
            } else {
                printResult(manifest, series.renameToFinalName(), series.removeExcessBackups());
            }
            return 0;
        }
    }

    private void showPlan() {
        try (var channels = new RpcChannels(options.credentials())) {
            int shardCount = options.readMap(seedNode.address(), channels).getShardsCount();
            if (options.isJsonOutput()) {
                Json.print(
                        terminal,
                        Json.newObject()
                                .put("directory", targetDirectory.toString())
                                .put("shards", shardCount));
                return;
            }
            terminal.printLine("All masters pause writes for at most %d ms.".formatted(writePauseMsMax));
            terminal.printLine("The data of %d shards is copied to %s%s."
                    .formatted(shardCount, backupsToKeep == null ? "" : "a new directory in ", targetDirectory));
            if (backupsToKeep != null) {
                terminal.printLine(
                        "The last %d backups there are kept, and older ones are deleted.".formatted(backupsToKeep));
            }
        }
    }

    /// Removes the files of an incomplete backup, and the directory if this command has made it.
    private void removeIncompleteBackup(BackupDirectory directory, Path destination) {
        directory.removeFiles();
        if (backupsToKeep != null) {
            destination.toFile().delete();
        }
    }

    private Cluster startSnapshots(Sentinels sentinels, RpcChannels channels) {
        for (int attempt = 1; ; attempt++) {
            try {
                return tryStartSnapshots(sentinels, channels);
            } catch (OperatorException e) {
                if (attempt >= attemptsMax) {
                    throw new OperatorException("no consistent backup in %d attempts; the last error: %s"
                            .formatted(attempt, e.getMessage()));
                }
                showProgress("attempt %d: %s".formatted(attempt, e.getMessage()));
                Pause.sleep(RETRY_PAUSE);
            }
        }
    }

    private Cluster tryStartSnapshots(Sentinels sentinels, RpcChannels channels) {
        var map = sentinels.readMap();
        if (map.getShardsCount() == 0) {
            throw new OperatorException("there is no cluster yet: cluster-cli create makes one");
        }
        var view = new ClusterView(map, Map.of(), Map.of());
        var masters = map.getShardsList().stream()
                .map(shard -> view.address(shard.getMaster()))
                .toList();
        var streams = new ArrayList<ShardSnapshotCall>();
        boolean haveSnapshotsStarted = false;
        try (var writePause = new WritePause(masters, options.credentials())) {
            for (var shard : map.getShardsList()) {
                var node = view.node(shard.getMaster());
                var address = channels.connectAddressOf(node);
                streams.add(new ShardSnapshotCall(HostAndPort.of(node), channels.channelToNode(address)));
            }
            long readyDeadlineNs = System.nanoTime() + READY_TIMEOUT.toNanos();
            streams.forEach(stream -> stream.awaitReady(readyDeadlineNs));

            long pauseStartNs = System.nanoTime();
            var snapshotStarts = startSnapshotsInPause(writePause, streams, pauseStartNs);
            double writePauseMs = (System.nanoTime() - pauseStartNs) / 1e6;
            if (!sentinels.majorityConfirmsMapVersion(map.getVersion())) {
                throw new OperatorException("the cluster's map changed meanwhile, or most sentinels do not answer");
            }
            haveSnapshotsStarted = true;
            var startedShards = new ArrayList<StartedShard>();
            for (int i = 0; i < streams.size(); i++) {
                var shard = map.getShards(i);
                startedShards.add(new StartedShard(
                        shard,
                        BackupManifest.slotRangesWithCopiedKeys(map, shard),
                        streams.get(i),
                        snapshotStarts.get(i)));
            }
            return new Cluster(map, startedShards, writePauseMs);
        } finally {
            if (!haveSnapshotsStarted) {
                streams.forEach(ShardSnapshotCall::close);
            }
        }
    }

    /// Makes all masters begin their snapshots while all of them pause writes. This tool's own clock is enough to
    /// check that all masters were still paused when the last snapshot began: no pause started before
    /// `pauseStartNs`, so none ended before `pauseStartNs` plus the length of the pause.
    private List<CutMade> startSnapshotsInPause(
            WritePause writePause, List<ShardSnapshotCall> streams, long pauseStartNs) {
        long deadlineNs = pauseStartNs + Duration.ofMillis(writePauseMsMax).toNanos();
        try {
            writePause.begin(Duration.ofMillis(writePauseMsMax));
            streams.forEach(ShardSnapshotCall::startSnapshot);
            var snapshotStarts = streams.stream()
                    .map(stream -> stream.awaitSnapshotStart(deadlineNs))
                    .toList();
            if (System.nanoTime() - deadlineNs >= 0) {
                throw new OperatorException("not all nodes were ready within " + writePauseMsMax + " ms");
            }
            return snapshotStarts;
        } finally {
            writePause.end();
        }
    }

    /// Downloads the files of all shards in parallel.
    private BackupManifest downloadAllShards(Cluster clusterSnapshot, BackupDirectory directory) {
        var downloadedBytes = new AtomicLong();
        var downloads = new Tasks<BackupManifest.Shard>();
        try {
            for (int i = 0; i < clusterSnapshot.startedShards.size(); i++) {
                var shard = clusterSnapshot.startedShards.get(i);
                var fileName = "shard-" + (i + 1) + ".rdb";
                downloads.submit(() -> downloadShard(shard, fileName, directory, downloadedBytes));
            }
            var shards = downloads.awaitAll(() -> showProgress("copied %s bytes of %s keys"
                    .formatted(Terminal.formatNumber(downloadedBytes.get()), formatKeyCount(clusterSnapshot))));
            return new BackupManifest(
                    BackupManifest.FORMAT_VERSION,
                    "redpoll cluster-cli 0.1.0",
                    Instant.now().toString(),
                    clusterSnapshot.map.getVersion(),
                    clusterSnapshot.writePauseMs,
                    shards);
        } finally {
            clusterSnapshot.startedShards.forEach(shard -> shard.snapshotStream.close());
            downloads.close();
        }
    }

    private static String formatKeyCount(Cluster cluster) {
        return Terminal.formatNumber(cluster.startedShards.stream()
                .mapToLong(shard -> shard.snapshotStart.getKeys())
                .sum());
    }

    private static BackupManifest.Shard downloadShard(
            StartedShard shard, String fileName, BackupDirectory directory, AtomicLong totalDownloadedBytes)
            throws IOException {
        var digest = BackupDirectory.newSha256Digest();
        long fileBytes = 0;
        try (var file = directory.openTempFile(fileName)) {
            FilePart part;
            do {
                part = shard.snapshotStream.awaitFilePart(System.nanoTime() + CHUNK_TIMEOUT.toNanos());
                for (var buffer : part.getBytes().asReadOnlyByteBufferList()) {
                    digest.update(buffer.duplicate());
                    writeFully(buffer, file);
                }
                fileBytes += part.getBytes().size();
                totalDownloadedBytes.addAndGet(part.getBytes().size());
            } while (!part.getLast());
            directory.commitTempFile(fileName, file);
        }
        var contents = directory.countContents(fileName);
        var snapshotStart = shard.snapshotStart;
        return new BackupManifest.Shard(
                snapshotStart.getShardId(),
                snapshotStart.getNodeId(),
                SlotRanges.format(shard.entry.getSlotsList()),
                snapshotStart.getPosition().getEpoch(),
                snapshotStart.getPosition().getOffset(),
                snapshotStart.getTimeMs(),
                fileName,
                fileBytes,
                HexFormat.of().formatHex(digest.digest()),
                contents.keyCount(),
                contents.libraryCount(),
                shard.slotsWithCopiedKeys);
    }

    private static void writeFully(ByteBuffer source, FileChannel file) throws IOException {
        while (source.hasRemaining()) {
            file.write(source);
        }
    }

    private void showProgress(String text) {
        options.progressPrinter(terminal).accept(text);
    }

    private void printResult(BackupManifest manifest, Path directory, List<Path> removedBackups) {
        if (options.isJsonOutput()) {
            var result = Json.newObject()
                    .put("directory", directory.toString())
                    .put("shards", manifest.shards().size())
                    .put("keys", manifest.totalKeys())
                    .put("bytes", manifest.totalBytes())
                    .put("heldMilliseconds", manifest.heldMs());
            var removedJson = result.putArray("removed");
            removedBackups.forEach(backup -> removedJson.add(backup.toString()));
            Json.print(terminal, result);
        } else {
            terminal.printLine("%s %s keys of %d shards are in %s, %s bytes; writes were paused for %.1f ms"
                    .formatted(
                            terminal.styled(Style.GOOD, "[OK]"),
                            Terminal.formatNumber(manifest.totalKeys()),
                            manifest.shards().size(),
                            directory,
                            Terminal.formatNumber(manifest.totalBytes()),
                            manifest.heldMs()));
            removedBackups.forEach(backup -> terminal.printLine("removed the old backup " + backup));
        }
    }
}
