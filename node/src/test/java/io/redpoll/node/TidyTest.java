package io.redpoll.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Checks of the repository for which there is no tool: the list of packages is complete, links in documents work, and
/// each TO-DO has a name. It is in this module because the build runs its tests early.
class TidyTest {
    private static final Path ROOT = root();
    private static final Set<String> SKIPPED = Set.of("target", ".git", "data", "__pycache__", "node_modules");
    private static final Pattern PACKAGE = Pattern.compile("`(io\\.redpoll(?:\\.[a-z]+)+)`");
    private static final Pattern DIRECTIVE = Pattern.compile("Setting<[^=]*=\\s*ALL\\s*\\.\\w+\\(\\s*\"([^\"]+)\"");
    private static final Pattern LINK = Pattern.compile("\\]\\(([^)#\\s]+)(?:#[^)]*)?\\)");
    private static final Pattern ANCHOR = Pattern.compile("\\]\\(([^)#\\s]*)#([^)\\s]+)\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ +(.+)$");
    private static final Pattern MESSAGES = Pattern.compile("(?m)^\\|[^|]*\\|");
    private static final Pattern QUOTED = Pattern.compile("`([^`]+)`");
    private static final Pattern PROGRAM =
            Pattern.compile("(?m)^ {4}.*?(?<![\\w./-])((?:bin|benchmarks|deploy)/(?!target)[\\w./-]+)");
    private static final Pattern NODE_COMMAND = Pattern.compile("(?m)^ {4,}.*redpoll-node ([^#\\n]+)");
    private static final Pattern OPTION = Pattern.compile("--([a-z-]+)");
    private static final Pattern COMPILED_METHOD = Pattern.compile("(?m)^-XX:CompileCommand=\\w+,([\\w.$]+)::(\\w+)$");
    private static final Pattern LINE_BREAK = Pattern.compile("\\s*\\R\\s*(?:///?|#)?\\s*");
    private static final Pattern JOINED_HEADING = Pattern.compile("(?m)^ */// #+ .*\\R(?! *///\\R)");
    /// Phrases that readers did not understand at once, each with the usual wording.
    private static final Map<String, String> UNUSUAL = Map.ofEntries(
            Map.entry("whose time is over", "that has expired"),
            Map.entry("where there is no", "if there is no"),
            Map.entry("where there is one", "if there is one"),
            Map.entry("again and again", "repeatedly"),
            Map.entry("leads no longer", "is not the master any more"),
            Map.entry("gives way to", "is replaced by"),
            Map.entry("given back", "freed"),
            Map.entry("given up", "cancelled"),
            Map.entry("came to nothing", "failed"),
            Map.entry("passed over", "skipped"),
            Map.entry("something else than", "anything other than"),
            Map.entry("stands still", "is suspended"),
            Map.entry("to mend", "to repair"),
            Map.entry("count for nothing", "are ignored"),
            Map.entry("turns round", "negates"),
            Map.entry("is to have", "should have"));
    private static final Pattern UNOWNED = Pattern.compile("\\b(?:TO" + "DO|FIX" + "ME|XX" + "X)\\b(?!\\([a-z]+\\))");

    @Test
    void everyPackageIsOnTheArchitecturePage() {
        var missing = new TreeSet<>(packages());
        missing.removeAll(describedPackages());
        assertEquals(Set.of(), missing, "packages that docs/architecture.md does not name");
    }

    @Test
    void theArchitecturePageNamesOnlyPackagesThatExist() {
        var gone = new TreeSet<>(describedPackages());
        gone.removeAll(packages());
        assertEquals(Set.of(), gone, "packages in docs/architecture.md that do not exist");
    }

    @Test
    void everyPackageHasADescription() {
        var silent = files(".java")
                .filter(file -> file.toString().contains("/src/main/java/"))
                .filter(file -> !contains(file.resolveSibling("package-info.java"), "///"))
                .map(file -> ROOT.relativize(file).toString())
                .toList();
        assertEquals(List.of(), silent, "packages without a package-info.java that begins with a sentence");
    }

