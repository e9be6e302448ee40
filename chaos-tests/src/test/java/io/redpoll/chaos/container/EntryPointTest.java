package io.redpoll.chaos.container;

import static io.redpoll.testing.Need.DOCKER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.cluster.Programs;
import io.redpoll.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests which program the image starts for given arguments, and as which user.
@Needs(DOCKER)
class EntryPointTest {
    private record Case(String words, String started) {}

    private static final List<Case> CASES = List.of(
            new Case("", "redpoll-node --daemonize no"),
            new Case("--appendonly yes", "redpoll-node --appendonly yes --daemonize no"),
            new Case("/etc/redis.conf --port 7000", "redpoll-node /etc/redis.conf --port 7000 --daemonize no"),
            new Case("redis-server --save ''", "redpoll-node --save  --daemonize no"),
            new Case("valkey-server /etc/redis.conf", "redpoll-node /etc/redis.conf --daemonize no"),
            new Case("redpoll-node", "redpoll-node --daemonize no"),
            new Case("-", "redpoll-node --daemonize no -"),
            new Case(
                    "redis-server /etc/redis.conf --port 1 -",
                    "redpoll-node /etc/redis.conf --port 1 --daemonize no -"),
            new Case("redis-sentinel /etc/sentinel.conf", "redpoll-sentinel /etc/sentinel.conf --daemonize no"),
            new Case("valkey-sentinel /etc/sentinel.conf", "redpoll-sentinel /etc/sentinel.conf --daemonize no"),
            new Case(
                    "redis-server /etc/sentinel.conf --sentinel",
                    "redpoll-sentinel /etc/sentinel.conf --sentinel --daemonize no"),
            new Case(
                    "/etc/sentinel.conf --sentinel --port 1",
                    "redpoll-sentinel /etc/sentinel.conf --sentinel --port 1 --daemonize no"));

    private static final Case OTHER = new Case("cluster-cli info", "cluster-cli info");

    @TempDir
    Path directory;

    /// Each case runs with stubs that only print how they were started.
    @ParameterizedTest
    @ValueSource(strings = {"0:0", "999:999", "12345:0"})
    void argumentsSelectTheProgram(String user) throws IOException {
        writeStubs();
        var cases = new ArrayList<>(CASES);
        cases.add(OTHER);
        var script = cases.stream()
                .map(each -> "docker-entrypoint.sh " + each.words)
                .collect(Collectors.joining("\n", "PATH=/programs:$PATH\n", "\n"));
        var output = Docker.output(
                "run",
                "--rm",
                "--user",
                user,
                "--read-only",
                "--volume",
                directory + ":/programs:ro",
                "--entrypoint",
                "sh",
                Docker.image(),
                "-c",
                script);
        var id = user.substring(0, user.indexOf(':'));
        var server = id.equals("0") ? "999" : id;
        var expected = CASES.stream().map(each -> server + " " + each.started).collect(Collectors.toList());
        expected.add(id + " " + OTHER.started);
        assertEquals(String.join("\n", expected), output);
    }

    private void writeStubs() throws IOException {
        for (var program : List.of("redpoll-node", "redpoll-sentinel", "cluster-cli")) {
            var file = Files.writeString(directory.resolve(program), "#!/bin/sh\necho $(id -u) ${0##*/} \"$@\"\n");
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    @Test
    void redisArgsAndRedisStackConfAreUsed() throws IOException {
        writeStubs();
        var file = Files.writeString(directory.resolve("redis-stack.conf"), "");
        var output = Docker.output(
                "run",
                "--rm",
                "--env",
                "REDIS_ARGS=--requirepass secret",
                "--volume",
                file + ":/redis-stack.conf:ro",
                "--volume",
                directory + ":/programs:ro",
                "--entrypoint",
                "sh",
                Docker.image(),
                "-c",
                """
                PATH=/programs:$PATH
                docker-entrypoint.sh
                docker-entrypoint.sh --port 1
                docker-entrypoint.sh redis-server /etc/redis.conf""");
        assertEquals("""
                999 redpoll-node /redis-stack.conf --requirepass secret --daemonize no
                999 redpoll-node /redis-stack.conf --port 1 --requirepass secret --daemonize no
                999 redpoll-node /etc/redis.conf --requirepass secret --daemonize no""", output);
    }

    /// A read-only root file system, any user, and a /tmp with noexec, which is Docker's default.
    @Test
    void unprivilegedServerReadsItsPasswordFromAFile() throws Exception {
        var password = Files.writeString(directory.resolve("password"), "secret\n");
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        var options = List.of(
                "--user",
                "12345:0",
                "--read-only",
                "--tmpfs",
                "/tmp",
                "--cap-drop",
                "ALL",
                "--volume",
                password + ":/run/secrets/password:ro",
                "--env",
                "REDIS_PASSWORD_FILE=/run/secrets/password",
                "--env",
                "REDIS_EXTRA_FLAGS=--databases 3");
        try (var container = Container.start(options, "redis-server", "--appendonly", "yes")) {
            container.awaitServer("secret");
            try (var client = container.client("")) {
                assertTrue(client.ask("GET key").contains("NOAUTH"));
                assertEquals("+OK", client.ask("AUTH secret"));
                assertEquals("[$databases, $3]", client.ask("CONFIG GET databases"));
            }
            assertTrue(container.uses("/lib/libnetty_transport_native_epoll"));
        }
    }

    @Test
    void errorNamesDirectoryWithoutPermission() throws IOException {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        var outcome =
                Docker.run("run", "--rm", "--user", "12345:12345", "--volume", directory + ":/data", Docker.image());
        assertEquals(new Programs.Outcome(1, """
                User 12345 cannot write in /data: \
                run 'chown -R 12345 DIRECTORY' for the directory that is mounted there
                """), outcome);
    }

    @Test
    void anyUserCanStartTheImageWithoutAVolume() {
        try (var container = Container.start(List.of("--user", "1000:1000"), "redis-server", "--save", "")) {
            container.awaitServer("");
        }
    }

    /// Otherwise the node would start empty beside its data, and write to an anonymous volume.
    @Test
    void bitnamiVolumeIsNotIgnored() {
        var outcome = Docker.run("run", "--rm", "--tmpfs", "/bitnami/redis/data", Docker.image());
        assertEquals(new Programs.Outcome(1, """
                Nothing reads /bitnami/redis here: mount the directory with the data at /data, \
                and name a configuration file as the first argument
                """), outcome);
    }

    /// A volume that Redis's image has written to as root is still usable.
    @Test
    void filesOfOtherUsersAreTakenOver() {
        var output = Docker.output("run", "--rm", "--entrypoint", "sh", Docker.image(), "-c", """
                mkdir appendonlydir && touch appendonlydir/1.aof && chown -R 0 . && chmod 700 .
                docker-entrypoint.sh redis-server --port nonsense 2>/dev/null
                find . ! -user 999""");
        assertEquals("", output);
    }
}
