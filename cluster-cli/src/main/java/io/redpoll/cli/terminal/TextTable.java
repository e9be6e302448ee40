package io.redpoll.cli.terminal;

import io.redpoll.cli.terminal.Terminal.Style;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Rows under a heading, in columns as wide as their widest cell. Colour codes do not count towards the width.
public final class TextTable {
    private final List<String> heading;
    private final Set<Integer> rightAligned;
    private final List<List<String>> rows = new ArrayList<>();

    /// @param heading column names; a column whose name begins with `>` is aligned to the right, for numbers
    public TextTable(String... heading) {
        var names = new ArrayList<String>();
        var right = new HashSet<Integer>();
        for (int column = 0; column < heading.length; column++) {
            boolean isRight = heading[column].startsWith(">");
            names.add(isRight ? heading[column].substring(1) : heading[column]);
            if (isRight) {
                right.add(column);
            }
        }
        this.heading = List.copyOf(names);
        this.rightAligned = Set.copyOf(right);
    }

    public void row(Object... cells) {
        var row = new ArrayList<String>();
        for (Object cell : cells) {
            row.add(String.valueOf(cell));
        }
        rows.add(row);
    }

    public void print(Terminal terminal) {
        var widths = new int[heading.size()];
        for (int column = 0; column < widths.length; column++) {
            widths[column] = heading.get(column).length();
            for (var row : rows) {
                widths[column] = Math.max(widths[column], visibleWidth(row.get(column)));
            }
        }
        terminal.line(terminal.styled(Style.BOLD, line(heading, widths)));
        for (var row : rows) {
            terminal.line(line(row, widths));
        }
    }

    private String line(List<String> cells, int[] widths) {
        var line = new StringBuilder();
        for (int column = 0; column < cells.size(); column++) {
            String padding = " ".repeat(widths[column] - visibleWidth(cells.get(column)));
            boolean isRight = rightAligned.contains(column);
            line.append(isRight ? padding : "").append(cells.get(column)).append(isRight ? "" : padding);
            line.append(column < cells.size() - 1 ? "  " : "");
        }
        return line.toString().stripTrailing();
    }

    private static int visibleWidth(String cell) {
        return cell.replaceAll("\u001b\\[[0-9;]*m", "").length();
    }
}
