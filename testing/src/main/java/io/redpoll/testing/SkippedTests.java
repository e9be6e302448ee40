package io.redpoll.testing;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/// Collects the tests that a build skips, and lists them at its end.
///
/// JUnit loads this listener in every JVM that runs tests. All of them append to the file that the system property
/// `skipped.tests` names, one line for each test: the reason, a tab, the name.
public final class SkippedTests implements TestExecutionListener {
    private static final String FILE_PROPERTY = "skipped.tests";

    /// Prints the list in a file, grouped by reason.
    ///
    /// @param arguments the path of the file, which is missing if no test was skipped
    /// @throws IllegalStateException if a test was skipped in a tier that must run all
    public static void main(String[] arguments) throws IOException {
        var file = Path.of(arguments[0]);
        if (Files.exists(file)) {
            System.out.print(formatReport(Files.readAllLines(file)));
            requireSkipsAllowed(Tier.current());
            System.out.println("To install what they need and run them, use .ci/run");
        }
    }

    static void requireSkipsAllowed(Tier tier) {
        if (tier.includes(Tier.CI)) {
            throw new IllegalStateException("the tests listed above were skipped, which this tier does not allow");
        }
    }

    static String formatReport(List<String> lines) {
        Map<String, Set<String>> byReason = new TreeMap<>();
        for (var line : lines) {
            var fields = line.split("\t", 2);
            byReason.computeIfAbsent(fields[0], _ -> new TreeSet<>()).add(fields[1]);
        }
        var report = new StringBuilder();
        byReason.forEach((reason, tests) -> {
            report.append("Skipped (").append(reason).append("):\n");
            tests.forEach(test -> report.append("    ").append(test).append('\n'));
        });
        return report.toString();
    }

    /// Adds a line to the list, also for a part of a test that JUnit does not know as a test of its own.
    public static void add(String name, String reason) {
        var file = System.getProperty(FILE_PROPERTY);
        if (file == null) {
            return;
        }
        try {
            var path = Path.of(file);
            Files.createDirectories(path.getParent());
            Files.writeString(path, reason.replaceAll("\\s+", " ") + "\t" + name + "\n", CREATE, APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        add(testName(test), reason);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.ABORTED) {
            add(testName(test), result.getThrowable().map(Throwable::getMessage).orElse("an assumption failed"));
        }
    }

    private static String testName(TestIdentifier test) {
        var source = test.getSource().orElse(null);
        if (source instanceof MethodSource method) {
            return method.getJavaClass().getSimpleName() + "." + method.getMethodName();
        }
        return source instanceof ClassSource type ? type.getJavaClass().getSimpleName() : test.getDisplayName();
    }
}
