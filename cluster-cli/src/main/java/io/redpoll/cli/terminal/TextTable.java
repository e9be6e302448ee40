package io.redpoll.cli.terminal;

import io.redpoll.cli.terminal.Terminal.Style;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Rows under a heading, in columns as wide as their widest cell. Colour codes do not count towards the width.
public final class TextTable {
    private final List<String> columnNames;
    private final Set<Integer> rightAlignedColumns;
    private final List<List<String>> rows = new ArrayList<>();

    /// @param columnHeadings column names; a column whose name begins with `>` is aligned to the right, for
    ///     numbers
    public TextTable(String... columnHeadings) {
        var names = new ArrayList<String>();
        var rightAlignedIndexes = new HashSet<Integer>();
        for (int column = 0; column < columnHeadings.length; column++) {
            boolean isRightAligned = columnHeadings[column].startsWith(">");
            names.add(isRightAligned ? columnHeadings[column].substring(1) : columnHeadings[column]);
            if (isRightAligned) {
                rightAlignedIndexes.add(column);
            }
        }
        this.columnNames = List.copyOf(names);
        this.rightAlignedColumns = Set.copyOf(rightAlignedIndexes);
    }

    public void addRow(Object... cells) {
        var row = new ArrayList<String>();
        for (Object cell : cells) {
            row.add(String.valueOf(cell));
        }
        rows.add(row);
    }

    public void print(Terminal terminal) {
        var widths = new int[columnNames.size()];
        for (int column = 0; column < widths.length; column++) {
            widths[column] = columnNames.get(column).length();
            for (var row : rows) {
                widths[column] = Math.max(widths[column], visibleWidth(row.get(column)));
            }
        }
        terminal.printLine(terminal.styled(Style.BOLD, formatRow(columnNames, widths)));
        for (var row : rows) {
            terminal.printLine(formatRow(row, widths));
        }
    }

    private String formatRow(List<String> cells, int[] widths) {
        var line = new StringBuilder();
        for (int column = 0; column < cells.size(); column++) {
            String padding = " ".repeat(widths[column] - visibleWidth(cells.get(column)));
            boolean isRightAligned = rightAlignedColumns.contains(column);
            line.append(isRightAligned ? padding : "").append(cells.get(column)).append(isRightAligned ? "" : padding);
            line.append(column < cells.size() - 1 ? "  " : "");
        }
        return line.toString().stripTrailing();
    }

    private static int visibleWidth(String cell) {
        return cell.replaceAll("\u001b\\[[0-9;]*m", "").length();
    }
}
