package io.redpoll.chaos.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// The directories in `target/runs` that hold the logs and data of servers. A directory is kept if a test fails while
/// it exists, and is otherwise deleted after its servers have stopped.
///
/// JUnit applies this extension to all tests of the module (`junit-platform.properties`). It relies on the tests of one
/// JVM running one after the other.
public final class RunDirectories implements AfterEachCallback, AfterAllCallback {
    private static final Path PARENT = Path.of("target", "runs").toAbsolutePath();

    /// The directories that no failed test has used. Guarded by the class, as is [#RELEASED].
    private static final Set<Path> DELETABLE = new LinkedHashSet<>();

    private static final Set<Path> RELEASED = new LinkedHashSet<>();

    static {
        // For the shared cluster, which stops after the last test.
        Runtime.getRuntime().addShutdownHook(new Thread(RunDirectories::deleteReleased));
    }

    /// Creates an empty directory whose name begins with `name`.
    public static synchronized Path create(String name) {
        try {
            var directory = Files.createTempDirectory(Files.createDirectories(PARENT), name + "-");
            DELETABLE.add(directory);
            return directory;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Says that the servers of a directory have stopped. It is deleted when the current test has passed.
    public static synchronized void release(Path directory) {
        RELEASED.add(directory);
    }

    @Override
    public void afterEach(ExtensionContext test) {
        finish(test);
    }

    @Override
    public void afterAll(ExtensionContext testClass) {
        finish(testClass);
    }

    private static synchronized void finish(ExtensionContext context) {
        if (context.getExecutionException().isPresent()) {
            DELETABLE.forEach(directory -> System.err.println("Logs and data of the failed run are in " + directory));
            DELETABLE.clear();
        }
        deleteReleased();
    }

    private static synchronized void deleteReleased() {
        RELEASED.stream().filter(DELETABLE::remove).forEach(RunDirectories::delete);
        RELEASED.clear();
    }

    private static void delete(Path directory) {
        try (var paths = Files.walk(directory)) {
            for (var path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
