package io.redpoll.node.config;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.DialectTable.Kind;
import io.redpoll.node.config.DialectTable.Row;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

class DialectTableTest {
    private static final Path DOCUMENT = Path.of("../docs/dialects.md");
    private static final String GENERATED_PART = "<!-- Generated from dialects.txt by DialectTableTest. -->\n";

    @Test
    void everyBehaviorHasOneRow() {
        assertEquals(
                Arrays.stream(Behavior.values()).map(Behavior::name).sorted().toList(),
                rowsOf(Kind.BEHAVIOR).stream().map(Row::subject).sorted().toList());
    }

    @Test
    void noDialectHasTwoRowsForOneSubject() {
        var seen = new HashSet<List<Object>>();
        for (var row : DialectTable.ROWS) {
            for (var name : row.dialects()) {
                var dialect = Dialect.valueOf(name.toUpperCase(Locale.ROOT));
                assertTrue(seen.add(List.of(row.kind(), dialect, row.subject())), row::toString);
            }
        }
    }

    @Test
    void rewordedErrorKeepsItsVariableParts() {
        var wording = ErrorWording.of("ERR no {} in '{}'", "ERR {} is missing from {}.");
        assertEquals("ERR a is missing from b'c.", wording.reword("ERR no a in 'b'c'"));
        assertNull(wording.reword("ERR no a in '"));
        assertNull(ErrorWording.of("ERR a", "ERR b").reword("ERR a or ERR a"));
    }

    @Test
    void documentShowsTheTable() throws IOException {
        var document = Files.readString(DOCUMENT);
        var expected = document.substring(0, document.indexOf(GENERATED_PART))
                + GENERATED_PART
                + Arrays.stream(Kind.values()).map(DialectTableTest::section).collect(joining());
        Files.writeString(Path.of("target/dialects.md"), expected);
        assertTrue(expected.equals(document), "The table has changed. Run: cp node/target/dialects.md docs/");
    }

    private static String section(Kind kind) {
        var heading = switch (kind) {
            case BEHAVIOR -> "## Behavior\n\n| Dialect | What it does |\n|---|---|";
            case ERROR -> "## Errors\n\n`{}` stands for any text.\n\n| Dialect | Error | Instead of |\n|---|---|---|";
            case BRAND ->
                "## The name of the product\n\n`extended-redis-compatibility yes` turns these off, and HELLO then reports Redis 7.2.\n\n| Dialect | Text | Instead of |\n|---|---|---|";
            case INFO ->
                "## INFO\n\nOnly these dialects have what is *shown*.\n\n| Dialect | Section and fields | Change |\n|---|---|---|";
            case CLIENT -> "## Further fields of CLIENT LIST\n\n| Dialect | Field | Value |\n|---|---|---|";
            case COMMAND ->
                "## Commands\n\nFlags and arity change how a command runs, the rest only what COMMAND says.\n\n| Dialect | Property | Value |\n|---|---|---|";
        };
        return "\n" + heading + "\n"
                + rowsOf(kind).stream().map(DialectTableTest::line).collect(joining());
    }

    private static String line(Row row) {
        var cells = switch (row.kind()) {
            case BEHAVIOR -> List.of(row.value());
            case ERROR, BRAND -> List.of("`" + row.value() + "`", "`" + row.subject() + "`");
            case COMMAND -> List.of(row.subject(), "`" + row.value() + "`");
            default -> List.of("`" + row.subject() + "`", row.value());
        };
        return "| " + String.join(", ", row.dialects())
                + cells.stream().map(cell -> " | " + cell.replace("|", "\\|")).collect(joining()) + " |\n";
    }

    private static List<Row> rowsOf(Kind kind) {
        return DialectTable.ROWS.stream().filter(row -> row.kind() == kind).toList();
    }
}
