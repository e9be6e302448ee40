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
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Which cache of classes `bin/launch` uses. Runs with a `java` that only prints its arguments.
class ClassCacheTest {
    @TempDir
    Path home;

    @BeforeEach
    void install() throws IOException {
        Files.createDirectory(home.resolve("bin"));
        Files.createDirectory(home.resolve("lib"));
        Files.copy(Programs.home().resolve("bin/launch"), home.resolve("bin/launch"));
        script("bin/java-home", "echo '" + home + "'");
        script("bin/java", "echo \"$@\"");
        for (var file : List.of("lib/sentinel-1.jar", "lib/node-1.jar", "bin/jvm.options")) {
            write(file, 1_000);
        }
        write("lib/server.aot", 2_000);
        write("lib/standalone.aot", 2_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lib/sentinel-1.jar", "lib/node-1.jar", "bin/jvm.options"})
    void aChangedFileMakesTheCacheStale(String changed) throws IOException {
        assertTrue(startNode("").contains("-XX:AOTCache="));

        write(changed, 3_000);

        assertFalse(startNode("").contains("-XX:AOTCache="));
    }

    @Test
    void onlyANodeOfAClusterGetsTheClassesOfTheSentinel() throws IOException {
        var cluster = Files.writeString(home.resolve("cluster.conf"), "port 1\ncluster-enabled yes\n");
        var alone = Files.writeString(home.resolve("alone.conf"), "# cluster-enabled yes\n");

        assertTrue(startNode(cluster.toString()).contains("/server.aot"));
        assertTrue(startNode("--port 1 --cluster-enabled yes").contains("/server.aot"));
        assertTrue(startNode(alone.toString()).contains("/standalone.aot"));
        assertTrue(startNode("--cluster-enabled no --appendonly yes").contains("/standalone.aot"));
    }

    private void script(String file, String line) throws IOException {
        assertTrue(Files.writeString(home.resolve(file), "#!/bin/sh\n" + line)
                .toFile()
                .setExecutable(true));
    }

    private void write(String file, long timeMs) throws IOException {
        Files.setLastModifiedTime(Files.writeString(home.resolve(file), ""), FileTime.fromMillis(timeMs));
    }

    /// Returns the arguments of the JVM.
    private String startNode(String arguments) {
        var command = "sh '" + home.resolve("bin/launch") + "' node " + arguments;
        var output = Programs.run(Duration.ofMinutes(1), "sh", "-c", command).output();
        assertTrue(output.contains("io.redpoll.node.Main"), output);
        return output;
    }
}