    @Test
    void everyDocumentIsInTheIndex() {
        var index = links(ROOT.resolve("docs/README.md"));
        var missing = files(".md")
                .filter(file -> file.startsWith(ROOT.resolve("docs")) && !file.equals(ROOT.resolve("docs/README.md")))
                .filter(file -> !index.contains(file))
                .map(file -> ROOT.relativize(file).toString())
                .toList();
        assertEquals(List.of(), missing, "documents that docs/README.md does not link to");
    }

    @Test
    void everyEffectiveDirectiveIsDocumented() {
        var described = text(ROOT.resolve("docs/configuration.md"));
        var missing = files(".java")
                .filter(file -> file.toString().contains("/src/main/java/io/redpoll/node/config/"))
                .filter(file -> !file.endsWith("OtherDirectives.java"))
                .flatMap(file -> DIRECTIVE.matcher(text(file)).results())
                .map(result -> result.group(1))
                .filter(name -> !described.contains("`" + name + "`"))
                .toList();
        assertEquals(List.of(), missing, "directives that docs/configuration.md does not describe");
    }

    @Test
    void linkTargetsExist() {
        var broken = new ArrayList<String>();
        files(".md")
                .forEach(file -> links(file).stream()
                        .filter(target -> !Files.exists(target))
                        .forEach(target -> broken.add(ROOT.relativize(file) + " -> " + ROOT.relativize(target))));
        assertEquals(List.of(), broken);
    }

    @Test
    void linkAnchorsMatchExistingHeadings() {
        var broken = new ArrayList<String>();
        files(".md")
                .forEach(file -> ANCHOR.matcher(text(file))
                        .results()
                        .filter(link -> !link.group(1).contains(":"))
                        .filter(link -> !anchors(link.group(1).isEmpty() ? file : file.resolveSibling(link.group(1)))
                                .contains(link.group(2)))
                        .forEach(link ->
                                broken.add(ROOT.relativize(file) + " -> " + link.group(1) + "#" + link.group(2))));
        assertEquals(List.of(), broken);
    }

    /// Checks the errors and log lines in the first column of docs/troubleshooting.md. Variable parts are written as
    /// `…`.
    @Test
    void documentedMessagesExistInTheCode() {
        var sources = files(".java")
                .filter(file -> file.toString().contains("/src/main/java/"))
                .map(file -> text(file).replaceAll("\"\\s*\\+\\s*\"", "").replace("''", "'"))
                .collect(Collectors.joining());
        var unknown = MESSAGES.matcher(text(ROOT.resolve("docs/troubleshooting.md")))
                .results()
                .flatMap(cell -> QUOTED.matcher(cell.group()).results())
                .flatMap(message -> Stream.of(message.group(1).split("…|HOST:PORT|\\d+ |^ERR ")))
                .map(part -> part.replaceAll("^[ :,]+|[ :,]+$", ""))
                .filter(part -> part.contains(" ") && !sources.contains(part))
                .toList();
        assertEquals(List.of(), unknown, "messages in docs/troubleshooting.md that no program writes");
    }

    /// `DocumentedCommandsTest` checks the options of cluster-cli.
    @Test
    void commandLinesInDocumentsAreValid() {
        var settings = files(".java")
                .filter(file -> file.toString().contains("/src/main/java/io/redpoll/node/config/"))
                .map(TidyTest::text)
                .collect(Collectors.joining());
        var wrong = new TreeSet<String>();
        files(".md").map(TidyTest::text).forEach(text -> {
            PROGRAM.matcher(text)
                    .results()
                    .map(program -> program.group(1))
                    .filter(program -> !Files.exists(ROOT.resolve(program)))
                    .forEach(wrong::add);
            NODE_COMMAND
                    .matcher(text)
                    .results()
                    .flatMap(command -> OPTION.matcher(command.group(1)).results())
                    .filter(option -> !settings.contains('"' + option.group(1) + '"'))
                    .forEach(option -> wrong.add(option.group()));
        });
        assertEquals(Set.of(), wrong, "files and directives of command lines in documents that do not exist");
    }

    /// The JVM silently ignores an option for a method that does not exist.
    @Test
    void methodsInJvmOptionsExist() throws ClassNotFoundException {
        var options = COMPILED_METHOD
                .matcher(text(ROOT.resolve("bin/jvm.options")))
                .results()
                .toList();
        assertFalse(options.isEmpty());
        for (var option : options) {
            var owner = Class.forName(option.group(1), false, TidyTest.class.getClassLoader());
            assertTrue(
                    Stream.of(owner.getDeclaredMethods())
                            .anyMatch(method -> method.getName().equals(option.group(2))),
                    option.group());
        }
    }

