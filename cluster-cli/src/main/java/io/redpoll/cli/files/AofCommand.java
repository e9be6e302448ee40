package io.redpoll.cli.files;

import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.journal.AofCheck;
import io.redpoll.node.journal.AofEdits;
import io.redpoll.node.journal.AofTruncatedCopy;
import io.redpoll.node.journal.CommandSink;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.rdb.RdbFile;
import io.redpoll.platform.bytes.Slice;
import java.io.IOException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Checks, accepts and copies the append-only file of a node that is not running.
@Command(
        name = "aof",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND",
        description = "Checks the append-only file of a stopped node, accepts edits, or copies it up to some point.",
        footer = {
            "",
            "Examples:",
            "  cluster-cli aof check /data/node-1",
            "  cluster-cli aof accept /data/node-1",
            "  cluster-cli aof truncate --at 2026-03-01T09:30:00Z --to /data/copy /data/node-1",
            "  cluster-cli aof truncate --at 81432 --to /data/copy /data/node-1"
        })
public final class AofCommand {
    private static final String PATH_HELP =
            "The data directory, the directory of the append-only file, or its manifest.";

    private final Terminal terminal;

    public AofCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Command(
            name = "check",
            mixinStandardHelpOptions = true,
            description = {
                "Reads all files completely and verifies the checksums. Changes nothing.",
                "Exit code 0: the files are as a node wrote them. 1: the last write is incomplete (the next start repairs it),"
                        + " or the files were edited, written by another server, or damaged."
            })
    int check(
            @Parameters(paramLabel = "DIR", description = PATH_HELP) Path path,
            @Option(names = "--json", description = "Writes JSON.") boolean isJson) {
        var baseFileSink = new Base();
        var singleFile = LogDirectory.findSingleFile(path);
        var checkedPath =
                singleFile != null ? singleFile : LogDirectory.findConfig(path).aofDirectoryPath();
        var checkResult = singleFile != null
                ? AofCheck.checkSingleFile(LogDirectory.configForSingleFile(singleFile), Disk.system(), baseFileSink)
                : runCheck(LogDirectory.findConfig(path), baseFileSink);
        baseFileSink.contents.warnings().forEach(terminal::printWarning);
        if (isJson) {
            var json = Json.newObject()
                    .put("sound", checkResult.problems().isEmpty())
                    .put("keysInBase", baseFileSink.contents.keyCount())
                    .put("commands", checkResult.commandCount())
                    .put("increments", checkResult.incrementalFileCount())
                    .put("epoch", checkResult.lastEpoch())
                    .put("verifiedEnd", checkResult.verifiedEndPosition())
                    .put("edited", checkResult.wasExternallyEdited())
                    .put("tornBytes", checkResult.tornTailBytes());
            var problems = json.putArray("problems");
            checkResult.problems().forEach(problems::add);
            Json.print(terminal, json);
        } else {
            checkResult.problems().forEach(terminal::printError);
            terminal.printLine("%s %s: %s keys in the base, %s commands in %d increments, up to position %d of epoch %d"
                    .formatted(
                            checkResult.problems().isEmpty() ? terminal.styled(Style.GOOD, "[OK]") : "Read",
                            checkedPath,
                            Terminal.formatNumber(baseFileSink.contents.keyCount()),
                            Terminal.formatNumber(checkResult.commandCount()),
                            checkResult.incrementalFileCount(),
                            checkResult.verifiedEndPosition(),
                            checkResult.lastEpoch()));
        }
        return checkResult.problems().isEmpty() ? 0 : 1;
    }

    @Command(
            name = "accept",
            mixinStandardHelpOptions = true,
            description = {
                "Lets a node load files that you edited on purpose, although their checksums are wrong.",
                "It cannot tell an edit from damage: the node will serve whatever the files contain now."
            })
    int accept(@Parameters(paramLabel = "DIR", description = PATH_HELP) Path path) {
        var config = LogDirectory.findConfig(path);
        try {
            var acceptedFiles = AofEdits.acceptEditedFiles(config, Disk.system(), new Base());
            var okLabel = terminal.styled(Style.GOOD, "[OK]");
            acceptedFiles.forEach(
                    file -> terminal.printLine("%s %s is accepted as it is now".formatted(okLabel, file)));
            if (acceptedFiles.isEmpty()) {
                terminal.printLine("%s %s has no changes to accept".formatted(okLabel, config.aofDirectoryPath()));
            }
            return 0;
        } catch (IOException e) {
            throw new OperatorException("nothing was accepted: " + e.getMessage());
        }
    }

