package io.redpoll.cli.importing;

import io.redpoll.cli.cluster.ClusterMasters;
import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.TargetMasters;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.Cleanup;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Tasks;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.node.Signals;
import io.redpoll.proto.cluster.HostAndPort;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Copies the data of a running Redis or Valkey to a running node or cluster.
@Command(
        name = "import",
        mixinStandardHelpOptions = true,
        description = {
            "Copies the data of a running Redis or Valkey server or cluster.",
            "The source can be a single server, a sentinel that knows it, or any node of a cluster. It still serves"
                    + " its clients, and is not changed."
        },
        footer = {
            "",
            "Examples:",
            "  cluster-cli import --from redis://10.0.0.5:6379 127.0.0.1:7000",
            "  cluster-cli import --from redis://admin:secret@10.0.0.5:6379 --follow --compare"
        })
public final class ImportCommand implements Callable<Integer> {
    private static final String CUTOVER_MESSAGE = "The target has everything. Connect the clients to it now.";

    /// The target has caught up if it lags behind each master by less than this. It applies that much in a few
    /// hundredths of a second.
    private static final long CAUGHT_UP_LAG_BYTES_MAX = 1 << 20;

    private final Terminal terminal;
    private final SkippedData skippedData = new SkippedData();
    private final AtomicLong copiedKeyCount = new AtomicLong();

    @Option(
            names = "--from",
            required = true,
            paramLabel = "URL",
            description = {
                "Where the data is: redis://[user[:password]@]host[:port], or rediss:// for TLS with the files of --cert,"
                        + " --key and --cacert.",
                "The password can also be in the environment's REDPOLL_SOURCE_AUTH. If a sentinel watches several"
                        + " masters, add /NAME."
            })
    @SuppressWarnings("NullAway.Init") // set by picocli
    private SourceAddress sourceAddress;

    @Option(
            names = "--follow",
            description = "Continue with the writes of the source's clients until you press Enter or Ctrl-C.")
    private boolean followsWrites;

    @Option(
            names = "--replace",
            description = "Accept a target that has keys, and replace those that the source has, too.")
    private boolean replacesExistingKeys;

    @Option(
            names = "--skip-module-keys",
            description = "Leave out keys that only a module can read, instead of refusing the source.")
    private boolean skipsModuleKeys;

    @Option(names = "--compare", description = "Compare all keys with the source at the end.")
    private boolean comparesAfterImport;

    @Option(
            names = "--work-dir",
            paramLabel = "DIR",
            description = "Directory for the source's RDB files (default: the directory for temporary files).")
    private @Nullable Path workDirectory;

    @Parameters(
            arity = "0..1",
            paramLabel = "HOST:PORT",
            description =
                    "The target: a node, or any node of a cluster (default: " + ClusterOptions.DEFAULT_NODE_HELP + ").")
    private @Nullable HostAndPort targetSeed;

    @Option(names = "--json", description = "Write JSON instead of text.")
    private boolean isJson;

    @Mixin
    private Credentials targetCredentials = new Credentials();

    private @Nullable SnapshotComparison comparison;
    private boolean hasCaughtUp;

    /// Whether the target had keys before the import.
    private boolean targetHadKeys;

