package io.redpoll.cli.files;

import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.cli.terminal.Terminal.Style;
import io.redpoll.node.rdb.RdbFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Shows and checks RDB files.
@Command(
        name = "rdb",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND",
        description = "Checks RDB files.",
        footer = {"", "Example:", "  cluster-cli rdb check /data/node-1/dump.rdb"})
public final class RdbCommand {
    private final Terminal terminal;

    public RdbCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Command(
            name = "check",
            mixinStandardHelpOptions = true,
            description = "Reads a file completely, verifies its checksum and shows what is in it.")
    int check(
            @Parameters(paramLabel = "FILE") Path path,
            @Option(names = "--json", description = "Writes JSON.") boolean isJson) {
        var contents = new RdbContents();
        try (var file = new RdbFile(path)) {
            file.read(contents);
        } catch (NoSuchFileException e) {
            throw new OperatorException("there is no file " + path);
        } catch (IOException e) {
            throw new OperatorException(String.valueOf(e.getMessage()));
        }
        contents.warnings().forEach(terminal::printWarning);
        if (isJson) {
            Json.print(
                    terminal,
                    Json.newObject()
                            .put("keys", contents.keyCount())
                            .put("expires", contents.expiringKeyCount())
                            .put("databases", contents.databaseNumbers().size())
                            .put("libraries", contents.libraryCount()));
        } else {
            terminal.printLine("%s %s: %s keys in %d databases, %s of them with an expiry; %d libraries of functions"
                    .formatted(
                            terminal.styled(Style.GOOD, "[OK]"),
                            path,
                            Terminal.formatNumber(contents.keyCount()),
                            contents.databaseNumbers().size(),
                            Terminal.formatNumber(contents.expiringKeyCount()),
                            contents.libraryCount()));
        }
        return 0;
    }
}
