package io.redpoll.chaos.container;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.chaos.cluster.Programs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// The `docker` command, and the image that all tests of this package use.
final class Docker {
    /// A base image with Java for the Dockerfile, created from the programs of this machine, because CI has no access
    /// to a registry.
    private static final String BASE = "redpoll-test-base";

    private static final String IMAGE = "redpoll-test";

    /// A label on images and containers, to find what a test has left behind: `docker ps --filter
    /// label=io.redpoll.test`.
    static final String LABEL = "io.redpoll.test";

    private static final Duration WITHIN = Duration.ofMinutes(3);

    private Docker() {}

    static Programs.Outcome run(String... words) {
        return run(WITHIN, words);
    }

    private static Programs.Outcome run(Duration within, String... words) {
        return Programs.run(
                within, Stream.concat(Stream.of("docker"), Stream.of(words)).toArray(String[]::new));
    }

    /// The output of the command.
    ///
    /// @throws AssertionError if it failed
    static String output(String... words) {
        return successful(run(words));
    }

    private static String successful(Programs.Outcome outcome) {
        assertEquals(0, outcome.code(), outcome.output());
        return outcome.output().strip();
    }

    /// The name of the image. The first call builds it from the packaged distribution.
    static String image() {
        return Image.NAME;
    }

    /// Built once, when the first test needs it.
    private static final class Image {
        static final String NAME = build();

        private static String build() {
            var deploy = Programs.home().resolve("deploy");
            var script = deploy.resolve("image/base");
            var base = BASE + ":" + version(script);
            if (run("image", "inspect", base).code() != 0) {
                successful(Programs.run(Duration.ofMinutes(3), script.toString(), base));
            }
            var command = new ArrayList<>(List.of("build", "--force-rm", "--label", LABEL, "-t", IMAGE));
            for (var argument : List.of("BASE=" + base, "VERSION=1.2.3", "REVISION=abc")) {
                command.addAll(List.of("--build-arg", argument));
            }
            command.add(deploy.resolve("target/image").toString());
            successful(run(Duration.ofMinutes(8), command.toArray(String[]::new)));
            // Removes images of earlier builds, which have no name any more.
            output("image", "prune", "--force", "--filter", "label=" + LABEL);
            return IMAGE;
        }

        /// A hash of the file's content, so that each change of the file gives a new version.
        private static String version(Path file) {
            try {
                return Integer.toHexString(Files.readString(file).hashCode());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
