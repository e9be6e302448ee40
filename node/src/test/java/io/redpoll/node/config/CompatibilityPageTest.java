package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.fail;

import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Families;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/// Checks that `docs/compatibility.md` is up to date. The page is generated from our declarations and from the names
/// that Redis and Valkey list in `COMMAND LIST` and `CONFIG GET *`, plus their hidden directives.
class CompatibilityPageTest {
    private static final String REDIS = "redis-8.8";
    private static final String VALKEY = "valkey-9.1";

    /// Maps a prefix of command names to the reason why these commands are missing.
    private static final Map<String, String> REASONS = Map.of(
            "cluster|syncslots", "no: an internal command of Redis and Valkey nodes",
            "trimslots", "no: an internal command of Redis and Valkey nodes",
            "v", "no: there are no vector sets");

    @Test
    void thePageIsUpToDate() throws IOException {
        var page = intro() + commands() + directives();
        if (page.equals(Files.readString(Path.of("..", "docs", "compatibility.md")))) {
            return;
        }
        var written = Path.of("target", "compatibility.md");
        Files.createDirectories(Objects.requireNonNull(written.getParent()));
        Files.writeString(written, page);
        fail("""
                The declarations have changed. Look at the difference, and commit the new page with them:
                    cp node/target/compatibility.md docs/compatibility.md
                """);
    }

    private static String intro() {
        return """
                # Commands and directives of Redis and Valkey

                Every command and directive of Redis 8.8 and Valkey 9.1.2, and what Redpoll does with them. What works may
                differ in details: see [differences](differences.md). The declarations in the code generate this page.
                """;
    }

    private static String commands() throws IOException {
        var table = Families.table();
        return section("Commands", "Command", "commands", name -> command(name, table));
    }

    private static String command(String name, CommandTable table) {
        if (table.allCommands().stream().anyMatch(command -> command.name.equals(name))) {
            return "yes";
        }
        return REASONS.entrySet().stream()
                .filter(reason -> name.startsWith(reason.getKey()))
                .map(Map.Entry::getValue)
                .findFirst()
                .orElseThrow(() -> new AssertionError("There is no command " + name + ": say why in REASONS"));
    }

    private static String directives() throws IOException {
        var config = NodeDirectives.defaults();
        return section("Directives", "Directive", "config", name -> directive(name, config)) + """

                Configuration files can also have `include`, `rename-command` and `user`, which work, `loadmodule`, which is
                refused, and the directives of Redis 8's modules, which have no effect.
                """;
    }

    private static String directive(String name, Config config) {
        var setting = config.findSetting(name);
        if (setting == null) {
            throw new AssertionError("The directive " + name + " is not known: declare it");
        }
        if (!setting.name().equals(name)) {
            return "as `" + setting.name() + "`";
        }
        if (setting.isUnsupported()) {
            return "only the default is accepted";
        }
        return setting.hasNoEffect() ? "accepted, no effect" : "yes";
    }

    @FunctionalInterface
    private interface State {
        String of(String name);
    }

    private static String section(String title, String column, String resource, State state) throws IOException {
        var redis = names(REDIS, resource);
        var valkey = names(VALKEY, resource);
        var all = new TreeSet<>(redis);
        all.addAll(valkey);
        return "\n## " + title + "\n\n| " + column + " | Redis | Valkey | Redpoll |\n|---|---|---|---|\n"
                + all.stream()
                        .map(name -> "| `" + shown(name, resource) + "` | " + yesNo(redis.contains(name)) + " | "
                                + yesNo(valkey.contains(name)) + " | " + state.of(name) + " |\n")
                        .collect(Collectors.joining());
    }

    private static String shown(String name, String resource) {
        return resource.equals("commands") ? name.replace('|', ' ').toUpperCase(Locale.ROOT) : name;
    }

    private static String yesNo(boolean is) {
        return is ? "yes" : "no";
    }

    private static Set<String> names(String server, String resource) throws IOException {
        try (var in = CompatibilityPageTest.class.getResourceAsStream("/" + server + "/" + resource + ".txt")) {
            return new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .map(line -> line.split("\t", 2)[0])
                    .collect(Collectors.toSet());
        }
    }
}