    @Test
    void textUsesStandardTerminology() {
        var found = new TreeSet<String>();
        Stream.of(".java", ".proto", ".md", ".yaml", ".py")
                .flatMap(TidyTest::files)
                .filter(file -> !file.endsWith("TidyTest.java"))
                .forEach(file -> {
                    var text = LINE_BREAK.matcher(text(file)).replaceAll(" ");
                    UNUSUAL.forEach((phrase, usual) -> {
                        if (text.contains(phrase)) {
                            found.add("%s: \"%s\"; write \"%s\"".formatted(ROOT.relativize(file), phrase, usual));
                        }
                    });
                });
        assertEquals(Set.of(), found, "phrases that readers do not understand at once");
    }

    /// A formatter joins a heading in a comment with the text after it, unless there is an empty line.
    @Test
    void headingInACommentIsFollowedByAnEmptyLine() {
        var joined = files(".java")
                .filter(file -> JOINED_HEADING.matcher(text(file)).find())
                .map(file -> ROOT.relativize(file).toString())
                .toList();
        assertEquals(List.of(), joined, "headings in comments that no empty line follows");
    }

    @Test
    void everyTodoHasAnOwner() {
        var unowned = Stream.of(".java", ".proto", ".md", ".xml", ".sh", ".py")
                .flatMap(TidyTest::files)
                .filter(file -> UNOWNED.matcher(text(file)).find())
                .map(file -> ROOT.relativize(file).toString())
                .toList();
        assertEquals(List.of(), unowned, "a note to do something names who: TO" + "DO(name)");
    }

    private static Set<String> describedPackages() {
        return PACKAGE.matcher(text(ROOT.resolve("docs/architecture.md")))
                .results()
                .map(result -> result.group(1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /// Packages with our own sources, and those of generated protobuf classes.
    private static Set<String> packages() {
        var packages = new TreeSet<String>();
        files(".java")
                .filter(file -> file.toString().contains("/java/io/redpoll/")
                        && (file.toString().contains("/src/main/")
                                || file.toString().contains("/chaos-tests/")))
                .forEach(file -> packages.add(file.toString()
                        .replaceFirst(".*/java/", "")
                        .replaceFirst("/[^/]+$", "")
                        .replace('/', '.')));
        files(".proto")
                .forEach(file -> Pattern.compile("option java_package = \"([^\"]+)\"")
                        .matcher(text(file))
                        .results()
                        .forEach((MatchResult result) -> packages.add(result.group(1))));
        return packages;
    }

    /// The anchors of a document's headings: lower case, hyphens instead of blanks, no punctuation.
    private static Set<String> anchors(Path document) {
        return HEADING.matcher(text(document))
                .results()
                .map(heading -> heading.group(1)
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\w\\- ]", "")
                        .replace(' ', '-'))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /// The files that a document links to, without external links.
    private static Set<Path> links(Path document) {
        return LINK.matcher(text(document))
                .results()
                .map(result -> result.group(1))
                .filter(target -> !target.contains(":"))
                .map(target -> document.resolveSibling(target).normalize())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /// Ignores directories such as `target`, because other tests change files there at the same time.
    private static Stream<Path> files(String ending) {
        var found = new ArrayList<Path>();
        try {
            Files.walkFileTree(ROOT, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                    return SKIPPED.contains(String.valueOf(directory.getFileName()))
                            ? FileVisitResult.SKIP_SUBTREE
                            : FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                    if (attributes.isRegularFile() && file.toString().endsWith(ending)) {
                        found.add(file);
                    }
                    return FileVisitResult.CONTINUE;
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return found.stream();
    }

    private static boolean contains(Path file, String text) {
        return Files.exists(file) && text(file).contains(text);
    }

    private static String text(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Path root() {
        for (Path folder = Path.of("").toAbsolutePath(); folder != null; folder = folder.getParent()) {
            if (Files.exists(folder.resolve("mvnw"))) {
                return folder;
            }
        }
        throw new IllegalStateException("not run in the repository");
    }
}
