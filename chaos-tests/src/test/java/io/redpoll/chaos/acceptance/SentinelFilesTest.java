package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.CLUSTER;
import static io.redpoll.testing.Need.OTHER_PROGRAMS;
import static io.redpoll.testing.Need.REAL_SERVER;
import static io.redpoll.testing.Need.ROOT;

import io.redpoll.chaos.cluster.Installation;
import io.redpoll.chaos.cluster.Installation.Software;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Configuration files and start scripts in the manner of well-known charts, operators and roles. Each is a script in
/// `chaos-tests/src/test/installations`, where `defaults.bash` says what a script defines.
///
/// The full run also runs them with Redis, to show that they are valid.
@Needs({CLUSTER, REAL_SERVER, OTHER_PROGRAMS, ROOT})
class SentinelFilesTest {
    private static final Path DIRECTORY = Programs.home().resolve("chaos-tests/src/test/installations");

    record Script(Software software, String name) {
        /// A command that runs another command with the definitions of this script.
        String call(String command) {
            return "source '%s'; source '%s'; %s"
                    .formatted(DIRECTORY.resolve("defaults.bash"), DIRECTORY.resolve(name), command);
        }

        @Override
        public String toString() {
            return software + " " + name;
        }
    }

    static Stream<Script> scripts() throws IOException {
        return Stream.concat(
                Rotation.sample(scripts(Software.REDPOLL), 2).stream(),
                Rotation.sample(scripts(Software.REDIS), 0).stream());
    }

    private static List<Script> scripts(Software software) throws IOException {
        try (var files = Files.list(DIRECTORY)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> name.endsWith(".sh"))
                    .sorted()
                    .map(name -> new Script(software, name))
                    .toList();
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("scripts")
    void commonInstallationsStartAndFailOver(Script script) throws IOException {
        try (var installation = new Installation(script.software + "-" + script.name, 3, Installation.CLIENT_PORTS)) {
            var nodes = hosts(installation.require(script.call("echo $NODES")));
            var sentinels = hosts(installation.require(script.call("echo $SENTINELS")));
            var masterName = installation.require(script.call("echo $MASTER_NAME"));
            var nodeLogin = installation.require(script.call("echo ${PASSWORD:+--pass $PASSWORD}"));
            var sentinelLogin =
                    installation.require(script.call("echo ${SENTINEL_PASSWORD:+--pass $SENTINEL_PASSWORD}"));
            var administrator = new Administrator(installation, nodeLogin, sentinelLogin);

            for (int host : nodes) {
                installation.start(host, script.software, script.call("start_node"));
            }
            for (int host : sentinels) {
                installation.start(host, script.software, script.call("start_sentinel"));
            }
            nodes.forEach(host -> administrator.node(host).await("PING", "PONG"));
            sentinels.forEach(host -> administrator.sentinel(host).await("PING", "PONG"));
            installation.require(script.call("set -x; configure"));
            administrator.awaitSentinels(sentinels, masterName, nodes.size() - 1);

            var options = nodeLogin + " " + sentinelLogin.replace("--pass", "--sentinel-pass");
            administrator.startApplication(options + " --master " + masterName, sentinels, Installation.SENTINEL_PORT);
            administrator.killMaster(nodes);
            installation.await(() -> {
                var outcome = installation.run(script.call("set -x; check_failover"));
                return outcome.code() == 0 ? null : outcome.output();
            });
        }
    }

    private static List<Integer> hosts(String count) {
        return IntStream.range(0, Integer.parseInt(count)).boxed().toList();
    }
}
