package io.redpoll.node.command;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/// Checks that every command is sent by some test of this module, except for cluster commands, which the tests of whole
/// clusters send.
class TranscriptsTest {
    private static final Path TESTS =
            Files.isDirectory(Path.of("src/test/java")) ? Path.of("src/test/java") : Path.of("node/src/test/java");

    @Test
    void everyCommandIsSentByATest() throws IOException {
        var sent = sent(texts());
        var unsent = Families.table().allCommands().stream()
                .filter(command -> !command.hasSubcommands() && !isOfCluster(command))
                .map(command -> command.name)
                .filter(name -> !sent.contains(name))
                .toList();
        assertEquals(List.of(), unsent);
    }

    private static boolean isOfCluster(Command command) {
        return command.group() == Group.CLUSTER || command.name.equals("asking") || command.name.equals("readwrite");
    }

    /// The first word and the first two words after each `>` of a dialogue, and at the start of each string. They are
    /// in lower case, and two words are joined like the name of a subcommand.
    private static Set<String> sent(String texts) {
        var sent = new HashSet<String>();
        var words = Pattern.compile("(?:> |\")([a-z_.-]+)(?: ([a-z_-]+))?").matcher(texts.toLowerCase(Locale.ROOT));
        while (words.find()) {
            sent.add(words.group(1));
            sent.add(words.group(1) + "|" + words.group(2));
        }
        return sent;
    }

    private static String texts() throws IOException {
        try (var files = Files.walk(TESTS)) {
            return files.filter(file -> file.toString().endsWith(".java"))
                    .map(TranscriptsTest::text)
                    .collect(Collectors.joining("\n"));
        }
    }

    private static String text(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
