package io.redpoll.chaos.acceptance;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.cluster.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// `bin/launch` must not use a cache of classes that is older than the program. Runs with a `java` that only prints its
/// arguments.
class ClassCacheTest {
    @TempDir
    Path home;

    @ParameterizedTest
    @ValueSource(strings = {"lib/sentinel-1.jar", "lib/node-1.jar", "bin/jvm.options"})
    void aChangedFileMakesTheCacheStale(String changed) throws IOException {
        Files.createDirectory(home.resolve("bin"));
        Files.createDirectory(home.resolve("lib"));
        Files.copy(Programs.home().resolve("bin/launch"), home.resolve("bin/launch"));
        script("bin/java-home", "echo '" + home + "'");
        script("bin/java", "echo \"$@\"");
        for (var file : List.of("lib/sentinel-1.jar", "lib/node-1.jar", "bin/jvm.options")) {
            write(file, 1_000);
        }
        write("lib/server.aot", 2_000);
        assertTrue(usesCache());

        write(changed, 3_000);

        assertFalse(usesCache());
    }

    private void script(String file, String line) throws IOException {
        assertTrue(Files.writeString(home.resolve(file), "#!/bin/sh\n" + line)
                .toFile()
                .setExecutable(true));
    }

    private void write(String file, long timeMs) throws IOException {
        Files.setLastModifiedTime(Files.writeString(home.resolve(file), ""), FileTime.fromMillis(timeMs));
    }

    private boolean usesCache() {
        var output = Programs.run(
                        Duration.ofMinutes(1), "sh", home.resolve("bin/launch").toString(), "node")
                .output();
        assertTrue(output.contains("io.redpoll.node.Main"), output);
        return output.contains("-XX:AOTCache=");
    }
}
