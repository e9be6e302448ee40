package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.ClusterConfig.Endpoint;
import io.redpoll.node.config.Config.Assignment;
import io.redpoll.node.config.JournalConfig.Fsync;
import io.redpoll.node.config.JournalConfig.Verify;
import io.redpoll.node.config.OutputLimits.Limit;
import io.redpoll.node.metrics.RedisLogFormatter;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.cluster.HostAndPort;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NodeDirectivesTest {
    /// Directives whose default differs from Redis's, with our default.
    private static final Map<String, String> OWN_DEFAULTS = Map.of(
            "activedefrag",
            "yes",
            "active-defrag-ignore-bytes",
            Integer.toString(10 << 20),
            "cluster-node-timeout",
            "2000",
            "cluster-allow-reads-when-down",
            "yes",
            "cluster-require-full-coverage",
            "report",
            "io-threads",
            Integer.toString(Math.max(1, Runtime.getRuntime().availableProcessors() - 1)));

    @Test
    void everyRedisDirectiveReturnsItsDefault() throws IOException {
        var config = NodeDirectives.defaults();
        var ours = new TreeMap<String, String>();
        config.collectMatching(Slice.of("*"), ours);
        for (var line : recorded("redis-7.0")) {
            var name = line.substring(0, line.indexOf('\t'));
            var value = line.substring(line.indexOf('\t') + 1);
            assertEquals(OWN_DEFAULTS.getOrDefault(name, value), ours.get(name), name);
        }
    }

    /// Each directive is tested with the default value that these servers write into their own files.
    @ParameterizedTest
    @ValueSource(strings = {"redis-8.8", "valkey-9.1"})
    void everyDirectiveOfTheNewestServersIsAccepted(String server) throws Exception {
        for (var line : recorded(server)) {
            var name = line.substring(0, line.indexOf('\t'));
            var value = line.substring(line.indexOf('\t') + 1);
            if (name.equals("replicaof") || name.equals("slaveof")) {
                continue; // no server accepts their default
            }
            var config = NodeDirectives.read(List.of("--" + name, value));
            assertTrue(config.findSetting(name) != null, name);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "repl-diskless-load flushdb",
                "repl-diskless-load flush-before-load",
                "shutdown-on-sigterm failover",
                "cluster-slot-stats-enabled cpu net",
                "slot-migration-max-failover-repl-bytes -1"
            })
    void valuesOfTheNewestServersAreAccepted(String line) {
        assertDoesNotThrow(() -> ConfigTest.read(line));
    }

    @Test
    void fileOnlyDirectivesAreAccepted() throws Exception {
        var config = ConfigTest.read(
                "list-max-ziplist-entries 5",
                "lua-replicate-commands yes",
                "search-timeout 10",
                "user alice on",
                "rename-command KEYS x");
        assertEquals(
                List.of("list-max-ziplist-entries", "lua-replicate-commands", "search-timeout"),
                config.ignoredDirectives());
    }

    @Test
    void missingDirIsAcceptedIfTheCommandLineOverridesIt(@TempDir Path directory) throws Exception {
        var file = Files.writeString(directory.resolve("redis.conf"), "dir /not/there\nport 7000\n");
        var config = NodeDirectives.read(List.of(file.toString(), "--dir", directory.toString()));
        assertEquals(directory, JournalDirectives.of(config).dataDirectory());
        assertEquals(7000, ServerConfig.of(config).port());
    }

    @Test
    void bothNamesOfARenamedDirectiveWork() throws Exception {
        var config = ConfigTest.read("primaryauth a", "primaryuser b");
        assertEquals("a", ReplicationConfig.of(config).masterPassword());
        assertEquals("b", ReplicationConfig.of(config).masterUser());
        config.applyConfigSet(List.of(new Assignment("primaryauth", "c")));
        var found = new TreeMap<String, String>();
        config.collectMatching(Slice.of("primaryauth"), found);
        config.collectMatching(Slice.of("slave-p*"), found);
        config.collectMatching(Slice.of("replica-p*"), found);
        assertEquals(Map.of("primaryauth", "c", "slave-priority", "100", "replica-priority", "100"), found);
        assertTrue(Config.isSecret("primaryauth"));
    }

    /// Exporters store the output of `CONFIG GET *`, and remove only the secrets whose names they know.
    @Test
    void configGetPatternsDoNotRevealRedpollSecrets() throws Exception {
        var secret = "5ecret";
        var config = ConfigTest.read(
                "requirepass " + secret,
                "second-password " + secret,
                "masterauth " + secret,
                "cluster-secret " + secret,
                "second-cluster-secret " + secret,
                "metrics-password " + secret);
        var found = new TreeMap<String, String>();
        config.collectMatching(Slice.of("*"), found);
        found.values().removeIf(value -> !value.equals(secret));
        assertEquals(Set.of("masterauth", "requirepass"), found.keySet());
        config.collectMatching(Slice.of("cluster-secret"), found);
        assertEquals(secret, found.get("cluster-secret"));
    }

    private static List<String> recorded(String server) throws IOException {
        try (var in = NodeDirectivesTest.class.getResourceAsStream("/" + server + "/config.txt")) {
            return new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList();
        }
    }

    @Test
    void serverDirectivesHaveTheirDefaults() {
        assertEquals(
                new ServerConfig(
                        6379,
                        0,
                        6379,
                        List.of("*", "-::*"),
                        true,
                        Math.max(1, Runtime.getRuntime().availableProcessors() - 1),
                        20,
                        511,
                        300,
                        0,
                        10_000,
                        512L << 20,
                        1L << 30,
                        OutputLimits.DEFAULT,
                        new ClientMemory(0, 0),
                        "",
                        0,
                        ""),
                ServerConfig.of(NodeDirectives.defaults()));
        assertEquals(
                new ProcessConfig(
                        false,
                        "no",
                        LogLevel.NOTICE,
                        RedisLogFormatter.Format.LEGACY,
                        RedisLogFormatter.TimestampFormat.LEGACY,
                        "",
                        "",
                        10,
                        ShutdownFlags.DEFAULT,
                        ShutdownFlags.DEFAULT),
                ProcessConfig.of(NodeDirectives.defaults()));
    }

    @Test
    void mainPortIsTheTlsPortWithTlsReplicationOrWithoutAPlainPort() throws Exception {
        assertEquals(
                7001,
                ServerConfig.of(ConfigTest.read("port 0", "tls-port 7001")).peerPort());
        var both = List.of("port 7000", "tls-port 7001", "tls-replication no");
        assertEquals(
                7000,
                ServerConfig.of(ConfigTest.read(both.toArray(String[]::new))).peerPort());
        var encrypted = ServerConfig.of(ConfigTest.read("port 7000", "tls-port 7001", "tls-replication yes"));
        assertEquals(7001, encrypted.peerPort());
    }

    @Test
    void serverDirectivesAreParsed() throws Exception {
        assertEquals(
                new ServerConfig(
                        7000,
                        7001,
                        7000,
                        List.of("127.0.0.1", "::1"),
                        false,
                        3,
                        50,
                        100,
                        60,
                        30,
                        500,
                        2L << 20,
                        3L << 20,
                        new OutputLimits(new Limit(1, 2, 3), new Limit(4, 5, 6), new Limit(7, 8, 9)),
                        new ClientMemory(0, 5),
                        "/s",
                        0700,
                        "staff"),
                ServerConfig.of(ConfigTest.read(
                        "port 7000",
                        "tls-port 7001",
                        "bind 127.0.0.1 ::1",
                        "protected-mode no",
                        "io-threads 3",
                        "busy-poll-microseconds 50",
                        "tcp-backlog 100",
                        "tcp-keepalive 60",
                        "timeout 30",
                        "maxclients 500",
                        "proto-max-bulk-len 2mb",
                        "client-query-buffer-limit 3mb",
                        "client-output-buffer-limit normal 1 2 3 replica 4 5 6",
                        "client-output-buffer-limit pubsub 7 8 9",
                        "maxmemory-clients 5%",
                        "unixsocket /s",
                        "unixsocketperm 700",
                        "unixsocketgroup staff")));
    }

    @Test
    void processDirectivesAreParsed() throws Exception {
        assertEquals(
                new ProcessConfig(
                        true,
                        "auto",
                        LogLevel.DEBUG,
                        RedisLogFormatter.Format.LEGACY,
                        RedisLogFormatter.TimestampFormat.LEGACY,
                        "/tmp/a.log",
                        "/b/a.pid",
                        3,
                        new ShutdownFlags(false, true, true, false),
                        new ShutdownFlags(true, false, false, true)),
                ProcessConfig.of(ConfigTest.read(
                        "logfile a.log",
                        "dir /tmp",
                        "daemonize yes",
                        "supervised auto",
                        "loglevel debug",
                        "pidfile /b/a.pid",
                        "shutdown-timeout 3",
                        "shutdown-on-sigterm nosave now",
                        "shutdown-on-sigint save force")));
    }

    @Test
    void clientMemoryLimitMayBeAPercentage() {
        assertEquals(50, new ClientMemory(0, 5).bytesMax(1000));
        assertEquals(0, new ClientMemory(0, 5).bytesMax(0));
        assertEquals(7, new ClientMemory(7, 0).bytesMax(1000));
    }

    @Test
    void renameCommandDirectivesAreParsed() throws Exception {
        var config = ConfigTest.read("rename-command CONFIG abc", "rename-command GET x");
        assertEquals(
                Map.of("config", "abc", "get", "x"), RenamedCommands.of(config).newNameByOriginalName());
    }

    @Test
    void journalDirectivesHaveTheirDefaults() {
        assertEquals(
                JournalConfig.defaults(Path.of("").toAbsolutePath()), JournalDirectives.of(NodeDirectives.defaults()));
    }

    @Test
    void journalDirectivesAreParsed() throws Exception {
        assertEquals(
                new JournalConfig(
                        true,
                        Path.of("/tmp"),
                        "d",
                        "f",
                        Fsync.ALWAYS,
                        true,
                        50,
                        1024,
                        false,
                        Verify.STRICT,
                        true,
                        2048,
                        7),
                JournalDirectives.of(ConfigTest.read(
                        "appendonly yes",
                        "dir /tmp",
                        "appenddirname d",
                        "appendfilename f",
                        "appendfsync always",
                        "no-appendfsync-on-rewrite yes",
                        "auto-aof-rewrite-percentage 50",
                        "auto-aof-rewrite-min-size 1kb",
                        "aof-load-truncated no",
                        "aof-verify strict",
                        "aof-timestamp-enabled yes",
                        "repl-backlog-size 2kb",
                        "client-output-buffer-limit replica 7 0 0")));
    }

    @Test
    void replicationDirectivesHaveTheirDefaults() {
        assertEquals(
                new ReplicationConfig(
                        Optional.empty(),
                        "",
                        "",
                        100,
                        10,
                        true,
                        true,
                        ReplicationConfig.OnDataLoss.FOLLOW,
                        true,
                        "",
                        0,
                        60,
                        10,
                        0,
                        10,
                        1 << 20,
                        3600,
                        new OutputLimits.Limit(256 << 20, 64 << 20, 60)),
                ReplicationConfig.of(NodeDirectives.defaults()));
    }

    @Test
    void replicationDirectivesAreParsed() throws Exception {
        assertEquals(
                new ReplicationConfig(
                        Optional.of(new HostAndPort("10.0.0.1", 6380)),
                        "u",
                        "p",
                        1,
                        12,
                        false,
                        true,
                        ReplicationConfig.OnDataLoss.REFUSE,
                        false,
                        "h",
                        2,
                        3,
                        4,
                        5,
                        6,
                        7,
                        8,
                        new OutputLimits.Limit(9, 10, 11)),
                ReplicationConfig.of(ConfigTest.read(
                        "replicaof 10.0.0.1 6380",
                        "masteruser u",
                        "masterauth p",
                        "replica-priority 1",
                        "cluster-replica-validity-factor 12",
                        "replica-serve-stale-data no",
                        "replica-on-master-data-loss refuse",
                        "replica-announced no",
                        "replica-announce-ip h",
                        "replica-announce-port 2",
                        "repl-timeout 3",
                        "repl-ping-replica-period 4",
                        "min-replicas-to-write 5",
                        "min-replicas-max-lag 6",
                        "repl-backlog-size 7",
                        "repl-backlog-ttl 8",
                        "client-output-buffer-limit replica 9 10 11")));
    }

    @Test
    void clusterDirectivesHaveTheirDefaults() {
        assertEquals(
                new ClusterConfig(false, List.of(), 2_000, "", "", 0, 0, 0, -1, Endpoint.IP),
                ClusterConfig.of(NodeDirectives.defaults()));
    }

    @Test
    void clusterDirectivesAreParsed() throws Exception {
        assertEquals(
                new ClusterConfig(
                        true,
                        List.of(new HostAndPort("a", 1), new HostAndPort("::1", 2)),
                        1,
                        "ip",
                        "host",
                        2,
                        4,
                        3,
                        5,
                        Endpoint.UNKNOWN_ENDPOINT),
                ClusterConfig.of(ConfigTest.read(
                        "cluster-enabled yes",
                        "cluster-sentinels a:1 ::1:2",
                        "cluster-node-timeout 1",
                        "cluster-announce-ip ip",
                        "cluster-announce-hostname host",
                        "cluster-announce-port 2",
                        "cluster-announce-tls-port 4",
                        "cluster-announce-bus-port 3",
                        "cluster-shard 5",
                        "cluster-preferred-endpoint-type unknown-endpoint")));
    }

    @Test
    void externalAddressDirectivesAreParsed() throws Exception {
        assertEquals(new ExternalAccessConfig(0, 0, "", 0, 0), ExternalAccessConfig.of(NodeDirectives.defaults()));
        assertEquals(
                new ExternalAccessConfig(1, 2, "host", 3, 4),
                ExternalAccessConfig.of(ConfigTest.read(
                        "cluster-external-port 1",
                        "cluster-external-tls-port 2",
                        "cluster-announce-client-ip host",
                        "cluster-announce-client-port 3",
                        "cluster-announce-client-tls-port 4")));
    }

    @Test
    void encodingDirectivesHaveTheirDefaults() {
        var keyspace = KeyspaceDirectives.createLiveConfig(NodeDirectives.defaults());
        assertEquals(EncodingConfig.DEFAULT, keyspace.encodingLimits());
        assertEquals(8192, keyspace.encodingLimits().listNodeBytesMax());
        assertEquals(Integer.MAX_VALUE, keyspace.encodingLimits().listNodeEntriesMax());
        assertEquals(10, keyspace.lfuLogFactor());
        assertEquals(1, keyspace.lfuDecayMinutes());
    }

    @Test
    void encodingDirectivesAreParsed() throws Exception {
        var config = ConfigTest.read("lfu-log-factor 3", "lfu-decay-time 4");
        var keyspace = KeyspaceDirectives.createLiveConfig(config);
        assertEquals(3, keyspace.lfuLogFactor());
        assertEquals(4, keyspace.lfuDecayMinutes());
        config.applyConfigSet(List.of(
                new Assignment("hash-max-ziplist-entries", "1"),
                new Assignment("hash-max-ziplist-value", "2"),
                new Assignment("list-max-ziplist-size", "3"),
                new Assignment("set-max-intset-entries", "5"),
                new Assignment("set-max-listpack-entries", "6"),
                new Assignment("set-max-listpack-value", "7"),
                new Assignment("zset-max-ziplist-entries", "8"),
                new Assignment("zset-max-ziplist-value", "9"),
                new Assignment("stream-node-max-bytes", "10"),
                new Assignment("stream-node-max-entries", "11"),
                new Assignment("stream-idmp-duration", "12"),
                new Assignment("stream-idmp-maxsize", "13"),
                new Assignment("hll-sparse-max-bytes", "14")));
        assertEquals(new EncodingConfig(1, 2, 3, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14), keyspace.encodingLimits());
    }

    /// A positive size limits elements, a negative one bytes.
    @ParameterizedTest
    @CsvSource({"-1,4096,2147483647", "-5,65536,2147483647", "-9,65536,2147483647", "0,8192,1", "7,8192,7"})
    void listMaxListpackSizeLimitsBytesOrEntries(int size, int bytes, int entries) throws Exception {
        var encodings = EncodingConfig.of(ConfigTest.read("list-max-listpack-size " + size));
        assertEquals(bytes, encodings.listNodeBytesMax());
        assertEquals(entries, encodings.listNodeEntriesMax());
    }

    @Test
    void pubSubMonitoringAndSecurityHaveTheirDefaults() {
        var defaults = NodeDirectives.defaults();
        assertEquals(new PubSubConfig(EventClasses.NONE, 1_000_000), PubSubConfig.of(defaults));
        assertEquals(
                new MonitoringConfig(
                        10_000, 128, 1 << 20, 128, 1 << 20, 128, 32, 128, 0, true, List.of(50.0, 99.0, 99.9)),
                MonitoringConfig.of(defaults));
        assertEquals(new SecurityConfig(List.of(), ProtectedCommandAccess.NO), SecurityConfig.of(defaults));
    }

    @Test
    void notificationAndMonitoringDirectivesAreParsed() throws Exception {
        var config = ConfigTest.read(
                "notify-keyspace-events KA",
                "tracking-table-max-keys 1",
                "slowlog-log-slower-than 2",
                "slowlog-max-len 3",
                "commandlog-request-larger-than 4",
                "commandlog-large-request-max-len 5",
                "commandlog-reply-larger-than 6",
                "commandlog-large-reply-max-len 7",
                "latency-monitor-threshold 8",
                "latency-tracking no",
                "latency-tracking-info-percentiles 1 2.5",
                "requirepass x",
                "second-password y",
                "enable-debug-command local");
        var events = PubSubConfig.of(config).notifiedEventClasses();
        assertTrue(events.publishes(EventClass.HASH));
        assertFalse(events.publishes(EventClass.KEY_MISS));
        assertFalse(events.has(EventClass.KEYEVENT));
        assertEquals(1, PubSubConfig.of(config).trackedKeysMax());
        assertEquals(
                new MonitoringConfig(2, 3, 4, 5, 6, 7, 32, 128, 8, false, List.of(1.0, 2.5)),
                MonitoringConfig.of(config));
        assertEquals(new SecurityConfig(List.of("x", "y"), ProtectedCommandAccess.LOCAL), SecurityConfig.of(config));
        assertEquals("1 2.5", ConfigTest.value(config, "latency-tracking-info-percentiles"));
    }

    @ParameterizedTest
    @CsvSource({"KEA,AKE", "gK,gK", "xEg,gxE", "g$lshzxetda,A", "Amn,Anm", "'',''"})
    void classesOfEventsAreShownInAFixedOrder(String written, String shown) throws Exception {
        assertEquals(
                shown,
                ConfigTest.value(ConfigTest.read("notify-keyspace-events " + written), "notify-keyspace-events"));
    }

    @Test
    void passwordsAreNotPrinted() throws Exception {
        var config = ConfigTest.read("requirepass hush", "masterauth hush");
        assertNotEquals("", SecurityConfig.of(config).toString());
        assertEquals(-1, SecurityConfig.of(config).toString().indexOf("hush"));
        assertEquals(-1, ReplicationConfig.of(config).toString().indexOf("hush"));
    }

    /// In a shell, users write `--replicaof "10.0.0.1 6380"`.
    @Test
    void oneCommandLineArgumentMayHoldSeveralValues() throws Exception {
        assertEquals(
                ReplicationConfig.of(ConfigTest.read("replicaof 10.0.0.1 6380")),
                ReplicationConfig.of(NodeDirectives.read(List.of("--replicaof", "10.0.0.1 6380"))));
    }
}
