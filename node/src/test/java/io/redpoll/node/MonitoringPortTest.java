package io.redpoll.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Await;
import io.redpoll.testing.Ports;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import io.redpoll.testing.TestAuthority;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MonitoringPortTest {
    private final HttpClient client = HttpClient.newHttpClient();
    private final int port = Ports.take();

    @Test
    void metricNamesMatchExistingDashboards() throws Exception {
        try (var node = TestServers.start("--metrics-port", "" + port);
                var peer = new RespClient(node.port())) {
            peer.ask("SET k v");
            peer.ask("GET k");
            peer.ask("GET none");
            peer.ask("LPUSH k v");
            var metrics = get("/metrics").body();
            for (var line : new String[] {
                "redis_up 1.0",
                "redis_connected_clients 1.0",
                "redis_keyspace_hits_total 1.0",
                "redis_keyspace_misses_total 1.0",
                "redis_db_keys{db=\"db0\"} 1.0",
                "redis_commands_total{cmd=\"get\"} 2.0",
                "redis_commands_failed_calls_total{cmd=\"lpush\"} 1.0",
                "redis_errors_total{err=\"WRONGTYPE\"} 1.0",
                "redis_config_maxclients 10000.0",
                "redis_rdb_last_bgsave_status 1.0",
            }) {
                assertTrue(metrics.lines().anyMatch(line::equals), line + " in\n" + metrics);
            }
            for (var beginning : new String[] {
                "redis_instance_info{master_replid=\"",
                "redis_latency_percentiles_usec{cmd=\"get\",quantile=\"99.9\"} ",
                "redis_rdb_last_save_timestamp_seconds ",
                "redis_total_system_memory_bytes ",
                "redis_tls_server_cert_expires_in_seconds ",
                "redpoll_disk_free_bytes ",
                "redis_slowlog_length ",
                "redpoll_loop_stall_seconds ",
                "redpoll_leads{shard=\"\",shard_id=\"",
                "jvm_memory_used_bytes{",
            }) {
                assertTrue(metrics.lines().anyMatch(line -> line.startsWith(beginning)), beginning + " in\n" + metrics);
            }
            assertTrue(metrics.contains("# TYPE redis_commands_processed_total counter"), metrics);
        }
    }

    @Test
    void metricsOfAReplicaNameItsMaster() throws Exception {
        try (var master = TestServers.start();
                var _ = TestServers.start("--metrics-port", "" + port, "--replicaof", "127.0.0.1 " + master.port())) {
            var labels = "{master_host=\"127.0.0.1\",master_port=\"" + master.port() + "\"}";
            Await.until("linked", () -> get("/metrics").body().contains("redis_master_link_up" + labels + " 1.0\n"));
            var metrics = get("/metrics").body();
            assertTrue(metrics.contains("redis_master_last_io_seconds_ago" + labels), metrics);
            assertTrue(metrics.contains("redis_master_sync_in_progress" + labels + " 0.0"), metrics);
            assertTrue(metrics.contains("redis_slave_repl_offset" + labels), metrics);
        }
    }

    @Test
    void clusterMetricsReportItsState() throws Exception {
        try (var _ = TestServers.start("--metrics-port", "" + port, "--cluster-enabled", "yes")) {
            var metrics = get("/metrics").body();
            assertTrue(metrics.contains("redis_cluster_enabled 1.0\n"), metrics);
            assertTrue(metrics.contains("redis_cluster_state 0.0\n"), metrics);
            assertTrue(metrics.contains("redis_cluster_slots_assigned 0.0\n"), metrics);
        }
    }

    @Test
    void otherPathsAreNotServed() throws Exception {
        try (var _ = TestServers.start("--metrics-port", "" + port)) {
            assertEquals(404, get("/").statusCode());
            assertEquals(404, get("/metrics/x").statusCode());
            var post = HttpRequest.newBuilder(uri("/metrics"))
                    .POST(HttpRequest.BodyPublishers.ofString("x"))
                    .build();
            assertEquals(405, client.send(post, BodyHandlers.ofString()).statusCode());
        }
    }

    @Test
    void endlessHeaderIsRefused() throws Exception {
        try (var _ = TestServers.start("--metrics-port", "" + port);
                var peer = new RespClient(port)) {
            peer.sendRaw(("GET /health/live HTTP/1.1\r\nX: " + "x".repeat(20_000)).getBytes(StandardCharsets.UTF_8));
            assertFalse(peer.isSilentFor(5_000), "the node waits for more");
        }
    }

    @Test
    void healthCheckIsAnsweredWhileOtherConnectionsStayOpen() throws Exception {
        var held = new ArrayList<Socket>();
        try (var _ = TestServers.start("--metrics-port", "" + port)) {
            for (int i = 0; i < 2100; i++) {
                held.add(new Socket(InetAddress.getLoopbackAddress(), port));
            }
            assertEquals(200, get("/health/live").statusCode());
        } finally {
            for (var socket : held) {
                socket.close();
            }
        }
    }

    @Test
    void nodeServesAlthoughTheMetricsPortIsInUse() throws Exception {
        try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
                var node = TestServers.start("--metrics-port", "" + port);
                var peer = new RespClient(node.port())) {
            assertEquals("+PONG", peer.ask("PING"));
        }
    }

    @Test
    void passwordProtectsMetricsButNotHealthChecks() throws Exception {
        try (var _ = TestServers.start("--metrics-port", "" + port, "--metrics-password", "secret")) {
            assertEquals(401, get("/metrics").statusCode());
            assertEquals(200, get("/health/live").statusCode());
            assertEquals(401, getAs("metrics", "wrong").statusCode());
            assertEquals(200, getAs("metrics", "secret").statusCode());
        }
    }

    private HttpResponse<String> getAs(String user, String password) throws Exception {
        var login = Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
        var request = HttpRequest.newBuilder(uri("/metrics")).header("Authorization", "Basic " + login);
        return client.send(request.build(), BodyHandlers.ofString());
    }

    @Test
    @Rotates
    void metricsCanBeServedOverTls(@TempDir Path directory) throws Exception {
        var authority = new TestAuthority(directory, "authority");
        var server = authority.issue("server");
        try (var node = TestServers.start(
                        "--metrics-port",
                        "" + port,
                        "--metrics-tls",
                        "yes",
                        "--tls-cert-file",
                        server.certificate().toString(),
                        "--tls-key-file",
                        server.key().toString());
                var secure = HttpClient.newBuilder()
                        .sslContext(authority.clientContext(null))
                        .build();
                var admin = new RespClient(node.port())) {
            var refusal = admin.ask("CONFIG SET tls-cert-file missing.crt");
            assertTrue(refusal.contains("metrics-tls: "), "the next start would fail: " + refusal);
            var request = HttpRequest.newBuilder(URI.create("https://localhost:" + port + "/metrics"));
            assertEquals(
                    200, secure.send(request.build(), BodyHandlers.ofString()).statusCode());

            try (var socket =
                    (SSLSocket) authority.clientContext(null).getSocketFactory().createSocket("localhost", port)) {
                var longHello = socket.getSSLParameters();
                var protocols = Collections.nCopies(40, "x".repeat(200));
                longHello.setApplicationProtocols(protocols.toArray(String[]::new));
                socket.setSSLParameters(longHello);
                assertThrows(IOException.class, socket::startHandshake);
            }

            try (var plain = new Socket("localhost", port)) {
                var socket = (SSLSocket)
                        authority.clientContext(null).getSocketFactory().createSocket(plain, "localhost", port, true);
                socket.startHandshake();
                int answerBytes = 43;
                assertThrows(IOException.class, () -> {
                    for (int i = 0; i < 200; i++) {
                        socket.startHandshake(); // requests new keys
                        plain.getInputStream().skipNBytes(answerBytes);
                    }
                });
            }
        }
    }

    private HttpResponse<String> get(String path) throws Exception {
        return client.send(HttpRequest.newBuilder(uri(path)).build(), BodyHandlers.ofString());
    }

    private URI uri(String path) {
        return URI.create("http://127.0.0.1:" + port + path);
    }
}
