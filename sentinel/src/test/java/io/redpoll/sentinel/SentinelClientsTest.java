package io.redpoll.sentinel;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.sentinel.event.SentinelLog;
import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Clock;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.exceptions.JedisDataException;

/// A sentinel from the view of a Sentinel-aware client: a complete process except for its main method, and two fake
/// nodes.
@Tag("slow")
class SentinelClientsTest {
    private static final int PORT = Ports.take(3);
    private static final int METRICS_PORT = Ports.take();
    private static final int MASTER = PORT + 1;
    private static final int REPLICA = PORT + 2;

    @TempDir
    Path directory;

    private FakeNode master;
    private FakeNode replica;
    private Sentinel sentinel;
    private Jedis client;

    @BeforeEach
    void start() throws Exception {
        var log = new SentinelLog(System.out, Clock.system(ZoneId.systemDefault()));
        log.redirectLibraryLogs();
        master = new FakeNode(1, MASTER);
        replica = new FakeNode(2, REPLICA);
        master.becomeStandaloneMaster(
                "role:master\r\nslave0:ip=127.0.0.1,port=" + REPLICA + ",state=online,offset=0,lag=0\r\n");
        replica.copy(master);
        var config = SentinelConfigs.of("--port " + PORT + " --metrics-port " + METRICS_PORT + " --dir " + directory
                + " --sentinel monitor mymaster 127.0.0.1 " + MASTER + " 1");
        sentinel = new Sentinel(config, log);
        client = new Jedis("127.0.0.1", PORT);
        Await.until(
                "replica is found",
                () -> !client.sentinelMasters().isEmpty()
                        && client.sentinelReplicas("mymaster").size() == 1);
    }

    @AfterEach
    void stop() throws Exception {
        client.close();
        sentinel.close();
        master.close();
        replica.close();
    }

    @Test
    void valkeyCommandNamesAreAccepted() throws Exception {
        try (var valkey = new RespClient(PORT)) {
            assertEquals("[$127.0.0.1, $" + MASTER + "]", valkey.ask("SENTINEL GET-PRIMARY-ADDR-BY-NAME mymaster"));
            assertEquals(valkey.ask("SENTINEL MASTER other"), valkey.ask("SENTINEL PRIMARY other"));
            assertTrue(valkey.ask("SENTINEL PRIMARIES").contains("$mymaster"));
            assertEquals("[:0, $*, :0]", valkey.ask("SENTINEL IS-PRIMARY-DOWN-BY-ADDR 127.0.0.1 " + MASTER + " 1 *"));
            assertEquals("-ERR Unknown failover option specified", valkey.ask("SENTINEL FAILOVER mymaster FAST"));
        }
    }

    @Test
    void sentinelCommandsShowTheStateOfNodes() throws Exception {
        try (var peer = new RespClient(PORT)) {
            var known = peer.ask("SENTINEL INFO-CACHE other mymaster");
            assertTrue(known.startsWith("[$mymaster, [[:"), known);
            assertTrue(known.contains("role:master"), known);
            assertTrue(known.contains("role:slave"), known);
        }
    }

    @Test
    void clientsFindTheMasterAndAreNotifiedOfAFailover() throws Exception {
        assertEquals("PONG", client.ping());
        assertEquals(List.of("127.0.0.1", "" + MASTER), client.sentinelGetMasterAddrByName("mymaster"));
        assertNull(client.sentinelGetMasterAddrByName("other"));
        var described = client.sentinelMaster("mymaster");
        assertEquals(master.id(), described.get("runid"));
        assertEquals("master", described.get("flags"));
        assertEquals("1", described.get("quorum"));
        assertEquals("30000", described.get("down-after-milliseconds"));
        assertEquals("0", described.get("num-other-sentinels"));
        var replicas = client.sentinelReplicas("mymaster");
        assertEquals("127.0.0.1:" + REPLICA, replicas.get(0).get("name"));
        assertEquals("slave", replicas.get(0).get("flags"));
        assertEquals(List.of(), client.sentinelSentinels("mymaster"));
        assertEquals(40, client.sentinelMyId().length());
        assertEquals(List.of("sentinel", List.of("mymaster")), client.role());
        assertTrue(client.info("sentinel")
                .contains("master0:name=mymaster,status=ok,address=127.0.0.1:" + MASTER + ",slaves=1,sentinels=1"));

        var heard = new ConcurrentLinkedQueue<Map.Entry<String, String>>();
        var listening = listen(heard);
        Await.until(
                "subscribed",
                () -> heard.stream().anyMatch(entry -> entry.getKey().equals("subscribed")));
        assertEquals("OK", client.sentinelFailover("mymaster"));
        assertEquals(List.of("127.0.0.1", "" + REPLICA), client.sentinelGetMasterAddrByName("mymaster"));
        Await.until(
                "event",
                () -> heard.contains(
                        Map.entry("+switch-master", "mymaster 127.0.0.1 " + MASTER + " 127.0.0.1 " + REPLICA)));
        listening.unsubscribe();
    }

