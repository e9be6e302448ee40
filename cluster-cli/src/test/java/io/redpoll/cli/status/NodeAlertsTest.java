package io.redpoll.cli.status;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.cli.status.Checkup.Finding;
import io.redpoll.proto.cluster.HostAndPort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class NodeAlertsTest {
    private static List<String> texts(String... fields) {
        var info = new HashMap<String, String>();
        for (var field : fields) {
            int colon = field.indexOf(':');
            info.put(field.substring(0, colon), field.substring(colon + 1));
        }
        return NodeAlerts.findAlerts(new HostAndPort("h", 1), info).stream()
                .map(Finding::text)
                .toList();
    }

    @Test
    void memoryThatEvictionFreesIsNotReported() {
        var used = "used_memory:95";
        assertEquals(
                List.of("node h:1 has used 95 % of maxmemory"),
                texts(used, "maxmemory:100", "maxmemory_policy:noeviction"));
        assertEquals(List.of(), texts(used, "maxmemory:100", "maxmemory_policy:allkeys-lru"));
        assertEquals(List.of(), texts(used, "maxmemory:0", "maxmemory_policy:noeviction"));
    }

    @Test
    void aSnapshotThatFailedIsReported() {
        assertEquals(List.of("node h:1 cannot write its data to the disk"), texts("rdb_last_bgsave_status:err"));
    }

    @Test
    void aFullDiskIsReported() {
        assertEquals(List.of("node h:1 refuses writes because its disk is full"), texts("aof_last_write_status:err"));
    }

    @Test
    void aDiskThatIsNearlyFullIsReported() {
        assertEquals(
                List.of("node h:1 has 10 % of its disk left"), texts("disk_free_bytes:10", "disk_total_bytes:100"));
        assertEquals(List.of(), texts("disk_free_bytes:50", "disk_total_bytes:100"));
        assertEquals(List.of(), texts("disk_free_bytes:0", "disk_total_bytes:0")); // unknown
    }

    @Test
    void aCertificateThatExpiresSoonIsReported() {
        var field = "tls_server_cert_expires_in_seconds:";
        assertEquals(List.of("node h:1 has a TLS certificate that expires in 3 days"), texts(field + 3 * 24 * 3600));
        assertEquals(List.of("node h:1 has a TLS certificate that has expired"), texts(field + "-5"));
        assertEquals(List.of(), texts(field + "0")); // no TLS
        assertEquals(List.of(), texts(field + 90 * 24 * 3600));
    }

    @Test
    void laggingReplicaIsReported() {
        assertEquals(
                List.of(
                        "node h:1 has a replica that is 12 s behind: ::1:2",
                        "node h:1 has a replica that is 10000 MB behind: r:3"),
                texts(
                        "master_repl_offset:10000000500",
                        "slave0:ip=::1,port=2,state=online,offset=10000000500,lag=12",
                        "slave1:ip=r,port=3,state=online,offset=500,lag=0",
                        "slave2:ip=r,port=4,state=online,offset=10000000400,lag=1",
                        "slave3:ip=r,port=5,state=send_bulk,offset=0,lag=0"));
    }

    @Test
    void thresholdsMatchThePrometheusAlerts() throws IOException {
        var alerts = Files.readString(Path.of("../deploy/monitoring/alerts.yaml"));
        var limits = Map.of(
                "RedpollMemoryFull", NodeAlerts.MAXMEMORY_USAGE_RATIO_MAX,
                "RedpollNearKill", NodeAlerts.SYSTEM_MEMORY_RATIO_MAX,
                "RedpollTooManyConnections", NodeAlerts.CONNECTIONS_RATIO_MAX,
                "RedpollReplicaBehind", (double) NodeAlerts.REPLICA_LAG_SECONDS_MAX,
                "RedpollDiskNearlyFull", NodeAlerts.DISK_FREE_RATIO_MIN,
                "RedpollCertificateExpires", (double) NodeAlerts.CERT_VALIDITY_SECONDS_MIN);
        limits.forEach((name, limit) -> {
            var rule = Pattern.compile("alert: " + name + "\\s+(?:#.*\\s+)?expr:[^:]*? [<>] ([0-9.]+)\\s*\\n")
                    .matcher(alerts);
            assertTrue(rule.find(), name);
            assertEquals(limit, Double.parseDouble(rule.group(1)), name);
        });
    }
}
