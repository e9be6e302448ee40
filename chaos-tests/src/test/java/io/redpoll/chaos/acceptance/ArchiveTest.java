package io.redpoll.chaos.acceptance;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.cluster.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The distribution archive, for users without the source tree.
@Tag("slow")
class ArchiveTest {
    private static final Path DEPLOY = Programs.home().resolve("deploy");
    private static final Duration LIMIT = Duration.ofMinutes(1);

    @Test
    void archiveHasTheFilesForSystemdAndPrometheus(@TempDir Path directory) throws IOException {
        try (var archives = Files.newDirectoryStream(DEPLOY.resolve("target"), "redpoll-*.tar.gz")) {
            run(
                    "tar",
                    "-xf",
                    archives.iterator().next().toString(),
                    "--strip-components=1",
                    "-C",
                    directory.toString());
        }
        for (var name : new String[] {"systemd", "monitoring"}) {
            run(
                    "diff",
                    "-r",
                    DEPLOY.resolve(name).toString(),
                    directory.resolve("deploy").resolve(name).toString());
        }
    }

    private static void run(String... command) {
        assertEquals(new Programs.Outcome(0, ""), Programs.run(LIMIT, command));
    }
}