    @Test
    @Rotates
    void replicaSettingsControlVisibilityAndPromotion() throws Exception {
        replica.configure(0, true);
        Await.until(
                "the priority is shown",
                () -> "0".equals(client.sentinelReplicas("mymaster").getFirst().get("slave-priority")));
        assertError("NOGOODSLAVE", () -> client.sentinelFailover("mymaster"));
        replica.configure(0, false);
        Await.until(
                "the replica is hidden",
                () -> client.sentinelReplicas("mymaster").isEmpty());
    }

    @Test
    void metricsDescribeTheMaster() throws Exception {
        var labels = "{master_address=\"127.0.0.1:" + MASTER + "\",master_name=\"mymaster\"";
        Await.until(
                "the master is active",
                () -> metrics().contains("redpoll_shard_has_master{shard=\"mymaster\",shard_id=\"\"} 1.0"));
        var metrics = metrics();
        for (var line : List.of(
                "redpoll_sentinel_has_leader 1.0",
                "redis_sentinel_masters 1.0",
                "redis_sentinel_master_status" + labels + ",master_status=\"ok\"} 1.0",
                "redis_sentinel_master_slaves" + labels + "} 1.0",
                "redis_sentinel_master_ok_slaves" + labels + "} 1.0",
                "redis_sentinel_master_sentinels" + labels + "} 1.0",
                "redis_sentinel_master_setting_ckquorum" + labels + "} 1.0",
                "redpoll_handovers_total{result=\"done\"} 0.0",
                "redpoll_failovers_total{shard=\"mymaster\",shard_id=\"\"} 0.0")) {
            assertTrue(metrics.lines().anyMatch(line::equals), line + " in\n" + metrics);
        }
        assertEquals("OK", client.sentinelFailover("mymaster"));
        assertTrue(metrics().contains("redpoll_handovers_total{result=\"done\"} 1.0"));
    }

    private static String metrics() throws Exception {
        try (var http = HttpClient.newHttpClient()) {
            var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + METRICS_PORT + "/metrics"));
            return http.send(request.build(), BodyHandlers.ofString()).body();
        }
    }

    private static JedisPubSub listen(ConcurrentLinkedQueue<Map.Entry<String, String>> heard) {
        var listening = new JedisPubSub() {
            @Override
            public void onSubscribe(String channel, int count) {
                heard.add(Map.entry("subscribed", channel));
            }

            @Override
            public void onMessage(String channel, String message) {
                heard.add(Map.entry(channel, message));
            }
        };
        Thread.ofVirtual().start(() -> {
            try (var subscriber = new Jedis("127.0.0.1", PORT)) {
                subscriber.subscribe(listening, "+switch-master");
            }
        });
        return listening;
    }

    @Test
    void operatorsCanChangeMonitoredMasters() {
        assertEquals("OK", client.sentinelSet("mymaster", Map.of("down-after-milliseconds", "700")));
        assertEquals("700", client.sentinelMaster("mymaster").get("down-after-milliseconds"));
        assertError("ERR No such master with that name", () -> client.sentinelMaster("other"));
        assertError(
                "ERR Unknown option or number of arguments for SENTINEL SET 'foo'",
                () -> client.sentinelSet("mymaster", Map.of("foo", "1")));
        assertError(
                "ERR Invalid argument '0' for SENTINEL SET 'quorum'",
                () -> client.sentinelSet("mymaster", Map.of("quorum", "0")));
        assertError("ERR Duplicate master name", () -> client.sentinelMonitor("mymaster", "127.0.0.1", 1, 1));
        assertEquals("OK", client.sentinelMonitor("second", "127.0.0.1", 22_099, 1));
        assertEquals(2, client.sentinelMasters().size());
        assertEquals("OK", client.sentinelRemove("second"));
        assertEquals(1, client.sentinelMasters().size());
        assertEquals(1L, client.sentinelReset("my*"));
        assertError("ERR unknown command", () -> client.get("key"));
    }

    private static void assertError(String text, Runnable call) {
        var error = assertThrows(JedisDataException.class, call::run);
        assertTrue(String.valueOf(error.getMessage()).startsWith(text), error.getMessage());
    }
}
