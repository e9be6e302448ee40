package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Flag.FAST;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.config.Dialect;
import java.util.SplittableRandom;

/// LOLWUT: a picture, because Redis has one.
public final class LolwutCommands implements Family {
    private static final int DEFAULT_BIRD_ROWS = 3;
    private static final int DEFAULT_PICTURE_COLUMNS = 60;
    private static final int DIMENSION_MAX = 200;

    /// A redpoll looks left or right, or has its head under a wing.
    private static final String[][] BIRD_DRAWINGS = {
        {" __   ", "<o )_ ", " \\_/=>"},
        {"   __ ", " _( o>", "<=\\_/ "},
        {"  __  ", " (__)_", "  \\_/=>"},
    };

    private final String redpollVersion;

    public LolwutCommands(String redpollVersion) {
        this.redpollVersion = redpollVersion;
    }

    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command lolwut = reads("lolwut [VERSION version:integer] [columns:integer] [wires:integer]", FAST)
            .does("Shows a picture, and the version.")
            .since("5.0.0", "O(N) where N is the size of the picture")
            .arity(-1)
            .by(this::lolwut);

    /// Replies with a picture of redpolls on wires, which differs for each VERSION, and a line with the server's
    /// version.
    void lolwut(Call call) {
        int sizeArgumentIndex = 1;
        long seed = 1;
        if (call.count() > 1 && call.at(1).is("VERSION")) {
            seed = call.count() > 2 ? call.longAt(2) : seed;
            sizeArgumentIndex = 3;
        }
        int columns = call.count() > sizeArgumentIndex
                ? clampDimension(call.longAt(sizeArgumentIndex))
                : DEFAULT_PICTURE_COLUMNS;
        int birdRowCount = call.count() > sizeArgumentIndex + 1
                ? clampDimension(call.longAt(sizeArgumentIndex + 1))
                : DEFAULT_BIRD_ROWS;
        call.reply()
                .verbatim(
                        "txt",
                        drawPicture(new SplittableRandom(seed), columns, birdRowCount) + "\n"
                                + versionLine(call.reportedDialect()) + "\n");
    }

    private String versionLine(Dialect dialect) {
        var server = dialect.serverName();
        return "Redpoll " + redpollVersion + ", " + Character.toUpperCase(server.charAt(0)) + server.substring(1)
                + " ver. " + dialect.serverVersion();
    }

    private static int clampDimension(long requestedSize) {
        return Math.clamp(requestedSize, 1, DIMENSION_MAX);
    }

    private static String drawPicture(SplittableRandom random, int columns, int birdRowCount) {
        var picture = new StringBuilder();
        for (int birdRow = 0; birdRow < birdRowCount; birdRow++) {
            var lines = new StringBuilder[] {new StringBuilder(), new StringBuilder(), new StringBuilder()};
            while (lines[0].length() < columns) {
                var bird = BIRD_DRAWINGS[random.nextInt(BIRD_DRAWINGS.length)];
                int gap = random.nextInt(1, 9);
                for (int i = 0; i < lines.length; i++) {
                    lines[i].append(" ".repeat(gap)).append(bird[i]);
                    lines[i].append(" ".repeat(Math.max(0, 7 - bird[i].length())));
                }
            }
            for (var line : lines) {
                picture.append(line.toString().stripTrailing()).append('\n');
            }
            picture.append("-".repeat(lines[0].length())).append("\n\n");
        }
        return picture.toString();
    }
}
