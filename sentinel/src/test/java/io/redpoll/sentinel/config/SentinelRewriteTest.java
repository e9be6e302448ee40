package io.redpoll.sentinel.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.ConfigSources;
import io.redpoll.proto.rpc.Configure;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.Monitor;
import io.redpoll.proto.rpc.Monitored;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.proto.rpc.ShardEntry;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.StateLimits;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class SentinelRewriteTest {
    private static final Settings SETTINGS =
            Settings.newBuilder().setQuorum(2).setAuthPass("secret").build();

    @TempDir
    Path directory;

    @Test
    void settingsFromTheEnvironmentAreNotWritten() throws Exception {
        var written = rewritten(
                "SENTINEL monitor one 10.0.0.1 6379 2\n",
                Map.of(
                        "REDPOLL_CONF_SENTINEL_AUTH_PASS", "one secret",
                        "REDPOLL_CONF_SENTINEL_MONITOR", "two 10.0.0.1 6379 2"));
        assertEquals("sentinel monitor one 10.0.0.2 6379 2", written.getFirst());
        assertFalse(written.toString().contains("secret"), written.toString());
        assertFalse(written.toString().contains(" two "), written.toString());
    }

    @Test
    void linesAreKeptUntilTheGroupStateReplacesThem() throws Exception {
        var lines = List.of(
                "SENTINEL  monitor \"one\" 10.0.0.2 6379 2",
                "sentinel known-replica one 10.0.0.3 6379",
                "sentinel monitor three 10.0.0.1 6379 2");
        assertEquals(lines, rewritten(String.join("\n", lines), Map.of()).subList(0, 3));
    }

    @Test
    void removalIsRememberedOnlyIfTheLineIsInTheFile() throws Exception {
        var path = Files.writeString(
                directory.resolve("sentinel.conf"), "port 1\nuser old on\nsentinel monitor m h 1 1\n");
        var file = new SentinelRewrite(ConfigSources.read(List.of(path.toString())));
        file.setLine(List.of("user", "new"), List.of("on"));
        file.writeFile();
        file.setLine(List.of("user", "new"), List.of());
        file.setLine(List.of("user", "old"), List.of());
        file.removeMaster("m");
        for (int i = 0; i < 3_000; i++) {
            file.setLine(List.of("user", "u" + i), List.of());
            file.removeMaster("m" + i);
        }
        var forgotten = List.of("user u0 on", "sentinel monitor m0 h 1 1");
        Files.write(path, forgotten, StandardOpenOption.APPEND);
        file.writeFile();
        assertEquals(List.of("port 1", forgotten.getFirst(), forgotten.getLast()), Files.readAllLines(path));
    }

    /// `Aa` and `BB` have the same hash code. A linear search among these names would take minutes.
    @Test
    @Timeout(30)
    void namesWithEqualHashCodesAreWritten() throws Exception {
        var names = List.of("u".repeat(200));
        for (int i = 0; i < 15; i++) {
            names = names.stream()
                    .flatMap(name -> Stream.of(name + "Aa", name + "BB"))
                    .toList();
        }
        var path = Files.createFile(directory.resolve("sentinel.conf"));
        var file = new SentinelRewrite(ConfigSources.read(List.of(path.toString())));

        names.forEach(name -> file.setLine(List.of("user", name), List.of("on")));
        file.writeFile();

        assertEquals(names.size(), Files.readAllLines(path).size());
    }

    @Test
    void invalidValuesAreNotWritten() throws Exception {
        var state = ControlSnapshot.newBuilder();
        addMaster(state, "*", 1);
        addMaster(state, "portless", 0);
        addMaster(state, "m", 1).getShardBuilder().addReplicas("unknown");
        state.getSettingsBuilder(2).getCurrentBuilder().setDownAfterMs(-1).setCrashDetectionValue(9);

        var config = new SentinelFile()
                .read(ConfigSources.read(List.of(written(state).toString())));
        assertEquals(
                List.of("m"),
                config.masters().stream().map(MasterDirectives::name).toList());
    }

    @Test
    void masterWithTooManyLinesIsNotWritten() throws Exception {
        var state = ControlSnapshot.newBuilder();
        addMaster(state, "m", 1);
        var host = "\0".repeat(10_000);
        for (long chars = 0; chars <= StateLimits.PROCESS_WIDE.heapBudgetBytes() / 32; chars += 4L * host.length()) {
            state.getMapBuilder().addSentinelsBuilder().setHost(host).setPort(1);
        }
        assertEquals(0, Files.size(written(state)));
    }

    @Test
    void linesFromBeforeARestartCountTowardsTheLimit() throws Exception {
        var path = written(stateWithOverHalfOfTheLimit("before"));
        var before = Files.readString(path);
        assertTrue(before.contains("sentinel monitor before "));

        var restarted = new SentinelRewrite(ConfigSources.read(List.of(path.toString())));
        restarted.updateMasters(
                new ControlState(stateWithOverHalfOfTheLimit("after").build()), "self");
        restarted.writeFile();

        assertEquals(before.length(), Files.size(path));
    }

    private static ControlSnapshot.Builder stateWithOverHalfOfTheLimit(String master) {
        var state = ControlSnapshot.newBuilder();
        addMaster(state, master, 1);
        var host = "\0".repeat(10_000);
        for (long chars = 0; chars <= StateLimits.PROCESS_WIDE.heapBudgetBytes() / 64; chars += 4L * host.length()) {
            state.getMapBuilder()
                    .addSentinelsBuilder()
                    .setId("id")
                    .setHost(host)
                    .setPort(1);
        }
        return state;
    }

    private static Monitored.Builder addMaster(ControlSnapshot.Builder state, String name, int port) {
        state.addSettingsBuilder().setName(name).setCurrent(SETTINGS);
        return state.addMonitoredBuilder()
                .setShard(ShardEntry.newBuilder().setName(name))
                .addNodes(NodeEntry.newBuilder().setHost("h").setPort(port));
    }

    private Path written(ControlSnapshot.Builder state) throws Exception {
        var path = Files.createFile(directory.resolve("sentinel.conf"));
        var file = new SentinelRewrite(ConfigSources.read(List.of(path.toString())));
        file.updateMasters(new ControlState(state.build()), "self");
        file.writeFile();
        return path;
    }

    /// The lines of a file after a state with the masters `one` and `two` was written into it.
    private List<String> rewritten(String text, Map<String, String> environment) throws Exception {
        var path = Files.writeString(directory.resolve("sentinel.conf"), text);
        var file = new SentinelRewrite(ConfigSources.read(List.of(path.toString()), "", environment));
        var state = ControlState.empty();
        for (var name : List.of("one", "two")) {
            var monitor = Monitor.newBuilder().setName(name).setHost("10.0.0.2").setPort(6379);
            var configure = Configure.newBuilder().setName(name).setSettings(SETTINGS);
            state = state.apply(ControlEntry.newBuilder().setMonitor(monitor).build())
                    .state()
                    .apply(ControlEntry.newBuilder().setConfigure(configure).build())
                    .state();
        }
        file.updateMasters(state, "self");
        file.writeFile();
        return Files.readAllLines(path);
    }
}
