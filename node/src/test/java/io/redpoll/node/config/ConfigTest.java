package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.Config.Assignment;
import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "foo bar | Bad directive or wrong number of arguments",
                "nosuch alice | Bad directive or wrong number of arguments",
                "rename-command CONFIG | wrong number of arguments",
                "loadmodule redisbloom.so | modules and their data types are not supported: remove the line",
                "cluster-databases 2 | a cluster has only one database",
                "rdma-port 1 | RDMA is not supported: remove the line",
                "port | wrong number of arguments",
                "port 1 2 | wrong number of arguments",
                "port abc | argument couldn't be parsed into an integer",
                "port +1 | argument couldn't be parsed into an integer",
                "port 01 | argument couldn't be parsed into an integer",
                "port 70000 | argument must be between 0 and 65535 inclusive",
                "appendonly maybe | argument must be 'yes' or 'no'",
                "maxmemory abc | argument must be a memory value",
                "maxmemory -1 | argument must be a memory value",
                "maxmemory 1.5gb | argument must be a memory value",
                "maxmemory 99999999999gb | argument must be a memory value",
                "maxmemory-clients 200% | percentage argument must be less or equal to 100",
                "loglevel loud | argument(s) must be one of the following: debug, verbose, notice, warning, nothing",
                "save 1 | Invalid save parameters",
                "save 1 a | Invalid save parameters",
                "client-output-buffer-limit normal 1 | Wrong number of arguments in buffer limit configuration.",
                "client-output-buffer-limit foo 1 1 1 | Invalid client class specified in buffer limit configuration.",
                "replicaof a | wrong number of arguments",
                "replicaof a b | Invalid master port",
                "oom-score-adj-values 1 2 | wrong number of arguments",
                "notify-keyspace-events KEAQ | Invalid event class character. Use 'Ag$lshzxeKEtmdn'.",
                "latency-tracking-info-percentiles 50 x | Invalid latency-tracking-info-percentiles parameters",
                "latency-tracking-info-percentiles 101 | latency-tracking-info-percentiles parameters should sit"
                        + " between [0.0,100.0]",
                "dir /not/there | Can't use '/not/there' as dir: No such directory",
                "appendfilename a/b | appendfilename can't be a path, just a filename",
                "cluster-sentinels nohost | 'nohost' is not host:port",
                "tls-cluster maybe | argument must be 'yes' or 'no'",
                "tls-protocols SSLv3 | Invalid tls-protocols specified. Use a combination of TLSv1, TLSv1.1, TLSv1.2"
                        + " and TLSv1.3.",
            })
    void invalidLineIsReportedWithItsReason(String line, String reason) {
        var error = assertThrows(ConfigFileException.class, () -> read(line));
        assertTrue(error.fullReport().endsWith("\n" + reason + "\n"), error.fullReport());
    }

    @Test
    void conflictingDirectivesAreReported() {
        var error =
                assertThrows(ConfigFileException.class, () -> read("slaveof 127.0.0.1 6379", "cluster-enabled yes"));
        assertTrue(error.fullReport().contains(">>> 'slaveof \"127.0.0.1\" \"6379\"'"), error.fullReport());
    }

    @Test
    void laterLinesWin() throws Exception {
        assertEquals(2, ServerConfig.of(read("port 1", "port 2")).port());
    }

    @Test
    void multipleSaveLinesAccumulate() throws Exception {
        assertEquals("900 1 300 10", value(read("save 900 1", "save 300 10"), "save"));
        assertEquals("", value(read("save 900 1", "save"), "save"));
        assertEquals("300 10", value(read("save 900 1", "save", "save 300 10"), "save"));
    }

    @Test
    void formerDirectiveNamesStillWork() throws Exception {
        var config = read("slave-priority 7");
        assertEquals(7, ReplicationConfig.of(config).replicaPriority());
        assertEquals(Map.of("slave-priority", "7", "replica-priority", "7"), matching(config, "*-priority"));
    }

    @Test
    void directivesWithoutEffectAreListedOnce() throws Exception {
        assertEquals(
                List.of("hz", "set-proc-title"),
                read("hz 1", "port 1", "hz 2", "set-proc-title no", "activerehashing yes")
                        .ignoredDirectives());
    }

    @Test
    void memoryUnitsMatchRedis() throws Exception {
        for (var unit : Map.of("5", 5L, "5b", 5L, "5k", 5000L, "5KB", 5120L, "1m", 1_000_000L, "1Gb", 1L << 30)
                .entrySet()) {
            assertEquals(Long.toString(unit.getValue()), value(read("maxmemory " + unit.getKey()), "maxmemory"));
        }
    }

    @Test
    void directiveMatchedByManyPatternsIsReturnedOnce() throws Exception {
        var found = matching(read("save 1 2"), "Save", "SAVE", "sav?");
        assertEquals(Map.of("Save", "1 2"), found);
    }

    @Test
    void configGetAcceptsNamesAndGlobsInAnyCase() throws Exception {
        var config = read("maxmemory 5");
        assertEquals(Map.of("MaxMemory", "5"), matching(config, "MaxMemory"));
        assertEquals(
                Map.of("maxmemory", "5", "maxmemory-samples", "5"),
                matching(config, "MAXMEMORY-S*", "maxmemory", "maxmem?ry"));
        assertEquals(Map.of(), matching(config, "nothing"));
    }

    @Test
    void configSetIsAtomic() throws Exception {
        var config = NodeDirectives.defaults();
        config.applyConfigSet(List.of(new Assignment("maxmemory", "1mb"), new Assignment("TIMEOUT", "5")));
        assertEquals("1048576", value(config, "maxmemory"));
        assertEquals(5, ServerConfig.of(config).idleTimeoutSeconds());
        assertThrows(
                ConfigException.class,
                () -> config.applyConfigSet(
                        List.of(new Assignment("maxmemory", "2mb"), new Assignment("timeout", "-1"))));
        assertEquals("1048576", value(config, "maxmemory"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "foo | 1 | Unknown option or number of arguments for CONFIG SET - 'foo'",
                "port | abc | argument couldn't be parsed into an integer",
                "maxmemory | abc | argument must be a memory value",
                "timeout | -1 | argument must be between 0 and 2147483647 inclusive",
                "databases | 3 | can't set immutable config",
                "dir | /tmp | can't set protected config",
                "dbfilename | x | can't set protected config",
                "shutdown-on-sigterm | foo | argument(s) must be one of the following: default, save, nosave, now,"
                        + " force",
                "save | abc | Invalid save parameters",
            })
    void setReportsTheReasonOfAnError(String name, String value, String reason) {
        var config = NodeDirectives.defaults();
        var error =
                assertThrows(ConfigException.class, () -> config.applyConfigSet(List.of(new Assignment(name, value))));
        assertEquals(
                reason.startsWith("Unknown")
                        ? reason
                        : "CONFIG SET failed (possibly related to argument '" + name + "') - " + reason,
                error.reason());
    }

    @Test
    void setRefusesADirectiveThatIsNamedTwice() {
        var error = assertThrows(
                ConfigException.class,
                () -> NodeDirectives.defaults()
                        .applyConfigSet(List.of(
                                new Assignment("slave-priority", "1"), new Assignment("replica-priority", "2"))));
        assertEquals(
                "CONFIG SET failed (possibly related to argument 'replica-priority') - duplicate parameter",
                error.reason());
    }

    @Test
    void hiddenDirectivesAreFoundOnlyByExactName() throws Exception {
        var config = read("rename-command GET \"\"");
        assertFalse(matching(config, "*").containsKey("key-load-delay"));
        assertEquals(Map.of("key-load-delay", "0"), matching(config, "key-load-delay"));
        assertFalse(matching(config, "*").containsKey("rename-command"));
    }

    /// Tools that send back the output of CONFIG GET do not know our own directives.
    @Test
    void immutableRedpollDirectivesAcceptTheirCurrentValue() throws Exception {
        var config = NodeDirectives.defaults();
        config.applyConfigSet(List.of(new Assignment("metrics-port", "0")));
        assertThrows(ConfigException.class, () -> config.applyConfigSet(List.of(new Assignment("metrics-port", "1"))));
        assertThrows(ConfigException.class, () -> config.applyConfigSet(List.of(new Assignment("databases", "16"))));
    }

    @Test
    void setMergesLimitsAndReplacesSavePoints() throws Exception {
        var config = read("save 900 1", "client-output-buffer-limit normal 1kb 2 3");
        config.applyConfigSet(List.of(
                new Assignment("save", "60 5"), new Assignment("client-output-buffer-limit", "replica 1gb 512mb 60")));
        assertEquals("60 5", value(config, "save"));
        assertEquals(
                "normal 1024 2 3 slave 1073741824 536870912 60 pubsub 33554432 8388608 60",
                value(config, "client-output-buffer-limit"));
    }

    @Test
    void listenerIsNotifiedOnlyOfItsOwnSettings() throws Exception {
        var config = NodeDirectives.defaults();
        var told = new ArrayList<SecurityConfig>();
        assertEquals(List.of(), config.subscribe(SecurityConfig::of, told::add).passwords());
        config.applyConfigSet(List.of(new Assignment("timeout", "1")));
        assertEquals(List.of(), told);
        config.applyConfigSet(List.of(new Assignment("requirepass", "secret")));
        assertEquals(List.of(new SecurityConfig(List.of("secret"), ProtectedCommandAccess.NO)), told);
    }

    @Test
    void changeThatAListenerRefusesIsUndone() throws Exception {
        var config = NodeDirectives.defaults();
        var told = new ArrayList<Integer>();
        config.subscribe(ServerConfig::of, server -> told.add(server.idleTimeoutSeconds()));
        config.subscribe(SecurityConfig::of, security -> {
            if (!security.passwords().isEmpty()) {
                throw new ConfigException("not today");
            }
        });
        var error = assertThrows(
                ConfigException.class,
                () -> config.applyConfigSet(
                        List.of(new Assignment("timeout", "9"), new Assignment("requirepass", "x"))));
        assertEquals("CONFIG SET failed (possibly related to argument 'timeout') - not today", error.reason());
        assertEquals(List.of(9, 0), told);
        assertEquals("0", value(config, "timeout"));
    }

    @Test
    void changeIsUndoneAfterAnUnexpectedException() {
        var config = NodeDirectives.defaults();
        config.subscribe(ServerConfig::of, _ -> {
            throw new UnsupportedOperationException();
        });

        assertThrows(
                UnsupportedOperationException.class,
                () -> config.applyConfigSet(List.of(new Assignment("timeout", "9"))));

        assertEquals("0", value(config, "timeout"));
    }

    @Test
    void configGetDoesNotShowUsers() throws Exception {
        assertEquals(Map.of(), matching(read("user alice on >secret"), "user"));
    }

    @Test
    void keyspaceAppliesChangesOfItsDirectives() throws Exception {
        var config = read("databases 4", "maxmemory 1gb");
        var keyspace = KeyspaceDirectives.createLiveConfig(config);
        assertEquals(4, keyspace.databaseCount());
        assertEquals(1L << 30, keyspace.maxmemoryBytes());
        config.applyConfigSet(
                List.of(new Assignment("maxmemory-policy", "allkeys-lru"), new Assignment("maxmemory-samples", "10")));
        assertEquals(EvictionPolicy.ALLKEYS_LRU, keyspace.policy());
        assertEquals(10, keyspace.samples());
    }

    @Test
    void externalPortMustDifferFromTheOthers() {
        var error = assertThrows(
                ConfigFileException.class, () -> read("cluster-enabled yes", "cluster-external-port 6379"));

        assertTrue(error.fullReport().contains("port and cluster-external-port are the same"), error::fullReport);
    }

    @Test
    void metricsPortMustDifferFromTheOthers() {
        var error = assertThrows(ConfigFileException.class, () -> read("metrics-port 6379"));

        assertTrue(error.fullReport().contains("port and metrics-port are the same"), error::fullReport);
    }

    static Config read(String... lines) throws ConfigFileException {
        var arguments = new ArrayList<String>();
        for (var line : lines) {
            var words = line.split(" ", -1);
            arguments.add("--" + words[0]);
            arguments.addAll(Arrays.asList(words).subList(1, words.length));
        }
        return NodeDirectives.read(arguments);
    }

    static String value(Config config, String name) {
        return config.valueAsText(name);
    }

    private static Map<String, String> matching(Config config, String... patterns) {
        var found = new TreeMap<String, String>(String.CASE_INSENSITIVE_ORDER);
        for (var pattern : patterns) {
            config.collectMatching(Slice.of(pattern), found);
        }
        return Map.copyOf(found);
    }
}