    @Command(
            name = "truncate",
            mixinStandardHelpOptions = true,
            description = {
                "Copies everything up to a time or a position into a new data directory.",
                "The original files are not changed. Damage after that point does not matter."
            })
    int truncate(
            @Option(
                            names = "--at",
                            required = true,
                            paramLabel = "TIME|OFFSET",
                            description = {
                                "The last second to be kept: a date and time such as 2026-03-01T09:30:00Z (the machine's"
                                        + " time zone by default), or @SECONDS since 1970. The node must have"
                                        + " run with aof-timestamp-enabled.",
                                "Or the position of the first record to be left out: a number, as check and the"
                                        + " replication offset give it."
                            })
                    String timeOrOffset,
            @Option(
                            names = "--to",
                            required = true,
                            paramLabel = "DIR",
                            description =
                                    "The data directory of the copy, for a new node. It must be empty or not exist.")
                    Path targetDirectory,
            @Parameters(paramLabel = "DIR", description = PATH_HELP) Path sourcePath) {
        var sourceConfig = LogDirectory.findConfig(sourcePath);
        var copy = new AofTruncatedCopy(
                sourceConfig,
                JournalConfig.defaults(targetDirectory, sourceConfig.aofDirectoryName(), sourceConfig.aofFileName()),
                Disk.system(),
                new Base());
        var result = writeTruncatedCopy(copy, timeOrOffset);
        terminal.printLine("%s %s has everything before position %d: a base and %s commands%s"
                .formatted(
                        terminal.styled(Style.GOOD, "[OK]"),
                        targetDirectory,
                        result.endPosition(),
                        Terminal.formatNumber(result.commandCount()),
                        result.hasCopiedEverything() ? "; nothing was left out" : ""));
        return 0;
    }

    private static AofCheck.Found runCheck(JournalConfig config, Base baseFileSink) {
        try {
            return AofCheck.checkAllFiles(config, Disk.system(), baseFileSink);
        } catch (IOException e) {
            throw new OperatorException(String.valueOf(e.getMessage()));
        }
    }

    private static AofTruncatedCopy.Made writeTruncatedCopy(AofTruncatedCopy copy, String timeOrOffset) {
        Long epochSecond = parseEpochSecond(timeOrOffset);
        try {
            return epochSecond == null
                    ? copy.copyUpToPosition(parseOffset(timeOrOffset))
                    : copy.copyUpToSecond(epochSecond);
        } catch (IOException e) {
            throw new OperatorException(String.valueOf(e.getMessage()));
        }
    }

    private static long parseOffset(String offsetText) {
        try {
            return Long.parseLong(offsetText);
        } catch (NumberFormatException e) {
            throw new OperatorException("'" + offsetText + "' is neither a position nor a date and time");
        }
    }

    /// Null if the text is not a time in seconds.
    private static @Nullable Long parseEpochSecond(String timeText) {
        try {
            if (timeText.startsWith("@")) {
                return Long.valueOf(timeText.substring(1));
            }
            return timeText.matches(".*(Z|[+-][0-9:]{2,6})") && timeText.indexOf('T') > 0
                    ? OffsetDateTime.parse(timeText).toEpochSecond()
                    : LocalDateTime.parse(timeText)
                            .atZone(ZoneId.systemDefault())
                            .toEpochSecond();
        } catch (DateTimeException | NumberFormatException e) {
            return null;
        }
    }

    /// Reads the RDB file at the start of a log.
    private static final class Base implements CommandSink {
        private final RdbContents contents = new RdbContents();

        @Override
        public void onCommand(int db, Slice[] arguments, int count) {}

        @Override
        public long loadSnapshot(Path path, long address, long size) throws IOException {
            try (var file = new RdbFile(path)) {
                return file.readRdbPreamble(contents);
            }
        }
    }
}
