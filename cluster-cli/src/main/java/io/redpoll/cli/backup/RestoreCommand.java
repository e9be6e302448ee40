package io.redpoll.cli.backup;

import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.KeySender;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.membership.NewCluster;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Tasks;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotRanges;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Sends each key of a backup to the master of its slot, in a new cluster or in one that exists.
@Command(
        name = "restore",
        mixinStandardHelpOptions = true,
        description = {
            "Creates a cluster of empty nodes from a backup, or restores a backup into an existing cluster.",
            "The number of shards may differ from the original cluster. The backup is verified before"
                    + " anything is changed."
        },
        footer = {
            "",
            "Examples:",
            "  cluster-cli restore --from /backups/monday 127.0.0.1:7000 127.0.0.1:7001 127.0.0.1:7002 --yes",
            "  cluster-cli restore --from /backups/monday --into 10.0.0.7:6379"
        })
public final class RestoreCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec commandSpec;

    @Parameters(
            arity = "0..*",
            paramLabel = "HOST:PORT",
            description = "The empty nodes of a new cluster, as for create.")
    private List<HostAndPort> newClusterNodes = List.of();

    @Option(names = "--from", required = true, paramLabel = "DIR", description = "The directory of a backup.")
    private Path backupPath = Path.of("");

    @Option(
            names = "--into",
            paramLabel = "HOST:PORT",
            description = "Any node or sentinel of an existing cluster. Keys of the backup replace keys with the same"
                    + " name.")
    private @Nullable HostAndPort existingClusterSeed;

    @Mixin
    private NewCluster newCluster = new NewCluster();

    public RestoreCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        if (newClusterNodes.isEmpty() == (existingClusterSeed == null)) {
            throw new CommandLine.ParameterException(
                    commandSpec.commandLine(),
                    "Give either the nodes of a new cluster, or an existing cluster with --into");
        }
        var directory = new BackupDirectory(backupPath);
        var manifest = directory.readManifest();
        showProgress("verifying");
        manifest.shards().forEach(directory::verifyShardFile);
        try (var channels = new RpcChannels(newCluster.options().credentials())) {
            var cluster = existingClusterSeed == null
                    ? newCluster.create(terminal, newClusterNodes, channels)
                    : confirmExistingCluster(existingClusterSeed, channels);
            if (cluster == null) {
                return 1;
            }
            long startNs = System.nanoTime();
            restoreIntoCluster(cluster, directory, manifest);
            printResult(cluster, manifest, (System.nanoTime() - startNs) / 1_000_000);
            return 0;
        }
    }

    /// Waits for the cluster if it is still being created.
    ///
    /// @return null if the operator answered no
    private @Nullable ClusterView confirmExistingCluster(HostAndPort seed, RpcChannels channels) {
        var cluster = newCluster
                .readyWaiter()
                .awaitReady(
                        () -> newCluster.options().findSentinels(seed, channels).readMap(),
                        channels,
                        this::showProgress);
        var question = "The cluster has %s keys. Restore into it, and replace keys that the backup has, too?"
                .formatted(Terminal.formatNumber(cluster.totalKeys()));
        return newCluster.approval().confirm(terminal, question) ? cluster : null;
    }

    /// A slot that moves key by key, or whose move was cancelled, can have the same key in two files. Clients saw
    /// the owner's value, so that one is sent last.
    private void restoreIntoCluster(ClusterView cluster, BackupDirectory directory, BackupManifest manifest) {
        var slotsAlsoInOtherShards = ConcurrentHashMap.<Integer>newKeySet();
        sendKeys(cluster, directory, manifest, (slot, isOwn) -> {
            if (!isOwn) {
                slotsAlsoInOtherShards.add(slot);
            }
            return true;
        });
        if (!slotsAlsoInOtherShards.isEmpty()) {
            sendKeys(cluster, directory, manifest, (slot, isOwn) -> isOwn && slotsAlsoInOtherShards.contains(slot));
        }
    }

    /// Selects the keys of a shard's file.
    @FunctionalInterface
    private interface Selection {
        /// @param isOwnedByShard whether the shard owned the key's slot
        boolean includes(int slot, boolean isOwnedByShard);
    }

    private void sendKeys(
            ClusterView cluster, BackupDirectory directory, BackupManifest manifest, Selection slotFilter) {
        var restoredKeyCount = new AtomicLong();
        try (var tasks = new Tasks<Boolean>()) {
            for (var shard : manifest.shards()) {
                var ownedSlots = SlotRanges.parse(shard.slots());
                tasks.submit(() -> {
                    try (var sender =
                            KeySender.connect(cluster, newCluster.options().credentials(), restoredKeyCount)) {
                        directory.readShard(shard, slot -> slotFilter.includes(slot, ownedSlots.get(slot)), sender);
                        sender.flush();
                    }
                    return true;
                });
            }
            tasks.awaitAll(() -> showProgress("restored %s of %s keys"
                    .formatted(
                            Terminal.formatNumber(restoredKeyCount.get()),
                            Terminal.formatNumber(manifest.totalKeys()))));
        } catch (OperatorException e) {
            throw new OperatorException(
                    e.getMessage() + "; the cluster has only a part of the backup: restore again, with --into");
        }
    }

    private void showProgress(String text) {
        newCluster.options().progressPrinter(terminal).accept(text);
    }

    private void printResult(ClusterView cluster, BackupManifest manifest, long elapsedMs) {
        int shardCount = cluster.map().getShardsCount();
        if (newCluster.options().isJsonOutput()) {
            Json.print(
                    terminal,
                    Json.newObject()
                            .put("shards", shardCount)
                            .put("keys", manifest.totalKeys())
                            .put("milliseconds", elapsedMs));
        } else {
            terminal.printLine("%s %s keys are in %d shards, in %.1f s"
                    .formatted(
                            terminal.styled(Style.GOOD, "[OK]"),
                            Terminal.formatNumber(manifest.totalKeys()),
                            shardCount,
                            elapsedMs / 1e3));
        }
    }
}
