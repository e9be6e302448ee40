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
    private CommandSpec spec;

    @Parameters(
            arity = "0..*",
            paramLabel = "HOST:PORT",
            description = "The empty nodes of a new cluster, as for create.")
    private List<HostAndPort> addresses = List.of();

    @Option(names = "--from", required = true, paramLabel = "DIR", description = "The directory of a backup.")
    private Path from = Path.of("");

    @Option(
            names = "--into",
            paramLabel = "HOST:PORT",
            description = "Any node or sentinel of an existing cluster. Keys of the backup replace keys with the same"
                    + " name.")
    private @Nullable HostAndPort into;

    @Mixin
    private NewCluster creation = new NewCluster();

    public RestoreCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        if (addresses.isEmpty() == (into == null)) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(), "Give either the nodes of a new cluster, or an existing cluster with --into");
        }
        var directory = new BackupDirectory(from);
        var manifest = directory.manifest();
        progress("verifying");
        manifest.shards().forEach(directory::verify);
        try (var channels = new RpcChannels(creation.options().credentials())) {
            var cluster = into == null ? creation.create(terminal, addresses, channels) : existing(into, channels);
            if (cluster == null) {
                return 1;
            }
            long began = System.nanoTime();
            fill(cluster, directory, manifest);
            done(cluster, manifest, (System.nanoTime() - began) / 1_000_000);
            return 0;
        }
    }

    /// Waits for the cluster if it is still being created.
    ///
    /// @return null if the operator answered no
    private @Nullable ClusterView existing(HostAndPort seed, RpcChannels channels) {
        var cluster = creation.serving()
                .await(() -> creation.options().sentinels(seed, channels).map(), channels, this::progress);
        var question = "The cluster has %s keys. Restore into it, and replace keys that the backup has, too?"
                .formatted(Terminal.figure(cluster.keys()));
        return creation.approval().isGiven(terminal, question) ? cluster : null;
    }

    /// A slot that moves key by key, or whose move was cancelled, can have the same key in two files. Clients saw
    /// the owner's value, so that one is sent last.
    private void fill(ClusterView cluster, BackupDirectory directory, BackupManifest manifest) {
        var shared = ConcurrentHashMap.<Integer>newKeySet();
        send(cluster, directory, manifest, (slot, isOwn) -> {
            if (!isOwn) {
                shared.add(slot);
            }
            return true;
        });
        if (!shared.isEmpty()) {
            send(cluster, directory, manifest, (slot, isOwn) -> isOwn && shared.contains(slot));
        }
    }

    /// Selects the keys of a shard's file.
    @FunctionalInterface
    private interface Selection {
        /// @param isOwn whether the shard owned the key's slot
        boolean includes(int slot, boolean isOwn);
    }

    private void send(ClusterView cluster, BackupDirectory directory, BackupManifest manifest, Selection selection) {
        var keys = new AtomicLong();
        try (var tasks = new Tasks<Boolean>()) {
            for (var shard : manifest.shards()) {
                var own = SlotRanges.parse(shard.slots());
                tasks.begin(() -> {
                    try (var sender = KeySender.to(cluster, creation.options().credentials(), keys)) {
                        directory.read(shard, slot -> selection.includes(slot, own.get(slot)), sender);
                        sender.flush();
                    }
                    return true;
                });
            }
            tasks.await(() -> progress(
                    "restored %s of %s keys".formatted(Terminal.figure(keys.get()), Terminal.figure(manifest.keys()))));
        } catch (OperatorException e) {
            throw new OperatorException(
                    e.getMessage() + "; the cluster has only a part of the backup: restore again, with --into");
        }
    }

    private void progress(String text) {
        creation.options().progress(terminal).accept(text);
    }

    private void done(ClusterView cluster, BackupManifest manifest, long milliseconds) {
        int shards = cluster.map().getShardsCount();
        if (creation.options().isJson()) {
            Json.print(
                    terminal,
                    Json.object()
                            .put("shards", shards)
                            .put("keys", manifest.keys())
                            .put("milliseconds", milliseconds));
        } else {
            terminal.line("%s %s keys are in %d shards, in %.1f s"
                    .formatted(
                            terminal.styled(Style.GOOD, "[OK]"),
                            Terminal.figure(manifest.keys()),
                            shards,
                            milliseconds / 1e3));
        }
    }
}