    public ImportCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        long startNs = System.nanoTime();
        var password =
                sourceAddress.password() == null ? System.getenv("REDPOLL_SOURCE_AUTH") : sourceAddress.password();
        var sourceCredentials =
                targetCredentials.forOtherServer(sourceAddress.user(), password, sourceAddress.usesTls());
        var sources = Sources.discover(sourceAddress, sourceCredentials);
        var target = findTargetMasters();
        requireCompatible(sources, target);
        var directory = newWorkDirectoryPath();
        try (var _ = new Cleanup(() -> createPrivateDirectory(directory), () -> deleteRecursively(directory))) {
            importOrExplainFailure(sources, sourceCredentials, target, directory);
        }
        printReport((System.nanoTime() - startNs) / 1_000_000);
        return wasEverythingImported() ? 0 : 1;
    }

    private TargetMasters findTargetMasters() {
        var seedAddress = ClusterOptions.nodeOrDefault(targetSeed);
        try (var connection = new ServerConnection(seedAddress, targetCredentials)) {
            if ("1".equals(Sources.readInfoField(connection, "cluster", "cluster_enabled"))) {
                return TargetMasters.of(ClusterMasters.readSlotsByMaster(connection));
            }
            if (!"master".equals(Sources.readInfoField(connection, "replication", "role"))) {
                throw new OperatorException(seedAddress.displayText() + " is a replica: name its master");
            }
            return TargetMasters.of(seedAddress);
        }
    }

    private void requireCompatible(Sources sources, TargetMasters target) {
        long targetKeyCount = 0;
        for (var node : target.nodes()) {
            if (sources.slotsByMaster().containsKey(node)) {
                throw new OperatorException(node.displayText() + " is both the source and the target");
            }
            try (var client = new ServerConnection(node, targetCredentials)) {
                targetKeyCount += String.valueOf(client.call(List.of("INFO", "keyspace")))
                        .lines()
                        .filter(line -> line.matches("db[0-9]+:keys=[0-9]+,.*"))
                        .mapToLong(line -> Long.parseLong(line.substring(line.indexOf('=') + 1, line.indexOf(','))))
                        .sum();
            }
        }
        targetHadKeys = targetKeyCount > 0;
        if (targetHadKeys && !replacesExistingKeys) {
            throw new OperatorException("the target is not empty: it holds %s keys. Use --replace to overwrite the keys"
                            .formatted(Terminal.formatNumber(targetKeyCount))
                    + " that the source has, too");
        }
    }

    /// The path of a new working directory for the source's data, which other users must not be able to read.
    private Path newWorkDirectoryPath() {
        var parent = workDirectory == null ? Path.of(System.getProperty("java.io.tmpdir")) : workDirectory;
        return parent.resolve("redpoll-import-" + UUID.randomUUID());
    }

    private static void createPrivateDirectory(Path directory) {
        try {
            Files.createDirectory(
                    directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        } catch (IOException e) {
            throw new OperatorException("cannot make a directory for the source's data: " + e.getMessage());
        }
    }

    private static void deleteRecursively(Path directory) {
        while (Files.exists(directory)) {
            try (var files = Files.walk(directory)) {
                for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.deleteIfExists(file);
                }
            } catch (DirectoryNotEmptyException stillCopying) {
                // Try again: after Ctrl-C, other threads may create files until the process ends.
            } catch (IOException e) {
                throw new OperatorException("cannot remove " + directory + ": " + e.getMessage());
            }
        }
    }

    private void importOrExplainFailure(
            Sources sources, Credentials sourceCredentials, TargetMasters target, Path directory) {
        try {
            importFromSources(sources, sourceCredentials, target, directory);
        } catch (OperatorException e) {
            var remedy = targetHadKeys ? "" : ": empty it and begin again";
            throw new OperatorException(e.getMessage()
                    + (copiedKeyCount.get() == 0 ? "" : "; the target has only a part of the data" + remedy));
        }
    }

    private void importFromSources(
            Sources sources, Credentials sourceCredentials, TargetMasters target, Path directory) {
        var imports = new ArrayList<SourceImport>();
        try {
            for (var source : sources.slotsByMaster().entrySet()) {
                imports.add(new SourceImport(
                        new SourceLink(source.getKey(), sourceCredentials, newServerDirectory(directory)),
                        source.getValue(),
                        target,
                        targetCredentials,
                        skippedData,
                        copiedKeyCount));
            }
            if (followsWrites) {
                try (var importMode = new ImportMode(target, targetCredentials)) {
                    importMode.enable();
                    copySnapshots(imports).forEach(ImportCommand::deleteRecursively);
                    followUntilCutover(imports);
                }
                requireSameSourceLayout(sources, sourceCredentials);
                if (comparesAfterImport) {
                    compareWithSource(
                            sources,
                            () -> downloadSourceSnapshots(sources, sourceCredentials, directory),
                            target,
                            directory);
                } else {
                    announceCutover();
                }
            } else {
                var snapshotFiles = copySnapshots(imports);
                requireSameSourceLayout(sources, sourceCredentials);
                if (comparesAfterImport) {
                    compareWithSource(sources, () -> snapshotFiles, target, directory);
                }
            }
        } finally {
            imports.forEach(SourceImport::close);
        }
    }

    private void announceCutover() {
        printLineUnlessJson(
                skippedData.isEmpty()
                        ? CUTOVER_MESSAGE
                        : "The last writes have arrived, but some data was not imported.");
    }

    private void requireSameSourceLayout(Sources sources, Credentials sourceCredentials) {
        if (sources.isCluster()
                && !Sources.discover(sourceAddress, sourceCredentials).equals(sources)) {
            throw new OperatorException("slots of the source moved, or a master was replaced, during the import");
        }
    }

    /// A new subdirectory for the data of one server.
    private static Path newServerDirectory(Path directory) {
        try {
            return Files.createTempDirectory(directory, "server");
        } catch (IOException e) {
            throw new OperatorException("cannot use " + directory + ": " + e.getMessage());
        }
    }

    private static List<Path> downloadSourceSnapshots(Sources sources, Credentials sourceCredentials, Path directory) {
        try (var snapshots =
                new Snapshots(List.copyOf(sources.slotsByMaster().keySet()), sourceCredentials, directory)) {
            return snapshots.receiveFiles();
        }
    }

    /// Compares the target, as it is at the start of this method, with RDB files of the source.
    ///
    /// @param sourceSnapshotFiles supplies a file for each master of the source, in the order of the masters
    private void compareWithSource(
            Sources sources, Supplier<List<Path>> sourceSnapshotFiles, TargetMasters target, Path directory) {
        try (var targetSnapshots = new Snapshots(target.nodes(), targetCredentials, directory)) {
            if (followsWrites) {
                announceCutover();
            }
            comparison = new SnapshotComparison(
                    sourceSnapshotFiles.get(),
                    List.copyOf(sources.slotsByMaster().values()),
                    targetSnapshots.receiveFiles(),
                    target.isCluster(),
                    replacesExistingKeys,
                    System.currentTimeMillis());
        }
        showProgress("comparing");
        comparison.compareAll();
    }

    /// RDB files of several servers, each from the moment at which it was requested.
    private static final class Snapshots implements AutoCloseable {
        private final List<SourceLink> links = new ArrayList<>();

        Snapshots(List<HostAndPort> servers, Credentials credentials, Path directory) {
            try {
                for (var server : servers) {
                    var link = new SourceLink(server, credentials, newServerDirectory(directory));
                    links.add(link);
                    link.requestSnapshotWithEarlyReply();
                }
            } catch (OperatorException e) {
                close();
                throw e;
            }
        }

        List<Path> receiveFiles() {
            return links.stream().map(SourceLink::receiveSnapshot).toList();
        }

        @Override
        public void close() {
            links.forEach(SourceLink::close);
        }
    }

    /// Checks the data of all masters before it changes the target.
    private List<Path> copySnapshots(List<SourceImport> imports) {
        var files = receiveSnapshots(imports);
        try (var tasks = new Tasks<Boolean>()) {
            for (int i = 0; i < imports.size(); i++) {
                var source = imports.get(i);
                var file = files.get(i);
                tasks.submit(() -> {
                    source.sendSnapshot(file, followsWrites);
                    return true;
                });
            }
            tasks.awaitAll(() -> showProgress("copied " + Terminal.formatNumber(copiedKeyCount.get()) + " keys"));
        }
        return files;
    }

    private List<Path> receiveSnapshots(List<SourceImport> imports) {
        var warnings = new ConcurrentSkipListSet<String>();
        try (var tasks = new Tasks<Path>()) {
            for (var source : imports) {
                tasks.submit(() -> source.receiveSnapshot(followsWrites, skipsModuleKeys, warnings::add));
            }
            var files = tasks.awaitAll(() -> showProgress("receiving the data"));
            warnings.forEach(terminal::printWarning);
            return files;
        }
    }

    private void followUntilCutover(List<SourceImport> imports) {
        var isCutoverRequested = new AtomicBoolean();
        Runnable requestCutover = () -> {
            if (!isCutoverRequested.compareAndSet(false, true)) {
                Runtime.getRuntime().exit(CommandLine.ExitCode.SOFTWARE);
            }
            try {
                imports.forEach(SourceImport::endAtCurrentOffset);
            } catch (OperatorException e) {
                terminal.printError(e.getMessage() + ". Try again");
                isCutoverRequested.set(false);
            }
        };
        Signals.registerHandler("INT", requestCutover);
        Thread.ofPlatform().daemon().name("enter").start(() -> {
            while (!isCutoverRequested.get() && terminal.awaitEnter()) {
                if (!isCutoverRequested.get()) {
                    requestCutover.run();
                }
            }
        });
        printLineUnlessJson("The copy is complete and follows the source.");
        try (var tasks = new Tasks<Boolean>()) {
            for (var source : imports) {
                tasks.submit(() -> {
                    source.replayCommands(targetHadKeys);
                    return true;
                });
            }
            tasks.awaitAll(() -> showLag(imports, isCutoverRequested.get()));
        }
    }

    /// Asks for the cutover only after the writes from the time of the copy are applied, so that it is short.
    private void showLag(List<SourceImport> imports, boolean isCutoverRequested) {
        var lagByteStatistics =
                imports.stream().mapToLong(SourceImport::lagBytes).summaryStatistics();
        if (!hasCaughtUp && !isCutoverRequested && lagByteStatistics.getMax() <= CAUGHT_UP_LAG_BYTES_MAX) {
            hasCaughtUp = true;
            printLineUnlessJson("The target has caught up. Stop the writes of the source's clients, then press Enter.");
        }
        showProgress(
                "%s bytes of commands behind the source".formatted(Terminal.formatNumber(lagByteStatistics.getSum())));
    }

    private void printLineUnlessJson(String line) {
        if (!isJson) {
            terminal.printLine(line);
        }
    }

    private void showProgress(String text) {
        if (!isJson) {
            terminal.showProgress(text);
        }
    }

    private boolean wasEverythingImported() {
        return skippedData.isEmpty() && (comparison == null || comparison.differentKeyCount() == 0);
    }

    private void printReport(long elapsedMs) {
        if (isJson) {
            var json = Json.newObject().put("keys", copiedKeyCount.get()).put("milliseconds", elapsedMs);
            var skippedCountsJson = json.putObject("leftOut");
            skippedData.skippedCountByCategory().forEach((kind, count) -> skippedCountsJson.put(kind, count.sum()));
            if (comparison != null) {
                json.put("compared", comparison.comparedKeyCount()).put("different", comparison.differentKeyCount());
                var differencesJson = json.putArray("differences");
                comparison.differenceLines().forEach(differencesJson::add);
            }
            Json.print(terminal, json);
            return;
        }
        skippedData
                .skippedCountByCategory()
                .forEach((kind, count) ->
                        terminal.printError("not imported: %s %s".formatted(Terminal.formatNumber(count.sum()), kind)));
        if (comparison != null) {
            comparison.differenceLines().forEach(terminal::printLine);
            terminal.printLine("%s keys compared, %s differ"
                    .formatted(
                            Terminal.formatNumber(comparison.comparedKeyCount()),
                            Terminal.formatNumber(comparison.differentKeyCount())));
        }
        terminal.printLine("%s %s keys copied in %.1f s"
                .formatted(
                        wasEverythingImported() ? terminal.styled(Style.GOOD, "[OK]") : "Incomplete:",
                        Terminal.formatNumber(copiedKeyCount.get()),
                        elapsedMs / 1e3));
    }
}
