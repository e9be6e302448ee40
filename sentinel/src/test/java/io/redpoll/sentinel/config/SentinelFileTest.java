package io.redpoll.sentinel.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.config.ConfigFileException;
import io.redpoll.node.config.ConfigLines;
import io.redpoll.node.config.ConfigSources;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.sentinel.raft.RaftTiming;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SentinelFileTest {
    @TempDir
    Path directory;

    @Test
    void emptyConfigurationHasTheDefaults() throws Exception {
        var config = new SentinelFile().read(ConfigSources.read(List.of()));
        assertEquals(26_379, config.port());
        assertEquals(Path.of("").toAbsolutePath(), config.directory());
        assertEquals(List.of(), config.configuredPeers());
        assertEquals(List.of(), config.masters());
        assertEquals(RaftTiming.DEFAULT, config.raftTiming());
        assertEquals("", config.requirepass());
        assertFalse(config.serverConfig().isProtectedMode());
    }

    @Test
    void everyDirectiveIsRead() throws Exception {
        var config = read("""
                port 5000
                dir /tmp
                bind 127.0.0.1 10.0.0.1
                requirepass secret
                logfile /tmp/log
                pidfile /tmp/pid
                sentinel announce-ip example
                sentinel announce-port 5010
                sentinel peers a:5000 b:5001
                sentinel peers [2001:db8::1]:5002
                sentinel election-timeout 150 300
                sentinel create-cluster 3 1
                sentinel myid 0123456789012345678901234567890123456789
                sentinel monitor mymaster 127.0.0.1 6379 2
                sentinel down-after-milliseconds mymaster 900
                sentinel failover-timeout mymaster 9000
                sentinel parallel-syncs mymaster 3
                sentinel auth-pass mymaster pass
                sentinel auth-user mymaster user
                sentinel down-after-milliseconds * 700
                sentinel crash-detection mymaster yes
                sentinel crash-detection no
                """);
        assertEquals(5000, config.port());
        assertEquals(Path.of("/tmp"), config.directory());
        assertEquals(List.of("127.0.0.1", "10.0.0.1"), config.bindAddresses());
        assertEquals("secret", config.requirepass());
        assertEquals(new NewClusterSize(3, 1), config.newClusterSize());
        assertEquals("example", config.announceHost());
        assertEquals(5010, config.announcePort());
        assertEquals(
                List.of(new HostAndPort("a", 5000), new HostAndPort("b", 5001), new HostAndPort("2001:db8::1", 5002)),
                config.configuredPeers());
        assertEquals(new RaftTiming(150, 300), config.raftTiming());
        var master = config.masters().get(0);
        assertEquals(new HostAndPort("127.0.0.1", 6379), master.address());
        assertEquals(2, master.settings().getQuorum());
        assertEquals(900, master.settings().getDownAfterMs());
        assertEquals(9000, master.settings().getFailoverTimeoutMs());
        assertEquals(3, master.settings().getParallelSyncs());
        assertEquals("pass", master.settings().getAuthPass());
        assertEquals("user", master.settings().getAuthUser());
        assertEquals(700, config.masterSettings("*").getDownAfterMs());
        assertEquals(Settings.Choice.YES, master.settings().getCrashDetection());
        assertEquals(Settings.Choice.NO, config.masterSettings("*").getCrashDetection());
    }

    @Test
    void tlsPortIsTheMainPortIfThereIsNoOther() throws Exception {
        assertEquals(26_379, read("port 0\ntls-port 26379\n").peerPort());
        assertEquals(5000, read("port 5000\ntls-port 26379\n").peerPort());
        var tls = read("dir /data\ntls-cert-file server.crt\nsentinel myid x\n").tlsConfig();
        assertEquals("/data/server.crt", tls.certificateFile());
    }

    @Test
    void commandLineOverridesTheFile() throws Exception {
        var config = read(
                "port 5000\nsentinel down-after-milliseconds m 900\n",
                "--port",
                "5001",
                "--sentinel",
                "down-after-milliseconds",
                "m",
                "800");
        assertEquals(5001, config.port());
        assertEquals(800, config.masterSettings("m").getDownAfterMs());
    }

    @Test
    void fileRewrittenByRedisSentinelIsAccepted() throws Exception {
        var file = new SentinelFile();
        var config = file.read(lines("""
                dir "/tmp"
                databases 3
                syslog-enabled yes
                loadmodule /usr/lib/some.so
                SENTINEL resolve-hostnames no
                sentinel monitor m 127.0.0.1 6379 2
                sentinel rename-command m CONFIG secret
                sentinel announce-port 0
                SENTINEL master-reboot-down-after-period m 0
                SENTINEL primary-reboot-down-after-period m 0

                # Generated by CONFIG REWRITE
                latency-tracking-info-percentiles 50 99 99.9
                protected-mode no
                user default on nopass sanitize-payload ~* &* +@all
                sentinel myid 937ab152d4359fe97f8790948a8ea15c77bf8a35
                sentinel config-epoch m 4
                sentinel leader-epoch m 4
                sentinel known-replica m 127.0.0.1 6380
                sentinel known-slave m 127.0.0.1 6381
                sentinel known-sentinel m 10.0.0.2 26379 1625c77b198b653d4fd7cf34d865600275980f02
                sentinel known-sentinel m 10.0.0.3 0 2625c77b198b653d4fd7cf34d865600275980f02
                sentinel current-epoch 4
                """));
        assertEquals(List.of(new HostAndPort("10.0.0.2", 26_379)), config.knownSentinels());
        assertEquals(
                List.of(6380, 6381),
                config.knownReplicasByMaster().getOrDefault("m", List.of()).stream()
                        .map(HostAndPort::port)
                        .toList());
        assertEquals(
                List.of("databases", "loadmodule"), file.ignoredDirectives().subList(0, 2));
    }

    @Test
    void invalidLinesAreRefusedWithTheirLineNumber() {
        assertWrong("port 65536", "argument must be between 0 and 65535");
        assertWrong("port x", "argument couldn't be parsed into an integer");
        assertWrong("sentinel unknown m 1", "Unrecognized sentinel configuration statement");
        assertWrong("sentinel announce-hostnames maybe", "argument must be 'yes' or 'no'");
        assertWrong("sentinel notification-script m missing.sh", "seems non existing or non executable");
        assertWrong("metrics-tls yes", "cannot be encrypted");
        assertWrong("unknown 3", "Bad directive or wrong number of arguments");
        assertWrong("port 0", "a sentinel needs port or tls-port");
        assertWrong("tls-port 26379", "port and tls-port are the same");
        assertWrong("tls-auth-clients maybe", "argument(s) must be one of the following");
        assertWrong("tls-unknown 1", "Bad directive or wrong number of arguments");
        assertWrong("sentinel monitor m 127.0.0.1 6379", "a name, a host, a port and a quorum");
        assertWrong("sentinel monitor m 127.0.0.1 6379 0", "Quorum must be 1 or greater.");
        assertWrong("sentinel down-after-milliseconds m -5", "'-5' is not a positive number");
        assertWrong("sentinel auth-pass m \"p\\xff\"", "the password must be UTF-8");
        assertWrong("sentinel peers nowhere", "'nowhere' is not host:port");
        assertWrong("sentinel election-timeout 300 200", "election timeouts must be");
    }

    @Test
    void sentinelOptionWithoutValueIsIgnored() throws Exception {
        assertEquals(26380, read("", "--sentinel", "--port", "26380").port());
        assertEquals(26380, read("", "--port", "26380", "--sentinel").port());
        assertEquals("host", read("", "--sentinel", "announce-ip", "host").announceHost());
    }

    @Test
    void theEnvironmentConfiguresMasters() throws Exception {
        var environment = Map.of(
                "REDPOLL_CONF_BIND", "127.0.0.1 10.0.0.1",
                "REDPOLL_CONF_SENTINEL_MONITOR", "one 10.0.0.1 6379 2\ntwo 10.0.0.2 6379 2\n",
                "REDPOLL_CONF_SENTINEL_AUTH_PASS", "one it's \"a\" secret\n",
                "REDIS_PASSWORD", "own");
        var config = new SentinelFile().read(ConfigSources.read(List.of(), "", environment));
        assertEquals(List.of("127.0.0.1", "10.0.0.1"), config.bindAddresses());
        assertEquals(
                List.of("one", "two"),
                config.masters().stream().map(MasterDirectives::name).toList());
        assertEquals("it's \"a\" secret", config.masterSettings("one").getAuthPass());
        assertEquals("own", config.requirepass());
    }

    private void assertWrong(String line, String reason) {
        var wrong = assertThrows(ConfigFileException.class, () -> read("dir /tmp\n" + line + "\n"));
        assertTrue(wrong.fullReport().contains("at line 2"), wrong.fullReport());
        assertTrue(wrong.fullReport().contains(reason), wrong.fullReport());
    }

    private SentinelConfig read(String text, String... options) throws IOException, ConfigFileException {
        return new SentinelFile().read(lines(text, options));
    }

    private ConfigLines lines(String text, String... options) throws IOException, ConfigFileException {
        var file = directory.resolve("sentinel.conf");
        Files.writeString(file, text);
        var arguments = new ArrayList<String>();
        arguments.add(file.toString());
        arguments.addAll(List.of(options));
        return ConfigSources.read(arguments);
    }
}
